//! Builds and runs the binary of this machine's platform, or that of arm64 with a cross-compiler and qemu.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{bail, ensure};

use crate::peers::{self, Program};
use crate::plugins::target_dir;
use crate::process::{cargo, output, run};
use crate::profile::Profile;

const ARM64: &str = "aarch64-unknown-linux-gnu";

/// The folder in which Debian's cross-compiler has the C library.
const ARM64_LIBRARIES: &str = "/usr/aarch64-linux-gnu";

pub(crate) enum Platform {
    /// This machine's platform, with its target tuple.
    Native(String),
    /// Linux on arm64, on a machine of another architecture.
    CrossArm64,
}

impl Platform {
    /// The platform with this target tuple, or this machine's.
    ///
    /// # Errors
    /// If this machine cannot build for the platform. The message says what is missing.
    pub(crate) fn new(repository: &Path, tuple: Option<&str>) -> anyhow::Result<Self> {
        let native = rustc(repository, &["--print", "host-tuple"])?;
        let Some(tuple) = tuple.filter(|tuple| *tuple != native) else {
            return Ok(Self::Native(native));
        };
        ensure!(tuple == ARM64, "this machine can build for {native} and {ARM64}, but not for {tuple}");
        if let Some(obstacle) = Self::no_cross_arm64(repository)? {
            bail!("cannot build for {ARM64}: {obstacle}");
        }
        Ok(Self::CrossArm64)
    }

    /// Why this machine cannot build for arm64 with a cross-compiler.
    pub(crate) fn no_cross_arm64(repository: &Path) -> anyhow::Result<Option<String>> {
        if !Path::new(&rustc(repository, &["--print", "target-libdir", "--target", ARM64])?).is_dir() {
            return Ok(Some(format!("it needs `rustup target add {ARM64}`")));
        }
        Ok([&peers::ARM64_GCC, &peers::ARM64_QEMU].into_iter().find_map(Program::obstacle))
    }

    pub(super) fn tuple(&self) -> &str {
        match self {
            Self::Native(tuple) => tuple,
            Self::CrossArm64 => ARM64,
        }
    }

    /// Build the binary, and return its path.
    pub(super) fn build(&self, repository: &Path, profile: Profile) -> anyhow::Result<PathBuf> {
        if let Self::Native(_) = self {
            return profile.build(repository);
        }
        run(cargo(repository)
            .args(profile.build_arguments())
            .args(["--target", ARM64])
            .env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", peers::ARM64_GCC.name))?;
        Ok(profile.binary_in(&target_dir(repository).join(ARM64)))
    }

    /// A command that runs a binary of this platform.
    pub(super) fn command(&self, binary: &Path) -> Command {
        if let Self::Native(_) = self {
            return Command::new(binary);
        }
        let mut qemu = Command::new(peers::ARM64_QEMU.name);
        qemu.args(["-L", ARM64_LIBRARIES]).arg(binary);
        qemu
    }
}

fn rustc(repository: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    Ok(output(Command::new("rustc").args(arguments).current_dir(repository))?.trim().to_owned())
}
