//! MQTT brokers and NATS servers.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs, run_manifest};
use serde_json::{Value, json};

use super::{manifest, read, refusal};
use crate::devices::{mosquitto, publish};
use crate::relay::Relay;

pub(super) const TOKEN: &str = "a-token-for-tests";

#[test]
fn messages_of_an_mqtt_broker_are_rows() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let address = format!("127.0.0.1:{port}");
    // A retained message, whose age is unknown.
    publish(&address, true, "plant/old/level", &level(9));
    messages_are_rows(&format!("mqtt://{address}"), "plant/+/level", |message| {
        publish(&address, false, "plant/tank/level", message);
    });
}

/// A NATS server on its own port.
pub(super) fn nats(options: &[&str]) -> (Peer, u16) {
    let program = Need::Nats.program();
    let port = free_port();
    let server =
        start(Command::new(program).args(["--addr", "127.0.0.1", "--port", &port.to_string()]).args(options));
    wait_for(port);
    (server, port)
}

/// Publishes a message, and waits until the server has it.
pub(super) fn publish_to_nats(address: &str, subject: &str, message: &str) {
    let mut server = TcpStream::connect(address).unwrap();
    let login = json!({ "verbose": false, "auth_token": TOKEN });
    write!(server, "CONNECT {login}\r\nPUB {subject} {}\r\n{message}\r\nPING\r\n", message.len()).unwrap();
    assert!(BufReader::new(server).lines().any(|line| line.unwrap() == "PONG"));
}

/// Runs `listen` while `publish` is called again and again with a number that counts up.
pub(super) fn while_publishing<T>(mut publish: impl FnMut(u32) + Send, listen: impl FnOnce() -> T) -> T {
    let has_ended = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| (0..).take_while(|_| !has_ended.load(Ordering::Relaxed)).for_each(&mut publish));
        let heard = catch_unwind(AssertUnwindSafe(listen));
        has_ended.store(true, Ordering::Relaxed);
        heard.unwrap()
    })
}

