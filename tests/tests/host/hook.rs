//! An HTTP server that stands in for the receivers of notices.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use inquisitor_tests::server::Server;
use serde_json::Value;

use crate::fridge::succeeded;

/// A status with its headers, and a body.
pub(crate) type Answer = (&'static str, &'static str);

/// The hook accepts the request, with the receipt of the service that the request is made for.
pub(crate) const OK: Answer = ("200 OK", "");
pub(crate) const DOWN: Answer = ("503 Unavailable", "");
pub(crate) const OPTIONS: [&str; 4] =
    ["--allow-network", "127.0.0.1", "--external-url", "https://lab.example/"];

#[derive(Clone)]
pub(crate) struct Request {
    pub(crate) head: Vec<String>,
    pub(crate) body: Value,
    pub(crate) at: Instant,
    answer: Answer,
}

pub(crate) struct Hook {
    pub(crate) address: String,
    state: Arc<Mutex<(Answer, Vec<Request>)>>,
}

impl Hook {
    pub(crate) fn start(answer: Answer) -> Self {
        let (listener, state) =
            (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(Mutex::new((answer, Vec::new()))));
        let hook = Self { address: listener.local_addr().unwrap().to_string(), state: state.clone() };
        let serve = move |stream: TcpStream| -> Option<()> {
            let mut reader = BufReader::new(&stream);
            let head = Vec::from_iter(
                reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()),
            );
            let length = head
                .iter()
                .find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
            let mut body = vec![0; length.unwrap_or(0)];
            reader.read_exact(&mut body).ok().and(head.first())?;
            let (answer, requests) = &mut *state.lock().unwrap();
            let body = serde_json::from_slice(&body).unwrap_or_default();
            let (status, text) = if *answer == OK { receipt(&body) } else { *answer };
            requests.push(Request { head, body, at: Instant::now(), answer: *answer });
            let length = text.len();
            write!(
                &stream,
                "HTTP/1.1 {status}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{text}"
            )
            .ok()
        };
        std::thread::spawn(move || listener.incoming().flatten().filter_map(serve).count());
        hook
    }

    pub(crate) fn answer(&self, answer: Answer) {
        self.state.lock().unwrap().0 = answer;
    }

    pub(crate) fn requests(&self, path: &str) -> Vec<Request> {
        self.state
            .lock()
            .unwrap()
            .1
            .iter()
            .filter(|one| one.head[0].split(' ').nth(1) == Some(path))
            .cloned()
            .collect()
    }

    /// The bodies that it has accepted.
    pub(crate) fn bodies(&self, path: &str) -> Vec<Value> {
        self.requests(path).into_iter().filter(|one| one.answer == OK).map(|one| one.body).collect()
    }

    pub(crate) fn of_type(&self, kind: &str) -> Vec<Value> {
        self.bodies("/").into_iter().filter(|notice| notice["type"] == kind).collect()
    }
}

/// Recognizes Slack, Teams, PagerDuty and ntfy by a field of their requests.
fn receipt(request: &Value) -> Answer {
    let services = [
        ("blocks", ("200 OK", "ok")),
        ("attachments", ("202 Accepted", "")),
        ("routing_key", ("202 Accepted", r#"{"status":"success","message":"Event processed"}"#)),
        ("topic", ("200 OK", r#"{"id":"a","event":"message"}"#)),
    ];
    services.into_iter().find(|(field, _)| request.get(field).is_some()).map_or(OK, |(_, receipt)| receipt)
}

pub(crate) fn host_that_reaches(address: &str) -> Server {
    let server = Server::with(&OPTIONS);
    succeeded(server.run(["tenant", "set", "default", "--allow-http", address]));
    server
}
