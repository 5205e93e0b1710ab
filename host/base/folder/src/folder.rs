//! An open folder, and the ways to open a path beneath it.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use cap_fs_ext::OpenOptionsSyncExt as _;
use cap_std::ambient_authority;
use cap_std::fs::{Dir, OpenOptions};
use inquisitor_manifest::pattern::backslash_help;
use inquisitor_os::file::{open_subfolder, open_without_waiting};
use inquisitor_os::path::is_reserved;

/// The reason why a path was not opened. Each message is written to follow the path, as in "`data.csv` leads
/// out of …".
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// There is nothing at the path.
    #[error("is not there")]
    NotFound,
    /// There is nothing at a path that was written with backslashes.
    #[error("is not there; {help}")]
    Backslash {
        /// How to write the path.
        help: &'static str,
    },
    /// The path escapes the folder, because it is absolute or goes through `..` or a symbolic link.
    #[error("leads out of the folder that it is confined to")]
    Outside,
    /// The path goes through a symbolic link, but the operation follows no links.
    #[error("goes through the symbolic link `{0}`, and no link is followed there; name the folder itself")]
    Link(String),
    /// The path has a name that Windows takes for a drive, a stream or a device.
    #[error("has the name `{0}`, which no file can have on this system")]
    Reserved(String),
    /// The path names something other than a regular file.
    #[error("is {0}, not a file")]
    NotAFile(&'static str),
    /// The operating system returned an error.
    #[error("cannot be used: {0}")]
    Io(io::Error),
}

impl Error {
    /// Points out the backslashes in a missing file's path, as a manifest has `written` it.
    #[must_use]
    pub fn for_path(self, written: &str) -> Self {
        let is_missing = match &self {
            Self::NotFound => true,
            Self::Io(error) => error.kind() == ErrorKind::InvalidFilename,
            _ => false,
        };
        match backslash_help(written) {
            Some(help) if is_missing => Self::Backslash { help },
            _ => self,
        }
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::NotFound => Self::NotFound,
            // When cap-std itself refuses a path, the error has no OS error code.
            ErrorKind::PermissionDenied if error.raw_os_error().is_none() => Self::Outside,
            _ => Self::Io(error),
        }
    }
}

/// A folder that is held open. It refers to the same folder even if that folder is renamed or its path is
/// reused.
#[derive(Debug, Clone)]
pub struct Folder(Arc<Dir>);

impl Folder {
    /// Opens the folder at `path`, following symbolic links. Use this only for paths that the operator or the
    /// user of this machine chose.
    ///
    /// # Errors
    /// Fails if the folder does not exist or cannot be read.
    pub fn open(path: &Path) -> Result<Self, Error> {
        Ok(Self::of(Dir::open_ambient_dir(path, ambient_authority())?))
    }

    fn of(dir: Dir) -> Self {
        Self(Arc::new(dir))
    }

    /// Returns whether the folder's disk has at least `kept` bytes free. If `kept` is `None`, uses the
    /// default reserve: a tenth of the disk, up to 1 GiB. Returns true if the free space is unknown.
    pub fn has_room(&self, kept: Option<u64>) -> bool {
        crate::disk::has_room(&*self.0, kept).unwrap_or(true)
    }

    /// Returns whether the folder's disk can take large data and still leave room for other data. Returns
    /// true if the free space is unknown.
    pub fn has_room_for_large_data(&self) -> bool {
        crate::disk::has_room_for_large_data(&*self.0).unwrap_or(true)
    }

    /// Returns the total number of bytes that large data may still use. There is no limit if the free space
    /// is unknown.
    pub fn room_for_large_data(&self) -> u64 {
        crate::disk::room_for_large_data(&*self.0).unwrap_or(u64::MAX)
    }

    /// Opens the folder at a relative path without following symbolic links.
    ///
    /// # Errors
    /// Fails if the folder does not exist, or if the path goes through a link.
    pub fn enter(&self, path: &Path) -> Result<Self, Error> {
        let mut folder = self.clone();
        for name in names(path)? {
            let next = open_subfolder(&folder.0, Path::new(name)).map_err(|error| {
                let is_link = folder.0.symlink_metadata(name).is_ok_and(|found| found.is_symlink());
                if is_link { Error::Link(name.display().to_string()) } else { error.into() }
            })?;
            folder = Self::of(next);
        }
        Ok(folder)
    }

