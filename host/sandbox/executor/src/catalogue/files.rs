//! Finds component files in folders, and reads them up to a size limit.

use std::io::Read as _;
use std::path::{Path, PathBuf};

/// The largest component file that is accepted as a plugin, in bytes.
pub const MAX_COMPONENT_BYTES: u64 = 64 << 20;

/// Why a component file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ComponentError {
    /// The system refuses to read the file.
    #[error("cannot read {}: {}", .0.display(), .1)]
    Unreadable(PathBuf, std::io::Error),
    /// The path is a device or a pipe.
    #[error("{} is a device or a pipe, not a file", .0.display())]
    NotAFile(PathBuf),
    /// The file is too large.
    #[error("{} is larger than the {MAX_COMPONENT_BYTES} bytes that are read at most", .0.display())]
    TooLarge(PathBuf),
    /// The file no longer has the digest that it was loaded with.
    #[error("{} was replaced while this host was running; submit again", .0.display())]
    Replaced(PathBuf),
}

/// Reads a component file.
///
/// # Errors
/// If the file cannot be read or is too large.
pub fn read_component(path: &Path) -> Result<Vec<u8>, ComponentError> {
    let unreadable = |error| ComponentError::Unreadable(path.to_owned(), error);
    let metadata = std::fs::metadata(path).map_err(unreadable)?;
    // Reject devices and pipes. Reading a device may never end, and opening a pipe waits for a writer that
    // may never come.
    if !metadata.is_file() && !metadata.is_dir() {
        return Err(ComponentError::NotAFile(path.to_owned()));
    }
    let file = std::fs::File::open(path).map_err(unreadable)?;
    let mut bytes = Vec::new();
    // Check the number of bytes read and not the length in the metadata, because the file may grow.
    file.take(MAX_COMPONENT_BYTES + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() as u64 > MAX_COMPONENT_BYTES {
        return Err(ComponentError::TooLarge(path.to_owned()));
    }
    Ok(bytes)
}

/// Returns the paths of the `.wasm` files in a folder, sorted by name.
pub(super) fn components(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = std::fs::read_dir(folder).map_err(|error| format!("cannot read the folder: {error}"))?;
    let mut paths: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|ending| ending == "wasm"))
        .collect();
    paths.sort();
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn a_device_without_an_end_is_no_component() {
        let error = read_component(Path::new("/dev/zero")).unwrap_err().to_string();
        assert_eq!(error, "/dev/zero is a device or a pipe, not a file");
    }

    #[test]
    fn a_component_is_read_up_to_the_bound() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("large.wasm");
        let file = std::fs::File::create(&path).unwrap();
        file.set_len(MAX_COMPONENT_BYTES + 1).unwrap();
        assert!(read_component(&path).unwrap_err().to_string().contains("is larger than"));
        file.set_len(3).unwrap();
        assert_eq!(read_component(&path).unwrap(), [0; 3]);
    }
}
