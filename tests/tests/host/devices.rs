//! The plugins for devices, in one inquiry. Some peers are third-party implementations of the protocols. Others
//! stall, lie, close the connection in the middle of an answer, or send without end.
//!
//! `.ci/install` and `cargo xtask test` install the peers.

use std::io::{BufRead, BufReader, Read, Result, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use inquisitor_tests::peers::{Peer, free_port, start, wait_for};
use inquisitor_tests::server::{LONG_TIMEOUT, LONG_WALL, Server};
use inquisitor_tests::{Ended, Need, fixture, inquisitor, needs, python_program, repository};
use serde_json::{Value, json};

/// An MQTT broker on its own port.
pub(crate) fn mosquitto() -> (Peer, u16) {
    let program = Need::Mosquitto.program();
    let port = free_port();
    let broker = start(Command::new(program).args(["-p", &port.to_string()]));
    wait_for(port);
    (broker, port)
}

/// The component of the `mqtt` plugin that connects to the broker itself. The plans of running inquiries may name it.
fn mqtt_with_own_client() -> String {
    fixture("mqtt-with-own-client.wasm").to_str().unwrap().to_owned()
}

/// A device that does this with each connection. Returns its address.
pub(crate) fn device(behaves: impl Fn(&mut TcpStream) -> Result<()> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let behaves = Arc::new(behaves);
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let behaves = Arc::clone(&behaves);
            // Errors are expected when the host closes the connection.
            thread::spawn(move || behaves(&mut stream));
        }
    });
    address
}

/// Answer each request with the next of these, then repeat the last.
fn answers(answers: &'static [&'static [u8]]) -> String {
    device(move |stream| {
        for answer in answers.iter().chain(answers.last().into_iter().cycle()) {
            if hear(stream)? == 0 {
                break;
            }
            stream.write_all(answer)?;
        }
        Ok(())
    })
}

/// Answer a Modbus request with its transaction, followed by these bytes.
fn in_transaction(rest: &'static [u8]) -> String {
    device(move |stream| {
        let mut request = [0; 12];
        stream.read_exact(&mut request)?;
        stream.write_all(&[&request[..2], rest].concat())
    })
}

/// Answer with these bytes, then close the connection.
fn hangs_up(answer: &'static [u8]) -> String {
    device(move |stream| {
        hear(stream)?;
        stream.write_all(answer)?;
        stream.shutdown(Shutdown::Write)?;
        // Closing with unread data would discard the answer.
        stream.read_to_end(&mut Vec::new()).map(drop)
    })
}

/// Read whatever has arrived.
pub(crate) fn hear(stream: &mut TcpStream) -> Result<usize> {
    stream.read(&mut [0; 4096])
}

/// Answer with `answer`, then send `flood` without end.
fn floods(answer: &'static [u8], flood: &'static [u8]) -> String {
    device(move |stream| {
        hear(stream)?;
        stream.write_all(answer)?;
        let flood = flood.repeat(1000);
        loop {
            stream.write_all(&flood)?;
        }
    })
}

pub(crate) fn scpi(address: &str) -> Value {
    let query = json!({ "ask": "MEAS:VOLT:DC?", "quantity": "voltage", "unit": "V" });
    json!({ "type": "scpi", "parameters": { "address": address, "timeout": LONG_TIMEOUT, "queries": [query] } })
}

fn modbus(address: &str) -> Value {
    let register = json!({ "at": 0, "type": "float32", "quantity": "temperature", "unit": "Cel" });
    json!({ "type": "modbus", "parameters": { "address": address, "timeout": LONG_TIMEOUT, "registers": [register] } })
}

/// The instrument with more parameters.
fn with(mut instrument: Value, parameters: &Value) -> Value {
    instrument["parameters"] = inquisitor_tests::devices::with(&instrument["parameters"], parameters);
    instrument
}

pub(crate) fn json_of(address: &str) -> Value {
    let value = json!({ "value": "/level", "quantity": "level", "unit": "m" });
    let url = format!("http://{address}/tank.json");
    json!({ "type": "json", "parameters": { "url": url, "timeout": LONG_TIMEOUT, "values": [value] } })
}

fn mqtt(address: &str) -> Value {
    let topic =
        json!({ "topic": "tank/level", "quantity": "level", "unit": "m", "retained_is_current": true });
    json!({
        "type": "mqtt",
        "parameters": { "address": address, "timeout": LONG_TIMEOUT, "window": LONG_TIMEOUT, "stop_after": 1, "topics": [topic] },
    })
}

