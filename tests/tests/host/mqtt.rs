//! The `mqtt` instrument and the `stream` source with a real broker.

use std::io::{Read as _, Write as _, copy};
use std::net::{Shutdown, TcpStream};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL, Server};
use inquisitor_tests::{Need, needs, run_manifest};
use serde_json::{Value, json};

use crate::devices::{device, mosquitto, publish};
use crate::relay::Relay;

fn manifest(address: &str, topic: &str) -> Value {
    let topic = json!({ "topic": topic, "quantity": "level", "unit": "m", "accuracy": 0.02, "retained_is_current": true });
    json!({
        "version": "1.0", "id": "tank", "name": "Tank", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": [{
            "id": "gauge", "type": "mqtt", "capabilities": { "tcp": [address] },
            "parameters": { "address": address, "window": LONG_TIMEOUT, "stop_after": 10, "timeout": LONG_TIMEOUT, "topics": [topic] },
        }],
        "limits": { "wall": LONG_WALL },
        "requirements": [{ "id": "low", "quantity": "level", "unit": "m", "max": 5, "max_gap": "1h" }],
    })
}

fn run(manifest: &Value) -> Value {
    let folder = tempfile::tempdir().unwrap();
    run_manifest(folder.path(), &manifest.to_string(), &[]).json()
}

#[test]
fn two_runs_of_a_manifest_share_a_broker_that_limits_the_keep_alive() {
    needs(&[Need::Mosquitto]);
    let program = Need::Mosquitto.program();
    let folder = tempfile::tempdir().unwrap();
    let port = free_port();
    let configuration =
        format!("user root\nallow_anonymous true\nmax_keepalive 30\nlistener {port} 127.0.0.1\n");
    std::fs::write(folder.path().join("broker.conf"), configuration).unwrap();
    let _broker = start(Command::new(program).args(["-c", "broker.conf"]).current_dir(folder.path()));
    wait_for(port);
    let address = format!("127.0.0.1:{port}");
    // The broker deals the messages out to both runs. Nine filters need two SUBSCRIBE packets.
    let mut manifest = manifest(&address, "$share/tests/tank/level");
    let topics = manifest["instruments"][0]["parameters"]["topics"].as_array_mut().unwrap();
    topics.splice(
        0..0,
        (0..8).map(|number| json!({ "topic": format!("other/{number}"), "quantity": "other", "unit": "1" })),
    );

    let has_ended = AtomicBool::new(false);
    let documents = thread::scope(|scope| {
        scope.spawn(|| {
            for level in ["1.01", "1.02", "1.03"].into_iter().cycle() {
                if has_ended.load(Ordering::Relaxed) {
                    break;
                }
                publish(&address, false, "tank/level", level);
                (0..8).for_each(|number| publish(&address, false, &format!("other/{number}"), level));
                thread::sleep(Duration::from_millis(50));
            }
        });
        let documents = [(); 2].map(|()| scope.spawn(|| run(&manifest))).map(thread::ScopedJoinHandle::join);
        has_ended.store(true, Ordering::Relaxed);
        documents
    });
    for document in documents.map(Result::unwrap) {
        assert_eq!(document["finding"]["verdict"], "VERIFIED", "{document:#}");
    }
}

#[test]
fn plugin_call_listens_if_the_address_is_granted() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let address = format!("127.0.0.1:{port}");
    publish(&address, true, "tank/level", "1.5");
    let mut parameters = manifest(&address, "tank/level")["instruments"][0]["parameters"].clone();
    parameters["stop_after"] = json!(1);
    let parameters = parameters.to_string();
    let call = |granted: &str| {
        let arguments =
            ["plugin", "call", "mqtt", "--params", &parameters, "--allow-tcp", granted, "--output", "json"];
        inquisitor_tests::run(arguments).json()
    };
    let called = call(&address);
    assert_eq!(called["observation"]["readings"][0]["value"]["number"], 1.5, "{called:#}");
    let denied = call(&format!("127.0.0.1:{}", free_port()));
    assert!(denied["error"].to_string().contains(&format!("tcp {address}")), "{denied:#}");
    assert_eq!(denied["outcome"], "capability-denied");
}

