//! Runs other programs. Their output goes to the terminal or the log of the current part, and their failure becomes an error.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};

use crate::parts;

/// A command for the same cargo that started this program.
pub(crate) fn cargo(repository: &Path) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(repository);
    forget_own_package(&mut command);
    command
}

/// `cargo run` sets variables about this package. Some build scripts depend on them, and would rebuild half of the
/// dependencies whenever `cargo xtask` and plain cargo alternate.
pub(crate) fn forget_own_package(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|own| name.to_string_lossy().starts_with(own)) {
            command.env_remove(name);
        }
    }
}

/// The value of `PATH` with these folders in front.
pub(crate) fn path_with(mut folders: Vec<PathBuf>) -> anyhow::Result<OsString> {
    folders.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()));
    Ok(std::env::join_paths(folders)?)
}

/// Run a program to its end.
///
/// # Errors
/// If it cannot be started or fails.
pub(crate) fn run(command: &mut Command) -> anyhow::Result<()> {
    let shown = shown(command);
    if let Some(log) = parts::log()? {
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
    }
    let status = command.status().with_context(|| format!("cannot run `{shown}`"))?;
    ensure!(status.success(), "`{shown}` failed ({status})");
    Ok(())
}

/// Run a program to its end, and return its standard output.
///
/// # Errors
/// If it cannot be started or fails.
pub(crate) fn output(command: &mut Command) -> anyhow::Result<String> {
    let shown = shown(command);
    let errors = parts::log()?.map_or_else(Stdio::inherit, Stdio::from);
    let ended = command.stderr(errors).output().with_context(|| format!("cannot run `{shown}`"))?;
    let said = String::from_utf8_lossy(&ended.stdout).into_owned();
    ensure!(ended.status.success(), "`{shown}` failed ({})\n{said}", ended.status);
    Ok(said)
}

/// Whether a program runs and succeeds. Its output is discarded.
pub(crate) fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|ended| ended.status.success())
}

fn shown(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    words.map(OsStr::to_string_lossy).collect::<Vec<_>>().join(" ")
}
