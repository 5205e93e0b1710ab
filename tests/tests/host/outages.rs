//! Silences with one cause: one message, one line on Now and one acknowledgement.

use inquisitor_tests::http::{self, Request};
use inquisitor_tests::server::{API_KEY, PATIENCE, Server};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::fridge::{document, json, submit};
use crate::hook::{DOWN, Hook, OK, OPTIONS, host_that_reaches};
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
    /// Each sensor has a name and a `max_gap`. `person` has further fields of the person's receiver.
    fn start(sensors: &[(&str, &str)], person: &str) -> Self {
        let site = Self::empty();
        let names = Vec::from_iter(sensors.iter().map(|(name, _)| *name));
        // The real limits come with an edit, so that a slow start causes no silence.
        let patient = Vec::from_iter(names.iter().map(|name| (*name, "2h")));
        submit(&site.server, &site.manifest(&patient, person), &[]);
        site.send(&names);
        site.server.until("the readings", || {
            let shown = json(&site.server, "inquiry show north");
            let read = shown["states"].as_array()?.iter().filter(|one| one["value"] == 5.0).count();
            (read == names.len()).then_some(())
        });
        site.send(&names);
        submit(&site.server, &site.manifest(sensors, person), &["--replace"]);
        site
    }

    fn manifest(&self, sensors: &[(&str, &str)], person: &str) -> String {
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
    - {{ url: 'http://{phone}/sms', body: '"{{{{text}}}}"', {person} }}"#,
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

    fn messages(&self) -> Vec<String> {
        self.person.bodies("/sms").iter().map(|body| body.as_str().unwrap().to_owned()).collect()
    }

    /// Waits for a message with these words, while these sensors keep sending.
    fn message_with(&self, words: &str, sending: &[&str]) -> String {
        self.server.until(words, || {
            self.send(sending);
            self.messages().into_iter().find(|message| message.contains(words))
        })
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
fn a_dead_gateway_is_one_message_one_line_and_one_acknowledgement_across_a_restart() {
    let mut site = Site::start(&[("a", "12s"), ("b", "12s"), ("c", "30s"), ("d", "35s")], "");
    let message = site.message_with("no reading", &[]);
    assert!(message.starts_with("North: no reading of any sensor behind the gateway since "), "{message}");
    assert!(message.contains(": a; b; c; d\nAcknowledge all: "), "{message}");
    site.acknowledge(&message);
    site.server.until("the receipts", || site.alarm_with("b", "told", &[])["told"].get(1).cloned());

    site.server = Server::on(site.server.stop("TERM"), &OPTIONS);
    assert_eq!(site.alarm_with("d", "acknowledgement", &[])["acknowledgement"]["reason"], "Power cut");
    let now = text(&site.server, "/");
    assert!(now.contains("1 problem needs") && now.contains("4 sensors behind the gateway"), "{now}");

    site.alarm_with("b", "until", &["a", "b"]);
    site.alarm_with("c", "until", &["a", "b", "c"]);
    let end = site.message_with("arrive again", &["a", "b", "c", "d"]);
    assert!(
        end.starts_with("North: readings of 4 sensors behind the gateway arrive again: a; b; c; d"),
        "{end}"
    );
    assert_eq!(site.messages(), [message, end]);
    assert_eq!(site.program.of_type("alarm.closed").len(), 4, "a program gets each alarm");
}

fn a_sensor_stays_silent(is_acknowledged: bool) {
    let site = Site::start(&[("a", "10s"), ("b", "10s"), ("c", "1h")], "");
    let message = site.message_with("no reading", &[]);
    if is_acknowledged {
        site.acknowledge(&message);
    }
    let anew = site.message_with("North, a: no reading since", &["b", "c"]);
    assert!(anew.contains("Other sensors behind the gateway are back"), "{anew}");
    site.message_with("arrive again: b; c\n", &["b", "c"]);
    assert_eq!(site.alarm_with("a", "id", &[])["acknowledgement"], Value::Null);
}

#[test]
fn a_sensor_that_stays_silent_after_an_outage_is_told_anew() {
    a_sensor_stays_silent(false);
}

#[test]
fn the_acknowledgement_of_an_outage_ends_for_a_sensor_that_stays_silent() {
    a_sensor_stays_silent(true);
}

#[test]
fn an_escalation_is_one_message_and_an_excursion_does_not_wait_for_the_outage() {
    let site = Site::start(&[("a", "10s"), ("b", "10s"), ("c", "25s")], "after: 2s");
    site.message_with("a; b; c", &[]);
    site.server.until("the receipts", || site.alarm_with("c", "told", &[])["told"].get(1).cloned());
    assert_eq!(site.messages().len(), 1);
    site.push(&[json!({ "device": "c", "temperature": 12 })]);
    site.message_with("North, c: 12 °C, above 8 °C", &[]);
}

#[test]
#[ignore = "slow: each message waits for further silences"]
fn a_message_covers_neither_a_second_gateway_nor_a_name_that_was_cut_off() {
    let names = ["a", "b", "c"].map(|letter| letter.repeat(40));
    let sensors = [(&*names[0], "50s"), (&names[1], "50s"), (&names[2], "95s"), ("other", "50s")];
    let site = Site::start(&sensors, "max_length: 160");
    let first = site.message_with("no reading of 3 sensors behind the gateway", &["other"]);
    assert!(first.contains(&names[1]) && !first.contains(&names[2]), "{first}");
    site.message_with(&names[2], &["other"]);
    assert_eq!(site.messages().len(), 2);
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
    let message = site.message_with("no reading", &[]);
    let cause = format!("4 sensors behind the device {}", device.address);
    for words in [&cause, "north, a; north, b; south, a; south, b", "Last error: ", "503"] {
        assert!(message.contains(words), "{message}");
    }
    assert!(text(&site.server, "/").contains("1 problem needs"));
}

#[test]
fn only_a_silence_that_a_buffer_has_filled_needs_no_acknowledgement() {
    let site = Site::start(&[("buffered", "10s"), ("lost", "10s")], "");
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

#[test]
#[ignore = "slow: a gateway drops three times"]
fn a_flat_battery_after_a_gateway_that_keeps_dropping_is_news() {
    let site = Site::start(&[("a", "10s"), ("b", "10s")], "");
    for drop in 1..=3 {
        site.server.until("the next message", || {
            let told = site.messages().iter().filter(|message| message.contains("no reading")).count();
            (told >= drop).then_some(())
        });
        site.alarm_with("b", "until", &["a", "b"]);
    }
    site.message_with("North, a: no reading since", &["b"]);
}
