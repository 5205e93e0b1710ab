//! Devices on a cable, simulated on pseudo-terminals, and devices that take one client at a time.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read, Result, Write};
use std::net::TcpListener;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::run_manifest;
use inquisitor_tests::server::{API_KEY, LONG_TIMEOUT, LONG_WALL, PATIENCE, Server};
use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use serde_json::{Value, json};

/// A pseudo-terminal with a device at its far end. The device ends with the test.
pub(crate) struct Cable {
    pub(crate) path: String,
    /// Without an open near end, the device could not read before the host has opened the port.
    _near_end: OwnedFd,
}

/// Returns the far end, the near end, and the path of the near end.
pub(crate) fn pseudo_terminal() -> (OwnedFd, OwnedFd, String) {
    let far_end = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    rustix::io::fcntl_setfd(&far_end, rustix::io::FdFlags::CLOEXEC).unwrap();
    grantpt(&far_end).unwrap();
    unlockpt(&far_end).unwrap();
    let path = ptsname(&far_end, Vec::new()).unwrap().into_string().unwrap();
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
    let near_end = rustix::fs::open(path.as_str(), flags, Mode::empty()).unwrap();
    (far_end, near_end, path)
}

pub(crate) fn cable(device: impl FnOnce(&File) -> Result<()> + Send + 'static) -> Cable {
    let (far_end, near_end, path) = pseudo_terminal();
    thread::spawn(move || device(&File::from(far_end)));
    Cable { path, _near_end: near_end }
}

/// Answers the lines of a multimeter and of an MT-SICS balance. `heard` gets each of them.
fn answer_lines(mut wire: impl Read + Write + Copy, heard: impl Fn(&str)) -> Result<()> {
    for line in BufReader::new(wire).lines() {
        let line = line?;
        heard(line.trim());
        let answer = match line.trim() {
            "*IDN?" => "Example,DMM,0,1.0",
            "SYST:ERR?" => "0,\"No error\"",
            "S" => "S S     100.25 g",
            query if query.starts_with("MEAS") => "+5.00120000E+00",
            _ => continue,
        };
        wire.write_all(format!("{answer}\r\n").as_bytes())?;
    }
    Ok(())
}

pub(crate) fn line_device() -> Cable {
    cable(|wire| answer_lines(wire, |_| ()))
}

/// Answers "read holding registers" in RTU framing. A register holds 21 plus the number of the device that was asked.
fn modbus_bus() -> Cable {
    cable(|mut wire| {
        loop {
            let mut request = [0; 8];
            wire.read_exact(&mut request)?;
            assert_eq!(crc(&request[..6]), request[6..]);
            let mut answer = vec![request[0], 3, 2, 0, 21 + request[0]];
            answer.extend(crc(&answer));
            wire.write_all(&answer)?;
        }
    })
}

/// CRC-16 as in "MODBUS over Serial Line", 6.2.2.
fn crc(bytes: &[u8]) -> [u8; 2] {
    let shift = |crc: u16, _: u8| if crc & 1 == 1 { (crc >> 1) ^ 0xA001 } else { crc >> 1 };
    bytes.iter().fold(0xFFFF_u16, |crc, byte| (0..8).fold(crc ^ u16::from(*byte), shift)).to_le_bytes()
}

fn instrument(kind: &str, id: &str, port: &str, parameters: &Value) -> Value {
    json!({ "type": kind, "id": id, "parameters": parameters, "capabilities": { "serial": [port] } })
}

fn scpi(id: &str, address: &str, query: &str) -> Value {
    let queries = json!([{ "ask": query, "quantity": "voltage", "unit": "V" }]);
    instrument(
        "scpi",
        id,
        address,
        &json!({ "address": address, "timeout": LONG_TIMEOUT, "queries": queries }),
    )
}

pub(crate) fn meter(port: &str) -> Value {
    scpi(port, port, "MEAS:VOLT:DC?")
}

pub(crate) fn manifest(id: &str, instruments: &[Value]) -> Value {
    json!({
        "version": "1.0", "id": id, "name": "Devices", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": instruments, "limits": { "wall": LONG_WALL },
        "execution": { "retry_policy": { "backoff_factor": 0.1 } },
    })
}

fn step_of<'a>(steps: &'a Value, instrument: &str) -> &'a Value {
    let found = steps.as_array().and_then(|steps| steps.iter().find(|step| step["instrument"] == instrument));
    found.unwrap_or_else(|| panic!("no step of {instrument} in {steps:#}"))
}