/// Starts a front of the broker at this port that only speaks MQTT 3.1.1, and returns its address.
pub(crate) fn old_front(port: u16) -> String {
    device(move |client| {
        let mut connect = [0; 9];
        client.read_exact(&mut connect)?;
        if connect[8] != 4 {
            client.write_all(b"\x20\x02\0\x01")?;
            return client.read_to_end(&mut Vec::new()).map(drop);
        }
        let mut broker = TcpStream::connect(("127.0.0.1", port))?;
        broker.write_all(&connect)?;
        let (mut requests, mut onward) = (client.try_clone()?, broker.try_clone()?);
        thread::spawn(move || copy(&mut requests, &mut onward).and(onward.shutdown(Shutdown::Both)));
        copy(&mut broker, client).and(client.shutdown(Shutdown::Both))
    })
}

/// A broker, and a host that may reach it directly and through an [`old_front`].
struct Plant {
    _broker: Peer,
    address: String,
    old_address: String,
    host: Server,
}

impl Plant {
    fn new() -> Self {
        let (broker, port) = mosquitto();
        let address = format!("127.0.0.1:{port}");
        let old_address = old_front(port);
        let host = Server::start();
        host.run(["tenant", "set", "default", "--allow-tcp", &address, "--allow-tcp", &old_address]);
        Self { _broker: broker, address, old_address, host }
    }

    fn ask(&self, method: &str, path: &str, body: &str) -> Value {
        let answer = self.host.ask(method, &format!("/v1/inquiries{path}"), body.as_bytes());
        answer.map_or(Value::Null, |body| serde_json::from_slice(&body).unwrap())
    }

    /// Submits an inquiry whose level must stay below 5 m, and waits until the host listens.
    fn watch(&self, instrument: &Value) -> String {
        self.watch_with(instrument, &json!([]))
    }

    /// Like [`Self::watch`], with these allowances.
    fn watch_with(&self, instrument: &Value, allow: &Value) -> String {
        static WATCHES: AtomicUsize = AtomicUsize::new(0);
        let manifest = json!({
            "id": format!("tank-{}", WATCHES.fetch_add(1, Ordering::Relaxed)),
            "instruments": [instrument],
            // A finding counts only the readings of about one history, and the default lasts less than a minute here.
            "execution": { "history": 5000, "retry_policy": { "max_attempts": 1 } },
            "requirements": [{ "quantity": "level", "unit": "m", "max": 5, "max_gap": "1h", "allow": allow }],
        });
        let manifest = manifest.to_string();
        let id = self.ask("POST", "", &manifest)["id"].as_str().expect(&manifest).to_owned();
        self.until_step(&id, "");
        id
    }

    /// Waits for a round that has ended, and whose details have this text.
    fn until_step(&self, id: &str, text: &str) {
        self.host.until(&format!("a step with `{text}`"), || {
            let step = self.ask("GET", &format!("/{id}"), "")["step_details"][0].clone();
            let has_ended = step["round"].as_u64() > Some(0) || step["ended"].is_string();
            (has_ended && step.to_string().contains(text)).then_some(())
        });
    }

    fn until_readings(&self, id: &str, readings: u64) {
        self.host.until(&format!("{readings} readings"), || {
            (self.finding(id)["instruments"][0]["readings"].as_u64() >= Some(readings)).then_some(())
        });
    }

    fn finding(&self, id: &str) -> Value {
        self.ask("GET", &format!("/{id}/findings"), "")["finding"].clone()
    }

