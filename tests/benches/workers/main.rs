//! Three members that run no steps, and their workers, all on this machine:
//! - the steps of one, two and four workers, when each step waits a second for its device;
//! - the time that a worker adds to a request;
//! - what one reading costs the leader, a follower and the workers.
//!
//! Needs `wrk` and the release binary; `cargo xtask bench workers` provides both.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

#[path = "../watch/meters.rs"]
mod meters;
#[allow(dead_code, reason = "the benchmark of the server uses the rest")]
#[path = "../server/wrk.rs"]
mod wrk;

use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::Duration;

use inquisitor_tests::cluster::Cluster;
use inquisitor_tests::http::{Request, ask};
use inquisitor_tests::server::{API_KEY, PATIENCE};
use inquisitor_tests::usage::{bytes_written, processor_time};
use inquisitor_tests::worker::{WORKER_SECRET, Worker, metric};

use crate::meters::{Meters, manifest};
use crate::wrk::Wrk;

/// The instruments of each inquiry.
const INSTRUMENTS: usize = 100;
/// The first rounds open connections, and new workers take over instruments.
const SETTLING: Duration = Duration::from_secs(8);

fn main() {
    // cargo passes `--bench`; `--test` asks for one short round.
    let seconds = if std::env::args().any(|argument| argument == "--test") { 1 } else { 15 };
    scaling(seconds);
    latency(seconds.div_ceil(5));
    costs(seconds);
}

/// A cluster whose default tenant may read simulated meters.
struct Plant {
    cluster: Cluster,
    workers: Vec<Worker>,
    meters: Meters,
    inquiries: Vec<String>,
}

impl Plant {
    fn new(delay: Duration) -> Self {
        let cluster = Cluster::release(3, &[WORKER_SECRET, "--max-steps=0"]);
        let meters = Meters { delay, ..Meters::default() };
        let allowed = cluster.run(0, ["tenant", "set", "default", "--allow-tcp", "127.0.0.1:*"]);
        assert_eq!(allowed.code, 0, "{}", allowed.stderr);
        Self { cluster, workers: Vec::new(), meters, inquiries: Vec::new() }
    }

    fn grow_to(&mut self, workers: usize, instruments: usize) {
        while self.workers.len() < workers {
            self.workers.push(Worker::start(&self.cluster, &format!("w{}", self.workers.len()), &[]));
        }
        while self.inquiries.len() * INSTRUMENTS < instruments {
            let body = manifest(self.inquiries.len(), INSTRUMENTS, &self.meters).to_string();
            let headers = [("X-Inquisitor-Key", API_KEY), ("Content-Type", "application/yaml")];
            let request =
                Request { method: "POST", path: "/v1/inquiries", headers: &headers, body: body.as_bytes() };
            let answer = ask(self.workers[0].address(), &request, PATIENCE).unwrap().json();
            self.inquiries.push(answer["id"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned());
        }
    }

    /// The readings per second over this time.
    fn rate(&self, seconds: u64) -> f64 {
        let before = self.meters.readings.load(Ordering::Relaxed);
        sleep(Duration::from_secs(seconds));
        (self.meters.readings.load(Ordering::Relaxed) - before) as f64 / seconds as f64
    }
}

fn scaling(seconds: u64) {
    println!("600 instruments whose meters take a second to answer; the workers have their default settings");
    let mut plant = Plant::new(Duration::from_secs(1));
    let mut of_one = None;
    for workers in [1, 2, 4] {
        plant.grow_to(workers, 600);
        sleep(SETTLING);
        let rate = plant.rate(seconds);
        println!(
            "  {workers} workers: {rate:.0} steps/s, {:.2} times those of one",
            rate / *of_one.get_or_insert(rate)
        );
    }
}

fn latency(seconds: u64) {
    println!("\nmedian time of a request on one connection, to the leader and through a worker");
    let mut plant = Plant::new(Duration::ZERO);
    plant.grow_to(1, 0);
    let body = plant.cluster.folder().join("inquiry.yaml");
    std::fs::write(&body, "id: load\nname: One step\ninstruments: [{ id: a, type: echo }]\n").unwrap();
    let hosts = [plant.cluster.address(plant.cluster.leader()), plant.workers[0].address()];
    for (what, path) in [("read", "/v1/ledger/checkpoint"), ("submit", "/v1/inquiries")] {
        let median = |host: &str| {
            let wrk = Wrk::new(&format!("http://{host}{path}"), API_KEY);
            let wrk = if what == "submit" { wrk.post(&body, true) } else { wrk };
            wrk.run(1, seconds).p50.as_secs_f64() * 1e3
        };
        for [direct, through] in [(); 3].map(|()| hosts.map(median)) {
            println!("  {what}: {direct:.2} ms and {through:.2} ms, {:+.2} ms", through - direct);
        }
    }
}

fn costs(seconds: u64) {
    println!("\nmeters that answer at once, each read every second by one of two workers");
    let mut plant = Plant::new(Duration::ZERO);
    for instruments in [500, 1000, 2000] {
        plant.grow_to(2, instruments);
        sleep(SETTLING);
        let (leader, cluster) = (plant.cluster.leader(), &plant.cluster);
        let member = |number| vec![(cluster.process(number).unwrap(), cluster.address(number))];
        let workers = plant.workers.iter().map(|worker| (worker.process(), worker.address())).collect();
        let groups =
            [("leader", member(leader)), ("follower", member((leader + 1) % 3)), ("workers", workers)];
        let used = || {
            groups
                .each_ref()
                .map(|(_, hosts)| hosts.iter().map(|(process, _)| processor_time(*process)).sum::<f64>())
        };
        let written = || bytes_written(cluster.process(leader).unwrap());
        let connections = || plant.meters.connections.load(Ordering::Relaxed) as f64;
        let connections_before = connections();
        let (before, written_before, rate) = (used(), written(), plant.rate(seconds));
        let readings = rate * seconds as f64;
        println!(
            "  {instruments} instruments: {rate:.0} readings/s; the leader writes {:.1} KiB for each",
            (written() - written_before) / readings / 1024.0
        );
        // A new connection also takes a new sandbox, so this share explains much of the workers' cost.
        println!(
            "    {:.0} % of the readings connect anew",
            (connections() - connections_before) / readings * 100.0
        );
        for (((name, hosts), before), after) in groups.iter().zip(before).zip(used()) {
            let memory: f64 = hosts
                .iter()
                .filter_map(|(_, address)| metric(address, "process_resident_memory_bytes"))
                .sum();
            println!(
                "    {name}: {:.0} µs of a processor for each reading, {:.0} MiB",
                (after - before) / readings * 1e6,
                memory / 1_048_576.0
            );
        }
    }
}
