//! Lists and reads the files of the directory of declared manifests. These functions block.
//!
//! Manifests are the files `*.yaml`, `*.yml` and `*.json` directly in the directory, except hidden ones. Subfolders are not
//! searched, so they may hold data.
//!
//! Symbolic links are followed as long as they stay in the directory. A mounted ConfigMap needs that: every visible name is
//! a link through the hidden `..data`, which an update replaces.

use std::collections::BTreeSet;
use std::io::{ErrorKind, Read as _};
use std::path::Path;

use inquisitor_folder::{Error, Folder};
use inquisitor_manifest::{MAX_MANIFEST_BYTES, inline_targets};
use inquisitor_os::file::{Identity, identity};
use inquisitor_os::text::{decode, to_utf8};

/// The maximum number of files that are examined. Further files are only counted.
pub(super) const MAX_FILES: usize = 1000;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Names {
    /// Changes if another directory is mounted at the same path, or renamed to it.
    pub(super) identity: Identity,
    pub(super) files: BTreeSet<String>,
    /// The number of files in excess of [`MAX_FILES`].
    pub(super) beyond: usize,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Content {
    Bytes(Vec<u8>),
    /// The file was deleted after it was listed.
    Gone,
    /// The entry exists but cannot be used. The string gives the reason.
    Unusable(String),
}

/// Lists the names of the manifest files.
///
/// # Errors
/// Returns a message for users if the directory is missing or cannot be read.
pub(super) fn names(directory: &Path) -> Result<Names, String> {
    let failed = |error: std::io::Error| match error.kind() {
        ErrorKind::NotFound => "the directory is not there".to_owned(),
        _ => format!("the directory cannot be read: {error}"),
    };
    let identity = identity(directory).map_err(failed)?;
    let mut files = BTreeSet::new();
    let mut beyond = 0;
    for entry in std::fs::read_dir(directory).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name();
        let Some(name) = name.to_str() else {
            tracing::debug!(name = %name.display(), "not a manifest: its name is not UTF-8");
            continue;
        };
        if is_manifest(name) {
            files.insert(name.to_owned());
        }
        if files.len() > MAX_FILES {
            files.pop_last();
            beyond += 1;
        }
    }
    Ok(Names { identity, files, beyond })
}

/// Returns whether a file with this name counts as a manifest.
pub(super) fn is_manifest(name: &str) -> bool {
    !name.starts_with('.')
        && Path::new(name).extension().is_some_and(|extension| {
            ["yaml", "yml", "json"].iter().any(|known| extension.eq_ignore_ascii_case(known))
        })
}

/// Reads a manifest, with the rows of its files of targets.
pub(super) fn read(directory: &Path, name: &str) -> Content {
    let content = read_file(directory, name);
    let Content::Bytes(bytes) = &content else { return content };
    let read_targets = |path: &str| match read_file(directory, path) {
        Content::Bytes(bytes) if bytes.len() > MAX_MANIFEST_BYTES => Err("it is too large".to_owned()),
        Content::Bytes(bytes) => decode(bytes).map_err(|error| error.to_string()),
        Content::Gone => Err("it is not in the directory".to_owned()),
        Content::Unusable(why) => Err(why),
    };
    match inline_targets(std::str::from_utf8(bytes).unwrap_or_default(), read_targets) {
        Ok(None) => content,
        Ok(Some(text)) => Content::Bytes(text.into_bytes()),
        Err(message) => Content::Unusable(message),
    }
}

