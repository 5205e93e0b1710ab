//! Lets the submissions of one watch take turns, so that two at the same moment do not both find that it is not running.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use inquisitor_values::WatchId;
use tokio::sync::{Mutex, OwnedMutexGuard};

#[derive(Default)]
pub(crate) struct WatchLocks(parking_lot::Mutex<HashMap<WatchId, Weak<Mutex<()>>>>);

impl WatchLocks {
    pub(crate) async fn lock(&self, watch: &WatchId) -> OwnedMutexGuard<()> {
        self.mutex_of(watch).lock_owned().await
    }

    fn mutex_of(&self, watch: &WatchId) -> Arc<Mutex<()>> {
        let mut all = self.0.lock();
        all.retain(|_, mutex| mutex.strong_count() > 0);
        let mutex = all.get(watch).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(watch.clone(), Arc::downgrade(&mutex));
        mutex
    }
}
