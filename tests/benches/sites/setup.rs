//! The hosts, the watches and the readings of the benchmarks.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_log::Round;
use inquisitor_model::reading::{Observation, Observed, Reading};
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use inquisitor_values::{TimeSpan, Timestamp};
use serde_json::{Value, json};

pub(crate) struct Centre(pub(crate) Server);

impl Centre {
    pub(crate) fn start() -> Self {
        Self(host(inquisitor_tests::released, &[]))
    }

    pub(crate) fn ask(&self, method: &str, path: &str, body: &Value) -> Value {
        let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", "application/json")];
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let request = Request { method, path, headers: &headers, body: body.as_bytes() };
        let answer = ask(self.0.url().trim_start_matches("http://"), &request, PATIENCE).unwrap();
        assert!(answer.is_good(), "{path}: {}", answer.json());
        answer.json()
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        self.ask("GET", path, &Value::Null)
    }

    /// Returns the value for `--join`.
    pub(crate) fn invite(&self, site: &str, address: &str) -> String {
        self.ask("POST", "/v1/sites", &json!({ "name": site, "address": address, "wait": "30d" }))["join"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    /// Submits a watch with a limit, alarms and daily periods.
    pub(crate) fn submit(&self, id: &str, site: &str, sensors: usize, interval: &str, device: &str) {
        let values = json!([{ "value": "/t", "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 }]);
        let instrument = |number| {
            let parameters = json!({ "url": format!("http://{device}/{id}/{number}"), "values": values });
            json!({ "id": format!("s{number}"), "type": "json", "probeInterval": interval, "parameters": parameters })
        };
        let manifest = json!({
            "id": id, "site": site, "period": "day", "time_zone": "UTC",
            "instruments": Vec::from_iter((0..sensors).map(instrument)), "capabilities": { "http": [device] },
            "requirements": [{ "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "of": "each_instrument" }],
        });
        self.ask("POST", "/v1/inquiries", &manifest);
    }

    /// Returns the names of a watch's steps.
    pub(crate) fn steps(&self, watch: &str) -> Vec<String> {
        let details = self.get(&format!("/v1/inquiries/{watch}"));
        details["step_details"]
            .as_array()
            .unwrap()
            .iter()
            .map(|step| step["name"].as_str().unwrap().to_owned())
            .collect()
    }

    pub(crate) fn readings(&self, watch: &str) -> u64 {
        self.get(&format!("/v1/inquiries/{watch}/periods/8d.."))["readings"].as_u64().unwrap()
    }
}

pub(crate) fn host(program: fn() -> Command, options: &[&str]) -> Server {
    let target = inquisitor_tests::target();
    Server::of_program(program, tempfile::tempdir_in(&target).unwrap(), &target.join("plugins"), options)
}

/// Starts a site that may read the thermometer.
pub(crate) fn site(
    program: fn() -> Command,
    join: &str,
    thermometer: &Thermometer,
    options: &[&str],
) -> Server {
    let site = host(program, &[&["--join", join], options].concat());
    assert_eq!(site.run(["tenant", "set", "default", "--allow-http", &thermometer.address]).code, 0);
    site
}

/// Shows 5 °C. Below `/door`, it shows 12 °C while `is_warm` is set.
pub(crate) struct Thermometer {
    pub(crate) address: String,
    pub(crate) is_warm: Arc<AtomicBool>,
}

impl Thermometer {
    pub(crate) fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let thermometer =
            Self { address: listener.local_addr().unwrap().to_string(), is_warm: Arc::default() };
        let is_warm = thermometer.is_warm.clone();
        std::thread::spawn(move || {
            for mut connection in listener.incoming().flatten() {
                let lines = BufReader::new(&connection).lines().map_while(Result::ok);
                let head = String::from_iter(lines.take_while(|line| !line.is_empty()));
                let value = if head.contains("/door") && is_warm.load(Ordering::Relaxed) { 12 } else { 5 };
                let _ = write!(connection, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{{\"t\":{value}}}");
            }
        });
        thermometer
    }
}

/// Returns a temperature from 5.0 to 5.7, and a delay of up to 7 ms by which its poll was late.
pub(crate) fn sample(minute: u64, sensor: usize) -> (f64, u64) {
    let hash = ((minute << 20) ^ sensor as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let hash = (hash ^ (hash >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    ((50 + (hash >> 61)) as f64 / 10.0, (hash >> 40) % 8)
}

/// Returns the round of a sensor in a minute, as a site would have recorded it. Its call takes 2 to 5 ms.
pub(crate) fn round(sensor: usize, step: &str, (minute, due): (u64, Timestamp), value: Option<f64>) -> Round {
    let (usual, late) = sample(minute, sensor);
    let reading = Reading {
        quantity: "temperature".to_owned(),
        value: inquisitor_model::reading::Value::Number(value.unwrap_or(usual)),
        unit: "Cel".to_owned(),
        uncertainty: Some(0.3 / 3_f64.sqrt()),
        confidence: 1.0,
        time: None,
        attributes: Default::default(),
    };
    let time = due + TimeSpan::from_millis(late);
    let observation = Observation { readings: vec![reading], series: Vec::new() };
    Round {
        number: minute as u32 + 1,
        ended: time + TimeSpan::from_millis(2 + sample(minute, sensor + 1000).1 / 2),
        previous_due: time - TimeSpan::MINUTE,
        ..Round::of(Observed {
            instrument: format!("s{sensor}").into(),
            step: step.to_owned(),
            time,
            observation,
        })
    }
}