/// Reads a file of the directory, and converts UTF-16. Reads at most one byte more than the size limit of a manifest, so
/// that an oversized file can be detected.
fn read_file(directory: &Path, name: &str) -> Content {
    let file = match Folder::open(directory).and_then(|folder| folder.file(Path::new(name))) {
        Ok(file) => file,
        // Treat a dangling link as an unusable file. If it counted as a removed file, its inquiry would be
        // ended.
        Err(Error::NotFound) if directory.join(name).is_symlink() => {
            return Content::Unusable("it is a symbolic link to something that is not there".to_owned());
        }
        Err(Error::NotFound) => return Content::Gone,
        Err(error) => return Content::Unusable(format!("it {error}")),
    };
    let mut bytes = Vec::new();
    match file.take(MAX_MANIFEST_BYTES as u64 + 1).read_to_end(&mut bytes) {
        // Converting would shrink a file that was cut off, and hide that it is too large.
        Ok(length) if length > MAX_MANIFEST_BYTES => Content::Bytes(bytes),
        Ok(_) => Content::Bytes(to_utf8(bytes)),
        Err(error) => Content::Unusable(format!("it cannot be read: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn visible_manifests_directly_in_the_directory_are_files() {
        let folder = tempfile::tempdir().unwrap();
        for name in
            ["a.yaml", "b.yml", "c.json", ".hidden.yaml", "..data.yaml", "notes.txt", "data.csv", "yaml"]
        {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        std::fs::create_dir(folder.path().join("folder.yaml")).unwrap();
        let names = names(folder.path()).unwrap();
        assert_eq!(names.files.iter().collect::<Vec<_>>(), ["a.yaml", "b.yml", "c.json", "folder.yaml"]);
        assert_eq!(
            read(folder.path(), "folder.yaml"),
            Content::Unusable("it is a directory, not a file".into())
        );
    }

    #[test]
    fn a_mounted_config_map_is_read_through_its_links() {
        let folder = tempfile::tempdir().unwrap();
        let version = |name: &str, text: &str| {
            std::fs::create_dir(folder.path().join(name)).unwrap();
            std::fs::write(folder.path().join(name).join("a.yaml"), text).unwrap();
        };
        version("..2026_01", "one");
        symlink("..2026_01", folder.path().join("..data")).unwrap();
        symlink("..data/a.yaml", folder.path().join("a.yaml")).unwrap();
        assert_eq!(names(folder.path()).unwrap().files, BTreeSet::from(["a.yaml".to_owned()]));
        assert_eq!(read(folder.path(), "a.yaml"), Content::Bytes(b"one".to_vec()));
        version("..2026_02", "two");
        symlink("..2026_02", folder.path().join("..data_tmp")).unwrap();
        std::fs::rename(folder.path().join("..data_tmp"), folder.path().join("..data")).unwrap();
        assert_eq!(read(folder.path(), "a.yaml"), Content::Bytes(b"two".to_vec()));
        // Simulate a half-finished update: the link exists, but its target does not.
        std::fs::remove_file(folder.path().join("..data")).unwrap();
        assert!(matches!(read(folder.path(), "a.yaml"), Content::Unusable(_)));
    }

    #[test]
    fn what_went_away_is_gone_and_a_directory_that_is_not_there_is_said() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read(folder.path(), "a.yaml"), Content::Gone);
        let message = names(&folder.path().join("none")).unwrap_err();
        assert_eq!(message, "the directory is not there");
    }

    #[test]
    fn a_link_out_of_the_directory_is_no_manifest() {
        let folder = tempfile::tempdir().unwrap();
        let directory = folder.path().join("manifests");
        std::fs::create_dir(&directory).unwrap();
        std::fs::write(folder.path().join("beside.yaml"), "").unwrap();
        symlink("../beside.yaml", directory.join("a.yaml")).unwrap();
        let Content::Unusable(why) = read(&directory, "a.yaml") else { panic!("it was read") };
        assert_eq!(why, "it leads out of the folder that it is confined to");
    }

    #[test]
    fn no_more_is_read_than_a_manifest_may_have() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("a.yaml"), vec![b'#'; 2 * MAX_MANIFEST_BYTES]).unwrap();
        let Content::Bytes(bytes) = read(folder.path(), "a.yaml") else { panic!("it is a file") };
        assert_eq!(bytes.len(), MAX_MANIFEST_BYTES + 1);
    }

    #[test]
    fn files_beyond_the_bound_are_counted() {
        let folder = tempfile::tempdir().unwrap();
        for number in 0..MAX_FILES + 3 {
            std::fs::write(folder.path().join(format!("{number:05}.yaml")), "").unwrap();
        }
        let names = names(folder.path()).unwrap();
        assert_eq!((names.files.len(), names.beyond), (MAX_FILES, 3));
        assert!(names.files.contains("00000.yaml"));
    }
}
