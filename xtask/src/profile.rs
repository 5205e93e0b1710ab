//! The cargo profiles in which the binary is built.

use std::path::{Path, PathBuf};

use crate::plugins::target_dir;
use crate::process::{cargo, run};

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The cargo profile of the binary.
    #[arg(long, value_enum, default_value_t = Profile::Release)]
    pub(crate) profile: Profile,
}

#[derive(Clone, Copy, clap::ValueEnum)]
pub(crate) enum Profile {
    /// Optimized, as users get it.
    Release,
    /// Optimized, and fast to build again after an edit.
    Quick,
    /// Not optimized, as the tests use it.
    Dev,
}

impl Profile {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Release => "release",
            Self::Quick => "quick",
            Self::Dev => "dev",
        }
    }

    /// The path of the binary.
    pub(crate) fn binary(self, repository: &Path) -> PathBuf {
        self.binary_in(&target_dir(repository))
    }

    /// The path of the binary in cargo's folder for one platform.
    pub(crate) fn binary_in(self, platform: &Path) -> PathBuf {
        let folder = if matches!(self, Self::Dev) { "debug" } else { self.name() };
        platform.join(folder).join("inquisitor").with_extension(std::env::consts::EXE_EXTENSION)
    }

    /// The arguments with which cargo builds the binary.
    pub(crate) fn build_arguments(self) -> [&'static str; 5] {
        ["build", "--locked", "--package=inquisitor", "--profile", self.name()]
    }

    /// Build the binary as `cargo install` does, and return its path.
    pub(crate) fn build(self, repository: &Path) -> anyhow::Result<PathBuf> {
        run(cargo(repository).args(self.build_arguments()))?;
        Ok(self.binary(repository))
    }
}
