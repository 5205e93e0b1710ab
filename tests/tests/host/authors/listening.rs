//! A device that sends by itself loses nothing between rounds, or the finding says what it lost.

use std::io::{BufRead as _, BufReader, Result, Write};
use std::time::Duration;

use inquisitor_tests::peers::{free_port, wait_for};
use inquisitor_tests::server::{API_KEY, LONG_TIMEOUT, Server};
use inquisitor_tests::{Need, needs};
use serde_json::{Value, json};

use super::captures::{attempts, host, until_failure};
use crate::desk::Desk;
use crate::devices::{device, hear};
use crate::fridge::submit;
use crate::proof::support::{assert_agrees, export};
use crate::serial::{Cable, cable};
use crate::series::{column, text};
use crate::walkthrough::Walkthrough;

const PYTHON: &str = r#"
import inquisitor
last = None
def open(parameters):
    global gauge
    gauge = inquisitor.Listener(parameters["address"], timeout=20)
def observe(step):
    global last
    for line in gauge.lines():
        assert line.text != step.parameters.get("refuses")
        assert last in (None, int(line.text) - 1), "a line is missing or invented"
        last = int(line.text)
        yield inquisitor.Reading(quantity="level", value=float(line.text), unit="m", time=line.time)
"#;

const TYPESCRIPT: &str = r##"
import { instrument } from "#inquisitor";
export default instrument({
  quantities: { level: { unit: "m" } },
  parameters: { address: { type: "string" } },
  *observe({ parameters, listen }) {
    const gauge = listen(parameters.address, { timeout: 20_000, start: "GO\n" });
    for (const { text, time } of gauge.lines()) yield { quantity: "level", value: Number(text), time };
  },
});
"##;

/// Sends the numbers from 1 on, two at a time. Each write ends before the end of its second line.
fn count(mut wire: impl Write) -> Result<()> {
    for number in (1..100_000).step_by(2) {
        wire.write_all(format!("\r\n{number}\r\n{}", number + 1).as_bytes())?;
        std::thread::sleep(Duration::from_millis(40));
    }
    Ok(())
}

fn host_with(wire: &Cable) -> (Desk, Server) {
    let mut desk = Desk::new();
    let server = Server::with(&["--serial-port", &format!("wire={}", wire.path)]);
    desk.use_host(&server);
    (desk, server)
}

/// Starts the watch `gauge`, and returns the id of its inquiry.
fn watch(desk: &Desk, server: &Server, plugin: &str, parameters: &Value) -> String {
    let address = parameters["address"].as_str().unwrap();
    let kind = if address == "wire" { "serial" } else { "tcp" };
    desk.ok(&format!("inquisitor tenant set default --allow-{kind} {address}"));
    let instrument = json!({ "type": plugin, "probeInterval": "1s", "parameters": parameters, "capabilities": { kind: [address] } });
    let requirement = json!({ "quantity": "level", "unit": "m", "max": 1e6 });
    submit(
        server,
        &json!({ "id": "gauge", "instruments": [instrument], "requirements": [requirement] }).to_string(),
        &[],
    )
}

fn until_rounds(server: &Server, count: usize) {
    server.until("the rounds", || attempts(server, "gauge").get(count - 1).cloned());
}

fn until_loss(server: &Server, cause: &str) {
    server.until(cause, || {
        String::from_utf8(server.ask("GET", "/v1/inquiries/gauge/findings", b"")?).unwrap().find(cause)
    });
}

