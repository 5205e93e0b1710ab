//! Limits the uploads of plugins that are under way, and remembers how the latest ones ended.
//!
//! The results are kept in memory only, for clients that did not wait for them. The list of plugins and the ledger are the
//! lasting record.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use inquisitor_resources::shares::{Share, Shares};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedMutexGuard;
use utoipa::ToSchema;

use super::types::Plugin;
use crate::problem::{Kind, Problem, Result};

/// Uploads at once, from the first byte to the end of their installation.
const MAX_AT_ONCE: usize = 32;
/// Uploads that are compiled at once.
const MAX_COMPILING: usize = 2;
/// Seconds after which it makes sense to try again: about as long as a compilation takes.
const RETRY_AFTER: u64 = 5;
/// Uploads whose status is kept.
const KEPT: usize = 1000;

/// How far an upload is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UploadStatus {
    /// The component came in and is being checked, compiled and installed.
    Pending,
    /// It is installed.
    Done,
    /// It is not; `problem` says why.
    Failed,
}

/// An upload that its client did not wait for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Upload {
    /// Identifier.
    pub id: String,
    /// How far it is.
    pub status: UploadStatus,
    /// SHA-256 of the component, lower-case hex.
    pub digest: String,
    /// Bytes of the component.
    pub size: u64,
    /// What was installed, once it is done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plugin: Option<Plugin>,
    /// Why it was not, once it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// Uploads that are under way or that a client may ask about.
pub(crate) struct Uploads {
    /// Components are written to this folder while they arrive. It is on the file system of the data directory.
    pub(crate) incoming: PathBuf,
    slots: Shares,
    /// Tenants take turns to compile.
    pub(crate) compiling: Shares,
    /// A lock for each digest that is being installed.
    digests: Mutex<HashMap<String, Weak<tokio::sync::Mutex<()>>>>,
    /// Oldest first, each with the tenant that it is for.
    kept: Mutex<VecDeque<(Option<String>, Upload)>>,
}