/// Run one inquiry with these instruments. Each has a name, and may reach only its own address. Returns the steps by
/// instrument, each with the `value` that its readings gave.
fn ask(folder: &Path, instruments: Vec<(&str, Value)>) -> impl Fn(&str) -> Value + use<> {
    ask_as(folder, instruments, "", &[])
}

/// Like [`ask`]; `${IDENTITY}` stands for the host's certificate and private key.
pub(crate) fn ask_as(
    folder: &Path,
    instruments: Vec<(&str, Value)>,
    identity: &str,
    options: &[&str],
) -> impl Fn(&str) -> Value + use<> {
    let instruments: Vec<Value> = instruments
        .into_iter()
        .map(|(id, mut instrument)| {
            let parameters = &instrument["parameters"];
            let (field, address) = match parameters["url"].as_str() {
                Some(url) => ("http", url.split('/').nth(2).unwrap()),
                None => ("tcp", parameters["address"].as_str().unwrap()),
            };
            if instrument["capabilities"].is_null() {
                instrument["capabilities"] = json!({ field: [address] });
            }
            instrument["id"] = json!(id);
            instrument
        })
        .collect();
    let manifest = json!({
        "version": "1.0", "id": "devices", "name": "Devices", "metadata": { "author": "Tests" },
        "protocol": { "type": "parallel", "phases": ["execution"] },
        "instruments": instruments,
        "limits": { "memory": "32MiB", "wall": LONG_WALL },
        "execution": { "concurrency": { "max_workers": 32 }, "retry_policy": { "max_attempts": 1 } },
    });
    let file = folder.join("inquiry.yaml");
    std::fs::write(&file, manifest.to_string()).unwrap();
    let mut command = inquisitor();
    command.arg("run").arg(&file).args(["--output", "json", "--allow-secret", "IDENTITY"]).args(options);
    let document = Ended::from(command.env("IDENTITY", identity).output().unwrap()).json();
    move |id| {
        let steps = document["steps"].as_array().unwrap().iter();
        let found = steps.clone().find(|step| step["instrument"] == id);
        let mut step = found.unwrap_or_else(|| panic!("no step of {id} in {document:#}")).clone();
        let estimates = document["finding"]["estimates"].as_array().into_iter().flatten();
        let mut parts = estimates.flat_map(|estimate| estimate["contributions"].as_array().unwrap());
        step["value"] =
            parts.find(|part| part["instrument"] == id).map_or(Value::Null, |part| part["value"].clone());
        step
    }
}

#[test]
fn devices_that_others_wrote_are_read() {
    needs(&[Need::Mosquitto]);
    let python = python_program("python");
    let (_broker, broker) = mosquitto();
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("tank.json"), r#"{"level": 1.25}"#).unwrap();
    let ports = [free_port(), free_port(), free_port(), broker, free_port()];
    let mut devices = Command::new(python);
    devices.arg(repository().join("tests/devices/devices.py"));
    devices.args(ports[..3].iter().map(u16::to_string)).arg(folder.path());
    let _devices = start(devices.arg(ports[4].to_string()));
    ports.iter().copied().for_each(wait_for);
    let addresses = ports.map(|port| format!("127.0.0.1:{port}"));
    publish(&addresses[3], true, "tank/level", "1.5");

    let step = ask(
        folder.path(),
        vec![
            ("modbus", modbus(&addresses[0])),
            ("rtu", with(modbus(&addresses[4]), &json!({ "framing": "rtu" }))),
            ("scpi", scpi(&addresses[1])),
            ("json", json_of(&addresses[2])),
            ("mqtt", mqtt(&addresses[3])),
        ],
    );
    for (id, value) in [("modbus", 4.5), ("rtu", 4.5), ("scpi", 4.998), ("json", 1.25), ("mqtt", 1.5)] {
        assert_eq!(step(id)["value"], value, "{:#}", step(id));
    }
}

/// A Siglent-style meter or an MT-SICS balance that gives this answer to a measurement.
fn talks_in_lines(answer: String) -> String {
    device(move |stream| {
        for line in BufReader::new(stream.try_clone()?).lines() {
            let answer = match line?.as_str() {
                "*IDN?" => "ACME",
                "SYST:ERR?" => "0 No Error",
                _ => answer.as_str(),
            };
            stream.write_all(format!("{answer}\r\n").as_bytes())?;
        }
        Ok(())
    })
}

