//! Packs an installation and the files of `deployments/debian` as a Debian package.

use std::path::Path;
use std::process::Command;

use super::{Platform, glibc};
use crate::files::{copy, read};
use crate::process::{run, succeeds};

/// The script that writes a backup and deletes old ones. The chart's CronJob runs it too.
const BACKUP_SCRIPT: &str = "deployments/kubernetes/helm/inquisitor/files/scripts/backup.sh";

/// Debian's name for a platform, if this machine can build a package for it.
pub(super) fn architecture(platform: &Platform) -> Option<&'static str> {
    if !succeeds(Command::new("dpkg-deb").arg("--version")) {
        return None;
    }
    match platform.tuple() {
        "x86_64-unknown-linux-gnu" => Some("amd64"),
        "aarch64-unknown-linux-gnu" => Some("arm64"),
        _ => None,
    }
}

/// Write the package to `file`. The folder `prefix` is moved into the package, where it becomes `/usr`.
pub(super) fn build(repository: &Path, prefix: &Path, architecture: &str, file: &Path) -> anyhow::Result<()> {
    let root = prefix.with_file_name("package");
    run(Command::new("cp").arg("-R").arg(repository.join("deployments/debian")).arg(&root))?;
    let usr = root.join("usr");
    std::fs::rename(prefix, &usr)?;
    copy(&repository.join(BACKUP_SCRIPT), &usr.join("lib/inquisitor/backup.sh"))?;
    // Debian has its own names for these two.
    std::fs::rename(usr.join("share/doc/inquisitor/LICENSE"), usr.join("share/doc/inquisitor/copyright"))?;
    std::fs::rename(usr.join("share/zsh/site-functions"), usr.join("share/zsh/vendor-completions"))?;

    let control = root.join("DEBIAN/control");
    let filled = String::from_utf8(read(&control)?)?
        // A tilde sorts a release candidate before its release.
        .replace("@VERSION@", &env!("CARGO_PKG_VERSION").replace('-', "~"))
        .replace("@ARCHITECTURE@", architecture)
        .replace("@LIBC@", &format!("2.{}", glibc::OLDEST));
    std::fs::write(&control, filled)?;

    run(Command::new("chmod").args(["-R", "u=rwX,go=rX"]).arg(&root))?;
    // xz would take minutes to pack, and is slow to unpack on a small computer.
    run(Command::new("dpkg-deb")
        .args(["--root-owner-group", "-Zgzip", "-z6", "--build"])
        .arg(&root)
        .arg(file))
}