    /// Ends an inquiry. Returns its verdict, its number of readings, and the causes of its losses.
    fn end(&self, id: &str) -> (String, u64, Vec<String>) {
        self.ask("POST", &format!("/{id}/cancel"), "");
        self.host.until("the end", || {
            (self.ask("GET", &format!("/{id}"), "")["status"] != "running").then_some(())
        });
        let finding = self.finding(id);
        let losses = finding["losses"].as_array().into_iter().flatten().map(|loss| loss["why"].to_string());
        let readings = finding["instruments"][0]["readings"].as_u64().unwrap_or(0);
        (finding["verdict"].as_str().unwrap().to_owned(), readings, losses.collect())
    }

    fn send(&self, topic: &str, properties: &[u8], messages: &[&str]) {
        send(&self.address, topic, properties, messages);
    }
}

/// Sends the messages at once with QoS 1 and these properties of MQTT 5, and waits until the broker has them.
pub(crate) fn send(address: &str, topic: &str, properties: &[u8], messages: &[&str]) {
    let mut packets = b"\x10\x0d\0\x04MQTT\x05\x02\0\0\0\0\0".to_vec();
    for (id, message) in (1_u16..).zip(messages) {
        let [topic_length, length] =
            [topic.len(), properties.len()].map(|length| u8::try_from(length).unwrap());
        let body = [
            &[0, topic_length],
            topic.as_bytes(),
            &id.to_be_bytes(),
            &[length],
            properties,
            message.as_bytes(),
        ]
        .concat();
        packets.push(0x32);
        let mut left = body.len();
        while left > 0x7f {
            packets.push(left as u8 | 0x80);
            left >>= 7;
        }
        packets.push(left as u8);
        packets.extend(body);
    }
    let mut broker = TcpStream::connect(address).unwrap();
    broker.write_all(&packets).unwrap();
    // CONNACK, and a PUBACK for each message.
    for _ in 0..=messages.len() {
        let mut header = [0; 2];
        broker.read_exact(&mut header).unwrap();
        broker.read_exact(&mut vec![0; header[1].into()]).unwrap();
    }
}

/// An `mqtt` instrument. Each of `topics` gets the quantity and its unit.
fn instrument(address: &str, every: &str, mut topics: Value) -> Value {
    for topic in topics.as_array_mut().unwrap() {
        (topic["quantity"], topic["unit"], topic["accuracy"]) = (json!("level"), json!("m"), json!(0.01));
    }
    let parameters = json!({ "address": address, "window": 0.01, "timeout": LONG_TIMEOUT, "topics": topics });
    json!({ "type": "mqtt", "probeInterval": every, "capabilities": { "tcp": [address] }, "parameters": parameters })
}

/// A `table` instrument that reads this column of a `stream` source without `types`.
fn table(address: &str, topics: &[&str], value: &str) -> Value {
    let parameters = json!({ "topics": topics, "window": "1ms" });
    json!({
        "type": "table", "probeInterval": "200ms",
        "source": { "type": "stream", "url": format!("mqtt://{address}"), "parameters": parameters },
        "parameters": { "value": value, "quantity": "level", "unit": "m", "accuracy": 0.01 },
    })
}

#[test]
fn the_instrument_hears_a_sensor_that_publishes_long_after_its_window() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    for address in [&plant.address, &plant.old_address] {
        let id = plant.watch(&instrument(address, "10min", json!([{ "topic": "tank", "value": "/level" }])));
        let photo = "x".repeat(300 << 10);
        let list = r#"[{"level": 2}, {"level": 9}]"#;
        plant.send(
            "tank",
            &[],
            &[r#"{"level": 1}"#, &photo, r#"{"level": "E04"}"#, r#"{"event": "join"}"#, list],
        );
        let (verdict, readings, losses) = plant.end(&id);
        assert_eq!((verdict.as_str(), readings, losses.len()), ("FALSIFIED", 3, 2), "{losses:?}");
        assert!(
            ["larger than 256 KiB", "`E04`"].iter().all(|why| losses.concat().contains(why)),
            "{losses:?}"
        );
    }
}

