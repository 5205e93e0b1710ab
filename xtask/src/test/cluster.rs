//! `cargo xtask test cluster`: a cluster of real hosts under load and faults.

use std::path::Path;
use std::process::Command;

use super::rust;
use crate::plugins;
use crate::process::run;

/// Do faults to a cluster of three hosts while clients use it through all of them, and compare what they were told with what
/// the hosts have.
///
/// The hosts are processes with a network of their own, which takes root or user namespaces; without, the faults that cut
/// hosts off from each other are left out, and the result says so. What the hosts had and logged is kept where something
/// went wrong.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Do the faults in turns for about so many seconds. [default: each once]
    #[arg(long, value_name = "N", conflicts_with = "short")]
    seconds: Option<u64>,
    /// Do each fault once and let it last for a moment only.
    #[arg(long)]
    short: bool,
    /// Do this fault only, as `leader-killed`; a name that is none brings the list. Repeatable.
    #[arg(long, value_name = "NAME")]
    fault: Vec<String>,
    /// How to print what came of it.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    output: Output,
}

#[derive(Clone, Copy, clap::ValueEnum)]
enum Output {
    /// A table.
    Text,
    /// One object. Nothing else is on standard output.
    Json,
}

impl Arguments {
    /// The short variant, which `cargo xtask test --all` runs.
    pub(crate) fn short() -> Self {
        Self { seconds: None, short: true, fault: Vec::new(), output: Output::Text }
    }
}

/// Build everything that is needed, and run the faults.
///
/// # Errors
/// If something cannot be built, or the cluster misbehaves.
pub(crate) fn run_cluster(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    plugins::check_and_copy(repository)?;
    rust::build(repository)?;
    run_faults(repository, arguments)
}

/// Run the faults with what is already built.
///
/// # Errors
/// If the cluster misbehaves.
pub(crate) fn run_faults(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    let target = plugins::target_dir(repository);
    let mut faults = Command::new(target.join("debug/cluster-faults"));
    faults.current_dir(repository);
    faults.arg("--folder").arg(target.join("cluster-faults"));
    if let Some(seconds) = arguments.seconds {
        faults.arg("--seconds").arg(seconds.to_string());
    }
    if arguments.short {
        faults.arg("--short");
    }
    for fault in &arguments.fault {
        faults.args(["--fault", fault]);
    }
    if matches!(arguments.output, Output::Json) {
        faults.args(["--output", "json"]);
    }
    run(&mut faults)
}
