//! One fault test over all sources. The only excursion happens while a connection is cut or the host is down. A finding must then
//! show the excursion or a loss, and is never VERIFIED. `LOSS_SEED` chooses other moments and other places for the cuts.

use std::collections::BTreeSet;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::peers::postgres;
use inquisitor_tests::server::{API_KEY, LONG_TIMEOUT, PATIENCE, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use super::api::api;
use super::brokers::{TOKEN, nats, publish_to_nats};
use super::databases::mariadb;
use crate::devices::{mosquitto, publish};
use crate::relay::Relay;

const NORMAL: u32 = 1;
const EXCURSION: u32 = 9;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    Cut,
    Crash,
    OrderlyRestart,
}

/// A continuous inquiry, and the way to give it a level.
struct Feed {
    name: &'static str,
    instrument: Value,
    relay: Relay,
    send: Box<dyn Fn(u32)>,
    /// Whether each round fetches an answer whose last row has the latest level.
    is_polled: bool,
}

impl Feed {
    fn polled(name: &'static str, relay: Relay, source: &Value, send: impl Fn(u32) + 'static) -> Self {
        Self {
            name,
            instrument: table(source, "level", "time"),
            relay,
            send: Box::new(send),
            is_polled: true,
        }
    }

    fn stream(
        name: &'static str,
        scheme: &str,
        broker: &str,
        topic: &str,
        publish: fn(&str, &str, &str),
    ) -> Self {
        let (relay, broker, topic) = (Relay::to(broker), broker.to_owned(), format!("{topic}-{name}"));
        let mut parameters = json!({ "topics": [topic], "window": "1ms", "types": { "value": "number" } });
        if scheme == "nats" {
            parameters["token"] = json!(TOKEN);
        }
        let source = json!({ "type": "stream", "url": format!("{scheme}://{}", relay.address), "parameters": parameters });
        let send = Box::new(move |level: u32| publish(&broker, &topic, &level.to_string()));
        Self { name, instrument: table(&source, "value", "received"), relay, send, is_polled: false }
    }

    fn mqtt_plugin(broker: &str, topic: &str) -> Self {
        let mut feed = Self::stream("plugin", "mqtt", broker, topic, publish_at_most_once);
        let topic =
            json!({ "topic": format!("{topic}-plugin"), "quantity": "level", "unit": "m", "accuracy": 0.01 });
        let address = &feed.relay.address;
        feed.instrument = json!({
            "id": "gauge", "type": "mqtt", "probeInterval": "500ms", "capabilities": { "tcp": [address] },
            "parameters": { "address": address, "window": 0.1, "timeout": LONG_TIMEOUT, "topics": [topic] },
        });
        feed
    }

    fn manifest(&self) -> String {
        manifest(self.name, &self.instrument)
    }
}

fn table(source: &Value, value: &str, time: &str) -> Value {
    let parameters =
        json!({ "value": value, "time": time, "quantity": "level", "unit": "m", "accuracy": 0.01 });
    json!({ "id": "gauge", "type": "table", "probeInterval": "500ms", "source": source, "parameters": parameters })
}

/// `max_gap` is so long that it hides every outage.
fn manifest(name: &str, instrument: &Value) -> String {
    let manifest = json!({
        "id": name, "metadata": { "author": "Tests" }, "instruments": [instrument],
        "requirements": [{ "quantity": "level", "unit": "m", "max": 5, "max_gap": "1h" }],
    });
    manifest.to_string()
}

fn publish_at_most_once(broker: &str, topic: &str, payload: &str) {
    publish(broker, false, topic, payload);
}

pub(super) fn publish_at_least_once(broker: &str, topic: &str, payload: &str) {
    let mut broker = TcpStream::connect(broker).unwrap();
    let [whole, of_topic] =
        [4 + topic.len() + payload.len(), topic.len()].map(|length| u8::try_from(length).unwrap());
    let connect: &[u8] = b"\x10\x0c\0\x04MQTT\x04\x02\0\0\0\0";
    broker
        .write_all(
            &[connect, &[0x32, whole, 0, of_topic], topic.as_bytes(), &[0, 1], payload.as_bytes()].concat(),
        )
        .unwrap();
    // CONNACK and PUBACK.
    broker.read_exact(&mut [0; 8]).unwrap();
}

