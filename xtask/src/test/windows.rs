//! `cargo xtask test windows`: builds the binary for Windows, and tests it under Wine.

use std::path::Path;

use inquisitor_needs::Need;

use super::left_out::LeftOut;
use super::needs;
use super::rust::{SELECTION, linted, runner};
use crate::dist::Platform;
use crate::parts::part;
use crate::peers;
use crate::plugins::target_dir;
use crate::process::run;
use crate::profile::Profile;

/// Why the binary for Windows cannot be built or run here.
pub(super) fn obstacle() -> Option<String> {
    Platform::no_cross_windows().or_else(|| peers::WINE.obstacle())
}

/// Build the binary, and run the tests that declare it as a need.
pub(super) fn run_windows(repository: &Path, profile: Profile, left_out: &LeftOut) -> anyhow::Result<()> {
    let target = Platform::CrossWindows.tuple();
    part("build and lints for Windows", || {
        run(linted(repository, &profile.build_arguments())?.args(["--target", target]))
    })?;
    let binary = profile.binary_in(&target_dir(repository).join(target)).with_extension("exe");

    let mut tests = needs::all_tests(repository)?;
    tests.retain(|test| test.needs.contains(&Need::WindowsBinary));
    anyhow::ensure!(!tests.is_empty(), "no test declares `Need::WindowsBinary`");
    for test in &mut tests {
        test.needs.retain(|need| *need != Need::WindowsBinary);
    }
    part("Windows under Wine", || {
        run(runner(repository)?
            .args(SELECTION)
            .args(["--", "--include-ignored"])
            .args(needs::skip_options(&tests, left_out)?)
            .args(tests.iter().map(|test| &test.path))
            .env("INQUISITOR_WINDOWS_BINARY", binary))
    })
}