impl Uploads {
    /// Create an empty folder `incoming`. Files that a killed host left there are deleted.
    pub(crate) fn new(incoming: PathBuf) -> io::Result<Self> {
        match std::fs::remove_dir_all(&incoming) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => std::fs::create_dir_all(&incoming)?,
        }
        let (slots, compiling) = (Shares::new(MAX_AT_ONCE), Shares::new(MAX_COMPILING));
        Ok(Self { incoming, slots, compiling, digests: Mutex::default(), kept: Mutex::default() })
    }

    /// Begin an upload. `tenant` is that of the key, `None` for a key above tenants.
    ///
    /// # Errors
    /// 429 if too many uploads are under way.
    pub(crate) fn slot(&self, tenant: Option<&str>) -> Result<Share> {
        let slot = self.slots.take(tenant, 1, "uploads under way");
        slot.map_err(|full| Problem::new(Kind::TooManyRequests, full.to_string()).retry_after(RETRY_AFTER))
    }

    /// Wait until no other upload installs these bytes.
    pub(crate) async fn alone(&self, digest: &str) -> OwnedMutexGuard<()> {
        let lock = {
            let mut digests = self.digests.lock();
            // There are never more live locks than slots, so the map stays small.
            digests.retain(|_, lock| lock.strong_count() > 0);
            match digests.get(digest).and_then(Weak::upgrade) {
                Some(lock) => lock,
                None => {
                    let lock = Arc::default();
                    digests.insert(digest.to_owned(), Arc::downgrade(&lock));
                    lock
                }
            }
        };
        lock.lock_owned().await
    }

    /// Remember an upload that has arrived. Returns its id.
    pub(crate) fn begin(&self, tenant: Option<String>, digest: String, size: u64) -> String {
        let id = uuid::Uuid::now_v7().to_string();
        let upload = Upload {
            id: id.clone(),
            status: UploadStatus::Pending,
            digest,
            size,
            plugin: None,
            problem: None,
        };
        let mut kept = self.kept();
        if kept.len() >= KEPT {
            // Few uploads are pending, so one that has ended is near the front.
            let over = kept.iter().position(|(_, upload)| upload.status != UploadStatus::Pending);
            kept.remove(over.unwrap_or(0));
        }
        kept.push_back((tenant, upload));
        id
    }

    /// Remember the result of an upload.
    pub(crate) fn finish(&self, id: &str, result: Result<Plugin>) {
        let mut kept = self.kept();
        // Search from the end, where the latest are.
        let Some((_, upload)) = kept.iter_mut().rev().find(|(_, upload)| upload.id == id) else { return };
        match result {
            Ok(plugin) => {
                upload.status = UploadStatus::Done;
                upload.plugin = Some(plugin);
            }
            Err(problem) => {
                upload.status = UploadStatus::Failed;
                upload.problem = Some(problem);
            }
        }
    }

    pub(crate) fn get(&self, id: &str) -> Option<(Option<String>, Upload)> {
        self.kept().iter().rev().find(|(_, upload)| upload.id == id).cloned()
    }

    fn kept(&self) -> MutexGuard<'_, VecDeque<(Option<String>, Upload)>> {
        self.kept.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_of_the_last_uploads_is_kept_and_pending_ones_longest() {
        let folder = tempfile::tempdir().unwrap();
        let uploads = Uploads::new(folder.path().to_owned()).unwrap();
        let pending = uploads.begin(None, "d".into(), 1);
        let mut ids = Vec::new();
        for _ in 0..2 * KEPT {
            let id = uploads.begin(Some("t".into()), "d".into(), 1);
            uploads.finish(&id, Err(Problem::conflict("no")));
            ids.push(id);
        }
        assert_eq!(uploads.kept().len(), KEPT);
        assert_eq!(uploads.get(&pending).unwrap().1.status, UploadStatus::Pending);
        assert!(uploads.get(&ids[0]).is_none());
        let (tenant, last) = uploads.get(ids.last().unwrap()).unwrap();
        assert_eq!((tenant.as_deref(), last.status), (Some("t"), UploadStatus::Failed));
        assert_eq!(last.problem.unwrap().detail, "no");
    }

    #[test]
    fn what_a_killed_host_left_is_removed() {
        let folder = tempfile::tempdir().unwrap();
        let incoming = folder.path().join("incoming");
        Uploads::new(incoming.clone()).unwrap();
        std::fs::write(incoming.join("upload-x.wasm"), "half").unwrap();
        Uploads::new(incoming.clone()).unwrap();
        assert_eq!(std::fs::read_dir(incoming).unwrap().count(), 0);
    }

    #[tokio::test]
    async fn the_same_bytes_are_installed_by_one_at_a_time() {
        let folder = tempfile::tempdir().unwrap();
        let uploads = Uploads::new(folder.path().to_owned()).unwrap();
        let first = uploads.alone("a").await;
        let _other = uploads.alone("b").await;
        let second = uploads.alone("a");
        tokio::pin!(second);
        assert!(futures::poll!(&mut second).is_pending());
        drop(first);
        drop(second.await);
        drop(uploads.alone("c").await);
        assert!(uploads.digests.lock().len() <= 2);
    }

    #[test]
    fn more_than_may_are_told_to_come_again() {
        let folder = tempfile::tempdir().unwrap();
        let uploads = Uploads::new(folder.path().to_owned()).unwrap();
        let slots: Vec<_> = (0..MAX_AT_ONCE).map(|_| uploads.slot(None).unwrap()).collect();
        let problem = uploads.slot(None).err().unwrap();
        assert_eq!((problem.status, problem.retry_after.map(u64::from)), (429, Some(RETRY_AFTER)));
        drop(slots);
        assert!(uploads.slot(None).is_ok());
    }
}