/// An API with a short first page, and a long second one that ends with the level.
fn paged_api(format: &'static str) -> Feed {
    let level = Arc::new(AtomicU32::new(NORMAL));
    let latest = level.clone();
    let (address, _) = api(move |request| {
        let (head, mut levels) = match request.contains("page=2") {
            false => ("200 OK\nlink: </?page=2>; rel=\"next\"", vec![NORMAL]),
            true => ("200 OK", vec![NORMAL; 500]),
        };
        levels.extend(request.contains("page=2").then(|| latest.load(Ordering::SeqCst)));
        let (time, note) = (jiff::Timestamp::now().to_string(), "x".repeat(100));
        let body = match format {
            "csv" => levels
                .iter()
                .fold("time,level,note\n".to_owned(), |all, level| all + &format!("{time},{level},{note}\n")),
            _ => Value::from_iter(
                levels.iter().map(|level| json!({ "time": time, "level": level, "note": note })),
            )
            .to_string(),
        };
        format!("{head}\n\n{body}")
    });
    let relay = Relay::to(&address);
    let source = json!({ "type": "api", "url": format!("http://{}/", relay.address), "parameters": { "format": format } });
    Feed::polled(format, relay, &source, move |new| level.store(new, Ordering::SeqCst))
}

/// A database whose answer ends with the level. `client` is the command that runs the statement after it.
fn database(scheme: &'static str, port: u16, name: &str, query: &str, client: String) -> Feed {
    let run = move |statement: String| {
        let ran = Command::new("sh").args(["-c", &format!("{client} \"$0\""), &statement]).output().unwrap();
        assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
    };
    run(format!("CREATE TABLE tank AS SELECT {NORMAL} AS level"));
    let relay = Relay::to(&format!("127.0.0.1:{port}"));
    let parameters =
        json!({ "query": query, "user": "reader", "password": "hunter22", "tls": false, "time_zone": "UTC" });
    let source = json!({ "type": "database", "url": format!("{scheme}://{}/{name}", relay.address), "parameters": parameters });
    Feed::polled(scheme, relay, &source, move |level| run(format!("UPDATE tank SET level = {level}")))
}

/// Numbers that follow from the seed (Knuth's MMIX generator).
fn seeded(fault: Fault) -> impl FnMut(u64) -> u64 {
    let seed: u64 = std::env::var("LOSS_SEED").map_or(1, |seed| seed.parse().unwrap());
    let mut state = seed.wrapping_mul(3).wrapping_add(fault as u64);
    move |below| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    }
}

fn ask(host: &Server, method: &str, path: &str, body: &str) -> Value {
    let answer = host.ask(method, &format!("/v1/inquiries{path}"), body.as_bytes());
    answer.map_or(Value::Null, |body| serde_json::from_slice(&body).unwrap())
}

/// Waits until each inquiry has begun so many more rounds. A round begins only when the one before it is recorded.
fn pass_rounds(host: &Server, ids: &[String], rounds: u64) {
    let round = |id: &String| {
        ask(host, "GET", &format!("/{id}"), "")["step_details"][0]["round"].as_u64().unwrap_or(0)
    };
    for _ in 0..rounds {
        let before: Vec<u64> = ids.iter().map(round).collect();
        host.until("another round", || {
            ids.iter().zip(&before).all(|(id, before)| round(id) > *before).then_some(())
        });
    }
}

fn finding(host: &Server, id: &str) -> Value {
    ask(host, "GET", &format!("/{id}/findings"), "")["finding"].clone()
}

/// Ends the inquiry.
fn last_finding(host: &Server, id: &str) -> Value {
    ask(host, "POST", &format!("/{id}/cancel"), "");
    host.until("the end", || (ask(host, "GET", &format!("/{id}"), "")["status"] != "running").then_some(()));
    finding(host, id)
}