/// A controller that takes one register at a time, and hangs up if it is asked soon after the client has connected.
fn controller() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    // The client connects after this time, so a delay of the device never makes a request seem early.
    let mut unconnected = Instant::now();
    thread::spawn(move || -> Result<()> {
        let mut stream = loop {
            let looked = Instant::now();
            match listener.accept() {
                Ok((stream, _)) => break stream,
                Err(_) => unconnected = looked,
            }
            thread::sleep(Duration::from_millis(10));
        };
        stream.set_nonblocking(false)?;
        let mut request = [0; 12];
        loop {
            stream.read_exact(&mut request)?;
            if unconnected.elapsed() < Duration::from_millis(200) {
                return Ok(());
            }
            let answer: &[u8] = if request[11] == 1 { &[0, 5, 1, 3, 2, 0, 7] } else { &[0, 3, 1, 0x83, 3] };
            stream.write_all(&[&request[..4], answer].concat())?;
        }
    });
    address
}

#[test]
fn devices_with_habits_of_their_own_are_read() {
    let meter = |answer: String, field: &str, value: Value| {
        let mut meter = scpi(&talks_in_lines(answer));
        meter["parameters"]["queries"][0][field] = value;
        meter
    };
    let registers = [0, 1].map(|at| json!({ "at": at, "quantity": "level", "unit": "m" }));
    let patient = json!({ "registers": registers, "max_registers": 1, "pause_after_connect": 0.5 });
    let pattern = r"^S S +(?<value>\S+) +(?<unit>\S+)";
    let weight = json!({ "ask": "S", "pattern": pattern, "quantity": "mass", "unit": "g", "accuracy": 0.02 });
    let balance = talks_in_lines("S S     100.00 g".to_owned());
    let balance = json!({ "address": balance, "timeout": LONG_TIMEOUT, "queries": [weight] });
    let cases = [
        ("suffix", meter("+1.5E+00VDC,+6283.313SECS,+60584RDNG#".to_owned(), "field", json!(1)), 1.5),
        ("compound", meter("+5.0E+00;+2.5E-01".to_owned(), "field", json!(2)), 0.25),
        ("samples", meter(vec!["+1.00000000E+00"; 10_000].join(","), "all", json!(true)), 1.0),
        ("controller", with(modbus(&controller()), &patient), 7.0),
        ("balance", json!({ "type": "line", "parameters": balance }), 100.0),
    ];
    let folder = tempfile::tempdir().unwrap();
    let step =
        ask(folder.path(), cases.iter().map(|(id, instrument, _)| (*id, instrument.clone())).collect());
    for (id, _, expected) in cases {
        let value = step(id)["value"].as_f64();
        assert!(value.is_some_and(|value| (value - expected).abs() < 1e-9), "{:#}", step(id));
    }
}

#[test]
fn the_host_speaks_tls_for_an_instrument_that_cannot() {
    needs(&[Need::Mosquitto]);
    let program = Need::Mosquitto.program();
    let folder = tempfile::tempdir().unwrap();
    let own = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let certificate = own.cert.pem();
    std::fs::write(folder.path().join("certificate.pem"), &certificate).unwrap();
    std::fs::write(folder.path().join("key.pem"), own.signing_key.serialize_pem()).unwrap();
    // The broker's certificate is self-signed.
    let known = own.cert.pem() + &own.signing_key.serialize_pem();
    let (plain, encrypted, mutual) = (free_port(), free_port(), free_port());
    let tls = "certfile certificate.pem\nkeyfile key.pem\n";
    let configuration = format!(
        "user root\nallow_anonymous true\nlistener {plain} 127.0.0.1\nlistener {encrypted} 127.0.0.1\n{tls}\
         listener {mutual} 127.0.0.1\n{tls}cafile certificate.pem\nrequire_certificate true\n"
    );
    std::fs::write(folder.path().join("broker.conf"), configuration).unwrap();
    let _broker = start(Command::new(program).args(["-c", "broker.conf"]).current_dir(folder.path()));
    [plain, encrypted, mutual].into_iter().for_each(wait_for);
    publish(&format!("127.0.0.1:{plain}"), true, "tank/level", "1.5");

    let [address, strict] = [encrypted, mutual].map(|port| format!("localhost:{port}"));
    let granted = |how: Value| {
        let mut instrument = mqtt(how["to"].as_str().unwrap_or(&address));
        instrument["capabilities"] = json!({ "tcp": [how] });
        instrument
    };
    // The host connects for the built-in plugin. The other component connects from its sandbox.
    for options in [&[][..], &["--plugin", &mqtt_with_own_client()]] {
        let instruments = vec![
            ("known", granted(json!({ "to": address, "trust": certificate }))),
            ("proven", granted(json!({ "to": strict, "trust": certificate, "identity": "${IDENTITY}" }))),
            ("nobody", granted(json!({ "to": strict, "trust": certificate }))),
            ("unknown", granted(json!({ "to": address, "tls": true }))),
            ("plain", granted(json!(address))),
        ];
        let step = ask_as(folder.path(), instruments, &known, options);
        for id in ["known", "proven"] {
            assert_eq!(step(id)["value"], 1.5, "{:#}", step(id));
        }
        assert_eq!(step("nobody")["outcome"], "unavailable", "{:#}", step("nobody"));
        let unknown = step("unknown")["message"].to_string();
        assert!(unknown.contains(&format!("{address}: invalid peer certificate")), "{unknown}");
        assert_eq!(unknown.contains("TLS with"), !options.is_empty(), "{unknown}");
        assert_eq!(step("plain")["outcome"], "unavailable", "{:#}", step("plain"));
    }
}

