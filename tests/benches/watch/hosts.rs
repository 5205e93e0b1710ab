//! One host or a cluster of the release binary, and what it has used.

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Answer, Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE};
use inquisitor_tests::usage::{bytes_written, processor_time, proportional_mib};
use inquisitor_tests::worker::metric;
use serde_json::Value;

pub(crate) struct Hosts {
    pub(crate) cluster: Cluster,
}

/// The processor time in seconds and the written bytes of some processes.
#[derive(Clone, Copy)]
pub(crate) struct Used {
    pub(crate) seconds: f64,
    pub(crate) bytes: f64,
}

impl Used {
    pub(crate) fn by(processes: &[u32]) -> Self {
        Self {
            seconds: processes.iter().map(|process| processor_time(*process)).sum(),
            bytes: processes.iter().map(|process| bytes_written(*process)).sum(),
        }
    }
}

impl Hosts {
    /// Starts members whose default tenant may reach the devices on this machine.
    pub(crate) fn start(members: usize, options: &[&str]) -> Self {
        let cluster = Cluster::release(members, options);
        let grants =
            ["tenant", "set", "default", "--allow-http", "127.0.0.1:*", "--allow-tcp", "127.0.0.1:*"];
        let allowed = cluster.run(0, grants);
        assert_eq!(allowed.code, 0, "{}", allowed.stderr);
        Self { cluster }
    }

    pub(crate) fn submit(&self, manifest: &Value) {
        self.ask("POST", "/v1/inquiries", "application/yaml", &manifest.to_string());
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        self.ask("GET", path, "", "").json()
    }

    pub(crate) fn ask(&self, method: &str, path: &str, content_type: &str, body: &str) -> Answer {
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", content_type)];
        let request = Request { method, path, headers: &headers, body: body.as_bytes() };
        let answer = ask(self.cluster.address(0), &request, PATIENCE).unwrap();
        assert!(answer.is_good(), "{path}: {}", answer.json());
        answer
    }

    pub(crate) fn processes(&self) -> Vec<u32> {
        (0..self.cluster.size()).filter_map(|member| self.cluster.process(member)).collect()
    }

    /// Returns the sum of a metric over all members.
    pub(crate) fn metric(&self, name: &str) -> f64 {
        (0..self.cluster.size()).filter_map(|member| metric(self.cluster.address(member), name)).sum()
    }

    pub(crate) fn resident_mib(&self) -> f64 {
        self.processes().into_iter().map(proportional_mib).sum()
    }
}
