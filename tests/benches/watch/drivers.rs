//! The cost of a poll for each driver, beside that of `modbus`.

use std::io::Write as _;
use std::net::TcpListener;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use inquisitor_tests::devices::{
    bacnet_controller, free_udp_port, instrument, opcua_server, snmp_agent, snmp_login, with,
};
use inquisitor_tests::peers::{free_port, start, wait_for};
use inquisitor_tests::server::Server;
use inquisitor_tests::usage::{bytes_written, processor_time};
use inquisitor_tests::{Need, needs, python_program, repository, target};
use serde_json::{Value, json};

use crate::{SENSORS, SETTLING, submit};

const POLLS_PER_SECOND: u64 = 10;

pub(crate) fn run(seconds: u64) {
    println!(
        "1 and {SENSORS} sensors at one device of each protocol, each polled up to {POLLS_PER_SECOND} times a second, for {seconds} s"
    );
    let ports = [free_port(), free_port(), free_port()];
    let mut pymodbus = Command::new(python_program("python"));
    pymodbus
        .arg(repository().join("tests/devices/devices.py"))
        .args(ports.map(|port| port.to_string()))
        .arg(target());
    let _pymodbus = start(&mut pymodbus);
    wait_for(ports[0]);
    needs(&[Need::OpenSsl, Need::Snmpd]);
    let agent = snmp_agent(free_udp_port(), &[(1, "Inlet")], "");
    let controller = bacnet_controller();
    let (_server, encrypted) = opcua_server(&["Basic256Sha256_SignAndEncrypt"], 2048);

    let address = format!("127.0.0.1:{}", ports[0]);
    let register =
        json!({ "at": 0, "type": "float32", "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 });
    let modbus = json!({
        "type": "modbus", "parameters": { "address": address, "registers": [register] }, "capabilities": { "tcp": [address] },
    });
    let driver = |plugin: &str, parameters: &Value, field: &str, value: &str| {
        let values = json!({ "values": [{ field: value, "quantity": "temperature", "accuracy": 0.3 }] });
        instrument("", plugin, &with(parameters, &values))
    };
    let mut baseline = None;
    for (name, instrument) in [
        ("modbus", modbus),
        ("snmp, v2c", driver("snmp", &agent.parameters(), "sensor", "Inlet")),
        ("snmp, v3", driver("snmp", &with(&agent.parameters(), &snmp_login()), "sensor", "Inlet")),
        ("bacnet", driver("bacnet", &controller.parameters(), "object", "analog-input:1")),
        ("opcua", driver("opcua", &encrypted, "node", "ns=2;s=Live")),
        ("line, with 100 lines a second", stream()),
    ] {
        let (time, bytes) = cost(&instrument, 1, seconds);
        let (shared_time, _) = cost(&instrument, SENSORS, seconds);
        let ratio = time / *baseline.get_or_insert(time);
        println!(
            "  {name}: {:.0} µs of a processor, {ratio:.2}× modbus; {bytes:.0} bytes written; with {SENSORS} sensors, {:.0} µs",
            time * 1e6,
            shared_time * 1e6
        );
    }
}

/// Starts a device that sends by itself, and returns its instrument.
fn stream() -> Value {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            std::thread::spawn(move || {
                while client.write_all(b"4.5\n").is_ok() {
                    sleep(Duration::from_millis(10));
                }
            });
        }
    });
    let query =
        json!({ "pattern": "(?<value>.+)", "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 });
    json!({ "type": "line", "parameters": { "address": address, "queries": [query] }, "capabilities": { "tcp": [address] } })
}

/// The host's processor time and written bytes for one poll.
fn cost(instrument: &Value, sensors: usize, seconds: u64) -> (f64, f64) {
    let server = Server::release(&target(), &["--plugin-dir", "@shipped"]);
    let allowed =
        server.run(["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*", "--allow-udp", "127.0.0.1:*"]);
    assert_eq!(allowed.code, 0, "{}", allowed.stderr);
    let interval = format!("{}ms", 1000 / POLLS_PER_SECOND);
    let sensor = |number| with(instrument, &json!({ "id": format!("s{number}"), "probeInterval": interval }));
    submit(&server, json!({ "id": "plant", "instruments": Vec::from_iter((0..sensors).map(sensor)) }));
    sleep(SETTLING);
    let polls = || server.metric("inquisitor_instrument_executions_total");
    let polls_before = polls();
    let time_before = processor_time(server.process());
    let bytes_before = bytes_written(server.process());
    sleep(Duration::from_secs(seconds));
    let time = processor_time(server.process()) - time_before;
    let bytes = bytes_written(server.process()) - bytes_before;
    let polls = polls() - polls_before;
    assert_eq!(Vec::from_iter(server.outcomes()), ["completed"], "a failed poll costs less than a real one");
    (time / polls, bytes / polls)
}
