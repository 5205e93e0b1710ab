//! Opens a redb file, and repairs it if redb finds it damaged.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

use inquisitor_os::file::is_unreadable;
use redb::backends::FileBackend;
use redb::{Database, DatabaseError, StorageError};

use super::backend::Backend;
use super::checked::CheckedFile;
use crate::error::{ConductorError, Remedy, Result};

/// Opens or creates a file, and verifies all of it. `cache` bounds what redb keeps in memory, in bytes.
pub(crate) fn open(path: &Path, cache: usize) -> Result<(Database, Arc<CheckedFile>)> {
    // Try the file as it is first. Its parity is outdated after a power failure, or if an earlier release has run since.
    // A repair would then undo sound writes.
    let unchanged = CheckedFile::open(path).map_err(ConductorError::io("open", path))?;
    let damage = match verify(path, unchanged, cache) {
        Err(damage @ ConductorError::Damaged { .. }) => damage,
        opened => return opened,
    };
    let repaired = CheckedFile::open(path).map_err(ConductorError::io("open", path))?;
    repaired.stage_repairs().map_err(ConductorError::io("read", path))?;
    match verify(path, repaired, cache) {
        Ok((database, file)) => {
            let pages = file.repaired_pages();
            tracing::warn!(file = %path.display(), pages, "a damaged file was repaired; check the disk");
            Ok((database, file))
        }
        Err(ConductorError::Damaged { .. }) => Err(damage),
        Err(error) => Err(error),
    }
}

fn verify(path: &Path, file: CheckedFile, cache: usize) -> Result<(Database, Arc<CheckedFile>)> {
    let file = Arc::new(file);
    let locked = file.handle_for_locks().map_err(ConductorError::io("open", path))?;
    let opened = catch_unwind(AssertUnwindSafe(|| {
        let backend = Backend { file: file.clone(), locks: FileBackend::new(locked) };
        Database::builder()
            .set_cache_size(cache)
            .set_check_integrity_on_open(true)
            .create_with_backend(backend)
    }));
    let database = match opened {
        Ok(Ok(database)) => database,
        Ok(Err(DatabaseError::DatabaseAlreadyOpen)) => {
            return Err(ConductorError::InUse { dir: path.parent().unwrap_or(path).to_owned() });
        }
        Ok(Err(DatabaseError::Storage(StorageError::Io(error)))) if error.raw_os_error().is_some() => {
            return Err(ConductorError::io("open", path)(error));
        }
        Ok(Err(error)) => return Err(damaged(path, &format!("it does not pass its check ({error})"))),
        Err(_) => return Err(damaged(path, "its structure is broken")),
    };
    if file.has_lost_a_commit() {
        if path.metadata().is_ok_and(|about| about.len() == 0) {
            return Err(damaged(path, "it is missing or empty"));
        }
        return Err(damaged(path, "it lacks its last changes").with_remedy(Remedy::DeleteParity));
    }
    match file.accept() {
        Ok(()) => Ok((database, file)),
        Err(error) if is_unreadable(&error) => Err(damaged(path, "the disk cannot read a part of it")),
        Err(error) => Err(ConductorError::io("write", path)(error)),
    }
}

fn damaged(path: &Path, problem: &str) -> ConductorError {
    ConductorError::damaged(path.display().to_string(), problem)
}
