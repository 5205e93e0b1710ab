//! Files on Linux and macOS.

use std::fs::{File, Metadata, TryLockError};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt as _, OpenOptionsExt as _};
use std::path::Path;

use cap_std::fs::Dir;
use rustix::fs::{Mode, OFlags};
use tempfile::NamedTempFile;

use super::{Identity, Lock, Positioned, Version};

impl Positioned for File {
    fn read_at(&self, target: &mut [u8], offset: u64) -> io::Result<usize> {
        FileExt::read_at(self, target, offset)
    }

    fn read_exact_at(&self, target: &mut [u8], offset: u64) -> io::Result<()> {
        FileExt::read_exact_at(self, target, offset)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        FileExt::write_all_at(self, bytes, offset)
    }
}

pub(super) fn identity(path: &Path) -> io::Result<Identity> {
    let metadata = path.metadata()?;
    Ok(Identity(metadata.dev(), metadata.ino()))
}

pub(super) fn version(file: &File) -> io::Result<Version> {
    let metadata = file.metadata()?;
    Ok(Version {
        identity: Identity(metadata.dev(), metadata.ino()),
        changed: i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec()),
        bytes: metadata.len(),
    })
}

pub(super) fn count_names(file: &File) -> io::Result<u64> {
    Ok(file.metadata()?.nlink())
}

pub(super) fn allocated_bytes(metadata: &Metadata) -> u64 {
    metadata.blocks() * 512
}

pub(super) fn is_unreadable(error: &io::Error) -> bool {
    error.raw_os_error() == Some(libc::EIO)
}

pub(super) fn open_without_waiting(path: &Path) -> io::Result<File> {
    File::options().read(true).custom_flags(libc::O_NONBLOCK).open(path)
}

pub(super) fn open_for_times(path: &Path) -> io::Result<File> {
    File::open(path)
}

pub(super) fn open_subfolder(parent: &Dir, name: &Path) -> io::Result<Dir> {
    // cap-std would use `O_PATH`, and a plugin could not sync such a descriptor.
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    Ok(rustix::fs::openat(parent, name, flags, Mode::empty())?.into())
}

pub(super) fn persist(draft: NamedTempFile, path: &Path) -> io::Result<()> {
    draft.persist(path)?;
    Ok(())
}

pub(super) fn sync_dir(folder: &Path) -> io::Result<()> {
    File::open(folder)?.sync_all()
}

pub(super) fn try_lock(file: &File, lock: Lock) -> Result<(), TryLockError> {
    match lock {
        Lock::Shared => file.try_lock_shared(),
        Lock::Exclusive => file.try_lock(),
    }
}
