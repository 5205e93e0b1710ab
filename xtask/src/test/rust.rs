//! Builds, lints and runs the Rust tests.

use std::path::{Path, PathBuf};
use std::process::Command;

use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::needs::{self, Tier};
use super::{junit, members};
use crate::committed::DRIVERS;
use crate::parts::{self, TestTimes};
use crate::plugins;
use crate::process::{cargo, output, run, succeeds};

/// Everything that is tested. Cargo merges the features of the selected packages, so most other selections would rebuild
/// the dependencies. With `--lib` or `--bins`, cargo would also build the tests of targets that say `test = false`.
pub(super) const SELECTION: [&str; 2] = ["--workspace", "--tests"];

const NO_TIMES: &str = "`cargo test` gives no times of single tests";

/// Selects tests by parts of their names, as both test runners do.
#[derive(Debug, Default)]
pub(super) struct Filter {
    /// `None` selects all tests that are not skipped.
    pub(super) name: Option<&'static str>,
    pub(super) skipped: Vec<&'static str>,
}

impl Filter {
    pub(super) fn named(name: &'static str) -> Self {
        Self { name: Some(name), skipped: Vec::new() }
    }

    pub(super) fn matches(&self, path: &str) -> bool {
        self.name.is_none_or(|name| path.contains(name))
            && !self.skipped.iter().any(|name| path.contains(name))
    }

    fn options(&self) -> Vec<String> {
        let mut options = Vec::from_iter(self.name.map(str::to_owned));
        for name in &self.skipped {
            options.extend(["--skip", name].map(str::to_owned));
        }
        options
    }
}

/// Build and lint the binary and everything that is tested.
///
/// # Errors
/// If something does not compile, or a lint fails.
pub(crate) fn build(repository: &Path) -> anyhow::Result<()> {
    run(linted(repository, &["build"])?.args(SELECTION).args(["--bin", members::BINARY]))
}

/// Lint the drivers and run their native tests. They are a workspace of their own.
/// `with_peers` adds the tests against other implementations, which take minutes to build.
pub(super) fn test_drivers(repository: &Path, with_peers: bool) -> anyhow::Result<()> {
    let workspace = ["--manifest-path", DRIVERS.workspace];
    let mut tests = linted(repository, &["test", "--quiet", "--locked"])?;
    if with_peers {
        tests.arg("--all-features");
    }
    parts::note_tests(TestTimes::Unknown(NO_TIMES));
    run(tests.args(workspace).arg("--target-dir").arg(plugins::target_dir(repository).join("drivers-native")))
}

/// The options of the test runner that select those tests of a tier that match the filter, and that this machine can run.
pub(super) fn tier_options(
    repository: &Path,
    tier: Tier,
    filter: &Filter,
    left_out: &LeftOut,
) -> anyhow::Result<Vec<String>> {
    let mut options = filter.options();
    if tier == Tier::Slow {
        options.push("--ignored".to_owned());
    }
    let mut tests = Vec::new();
    for test in needs::all_tests(repository)? {
        if test.needs.contains(&Need::WindowsBinary) {
            // The part for Windows runs this test, or is named as left out.
            options.extend(test.skip_option());
        } else if (test.tier == tier && filter.matches(&test.path)) || test.tier == Tier::ChildProcess {
            tests.push(test);
        }
    }
    options.extend(needs::skip_options(&tests, left_out)?);
    Ok(options)
}

/// Run the tests of all crates, with the options from [`tier_options`]. `seed_share`, such as `2/5`, selects a share of
/// the seeds of simulations.
pub(super) fn tests(repository: &Path, options: &[String], seed_share: Option<&str>) -> anyhow::Result<()> {
    let mut runner = runner(repository)?;
    runner.args(SELECTION);
    if let Some(share) = seed_share {
        runner.env("INQUISITOR_SEED_SHARE", share);
    }
    if has_nextest(repository) {
        // This machine may lack the needs of all selected tests. The summary names them.
        junit::run_nextest(runner.arg("--no-tests=warn"), options)
    } else {
        parts::note_tests(TestTimes::Unknown(
            "`cargo test` gives no times of single tests; install nextest to get them",
        ));
        run(runner.arg("--").args(options))
    }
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
    parts::note_tests(TestTimes::Unknown(NO_TIMES));
    run(linted(repository, &["test"])?.args(["--quiet", "--doc"]).args(members::selection(&chosen)))
}

/// A command that runs tests, with nextest if it is installed. `cargo test` runs only one executable at a time. Both take
/// the same arguments.
pub(super) fn runner(repository: &Path) -> anyhow::Result<Command> {
    let mut runner =
        linted(repository, if has_nextest(repository) { &["nextest", "run"] } else { &["test"] })?;
    runner.arg("--no-fail-fast");
    Ok(runner)
}

fn has_nextest(repository: &Path) -> bool {
    succeeds(cargo(repository).args(["nextest", "--version"]))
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
    let driver =
        Path::new(sysroot.trim()).join("bin/clippy-driver").with_extension(std::env::consts::EXE_EXTENSION);
    Ok(if driver.is_file() { Some(driver) } else { None })
}
