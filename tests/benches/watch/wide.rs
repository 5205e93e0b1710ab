//! A gateway sends one row a minute for each of 1,000 sensors, in requests of 100 rows.

use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::SETTLING;
use crate::hosts::{Hosts, Used};
use crate::senders::{Senders, Way};

const SENSORS: u64 = 1000;
const ROWS_IN_A_REQUEST: u64 = 100;
const BETWEEN_REQUESTS: Duration = Duration::from_secs(60 * ROWS_IN_A_REQUEST / SENSORS);

pub(crate) fn run(members: usize, way: Way, watches: u64, seconds: u64) {
    let own = SENSORS / watches;
    println!("{watches} × {own} sensors by {way:?}, for {seconds} s; members: {members}");
    let hosts = Hosts::start(members, &[]);
    let mut senders = Vec::new();
    for watch in 0..watches {
        senders.push(Senders::start(&hosts, way, watch * own..(watch + 1) * own, "30s"));
    }
    sleep(SETTLING);

    let began = Instant::now();
    let before = Used::by(&hosts.processes());
    let requests = seconds.div_ceil(BETWEEN_REQUESTS.as_secs());
    for request in 0..requests {
        let first = request * ROWS_IN_A_REQUEST % SENSORS;
        senders[(first / own) as usize].send(&hosts, first..first + ROWS_IN_A_REQUEST);
        sleep((BETWEEN_REQUESTS * (request as u32 + 1)).saturating_sub(began.elapsed()));
    }
    let rows = (requests * ROWS_IN_A_REQUEST) as f64;
    let used = Used::by(&hosts.processes());
    println!(
        "  for each row, {:.0} µs of a processor and {:.0} bytes written; {:.0} MiB",
        (used.seconds - before.seconds) / rows * 1e6,
        (used.bytes - before.bytes) / rows,
        hosts.resident_mib()
    );

    hosts.ask("GET", "/", "", "");
    let page_seconds = Used::by(&hosts.processes()).seconds - used.seconds;
    println!("  the page \"Now\": {page_seconds:.2} s of a processor");
    hosts.cluster.until("all rows in the series", || {
        let stored: u64 = senders.iter().map(|own| own.stored(&hosts)).sum();
        (stored == requests * ROWS_IN_A_REQUEST).then_some(())
    });
}
