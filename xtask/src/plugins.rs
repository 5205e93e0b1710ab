//! `cargo xtask plugins`: brings every component of this repository up to date.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use inquisitor_component_build::{Error, Python, write_if_changed};
use sha2::{Digest as _, Sha256};

use crate::committed::{GROUPS, built_in};
use crate::files::{copy, files_below, read};

/// Rebuild the committed components whose sources have changed, copy them to the target folder, and build the plugin `python`.
#[derive(Default, clap::Args)]
pub(crate) struct Arguments {
    /// Fail if a committed component is stale, and do not rebuild it.
    #[arg(long)]
    check: bool,
    /// Build a copy of the repository in another folder too, and fail unless it gives the committed bytes.
    #[arg(long)]
    check_reproducible: bool,
    /// Leave out the plugin `python`, which takes a minute and the network the first time.
    #[arg(long)]
    without_python: bool,
}

pub(crate) fn run(repository: &Path, arguments: &Arguments) -> anyhow::Result<()> {
    let target = target_dir(repository);
    if !arguments.check {
        for group in &GROUPS {
            if !group.changes(repository)?.is_empty() {
                group.rebuild(repository, &target)?;
                println!("rebuilt {}/built; commit it, and build the binary again", group.crates);
            }
        }
        note_released(repository)?;
    }
    check_and_copy(repository)?;
    if !arguments.without_python {
        match build_python(repository) {
            Err(error @ Error::NoPython { .. }) if !arguments.check => {
                println!("left out: plugins/python; {error}");
            }
            built => drop(built?),
        }
    }
    if arguments.check_reproducible {
        check_reproducible(repository)?;
    }
    Ok(())
}

/// Add the built-in plugins to the list by which reports and `inquisitor verify` recognise them.
fn note_released(repository: &Path) -> anyhow::Result<()> {
    let file = repository.join("plugins/released.txt");
    let mut list = String::from_utf8(read(&file)?)?;
    for component in built_in(repository)? {
        let (digest, name) =
            (hex::encode(Sha256::digest(read(&component)?)), component.file_stem().unwrap_or_default());
        if !list.contains(&digest) {
            list += &format!("{digest} {} {}\n", name.display(), env!("CARGO_PKG_VERSION"));
        }
    }
    Ok(write_if_changed(&file, list.as_bytes()).map(drop)?)
}

/// Fail if a committed component is stale. Otherwise copy the components to the target folder, for tests and the image.
pub(crate) fn check_and_copy(repository: &Path) -> anyhow::Result<()> {
    for group in &GROUPS {
        let changes = group.changes(repository)?;
        ensure!(
            changes.is_empty(),
            "the components in {}/built are stale, because these have changed: {}\n\
             Run `cargo xtask plugins --without-python`, and commit the result.",
            group.crates,
            changes.join(", ")
        );
        let copies = target_dir(repository).join(group.copies);
        for file in group.components(repository)? {
            copy(&file, &copies.join(file.file_name().unwrap_or_default()))?;
        }
    }
    Ok(())
}

/// Build the plugin `python`, unless it is current. Returns its file.
pub(crate) fn build_python(repository: &Path) -> Result<PathBuf, Error> {
    let target = target_dir(repository);
    let file = target.join("plugins/python.wasm");
    Python::prepare(&target)?.build(&repository.join("plugins/python"), &file)?;
    Ok(file)
}

/// Cargo's target folder: CARGO_TARGET_DIR, or `target` in the repository.
pub(crate) fn target_dir(repository: &Path) -> PathBuf {
    std::env::var_os("CARGO_TARGET_DIR")
        .map_or_else(|| repository.join("target"), |path| repository.join(path))
}

/// Build a copy of the repository in another folder, and compare its components with the committed ones.
pub(crate) fn check_reproducible(repository: &Path) -> anyhow::Result<()> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let elsewhere = folder.path().join("somewhere/else");
    let mut files =
        ["Cargo.toml", "Cargo.lock", "rust-toolchain.toml"].map(|name| repository.join(name)).to_vec();
    for part in ["wit", "sdk", "plugins", "host", "tests", "xtask"] {
        files.extend(files_below(&repository.join(part))?);
    }
    for file in files {
        copy(&file, &elsewhere.join(file.strip_prefix(repository)?))?;
    }
    let mut differing = Vec::new();
    for group in &GROUPS {
        for (committed, bytes) in group.build(&elsewhere, &folder.path().join("target"))? {
            if read(&committed)? != bytes {
                let name = committed.strip_prefix(&elsewhere)?;
                let kept = target_dir(repository).join("differing").join(name);
                write_if_changed(&kept, &bytes)?;
                differing.push(format!("{} (the other is {})", name.display(), kept.display()));
            }
        }
    }
    ensure!(
        differing.is_empty(),
        "these differ when they are built in another folder: {}",
        differing.join(", ")
    );
    println!("a build in another folder gives the committed components");
    Ok(())
}
