//! Feeds and MQTT brokers behind a WebSocket.

use std::process::Command;

use inquisitor_tests::peers::{free_port, start, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::{Need, needs, run_manifest};
use serde_json::{Value, json};

use super::brokers::{level, stream, while_publishing};
use super::{manifest, read, refusal};
use crate::desk::Desk;
use crate::devices::publish;

#[test]
fn a_feed_is_read_after_its_first_message_and_a_new_connection_is_a_loss() {
    let mut desk = Desk::new();
    desk.start("python $repository/tests/python/feed.py");
    let port = desk.wait_for("feed.port", "\n");
    let folder = desk.path("");
    let feed = |path: &str, token: &str, symbol: &str, rows: u32, window: &str| {
        let parameters =
            json!({ "subscribe": { "symbol": symbol }, "token": token, "rows": rows, "window": window });
        stream(&format!("ws://127.0.0.1:{}/{path}", port.trim()), parameters)
    };
    let finding =
        |source: &Value| run_manifest(&folder, &manifest(source).to_string(), &[]).json()["finding"].take();

    let steady = finding(&feed("steady", "sesame", "north", 3, "1min"));
    assert_eq!(
        (&steady["estimates"][0]["value"], &steady["losses"][0]),
        (&json!(2.0), &Value::Null),
        "{steady:#}"
    );
    let broken = finding(&feed("hangs-up", "sesame", "north", 6, "1min"));
    assert_eq!(broken["instruments"][0]["readings"], 6, "{broken:#}");
    assert_eq!(broken["losses"][0]["what"], "window", "{broken:#}");

    let told = refusal(&folder, &feed("steady", "wrong", "north", 3, "1min"));
    assert!(told.contains("401 Unauthorized; check the path and the login"), "{told}");
    let told = refusal(&folder, &feed("steady", "sesame", "south", 3, "2s"));
    assert!(told.contains("unknown symbol"), "{told}");
}

#[test]
fn mqtt_goes_through_a_websocket_with_the_client_id_that_the_broker_demands() {
    needs(&[Need::Mosquitto]);
    let program = Need::Mosquitto.program();
    let desk = Desk::new();
    let (plain, port) = (free_port(), free_port());
    desk.write("acl", "topic write #\npattern read things/%c\n");
    let acl = desk.path("acl");
    desk.write(
        "mosquitto.conf",
        format!(
            "user root\nallow_anonymous true\nacl_file {}\nlistener {plain} 127.0.0.1\n\
             listener {port} 127.0.0.1\nprotocol websockets\nsocket_domain ipv4\n",
            acl.display()
        ),
    );
    let _broker = start(Command::new(program).arg("-c").arg(desk.path("mosquitto.conf")));
    wait_for(port);
    let folder = desk.path("");
    let publish =
        |number| publish(&format!("127.0.0.1:{plain}"), false, "things/tank", &level(1 + number % 3));
    let address = format!("127.0.0.1:{port}");
    let parameters = json!({ "topics": ["things/tank"], "client_id": "tank", "rows": 3, "window": "1min" });
    let source = stream(&format!("mqtt+ws://{address}/mqtt"), parameters);
    let instrument = json!({ "instruments": [{ "type": "mqtt", "capabilities": { "tcp": [address] }, "parameters": {
        "address": address, "websocket": "/mqtt", "client_id": "tank", "stop_after": 3, "window": 20,
        "topics": [{ "topic": "things/tank", "value": "/level", "quantity": "level", "unit": "m" }],
    } }] });
    while_publishing(publish, || {
        assert_eq!(read(&folder, &source), (json!(3), json!(2.0)));
        let document = run_manifest(&folder, &instrument.to_string(), &[]).json();
        assert!(document["finding"]["instruments"][0]["readings"].as_u64() >= Some(3), "{document:#}");
    });

    let mut two = manifest(&source);
    two["instruments"] = json!(["a", "b"].map(|id| json!({ "id": id, "type": "table", "parameters": { "value": "level", "unit": "m", "where": { "place": id } } })));
    let document = run_manifest(&folder, &two.to_string(), &[]).json();
    assert!(document["steps"].to_string().contains("`a` and `b` have the same `client_id`"), "{document:#}");
}

#[test]
fn the_example_gives_the_agreed_price_and_names_both_bad_feeds() {
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    let port = free_port();
    desk.set("PORT", port);
    desk.ok("inquisitor example price-feeds; inquisitor tenant set default --allow-tcp 127.0.0.1:$PORT");
    desk.start("python3 price-feeds/feeds.py");
    wait_for(port);
    desk.ok("sed s/15030/$PORT/ price-feeds/inquiry.yaml | inquisitor submit -");
    let shown = host.until("both alarms and the price", || {
        let shown = desk.ok("inquisitor inquiry show price-feeds");
        let has_line =
            |words: [&str; 2]| shown.lines().any(|line| words.iter().all(|word| line.contains(word)));
        let expected = [["east", "disagrees"], ["west", "no reading of price"], ["consensus", "mean 101.2"]];
        expected.into_iter().all(has_line).then_some(shown.clone())
    });
    assert!(!shown.lines().any(|line| line.contains("north") && line.contains("disagrees")), "{shown}");
}
