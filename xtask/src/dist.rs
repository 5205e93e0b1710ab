//! `cargo xtask dist`: builds the release archive.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use inquisitor_component_build::write_if_changed;
use sha2::{Digest, Sha256};

use crate::files::{copy, read};
use crate::plugins;
use crate::process::{output, run};
use crate::profile::{Arguments, Profile};

/// The shells, and where each looks for completions below an installation prefix.
pub(crate) const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "share/bash-completion/completions/inquisitor"),
    ("zsh", "share/zsh/site-functions/_inquisitor"),
    ("fish", "share/fish/vendor_completions.d/inquisitor.fish"),
];

pub(crate) fn run_dist(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    println!("{}", build(repository, arguments.profile)?.display());
    Ok(())
}

/// Build the archive and its checksum in the target folder, and return the archive's path. It holds one folder, which is laid
/// out as an installation prefix such as `/usr/local`.
pub(crate) fn build(repository: &Path, profile: Profile) -> anyhow::Result<PathBuf> {
    plugins::check_and_copy(repository)?;
    let python = plugins::build_python(repository)?;
    let built = profile.build(repository)?;

    let target = plugins::target_dir(repository);
    let platform = output(Command::new("rustc").args(["--print", "host-tuple"]).current_dir(repository))?;
    let name = format!("inquisitor-{}-{}", env!("CARGO_PKG_VERSION"), platform.trim());
    let staging = tempfile::tempdir_in(&target).context("cannot make a temporary folder")?;
    let prefix = staging.path().join(&name);

    std::fs::create_dir_all(prefix.join("bin"))?;
    std::fs::copy(&built, prefix.join("bin/inquisitor"))
        .with_context(|| format!("cannot copy {}", built.display()))?;
    copy(&python, &prefix.join("lib/inquisitor/plugins/python.wasm"))?;
    copy(&repository.join("LICENSE"), &prefix.join("share/doc/inquisitor/LICENSE"))?;
    run(Command::new(&built).arg("man").arg(prefix.join("share/man/man1")))?;
    for (shell, file) in COMPLETIONS {
        write_if_changed(
            &prefix.join(file),
            output(Command::new(&built).args(["completions", shell]))?.as_bytes(),
        )?;
    }

    let file = format!("{name}.tar.gz");
    let archive = target.join("dist").join(&file);
    std::fs::create_dir_all(target.join("dist"))?;
    // Without an owner, root would unpack files that belong to the user id of whoever built the archive.
    run(Command::new("tar")
        .args(["--owner=0", "--group=0", "-czf"])
        .arg(&archive)
        .arg("-C")
        .arg(staging.path())
        .arg(&name))?;
    let checksum = format!("{}  {file}\n", hex::encode(Sha256::digest(read(&archive)?)));
    write_if_changed(&archive.with_added_extension("sha256"), checksum.as_bytes())?;
    Ok(archive)
}
