//! Sensors that send their rows by themselves: through a gateway that pushes them, or through a broker.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::ops::Range;
use std::process::Command;

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::{Need, needs};
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::hosts::Hosts;
use crate::with_limits;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Way {
    Push,
    Mqtt,
}

/// The sensors of one watch.
pub(crate) struct Senders {
    watch: String,
    broker: Option<(Peer, TcpStream)>,
    requests: u64,
}

impl Senders {
    /// Submits the watch. A pushed sensor is an instrument, and one subscription serves all sensors of a broker.
    pub(crate) fn start(hosts: &Hosts, way: Way, sensors: Range<u64>, interval: &str) -> Self {
        let watch = format!("w{}", sensors.start);
        let instrument = |id: &str, mut parameters: Value| {
            for (name, value) in
                [("value", json!("temperature")), ("unit", json!("Cel")), ("accuracy", json!(0.3))]
            {
                parameters[name] = value;
            }
            json!({ "id": id, "type": "table", "probeInterval": interval, "parameters": parameters })
        };
        let types = json!({ "time": "timestamp", "sensor": "text", "temperature": "number" });
        let mut source = json!({ "type": "push", "parameters": { "types": types } });
        let mut instruments = Vec::new();
        let mut broker = None;
        match way {
            Way::Push => {
                for sensor in sensors.map(|number| format!("s{number}")) {
                    instruments.push(instrument(&sensor, json!({ "where": { "sensor": sensor } })));
                }
            }
            Way::Mqtt => {
                needs(&[Need::Mosquitto]);
                let port = free_port();
                let process = start(Command::new(Need::Mosquitto.program()).args(["-p", &port.to_string()]));
                wait_for(port);
                let mut connection = TcpStream::connect(("127.0.0.1", port)).unwrap();
                connection.write_all(b"\x10\x0c\0\x04MQTT\x04\x02\0\0\0\0").unwrap();
                connection.read_exact(&mut [0; 4]).unwrap();
                broker = Some((process, connection));
                let parameters = json!({ "topics": ["sensors/+"], "window": "1s", "types": types });
                source = json!({ "type": "stream", "url": format!("mqtt://127.0.0.1:{port}"), "parameters": parameters });
                instruments.push(instrument("all", json!({})));
            }
        }
        hosts.submit(&with_limits(
            json!({ "id": watch, "substrate": { "source": source }, "instruments": instruments }),
        ));
        Self { watch, broker, requests: 0 }
    }

    /// Sends a row for each of these sensors, and waits until the host or the broker has them.
    pub(crate) fn send(&mut self, hosts: &Hosts, sensors: Range<u64>) {
        self.requests += 1;
        let row = |number: u64| {
            let value = 4.0 + ((number + self.requests) % 10) as f64 / 10.0;
            json!({ "time": Timestamp::now(), "sensor": format!("s{number}"), "temperature": value })
                .to_string()
        };
        let Some((_, connection)) = &mut self.broker else {
            let body = Vec::from_iter(sensors.map(row)).join("\n");
            hosts.ask("POST", &format!("/v1/manifests/{}/rows", self.watch), "application/jsonl", &body);
            return;
        };
        for number in sensors {
            let topic = format!("sensors/s{number}");
            // A message with QoS 1, which is short enough for its length to take one byte.
            let packet =
                [&[0, topic.len() as u8], topic.as_bytes(), &[0, 1], row(number).as_bytes()].concat();
            connection.write_all(&[&[0x32, packet.len() as u8], packet.as_slice()].concat()).unwrap();
            connection.read_exact(&mut [0; 4]).unwrap();
        }
    }

    /// Returns the number of readings that the watch has stored.
    pub(crate) fn stored(&self, hosts: &Hosts) -> u64 {
        hosts.get(&format!("/v1/inquiries/{}/periods/1d..", self.watch))["readings"].as_u64().unwrap()
    }
}
