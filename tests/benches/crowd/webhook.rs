//! Many alarms at once, told to a webhook that is slow.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use serde_json::json;

/// How long the webhook takes for each notice.
const DELAY: Duration = Duration::from_secs(2);

pub(crate) fn run(alarms: usize) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let (accepted, notices) = mpsc::channel();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let accepted = accepted.clone();
            std::thread::spawn(move || accept(&stream).map(|()| accepted.send(())));
        }
    });

    let host = crate::start_host("2GiB");
    let mut manifest = inquisitor_tests::history::site(alarms);
    manifest["alarms"] = json!({ "notify": [{ "type": "webhook", "url": url }] });
    for instrument in manifest["instruments"].as_array_mut().unwrap() {
        instrument["probeInterval"] = json!("2s");
    }
    crate::post(&host, "/v1/inquiries", &manifest);
    let rows = (0..alarms).map(|sensor| json!({ "sensor": format!("s{sensor}"), "temperature": 12 }));
    crate::post(&host, "/v1/manifests/site/rows", &rows.collect());
    let began = Instant::now();
    let told = (0..alarms).take_while(|_| notices.recv_timeout(Duration::from_mins(1)).is_ok()).count();
    println!(
        "webhook: {told} of {alarms} notices of {DELAY:?} each, {:.0?} after the readings",
        began.elapsed()
    );
}

fn accept(mut stream: &TcpStream) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head =
        Vec::from_iter(reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()));
    let length =
        head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    reader.read_exact(&mut vec![0; length.ok_or(io::ErrorKind::InvalidData)?])?;
    std::thread::sleep(DELAY);
    stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n")
}
