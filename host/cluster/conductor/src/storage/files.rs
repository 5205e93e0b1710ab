//! Small operations on files that several stores need.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use inquisitor_os::file::{persist, sync_dir};
use inquisitor_os::private;

/// Turns a "not found" error into `None`.
pub(crate) fn none_if_missing<T>(done: io::Result<T>) -> io::Result<Option<T>> {
    match done {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        done => done.map(Some),
    }
}

pub(crate) fn open_or_create(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).create(true).truncate(false).open(path)
}

/// Replaces a file in one durable step. Only its owner can read the new file.
pub(crate) fn replace(path: &Path, mut content: impl Read) -> io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    let mut draft = private::draft_in(folder)?;
    io::copy(&mut content, draft.as_file_mut())?;
    draft.as_file().sync_all()?;
    persist(draft, path)?;
    sync_dir(folder)
}
