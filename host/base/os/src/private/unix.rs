//! Privacy by owner and mode.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use rustix::fs::{Access, access};

/// The mode bits that let users other than the owner write.
const OTHERS_WRITE: u32 = 0o022;

pub(super) fn create_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

pub(super) fn create_file(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).create_new(true).mode(0o600).open(path)
}

pub(super) fn close_folder(path: &Path) -> io::Result<()> {
    fs::set_permissions(path, Permissions::from_mode(0o700))
}

pub(super) fn is_own(path: &Path) -> io::Result<bool> {
    Ok(path.metadata()?.uid() == rustix::process::geteuid().as_raw())
}

pub(super) fn is_open_to_others(path: &Path) -> io::Result<bool> {
    Ok(path.metadata()?.mode() & 0o077 != 0)
}

pub(super) fn command_to_close(file: &Path) -> String {
    format!("chmod 600 {}", file.display())
}

pub(super) fn check_roots_alone(file: &Path) -> Result<(), &'static str> {
    let file = fs::canonicalize(file).map_err(|_| "it cannot be found")?;
    for path in file.ancestors() {
        let about = fs::symlink_metadata(path).map_err(|_| "its folders cannot be looked at")?;
        if about.uid() != 0 || about.mode() & OTHERS_WRITE != 0 {
            return Err("others than root may write to it or to a folder above it");
        }
    }
    // Also check write access, because a process that runs as root can write unless the file system is
    // read-only.
    let folder = file.parent().unwrap_or(&file);
    if [file.as_path(), folder].into_iter().any(|path| access(path, Access::WRITE_OK).is_ok()) {
        return Err("this process may write to it");
    }
    Ok(())
}