#[test]
fn nats_takes_a_token_and_a_message_for_two_subjects_counts_once() {
    needs(&[Need::Nats]);
    let (_server, port) = nats(&["--auth", TOKEN]);
    let (folder, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{port}"));
    let parameters = json!({ "topics": ["plant.*", "plant.>"], "token": TOKEN, "rows": 3, "window": "1min" });
    let source = stream(&format!("nats://{address}"), parameters);
    let publish = |number| publish_to_nats(&address, "plant.tank", &level(1 + number % 3));
    assert_eq!(while_publishing(publish, || read(folder.path(), &source)), (json!(3), json!(2.0)));
}

#[test]
fn mqtt_takes_more_than_eight_topics_and_a_shared_subscription() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let (folder, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{port}"));
    let mut topics = Vec::from_iter((0..8).map(|number| format!("idle/{number}")));
    topics.push("$share/tests/tank".to_owned());
    let source = stream(
        &format!("mqtt://{address}"),
        json!({ "topics": topics, "keep_alive": "30s", "rows": 3, "window": "1min" }),
    );
    let publish = |number| publish(&address, false, "tank", &level(1 + number % 3));
    assert_eq!(while_publishing(publish, || read(folder.path(), &source)), (json!(3), json!(2.0)));
}

#[test]
fn a_connection_that_breaks_in_a_window_is_made_again_and_leaves_a_loss() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let (folder, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{port}"));
    let relay = Relay::to(&address);
    // Each connection carries the login and two or three messages.
    relay.cut(200);
    let source = stream(
        &format!("mqtt://{}", relay.address),
        json!({ "topics": ["tank"], "rows": 4, "window": "1min" }),
    );
    let run = || run_manifest(folder.path(), &manifest(&source).to_string(), &[]).json();
    let document = while_publishing(|number| publish(&address, false, "tank", &level(1 + number % 9)), run);
    assert_eq!(document["finding"]["instruments"][0]["readings"], 4, "{document:#}");
    assert_eq!(document["finding"]["losses"][0]["what"], "window", "{document:#}");
}

#[test]
fn messages_of_a_nats_server_are_rows() {
    needs(&[Need::Nats]);
    let folder = tempfile::tempdir().unwrap();
    let (_server, port) = nats(&["--user", "reader", "--pass", "secret"]);
    let url = format!("nats://127.0.0.1:{port}");
    let mut publisher = TcpStream::connect(("127.0.0.1", port)).unwrap();
    publisher.write_all(b"CONNECT {\"verbose\":false,\"user\":\"reader\",\"pass\":\"secret\"}\r\n").unwrap();
    messages_are_rows(&url, "plant.*.level", move |message| {
        write!(publisher, "PUB plant.tank.level {}\r\n{message}\r\n", message.len()).unwrap();
    });
    for (parameters, why) in [
        (json!({ "topics": ["a"], "user": "reader", "password": "wrong" }), "Authorization Violation"),
        (json!({ "topics": ["a b"], "user": "reader", "password": "secret" }), "`a b` is no subject of NATS"),
    ] {
        let told = refusal(folder.path(), &stream(&url, parameters));
        assert!(told.contains(why), "{told}");
    }
}

#[test]
fn a_continuous_inquiry_hears_every_message_or_confirms_nothing() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let address = format!("127.0.0.1:{port}");
    let host = Server::start();
    host.run(["tenant", "set", "default", "--allow-tcp", &address]);
    let ask = |method: &str, path: &str, body: &str| {
        let answer = host.ask(method, &format!("/v1/inquiries{path}"), body.as_bytes());
        answer.map_or(Value::Null, |body| serde_json::from_slice(&body).unwrap())
    };
    for (topic, message, verdict) in
        [("a", "2", "VERIFIED"), ("b", "99", "FALSIFIED"), ("c", "OVER", "INCONCLUSIVE")]
    {
        let types = json!({ "received": "timestamp", "value": "number" });
        let parameters = json!({ "topics": [topic], "window": "1ms", "types": types });
        let mut manifest = manifest(
            &json!({ "type": "stream", "url": format!("mqtt://{address}"), "parameters": parameters }),
        );
        manifest["instruments"][0]["probeInterval"] = json!("100ms");
        manifest["instruments"][0]["parameters"] = json!({ "value": "value", "quantity": "level", "unit": "m", "time": "received", "accuracy": 0.01 });
        manifest["requirements"] =
            json!([{ "id": "low", "quantity": "level", "unit": "m", "max": 50, "max_gap": "1h" }]);
        let id = ask("POST", "", &manifest.to_string())["id"].as_str().unwrap().to_owned();
        let round = || ask("GET", &format!("/{id}"), "")["step_details"][0]["round"].as_u64().unwrap_or(0);
        // Each message is published once, long after the window.
        for message in ["1.01", "1.02", "1.01", message, ""] {
            let before = round();
            host.until("two more rounds", || (round() >= before + 2).then_some(()));
            if !message.is_empty() {
                publish(&address, false, topic, message);
            }
        }
        ask("POST", &format!("/{id}/cancel"), "");
        host.until("the end", || (ask("GET", &format!("/{id}"), "")["status"] != "running").then_some(()));
        let finding = ask("GET", &format!("/{id}/findings"), "");
        assert_eq!(finding["finding"]["verdict"], verdict, "{finding:#}");
    }
}

pub(super) fn level(level: u32) -> String {
    format!(r#"{{"time":"2026-02-16T06:00:0{level}Z","place":"north","level":{level}}}"#)
}

pub(super) fn stream(url: &str, mut parameters: Value) -> Value {
    parameters["types"] = json!({ "time": "timestamp", "place": "text", "level": "number" });
    json!({ "type": "stream", "url": url, "parameters": parameters })
}

/// Whether an inquiry reads what is published while it listens, and says so where nothing is.
fn messages_are_rows(url: &str, topic: &str, mut publish: impl FnMut(&str) + Send) {
    let folder = tempfile::tempdir().unwrap();
    let parameters = |window: &str| json!({ "topics": [topic], "window": window, "rows": 3, "user": "reader", "password": "secret" });
    let told = refusal(folder.path(), &stream(url, parameters("300ms")));
    assert!(told.contains(&format!("no message of `{topic}` within 0.3 s")), "{told}");
    let listen = || read(folder.path(), &stream(url, parameters("1min")));
    assert_eq!(while_publishing(|number| publish(&level(1 + number % 3)), listen), (json!(3), json!(2.0)));
}
