//! Limits on blob transfers between members, and the record of which blobs a majority holds.

use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_ledger::Hash;
use inquisitor_resources::recent::RecentDigests;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Semaphore;

/// The maximum number of blobs that this member fetches at a time. Further fetches wait. This bounds the
/// memory that fetches use.
pub(crate) const MAX_TRANSFERS: usize = 8;
/// The maximum number of blobs that are sent to one member at a time, so that a slow member does not keep
/// many blobs waiting in memory.
const MAX_GIVEN: usize = 64;
/// The transfers in progress, and the results of finished ones.
pub(crate) struct Transfers {
    pub(crate) places: Semaphore,
    /// A lock for each blob that is being fetched. Other tasks that need the same blob wait on this lock.
    pub(crate) fetching: Mutex<HashMap<Hash, Arc<tokio::sync::Mutex<()>>>>,
    /// Blobs that a majority holds.
    pub(crate) confirmed: RecentDigests<Hash>,
    /// A semaphore for each member id, which limits how many blobs are sent to that member at a time.
    pub(crate) giving: Mutex<HashMap<u64, Arc<Semaphore>>>,
}

impl Default for Transfers {
    fn default() -> Self {
        Self {
            places: Semaphore::new(MAX_TRANSFERS),
            fetching: Mutex::default(),
            confirmed: RecentDigests::default(),
            giving: Mutex::default(),
        }
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Transfers {
    pub(crate) fn places_of(&self, id: u64) -> Arc<Semaphore> {
        lock(&self.giving).entry(id).or_insert_with(|| Arc::new(Semaphore::new(MAX_GIVEN))).clone()
    }
}
