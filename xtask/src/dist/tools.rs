//! The Python environment that packs wheels and zip archives.

use std::path::Path;
use std::process::Command;

use crate::peers;

/// A command for the environment's Python. The first call installs the tools into the target folder.
pub(super) fn python(repository: &Path) -> anyhow::Result<Command> {
    let programs = peers::environment(repository, "python/dist", "xtask/src/dist/requirements.txt")?;
    Ok(Command::new(programs.join("python")))
}
