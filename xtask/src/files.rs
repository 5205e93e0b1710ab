//! Reads, lists and copies files, with the path in every error.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use inquisitor_component_build::write_if_changed;

pub(crate) fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))
}

/// A relative path with `/` between its parts, as it is written on every system.
pub(crate) fn slashed(path: &Path) -> String {
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

/// Copy the contents of a file, and create the folder of the copy.
pub(crate) fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    write_if_changed(to, &read(from)?)?;
    Ok(())
}

/// The entries of a folder, sorted, without hidden ones. Empty if the folder does not exist.
pub(crate) fn entries(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let mut paths = Vec::new();
    for entry in folder.read_dir().with_context(|| format!("cannot list {}", folder.display()))? {
        let entry = entry?;
        if !entry.file_name().as_encoded_bytes().starts_with(b".") {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

/// The files in a folder and its subfolders, sorted, without hidden ones and cargo's target folders.
pub(crate) fn files_below(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for path in entries(folder)? {
        if !path.is_dir() {
            files.push(path);
        } else if !path.ends_with("target") {
            files.extend(files_below(&path)?);
        }
    }
    Ok(files)
}