#[test]
fn a_retained_message_that_is_current_is_a_reading_of_every_round() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    publish(&plant.address, true, "tank", "1");
    let id = plant.watch(&instrument(
        &plant.address,
        "200ms",
        json!([{ "topic": "tank", "retained_is_current": true }]),
    ));
    plant.until_readings(&id, 3);
    let (verdict, _, losses) = plant.end(&id);
    assert_eq!((verdict.as_str(), losses), ("VERIFIED", vec![]));
}

#[test]
fn a_retained_message_is_no_reading_when_another_watch_asks_for_it() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    publish(&plant.address, true, "tank", "1");
    let topics = json!([{ "topic": "tank", "retained_is_current": true }]);
    let slow = plant.watch(&instrument(&plant.address, "1h", topics.clone()));
    plant.until_readings(&slow, 1);
    let fast = plant.watch(&instrument(&plant.address, "200ms", topics));
    plant.until_readings(&fast, 8);
    let (_, readings, _) = plant.end(&slow);
    assert!(readings <= 3, "{readings} readings in its first and its last round");
}

#[test]
fn a_burst_of_twenty_publishers_is_read_whole_or_reported_as_a_loss() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    let burst = |each: usize| {
        thread::scope(|scope| {
            (0..20).for_each(|_| _ = scope.spawn(|| plant.send("tank", &[], &vec!["1"; each])));
        });
    };
    let watch_both = || {
        [&plant.address, &plant.old_address].map(|address| plant.watch(&table(address, &["tank"], "value")))
    };
    // These fit into the broker's queue.
    let ids = watch_both();
    burst(40);
    for id in ids {
        plant.until_readings(&id, 800);
        assert_eq!(plant.end(&id), ("VERIFIED".to_owned(), 800, vec![]));
    }
    let [new, old] = watch_both();
    burst(250);
    plant.until_readings(&new, 5000);
    let (_, readings, losses) = plant.end(&old);
    assert!(readings == 5000 || losses.concat().contains("may have overflowed"), "{readings} {losses:?}");
}

#[test]
fn an_outage_is_a_loss_if_messages_may_have_expired_during_it() {
    needs(&[Need::Mosquitto]);
    let mut plant = Plant::new();
    let ids = [("lasting", 3600_u32), ("expiring", 2)].map(|(topic, seconds)| {
        let id = plant.watch(&table(&plant.address, &[topic], "value"));
        plant.send(topic, &[&[0x02][..], &seconds.to_be_bytes()].concat(), &["1"]);
        plant.until_readings(&id, 1);
        id
    });
    plant.host.signal("TERM");
    let (_, folder) = plant.host.ended();
    // The outage must outlast the shorter interval.
    thread::sleep(Duration::from_secs(2));
    plant.host = Server::on(folder, &[]);
    assert_eq!(plant.end(&ids[0]), ("VERIFIED".to_owned(), 1, vec![]));
    let (verdict, _, losses) = plant.end(&ids[1]);
    assert!(verdict == "INCONCLUSIVE" && losses.concat().contains("messages expire"), "{verdict} {losses:?}");
}

