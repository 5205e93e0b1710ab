//! Builds, lints and runs the Rust tests.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::members;
use crate::committed::DRIVERS;
use crate::plugins;
use crate::process::{cargo, output, run, succeeds};

/// Everything that is tested. Cargo merges the features of the selected packages, so most other selections would rebuild
/// the dependencies.
pub(super) const SELECTION: [&str; 4] = ["--workspace", "--lib", "--bins", "--tests"];

/// Build and lint everything that is tested.
///
/// # Errors
/// If something does not compile, or a lint fails.
pub(crate) fn build(repository: &Path) -> anyhow::Result<()> {
    run(linted(repository, &["build"])?.args(SELECTION))
}

/// Check the format of the drivers, lint them and run their native tests. They are a workspace of their own.
/// `with_peers` adds the tests against other implementations, which take minutes to build.
pub(super) fn test_drivers(repository: &Path, with_peers: bool) -> anyhow::Result<()> {
    let workspace = ["--manifest-path", DRIVERS.workspace];
    run(cargo(repository).args(["fmt", "--all", "--check"]).args(workspace))?;
    let mut tests = linted(repository, &["test", "--quiet", "--locked"])?;
    if with_peers {
        tests.arg("--all-features");
    }
    run(tests.args(workspace).arg("--target-dir").arg(plugins::target_dir(repository).join("drivers-native")))
}

/// Run the tests of all crates. With `is_complete`, a test fails where it would skip itself for lack of a program.
pub(super) fn tests(repository: &Path, is_complete: bool, options: &[&str]) -> anyhow::Result<()> {
    let required = is_complete.then_some(("INQUISITOR_REQUIRE_PEERS", "1"));
    run(runner(repository)?.args(SELECTION).arg("--").args(options).envs(required))
}

/// Run the examples in comments. Cargo would read every library again to look for some, so only those with one are selected.
pub(super) fn documentation_tests(repository: &Path) -> anyhow::Result<()> {
    let members = members::all(repository)?;
    let mut chosen = Vec::new();
    for member in &members {
        let source = member.source()?;
        let is_fence =
            |line: &str| ["/// ```", "//! ```"].iter().any(|fence| line.trim_start().starts_with(fence));
        chosen.extend(source.lines().any(is_fence).then_some(member));
    }
    run(linted(repository, &["test"])?.args(["--quiet", "--doc"]).args(members::selection(&chosen)))
}

/// A command that runs tests, with nextest if it is installed. `cargo test` runs only one executable at a time. Both take
/// the same arguments.
pub(super) fn runner(repository: &Path) -> anyhow::Result<Command> {
    let has_nextest = succeeds(cargo(repository).args(["nextest", "--version"]));
    let mut runner = linted(repository, if has_nextest { &["nextest", "run"] } else { &["test"] })?;
    runner.arg("--no-fail-fast");
    Ok(runner)
}

/// Run one test of either tier, and show what it prints.
pub(crate) fn shown(repository: &Path, test: &str) -> anyhow::Result<Command> {
    let mut cargo = linted(repository, &["test"])?;
    cargo.arg("--quiet").args(SELECTION).args(["--", "--include-ignored", "--nocapture", test]);
    Ok(cargo)
}

/// A cargo command that also lints this repository's crates while compiling them, if clippy is installed. `cargo clippy` would
/// check all dependencies once more, and leave nothing that can be run.
pub(super) fn linted(repository: &Path, command: &[&str]) -> anyhow::Result<Command> {
    let mut cargo = cargo(repository);
    cargo.args(command);
    if let Some(driver) = clippy_driver(repository)? {
        // Set as an option, not in the environment: a cargo that a test starts must not inherit it.
        cargo.arg("--config").arg(format!("build.rustc-workspace-wrapper='{}'", driver.display()));
        // `cargo clippy` passes its arguments to the driver in this form.
        cargo.env("CLIPPY_ARGS", "-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__");
    }
    Ok(cargo)
}

pub(super) fn no_clippy(repository: &Path) -> anyhow::Result<Option<String>> {
    Ok(clippy_driver(repository)?.is_none().then(|| "clippy is missing".to_owned()))
}

/// The linter as a compiler; `None` if clippy is not installed.
fn clippy_driver(repository: &Path) -> anyhow::Result<Option<PathBuf>> {
    let sysroot = output(Command::new("rustc").args(["--print", "sysroot"]).current_dir(repository))?;
    Ok(Some(Path::new(sysroot.trim()).join("bin/clippy-driver")).filter(|driver| driver.is_file()))
}
