//! Finds out whether a path lies on a volume, or on a container's own file system.

use std::path::{Path, PathBuf};

/// The mount points of this process.
pub(super) struct Mounts {
    /// All mount points except the root.
    points: Vec<PathBuf>,
    /// Whether the root file system is that of a container.
    pub(super) is_container: bool,
}

impl Mounts {
    /// Reads the mounts of this process. Without `/proc`, the list is empty.
    pub(super) fn of_this_process() -> Self {
        let mut mounts = Self::parse(&inquisitor_os::process::mount_table());
        mounts.is_container |= std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
        mounts
    }

    /// Parses text in the format of `/proc/self/mountinfo`. The fifth field is the mount point. The file
    /// system type follows a field that is a single dash.
    pub(super) fn parse(text: &str) -> Self {
        let mut mounts = Self { points: Vec::new(), is_container: false };
        for line in text.lines() {
            let kind = line.split(' ').skip_while(|field| *field != "-").nth(1);
            match line.split(' ').nth(4) {
                Some("/") => mounts.is_container = kind.is_some_and(|kind| kind.contains("overlay")),
                Some(point) => mounts.points.push(point.replace("\\040", " ").into()),
                None => {}
            }
        }
        mounts
    }

    /// Returns whether the path is on a mount other than the root mount. The path does not have to exist.
    pub(super) fn is_on_volume(&self, path: &Path) -> bool {
        let path = real(path);
        self.points.iter().any(|point| path.starts_with(point))
    }
}

/// Returns the absolute path, with symbolic links resolved in the longest prefix that exists.
pub(super) fn real(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let resolved = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
    path.ancestors().find_map(resolved).unwrap_or_else(|| path.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_on_a_volume_if_it_lies_beneath_a_mount_point() {
        let mounts = Mounts::parse(
            "1 0 0:50 / / rw,relatime master:1 - overlay overlay rw\n\
             2 1 8:1 /pvc /nowhere/my\\040data rw - ext4 /dev/sda1 rw\n",
        );
        assert!(mounts.is_container);
        assert!(mounts.is_on_volume(Path::new("/nowhere/my data/a")));
        assert!(!mounts.is_on_volume(Path::new("/nowhere/my data 2")));
        assert!(!Mounts::parse("1 0 8:1 / / rw - ext4 /dev/sda1 rw").is_container);
    }
}
