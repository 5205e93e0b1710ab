//! The free space of a disk.

use std::io;
use std::path::Path;

/// An open file or folder.
#[cfg(unix)]
pub use std::os::fd::AsFd as AsHandle;
/// An open file or folder.
#[cfg(windows)]
pub use std::os::windows::io::AsHandle;

/// The space of a disk, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct Space {
    /// What this process may still write.
    pub free: u64,
    /// The size of the disk.
    pub size: u64,
}

/// Returns the space of the disk that holds `path`.
///
/// # Errors
/// If the system does not report it.
pub fn space_at(path: &Path) -> io::Result<Space> {
    let disk = fs4::statvfs(path)?;
    Ok(Space { free: disk.available_space(), size: disk.total_space() })
}

/// Returns the space of the disk that holds an open file or folder.
///
/// # Errors
/// If the system does not report it.
pub fn space_of(file: impl AsHandle) -> io::Result<Space> {
    #[cfg(unix)]
    {
        let disk = rustix::fs::fstatvfs(file)?;
        Ok(Space {
            free: disk.f_bavail.saturating_mul(disk.f_frsize),
            size: disk.f_blocks.saturating_mul(disk.f_frsize),
        })
    }
    #[cfg(windows)]
    {
        let path = winx::file::get_file_path(&file.as_handle().try_clone_to_owned()?.into())?;
        // A temporary file cannot be opened a second time, so ask about its folder.
        space_at(dunce::simplified(path.parent().unwrap_or(&path)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_without_a_name_is_on_the_disk_of_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        let space = space_of(tempfile::tempfile_in(&folder).unwrap()).unwrap();
        assert_eq!(space.size, space_at(folder.path()).unwrap().size);
        assert!(0 < space.free && space.free <= space.size, "{space:?}");
    }
}
