//! Files on Windows.

#![allow(unsafe_code)]

use std::fs::{self, File, Metadata, TryLockError};
use std::io::{self, ErrorKind};
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::os::windows::io::AsRawHandle as _;
use std::path::Path;

use cap_fs_ext::DirExt as _;
use cap_std::fs::Dir;
use tempfile::NamedTempFile;
use winapi_util::file::information;
use windows_sys::Win32::Foundation::{
    ERROR_CRC, ERROR_INVALID_FUNCTION, ERROR_IO_DEVICE, ERROR_LOCK_VIOLATION, ERROR_NOT_SUPPORTED,
    ERROR_READ_FAULT, ERROR_SECTOR_NOT_FOUND,
};
use windows_sys::Win32::Storage::FileSystem::{
    FILE_ADD_FILE, FILE_FLAG_BACKUP_SEMANTICS, FILE_WRITE_ATTRIBUTES, LOCKFILE_EXCLUSIVE_LOCK,
    LOCKFILE_FAIL_IMMEDIATELY, LockFileEx,
};
use windows_sys::Win32::System::IO::{OVERLAPPED, OVERLAPPED_0_0};

use super::{Identity, Lock, Positioned, Version};
use crate::win32::{check, error_code};

impl Positioned for File {
    fn read_at(&self, target: &mut [u8], offset: u64) -> io::Result<usize> {
        self.seek_read(target, offset)
    }

    fn read_exact_at(&self, target: &mut [u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < target.len() {
            match self.seek_read(&mut target[done..], offset + done as u64)? {
                0 => return Err(ErrorKind::UnexpectedEof.into()),
                length => done += length,
            }
        }
        Ok(())
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < bytes.len() {
            match self.seek_write(&bytes[done..], offset + done as u64)? {
                0 => return Err(ErrorKind::WriteZero.into()),
                length => done += length,
            }
        }
        Ok(())
    }
}

pub(super) fn identity(path: &Path) -> io::Result<Identity> {
    Ok(version(&open_without_waiting(path)?)?.identity)
}

pub(super) fn version(file: &File) -> io::Result<Version> {
    let found = information(file)?;
    Ok(Version {
        identity: Identity(found.volume_serial_number(), found.file_index()),
        changed: found.last_write_time().unwrap_or(0).into(),
        bytes: found.file_size(),
    })
}

pub(super) fn count_names(file: &File) -> io::Result<u64> {
    Ok(information(file)?.number_of_links())
}

pub(super) fn allocated_bytes(metadata: &Metadata) -> u64 {
    // A file is sparse only if its program asks for that.
    metadata.len()
}

pub(super) fn is_unreadable(error: &io::Error) -> bool {
    matches!(error_code(error), Some(ERROR_CRC | ERROR_IO_DEVICE | ERROR_READ_FAULT | ERROR_SECTOR_NOT_FOUND))
}

pub(super) fn open_without_waiting(path: &Path) -> io::Result<File> {
    // Opening a pipe never waits here. The flag allows a folder.
    File::options().read(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path)
}

pub(super) fn open_for_times(path: &Path) -> io::Result<File> {
    File::options().access_mode(FILE_WRITE_ATTRIBUTES).open(path)
}

pub(super) fn open_subfolder(parent: &Dir, name: &Path) -> io::Result<Dir> {
    parent.open_dir_nofollow(name)
}

pub(super) fn persist(draft: NamedTempFile, path: &Path) -> io::Result<()> {
    // Unlike `tempfile`, the standard library replaces an open file, and takes a path of more than 260 characters.
    let draft = draft.into_temp_path().keep()?;
    let renamed = fs::rename(&draft, path);
    if renamed.is_err() {
        let _ = fs::remove_file(&draft);
    }
    renamed
}

pub(super) fn sync_dir(folder: &Path) -> io::Result<()> {
    // Flushing needs a right to write, and the caller has just used this one.
    let folder =
        File::options().access_mode(FILE_ADD_FILE).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder)?;
    match folder.sync_all() {
        // A network drive cannot flush a folder, and leaves that to its server.
        Err(error) if matches!(error_code(&error), Some(ERROR_INVALID_FUNCTION | ERROR_NOT_SUPPORTED)) => {
            Ok(())
        }
        synced => synced,
    }
}

pub(super) fn try_lock(file: &File, lock: Lock) -> Result<(), TryLockError> {
    let flags = match lock {
        Lock::Shared => LOCKFILE_FAIL_IMMEDIATELY,
        Lock::Exclusive => LOCKFILE_FAIL_IMMEDIATELY | LOCKFILE_EXCLUSIVE_LOCK,
    };
    // Windows denies access to locked bytes, so lock one that lies far beyond the content.
    let mut position = OVERLAPPED::default();
    position.Anonymous.Anonymous = OVERLAPPED_0_0 { Offset: 0, OffsetHigh: 1 << 30 };
    // SAFETY: the handle is open, and the call does not wait, so `position` outlives it.
    match check(unsafe { LockFileEx(file.as_raw_handle(), flags, 0, 1, 0, &mut position) }) {
        Err(error) if error_code(&error) == Some(ERROR_LOCK_VIOLATION) => Err(TryLockError::WouldBlock),
        locked => locked.map_err(TryLockError::Error),
    }
}
