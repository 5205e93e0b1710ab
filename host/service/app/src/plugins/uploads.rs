//! Limits the number of concurrent plugin uploads, and remembers the results of the latest uploads.
//!
//! The results are kept in memory only, for clients that did not wait for them. The permanent record is the
//! list of plugins and the ledger.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use inquisitor_access::error::{AppError, Result};
use inquisitor_api_types::plugins::Plugin;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::TenantName;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::OwnedMutexGuard;

/// The maximum number of concurrent uploads. An upload counts from its first byte to the end of its
/// installation.
const MAX_AT_ONCE: usize = 32;
/// The maximum number of uploads that are compiled concurrently.
const MAX_COMPILING: usize = 2;
/// Seconds that a client should wait before retrying. A compilation takes about this long.
const RETRY_AFTER: u64 = 5;
/// The number of uploads whose status is remembered.
const KEPT: usize = 1000;

/// An asynchronous upload, whose client did not wait for the result.
#[derive(Debug, Clone)]
pub struct UploadRecord {
    /// Its id.
    pub id: String,
    /// The tenant that gets the plugin, or `None` for all tenants.
    pub tenant: Option<TenantName>,
    /// SHA-256 of the component.
    pub digest: String,
    /// Size of the component in bytes.
    pub size: u64,
    /// The result of the upload; `None` while the plugin is being installed.
    pub result: Option<Result<Plugin>>,
}

/// Uploads that are under way or that a client may ask about.
pub struct Uploads {
    /// Components are written to this folder while they arrive. It is on the file system of the data directory.
    pub incoming: PathBuf,
    slots: Shares,
    /// The compilation slots, which tenants share fairly.
    pub compiling: Shares,
    /// A lock for each digest that is being installed.
    digests: Mutex<HashMap<String, Weak<tokio::sync::Mutex<()>>>>,
    /// The remembered uploads, oldest first.
    kept: Mutex<VecDeque<UploadRecord>>,
}

impl Uploads {
    /// Creates the tracker of uploads, and the empty folder `incoming`. Any files that a killed host left in
    /// that folder are deleted.
    pub(crate) fn new(incoming: PathBuf) -> io::Result<Self> {
        match std::fs::remove_dir_all(&incoming) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => std::fs::create_dir_all(&incoming)?,
        }
        let slots = Shares::new(MAX_AT_ONCE);
        let compiling = Shares::new(MAX_COMPILING);
        Ok(Self { incoming, slots, compiling, digests: Mutex::default(), kept: Mutex::default() })
    }

    /// Reserves a slot for an upload. `tenant` is the tenant of the client's key, or `None` if the key has no
    /// tenant.
    ///
    /// # Errors
    /// [`AppError::LimitReached`] if too many uploads are in progress.
    pub fn slot(&self, tenant: Option<&TenantName>) -> Result<Share> {
        let slot = self.slots.take(tenant.map(TenantName::as_str), 1, "uploads under way");
        slot.map_err(|full| AppError::limit_reached(full.to_string(), RETRY_AFTER))
    }

    /// Waits until no other upload is installing the component with this digest, and locks the digest.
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

    /// Records an upload whose component has arrived, and returns the upload's id.
    pub fn begin(&self, tenant: Option<TenantName>, digest: String, size: u64) -> String {
        let id = uuid::Uuid::now_v7().to_string();
        let upload = UploadRecord { id: id.clone(), tenant, digest, size, result: None };
        let mut kept = self.kept();
        if kept.len() >= KEPT {
            // Evict the oldest upload that has ended. Few uploads are pending, so it is near the front.
            let over = kept.iter().position(|upload| upload.result.is_some());
            kept.remove(over.unwrap_or(0));
        }
        kept.push_back(upload);
        id
    }

    /// Records the result of an upload.
    pub fn finish(&self, id: &str, result: Result<Plugin>) {
        let mut kept = self.kept();
        // Search from the end, because the newest uploads are there.
        if let Some(upload) = kept.iter_mut().rev().find(|upload| upload.id == id) {
            upload.result = Some(result);
        }
    }

    /// The upload with this id, if it is still remembered.
    pub fn get(&self, id: &str) -> Option<UploadRecord> {
        self.kept().iter().rev().find(|upload| upload.id == id).cloned()
    }

    fn kept(&self) -> MutexGuard<'_, VecDeque<UploadRecord>> {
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
            uploads.finish(&id, Err(AppError::conflict("no")));
            ids.push(id);
        }
        assert_eq!(uploads.kept().len(), KEPT);
        assert_eq!(uploads.get(&pending).unwrap().result, None);
        assert!(uploads.get(&ids[0]).is_none());
        let last = uploads.get(ids.last().unwrap()).unwrap();
        assert_eq!(last.tenant.as_deref(), Some("t"));
        assert_eq!(last.result, Some(Err(AppError::conflict("no"))));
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
        let error = uploads.slot(None).err().unwrap();
        assert!(matches!(error, AppError::LimitReached { retry_after_seconds: Some(RETRY_AFTER), .. }));
        drop(slots);
        assert!(uploads.slot(None).is_ok());
    }
}
