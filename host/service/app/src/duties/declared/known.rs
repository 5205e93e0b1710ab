//! Remembers which files this member has had, because only such a file can have been deleted.
//!
//! The list is kept in a file of the member, and not in the replicated state or in a backup. A list that is damaged or
//! lost counts as empty, which ends nothing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use inquisitor_os::file::Identity;
use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

use super::files::Names;
use crate::state::off_thread;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct List {
    /// The configured path of the directory.
    directory: String,
    identity: Option<Identity>,
    files: BTreeSet<String>,
}

/// The files that this member has, and those that it had and whose inquiries still run.
pub(super) struct KnownFiles {
    path: PathBuf,
    list: List,
    stored: List,
    /// The files of the list that the last scan has not found. It is empty before the first scan.
    deleted: BTreeSet<String>,
}

impl KnownFiles {
    /// Reads the list at `path`. A list of another directory is ignored.
    pub(super) async fn load(path: PathBuf, directory: &Path) -> Self {
        let directory = directory.display().to_string();
        let source = path.clone();
        let list = match off_thread(move || read(&source)).await {
            Ok(Some(list)) if list.directory == directory => list,
            _ => List { directory, ..List::default() },
        };
        Self { path, stored: list.clone(), list, deleted: BTreeSet::new() }
    }

    /// Notes the result of a scan.
    pub(super) fn note(&mut self, names: &Names) {
        // An empty directory in the place of the known one is a volume that is not mounted, or a new computer.
        if names.files.is_empty() && self.list.identity != Some(names.identity) {
            self.list.files.clear();
        }
        // A listing that was cut says nothing about the names after its last one.
        if names.beyond > 0 {
            self.list.files.retain(|file| Some(file) <= names.files.last());
        }
        self.list.identity = Some(names.identity);
        self.list.files.extend(names.files.iter().cloned());
        self.deleted = &self.list.files - &names.files;
    }

    pub(super) fn has_deleted(&self) -> bool {
        !self.deleted.is_empty()
    }

    pub(super) fn is_deleted(&self, file: &str) -> bool {
        self.deleted.contains(file)
    }

    /// Forgets the deleted files whose inquiries have ended, so that a deletion ends no later inquiry.
    pub(super) fn forget_ended(&mut self, is_running: impl Fn(&str) -> bool) {
        self.list.files.retain(|file| !self.deleted.contains(file) || is_running(file));
        self.deleted.retain(|file| self.list.files.contains(file));
    }

    /// Stores the changes. What cannot be stored now is stored by a later call.
    pub(super) async fn store(&mut self) {
        if self.list == self.stored {
            return;
        }
        let path = self.path.clone();
        let list = self.list.clone();
        if matches!(off_thread(move || write(&path, &list)).await, Ok(Ok(()))) {
            self.stored = self.list.clone();
        }
    }
}

/// The first line of the file is the digest of the second. Without it, a flipped bit could name another file.
fn write(path: &Path, list: &List) -> std::io::Result<()> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let json = serde_json::to_string(list)?;
    std::fs::write(path, format!("{}\n{json}", Digest::of(&json)))
}

fn read(path: &Path) -> Option<List> {
    let text = std::fs::read_to_string(path).ok()?;
    let (digest, json) = text.split_once('\n')?;
    if Digest::of(json) != digest {
        return None;
    }
    serde_json::from_str(json).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(inode: u64, files: &[&str]) -> Names {
        // This is the form in which every release stores an identity.
        let identity = serde_json::from_value(serde_json::json!([1, inode])).unwrap();
        Names { identity, files: files.iter().map(ToString::to_string).collect(), beyond: 0 }
    }

    /// Returns the folder of a member that had `b.yaml` in the directory `manifests`, whose inode is 1.
    async fn member() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        restarted(&folder, "manifests", &names(1, &["b.yaml"])).await.store().await;
        folder
    }

    async fn restarted(folder: &tempfile::TempDir, directory: &str, found: &Names) -> KnownFiles {
        let mut known = KnownFiles::load(folder.path().join("list"), Path::new(directory)).await;
        known.note(found);
        known
    }

    #[tokio::test]
    async fn a_file_is_deleted_only_if_its_own_directory_lacks_it() {
        let folder = member().await;
        for (case, directory, found, is_deleted) in [
            ("still there", "manifests", names(1, &["b.yaml"]), false),
            ("the last file", "manifests", names(1, &[]), true),
            ("a new checkout", "manifests", names(2, &["a.yaml"]), true),
            ("a volume that is not mounted", "manifests", names(2, &[]), false),
            ("another setting", "other", names(2, &["a.yaml"]), false),
            ("too many files", "manifests", Names { beyond: 1, ..names(1, &["a.yaml"]) }, false),
        ] {
            let mut known = restarted(&folder, directory, &found).await;
            assert_eq!(known.is_deleted("b.yaml"), is_deleted, "{case}");
            known.note(&found);
            assert_eq!(known.is_deleted("b.yaml"), is_deleted, "{case}, at the next scan");
        }
    }

    #[tokio::test]
    async fn a_deletion_is_forgotten_when_its_inquiry_has_ended() {
        let mut known = restarted(&member().await, "manifests", &names(1, &[])).await;
        for is_running in [true, false] {
            known.forget_ended(|_| is_running);
            known.note(&names(1, &[]));
            assert_eq!(known.is_deleted("b.yaml"), is_running);
        }
    }

    #[tokio::test]
    async fn a_damaged_list_makes_no_file_count_as_deleted() {
        let folder = member().await;
        let path = folder.path().join("list");
        let sound = std::fs::read(&path).unwrap();
        for position in 0..sound.len() {
            let mut flipped = sound.clone();
            flipped[position] ^= 1;
            for damaged in [&flipped[..], &sound[..position]] {
                std::fs::write(&path, damaged).unwrap();
                let known = restarted(&folder, "manifests", &names(1, &["a.yaml"])).await;
                assert!(known.deleted.is_empty(), "at byte {position}");
            }
        }
    }
}
