//! `cargo xtask demo`: builds the binary, checks the example's logger files, and serves the demo.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use crate::process::{cargo, run};
use crate::profile::Profile;

/// With `--examples`, cargo gives the dependencies the features that the tests use, so the tests reuse them.
const BUILD: &str = "build --package=inquisitor --bins --examples";

/// Turns off what only pays when our crates are edited and tested. No setting of a dependency changes.
const PROFILE: [&str; 3] = [
    "incremental=false",
    "package.inquisitor-decision.opt-level=0",
    "package.inquisitor-statistics.opt-level=0",
];

const CHECK: &str = "check logger-a.csv logger-b.csv logger-c.csv --min 2 --max 8 --unit °C --accuracy 0.5";

/// The exit code of `check` for FALSIFIED. One of the three loggers was too warm.
const FALSIFIED: i32 = 4;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Options for `inquisitor serve`, such as `--http-listen 127.0.0.1:8080`.
    #[arg(allow_hyphen_values = true)]
    options: Vec<String>,
}

pub(crate) fn run_demo(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    let settings = PROFILE.map(|setting| format!("--config=profile.dev.{setting}"));
    run(cargo(repository).args(BUILD.split_whitespace()).args(settings))?;
    let binary = Profile::Dev.binary(repository);
    let cannot_run = || format!("cannot run {}", binary.display());

    println!("\n$ inquisitor {CHECK}");
    let mut check = Command::new(&binary);
    check.current_dir(repository.join("examples/loggers")).args(CHECK.split(' '));
    let status = check.status().with_context(cannot_run)?;
    ensure!(status.code() == Some(FALSIFIED), "`inquisitor check` failed ({status})");

    println!("\n$ inquisitor serve --demo {}", arguments.options.join(" "));
    serve(Command::new(&binary).args(["serve", "--demo"]).args(&arguments.options)).with_context(cannot_run)
}

/// The host replaces this process, so it gets its signals, and the prompt returns only when the host has stopped.
#[cfg(unix)]
fn serve(host: &mut Command) -> anyhow::Result<()> {
    Err(std::os::unix::process::CommandExt::exec(host).into())
}

/// Windows cannot replace a process. It sends Ctrl-C to all processes of the console.
#[cfg(not(unix))]
fn serve(host: &mut Command) -> anyhow::Result<()> {
    run(host)
}