fn assert_measured(document: &Value, quantity: &str, expected: f64) {
    let mut estimates = document["finding"]["estimates"].as_array().into_iter().flatten();
    let value = estimates.find(|one| one["quantity"] == quantity).and_then(|one| one["value"].as_f64());
    assert!(value.is_some_and(|value| (value - expected).abs() < 1e-9), "{quantity} in {document:#}");
}

#[test]
fn shipped_instruments_read_devices_on_cables() {
    let (multimeter, balance, bus) = (line_device(), line_device(), modbus_bus());
    let folder = tempfile::tempdir().unwrap();
    let on_bus = |quantity: &str, device: u8| {
        let registers = json!([{ "at": 0, "type": "uint16", "quantity": quantity, "unit": "Cel" }]);
        instrument(
            "modbus",
            quantity,
            "bus",
            &json!({ "address": "bus", "device": device, "timeout": LONG_TIMEOUT, "registers": registers }),
        )
    };
    let weigh = json!({ "ask": "S", "pattern": r"^S S +(?<value>\S+) +(?<unit>\S+)", "quantity": "mass", "unit": "g" });
    let mut weighing = instrument(
        "line",
        "balance",
        "balance",
        &json!({ "address": "balance", "timeout": LONG_TIMEOUT, "queries": [weigh] }),
    );
    weighing["capabilities"]["serial"] =
        json!([{ "name": "balance", "device": balance.path, "baud": 2400, "format": "7E1" }]);
    let instruments = [meter("meter"), meter("unplugged"), on_bus("inlet", 1), on_bus("outlet", 2), weighing];
    // Without quotes, YAML reads `7E1` as a number.
    let text = manifest("cables", &instruments).to_string().replace("\"7E1\"", "7E1");
    let options = [
        format!("--serial-port=meter={}", multimeter.path),
        format!("--serial-port=bus={},19200,8E1", bus.path),
        format!("--serial-port=unplugged={}", folder.path().join("ttyUSB9").display()),
    ];
    let document = run_manifest(folder.path(), &text, &options.each_ref().map(String::as_str)).json();
    for (quantity, expected) in [("voltage", 5.0012), ("inlet", 22.0), ("outlet", 23.0), ("mass", 100.25)] {
        assert_measured(&document, quantity, expected);
    }
    let unplugged = step_of(&document["steps"], "unplugged");
    assert_eq!(unplugged["outcome"], "unavailable");
    assert!(unplugged.to_string().contains("ttyUSB9) does not exist"), "{unplugged:#}");

    let unnamed = run_manifest(folder.path(), &text, &[]);
    assert_ne!(unnamed.code, 0);
    assert!(format!("{}{}", unnamed.stdout, unnamed.stderr).contains("which has no device"), "{unnamed:?}");
}

#[test]
fn a_script_uses_a_port_through_its_usual_libraries() {
    let (multimeter, bus) = (line_device(), modbus_bus());
    let script = r#"
import socket, pyvisa
from pymodbus import FramerType
from pymodbus.client import ModbusTcpClient

def observe(step):
    with socket.create_connection(("meter", 1), timeout=60) as plain:
        assert plain.getpeername()[1] == 1 and plain.getsockname()
        plain.sendall(b"S\r\n")
        yield "mass", float(plain.makefile().readline().split()[2]), "g"
        plain.shutdown(socket.SHUT_RDWR)
    meter = pyvisa.ResourceManager("@py").open_resource("TCPIP::meter::1::SOCKET", read_termination="\n", timeout=60_000)
    yield "voltage", float(meter.query("MEAS:VOLT:DC?")), "V"
    with ModbusTcpClient("bus", framer=FramerType.RTU, timeout=60) as bus:
        yield "raw", bus.read_holding_registers(0, count=1, device_id=3).registers[0]
"#;
    let mut python = instrument("python", "script", "meter", &json!({ "script": script }));
    python["capabilities"]["serial"] = json!(["meter", "bus"]);
    let ports = format!("meter={};bus={}", multimeter.path, bus.path);
    let folder = tempfile::tempdir().unwrap();
    let text = manifest("script", &[python]).to_string();
    let document = run_manifest(folder.path(), &text, &["--serial-port", &ports]).json();
    for (quantity, expected) in [("mass", 100.25), ("voltage", 5.0012), ("raw", 24.0)] {
        assert_measured(&document, quantity, expected);
    }
}

