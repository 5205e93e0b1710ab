//! `cargo xtask demo`: build the binary, and run the examples.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::plugins;
use crate::process::{cargo, run};

/// The examples, from the simplest on.
const EXAMPLES: [&str; 4] = ["hello-world", "silicon-resistivity", "calibrated-balance", "cold-chain"];

/// Leaves out what only pays when our crates are edited and tested. Dependencies are built as usual, so later builds
/// reuse them.
const QUICK_BUILD: [&str; 3] = [
    "profile.dev.debug=false",
    "profile.dev.incremental=false",
    "profile.dev.package.inquisitor-findings.opt-level=0",
];

/// Run them and print their findings.
#[derive(clap::Args)]
pub(crate) struct Arguments {}

pub(crate) fn run_demo(repository: &Path, _: &Arguments) -> anyhow::Result<()> {
    let settings = QUICK_BUILD.iter().flat_map(|setting| ["--config", setting]);
    run(cargo(repository).args(["build", "--package", "inquisitor"]).args(settings))?;
    let inquisitor = plugins::target_dir(repository).join("debug").join("inquisitor");
    for example in EXAMPLES {
        let manifest = Path::new("examples").join(example).join("inquiry.yaml");
        println!("\n$ inquisitor run {}", manifest.display());
        let status = Command::new(&inquisitor)
            .current_dir(repository)
            .args(["run", "--quiet"])
            .arg(&manifest)
            .status()
            .with_context(|| format!("cannot run {}", inquisitor.display()))?;
        ensure!(
            status.success(),
            "the example {example} did not come to the finding that it should ({status})"
        );
    }
    Ok(())
}
