//! Every feature at a usual size and at ten times that, through the API, the pages and the command.
//!
//! Each axis gets two hosts with 2 GiB, which differ only along that axis. The table has the processor time of the host and
//! of the command, and the host's peak memory, with the worst ratio first.
//!
//! Arguments choose among the axes. `BREADTH_SEED` repeats a run, and `BREADTH_FEATURES` keeps the features whose names contain
//! one of its comma-separated texts. `cargo xtask bench breadth` provides the binary.
#![allow(clippy::print_stdout, clippy::unwrap_used)]

mod features;
mod fill;
mod host;
mod size;

use std::collections::BTreeSet;
use std::time::Duration;

use crate::host::{Cost, Host};
use crate::size::{AXES, Size};

/// The kernel counts processor time in ticks of 10 ms, so a smaller cost counts as this one in a ratio.
const RESOLUTION: Duration = Duration::from_millis(20);
/// A feature that costs less at the large size cannot reach a ratio of ten.
const COSTLY: Duration = Duration::from_millis(200);

struct Row {
    axis: &'static str,
    feature: String,
    usual: Cost,
    large: Cost,
}

impl Row {
    fn ratio(&self) -> f64 {
        self.large.processor.div_duration_f64(self.usual.processor.max(RESOLUTION))
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    let wants = |name: &str| has(name) || arguments.iter().all(|argument| argument.starts_with("--"));
    let seed = std::env::var("BREADTH_SEED")
        .map_or_else(|_| jiff::Timestamp::now().as_second().cast_unsigned(), |text| text.parse().unwrap());
    println!("seed {seed}");

    let mut rows = Vec::new();
    for axis in AXES.iter().filter(|axis| wants(axis.name)) {
        let usual = if has("--test") { axis.usual.div_ceil(10) } else { axis.usual };
        println!("{}: {usual} and {}", axis.name, 10 * usual);
        let large_costs = costs((axis.size)(10 * usual), seed, BTreeSet::new());
        let costly = large_costs.iter().filter(|(_, cost)| cost.processor >= COSTLY);
        let usual_costs = costs((axis.size)(usual), seed, costly.map(|(name, _)| name.clone()).collect());
        for ((feature, usual), (_, large)) in usual_costs.into_iter().zip(large_costs) {
            rows.push(Row { axis: axis.name, feature, usual, large });
        }
    }
    rows.sort_by(|a, b| b.ratio().total_cmp(&a.ratio()));
    print(&rows);
}

fn costs(size: Size, seed: u64, costly: BTreeSet<String>) -> Vec<(String, Cost)> {
    let mut host = Host::start(costly);
    let site = fill::fill(&mut host, size, seed);
    features::use_all(host, site).costs
}

fn print(rows: &[Row]) {
    println!("| axis | feature | ratio | processor, ms | wait at the large size, ms | peak, MiB |");
    println!("|---|---|--:|--:|--:|--:|");
    for row in rows {
        let Row { axis, feature, usual, large } = row;
        let problem = usual.problem.as_ref().or(large.problem.as_ref());
        println!(
            "| {axis} | {feature} | {:.1} | {} and {} | {} | {:.0} and {:.0} |{}",
            row.ratio(),
            usual.processor.as_millis(),
            large.processor.as_millis(),
            large.wait.as_millis(),
            usual.peak_mib,
            large.peak_mib,
            problem.map_or(String::new(), |problem| format!(" FAILED: {problem}")),
        );
    }
}
