//! Silences with one cause: one message, one line on Now and one acknowledgement.
//!
//! These tests show that the parts are connected. The engine's tests `notices::outages` have the rules, in simulated time.

use inquisitor_tests::http::{self, Request};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::fridge::{document, json, submit};
use crate::hook::{DOWN, Hook, OK, host_that_reaches};
use crate::series::text;

/// A host, with a program and a person as its receivers.
struct Site {
    server: Server,
    program: Hook,
    person: Hook,
}

impl Site {
    fn empty() -> Self {
        Self { server: host_that_reaches("127.0.0.1:*"), program: Hook::start(OK), person: Hook::start(OK) }
    }

    /// Starts a watch whose gateway has just sent its last readings.
    /// Each sensor has a name and a `max_gap`.
    fn start(sensors: &[(&str, &str)]) -> Self {
        let site = Self::empty();
        let names = Vec::from_iter(sensors.iter().map(|(name, _)| *name));
        // The real limits come with an edit, so that a slow start causes no silence.
        let patient = Vec::from_iter(names.iter().map(|name| (*name, "2h")));
        submit(&site.server, &site.manifest(&patient), &[]);
        site.send(&names);
        site.server.until("the readings", || {
            let shown = json(&site.server, "inquiry show north");
            let read = shown["states"].as_array()?.iter().filter(|one| one["value"] == 5.0).count();
            (read == names.len()).then_some(())
        });
        site.send(&names);
        submit(&site.server, &site.manifest(sensors), &["--replace"]);
        site
    }

    fn manifest(&self, sensors: &[(&str, &str)]) -> String {
        let mut instruments = Vec::new();
        let mut requirements = Vec::new();
        for (name, max_gap) in sensors {
            let parameters = json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.1, "where": { "device": name } });
            instruments.push(
                json!({ "id": name, "type": "table", "probeInterval": "500ms", "parameters": parameters }),
            );
            requirements.push(json!({ "id": name, "quantity": "temperature", "instruments": [name], "unit": "Cel", "max": 8, "max_gap": max_gap }));
        }
        format!(
            r#"id: north
name: North
substrate: {{ source: {{ type: push, parameters: {{ types: {{ time: timestamp }} }} }} }}
instruments: {}
requirements: {}
alarms:
  notify:
    - {{ url: 'http://{program}/' }}
    - {{ url: 'http://{phone}/sms', body: '"{{{{text}}}}"' }}"#,
            json!(instruments),
            json!(requirements),
            program = self.program.address,
            phone = self.person.address,
        )
    }

    fn push(&self, rows: &[Value]) {
        self.server.ask("POST", "/v1/manifests/north/rows", json!(rows).to_string().as_bytes()).unwrap();
    }

    fn send(&self, names: &[&str]) {
        if !names.is_empty() {
            self.push(&Vec::from_iter(names.iter().map(|name| json!({ "device": name, "temperature": 5 }))));
        }
    }

    /// Waits for the person's first message.
    fn first_message(&self) -> String {
        let body = self.server.until("a message", || self.person.bodies("/sms").into_iter().next());
        body.as_str().unwrap().to_owned()
    }

    /// Sends a reading of each of these sensors, and returns all alarms.
    fn alarms_after(&self, sending: &[&str]) -> Vec<Value> {
        self.send(sending);
        document(&self.server, "/v1/alarms?all=true")["items"].as_array().unwrap().clone()
    }

    /// Waits until the latest alarm of a sensor has this field.
    fn alarm_with(&self, sensor: &str, field: &str, sending: &[&str]) -> Value {
        self.server.until(field, || {
            let alarm = self.alarms_after(sending).into_iter().find(|alarm| alarm["subject"] == sensor)?;
            if alarm[field].is_null() { None } else { Some(alarm) }
        })
    }

    /// Follows the link of a message, and sends the form of that page.
    fn acknowledge(&self, message: &str) {
        let (_, path) = message.split_once("https://lab.example").unwrap();
        let mut form = "reason=Power+cut&for=4h".to_owned();
        for field in text(&self.server, path).split(r#"name="list" value=""#).skip(1) {
            form += &format!("&list={}", field.split('"').next().unwrap());
        }
        let headers = [("X-Inquisitor-Key", API_KEY), ("sec-fetch-site", "same-origin")];
        let request = Request { method: "POST", path, headers: &headers, body: form.as_bytes() };
        let answer = http::ask(self.server.url().trim_start_matches("http://"), &request, PATIENCE).unwrap();
        assert_eq!(answer.status, 303, "{}", String::from_utf8_lossy(&answer.body));
    }
}

