//! Instruments share a device without `exclusive`. `tests/worlds/test_devices.py` does the same with a faulty gateway.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use inquisitor_tests::devices::{instrument, opcua_server, with};
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL};
use serde_json::{Value, json};

use super::support::Watch;

/// A power supply that serves the next client only after the last one has hung up. `VOLT?` gives 5 while it is on.
fn supply_with_one_socket() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let mut voltage = "0\n";
        for client in listener.incoming().flatten() {
            for line in BufReader::new(&client).lines().map_while(Result::ok) {
                let answer = match line.as_str() {
                    "*IDN?" => "Acme,Supply,1,1\n",
                    "SYST:ERR?" => "0,\"No error\"\n",
                    "VOLT?" => voltage,
                    "LIMIT?" => "30\n",
                    command => {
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
    let Some((server, encrypted)) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048) else { return };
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
