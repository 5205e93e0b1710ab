//! Tests of a component's access to clocks, randomness, files and the network. Every interface links, but
//! only granted access works. A denial names what was refused.

use inquisitor_folder::Folder;
use inquisitor_folder::confine::FolderGrant;
use inquisitor_model::call::LogLevel;
use inquisitor_net::Grants;
use inquisitor_runtime::request::SessionRequest;
use inquisitor_values::{Denial, Failure};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::support::{failure, misbehave, request, text};

pub(crate) fn granted(grants: Grants) -> SessionRequest {
    SessionRequest { grants, ..request() }
}

pub(crate) fn tcp(grant: &str) -> SessionRequest {
    granted(Grants { tcp: vec![grant.to_owned()], named: vec![grant.to_owned()], ..Grants::default() })
}

/// A server on loopback that answers each connection with `answer` and closes.
pub(crate) async fn server(answer: &'static str) -> std::net::SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                let mut buffer = [0; 1024];
                let _ = stream.read(&mut buffer).await;
                let _ = stream.write_all(answer.as_bytes()).await;
            });
        }
    });
    address
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seed_decides_what_is_random() {
    let draw = async |seed| {
        let request = SessionRequest { seed: Some([seed; 32]), ..request() };
        let report = misbehave(request, json!({"behaviour": "random"})).await;
        assert_eq!(report.transcript.seed, [seed; 32]);
        text(&report.result.unwrap())
    };
    assert_eq!(draw(1).await, draw(1).await);
    assert_ne!(draw(1).await, draw(2).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn there_is_no_environment() {
    let report = misbehave(request(), json!({"behaviour": "environment"})).await;
    assert_eq!(text(&report.result.unwrap()), "[] [] 0");
}

#[tokio::test(flavor = "multi_thread")]
async fn standard_output_becomes_log_lines() {
    let report = misbehave(request(), json!({"behaviour": "stdout", "count": 3})).await;
    let lines: Vec<_> = report.logs.iter().map(|line| (line.level, line.message.as_str())).collect();
    let info = LogLevel::Info;
    assert_eq!(lines, [(info, "stdout 0"), (info, "stdout 1"), (info, "stdout 2")]);
}

#[tokio::test(flavor = "multi_thread")]
async fn tcp_works_where_it_is_granted() {
    let address = server("pong").await;
    let step = json!({"behaviour": "tcp", "target": address.to_string()});
    let report = misbehave(tcp(&address.to_string()), step).await;
    assert_eq!(report.result.map(|observation| text(&observation)), Ok("pong".to_owned()));
    assert!(report.denials.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn tcp_elsewhere_is_denied_by_name() {
    let address = server("pong").await;
    let step = |behaviour: &str| json!({"behaviour": behaviour, "target": address.to_string()});
    let asked = format!("tcp {address}");
    for request in [request(), tcp("127.0.0.1:1"), tcp(&format!("127.0.0.2:{}", address.port()))] {
        let report = misbehave(request, step("tcp")).await;
        assert_eq!(report.result, Err(Failure::CapabilityDenied { asked: Denial::Tcp(address.to_string()) }));
        assert_eq!(report.denials, [asked.as_str()]);
    }
    let report = misbehave(request(), step("tcp-survive")).await;
    assert_eq!(report.result.map(|observation| text(&observation)), Ok("got over it".to_owned()));
    assert_eq!(report.denials, [asked]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_grant_for_tcp_allows_no_udp() {
    let report = misbehave(tcp("127.0.0.1:9"), json!({"behaviour": "udp", "target": "127.0.0.1:9"})).await;
    assert_eq!(
        report.result,
        Err(Failure::CapabilityDenied { asked: Denial::Udp("127.0.0.1:9".to_owned()) })
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn names_are_looked_up_where_their_host_is_granted() {
    let step = json!({"behaviour": "lookup", "target": "localhost"});
    let report = misbehave(tcp("localhost:80"), step.clone()).await;
    let found = text(&report.result.unwrap());
    assert!(found.contains("127") || found.contains("Ipv6"), "{found}");
    let failed = failure(request(), step).await;
    assert_eq!(failed, Failure::CapabilityDenied { asked: Denial::Lookup("localhost".to_owned()) });
}

#[tokio::test(flavor = "multi_thread")]
async fn http_works_where_it_is_granted() {
    let address = server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\nconnection: close\r\n\r\nhello").await;
    let step = json!({"behaviour": "http", "target": address.to_string()});
    let grants =
        Grants { http: vec![address.to_string()], named: vec![address.to_string()], ..Grants::default() };
    let report = misbehave(granted(grants), step).await;
    assert_eq!(report.result.map(|observation| text(&observation)), Ok("200 hello".to_owned()));
}

#[tokio::test(flavor = "multi_thread")]
async fn http_elsewhere_is_denied_by_name() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let target = listener.local_addr().unwrap().to_string();
    let report = misbehave(tcp(&target), json!({"behaviour": "http", "target": target})).await;
    assert_eq!(report.result, Err(Failure::CapabilityDenied { asked: Denial::Http(target.clone()) }));
    assert_eq!(report.denials, [format!("http {target}")]);
}

pub(crate) fn files(path: &std::path::Path, read_only: bool) -> SessionRequest {
    let folder = Folder::open(path).unwrap();
    let files = vec![FolderGrant { path: path.to_str().unwrap().to_owned(), folder, read_only }];
    granted(Grants { files, ..Grants::default() })
}

#[tokio::test(flavor = "multi_thread")]
async fn files_are_seen_where_they_are_granted() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("data.txt");
    std::fs::write(&path, "content").unwrap();
    let read = json!({"behaviour": "read-file", "target": path});
    let report = misbehave(files(folder.path(), true), read.clone()).await;
    assert_eq!(report.result.map(|observation| text(&observation)), Ok("content".to_owned()));
    assert!(misbehave(request(), read).await.result.is_err());

    let outside = json!({"behaviour": "read-file", "target": folder.path().join("../../../../etc/hostname")});
    assert!(misbehave(files(folder.path(), true), outside).await.result.is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn files_are_written_only_where_that_is_granted() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("new.txt");
    let write = json!({"behaviour": "write-file", "target": path});
    assert!(misbehave(files(folder.path(), true), write.clone()).await.result.is_err());
    assert!(!path.exists());
    assert!(misbehave(files(folder.path(), false), write).await.result.is_ok());
    assert_eq!(std::fs::read_to_string(&path).unwrap(), "written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_that_fills_the_disk_leaves_some_to_others() {
    // Give the guest little disk space to fill, but plenty of time, because other programs may free more
    // space on this disk during the test.
    const ROOM: u64 = 8 << 20;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("full");
    let disk = rustix::fs::statvfs(folder.path()).unwrap();
    let fill = json!({"behaviour": "fill", "target": path, "count": 1_000_000});
    let mut request = files(folder.path(), false);
    request.limits.free_disk = Some((disk.f_bavail * disk.f_frsize).saturating_sub(ROOM));
    request.limits.wall = std::time::Duration::from_secs(600);
    let failed = failure(request, fill).await;
    assert!(
        matches!(&failed, Failure::Unavailable { message, .. } if message.contains("is full")),
        "{failed:?}"
    );
}
