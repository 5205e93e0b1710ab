//! The tasks that listen to brokers while users add sensors.

use std::collections::{HashMap, VecDeque};

use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::TenantName;
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

/// The number of previews that the tenants of a member share. Each tenant can have one preview even beyond this number.
const SLOTS: usize = 32;

/// The running previews. A new preview can end only an older one of the same tenant.
pub(crate) struct Previews {
    slots: Shares,
    /// The previews of each tenant, oldest first.
    by_tenant: Mutex<HashMap<TenantName, VecDeque<Preview>>>,
}

struct Preview {
    task: AbortOnDropHandle<()>,
    slot: Share,
}

impl Default for Previews {
    fn default() -> Self {
        Self { slots: Shares::with_least(SLOTS, 1), by_tenant: Mutex::default() }
    }
}

impl Previews {
    /// Starts a preview. If the tenant gets no further slot, its oldest preview ends and passes its slot on.
    pub(crate) fn start(&self, tenant: &TenantName, work: impl Future<Output = ()> + Send + 'static) {
        let mut by_tenant = self.by_tenant.lock();
        for previews in by_tenant.values_mut() {
            previews.retain(|preview| !preview.task.is_finished());
        }
        by_tenant.retain(|_, previews| !previews.is_empty());

        let own = by_tenant.entry(tenant.clone()).or_default();
        let slot = match self.slots.take(Some(tenant), 1, "previews of brokers") {
            Ok(slot) => slot,
            Err(_) => {
                // A tenant without a preview always gets a slot, so this tenant has one.
                let Some(oldest) = own.pop_front() else { return };
                oldest.slot
            }
        };
        own.push_back(Preview { task: AbortOnDropHandle::new(tokio::spawn(work)), slot });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use inquisitor_resources::shares::share;
    use tokio::sync::oneshot;

    use super::*;

    /// Starts a preview that runs until the returned sender is dropped. The sender is closed once the preview has ended.
    fn start(previews: &Previews, tenant: &str) -> oneshot::Sender<()> {
        let (sender, receiver) = oneshot::channel();
        previews.start(&tenant.into(), async move {
            let _ = receiver.await;
        });
        sender
    }

    fn start_many(previews: &Previews, tenant: &str, count: usize) -> Vec<oneshot::Sender<()>> {
        (0..count).map(|_| start(previews, tenant)).collect()
    }

    /// Lets all tasks run. The paused clock advances only when they are idle.
    async fn settle() {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_tenant_ends_only_its_own_oldest_previews() {
        let previews = Previews::default();
        let quiet = start(&previews, "quiet");
        let busy = start_many(&previews, "busy", 2 * SLOTS);
        settle().await;
        assert!(!quiet.is_closed());
        let (older, newer) = busy.split_at(busy.len() - share(SLOTS));
        assert!(older.iter().all(oneshot::Sender::is_closed));
        assert!(!newer.iter().any(oneshot::Sender::is_closed));
    }

    #[tokio::test(start_paused = true)]
    async fn each_tenant_gets_a_preview_when_all_slots_are_taken() {
        let previews = Previews::default();
        let all: Vec<_> =
            (0..2 * SLOTS).map(|number| start(&previews, &format!("tenant-{number}"))).collect();
        settle().await;
        assert!(!all.iter().any(oneshot::Sender::is_closed));
    }

    #[tokio::test(start_paused = true)]
    async fn previews_that_have_ended_free_their_slots() {
        let previews = Previews::default();
        drop(start_many(&previews, "earlier", share(SLOTS)));
        settle().await;
        let later = start_many(&previews, "later", share(SLOTS));
        settle().await;
        assert!(!later.iter().any(oneshot::Sender::is_closed));
    }
}
