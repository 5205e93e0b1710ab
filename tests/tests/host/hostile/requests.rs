//! Requests from strangers over HTTP/1.1: slow, endless, huge or misleading.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::PATIENCE;
use serde_json::Value;
use socket2::{Domain, Socket, Type};

use super::Attack;
use super::By::Stranger;
use super::host::Host;

pub(crate) const ATTACKS: &[Attack] = &[
    (Stranger, "heads that never end hold all connections", |host| {
        held_while_neighbour_works(host, 600, b"GET /health HTTP/1.1\r\nHost: x\r\nHalf: ");
    }),
    (Stranger, "bodies that drip hold all requests", |host| {
        let head = b"POST /v1/inquiries HTTP/1.1\r\nHost: x\r\nContent-Type: application/yaml\r\nContent-Length: 8000000\r\n\r\n{";
        held_while_neighbour_works(host, 600, head);
    }),
    (Stranger, "answers that nobody reads stay in the host's memory", |host| {
        let request = "GET /openapi.json HTTP/1.1\r\nHost: x\r\n\r\n".repeat(200);
        held_while_neighbour_works(host, 300, request.as_bytes());
    }),
    (Stranger, "more connections than the host can open files", more_connections_than_files),
    (Stranger, "a head of a hundred thousand headers", |host| {
        let headers: String = (0..100_000).map(|number| format!("h{number}: v\r\n")).collect();
        refused(host, format!("GET /health HTTP/1.1\r\nHost: x\r\n{headers}\r\n").as_bytes());
    }),
    (Stranger, "a path of sixteen megabytes", |host| {
        refused(host, format!("GET /{} HTTP/1.1\r\nHost: x\r\n\r\n", "x".repeat(16 << 20)).as_bytes());
    }),
    (Stranger, "a request hides in another one's body", hidden_requests),
    (Stranger, "a chunk is larger than the address space", |host| {
        for size in ["ffffffffffffffff", "7fffffffffffffff", "10000000000000000", "-1", "0x10"] {
            let head = "POST /v1/inquiries HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
            refused(host, format!("{head}{size}\r\nxxxx").as_bytes());
        }
    }),
    (Stranger, "a path is spelt so that it needs no key", spelt_around_the_gate),
    (Stranger, "a tunnel, an upgrade or an echo of the request is had", |host| {
        for head in [
            "CONNECT 127.0.0.1:22 HTTP/1.1\r\nHost: 127.0.0.1:22",
            "TRACE /v1/inquiries HTTP/1.1\r\nHost: x\r\nX-Secret: repeated",
            "GET /v1/inquiries HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket",
            "GET /v1/inquiries HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk",
        ] {
            let answer = refused(host, format!("{head}\r\n\r\n").as_bytes());
            assert!(!answer.contains("repeated") && !answer.starts_with("HTTP/1.1 101"), "{answer}");
        }
    }),
    (Stranger, "names that nobody knows fill the metrics", |host| {
        let lines = || host.server.get("/metrics").unwrap().lines().count();
        let unknown = |name: String| exchange(host, format!("{name} HTTP/1.0\r\n\r\n").as_bytes());
        // Create the series for refused requests and for metrics before counting. Metrics may be a tenth of a second old.
        host.server.until("the series of both", || {
            unknown("UNKNOWN /unknown".to_owned());
            let text = host.server.get("/metrics")?;
            ["\"none\"", "\"/metrics\""].iter().all(|route| text.contains(route)).then_some(())
        });
        let before = lines();
        for number in 0..500 {
            unknown(format!("METHOD{number} /v1/path{number}?x={number}"));
        }
        // Other requests may add a few series. Each of these names would add at least one.
        assert!(lines() < before + 250, "{before} lines became {}", lines());
    }),
    (Stranger, "a request writes lines of its own into the log", |host| {
        let forged = "forged line";
        for place in [
            format!("GET /v1/%0d%0a{forged} HTTP/1.1\r\nHost: x\r\n"),
            format!("GET /v1/me HTTP/1.1\r\nHost: x\r\nX-Request-Id: a\u{1b}[2K\r{forged}\r\n"),
            format!("GET /v1/me HTTP/1.1\r\nHost: \u{1b}]0;{forged}\u{7}\r\n"),
            format!("GET /v1/me HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \u{1b}[2J{forged}\r\n"),
        ] {
            exchange(host, format!("{place}Connection: close\r\n\r\n").as_bytes());
        }
        let log = host.server.log();
        assert!(!log.contains(forged) && !log.contains('\u{1b}'), "{log}");
    }),
    (Stranger, "guesses of keys make the ledger grow", |host| {
        // Ask the ledger itself. The metric may be from before the previous attack ended.
        let size = || host.administer("GET", "/v1/ledger/checkpoint", &Value::Null)["size"].as_u64().unwrap();
        let before = size();
        for number in 0..1000 {
            assert_eq!(host.ask(&format!("inq_{number:040}"), "GET", "/v1/me", b"").status, 401);
        }
        assert!(size() <= before + 2, "{before} entries became {}", size());
    }),
    (Stranger, "an answer tells who has what", |host| {
        // The answers must be the same for a plugin, an inquiry and a tenant that exist and for those that do not.
        let id = host
            .submit(
                &host.pharma,
                &super::host::inquiry("echo", &serde_json::json!({}), &serde_json::json!({})),
            )
            .unwrap();
        for (there, never) in [
            (format!("/v1/inquiries/{id}"), "/v1/inquiries/0".to_owned()),
            ("/v1/tenants/pharma".to_owned(), "/v1/tenants/nobody".to_owned()),
            ("/v1/plugins/echo".to_owned(), "/v1/plugins/nothing".to_owned()),
        ] {
            let ask = |path: &str| {
                let answer =
                    inquisitor_tests::http::ask(host.address(), &Request::get(path), PATIENCE).unwrap();
                (answer.status, answer.json()["detail"].to_string())
            };
            assert_eq!(ask(&there), ask(&never));
            assert_eq!(ask(&there).0, 401);
        }
    }),
];

