//! `cargo xtask test arm64`: the examples run on one architecture, and the other one verifies their bundles.
//!
//! Verifying replays every step and recomputes the finding, which must have the same bytes.

use std::path::Path;
use std::process::Command;

use super::rust::{SELECTION, runner};
use crate::dist::{self, Platform};
use crate::parts::part;
use crate::plugins::target_dir;
use crate::process::run;
use crate::profile::Profile;

pub(super) fn run_arm64(repository: &Path, profile: Profile) -> anyhow::Result<()> {
    let release = dist::build(repository, profile, &Platform::CrossArm64)?;
    // Only the binary is unpacked, so that it also has to compile the plugins.
    let folder = tempfile::tempdir_in(target_dir(repository))?;
    run(Command::new("tar")
        .arg("-xzf")
        .arg(release.archive)
        .args(["--strip-components=2", "--wildcards", "*/bin/inquisitor"])
        .current_dir(folder.path()))?;
    let arm64 = folder.path().join("inquisitor");
    let native = Profile::Dev.binary(repository);
    part("examples on arm64", || examples(repository, &arm64, &native))?;
    part("bundles verified on arm64", || examples(repository, &native, &arm64))
}

fn examples(repository: &Path, running: &Path, verifying: &Path) -> anyhow::Result<()> {
    let tests = runner(repository)?;
    let mut command = Command::new(repository.join("tests/deployment/with_qemu.sh"));
    command.arg(tests.get_program()).args(tests.get_args()).args(SELECTION).args(["--", "examples::"]);
    for (name, value) in tests.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    // The examples have their own time limits, which several emulated programs at once exceed.
    command.env("NEXTEST_TEST_THREADS", "1").env("RUST_TEST_THREADS", "1");
    run(command
        .current_dir(repository)
        .env("INQUISITOR_TEST_BINARY", running)
        .env("INQUISITOR_TEST_RELEASE_VERIFIES", "1")
        .env("INQUISITOR_TEST_OPTIMIZED", verifying))
}
