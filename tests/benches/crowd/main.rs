//! Thousands of sensors on one host, with planted excursions. Each case prints the host's processor time and peak memory,
//! and how many excursions got no alarm.
//!
//! Arguments choose among the cases. `CROWD_MINUTES` sets how long each runs, and `CROWD_SEED` repeats a run.
//! `cargo xtask bench crowd` provides the binary. It needs `mosquitto`.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod plant;
mod webhook;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use inquisitor_tests::history::request;
use inquisitor_tests::server::Server;
use inquisitor_tests::usage::{peak_mib, processor_time};
use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::plant::{INTERVAL, Kind, Plant};

/// An excursion lasts for this many intervals. The next ones begin when it ends.
const WARM_INTERVALS: u32 = 3;
/// The sensors that are warm at the same time.
const WARM_AT_ONCE: usize = 4;

struct Case {
    name: &'static str,
    memory: &'static str,
    sensors: usize,
    per_watch: usize,
    /// The kinds of the watches, in turn.
    kinds: &'static [Kind],
    minutes: u32,
}

const MIXED: &[Kind] = &[Kind::Polled, Kind::Pushed, Kind::OwnTopic];
const LARGE: Case =
    Case { name: "mixed", memory: "2GiB", sensors: 5000, per_watch: 100, kinds: MIXED, minutes: 3 };
const CASES: [Case; 6] = [
    LARGE,
    Case { name: "small-host", memory: "512MiB", sensors: 500, per_watch: 10, ..LARGE },
    Case { name: "watches", per_watch: 1, ..LARGE },
    Case { name: "topics", kinds: &[Kind::OwnTopic], ..LARGE },
    Case { name: "wildcard", kinds: &[Kind::Wildcard], ..LARGE },
    Case { name: "hanging", sensors: 500, per_watch: 10, kinds: &[Kind::Polled, Kind::Hanging], ..LARGE },
];

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    let wants = |name: &str| has(name) || arguments.iter().all(|argument| argument.starts_with("--"));
    let setting = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u32>().unwrap());
    let seed = setting("CROWD_SEED").unwrap_or(jiff::Timestamp::now().subsec_nanosecond().cast_unsigned());
    println!("seed {seed}");
    for mut case in CASES.into_iter().filter(|case| wants(case.name)) {
        case.minutes = setting("CROWD_MINUTES").unwrap_or(case.minutes);
        if has("--test") {
            case.sensors /= 10;
            case.minutes = 1;
        }
        run(&case, seed);
    }
    if wants("webhook") {
        webhook::run(if has("--test") { 100 } else { 1000 });
    }
}

fn run(case: &Case, seed: u32) {
    let host = start_host(case.memory);
    let kind_of = |sensor: usize| case.kinds[sensor / case.per_watch % case.kinds.len()];
    let plant = Plant::start(Vec::from_iter((0..case.sensors).map(kind_of)), case.per_watch);
    for manifest in plant.manifests() {
        post(&host, "/v1/inquiries", &manifest);
    }
    let mut unplanted = Vec::from_iter((0..case.sensors).filter(|sensor| kind_of(*sensor) != Kind::Hanging));
    unplanted.shuffle(&mut ChaCha8Rng::seed_from_u64(seed.into()));
    let mut planted = BTreeSet::new();

    // The first intervals let each sensor connect.
    (0..WARM_INTERVALS).for_each(|_| plant.send_for_an_interval(&host));
    let began = Instant::now();
    let processor_before = processor_time(host.process());
    let polls_before = plant.answered_polls();
    while began.elapsed() < Duration::from_mins(case.minutes.into()) {
        let warm = unplanted.split_off(unplanted.len().saturating_sub(WARM_AT_ONCE));
        plant.set_warm(&warm);
        planted.extend(warm);
        (0..WARM_INTERVALS).for_each(|_| plant.send_for_an_interval(&host));
    }
    let seconds = began.elapsed().as_secs_f64();
    let processors = (processor_time(host.process()) - processor_before) / seconds;
    let polled = (0..case.sensors).filter(|sensor| kind_of(*sensor) == Kind::Polled).count();
    let due_polls = polled as f64 * seconds / INTERVAL.as_secs_f64();
    let polls = plant.answered_polls() - polls_before;
    plant.send_for_an_interval(&host);

    let mut missed = planted.clone();
    let mut false_alarms = 0;
    for alarm in alarms(&host) {
        let sensor: usize = alarm["subject"].as_str().unwrap()[1..].parse().unwrap();
        if alarm["cause"] == "above" && planted.contains(&sensor) {
            missed.remove(&sensor);
        } else if kind_of(sensor) != Kind::Hanging {
            false_alarms += 1;
        }
    }
    println!(
        "{}: {} sensors in {} for {} min: {processors:.2} processors, {:.0} MiB at the peak, {polls} of {due_polls:.0} polls of \
         devices that answer, {} of {} excursions missed, {false_alarms} false alarms",
        case.name,
        case.sensors,
        case.memory,
        case.minutes,
        peak_mib(host.process()),
        missed.len(),
        planted.len(),
    );
}

fn start_host(memory: &str) -> Server {
    let host = Server::release(&inquisitor_tests::target(), &["--max-memory", memory]);
    host.run(["tenant", "set", "default", "--allow-http", "127.0.0.1:*", "--allow-tcp", "127.0.0.1:*"]);
    host
}

fn post(host: &Server, path: &str, body: &Value) {
    let answer = request(host, "POST", path, body.to_string().as_bytes());
    assert!(answer.is_good(), "{path}: {}", answer.json());
}

fn alarms(host: &Server) -> Vec<Value> {
    let mut all = Vec::new();
    let mut cursor = String::new();
    loop {
        let mut page = request(host, "GET", &format!("/v1/alarms?all=true&limit=500{cursor}"), b"").json();
        all.append(page["items"].as_array_mut().unwrap());
        let Some(next) = page["next"].as_str() else { return all };
        cursor = format!("&cursor={next}");
    }
}
