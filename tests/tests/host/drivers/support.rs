//! Calls a driver once, or lets a host poll it.

use inquisitor_tests::Ended;
use inquisitor_tests::devices::grant;
use inquisitor_tests::server::{LONG_WALL, Server};
use serde_json::{Value, json};

use crate::series::{column, text};

pub(super) fn plugin_call(plugin: &str, parameters: &Value, more: &[&str]) -> Ended {
    let (capability, address) = grant(parameters);
    let allow = format!("--allow-{capability}");
    let parameters = parameters.to_string();
    let arguments = ["plugin", "call", plugin, "--params", &parameters, &allow, address, "--wall", LONG_WALL];
    inquisitor_tests::run([&arguments, more].concat())
}

/// The outcome of one call: a line for each reading and for each warning, or the error.
pub(super) fn call(plugin: &str, parameters: &Value) -> Vec<String> {
    let document = plugin_call(plugin, parameters, &["--output", "json"]).json();
    if let Some(error) = document["error"].as_str() {
        return vec![error.to_owned()];
    }
    let mut lines = Vec::new();
    for reading in document["observation"]["readings"].as_array().unwrap() {
        let [quantity, unit] = ["quantity", "unit"].map(|field| reading[field].as_str().unwrap());
        lines.push(format!("{quantity} = {} {unit}", reading["value"]["number"]));
    }
    let logs = document["logs"].as_array().unwrap();
    lines.extend(logs.iter().map(|line| line["message"].as_str().unwrap().to_owned()));
    lines
}

#[track_caller]
pub(super) fn assert_fails(plugin: &str, parameters: &Value, words: &str) {
    let lines = call(plugin, parameters);
    assert!(matches!(&lines[..], [error] if error.contains(words)), "{lines:?} should say {words:?}");
}

/// The table of `plugin call --list`.
pub(super) fn list(plugin: &str, parameters: &Value, flag: &str) -> String {
    let listed = plugin_call(plugin, parameters, &[flag]);
    assert_eq!(listed.code, 0, "{}{}", listed.stdout, listed.stderr);
    listed.stdout.split("\nused").next().unwrap().to_owned()
}

/// A host that polls each instrument twenty times a second.
pub(super) struct Watch {
    pub(super) host: Server,
}

impl Watch {
    pub(super) fn start(mut instruments: Vec<Value>) -> Self {
        let host = Server::with(&["--plugin-dir", "@shipped"]);
        host.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*", "--allow-udp", "127.0.0.1:*"]);
        instruments.iter_mut().for_each(|instrument| instrument["probeInterval"] = "50ms".into());
        let manifest = json!({ "id": "plant", "instruments": instruments, "limits": { "wall": LONG_WALL } });
        let submitted =
            host.run(["submit", host.file("plant.yaml", &manifest.to_string()).to_str().unwrap()]);
        assert_eq!(submitted.code, 0, "{}", submitted.stderr);
        Self { host }
    }

    /// The values of one series so far, in the order of their times.
    pub(super) fn values(&self, instrument: &str, quantity: &str) -> Vec<f64> {
        let table = text(&self.host, "/v1/inquiries/plant/readings?format=csv");
        let [instruments, quantities, values] =
            ["instrument", "quantity", "value"].map(|name| column(&table, name));
        let rows =
            (0..values.len()).filter(|&row| instruments[row] == instrument && quantities[row] == quantity);
        rows.map(|row| values[row].parse().unwrap()).collect()
    }

    /// Waits for this many readings beyond those that the series has now.
    pub(super) fn until_more(&self, instrument: &str, quantity: &str, more: usize) {
        let wanted = self.values(instrument, quantity).len() + more;
        self.host.until(&format!("{wanted} readings of {instrument}"), || {
            (self.values(instrument, quantity).len() >= wanted).then_some(())
        });
    }
}
