//! Expands the folders among the arguments of a check into lists of files.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};
use inquisitor_check::is_lock_file;
use inquisitor_report::printable;

use crate::earlier_file::is_moved_aside;

/// The maximum number of files in one check. A larger number probably means that the user named the wrong
/// folder.
const MAX_FILES: usize = 10_000;

/// Returns these paths, with each folder replaced by the files in it and in its subfolders. Hidden files,
/// lock files and results that were moved aside are left out.
pub(super) fn expand(paths: &[PathBuf]) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for path in paths {
        if !path.exists() && path.to_string_lossy().contains(['*', '?']) {
            bail!("no file matches {}", shown(path));
        }
        let before = files.len();
        add(path, &mut Vec::new(), &mut files)?;
        if files.len() == before {
            bail!("the folder {} has no files", shown(path));
        }
    }
    // A shell's `*` names these files too.
    if !files.iter().all(|file| is_moved_aside(file)) {
        files.retain(|file| !is_moved_aside(file));
    }
    Ok(files)
}

/// Adds the file at `path`, or all files below it. `above` holds the ancestors of `path`, so that a symbolic
/// link to one of them does not cause endless recursion.
fn add(path: &Path, above: &mut Vec<PathBuf>, files: &mut Vec<PathBuf>) -> anyhow::Result<()> {
    if !path.is_dir() {
        files.push(path.to_owned());
        anyhow::ensure!(
            files.len() <= MAX_FILES,
            "one check takes at most {MAX_FILES} files; name a smaller folder"
        );
        return Ok(());
    }
    let unreadable = || format!("cannot read the folder {}", shown(path));
    let real = path.canonicalize().with_context(unreadable)?;
    if above.contains(&real) {
        return Ok(());
    }
    let entries = path.read_dir().with_context(unreadable)?.map(|entry| Ok(entry?.file_name()));
    let mut names = entries.collect::<std::io::Result<Vec<_>>>().with_context(unreadable)?;
    names.retain(|name| {
        let name = name.to_string_lossy();
        !name.starts_with('.') && !is_lock_file(&name)
    });
    names.sort();
    above.push(real);
    names.iter().try_for_each(|name| add(&path.join(name), above, files))?;
    above.pop();
    Ok(())
}

fn shown(path: &Path) -> String {
    printable(&path.to_string_lossy()).into_owned()
}
