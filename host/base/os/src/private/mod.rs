//! Files and folders that only their user can read. Administrators can read anything, so they do not count as others.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fs::File;
use std::io;
use std::path::Path;

use tempfile::NamedTempFile;

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;

/// Creates a private folder, and its missing parents. An existing folder stays as it is.
///
/// # Errors
/// If a folder cannot be created.
pub fn create_folder(path: &Path) -> io::Result<()> {
    sys::create_folder(path)
}

/// Creates a file that is private from its first moment, whatever its folder allows.
///
/// # Errors
/// If the file exists or cannot be created.
pub fn create_file(path: &Path) -> io::Result<File> {
    sys::create_file(path)
}

/// Creates a private temporary file in `folder`. It stays private when it gets its final name.
///
/// # Errors
/// If the file cannot be created.
pub fn draft_in(folder: &Path) -> io::Result<NamedTempFile> {
    tempfile::Builder::new().make_in(folder, create_file)
}

/// Makes an existing folder private.
///
/// # Errors
/// If its permissions cannot be changed.
pub fn close_folder(path: &Path) -> io::Result<()> {
    sys::close_folder(path)
}

/// Returns whether a file or folder belongs to the user of this process.
///
/// # Errors
/// If its owner cannot be read.
pub fn is_own(path: &Path) -> io::Result<bool> {
    sys::is_own(path)
}

/// Returns whether other users have any access to a file or folder.
///
/// # Errors
/// If its permissions cannot be read.
pub fn is_open_to_others(path: &Path) -> io::Result<bool> {
    sys::is_open_to_others(path)
}

/// Returns the command with which a user makes a file private.
pub fn command_to_close(file: &Path) -> String {
    sys::command_to_close(file)
}

/// Checks that only root can have written or replaced a file, and that this process cannot write to it.
///
/// # Errors
/// The reason not to trust the file. On Windows, no file is trusted.
pub fn check_roots_alone(file: &Path) -> Result<(), &'static str> {
    sys::check_roots_alone(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_private_in_any_folder_and_under_its_final_name() {
        let folder = tempfile::tempdir().unwrap();
        let key = folder.path().join("key");
        draft_in(folder.path()).unwrap().persist_noclobber(&key).unwrap();
        assert!(is_own(&key).unwrap());
        assert!(!is_open_to_others(&key).unwrap());
        assert_eq!(create_file(&key).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert!(check_roots_alone(&key).is_err());
    }

    #[test]
    fn new_folders_and_closed_folders_are_private() {
        let root = tempfile::tempdir().unwrap();
        for _ in 0..2 {
            create_folder(&root.path().join("a/b")).unwrap();
        }
        close_folder(root.path()).unwrap();
        for name in ["", "a", "a/b"] {
            assert!(!is_open_to_others(&root.path().join(name)).unwrap(), "{name}");
        }
        assert!(is_open_to_others(Path::new("/")).unwrap());
    }
}