#[test]
fn a_host_grants_ports_by_policy_and_gives_out_devices_in_turns() {
    let multimeter = line_device();
    let host = Server::with(&["--serial-port", &format!("meter={}", multimeter.path)]);
    let submit = |manifest: &Value| {
        let file = host.file("inquiry.yaml", &manifest.to_string());
        host.run(["submit", file.to_str().unwrap()])
    };
    let mut reading = manifest("reading", &[meter("meter")]);
    let refused = submit(&reading);
    assert_eq!(refused.code, 1);
    assert!(refused.stderr.contains("inquisitor tenant set default --allow-serial meter"), "{refused:?}");

    // This device leaves further clients waiting until the first one has gone.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let asked = Arc::new([AtomicUsize::new(0), AtomicUsize::new(0)]);
    let counts = Arc::clone(&asked);
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let _ = answer_lines(&client, |line| {
                if let Some(inquiry) = ["MEAS0?", "MEAS1?"].iter().position(|query| *query == line) {
                    counts[inquiry].fetch_add(1, Ordering::Relaxed);
                }
            });
        }
    });
    let granted = host.run(["tenant", "set", "default", "--allow-serial", "meter", "--allow-tcp", &address]);
    assert_eq!(granted.code, 0, "{granted:?}");

    let id = host.submit_and_finish(&reading.to_string());
    let shown = host.ask("GET", &format!("/v1/inquiries/{id}"), b"").unwrap();
    let shown: Value = serde_json::from_slice(&shown).unwrap();
    assert_eq!(step_of(&shown["step_details"], "meter")["outcome"], "completed", "{shown:#}");

    reading["capabilities"] = json!({ "serial": [{ "name": "meter", "device": multimeter.path }] });
    let refused = submit(&reading);
    assert!(refused.code == 1 && refused.stderr.contains("only `inquisitor run`"), "{refused:?}");

    for inquiry in 0..2 {
        let mut watching = scpi("meter", &address, &format!("MEAS{inquiry}?"));
        watching["capabilities"] = json!({ "tcp": [{ "to": address, "exclusive": true }] });
        watching["probeInterval"] = json!("200ms");
        let submitted = submit(&manifest(&format!("watching-{inquiry}"), &[watching]));
        assert_eq!(submitted.code, 0, "{submitted:?}");
    }
    // Both must go on after the second has begun.
    let count = |inquiry: usize| asked[inquiry].load(Ordering::Relaxed);
    host.until("a round of the second inquiry", || (count(1) > 0).then_some(()));
    let before = [count(0), count(1)];
    host.until("more rounds of both", || (0..2).all(|one| count(one) >= before[one] + 3).then_some(()));
}

#[test]
fn a_step_runs_on_the_member_that_has_its_port() {
    let (multimeter, other) = (line_device(), line_device());
    let mut cluster = Cluster::prepare(3);
    // Members get the options that were added before they start. So `twice` is on two members, and `meter` on the last.
    cluster.start_member(0);
    cluster.add_option(&format!("--serial-port=twice={}", other.path));
    cluster.start_member(1);
    cluster.add_option(&format!("--serial-port=meter={}", multimeter.path));
    cluster.start_member(2);
    (0..3).for_each(|member| cluster.until_ready(member));
    if cluster.leader() == 2 {
        let handed = cluster.run(2, ["raft", "transfer-leader", "--wait", "60s"]);
        assert_eq!(handed.code, 0, "{handed:?}");
    }
    let granted = cluster.run(0, ["tenant", "set", "default", "--allow-serial", "meter,twice"]);
    assert_eq!(granted.code, 0, "{granted:?}");

    let step = |port: &str| {
        let mut manifest = manifest(port, &[meter(port)]);
        // The leader may not have heard of the port yet. The ambiguous name is asked for again below.
        let attempts = if port == "meter" { 8 } else { 1 };
        manifest["execution"] = json!({ "retry_policy": { "max_attempts": attempts } });
        if port == "meter" {
            manifest["validation"] = json!({ "preflight_checks": ["instrument_availability"] });
        }
        let file = cluster.folder().join("inquiry.yaml");
        std::fs::write(&file, manifest.to_string()).unwrap();
        let submitted = cluster.run(0, ["submit", file.to_str().unwrap(), "-o", "json"]);
        assert_eq!(submitted.code, 0, "{submitted:?}");
        let id = submitted.json()["id"].as_str().unwrap().to_owned();
        let path = format!("/v1/inquiries/{id}");
        let request = Request::get(&path).with(&[("X-Inquisitor-Key", API_KEY)]);
        cluster.until("the inquiry's end", || {
            let shown = ask(cluster.address(0), &request, PATIENCE).ok()?.json();
            (shown["status"].as_str()? != "running").then(|| step_of(&shown["step_details"], port).clone())
        })
    };
    let read = step("meter");
    assert_eq!(read["outcome"], "completed", "{read:#}");
    assert_eq!(read["executor"], cluster.name(2));

    // A member that is not heard yet cannot make a name ambiguous.
    cluster.until("a refusal of the ambiguous name", || {
        step("twice").to_string().contains("both have a serial port `twice`").then_some(())
    });
}