/// A connection that seems to come from another machine.
pub(crate) fn from_elsewhere(address: &str) -> std::io::Result<TcpStream> {
    let (own, to): (SocketAddr, SocketAddr) = (([127, 0, 0, 66], 0).into(), address.parse().unwrap());
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&own.into())?;
    socket.connect_timeout(&to.into(), Duration::from_secs(1))?;
    Ok(socket.into())
}

fn connect(address: &str) -> TcpStream {
    let stream = from_elsewhere(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.set_write_timeout(Some(Duration::from_millis(200))).unwrap();
    stream
}

/// Open connections that send these bytes and then stay silent. Check that the neighbour is not affected.
pub(crate) fn held_while_neighbour_works(host: &Host, connections: usize, said: &[u8]) {
    held(host, host.address(), connections, said);
}

/// The same at any address of the host.
pub(crate) fn held(host: &Host, address: &str, connections: usize, said: &[u8]) {
    let mut held = Vec::new();
    for _ in 0..connections {
        // The host may close the connection at any time.
        let Ok(mut stream) = from_elsewhere(address) else { continue };
        let _ = stream.set_write_timeout(Some(Duration::from_millis(50)));
        let _ = stream.write_all(said);
        held.push(stream);
    }
    for _ in 0..5 {
        host.neighbour_is_well();
    }
}

/// Send a request. Returns the answer until the host closes.
pub(crate) fn exchange(host: &Host, request: &[u8]) -> String {
    let mut stream = connect(host.address());
    // The host may close before it has read everything.
    let _ = stream.write_all(request);
    let _ = stream.shutdown(Shutdown::Write);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    String::from_utf8_lossy(&answer).into_owned()
}

/// Check that the host soon refuses the request or closes the connection.
fn refused(host: &Host, request: &[u8]) -> String {
    let began = Instant::now();
    let answer = exchange(host, request);
    assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 4"), "{answer}");
    assert!(began.elapsed() < Duration::from_secs(15), "after {:?}", began.elapsed());
    answer
}

fn more_connections_than_files(host: &Host) {
    // As many connections as this process can open.
    let held: Vec<TcpStream> = (0..2000).map_while(|_| from_elsewhere(host.address()).ok()).collect();
    assert!(held.len() > 900, "the attack is too weak: {}", held.len());
    for _ in 0..5 {
        host.neighbour_is_well();
    }
}

fn hidden_requests(host: &Host) {
    let hidden = "GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    let length = hidden.len();
    for framing in [
        format!("Content-Length: {length}\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        format!("Content-Length: 0\r\nContent-Length: {length}\r\n\r\n"),
        format!("Content-Length: +0, {length}\r\n\r\n"),
        "Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n".to_owned(),
        "Transfer-Encoding:\u{b}chunked\r\n\r\n0\r\n\r\n".to_owned(),
        "Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n".to_owned(),
        format!("X: y\r\n Content-Length: 0\r\nContent-Length: {length}\r\n\r\n"),
    ] {
        let request = format!("POST /v1/inquiries HTTP/1.1\r\nHost: x\r\n{framing}{hidden}");
        let answer = exchange(host, request.as_bytes());
        assert!(!answer.contains(r#"{"status":"ok"}"#), "{framing:?}: {answer}");
    }
}

fn spelt_around_the_gate(host: &Host) {
    for path in [
        "//v1/inquiries",
        "/v1//inquiries",
        "/./v1/inquiries",
        "/health/../v1/inquiries",
        "/health/%2e%2e/v1/inquiries",
        "/v1%2finquiries",
        "/V1/inquiries",
        "/v1/inquiries/",
        "/v1/inquiries;/health",
        "/v1/inquiries%00/health",
        "/v1/inquiries?/health",
        "/v1/inquiries#/health",
        "http://localhost/v1/inquiries",
        "http://x/health/../v1/inquiries",
        "*",
    ] {
        let answer =
            exchange(host, format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").as_bytes());
        assert!(!answer.starts_with("HTTP/1.1 2") && !answer.contains("items"), "{path}: {answer}");
    }
    for header in [
        ("X-HTTP-Method-Override", "GET"),
        ("X-Original-URL", "/v1/inquiries"),
        ("X-Forwarded-For", "127.0.0.1"),
        ("X-Rewrite-URL", "/v1/me"),
    ] {
        let answer = ask(host.address(), &Request::get("/v1/me").with(&[header]), PATIENCE).unwrap();
        assert_eq!(answer.status, 401, "{header:?}: {}", answer.json());
    }
}