#[test]
fn one_subscription_serves_many_sensors_with_nested_values_lists_and_words() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    // A message of the second tank matches both filters, and counts once.
    let mut instrument = table(&plant.address, &["tanks/+/state", "tanks/2/#"], "probe.level");
    instrument["parameters"]["where"] = json!({ "topic.1": "2" });
    let id = plant.watch(&instrument);
    let [low, word, high] =
        ["1", "\"offline\"", "9"].map(|level| format!(r#"{{"probe": {{"level": {level}}}}}"#));
    plant.send("tanks/1/state", &[], &[&high, &word]);
    plant.send("tanks/2/state", &[], &[&low, &word, r#"{"event": "join"}"#, &format!("[{low}, {high}]")]);
    let (verdict, readings, losses) = plant.end(&id);
    assert_eq!((verdict.as_str(), readings, losses.len()), ("FALSIFIED", 3, 2), "{losses:?}");
    assert!(losses[0].contains("tanks/2/state") && losses[0].contains("offline"), "{losses:?}");
    assert!(losses[1].contains("several rows of the same thing have no time"), "{losses:?}");
}

#[test]
fn a_step_names_the_fields_of_messages_until_one_has_its_value() {
    needs(&[Need::Mosquitto]);
    let plant = Plant::new();
    let of_instrument = instrument(&plant.address, "200ms", json!([{ "topic": "tank", "value": "/level" }]));
    let ids =
        [table(&plant.address, &["tank"], "level"), of_instrument].map(|instrument| plant.watch(&instrument));
    plant.send("tank", &[], &[r#"{"probe": {"depth": 1}}"#]);
    plant.until_step(&ids[0], "probe.depth");
    plant.until_step(&ids[1], "`/probe/depth`");
    plant.send("tank", &[], &[r#"{"level": 1}"#, r#"{"event": "join"}"#]);
    for id in ids {
        assert_eq!(plant.end(&id), ("VERIFIED".to_owned(), 1, vec![]));
    }
}

#[test]
fn a_kept_message_without_a_time_may_be_as_old_as_the_outage() {
    needs(&[Need::Mosquitto]);
    let mut plant = Plant::new();
    let allow = json!([{ "up_to": 10, "per_excursion": "1s" }]);
    let mut watches = Vec::new();
    for (topic, level, verdict) in [("calm", "2", "VERIFIED"), ("flood", "9", "INCONCLUSIVE")] {
        let plugin = instrument(&plant.address, "200ms", json!([{ "topic": topic }]));
        let ids = [plugin, table(&plant.address, &[topic], "value")]
            .map(|reader| plant.watch_with(&reader, &allow));
        plant.send(topic, &[], &["1"]);
        for id in &ids {
            plant.until_readings(id, 1);
        }
        watches.push((topic, level, verdict, ids));
    }
    plant.host.signal("TERM");
    let (_, folder) = plant.host.ended();
    for (topic, level, ..) in &watches {
        send(&plant.address, topic, &[], &["1", level, "1"]);
    }
    // The outage must outlast the allowance.
    thread::sleep(Duration::from_secs(1));
    plant.host = Server::on(folder, &[]);
    for (topic, _, verdict, ids) in watches {
        for id in ids {
            plant.until_readings(&id, 4);
            let (found, _, losses) = plant.end(&id);
            // On a slow host, the arrivals alone may be further apart than the allowance.
            assert!(
                found == verdict || (topic, found.as_str()) == ("flood", "FALSIFIED"),
                "{topic}: {found}"
            );
            assert_eq!(losses, [""; 0]);
        }
    }
}

#[test]
fn a_session_that_was_left_at_an_unreachable_broker_is_deleted_after_a_restart() {
    needs(&[Need::Mosquitto]);
    let mut plant = Plant::new();
    let relay = Relay::to(&plant.address);
    plant.host.run(["tenant", "set", "default", "--allow-tcp", &relay.address, "--add"]);
    let topics = json!([{ "topic": "$share/lab/tank" }]);
    let old = plant.watch(&instrument(&relay.address, "200ms", topics.clone()));
    plant.send("tank", &[], &["1"]);
    plant.until_readings(&old, 1);
    relay.refuse();
    plant.end(&old);
    plant.host.signal("TERM");
    let (_, folder) = plant.host.ended();
    plant.host = Server::on(folder, &[]);

    // This watch reaches the broker under another address, so only the old login can delete the session.
    let new = plant.watch(&instrument(&plant.address, "200ms", topics));
    relay.mend();
    let mut level = 0;
    plant.host.until("two messages in a row", || {
        level += 2;
        plant.send("tank", &[], &[&level.to_string(), &(level + 1).to_string()]);
        let page = plant.ask("GET", &format!("/{new}/readings?limit=500"), "");
        let values =
            Vec::from_iter(page["items"].as_array()?.iter().filter_map(|item| item["value"].as_f64()));
        values.windows(2).any(|pair| (pair[0] - pair[1]).abs() < 1.5).then_some(())
    });
}
