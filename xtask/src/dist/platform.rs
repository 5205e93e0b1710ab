//! Builds the binary for this machine's platform, or with a cross-compiler for arm64 or Windows.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::bail;
use inquisitor_needs::no_target;

use super::glibc;
use crate::peers::{self, Program};
use crate::plugins::target_dir;
use crate::process::{cargo, output, run};
use crate::profile::Profile;

const ARM64: &str = "aarch64-unknown-linux-gnu";
const WINDOWS: &str = "x86_64-pc-windows-gnu";

/// The major version of the oldest macOS that the binary is built for. It is the first one for arm64.
pub(super) const OLDEST_MACOS: u32 = 11;

/// The folder in which Debian's cross-compiler has the C library.
const ARM64_LIBRARIES: &str = "/usr/aarch64-linux-gnu";

pub(crate) enum Platform {
    /// This machine's platform, with its target tuple.
    Native(String),
    /// Linux on arm64, on a machine of another architecture.
    CrossArm64,
    /// Windows on x86-64, built on Linux with MinGW.
    CrossWindows,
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
        let (platform, obstacle) = match tuple {
            ARM64 => (Self::CrossArm64, Self::no_cross_arm64()),
            WINDOWS => (Self::CrossWindows, Self::no_cross_windows()),
            _ => bail!("this machine can build for {native}, {ARM64} and {WINDOWS}, but not for {tuple}"),
        };
        if let Some(obstacle) = obstacle {
            bail!("cannot build for {tuple}: {obstacle}");
        }
        Ok(platform)
    }

    /// Why this machine cannot build for arm64 with a cross-compiler.
    pub(crate) fn no_cross_arm64() -> Option<String> {
        no_cross_compiler(ARM64, &[&peers::ARM64_GCC, &peers::ARM64_QEMU])
    }

    /// Why this machine cannot build for Windows with a cross-compiler.
    pub(crate) fn no_cross_windows() -> Option<String> {
        no_cross_compiler(WINDOWS, &[&peers::MINGW])
    }

    pub(crate) fn tuple(&self) -> &str {
        match self {
            Self::Native(tuple) => tuple,
            Self::CrossArm64 => ARM64,
            Self::CrossWindows => WINDOWS,
        }
    }

    pub(super) fn is_windows(&self) -> bool {
        self.tuple().contains("-windows-")
    }

    pub(super) fn is_macos(&self) -> bool {
        self.tuple().ends_with("-apple-darwin")
    }

    /// The architecture, if the platform is Linux with glibc on x86-64 or arm64.
    pub(super) fn linux_architecture(&self) -> Option<&str> {
        self.tuple().strip_suffix("-unknown-linux-gnu").filter(|name| ["x86_64", "aarch64"].contains(name))
    }

    pub(super) fn binary_name(&self) -> &'static str {
        if self.is_windows() { "inquisitor.exe" } else { "inquisitor" }
    }

    /// Build the binary, and return its path.
    pub(super) fn build(&self, repository: &Path, profile: Profile) -> anyhow::Result<PathBuf> {
        let mut build = cargo(repository);
        build.args([
            "rustc",
            "--locked",
            "--package=inquisitor",
            "--bin=inquisitor",
            "--profile",
            profile.name(),
        ]);
        let mut folder = target_dir(repository);
        if !matches!(self, Self::Native(_)) {
            build.args(["--target", self.tuple()]);
            folder.push(self.tuple());
        }
        if let Self::CrossArm64 = self {
            build.env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", peers::ARM64_GCC.name);
        }
        if self.is_macos() {
            // The wheel's tag promises this version, for the code in C too.
            build.env("MACOSX_DEPLOYMENT_TARGET", format!("{OLDEST_MACOS}.0"));
        }
        if let Some(architecture) = self.linux_architecture() {
            glibc::link_against_oldest(repository, architecture, &mut build)?;
        }
        run(&mut build)?;
        let binary = profile.binary_in(&folder).with_file_name(self.binary_name());
        if self.linux_architecture().is_some() {
            glibc::check(&binary)?;
        }
        Ok(binary)
    }

    /// A command that runs a binary of this machine's platform, or one for arm64 under qemu.
    pub(super) fn command(&self, binary: &Path) -> Command {
        if let Self::CrossArm64 = self {
            let mut qemu = Command::new(peers::ARM64_QEMU.name);
            qemu.args(["-L", ARM64_LIBRARIES]).arg(binary);
            return qemu;
        }
        Command::new(binary)
    }
}

fn no_cross_compiler(tuple: &str, programs: &[&Program]) -> Option<String> {
    no_target(tuple).or_else(|| programs.iter().find_map(|program| program.obstacle()))
}

fn rustc(repository: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    Ok(output(Command::new("rustc").args(arguments).current_dir(repository))?.trim().to_owned())
}
