//! Each built-in plugin that can read two sensors under one quantity tells them apart.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};

use inquisitor_tests::devices::{
    bacnet_controller, free_udp_port, instrument, opcua_server, snmp_agent, with,
};
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL, Server};
use inquisitor_tests::{Need, needs, run_manifest};
use serde_json::{Value, json};

use crate::desk::Desk;
use crate::devices::{device, hear, mosquitto, publish};
use crate::fridge::{json, submit, succeeded};
use crate::hook::{Hook, OK};
use crate::series::{column, text};

/// Two entries that differ only in one field.
fn two(field: &str, selectors: [impl Into<Value>; 2], more: &Value) -> Value {
    let common = with(&json!({ "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 }), more);
    selectors.into_iter().map(|selector| with(&common, &json!({ field: selector.into() }))).collect()
}

fn over_tcp(plugin: &str, address: &str, parameters: &Value) -> Value {
    let parameters = with(parameters, &json!({ "address": address, "timeout": LONG_TIMEOUT }));
    json!({ "id": plugin, "type": plugin, "parameters": parameters, "capabilities": { "tcp": [address] } })
}

fn json_gateway() -> Value {
    let address = device(move |stream| {
        hear(stream)?;
        let body = r#"{"warm":12,"cold":4}"#;
        write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len())
    });
    let values = two("value", ["/warm", "/cold"], &json!({}));
    let parameters =
        json!({ "url": format!("http://{address}/"), "timeout": LONG_TIMEOUT, "values": values });
    json!({ "id": "json", "type": "json", "parameters": parameters, "capabilities": { "http": [address] } })
}

fn scanner() -> String {
    device(|stream| {
        for line in BufReader::new(stream.try_clone()?).lines() {
            let answer = match line?.trim() {
                "WARM?" => "12",
                "COLD?" => "4",
                "*IDN?" => "Acme,Scanner,1,1",
                "SYST:ERR?" => "0,\"No error\"",
                _ => continue,
            };
            stream.write_all(format!("{answer}\r\n").as_bytes())?;
        }
        Ok(())
    })
}

fn modbus_controller() -> String {
    device(|stream| {
        let mut request = [0; 12];
        loop {
            stream.read_exact(&mut request)?;
            let value = if request[9] == 0 { 12 } else { 4 };
            stream.write_all(&[request[0], request[1], 0, 0, 0, 5, 1, 3, 2, 0, value])?;
        }
    })
}

fn manifest(instruments: &[Value], more: &Value) -> Value {
    let asked = json!({ "quantity": "temperature", "unit": "Cel", "max": 10, "of": "each_instrument", "max_gap": "1h" });
    json!({ "id": "store", "instruments": instruments, "requirements": [with(&asked, more)], "limits": { "wall": LONG_WALL } })
}

/// The subjects that fail a single run, and the number of those that conform.
fn failing(manifest: &Value) -> (Vec<String>, usize) {
    let folder = tempfile::tempdir().unwrap();
    let document = run_manifest(folder.path(), &manifest.to_string(), &["--plugin-dir", "@shipped"]).json();
    let subjects = document["finding"]["requirements"][0]["subjects"].as_array().unwrap();
    let decided = |decision: &'static str| subjects.iter().filter(move |one| one["decision"] == decision);
    assert_eq!(decided("undecided").count(), 0, "{document}");
    let names = decided("does not conform").map(|one| one["subject"].as_str().unwrap().to_owned());
    (names.collect(), decided("conforms").count())
}

#[test]
fn each_plugin_for_devices_names_the_warm_one_of_two_sensors() {
    let none = json!({});
    let asks = ["WARM?", "COLD?"];
    let script = "import inquisitor\ndef observe(step):\n    for name, value in enumerate([12.0, 4.0]):\n        \
                  yield inquisitor.Reading(quantity='temperature', value=value, unit='Cel', uncertainty=0.1, attributes=inquisitor.channel(name, 2))\n";
    let instruments = [
        json_gateway(),
        over_tcp(
            "line",
            &scanner(),
            &json!({ "queries": two("ask", asks, &json!({ "pattern": "(?<value>[0-9]+)" })) }),
        ),
        over_tcp("modbus", &modbus_controller(), &json!({ "registers": two("at", [0, 200], &none) })),
        json!({ "type": "python", "parameters": { "script": script } }),
        over_tcp("scpi", &scanner(), &json!({ "queries": two("ask", asks, &none) })),
    ];
    let (failing, conforming) = failing(&manifest(&instruments, &none));
    assert_eq!(
        failing,
        ["json@[/warm]", "line@[query 1]", "modbus@[holding 0]", "python@[0]", "scpi@[WARM?]"]
    );
    assert_eq!(conforming, 5);
}

#[test]
fn each_driver_and_mqtt_name_the_warm_one_of_two_sensors() {
    needs(&[Need::Mosquitto, Need::OpenSsl, Need::Snmpd]);
    let controller = bacnet_controller();
    let agent = snmp_agent(free_udp_port(), &[], "override .1.3.6.1.4.1.32473.6.0 integer 4\n");
    let (_server, encrypted) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    publish(&broker, true, "warm", "12");
    publish(&broker, true, "cold", "4");
    let topics = two("topic", ["warm", "cold"], &json!({ "retained_is_current": true }));
    let driver = |plugin, parameters: &Value, field, selectors: [&str; 2]| {
        instrument(plugin, plugin, &with(parameters, &json!({ "values": two(field, selectors, &json!({})) })))
    };
    let instruments = [
        driver("bacnet", &controller.parameters(), "object", ["analog-input:7", "analog-input:1"]),
        over_tcp("mqtt", &broker, &json!({ "topics": topics, "window": LONG_TIMEOUT, "stop_after": 1 })),
        driver(
            "opcua",
            &with(&encrypted, &json!({ "time": "host" })),
            "node",
            ["nsu=urn:oven;s=Temperature", "nsu=urn:oven;s=Live"],
        ),
        driver("snmp", &agent.parameters(), "oid", ["1.3.6.1.4.1.32473.1.0", "1.3.6.1.4.1.32473.6.0"]),
    ];
    let (failing, conforming) = failing(&manifest(&instruments, &json!({})));
    let warm = [
        "bacnet@[analog-input:7]",
        "mqtt@[warm]",
        "opcua@[nsu=urn:oven;s=Temperature]",
        "snmp@[1.3.6.1.4.1.32473.1.0]",
    ];
    assert_eq!(failing, warm);
    assert_eq!(conforming, 4);
}

#[test]
fn a_formula_is_judged_for_each_channel() {
    let mut manifest = manifest(&[json_gateway()], &json!({ "quantity": "same" }));
    manifest["derived"] = json!([{ "quantity": "same", "unit": "Cel", "expression": "temperature" }]);
    assert_eq!(failing(&manifest), (vec!["json@[/warm]".to_owned()], 1));
}

/// Watches the gateway, and returns the host and the first message that a person gets.
fn first_notice(gateway: &Value, asked: &Value) -> (Server, String) {
    let hook = Hook::start(OK);
    let server = Server::start();
    succeeded(server.run(["tenant", "set", "default", "--allow-http", "127.0.0.1:*"]));
    let mut manifest =
        manifest(&[with(gateway, &json!({ "name": "Gateway", "probeInterval": "100ms" }))], asked);
    manifest["alarms"] =
        json!({ "notify": [{ "type": "slack", "url": format!("http://{}/", hook.address) }] });
    submit(&server, &manifest.to_string(), &[]);
    let notice = server.until("the notice", || hook.bodies("/").pop()).to_string();
    (server, notice)
}

#[test]
fn a_cold_fridge_does_not_hide_the_alarm_of_a_warm_one() {
    let (server, notice) =
        first_notice(&json_gateway(), &json!({ "allow": [{ "up_to": 15, "per_excursion": "1s" }] }));
    assert!(notice.contains("Gateway@[/warm]: 12 °C, above 10 °C"), "{notice}");
    assert_eq!(json(&server, "alarm list").as_array().unwrap().len(), 1);
    let page = text(&server, "/sensors/store?sensor=json%40%5B/cold%5D");
    assert!(page.contains("/pause?sensor=json%40%5B") && !page.contains("12 °C"), "{page}");
    let metrics = text(&server, "/v1/metrics");
    for (channel, value) in [("/warm", 12), ("/cold", 4)] {
        let labels =
            format!(r#"instrument="json@[{channel}]",quantity="temperature",tenant="default",unit="Cel""#);
        assert!(
            metrics.contains(&format!("inquisitor_reading{{inquiry=\"store\",{labels}}} {value}\n")),
            "{metrics}"
        );
    }
}

#[test]
fn the_notice_of_a_silent_channel_says_why_it_has_no_value() {
    let mut gateway = json_gateway();
    gateway["parameters"]["values"][0]["value"] = "/absent".into();
    let (_, notice) = first_notice(&gateway, &json!({ "max_gap": "10s" }));
    assert!(
        notice.contains("Last error: there is nothing at") && notice.contains("Gateway@[/absent]"),
        "{notice}"
    );
}

#[test]
fn a_report_misses_a_topic_of_a_wildcard_that_was_silent_for_its_whole_range() {
    needs(&[Need::Mosquitto]);
    let (_broker, port) = mosquitto();
    let broker = format!("127.0.0.1:{port}");
    let server = Server::start();
    succeeded(server.run(["tenant", "set", "default", "--allow-tcp", &broker]));
    let topic = json!({ "topic": "f/+", "quantity": "temperature", "unit": "Cel", "accuracy": 0.1 });
    let listener = over_tcp("mqtt", &broker, &json!({ "topics": [topic], "window": 1 }));
    let asked = json!({ "max_gap": "1s", "alarm": {} });
    submit(
        &server,
        &manifest(&[with(&listener, &json!({ "probeInterval": "100ms" }))], &asked).to_string(),
        &[],
    );
    server.until("both topics", || {
        publish(&broker, false, "f/a", "4");
        publish(&broker, false, "f/b", "4");
        let channels = text(&server, "/v1/inquiries/store/readings?format=csv");
        column(&channels, "channel").iter().any(|name| *name == "f/b").then_some(())
    });
    server.until("a range without the silent topic's readings, which still names it", || {
        publish(&broker, false, "f/a", "4");
        let now = jiff::Timestamp::now();
        let range =
            format!("/v1/inquiries/store/periods/{}..{now}", now - jiff::SignedDuration::from_secs(1));
        let report: Value = serde_json::from_slice(&server.ask("GET", &range, b"")?).unwrap();
        let silent = &report["finding"]["requirements"][0]["subjects"][1];
        (silent["subject"] == "mqtt@[f/b]" && silent["readings"] == 0 && silent["decision"] == "undecided")
            .then_some(())
    });
}

#[test]
fn the_table_of_sensors_shows_the_consensus_that_an_instrument_contributes_to() {
    let (server, _) = first_notice(&json_gateway(), &json!({ "of": "consensus", "max": 0 }));
    server.until("the consensus", || text(&server, "/sensors").contains("at consensus").then_some(()));
}

#[test]
#[ignore = "slow: builds and compiles a component in TypeScript"]
fn a_plugin_in_typescript_names_its_channels_and_their_number() {
    needs(&[Need::Node]);
    let source = r#"import { channel, instrument } from "./inquisitor/index.ts";
        export default instrument({
            quantities: { temperature: { unit: "Cel", description: "" } },
            parameters: {},
            observe: () => [{ quantity: "temperature", value: 12, uncertainty: 0.1, attributes: channel("left", 2) }],
        });"#;
    let desk = Desk::new();
    desk.ok("inquisitor plugin new own --language typescript; rm -r own/tests");
    desk.write("own/probe.ts", source);
    desk.write("inquiry.yaml", manifest(&[json!({ "type": "own" })], &json!({})).to_string());
    desk.ok("inquisitor plugin build own");
    desk.ok("! inquisitor run inquiry.yaml --plugin own/target/own.wasm --output json > result.json");
    let result: Value = serde_json::from_slice(&std::fs::read(desk.path("result.json")).unwrap()).unwrap();
    let subjects = &result["finding"]["requirements"][0]["subjects"];
    assert_eq!(subjects[0]["subject"], "own@[left]");
    assert_eq!(subjects[1]["subject"], "own", "the instrument stands for the channel without a reading");
}