    /// Opens the folder at a relative path. Symbolic links are followed as long as they stay beneath this
    /// folder.
    ///
    /// # Errors
    /// Fails if the folder does not exist, or if the path escapes this folder.
    pub fn within(&self, path: &Path) -> Result<Self, Error> {
        let path = plain(path)?;
        if path.as_os_str().is_empty() { Ok(self.clone()) } else { Ok(Self::of(self.0.open_dir(path)?)) }
    }

    /// Opens a folder like [`Folder::within`], and creates it if it is missing.
    ///
    /// # Errors
    /// As for [`Folder::within`], and if the folder cannot be created.
    pub fn make(&self, path: &Path) -> Result<Self, Error> {
        match self.within(path) {
            Err(Error::NotFound) => {
                self.0.create_dir_all(plain(path)?)?;
                self.within(path)
            }
            found => found,
        }
    }

    /// Opens the file at a relative path for reading. Symbolic links are followed as long as they stay
    /// beneath this folder.
    ///
    /// # Errors
    /// Fails if the file does not exist, if the path escapes this folder, or if it is not a regular file.
    /// Other file types are refused because reading a pipe would block, and reading a device would never end.
    pub fn file(&self, path: &Path) -> Result<File, Error> {
        let mut options = OpenOptions::new();
        // Otherwise, opening a pipe would wait for a writer.
        options.read(true).nonblock(true);
        regular(self.0.open_with(plain(path)?, &options)?.into_std())
    }

    /// Returns the names of all entries that are not folders. A name that is not UTF-8 is returned with
    /// replacement characters. A later attempt to open that name fails, which is better than silently
    /// skipping the file.
    ///
    /// # Errors
    /// Fails if the folder cannot be listed.
    pub fn names(&self) -> Result<Vec<String>, Error> {
        let entries = self.0.entries()?.filter_map(Result::ok);
        let files = entries.filter(|entry| entry.file_type().is_ok_and(|kind| !kind.is_dir()));
        Ok(files.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect())
    }

    /// Writes a file atomically, replacing any file of the same name. Readers see the old file or the new
    /// one, never a partial one. A symbolic link of this name is replaced and not followed. `partial` is the
    /// file's temporary name while it is being written.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn replace(&self, name: &str, partial: &str, bytes: &[u8]) -> Result<(), Error> {
        // A host that was killed while writing may have left the temporary file behind.
        match self.0.remove_file(partial) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
        let written = self
            .0
            .open_with(partial, OpenOptions::new().write(true).create_new(true))
            .and_then(|mut file| file.write_all(bytes))
            .and_then(|()| self.0.rename(partial, &self.0, name));
        if written.is_err() {
            let _ = self.0.remove_file(partial);
        }
        Ok(written?)
    }

    /// Returns a duplicate of this folder's file descriptor, which the caller can pass on.
    ///
    /// # Errors
    /// If the process has run out of file descriptors.
    pub fn descriptor(&self) -> io::Result<File> {
        Ok(self.0.try_clone()?.into_std_file())
    }
}

/// Opens the file at `path` for reading, following symbolic links. Use this only for paths that the operator
/// or the user of this machine chose.
///
/// # Errors
/// Fails if the file does not exist or is not a regular file.
pub fn file(path: &Path) -> Result<File, Error> {
    regular(open_without_waiting(path)?)
}

fn regular(file: File) -> Result<File, Error> {
    let kind = file.metadata()?;
    if kind.is_file() {
        return Ok(file);
    }
    Err(Error::NotAFile(if kind.is_dir() { "a directory" } else { "a device or a pipe" }))
}

/// Splits a relative path into its names, resolving `.` and `..`.
fn names(path: &Path) -> Result<Vec<&OsStr>, Error> {
    let mut names = Vec::new();
    for component in path.components() {
        match component {
            Component::Normal(name) if is_reserved(name) => {
                return Err(Error::Reserved(name.display().to_string()));
            }
            Component::Normal(name) => names.push(name),
            Component::CurDir => {}
            Component::ParentDir => {
                names.pop().ok_or(Error::Outside)?;
            }
            Component::RootDir | Component::Prefix(_) => return Err(Error::Outside),
        }
    }
    Ok(names)
}

/// Removes `..` from a relative path without looking at the file system: `a/../b` becomes `b`, even if `a` is
/// a symbolic link.
///
/// # Errors
/// Fails if the path escapes its starting folder.
pub fn plain(path: &Path) -> Result<PathBuf, Error> {
    Ok(names(path)?.into_iter().collect())
}
