//! Packs an installation as the kind of archive that its system can open.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::platform::Platform;
use super::tools::python;
use crate::process::run;

/// Write an archive of the folder `prefix` into the folder `dist`, and return its path.
pub(super) fn build(
    repository: &Path,
    platform: &Platform,
    prefix: &Path,
    dist: &Path,
) -> anyhow::Result<PathBuf> {
    let name = prefix.file_name().unwrap_or_default();
    if platform.is_windows() {
        let archive = dist.join(name).with_added_extension("zip");
        run(python(repository)?.args(["-m", "zipfile", "--create"]).arg(&archive).arg(prefix))?;
        return Ok(archive);
    }

    let archive = dist.join(name).with_added_extension("tar.gz");
    let mut tar = Command::new("tar");
    // Without an owner, root would unpack files that belong to the user id of whoever built the archive.
    if platform.is_macos() {
        tar.args(["--uid=0", "--gid=0"]);
    } else {
        tar.args(["--owner=0", "--group=0"]);
    }
    run(tar.arg("-czf").arg(&archive).arg("-C").arg(prefix.join("..")).arg(name))?;
    Ok(archive)
}
