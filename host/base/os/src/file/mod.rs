//! Operations on files that the standard library lacks, or that differ between systems.

#[cfg(test)]
mod tests;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fs::{File, Metadata, TryLockError};
use std::io;
use std::path::Path;

use cap_std::fs::Dir;
use tempfile::NamedTempFile;

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;

/// Reads and writes at an offset, so that threads can share a file.
///
/// On Windows, these methods move the file's cursor. Seek before you use [`io::Read`] or [`io::Write`] on the same file.
pub trait Positioned {
    /// Reads some bytes. Returns their number, which is zero at the end of the file.
    ///
    /// # Errors
    /// If the file cannot be read.
    fn read_at(&self, target: &mut [u8], offset: u64) -> io::Result<usize>;

    /// Fills `target`.
    ///
    /// # Errors
    /// If the file cannot be read, or ends too early.
    fn read_exact_at(&self, target: &mut [u8], offset: u64) -> io::Result<()>;

    /// Writes all of `bytes`.
    ///
    /// # Errors
    /// If the file cannot be written.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

/// Identifies a file or folder, whatever its name. Data directories store this pair of a volume and a number on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Identity(u64, u64);

/// Returns the identity of the file or folder that is at `path` now.
///
/// # Errors
/// If it cannot be accessed.
pub fn identity(path: &Path) -> io::Result<Identity> {
    sys::identity(path)
}

/// The state of a file. Writing to the file or replacing it gives a different `Version`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Version {
    identity: Identity,
    /// The time of the last change, in the system's own unit.
    changed: i128,
    /// The file's length.
    pub bytes: u64,
}

/// Returns the present version of a file.
///
/// # Errors
/// If the system does not report it.
pub fn version(file: &File) -> io::Result<Version> {
    sys::version(file)
}

/// Returns whether an open file has lost its name.
///
/// # Errors
/// If the system does not report it.
pub fn is_deleted(file: &File) -> io::Result<bool> {
    Ok(sys::count_names(file)? == 0)
}

/// Returns the bytes that a file takes on its disk, which leaves out the holes of a sparse file.
pub fn allocated_bytes(metadata: &Metadata) -> u64 {
    sys::allocated_bytes(metadata)
}

/// Returns whether the disk could not deliver the data, as with a bad sector.
pub fn is_unreadable(error: &io::Error) -> bool {
    sys::is_unreadable(error)
}

/// Opens anything for reading, even a folder, and does not wait for the writer of a pipe.
///
/// # Errors
/// If nothing can be opened at `path`.
pub fn open_without_waiting(path: &Path) -> io::Result<File> {
    sys::open_without_waiting(path)
}

/// Opens the folder with this one name in `parent`.
///
/// # Errors
/// If there is no such folder, or if the name is that of a link.
pub fn open_subfolder(parent: &Dir, name: &Path) -> io::Result<Dir> {
    sys::open_subfolder(parent, name)
}

/// Creates a new file that may be run as a program.
///
/// # Errors
/// If the file exists or cannot be created.
pub fn create_executable(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o777);
    options.write(true).create_new(true).open(path)
}

/// Sets a file's modification time to the present, even if the file is mapped into memory.
///
/// # Errors
/// If the file is missing or belongs to another user.
pub fn touch(path: &Path) -> io::Result<()> {
    sys::open_for_times(path)?.set_modified(std::time::SystemTime::now())
}

/// Creates a file that lives only in memory. Only Linux can do that.
pub fn create_in_memory() -> Option<File> {
    cfg_select! {
        target_os = "linux" => rustix::fs::memfd_create("inquisitor", rustix::fs::MemfdFlags::CLOEXEC).ok().map(File::from),
        _ => None,
    }
}

/// Drops a part of a file from the system's cache, so that the next read comes from the disk. Only Linux can do that.
#[cfg_attr(not(target_os = "linux"), allow(unused_variables))]
pub fn drop_from_cache(file: &File, offset: u64, length: u64) {
    #[cfg(target_os = "linux")]
    let _ =
        rustix::fs::fadvise(file, offset, std::num::NonZeroU64::new(length), rustix::fs::Advice::DontNeed);
}

/// Gives a temporary file its final name. It replaces a file of that name, even one that this program is reading.
///
/// # Errors
/// If the file cannot be renamed. It is then removed.
pub fn persist(draft: NamedTempFile, path: &Path) -> io::Result<()> {
    sys::persist(draft, path)
}

/// Makes a folder's new entries durable.
///
/// # Errors
/// If the folder cannot be opened or written to its disk.
pub fn sync_dir(folder: &Path) -> io::Result<()> {
    sys::sync_dir(folder)
}

/// The kind of a lock on a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lock {
    /// Excludes only an exclusive lock.
    Shared,
    /// Excludes every other lock.
    Exclusive,
}

/// Locks a file until it is closed. Unlike [`File::try_lock`] on Windows, this keeps nobody from reading or writing.
///
/// # Errors
/// If another lock excludes this one, or if the file system has no locks.
pub fn try_lock(file: &File, lock: Lock) -> Result<(), TryLockError> {
    sys::try_lock(file, lock)
}
