//! `cargo xtask bench`: the benchmarks, by the part they measure.

use std::path::Path;

use inquisitor_needs::Need;

use crate::process::{cargo, run};
use crate::profile::Profile;
use crate::{peers, plugins};

/// The option without which cargo leaves out the benchmarks that use criterion.
pub(crate) const FEATURE: &str = "--features=benchmarks";

/// Run benchmarks. Each compares with a baseline in the same run; figures of different runs do not compare.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// What to measure; everything where none is named.
    #[arg(value_enum)]
    parts: Vec<Part>,
    /// Run each benchmark once, to see that it works.
    #[arg(long)]
    smoke: bool,
    /// The cargo profile. The documented figures come from `release`.
    #[arg(long, value_enum, default_value_t = Profile::Quick)]
    profile: Profile,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Part {
    /// An observation through the sandbox against bare wasmtime; loading; numbers from the substrate.
    Runtime,
    /// Parsing, validating and compiling a manifest of 10,000 steps.
    Manifest,
    /// Falsification and arbitration of 100,000 readings.
    Findings,
    /// Appending to the Merkle log.
    Ledger,
    /// Durable commands against a bare redb loop with group commit; opening a data directory.
    Conductor,
    /// CSV and JSON against their bare readers.
    Substrate,
    /// Calls between two members over loopback.
    Peer,
    /// The binary under load over HTTP, against bare redb and bare axum; start and memory. Needs `wrk`.
    Server,
    /// Three members and their workers: steps by the number of workers, the time that a worker adds, the cost of a reading. Needs `wrk`.
    Workers,
    /// The cost of a polled reading beside Prometheus, each driver's poll, pushed readings, and the time to an alarm. Needs `prometheus` and `snmpd`.
    Watch,
    /// Every feature at a usual size and at ten times that, through the API, the pages and the command.
    Breadth,
    /// Thousands of sensors with planted excursions, devices that hang, and a slow webhook. Needs `mosquitto`.
    Crowd,
    /// A site's backlog beside vmagent, a centre with 200 sites, and a site with 256 MiB. Needs `vmagent` and `faketime`.
    Sites,
    /// Rows of files, of PostgreSQL and in line protocol through the binary into a finding, against the bare reader of each.
    Sources,
    /// Time and peak memory of the binary for a CSV file of one million and of ten million rows, beside pandas, Polars and DuckDB.
    Files,
    /// The weight and the time of each page, a chart of a million readings, and the cost of 200 open pages.
    Pages,
    /// What recording adds to an observation over the network, and running and verifying the cold-chain example and a waveform.
    Proof,
    /// Three hosts beside three members of etcd: durable writes, linearizable reads, the leader's death. Needs `etcd`.
    Etcd,
}

impl Part {
    const ALL: [Self; 18] = [
        Self::Runtime,
        Self::Manifest,
        Self::Findings,
        Self::Ledger,
        Self::Conductor,
        Self::Substrate,
        Self::Peer,
        Self::Server,
        Self::Workers,
        Self::Watch,
        Self::Breadth,
        Self::Crowd,
        Self::Sites,
        Self::Sources,
        Self::Files,
        Self::Pages,
        Self::Proof,
        Self::Etcd,
    ];

    /// The names of the benchmark targets, which are unique in the workspace.
    fn targets(self) -> &'static [&'static str] {
        match self {
            Self::Runtime => &["observe"],
            Self::Manifest => &["validate"],
            Self::Findings => &["conclude"],
            Self::Ledger => &["append"],
            Self::Conductor => &["commands"],
            Self::Substrate => &["csv", "json"],
            Self::Peer => &["rpc"],
            Self::Server => &["server"],
            Self::Workers => &["workers"],
            Self::Watch => &["watch"],
            Self::Breadth => &["breadth"],
            Self::Crowd => &["crowd"],
            Self::Sites => &["sites"],
            Self::Sources => &["sources"],
            Self::Files => &["files"],
            Self::Pages => &["pages"],
            Self::Proof => &["proof"],
            Self::Etcd => &["etcd"],
        }
    }
}

pub(crate) fn run_benches(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    let parts = if arguments.parts.is_empty() { Part::ALL.to_vec() } else { arguments.parts.clone() };
    let needs_host = [
        Part::Server,
        Part::Workers,
        Part::Watch,
        Part::Breadth,
        Part::Crowd,
        Part::Sites,
        Part::Sources,
        Part::Files,
        Part::Pages,
        Part::Proof,
        Part::Etcd,
    ]
    .iter()
    .any(|part| parts.contains(part));
    if parts.contains(&Part::Runtime) || needs_host {
        plugins::run(repository, &plugins::Arguments::default())?;
    }
    if parts.contains(&Part::Server) || parts.contains(&Part::Workers) {
        peers::debian(&peers::WRK)?;
    }
    if parts.contains(&Part::Sources) {
        peers::require(Need::PostgreSql)?;
    }
    if parts.contains(&Part::Watch) {
        peers::require(Need::Prometheus)?;
        peers::require(Need::Snmpd)?;
        peers::require(Need::Mosquitto)?;
        peers::python(repository)?;
    }
    if parts.contains(&Part::Crowd) {
        peers::require(Need::Mosquitto)?;
    }
    if parts.contains(&Part::Sites) {
        peers::debian(&peers::VMAGENT)?;
        peers::debian(&peers::FAKETIME)?;
    }
    if parts.contains(&Part::Files) {
        peers::pandas(repository)?;
    }
    if parts.contains(&Part::Etcd) {
        peers::debian(&peers::ETCD)?;
    }
    let targets: Vec<&str> = parts.iter().flat_map(|part| part.targets()).copied().collect();
    // The binary alone would select other features than the benchmarks, and most crates would be compiled twice.
    let mut build = cargo(repository);
    build.args(["build", "--workspace", FEATURE, "--profile", arguments.profile.name()]);
    if needs_host {
        build.args(["--bin", "inquisitor"]);
    }
    for target in &targets {
        build.args(["--bench", target]);
    }
    run(&mut build)?;
    for target in targets {
        let mut bench = cargo(repository);
        bench.args([
            "bench",
            "--workspace",
            FEATURE,
            "--bench",
            target,
            "--profile",
            arguments.profile.name(),
        ]);
        bench.env("INQUISITOR_TEST_OPTIMIZED", arguments.profile.binary(repository));
        // Client commands would otherwise need the debug binary, which a fresh checkout lacks.
        bench.env("INQUISITOR_TEST_BINARY", arguments.profile.binary(repository));
        if arguments.smoke {
            bench.args(["--", "--test"]);
        }
        run(&mut bench)?;
    }
    Ok(())
}