/// The last finding of each feed, and of an inquiry with pushed rows.
fn findings_after(fault: Fault, feeds: &[Feed]) -> Vec<(&'static str, Value)> {
    let mut random = seeded(fault);
    let mut host = Server::start();
    let grants = feeds
        .iter()
        .flat_map(|feed| ["--allow-tcp", &feed.relay.address, "--allow-http", &feed.relay.address]);
    assert_eq!(host.run(["tenant", "set", "default"].into_iter().chain(grants)).code, 0);
    let pushed =
        json!({ "type": "push", "parameters": { "types": { "time": "timestamp", "level": "number" } } });
    let manifests =
        feeds.iter().map(Feed::manifest).chain([manifest("push", &table(&pushed, "level", "time"))]);
    let submit =
        |manifest: String| ask(&host, "POST", "", &manifest)["id"].as_str().expect(&manifest).to_owned();
    let ids: Vec<String> = manifests.map(submit).collect();
    // A step that only reads pushed rows has no round while it has no rows.
    let of_feeds = &ids[..feeds.len()];
    let send = |level| feeds.iter().for_each(|feed| (feed.send)(level));
    let push = |host: &Server, level: u32| {
        ask(host, "POST", &format!("/{}/rows", ids[feeds.len()]), &json!({ "level": level }).to_string())
    };

    for id in &ids {
        host.until(&format!("VERIFIED of {id} before the fault"), || {
            let is_verified = finding(&host, id)["verdict"] == "VERIFIED";
            if !is_verified {
                send(NORMAL);
                push(&host, NORMAL);
            }
            is_verified.then_some(())
        });
    }
    pass_rounds(&host, of_feeds, random(2));
    push(&host, EXCURSION);
    if fault == Fault::Cut {
        feeds.iter().for_each(|feed| feed.relay.cut(if feed.is_polled { 5_000 + random(40_000) } else { 0 }));
        send(EXCURSION);
        pass_rounds(&host, of_feeds, 2);
        send(NORMAL);
        feeds.iter().for_each(|feed| feed.relay.mend());
    } else {
        host.signal(if fault == Fault::Crash { "KILL" } else { "TERM" });
        let (_, folder) = host.ended();
        send(EXCURSION);
        host = Server::on(folder, &[]);
    }
    pass_rounds(&host, of_feeds, 2);
    send(NORMAL);
    let end = |id: &String| last_finding(&host, id);
    feeds.iter().map(|feed| feed.name).chain(["push"]).zip(ids.iter().map(end)).collect()
}

#[test]
#[ignore = "slow: injects faults into every kind of source"]
fn an_excursion_during_a_fault_is_seen_or_reported_as_a_loss() {
    needs(&[Need::MariaDb, Need::Mosquitto, Need::Nats, Need::PostgreSql]);
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let (_mosquitto, mqtt) = mosquitto();
    let (_nats, nats) = nats(&["--auth", TOKEN]);
    let (_postgres, postgres) = postgres(folders[0].path(), "SELECT 1");
    let (_mariadb, mysql) = mariadb(folders[1].path(), &[]);
    let [mqtt, nats] = [mqtt, nats].map(|port| format!("127.0.0.1:{port}"));
    let query = |now: &str, numbers: &str| {
        format!(
            "SELECT {now} AS time, CASE seq WHEN 500 THEN level ELSE {NORMAL} END AS level, repeat('x', 100) AS note FROM tank, {numbers} ORDER BY seq"
        )
    };
    for fault in [Fault::Cut, Fault::Crash, Fault::OrderlyRestart] {
        let topic = format!("{fault:?}");
        let mut feeds = vec![
            Feed::stream("qos0", "mqtt", &mqtt, &topic, publish_at_most_once),
            Feed::stream("qos1", "mqtt", &mqtt, &topic, publish_at_least_once),
            Feed::stream("nats", "nats", &nats, &topic, publish_to_nats),
            Feed::mqtt_plugin(&mqtt, &topic),
            paged_api("json"),
        ];
        if fault == Fault::Cut {
            let psql = format!("PGPASSWORD=hunter22 psql -h 127.0.0.1 -p {postgres} -U reader postgres -c");
            let client =
                format!("mariadb --no-defaults -h 127.0.0.1 -P {mysql} -u reader -phunter22 plant -e");
            feeds.extend([
                paged_api("csv"),
                database(
                    "postgres",
                    postgres,
                    "postgres",
                    &query("now()", "generate_series(1, 500) seq"),
                    psql,
                ),
                database("mysql", mysql, "plant", &query("now(6)", "seq_1_to_500"), client),
            ]);
        }
        for (name, finding) in findings_after(fault, &feeds) {
            let expected = match (name, fault) {
                ("push", _) | ("qos1", Fault::Cut | Fault::OrderlyRestart) => ("FALSIFIED", false),
                // The broker has kept the messages, but the next host cannot know that it has kept all.
                ("qos1", Fault::Crash) => ("FALSIFIED", true),
                ("json", Fault::Crash | Fault::OrderlyRestart) => ("FALSIFIED", false),
                _ => ("INCONCLUSIVE", true),
            };
            let found = (finding["verdict"].as_str().unwrap(), finding["losses"].is_array());
            assert_eq!(found, expected, "{name} after {fault:?}: {:#}", finding["reasons"]);
        }
    }
}

