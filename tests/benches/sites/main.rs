//! What sites cost:
//! - `backlog`: a week of 100 sensors that were read each minute, beside vmagent, and a new alarm meanwhile;
//! - `many`: a centre with 2 GiB and 200 sites;
//! - `small`: a site with 256 MiB and 50 sensors.
//!
//! Arguments choose among these. `cargo xtask bench sites` provides the binary, and looks for VictoriaMetrics and faketime.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod backlog;
mod link;
mod many;
mod setup;
mod vmagent;

use std::thread::sleep;
use std::time::Duration;

use inquisitor_tests::usage::{peak_mib, processor_time};

use crate::setup::{Centre, Thermometer};

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    let wants = |name: &str| has(name) || arguments.iter().all(|argument| argument.starts_with("--"));
    let is_smoke = has("--test");
    let seconds = if is_smoke { 10 } else { 180 };
    if wants("backlog") {
        for bits_per_second in [None, Some(10e6)] {
            println!("a week of {} sensors; bits a second: {bits_per_second:?}", backlog::SENSORS);
            vmagent::run(bits_per_second);
            backlog::run(bits_per_second);
        }
    }
    if wants("many") {
        many::run(if is_smoke { 5 } else { 200 }, 2 * seconds);
    }
    if wants("small") {
        small(seconds);
    }
}

fn small(seconds: u64) {
    let centre = Centre::start();
    let thermometer = Thermometer::start();
    let join = centre.invite("north", centre.0.url());
    let site = setup::site(inquisitor_tests::released, &join, &thermometer, &["--max-memory=256MiB"]);
    centre.submit("north", "north", 50, "10s", &thermometer.address);
    sleep(Duration::from_secs(seconds));
    println!(
        "a site with 50 sensors that it reads every 10 s: {} readings at the centre after {seconds} s; at most {:.0} MiB, {:.1} % of a processor",
        centre.readings("north"),
        peak_mib(site.process()),
        processor_time(site.process()) / seconds as f64 * 100.0
    );
}