#[test]
fn a_dead_gateway_is_one_message_one_line_and_one_acknowledgement() {
    let site = Site::start(&[("a", "10s"), ("b", "10s"), ("c", "1h")]);
    let message = site.first_message();
    assert!(message.starts_with("North: no reading of any sensor behind the gateway since "), "{message}");
    assert!(message.contains(": a; b; c\nAcknowledge all: "), "{message}");

    site.acknowledge(&message);
    for sensor in ["a", "b"] {
        assert_eq!(site.alarm_with(sensor, "acknowledgement", &[])["acknowledgement"]["reason"], "Power cut");
    }
    let now = text(&site.server, "/");
    assert!(now.contains("1 problem needs") && now.contains("3 sensors behind the gateway"), "{now}");
    site.server.until("an event for each alarm", || site.program.of_type("alarm.opened").get(1).cloned());
}

#[test]
#[ignore = "slow: the message waits for further silences"]
fn a_device_that_two_watches_poll_is_named_once_with_its_error() {
    let site = Site::empty();
    let device = Hook::start(DOWN);
    let instruments = ["a", "b"].map(|id| {
        let value = json!({ "value": format!("/{id}"), "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
        let parameters = json!({ "url": format!("http://{}/", device.address), "values": [value] });
        json!({ "id": id, "type": "json", "probeInterval": "1s", "parameters": parameters, "capabilities": { "http": [device.address] } })
    });
    for watch in ["north", "south"] {
        let manifest = json!({
            "id": watch,
            "name": watch,
            "instruments": instruments,
            "requirements": [{ "quantity": "temperature", "unit": "Cel", "of": "each_instrument", "max": 8, "max_gap": "15s" }],
            "alarms": { "notify": [{ "url": format!("http://{}/sms", site.person.address), "body": "\"{{text}}\"" }] },
        });
        submit(&site.server, &manifest.to_string(), &[]);
    }
    let message = site.first_message();
    let cause = format!("4 sensors behind the device {}", device.address);
    for words in [&cause, "north, a; north, b; south, a; south, b", "Last error: ", "503"] {
        assert!(message.contains(words), "{message}");
    }
    assert!(text(&site.server, "/").contains("1 problem needs"));
}

#[test]
fn only_a_silence_that_a_buffer_has_filled_needs_no_acknowledgement() {
    let site = Site::start(&[("buffered", "10s"), ("lost", "10s")]);
    let mut time: Timestamp =
        site.alarm_with("buffered", "since", &[])["since"].as_str().unwrap().parse().unwrap();
    site.alarm_with("lost", "since", &[]);
    site.alarm_with("lost", "until", &["lost"]);
    site.alarm_with("buffered", "until", &["buffered", "lost"]);
    let mut buffer = Vec::new();
    while time < Timestamp::now() {
        buffer.push(json!({ "device": "buffered", "temperature": 5, "time": time }));
        time += SignedDuration::from_secs(2);
    }
    site.push(&buffer);
    let filled = site.alarm_with("buffered", "acknowledgement", &["buffered", "lost"]);
    assert_eq!(filled["acknowledgement"]["reason"], "Late readings have filled the gap");
    assert_eq!(site.alarm_with("lost", "until", &[])["acknowledgement"], Value::Null);

    let again = json(&site.server, &format!("alarm ack {} --reason Checked", filled["id"]));
    assert_eq!(again["acknowledgement"]["reason"], "Checked", "a program may still acknowledge each alarm");
}
