//! `cargo xtask test macos`: checks and lints the binary's code for macOS. Nothing is linked or run.
//!
//! Some dependencies compile C in their build scripts. Zig is the cross compiler for those, and brings the C headers of macOS.

use std::path::Path;
use std::process::Command;

use inquisitor_needs::no_target;

use super::rust::no_clippy;
use crate::parts::part;
use crate::process::{forget_own_package, run};
use crate::zig;

const TARGET: &str = "aarch64-apple-darwin";

/// Why the code for macOS cannot be checked here.
pub(super) fn obstacle(repository: &Path) -> anyhow::Result<Option<String>> {
    Ok(no_target(TARGET).or(no_clippy(repository)?))
}

pub(super) fn run_macos(repository: &Path) -> anyhow::Result<()> {
    part("lints for macOS", || {
        let mut zigbuild = Command::new("cargo-zigbuild");
        forget_own_package(&mut zigbuild);
        zig::provide(repository, &mut zigbuild)?;
        run(zigbuild
            .args(["clippy", "--locked", "--package=inquisitor", "--target", TARGET, "--", "-D", "warnings"])
            .current_dir(repository))
    })
}