/// Publish a message through the broker, which stores it if it is `retained`.
pub(crate) fn publish(address: &str, retained: bool, topic: &str, payload: &str) {
    publish_bytes(address, retained, topic, payload.as_bytes());
}

pub(crate) fn publish_bytes(address: &str, retained: bool, topic: &str, payload: &[u8]) {
    let mut broker = TcpStream::connect(address).unwrap();
    let mut packet = b"\x10\x0d\0\x04MQTT\x04\x02\0\x0a\0\x01p".to_vec();
    packet.extend([0x30 | u8::from(retained), u8::try_from(2 + topic.len() + payload.len()).unwrap(), 0]);
    packet.push(u8::try_from(topic.len()).unwrap());
    packet.extend([topic.as_bytes(), payload, &[0xc0, 0]].concat());
    broker.write_all(&packet).unwrap();
    // Wait for the answers to the connection and to the ping. Then the broker has the message.
    broker.read_exact(&mut [0; 6]).unwrap();
}

#[test]
fn devices_that_stall_lie_hang_up_or_never_end_harm_nobody() {
    let silent = || device(|stream| stream.read_to_end(&mut Vec::new()).map(|_| ()));
    let was_asked = Arc::new(AtomicBool::new(false));
    let asked = Arc::clone(&was_asked);
    let silent_meter = device(move |stream| {
        asked.store(hear(stream)? > 0, Ordering::Relaxed);
        stream.read_to_end(&mut Vec::new()).map(drop)
    });
    // Only the devices that never answer get a short timeout.
    let hasty = |instrument| with(instrument, &json!({ "timeout": 1 }));
    let mqtt = |address: &str| with(mqtt(address), &json!({ "window": 1 }));
    let cases = [
        ("scpi-stalls", hasty(scpi(&silent_meter)), "ADDRESS did not answer within 1 s"),
        (
            "scpi-lies",
            scpi(&answers(&[b"ACME\n", b"ACME\n", b"0,none\n", b"0,none\n", b"NAN\n", b"0,none\n"])),
            "`NAN`, which is no number",
        ),
        (
            "scpi-hangs-up",
            scpi(&hangs_up(b"ACM")),
            "ADDRESS closed the connection in the middle of an answer",
        ),
        (
            "scpi-floods",
            scpi(&floods(b"", b"9")),
            "ADDRESS sent more than 65536 bytes without an end of line",
        ),
        ("modbus-stalls", hasty(modbus(&silent())), "ADDRESS did not answer within 1 s"),
        (
            "modbus-lies",
            modbus(&in_transaction(b"\0\0\0\x07\x09\x03\x04\0\0\0\0")),
            "ADDRESS answered for device 9 and not for 1",
        ),
        (
            "modbus-nan",
            modbus(&in_transaction(b"\0\0\0\x07\x01\x03\x04\x7f\xc0\0\0")),
            "register 0 holds no value",
        ),
        (
            "modbus-short",
            modbus(&in_transaction(b"\0\0\0\x05\x01\x03\x02\0\0")),
            "ADDRESS gave other data than the 2 holding registers",
        ),
        (
            "modbus-hangs-up",
            modbus(&hangs_up(b"\0\x01\0\0\0\x07\x01\x03")),
            "ADDRESS closed the connection in the middle of an answer",
        ),
        ("modbus-floods", modbus(&floods(b"", b"\xff")), "ADDRESS does not speak Modbus TCP"),
        ("json-stalls", hasty(json_of(&silent())), "http://ADDRESS/tank.json did not answer within 1 s"),
        (
            "json-lies",
            json_of(&hangs_up(b"HTTP/1.1 200 OK\r\n\r\n{\"level\": 1,5}")),
            "did not answer with the expected JSON",
        ),
        ("json-nan", json_of(&hangs_up(b"HTTP/1.1 200 OK\r\n\r\n{\"level\": NaN}")), "`/level` is null"),
        (
            "json-hangs-up",
            json_of(&hangs_up(b"HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\n{")),
            "http://ADDRESS/tank.json broke off after 1 bytes",
        ),
        (
            "json-floods",
            json_of(&floods(b"HTTP/1.1 200 OK\r\n\r\n", b" ")),
            "http://ADDRESS/tank.json sent more than 4194304 bytes",
        ),
        ("mqtt-stalls", hasty(mqtt(&silent())), "ADDRESS did not answer within 1 s"),
        (
            "mqtt-lies",
            mqtt(&answers(&[b"\x20\x02\0\0", b"\x90\x03\0\x01\0\x30\x04\0\x01x1", b"\xd0\0"])),
            "ADDRESS passed on no message of `tank/level` within 1 s",
        ),
        ("mqtt-hangs-up", mqtt(&hangs_up(b"\x20\x02\0\0\x90")), "ADDRESS closed the connection"),
        (
            "mqtt-floods",
            mqtt(&floods(b"\x20\x02\0\0", b"\x30\x04\0\x01x1")),
            "ADDRESS sends messages in place of an answer",
        ),
    ];
    let folder = tempfile::tempdir().unwrap();
    let mut instruments: Vec<(&str, Value)> = cases.iter().map(|(id, case, _)| (*id, case.clone())).collect();
    instruments.push(("good", scpi(&answers(&[b"0\n"]))));
    let step = ask(folder.path(), instruments);
    assert_eq!(step("good")["outcome"], "completed");
    for (id, instrument, expected) in &cases {
        let parameters = &instrument["parameters"];
        let address =
            parameters["address"].as_str().or_else(|| parameters["url"].as_str()?.split('/').nth(2));
        let step = step(id);
        let message = step["message"].as_str().unwrap_or_default();
        assert!(message.contains(&expected.replace("ADDRESS", address.unwrap())), "{id}: {step:#}");
    }
    // On a busy machine, the timeout may pass before the plugin has connected and asked.
    let stalled = step("scpi-stalls")["message"].to_string();
    assert!(stalled.contains("`*IDN?`: ") || !was_asked.load(Ordering::Relaxed), "{stalled}");
}