#[test]
fn edits_and_a_rollout_of_the_leader_lose_no_message_of_a_persistent_session() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    let feed = Feed::stream("qos1", "mqtt", &broker, "tank", publish_at_least_once);
    let mut cluster = Cluster::start(3);
    let leader = cluster.leader();
    let other = (leader + 1) % 3;
    cluster.run(other, ["tenant", "set", "default", "--allow-tcp", &feed.relay.address]);
    let file = cluster.folder().join("tank.yaml");
    std::fs::write(&file, feed.manifest()).unwrap();
    let submit = |options: &[&str]| {
        cluster
            .run(other, [&["submit", file.to_str().unwrap()], options].concat())
            .stdout
            .lines()
            .next()
            .unwrap()
            .to_owned()
    };
    let first = submit(&[]);
    let finding = |cluster: &Cluster, id: &str| {
        let shown = cluster.run(other, ["inquiry", "findings", id, "--output", "json"]).stdout;
        serde_json::from_str::<Value>(&shown).unwrap_or_default()["finding"].clone()
    };
    cluster.until("a subscription", || feed.relay.has_client().then_some(()));
    cluster.until("a first reading", || {
        (feed.send)(NORMAL);
        (finding(&cluster, &first)["verdict"] == "VERIFIED").then_some(())
    });
    // More messages than a broker sends without acknowledgements, during two edits, while the leader stops, and afterwards.
    let send = || (0..50).for_each(|_| publish_at_least_once(&broker, "tank-qos1", "2"));
    let [second, id] = std::thread::scope(|scope| {
        scope.spawn(send);
        [(); 2].map(|()| submit(&["--replace"]))
    });
    cluster.until_concluded(other, &[first, second]);
    std::thread::scope(|scope| {
        scope.spawn(send);
        cluster.stop(leader);
    });
    send();
    cluster.until("the end", || (cluster.run(other, ["inquiry", "cancel", &id]).code == 0).then_some(()));
    cluster.until_concluded(other, std::slice::from_ref(&id));
    let finding = finding(&cluster, &id);
    assert_eq!((&finding["verdict"], &finding["losses"]), (&json!("VERIFIED"), &Value::Null), "{finding:#}");
    let path = format!("/v1/inquiries/{id}/readings?format=csv");
    let request = inquisitor_tests::http::Request {
        method: "GET",
        path: &path,
        headers: &[("X-Inquisitor-Key", API_KEY)],
        body: b"",
    };
    let table = String::from_utf8(
        inquisitor_tests::http::ask(cluster.address(other), &request, PATIENCE).unwrap().body,
    )
    .unwrap();
    let values = crate::series::column(&table, "value");
    assert_eq!(values.iter().filter(|value| value.parse() == Ok(2.0)).count(), 150, "{table}");
}

#[test]
fn crashes_of_the_leader_lose_no_message_that_waits_for_its_round() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    let mut feed = Feed::stream("qos1", "mqtt", &broker, "tank", publish_at_least_once);
    // Only a new leader and the end of the watch cause a round.
    feed.instrument["probeInterval"] = json!("1h");
    let mut cluster = Cluster::start(3);
    cluster.run(0, ["tenant", "set", "default", "--allow-tcp", &feed.relay.address]);
    let file = cluster.folder().join("tank.yaml");
    std::fs::write(&file, feed.manifest()).unwrap();
    let id = cluster.run(0, ["submit", file.to_str().unwrap()]).stdout.lines().next().unwrap().to_owned();
    cluster.until("the first round", || {
        let shown = cluster.run(0, ["inquiry", "show", &id, "--output", "json"]).json();
        shown["step_details"][0]["outcome"].is_string().then_some(())
    });

    let mut levels = 100..;
    for _ in 0..2 {
        levels.by_ref().take(50).for_each(&feed.send);
        let leader = cluster.leader();
        cluster.kill(leader);
        levels.by_ref().take(50).for_each(&feed.send);
        cluster.start_member(leader);
        cluster.until_ready(leader);
        cluster.until("a subscription", || feed.relay.has_client().then_some(()));
    }
    cluster.until("the end", || (cluster.run(0, ["inquiry", "cancel", &id]).code == 0).then_some(()));
    cluster.until_concluded(0, std::slice::from_ref(&id));

    let table = cluster.run(0, ["inquiry", "readings", &id, "--csv"]).stdout;
    let stored = BTreeSet::from_iter(
        crate::series::column(&table, "value").iter().map(|value| value.parse::<f64>().unwrap() as u32),
    );
    assert_eq!(stored, BTreeSet::from_iter(100..300));
}
