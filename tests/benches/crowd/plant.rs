//! Simulated sensors. The sensor with the number 7 has the id `s7`.

use std::collections::BTreeSet;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicU16, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

/// How often each sensor reports, or is polled.
pub(crate) const INTERVAL: Duration = Duration::from_secs(10);
/// The size of the broker's queue for one client.
const MAX_QUEUED: usize = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A device that serves JSON.
    Polled,
    /// A device that takes each request, and never answers.
    Hanging,
    Pushed,
    /// An MQTT sensor whose instrument subscribes to its topic.
    OwnTopic,
    /// An MQTT sensor whose instrument subscribes to all topics, and selects its rows.
    Wildcard,
}

pub(crate) struct Plant {
    sensors: Arc<Sensors>,
    per_watch: usize,
    devices: String,
    broker: String,
    publisher: TcpStream,
    packets: AtomicU16,
    _mosquitto: (Peer, tempfile::TempDir),
}

struct Sensors {
    kinds: Vec<Kind>,
    warm: Mutex<BTreeSet<usize>>,
    answered_polls: AtomicUsize,
}

impl Sensors {
    fn row(&self, sensor: usize) -> Value {
        let usual = if self.warm.lock().unwrap().contains(&sensor) { 12.0 } else { 4.0 };
        let noise = f64::from(jiff::Timestamp::now().subsec_millisecond()) / 1000.0;
        json!({ "sensor": format!("s{sensor}"), "temperature": usual + noise })
    }

    /// Answers the requests of one connection. A request's path is the number of a sensor.
    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        for line in BufReader::new(stream).lines() {
            let line = line?;
            let Some(path) = line.strip_prefix("GET /") else { continue };
            let sensor: usize = path.split(' ').next().unwrap().parse().unwrap();
            if self.kinds[sensor] != Kind::Hanging {
                self.answered_polls.fetch_add(1, Ordering::Relaxed);
                let body = self.row(sensor).to_string();
                let answer = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                stream.write_all(answer.as_bytes())?;
            }
        }
        Ok(())
    }
}

impl Plant {
    /// The sensors of one watch must have the same kind.
    pub(crate) fn start(kinds: Vec<Kind>, per_watch: usize) -> Self {
        let sensors =
            Arc::new(Sensors { kinds, warm: Mutex::default(), answered_polls: AtomicUsize::new(0) });
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let devices = listener.local_addr().unwrap().to_string();
        let served = sensors.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let served = served.clone();
                std::thread::spawn(move || served.serve(&stream));
            }
        });

        needs(&[Need::Mosquitto]);
        let folder = tempfile::tempdir().unwrap();
        let port = free_port();
        let configuration = format!(
            "user root\nallow_anonymous true\nmax_queued_messages {MAX_QUEUED}\nlistener {port} 127.0.0.1\n"
        );
        std::fs::write(folder.path().join("broker.conf"), configuration).unwrap();
        let mosquitto =
            start(Command::new(Need::Mosquitto.program()).args(["-c", "broker.conf"]).current_dir(&folder));
        wait_for(port);
        let broker = format!("127.0.0.1:{port}");
        let mut publisher = TcpStream::connect(&broker).unwrap();
        // CONNECT of MQTT 3.1.1, without a keep-alive.
        publisher.write_all(b"\x10\x0d\0\x04MQTT\x04\x02\0\0\0\x01p").unwrap();
        let mut acknowledgements = publisher.try_clone().unwrap();
        std::thread::spawn(move || io::copy(&mut acknowledgements, &mut io::sink()));
        let packets = AtomicU16::new(0);
        Self { sensors, per_watch, devices, broker, publisher, packets, _mosquitto: (mosquitto, folder) }
    }

    /// The first sensor of each watch, which is also the watch's number, and all its sensors.
    fn watches(&self) -> impl Iterator<Item = (usize, std::ops::Range<usize>)> {
        let all = self.sensors.kinds.len();
        (0..all).step_by(self.per_watch).map(move |first| (first, first..all.min(first + self.per_watch)))
    }

    pub(crate) fn manifests(&self) -> impl Iterator<Item = Value> {
        self.watches().map(|(first, sensors)| {
            json!({
                "id": format!("w{first}"), "period": "day", "time_zone": "UTC",
                "instruments": Vec::from_iter(sensors.map(|sensor| self.instrument(sensor))),
                "requirements": [{ "quantity": "temperature", "unit": "Cel", "min": 2, "max": 8, "of": "each_instrument", "max_gap": "5min" }],
            })
        })
    }

    fn instrument(&self, sensor: usize) -> Value {
        let id = format!("s{sensor}");
        let every = format!("{}s", INTERVAL.as_secs());
        let types = json!({ "sensor": "text", "temperature": "number" });
        let stream = |topic: &str| {
            let parameters = json!({ "topics": [topic], "window": "1s", "types": types, "max_queued_messages": MAX_QUEUED });
            json!({ "type": "stream", "url": format!("mqtt://{}", self.broker), "parameters": parameters })
        };
        let source = match self.sensors.kinds[sensor] {
            Kind::Polled | Kind::Hanging => {
                let value = json!({ "value": "/temperature", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
                let parameters =
                    json!({ "url": format!("http://{}/{sensor}", self.devices), "values": [value] });
                let capabilities = json!({ "http": [self.devices] });
                return json!({ "id": id, "type": "json", "probeInterval": every, "parameters": parameters, "capabilities": capabilities });
            }
            Kind::Pushed => json!({ "type": "push", "parameters": { "types": types } }),
            Kind::OwnTopic => stream(&format!("fridges/{id}")),
            Kind::Wildcard => stream("fridges/+"),
        };
        let parameters =
            json!({ "value": "temperature", "unit": "Cel", "accuracy": 0.1, "where": { "sensor": id } });
        json!({ "id": id, "type": "table", "probeInterval": every, "source": source, "parameters": parameters })
    }

    /// Makes these sensors too warm, and all others fine.
    pub(crate) fn set_warm(&self, sensors: &[usize]) {
        *self.sensors.warm.lock().unwrap() = sensors.iter().copied().collect();
    }

    pub(crate) fn answered_polls(&self) -> usize {
        self.sensors.answered_polls.load(Ordering::Relaxed)
    }

    /// Lets each sensor that is not polled report once. The watches are spread over the interval.
    pub(crate) fn send_for_an_interval(&self, host: &Server) {
        let began = Instant::now();
        for (first, sensors) in self.watches() {
            let due = INTERVAL.mul_f64(sensors.end as f64 / self.sensors.kinds.len() as f64);
            match self.sensors.kinds[first] {
                Kind::Polled | Kind::Hanging => {}
                Kind::Pushed => {
                    let rows = sensors.map(|sensor| self.sensors.row(sensor)).collect();
                    crate::post(host, &format!("/v1/manifests/w{first}/rows"), &rows);
                }
                Kind::OwnTopic | Kind::Wildcard => sensors.for_each(|sensor| self.publish(sensor)),
            }
            std::thread::sleep(due.saturating_sub(began.elapsed()));
        }
    }

    /// Sends PUBLISH with QoS 1.
    fn publish(&self, sensor: usize) {
        let topic = format!("fridges/s{sensor}");
        let id = self.packets.fetch_add(1, Ordering::Relaxed).max(1).to_be_bytes();
        let row = self.sensors.row(sensor).to_string();
        let body = [&[0, topic.len() as u8], topic.as_bytes(), &id, row.as_bytes()].concat();
        (&self.publisher).write_all(&[&[0x32, body.len() as u8], body.as_slice()].concat()).unwrap();
    }
}
