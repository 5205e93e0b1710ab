//! An open folder, and the ways to open a path beneath it.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use cap_std::ambient_authority;
use cap_std::fs::{Dir, OpenOptions, OpenOptionsExt as _};
use rustix::fs::{Mode, OFlags};

/// Why something was not opened. The messages do not name the path but continue it, as in "`data.csv` leads out of …".
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// There is nothing at the path.
    #[error("is not there")]
    NotFound,
    /// The path leads out: by `..`, as an absolute path or by a symbolic link.
    #[error("leads out of the folder that it is confined to")]
    Outside,
    /// A symbolic link where none is followed.
    #[error("goes through the symbolic link `{0}`, and no link is followed there; name the folder itself")]
    Link(String),
    /// There is something else than a file.
    #[error("is {0}, not a file")]
    NotAFile(&'static str),
    /// The system refuses.
    #[error("cannot be used: {0}")]
    Io(io::Error),
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::NotFound => Self::NotFound,
            // A refusal by cap-std itself has no error number of the system.
            ErrorKind::PermissionDenied if error.raw_os_error().is_none() => Self::Outside,
            _ => Self::Io(error),
        }
    }
}

/// A folder that is held open. It stays the same folder whatever becomes of its name.
#[derive(Debug, Clone)]
pub struct Folder(Arc<Dir>);

impl Folder {
    /// The folder of this name, symbolic links followed. Only for names that the operator or the user of this machine
    /// chose.
    ///
    /// # Errors
    /// When it is not there or cannot be read.
    pub fn open(path: &Path) -> Result<Self, Error> {
        Ok(Self::of(Dir::open_ambient_dir(path, ambient_authority())?))
    }

    fn of(dir: Dir) -> Self {
        Self(Arc::new(dir))
    }

    /// Whether its disk has as much free as is kept for others: `kept` bytes, or by default a tenth of it, 1 GiB at
    /// most. True if the system does not tell.
    pub fn has_room(&self, kept: Option<u64>) -> bool {
        crate::disk::has_room(&*self.0, kept).unwrap_or(true)
    }

    /// Whether its disk has room for large data, so that others still find some. True if the system does not tell.
    pub fn has_room_for_large_data(&self) -> bool {
        crate::disk::has_room_for_large_data(&*self.0).unwrap_or(true)
    }

    /// Bytes that large data may take together. Without limit if the system does not tell.
    pub fn room_for_large_data(&self) -> u64 {
        crate::disk::room_for_large_data(&*self.0).unwrap_or(u64::MAX)
    }

    /// The folder at a relative path. No symbolic link is followed.
    ///
    /// # Errors
    /// When there is none, or a link is on the way.
    pub fn enter(&self, path: &Path) -> Result<Self, Error> {
        let mut folder = self.clone();
        for name in names(path)? {
            let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
            let next = rustix::fs::openat(&*folder.0, name, flags, Mode::empty()).map_err(|error| {
                let is_link = folder.0.symlink_metadata(name).is_ok_and(|found| found.is_symlink());
                if is_link { Error::Link(name.display().to_string()) } else { io::Error::from(error).into() }
            })?;
            folder = Self::of(Dir::from_std_file(next.into()));
        }
        Ok(folder)
    }

    /// The folder at a relative path. Symbolic links are followed as long as they stay beneath this one.
    ///
    /// # Errors
    /// When there is none, or the way leads out.
    pub fn within(&self, path: &Path) -> Result<Self, Error> {
        let path = plain(path)?;
        if path.as_os_str().is_empty() { Ok(self.clone()) } else { Ok(Self::of(self.0.open_dir(path)?)) }
    }

    /// The same; the folder is made if it is missing.
    ///
    /// # Errors
    /// As for [`Folder::within`], and when it cannot be made.
    pub fn make(&self, path: &Path) -> Result<Self, Error> {
        match self.within(path) {
            Err(Error::NotFound) => {
                self.0.create_dir_all(plain(path)?)?;
                self.within(path)
            }
            found => found,
        }
    }

    /// The file at a relative path, opened for reading. Symbolic links are followed as long as they stay beneath this folder.
    ///
    /// # Errors
    /// When there is none, the way leads out, or it is no file: a pipe would block and a device never end.
    pub fn file(&self, path: &Path) -> Result<File, Error> {
        let mut options = OpenOptions::new();
        options.read(true).custom_flags(nonblocking());
        regular(self.0.open_with(plain(path)?, &options)?.into_std())
    }

    /// The names of its entries that are not folders. A name that is not UTF-8 has replacement characters, so
    /// opening it fails, and no file is overlooked.
    ///
    /// # Errors
    /// When it cannot be listed.
    pub fn names(&self) -> Result<Vec<String>, Error> {
        let entries = self.0.entries()?.filter_map(Result::ok);
        let files = entries.filter(|entry| entry.file_type().is_ok_and(|kind| !kind.is_dir()));
        Ok(files.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect())
    }

    /// Write a file, in place of the one with this name if there is one. Readers see the old file or the new one, never
    /// a part. A symbolic link with this name is replaced and not followed. `partial` is the name that the file has
    /// until it is whole.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn replace(&self, name: &str, partial: &str, bytes: &[u8]) -> Result<(), Error> {
        // Left by a host that was killed while it wrote.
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

    /// A descriptor of this folder, to pass on.
    ///
    /// # Errors
    /// When the process has no more descriptors.
    pub fn descriptor(&self) -> io::Result<File> {
        Ok(self.0.try_clone()?.into_std_file())
    }
}

/// The file of this name, opened for reading, symbolic links followed. Only for names that the operator or the user of
/// this machine chose.
///
/// # Errors
/// When there is none, or it is no file.
pub fn file(path: &Path) -> Result<File, Error> {
    use std::os::unix::fs::OpenOptionsExt as _;
    regular(File::options().read(true).custom_flags(nonblocking()).open(path)?)
}

/// Without this flag, opening a pipe would wait for a writer.
fn nonblocking() -> i32 {
    OFlags::NONBLOCK.bits().cast_signed()
}

fn regular(file: File) -> Result<File, Error> {
    let kind = file.metadata()?;
    if kind.is_file() {
        return Ok(file);
    }
    Err(Error::NotAFile(if kind.is_dir() { "a directory" } else { "a device or a pipe" }))
}

/// The names in a relative path, without `.` and `..`.
fn names(path: &Path) -> Result<Vec<&OsStr>, Error> {
    let mut names = Vec::new();
    for component in path.components() {
        match component {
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

/// A relative path without `..`: `a/../b` is `b`, even if `a` is a symbolic link.
///
/// # Errors
/// When it leads out of where it begins.
pub fn plain(path: &Path) -> Result<PathBuf, Error> {
    Ok(names(path)?.into_iter().collect())
}