/// Checks the readings of a watch on [`count`], its bundle, and the capture of a late round.
fn assert_complete(desk: &Desk, server: &Server, id: &str, component: &str) {
    until_rounds(server, 7);
    let logs = desk.ok("inquisitor inquiry cancel gauge; inquisitor inquiry logs gauge --follow");
    let table = desk.ok("inquisitor inquiry readings gauge --csv");
    let values = Vec::from_iter(column(&table, "value").iter().map(|value| value.parse::<f64>().unwrap()));
    assert!(values.len() > 5 && values.windows(2).all(|pair| pair[1] == pair[0] + 1.0), "{logs}{table}");
    let finding: Value = serde_json::from_str(&text(server, "/v1/inquiries/gauge/findings")).unwrap();
    assert_eq!(finding["finding"].get("losses"), None);
    assert_agrees(&export(server, id, &[]));

    let late = &attempts(server, "gauge")[5];
    let started: jiff::Timestamp = late["started"].as_str().unwrap().parse().unwrap();
    let capture =
        format!("inquisitor plugin capture gauge --round {} --out late.yaml --output json", late["round"]);
    desk.says(&capture, r#""reproduced": true"#);
    desk.says(&format!("inquisitor plugin test {component} late.yaml"), "late.yaml: ok");
    let times = column(&table, "time").into_iter().map(|time| time.parse::<jiff::Timestamp>().unwrap());
    let mut moments =
        Vec::from_iter(times.filter(|time| *time < started).map(|time| time.as_millisecond() / 40));
    moments.dedup();
    assert!(moments.len() > 10, "the times are those of the arrivals, and not of five rounds: {table}");
}

fn of_line(address: &str) -> Value {
    let query = json!({ "pattern": r"^(?<value>\d+)$", "quantity": "level", "unit": "m" });
    json!({ "address": address, "timeout": LONG_TIMEOUT, "queries": [query] })
}

#[test]
fn line_reads_each_line_of_a_serial_port_after_its_setup() {
    let wire = cable(|wire| {
        BufReader::new(wire).read_line(&mut String::new())?;
        count(wire)
    });
    let (desk, server) = host_with(&wire);
    let mut parameters = of_line("wire");
    parameters["setup"] = json!(["SIR"]);
    let id = watch(&desk, &server, "line", &parameters);
    assert_complete(&desk, &server, &id, "line");
}

#[test]
fn an_edit_and_the_end_of_a_watch_read_what_came_since_the_last_round() {
    for ending in ["inquiry cancel gauge", "submit edited.json --replace"] {
        // The first round skips one line and reads one. The peak waits for the next round.
        let gauge = device(|stream| {
            stream.write_all(b"1\n1\n400\n")?;
            hear(stream).map(drop)
        });
        let (desk, server) = host();
        desk.ok(&format!("inquisitor tenant set default --allow-tcp {gauge}"));
        let mut manifest = json!({
            "id": "gauge",
            "instruments": [{ "type": "line", "probeInterval": "1min", "parameters": of_line(&gauge) }],
            "capabilities": { "tcp": [gauge] },
            "requirements": [{ "quantity": "level", "unit": "m", "max": 50, "decision": { "rule": "simple_acceptance" } }],
        });
        let id = submit(&server, &manifest.to_string(), &[]);
        until_rounds(&server, 1);
        manifest["instruments"][0]["parameters"]["decimal_comma"] = json!(true);
        desk.write("edited.json", manifest.to_string());
        desk.ok(&format!("inquisitor {ending}; inquisitor inquiry logs {id} --follow"));
        desk.says(&format!("inquisitor inquiry findings {id} || true"), "FALSIFIED");
        if ending.contains("--replace") {
            until_loss(&server, "not_connected");
        }
    }
}

#[test]
fn a_listener_in_python_reads_each_line() {
    let (desk, server) = host();
    let id = watch(
        &desk,
        &server,
        "python",
        &json!({ "script": PYTHON, "address": device(|stream| count(stream)) }),
    );
    desk.write("gauge.py", PYTHON);
    assert_complete(&desk, &server, &id, "gauge.py");
}

#[test]
#[ignore = "slow: builds and compiles a component"]
fn a_listener_in_typescript_reads_each_line() {
    needs(&[Need::Node]);
    let wire = cable(|wire| {
        BufReader::new(wire).read_line(&mut String::new())?;
        count(wire)
    });
    let (desk, server) = host_with(&wire);
    desk.ok("inquisitor plugin new gauge --language typescript; rm -r gauge/tests");
    desk.write("gauge/probe.ts", TYPESCRIPT);
    desk.ok("inquisitor plugin push ./gauge");
    let id = watch(&desk, &server, "gauge", &json!({ "address": "wire" }));
    assert_complete(&desk, &server, &id, "./gauge");
}

#[test]
fn a_failed_round_of_a_listener_is_a_loss_and_a_test() {
    let (desk, server) = host();
    let address = device(|stream| count(stream));
    watch(&desk, &server, "python", &json!({ "script": PYTHON, "address": address, "refuses": "200" }));
    until_failure(&server, "gauge");
    until_loss(&server, "not_connected");
    desk.write("gauge.py", PYTHON);
    desk.fails("inquisitor plugin capture gauge; inquisitor plugin test gauge.py", "AssertionError");
    desk.says("sed -i /refuses/d gauge.py; inquisitor plugin test gauge.py", ": ok");
}

const ONE_BYTE: &str = r#"
import socket
def open(parameters):
    global wire
    host, _, port = parameters["address"].partition(":")
    wire = socket.create_connection((host, int(port or 1)))
def observe(step):
    if step.parameters.get("asks"):
        wire.sendall(b"?\n")
    yield "level", float(wire.recv(1)[0]), "m"
"#;

#[test]
fn an_overflow_is_a_loss() {
    let flood = device(|stream| stream.write_all(&vec![1; 2 << 20]));
    let (desk, server) = host();
    watch(&desk, &server, "python", &json!({ "script": ONE_BYTE, "address": flood }));
    until_loss(&server, "input_overflow");
}

#[test]
fn serial_input_that_a_round_leaves_unread_is_a_loss() {
    let wire = cable(|wire| count(wire));
    let (desk, server) = host_with(&wire);
    watch(&desk, &server, "python", &json!({ "script": ONE_BYTE, "address": "wire" }));
    until_loss(&server, "input_unread");
}

#[test]
fn a_driver_that_asks_gets_no_stale_answer() {
    let wire = cable(|mut wire| BufReader::new(wire).lines().try_for_each(|_| wire.write_all(&[1, 2])));
    let (desk, server) = host_with(&wire);
    watch(&desk, &server, "python", &json!({ "script": ONE_BYTE, "address": "wire", "asks": true }));
    until_rounds(&server, 4);
    let table = desk.ok("inquisitor inquiry readings gauge --csv");
    assert_eq!(column(&table, "value")[..3], ["1.0"; 3]);
    assert!(!text(&server, "/v1/inquiries/gauge/findings").contains("input_unread"));
}

#[test]
#[ignore = "slow: builds a crate of its own"]
fn the_rust_tutorial_sees_a_peak_between_two_rounds() {
    needs(&[Need::WasmTarget]);
    let server = Server::start();
    let port = free_port();
    let mut page = Walkthrough::start("tutorials/rust-plugin.md", &[("5030", port.to_string())]);
    page.run(&format!("export INQUISITOR_SERVER={} INQUISITOR_KEY={API_KEY}", server.url()));
    page.follow_until("inquisitor plugin call");
    wait_for(port);
    page.finish();
    page.wait_until("(inquisitor inquiry findings workshop || true) | grep FALSIFIED");
}
