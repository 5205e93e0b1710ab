//! Instruments that stay open during a procedure, and cleanups that send nothing.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

use inquisitor_tests::{Server, run_manifest};
use serde_json::{Value, json};

use crate::desk::Desk;
use crate::proof::support::{assert_agrees, bundle_of};

const DRIVER: &str = r#"
import socket

def open(parameters):
    global device
    device = socket.create_connection(parameters["address"].split(":"), timeout=20)
    device.sendall(b"*RST\n")

def observe(step):
    for command in step.parameters.get("commands", []):
        device.sendall(f"{command}\nREAD?\n".encode())
        yield "voltage", float(device.recv(99)), "V"
"#;

/// A supply that serves one connection at a time.
struct Supply {
    address: String,
    heard: Receiver<String>,
}

impl Supply {
    fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (sender, heard) = channel();
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let _ = sender.send("|".to_owned());
                for line in BufReader::new(&connection).lines().map_while(Result::ok) {
                    let answer = match line.as_str() {
                        "*IDN?" => "Example,Supply,1\n",
                        "SYST:ERR?" => "0,\"No error\"\n",
                        "READ?" => "5\n",
                        _ => {
                            let _ = sender.send(line);
                            continue;
                        }
                    };
                    let _ = (&connection).write_all(answer.as_bytes());
                }
            }
        });
        Self { address, heard }
    }

    /// Returns the commands so far, with `|` for each new connection.
    fn heard(&self) -> String {
        Vec::from_iter(self.heard.try_iter()).join(" ")
    }

    /// Returns a manifest with the instrument `scpi`, and `driver` if there is a script.
    fn manifest(&self, script: Option<&str>, order: &str, steps: &[Value]) -> String {
        let address = &self.address;
        let queries = json!([{ "ask": "READ?", "quantity": "voltage", "unit": "V" }]);
        let parameters = json!({ "address": address, "setup": ["REM"], "queries": queries });
        let mut instruments = vec![json!({ "id": "scpi", "type": "scpi", "parameters": parameters })];
        if let Some(script) = script {
            let parameters = json!({ "script": script, "address": address });
            instruments.push(json!({ "id": "driver", "type": "python", "parameters": parameters }));
        }
        let protocol = json!({ "type": order, "phases": [{ "name": "test", "steps": steps }] });
        let granted = json!({ "tcp": [address] });
        json!({ "id": "bench", "instruments": instruments, "capabilities": granted, "protocol": protocol })
            .to_string()
    }
}

fn step(instrument: &str, command: &str) -> Value {
    let kind = if command == "off" { "cleanup" } else { "measurement" };
    json!({ "name": command, "type": kind, "instrument": instrument, "parameters": { "commands": [command] } })
}

fn run_and_verify(manifest: &str) {
    let folder = tempfile::tempdir().unwrap();
    assert_agrees(&bundle_of(folder.path(), manifest, &[]).0);
}

#[test]
fn a_driver_resets_its_device_again_only_after_another_instrument_and_for_the_cleanup() {
    let supply = Supply::new();
    let mut steps = ["a", "b", "c", "d", "e", "f", "off"].map(|command| step("driver", command));
    steps[1]["repeatable"] = false.into();
    steps[2]["instrument"] = "scpi".into();
    steps[3]["instrument"] = "scpi".into();
    run_and_verify(&supply.manifest(Some(DRIVER), "sequential", &steps));
    assert_eq!(supply.heard(), "| *RST a b | REM c REM d | *RST e f | *RST off");

    let steps = ["a", "b", "c"].map(|command| step("driver", command));
    run_and_verify(&supply.manifest(Some(DRIVER), "parallel", &steps));
    assert_eq!(supply.heard().matches("*RST").count(), 1);
}

#[test]
fn a_script_that_connects_in_each_step_and_never_closes_does_not_lock_itself_out() {
    let supply = Supply::new();
    let script = DRIVER
        .replace("def open", "kept = []\ndef connect")
        .replace("(step):", "(step):\n    connect(step.parameters)\n    kept.append(device)");
    let steps = ["a", "b", "c"].map(|command| step("driver", command));
    let ended = run_manifest(
        tempfile::tempdir().unwrap().path(),
        &supply.manifest(Some(&script), "sequential", &steps),
        &[],
    );
    assert!(ended.code == 0 && !ended.stdout.contains("timed out"), "{ended:?}");
    assert_eq!(supply.heard(), "| *RST a | *RST b | *RST c");
}

#[test]
fn a_step_after_a_stable_one_is_verified_and_captured() {
    let supply = Supply::new();
    let mut steps = ["a", "b", "c"].map(|command| step("scpi", command));
    steps[1]["stable"] = json!({ "quantity": "voltage", "within": 1, "for": "200ms", "timeout": "2m" });
    steps[2]["parameters"]["queries"] = json!([{ "ask": "*IDN?", "quantity": "voltage", "unit": "V" }]);
    let host = Server::start();
    let mut desk = Desk::new();
    desk.use_host(&host);
    desk.set("supply", &supply.address);
    desk.write("bench.yaml", supply.manifest(None, "sequential", &steps));
    desk.ok("inquisitor tenant set default --allow-tcp $supply; inquisitor submit bench.yaml --wait || true");
    assert_eq!(supply.heard().matches('|').count(), 1);
    desk.ok("inquisitor export bench -o bench.tar");
    assert_agrees(&desk.path("bench.tar"));
    desk.says("inquisitor plugin capture bench --out c.yaml; cat c.yaml", "name: b");
    for recording in ["c.yaml", "bench.tar"] {
        desk.fails(&format!("inquisitor plugin test scpi {recording}"), "was answered with 3 values");
    }
}

#[test]
fn a_cleanup_that_a_script_ignores_fails() {
    let supply = Supply::new();
    let mut steps = [step("driver", "on"), step("driver", "off")];
    steps[1]["parameters"] = json!({ "output": false });
    let folder = tempfile::tempdir().unwrap();
    let manifest = supply.manifest(Some(DRIVER), "sequential", &steps);
    let document = inquisitor_tests::run_manifest(folder.path(), &manifest, &["--quiet"]).json();
    assert!(document.to_string().contains("the cleanup sent nothing"), "{document:#}");
    assert!(document["finding"].is_null(), "{document:#}");
}

#[test]
fn a_cleanup_without_commands_is_refused() {
    let supply = Supply::new();
    let desk = Desk::new();
    let queries = json!([{ "ask": "READ?", "quantity": "voltage", "unit": "V" }]);
    for parameters in [json!({}), json!({ "commands": [] }), json!({ "queries": queries })] {
        let mut steps = [step("scpi", "on"), step("scpi", "off")];
        steps[1]["parameters"] = parameters;
        desk.write("bench.yaml", supply.manifest(None, "sequential", &steps));
        desk.fails("inquisitor run bench.yaml", "sends no command to its device");
    }
    assert_eq!(supply.heard(), "");
}