#[test]
fn a_device_that_is_observed_again_and_again_is_connected_to_once() {
    let connections = Arc::new(AtomicUsize::new(0));
    let (rounds, hangs_up) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));
    let (counted, measured, should_hang_up) =
        (Arc::clone(&connections), Arc::clone(&rounds), Arc::clone(&hangs_up));
    let address = device(move |stream| {
        counted.fetch_add(1, Ordering::Relaxed);
        // The first round takes several intervals, as it does on a busy host.
        thread::sleep(Duration::from_millis(300));
        for line in BufReader::new(stream.try_clone()?).lines() {
            measured.fetch_add(usize::from(line?.starts_with("MEAS")), Ordering::Relaxed);
            stream.write_all(b"0\n")?;
            if should_hang_up.swap(false, Ordering::Relaxed) {
                break;
            }
        }
        Ok(())
    });
    let host = Server::start();
    let port = address.rsplit(':').next().unwrap();
    host.run(["tenant", "set", "default", "--allow-tcp", &format!("127.0.0.1:{port}")]);
    let mut meter = scpi(&address);
    meter["id"] = json!("meter");
    meter["probeInterval"] = json!("100ms");
    let manifest = json!({
        "version": "1.0", "id": "meter", "name": "Meter", "metadata": { "author": "Tests" },
        "protocol": { "type": "sequential", "phases": ["execution"] },
        "instruments": [meter], "capabilities": { "tcp": [address] }, "limits": { "wall": LONG_WALL },
    });
    let submitted = host.ask("POST", "/v1/inquiries", manifest.to_string().as_bytes());
    assert!(submitted.is_some(), "{}", host.log());
    let pass_five_rounds = || {
        let before = rounds.load(Ordering::Relaxed);
        host.until("five rounds", || (rounds.load(Ordering::Relaxed) >= before + 5).then_some(()));
    };
    pass_five_rounds();
    assert_eq!(connections.load(Ordering::Relaxed), 1);
    hangs_up.store(true, Ordering::Relaxed);
    host.until("another connection", || (connections.load(Ordering::Relaxed) > 1).then_some(()));
    pass_five_rounds();
    assert_eq!(connections.load(Ordering::Relaxed), 2, "the device hung up once");
}
