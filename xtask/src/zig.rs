//! Zig, which brings the C headers of macOS and the symbols of every version of glibc. pip installs it into the target folder.

use std::path::Path;
use std::process::Command;

use crate::peers;
use crate::plugins::target_dir;
use crate::process::path_with;

/// Lets a command find Zig and `cargo-zigbuild`.
pub(crate) fn provide(repository: &Path, command: &mut Command) -> anyhow::Result<()> {
    let programs = peers::environment(repository, "python/zig", "tests/zig-requirements.txt")?;
    command.env("PATH", path_with(vec![programs])?);
    for variable in ["CARGO_ZIGBUILD_CACHE_DIR", "ZIG_GLOBAL_CACHE_DIR", "ZIG_LOCAL_CACHE_DIR"] {
        command.env(variable, target_dir(repository).join("zig"));
    }
    Ok(())
}
