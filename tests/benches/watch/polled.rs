//! HTTP sensors that are polled, beside Prometheus with an alert rule on the same sensors.

use std::process::{Child, Command, Stdio};
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::hosts::{Hosts, Used};
use crate::sensors::{Reader, Sensors};
use crate::{SENSORS, SETTLING, with_limits};

/// The number of sensors whose alarms are timed.
const ALARMS: usize = 100;

#[derive(Clone, Copy)]
pub(crate) struct Load {
    pub(crate) members: usize,
    pub(crate) sensors: usize,
    /// The number of values that each poll reads.
    pub(crate) values: usize,
    pub(crate) interval_ms: u64,
    pub(crate) is_beside_prometheus: bool,
}

pub(crate) fn run(load: Load, seconds: u64) {
    let Load { members, values, interval_ms, .. } = load;
    println!(
        "{} sensors over HTTP, every {interval_ms} ms, for {seconds} s; values in a poll: {values}; members: {members}",
        load.sensors
    );
    let sensors = Sensors::start(load.sensors, values);
    let hosts = Hosts::start(members, &[]);
    for first in (0..load.sensors).step_by(SENSORS) {
        let mut watch = with_limits(watch(&sensors, first, &format!("{interval_ms}ms")));
        // Polls that an overloaded host skips are no silence.
        watch["requirements"][0]["max_gap"] = json!("10s");
        hosts.submit(&watch);
    }
    let mut readers = vec![(Reader::Inquisitor, hosts.processes())];
    let mut peer = None;
    if load.is_beside_prometheus {
        let child = peer.insert(prometheus(&hosts, &sensors, load));
        readers.push((Reader::Prometheus, vec![child.id()]));
    }
    sleep(SETTLING);

    let before = Vec::from_iter(
        readers.iter().map(|(reader, processes)| (sensors.polls(*reader), Used::by(processes))),
    );
    let missed_before = hosts.metric("inquisitor_inquiry_missed_rounds_total");
    sleep(Duration::from_secs(seconds));
    for ((reader, processes), (polls_before, used_before)) in readers.iter().zip(before) {
        let used = Used::by(processes);
        let polls =
            Vec::from_iter(sensors.polls(*reader).iter().zip(polls_before).map(|(now, before)| now - before));
        let total = polls.iter().sum::<u64>() as f64;
        println!(
            "  {reader:?}: {:.0} polls/s, {} to {} of each sensor; {:.0} µs of a processor for a poll, {:.0} bytes written for a reading",
            total / seconds as f64,
            polls.iter().min().unwrap(),
            polls.iter().max().unwrap(),
            (used.seconds - used_before.seconds) / total * 1e6,
            (used.bytes - used_before.bytes) / total / values as f64
        );
    }
    let missed = hosts.metric("inquisitor_inquiry_missed_rounds_total") - missed_before;
    println!("  {missed} rounds missed, {:.0} MiB", hosts.resident_mib());
    if let Some(mut peer) = peer {
        peer.kill().and_then(|()| peer.wait()).unwrap();
    }
    alarms(&hosts, &sensors);
}

/// Returns a watch of the sensors from `first` on.
pub(crate) fn watch(sensors: &Sensors, first: usize, interval: &str) -> Value {
    let mut values = Vec::new();
    for number in 0..sensors.values {
        values.push(json!({ "value": format!("/t{number}"), "quantity": "temperature", "unit": "Cel", "accuracy": 0.3 }));
    }
    let mut instruments = Vec::new();
    for number in first..first + SENSORS {
        let parameters =
            json!({ "url": format!("http://{}/json/{number}", sensors.address), "values": values });
        instruments.push(json!({ "id": format!("s{number}"), "type": "json", "probeInterval": interval, "parameters": parameters }));
    }
    json!({ "id": format!("w{first}"), "instruments": instruments, "capabilities": { "http": [sensors.address] } })
}

/// Warms some sensors one after another, and measures the time to their alarms.
fn alarms(hosts: &Hosts, sensors: &Sensors) {
    for _ in 0..ALARMS {
        sensors.warm.fetch_add(1, Ordering::Relaxed);
        sleep(Duration::from_millis(20));
    }
    let time = |alarm: &Value, field: &str| alarm[field].as_str().unwrap().parse::<Timestamp>().unwrap();
    let mut delays = hosts.cluster.until("all alarms", || {
        let mut delays = Vec::new();
        for alarm in hosts.get("/v1/alarms?limit=500")["items"].as_array()? {
            if alarm["cause"] == "above" {
                delays.push(time(alarm, "opened").duration_since(time(alarm, "raised")).as_millis());
            }
        }
        (delays.len() == ALARMS).then_some(delays)
    });
    delays.sort_unstable();
    println!(
        "  from a reading to its alarm: median {} ms, longest {} ms",
        delays[ALARMS / 2],
        delays[ALARMS - 1]
    );
}

fn prometheus(hosts: &Hosts, sensors: &Sensors, load: Load) -> Child {
    let folder = hosts.cluster.folder();
    let rules = folder.join("rules.yaml");
    std::fs::write(
        &rules,
        "groups: [{ name: storage, rules: [{ alert: OutOfLimits, expr: t > 8 or t < 2 }] }]",
    )
    .unwrap();
    let mut targets = Vec::new();
    for number in 0..load.sensors {
        let labels =
            json!({ "__metrics_path__": format!("/metrics/{number}"), "instance": number.to_string() });
        targets.push(json!({ "targets": [sensors.address], "labels": labels }));
    }
    let config = json!({
        "global": { "scrape_interval": format!("{}ms", load.interval_ms), "evaluation_interval": "1s" },
        "rule_files": [rules],
        "scrape_configs": [{ "job_name": "sensors", "static_configs": targets }],
    });
    let config_file = folder.join("prometheus.yaml");
    std::fs::write(&config_file, config.to_string()).unwrap();
    Command::new("prometheus")
        .arg(format!("--config.file={}", config_file.display()))
        .arg(format!("--storage.tsdb.path={}", folder.join("tsdb").display()))
        .arg("--web.listen-address=127.0.0.1:0")
        .stderr(Stdio::null())
        .spawn()
        .unwrap()
}
