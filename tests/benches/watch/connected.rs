//! How many devices stay connected to a small host.

use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::Duration;

use serde_json::{Value, json};

use crate::hosts::Hosts;
use crate::meters::{Meters, manifest};
use crate::{SENSORS, SETTLING};

const SCRIPT: &str = "
import pyvisa

def open(parameters):
    global meter
    host, port = parameters['address'].split(':')
    meter = pyvisa.ResourceManager('@py').open_resource(f'TCPIP::{host}::{port}::SOCKET', read_termination='\\n', write_termination='\\n')

def observe(step):
    yield 'voltage', float(meter.query('READ?')), 'V', 0.1
";

pub(crate) fn run(seconds: u64) {
    measure("2GiB", 1000, "scpi", seconds);
    measure("512MiB", 100, "scpi", seconds);
    measure("2GiB", 50, "python", seconds);
}

fn measure(memory: &str, devices: usize, plugin: &str, seconds: u64) {
    println!(
        "{devices} meters with the plugin {plugin}, each polled every second by a host with {memory}, for {seconds} s"
    );
    let hosts = Hosts::start(1, &["--max-memory", memory, "--plugin-dir", "@shipped"]);
    let meters = Meters::default();
    for number in 0..devices / SENSORS {
        let mut watch = manifest(number, SENSORS, &meters);
        if plugin == "python" {
            watch["instruments"].as_array_mut().unwrap().iter_mut().for_each(use_python);
        }
        hosts.submit(&watch);
    }
    let connections = || meters.connections.load(Ordering::Relaxed);
    let readings = || meters.readings.load(Ordering::Relaxed);
    hosts.cluster.until("a connection to each meter", || (connections() >= devices as u64).then_some(()));
    sleep(SETTLING);

    let connections_before = connections();
    let readings_before = readings();
    sleep(Duration::from_secs(seconds));
    println!(
        "  {} polls and {} new connections; {:.0} KiB counted for each session; {:.0} MiB",
        readings() - readings_before,
        connections() - connections_before,
        hosts.metric("inquisitor_instrument_sessions_bytes")
            / hosts.metric("inquisitor_instrument_sessions ")
            / 1024.0,
        hosts.resident_mib()
    );
}

fn use_python(instrument: &mut Value) {
    instrument["type"] = json!("python");
    instrument["parameters"] = json!({ "address": instrument["parameters"]["address"], "script": SCRIPT });
}
