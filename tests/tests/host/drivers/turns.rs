//! Instruments share a device without `exclusive`. `tests/worlds/test_devices.py` does the same with a faulty gateway.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use inquisitor_tests::devices::{instrument, opcua_server, with};
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use super::support::Watch;
use crate::proof::support::{assert_agrees, export};

/// A power supply that serves the next client only after the last one has hung up. `VOLT?` gives 5 while it is on.
/// `RESETS?` gives how often it has been reset.
fn supply_with_one_socket() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let mut voltage = "0\n";
        let mut resets = 0;
        for client in listener.incoming().flatten() {
            for line in BufReader::new(&client).lines().map_while(Result::ok) {
                let answer = match line.as_str() {
                    "*IDN?" => "Acme,Supply,1,1\n",
                    "SYST:ERR?" => "0,\"No error\"\n",
                    "VOLT?" => voltage,
                    "LIMIT?" => "30\n",
                    "RESETS?" => &format!("{resets}\n"),
                    command => {
                        resets += u32::from(command == "*RST");
                        voltage = if command == "OUTP ON" { "5\n" } else { "0\n" };
                        continue;
                    }
                };
                let _ = (&client).write_all(answer.as_bytes());
            }
        }
    });
    address
}

fn asking(id: &str, query: &str, address: &str) -> Value {
    let queries = json!([{ "ask": query, "quantity": "voltage", "unit": "V" }]);
    let parameters = json!({ "address": address, "timeout": LONG_TIMEOUT, "queries": queries });
    json!({ "id": id, "type": "scpi", "parameters": parameters, "capabilities": { "tcp": [address] } })
}

#[test]
fn a_watch_reads_a_device_with_one_socket_during_a_procedure_and_after_its_cleanup() {
    let address = supply_with_one_socket();
    let watch = Watch::start(vec![asking("output", "VOLT?", &address), asking("limit", "LIMIT?", &address)]);
    let until_output = |volts: f64| {
        watch
            .host
            .until("the voltage", || watch.values("output", "voltage").pop().filter(|last| *last == volts))
    };
    until_output(0.0);

    let steps = json!([
        { "name": "on", "type": "measurement", "instrument": "supply", "parameters": { "commands": ["OUTP ON"] } },
        { "name": "soak", "type": "measurement", "instrument": "supply", "wait": "10min" },
        { "name": "off", "type": "cleanup", "instrument": "supply", "parameters": { "commands": ["OUTP OFF"] } },
    ]);
    let procedure = json!({
        "id": "soak",
        "instruments": [asking("supply", "VOLT?", &address)],
        "protocol": { "type": "sequential", "phases": [{ "name": "execution", "steps": steps }] },
        "limits": { "wall": LONG_WALL },
        "execution": { "timeout": "1h" },
    });
    let submitted =
        watch.host.run(["submit", watch.host.file("soak.yaml", &procedure.to_string()).to_str().unwrap()]);
    assert_eq!(submitted.code, 0, "{}", submitted.stderr);
    until_output(5.0);
    watch.until_more("limit", "voltage", 2);

    watch.host.ask("POST", "/v1/inquiries/soak/cancel", b"").unwrap();
    until_output(0.0);
    assert!(watch.values("limit", "voltage").iter().all(|volts| *volts == 30.0));
}

#[test]
fn instruments_with_a_certificate_from_the_command_hold_one_opcua_session_together() {
    needs(&[Need::OpenSsl]);
    let (server, encrypted) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048);
    let folder = server.folder.path().join("own");
    let make = || inquisitor_tests::run(["plugin", "certificate", "--out", folder.to_str().unwrap()]);
    assert_eq!(make().code, 0);
    assert!(make().stderr.contains("certificate.pem exists"));
    let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap();
    let own = json!({
        "certificate": read("certificate.pem"),
        "private_key": read("private-key.pem"),
        "values": [{ "node": "ns=2;s=Sessions", "quantity": "sessions" }],
    });
    let ids = ["a", "b", "c"];
    let watch = Watch::start(ids.map(|id| instrument(id, "opcua", &with(&encrypted, &own))).to_vec());
    for id in ids {
        watch.until_more(id, "sessions", 1);
        let sessions = watch.values(id, "sessions");
        assert!(sessions.iter().all(|count| *count == 1.0), "{id}: {sessions:?}");
    }
}

/// Waits until an instrument has read the same count ten times in a row.
fn until_steady(watch: &Watch, id: &str, quantity: &str) {
    watch.host.until(&format!("{id} to read a steady count"), || {
        let counts = watch.values(id, quantity);
        counts.last_chunk::<10>().filter(|last| last[0] == last[9]).map(drop)
    });
}

#[test]
fn instruments_with_one_setup_share_a_connection_and_each_replays_alone() {
    let address = supply_with_one_socket();
    let mut instruments = vec![asking("resets", "RESETS?", &address), asking("limit", "LIMIT?", &address)];
    for instrument in &mut instruments {
        instrument["parameters"]["setup"] = json!(["*RST"]);
    }
    let watch = Watch::start(instruments);
    until_steady(&watch, "resets", "voltage");
    watch.until_more("limit", "voltage", 1);
    assert!(watch.values("limit", "voltage").iter().all(|volts| *volts == 30.0));
    watch.host.ask("POST", "/v1/inquiries/plant/cancel", b"").unwrap();
    watch.host.until("the end", || {
        (crate::fridge::json(&watch.host, "inquiry show plant")["status"] != "running").then_some(())
    });
    assert_agrees(&export(&watch.host, "plant", &[]));
}

#[test]
fn an_instrument_with_another_setup_sends_its_own() {
    let address = supply_with_one_socket();
    let instruments = [("on", "OUTP ON"), ("off", "OUTP OFF")].map(|(id, setup)| {
        let mut instrument = asking(id, "VOLT?", &address);
        instrument["parameters"]["setup"] = json!([setup]);
        instrument
    });
    let watch = Watch::start(instruments.to_vec());
    for (id, expected) in [("on", 5.0), ("off", 0.0)] {
        watch.until_more(id, "voltage", 5);
        assert!(watch.values(id, "voltage").iter().all(|volts| *volts == expected));
    }
}

/// Watches two good probes and a dead one, until they have shown that they keep their login.
fn watch_on_one_login(connection: &Value) -> Watch {
    let instruments = [("a", "Logins"), ("dead", "Nothing"), ("b", "Counter")].map(|(id, node)| {
        let values = json!({ "values": [{ "node": format!("ns=2;s={node}"), "quantity": "count" }] });
        instrument(id, "opcua", &with(connection, &values))
    });
    let watch = Watch::start(instruments.to_vec());
    until_steady(&watch, "a", "count");
    watch.until_more("b", "count", 1);
    watch
}

#[test]
fn instruments_share_a_login_beside_a_dead_probe_whose_capture_has_no_keys() {
    needs(&[Need::OpenSsl]);
    let policies = ["Basic256Sha256_SignAndEncrypt", "NoSecurity"];
    let (_server, encrypted) = opcua_server(&policies, 2048);
    let capture = |connection: &Value| {
        let host = watch_on_one_login(connection).host;
        let file = host.folder().join("dead.yaml");
        let path = file.to_str().unwrap();
        host.run(["plugin", "capture", "plant", "--instrument", "dead", "--whole-answers", "--out", path]);
        std::fs::read_to_string(&file).unwrap()
    };
    let plain = json!({ "url": encrypted["url"], "security": "none", "timeout": LONG_TIMEOUT });
    assert!(capture(&plain).contains("last_sent"));
    assert!(!capture(&encrypted).contains("last_sent"));
}
