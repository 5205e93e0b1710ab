//! A watch goes on although what the host writes to has stopped reading.

use std::fs::File;
use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::process::Command;

use inquisitor_tests::server::{API_KEY, Server};
use serde_json::json;

use crate::fridge::{document, push, submit};

#[test]
fn an_alarm_opens_beside_a_full_log_a_stuck_collector_and_a_client_that_reads_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    assert!(Command::new("mkfifo").arg(&log).status().unwrap().success());
    let mut pipe = File::options().read(true).write(true).open(&log).unwrap();
    rustix::io::ioctl_fionbio(&pipe, true).unwrap();
    while pipe.write(&[b'\n'; 4096]).is_ok() {}
    let collector = TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("--otlp-endpoint=http://{}", collector.local_addr().unwrap());
    let host = Server::on(folder, &[&endpoint, "--log-level=debug"]);
    // The message of a failing test reads this file.
    std::fs::remove_file(&log).unwrap();

    let source = json!({ "type": "push", "parameters": { "types": { "temperature": "number" } } });
    let parameters = json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.1 });
    let manifest = json!({
        "instruments": [{ "type": "table", "probeInterval": "100ms", "source": source, "parameters": parameters }],
        "requirements": [{ "quantity": "temperature", "unit": "Cel", "max": 8, "max_gap": "1h" }],
        "alarms": {},
    });
    let id = submit(&host, &manifest.to_string(), &[]);
    let mut client = TcpStream::connect(host.url().trim_start_matches("http://")).unwrap();
    write!(
        client,
        "GET /v1/inquiries/{id}/events HTTP/1.1\r\nHost: h\r\nX-Inquisitor-Key: {API_KEY}\r\n\r\n"
    )
    .unwrap();
    host.until("a full queue", || {
        for _ in 0..200 {
            host.get("/health");
        }
        (host.metric("inquisitor_log_lines_dropped_total") > 0.0).then_some(())
    });

    push(&host, &id, &json!({ "temperature": 15.0 }));
    host.until("the alarm", || (document(&host, "/v1/alarms")["items"][0]["cause"] == "above").then_some(()));
    host.signal("TERM");
    assert_eq!(host.ended().0, Some(0));
}
