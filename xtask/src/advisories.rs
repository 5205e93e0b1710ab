//! `cargo xtask advisories`: looks for security advisories against the dependencies of everything that is shipped.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;

use crate::committed::DRIVERS;
use crate::plugins;
use crate::process::{cargo, run, succeeds};

/// The workspaces whose code users get. The other two lockfiles belong to test components and fuzzers.
pub(crate) const SHIPPED_WORKSPACES: [&str; 2] = ["Cargo.toml", DRIVERS.workspace];

const CARGO_DENY: &str = "cargo-deny";

/// Check all workspaces, even after one has failed.
pub(crate) fn check(repository: &Path) -> anyhow::Result<()> {
    let mut failed = Vec::new();
    for workspace in SHIPPED_WORKSPACES {
        if let Err(error) = run(cargo_deny(repository, workspace)?.args(["check", "advisories"])) {
            failed.push(format!("{error:#}"));
        }
    }
    ensure!(failed.is_empty(), "{}", failed.join("\n"));
    Ok(())
}

/// A command of cargo-deny for the workspace with this Cargo.toml.
pub(crate) fn cargo_deny(repository: &Path, workspace: &str) -> anyhow::Result<Command> {
    let mut command = Command::new(program(repository)?);
    command.current_dir(repository).args(["--locked", "--manifest-path", workspace]);
    Ok(command)
}

/// The cargo-deny on the path, else the one in the target folder, which is installed if needed.
fn program(repository: &Path) -> anyhow::Result<PathBuf> {
    if succeeds(Command::new(CARGO_DENY).arg("--version")) {
        return Ok(PathBuf::from(CARGO_DENY));
    }
    let tools = plugins::target_dir(repository).join("tools");
    let program = tools.join("bin").join(CARGO_DENY);
    if !program.is_file() {
        let mut install = cargo(repository);
        install.args(["install", "--locked", "--quiet", CARGO_DENY, "--root"]).arg(&tools);
        // Without optimization: it runs for two seconds, and optimizing would take minutes.
        install.args(["--profile", "dev"]);
        run(&mut install)?;
    }
    Ok(program)
}
