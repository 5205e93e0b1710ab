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
        let folder = if matches!(self, Self::Dev) { "debug" } else { self.name() };
        target_dir(repository).join(folder).join("inquisitor")
    }

    /// Build the binary as `cargo install` does, and return its path.
    pub(crate) fn build(self, repository: &Path) -> anyhow::Result<PathBuf> {
        run(cargo(repository).args(["build", "--locked", "--package=inquisitor", "--profile", self.name()]))?;
        Ok(self.binary(repository))
    }
}
