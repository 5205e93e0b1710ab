//! A host with a broker beside it, for tests that run many inquiries side by side.

use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::peers::Peer;
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use serde_json::Value;

use crate::devices::mosquitto;

pub(super) struct Site {
    pub(super) host: Server,
    /// The address of the broker.
    pub(super) broker: String,
    _broker: Peer,
}

impl Site {
    /// `policy` has further options of `tenant set`.
    pub(super) fn new(options: &[&str], policy: &[&str]) -> Self {
        let (process, port) = mosquitto();
        let (host, broker) = (Server::with(options), format!("127.0.0.1:{port}"));
        let set = host.run(["tenant", "set", "default", "--allow-tcp", &broker].iter().chain(policy));
        assert_eq!(set.code, 0, "{}", set.stderr);
        Self { host, broker, _broker: process }
    }

    pub(super) fn post(&self, path: &str, content_type: &str, body: &str) -> Answer {
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", content_type)];
        let request = Request { method: "POST", path, headers: &headers, body: body.as_bytes() };
        ask(self.host.url().trim_start_matches("http://"), &request, PATIENCE).unwrap()
    }

    fn get(&self, id: &str, part: &str) -> Value {
        let body = self.host.ask("GET", &format!("/v1/inquiries/{id}{part}"), b"");
        body.map_or(Value::Null, |body| serde_json::from_slice(&body).unwrap())
    }

    /// Returns the id of the new inquiry.
    pub(super) fn submit(&self, manifest: &str) -> String {
        let answer = self.post("/v1/inquiries", "application/yaml", manifest).json();
        answer["id"].as_str().unwrap_or_else(|| panic!("{answer:#}\n{manifest}")).to_owned()
    }

    /// Waits until each instrument has had a round. From then on, the host is subscribed.
    pub(super) fn until_listening(&self, id: &str) {
        let has_run = |step: &Value| step["ended"].is_string() || step["round"].as_u64() > Some(0);
        self.host.until("the first round", || {
            let inquiry = self.get(id, "");
            inquiry["step_details"]
                .as_array()
                .filter(|steps| !steps.is_empty())?
                .iter()
                .all(has_run)
                .then_some(())
        });
    }

    /// Ends a continuous inquiry. Its final round reads all that was sent.
    pub(super) fn cancel(&self, id: &str) {
        self.host.ask("POST", &format!("/v1/inquiries/{id}/cancel"), b"").unwrap();
    }

    /// Waits for the end of an inquiry, and returns its finding and its readings.
    pub(super) fn result(&self, id: &str) -> (Value, Vec<Value>) {
        self.host.until("the end", || {
            self.get(id, "")["status"].as_str().filter(|status| *status != "running").map(drop)
        });
        let readings = self.get(id, "/readings")["items"].as_array().unwrap().clone();
        (self.get(id, "/findings")["finding"].clone(), readings)
    }
}
