//! Event streams: delivers ledger entries and live events to the watchers of an inquiry.
//!
//! One task, `Hub::follow`, reads ledger entries in order and passes each to the watchers of its inquiry.
//! If nobody watches that inquiry, the entry costs one map lookup. While nobody watches any inquiry, the
//! ledger is not read at all.
//!
//! There are two kinds of live event. The engine reports log lines and progress to the hub, which is an
//! [`Observer`]; these are stored nowhere. The second kind is the results of later rounds of a continuous
//! inquiry, which share ledger entries.
//!
//! A slow watcher never blocks the hub. For each watched inquiry, the hub keeps at most `KEPT_ENTRIES`
//! entries and `KEPT_LIVE` live events. A watcher that falls behind reads the missed entries from the
//! ledger, and loses the missed live events. Memory use therefore depends only on the number of watched
//! inquiries. The live events of all inquiries count against the memory budget for responses.
//!
//! To get a stream without gaps or duplicates, call [`Hub::watch`] first, then read the history, and skip any
//! entry that arrives twice.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use inquisitor_access::error::AppError;
use inquisitor_conductor::{Conductor, Gathered};
use inquisitor_journal::events::{Event, Observer};
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::{InquiryId, TenantName};
use parking_lot::{Mutex, MutexGuard};
use serde::Deserialize;
use tokio::sync::{broadcast, watch};
use tokio_util::sync::CancellationToken;

/// Entries kept for each watched inquiry.
const KEPT_ENTRIES: usize = 64;
/// Live events kept for each watched inquiry.
const KEPT_LIVE: usize = 256;
/// The maximum number of bytes of text in a live event. Longer text is truncated, because instruments control
/// its length.
const MAX_LIVE_TEXT: usize = 8 << 10;
/// The maximum number of entries that are read from the ledger at once.
const SLICE: usize = 500;
/// How long [`Hub::follow`] waits before retrying after the ledger could not be read.
const RETRY: Duration = Duration::from_secs(1);

/// How long a client should wait before retrying if no event stream was available.
const RETRY_AFTER_SECONDS: u64 = 5;

/// A ledger entry of a watched inquiry.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Position in the ledger.
    pub index: u64,
    /// The entry in its canonical encoding.
    pub bytes: Bytes,
}

/// A live event. It counts against the memory budget until the last watcher has received it.
#[derive(Clone)]
pub struct Live {
    /// The event.
    pub what: LiveEvent,
    _share: Arc<Share>,
}

/// An event that has no entry of its own in the ledger.
#[derive(Debug, Clone)]
pub enum LiveEvent {
    /// A log line or progress report of an instrument, or a change in the present state of a requirement.
    Said(Arc<Event>),
    /// The canonical bytes of the entry for a later round of a continuous inquiry.
    Round(Bytes),
}

/// Delivers ledger entries and live events to watchers.
pub struct Hub {
    channels: Mutex<HashMap<InquiryId, Channel>>,
    streams: Shares,
    /// Memory for live events that watchers have not taken yet, in KiB.
    memory: Shares,
    /// The last seen version of the registry of tenants, keys and plugins.
    registry: watch::Sender<u64>,
    closed: CancellationToken,
}

struct Channel {
    entries: broadcast::Sender<Entry>,
    live: broadcast::Sender<Live>,
    watchers: usize,
    /// The tenant of the first watcher's key. Queued events count against this tenant's memory.
    tenant: Option<TenantName>,
}

/// A subscription to the events of an inquiry. Dropping it unsubscribes.
pub struct Watcher {
    hub: Arc<Hub>,
    inquiry: InquiryId,
    /// The inquiry's new entries in the ledger.
    pub entries: broadcast::Receiver<Entry>,
    /// The inquiry's live events.
    pub live: broadcast::Receiver<Live>,
    _place: Share,
}

impl Hub {
    /// Creates a hub. `memory` is the budget for live events that watchers have not received yet.
    pub(crate) fn new(max_streams: usize, memory: Shares) -> Arc<Self> {
        Arc::new(Self {
            channels: Mutex::default(),
            streams: Shares::new(max_streams),
            memory,
            registry: watch::Sender::new(0),
            closed: CancellationToken::new(),
        })
    }

    /// Subscribes to the future events of an inquiry. `tenant` is the tenant of the client's key, or `None`
    /// if the key has no tenant.
    ///
    /// # Errors
    /// Fails if there are too many watchers.
    pub fn watch(
        self: &Arc<Self>,
        inquiry: &InquiryId,
        tenant: Option<&TenantName>,
    ) -> Result<Watcher, AppError> {
        let place = self
            .streams
            .take(tenant.map(TenantName::as_str), 1, "event streams open")
            .map_err(|full| AppError::limit_reached(full.to_string(), RETRY_AFTER_SECONDS))?;
        let mut channels = self.channels();
        let channel = channels.entry(inquiry.clone()).or_insert_with(|| Channel {
            entries: broadcast::Sender::new(KEPT_ENTRIES),
            live: broadcast::Sender::new(KEPT_LIVE),
            watchers: 0,
            tenant: tenant.cloned(),
        });
        channel.watchers += 1;
        let entries = channel.entries.subscribe();
        let live = channel.live.subscribe();
        Ok(Watcher { hub: self.clone(), inquiry: inquiry.to_owned(), entries, live, _place: place })
    }

    pub(crate) fn open_streams(&self) -> usize {
        self.streams.taken()
    }

    /// Returns a receiver that is notified whenever tenants, keys or uploaded plugins change. Its value is
    /// the registry's version.
    pub fn registry_changes(&self) -> watch::Receiver<u64> {
        self.registry.subscribe()
    }

    /// Ends all streams. Called when the host stops.
    pub(crate) fn close(&self) {
        self.closed.cancel();
    }

    /// Returns a token that `Hub::close` cancels.
    pub fn closed(&self) -> CancellationToken {
        self.closed.clone()
    }

    /// Follows the ledger and passes new entries to their watchers, until the hub is closed. Spawn this only
    /// once.
    pub(crate) async fn follow(self: Arc<Self>, conductor: Arc<Conductor>) {
        let mut applied = conductor.subscribe();
        let mut rounds = conductor.gathered();
        let mut next = *applied.borrow_and_update();
        loop {
            let registry = conductor.registry().version;
            self.registry.send_if_modified(|known| std::mem::replace(known, registry) != registry);
            let size = *applied.borrow_and_update();
            next = if self.channels().is_empty() {
                // Nobody is watching, so skip the entries up to `size`. This is safe: a new watcher registers
                // before it reads the history, so it finds the skipped entries in the history.
                size
            } else {
                match self.hand_out(&conductor, next, size).await {
                    Ok(next) => next,
                    Err(error) => {
                        tracing::error!(
                            error = &error as &dyn std::error::Error,
                            "streams of events wait: the ledger cannot be read"
                        );
                        tokio::time::sleep(RETRY).await;
                        continue;
                    }
                }
            };
            tokio::select! {
                changed = applied.changed() => if changed.is_err() { return },
                round = rounds.recv() => if let Ok(Gathered { inquiry, entry }) = round {
                    self.live(&inquiry, entry.len(), || LiveEvent::Round(entry));
                },
                () = self.closed.cancelled() => return,
            }
        }
    }

    /// Sends the ledger entries in the range `next..size` to their watchers. Returns the index after the last
    /// entry.
    async fn hand_out(
        &self,
        conductor: &Conductor,
        mut next: u64,
        size: u64,
    ) -> Result<u64, inquisitor_conductor::ConductorError> {
        while next < size {
            let entries = conductor.ledger_entries(next, SLICE).await?;
            if entries.is_empty() {
                break;
            }
            for (index, bytes) in entries {
                self.give(index, bytes);
                next = index + 1;
            }
        }
        Ok(next)
    }

    fn give(&self, index: u64, bytes: Vec<u8>) {
        /// The only field of an entry that is needed here. Deserialization skips the other fields without
        /// storing them.
        #[derive(Deserialize)]
        struct Head<'a> {
            #[serde(borrow)]
            inquiry: Cow<'a, str>,
        }
        let Ok(head) = serde_json::from_slice::<Head<'_>>(&bytes) else {
            tracing::error!(index, "a ledger entry cannot be read");
            return;
        };
        let sender = match self.channels().get(head.inquiry.as_ref()) {
            Some(channel) => channel.entries.clone(),
            None => return,
        };
        // Fails only if the last watcher has just gone.
        let _ = sender.send(Entry { index, bytes: bytes.into() });
    }

    /// Sends a live event to the watchers of an inquiry. Drops the event if there are no watchers, or if the
    /// memory budget has no room for `bytes` more bytes.
    fn live(&self, inquiry: &InquiryId, bytes: usize, event: impl FnOnce() -> LiveEvent) {
        if let Some(channel) = self.channels().get(inquiry)
            && let Ok(share) = self.memory.take(channel.tenant.as_deref(), 1 + bytes / 1024, "KiB of events")
        {
            // Fails only if the last watcher has just gone.
            let _ = channel.live.send(Live { what: event(), _share: Arc::new(share) });
        }
    }

    fn channels(&self) -> MutexGuard<'_, HashMap<InquiryId, Channel>> {
        self.channels.lock()
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let mut channels = self.hub.channels();
        if let Some(channel) = channels.get_mut(&self.inquiry) {
            channel.watchers -= 1;
            if channel.watchers == 0 {
                channels.remove(&self.inquiry);
                // Shrink the map, which may once have held thousands of streams.
                if channels.capacity() > 64 && channels.len() < channels.capacity() / 4 {
                    channels.shrink_to_fit();
                }
            }
        }
    }
}

impl Observer for Hub {
    fn event(&self, inquiry: &InquiryId, mut event: Event) {
        let bytes = match &mut event {
            Event::StepLog { line, .. } => {
                cut(&mut line.message);
                let attributes = line.attributes.iter().map(|(name, value)| name.len() + value.len());
                line.message.len() + attributes.sum::<usize>()
            }
            Event::StepProgress { message, .. } => {
                cut(message);
                message.len()
            }
            Event::StateChanged(state) => state.requirement.len() + state.subject.len(),
            // All other events are in the ledger.
            _ => return,
        };
        self.live(inquiry, bytes, || LiveEvent::Said(Arc::new(event)));
    }
}

fn cut(text: &mut String) {
    inquisitor_values::text::truncate(text, MAX_LIVE_TEXT);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(inquiry: &str, index: u64) -> Vec<u8> {
        format!(r#"{{"body":{{"step":0}},"index":{index},"inquiry":"{inquiry}","kind":"step-leased","time":"t","v":1}}"#)
            .into_bytes()
    }

    fn progress(message: String) -> Event {
        Event::StepProgress { step: "s".into(), fraction: 0.5, message }
    }

    #[tokio::test]
    async fn entries_go_to_those_who_watch_their_inquiry() {
        let hub = Hub::new(10, Shares::new(1024));
        let mut one = hub.watch(&InquiryId::new("a"), None).unwrap();
        let mut other = hub.watch(&InquiryId::new("b"), None).unwrap();
        hub.give(3, entry("a", 3));
        hub.give(4, entry("c", 4));
        hub.give(5, entry("b", 5));
        hub.give(6, b"not an entry".to_vec());
        assert_eq!(one.entries.recv().await.unwrap().index, 3);
        assert_eq!(other.entries.recv().await.unwrap().index, 5);
        assert!(one.entries.is_empty() && other.entries.is_empty());
    }

    #[test]
    fn nothing_stays_of_those_who_went() {
        let hub = Hub::new(5000, Shares::new(1024));
        let watchers: Vec<Watcher> =
            (0..5000).map(|n| hub.watch(&InquiryId::new(format!("i{}", n / 2)), None).unwrap()).collect();
        assert!(hub.watch(&InquiryId::new("one more"), None).is_err());
        assert_eq!((hub.open_streams(), hub.channels().len()), (5000, 2500));
        drop(watchers);
        assert_eq!((hub.open_streams(), hub.channels().len()), (0, 0));
        assert!(hub.channels().capacity() < 100);
    }

    #[tokio::test]
    async fn a_slow_watcher_is_told_that_it_missed_entries_and_holds_a_bounded_number() {
        let hub = Hub::new(1, Shares::new(1024));
        let mut slow = hub.watch(&InquiryId::new("a"), None).unwrap();
        for index in 0..100_000 {
            hub.give(index, entry("a", index));
            hub.event(&InquiryId::new("a"), progress("working".into()));
        }
        assert!(matches!(slow.entries.recv().await, Err(broadcast::error::RecvError::Lagged(_))));
        assert!(slow.entries.recv().await.unwrap().index >= 100_000 - 2 * KEPT_ENTRIES as u64);
    }

    #[tokio::test]
    async fn live_events_that_nobody_takes_have_a_bound_for_all_inquiries_of_a_tenant() {
        let memory = Shares::new(1024);
        let hub = Hub::new(100, memory.clone());
        let watchers: Vec<Watcher> = (0..50)
            .map(|n| hub.watch(&InquiryId::new(format!("i{n}")), Some(&"a".into())).unwrap())
            .collect();
        for n in 0..5000 {
            hub.event(&InquiryId::new(format!("i{}", n % 50)), progress("x".repeat(MAX_LIVE_TEXT)));
        }
        assert!((700..=768).contains(&memory.taken()), "{}", memory.taken());
        let mut other = hub.watch(&InquiryId::new("other"), Some(&"b".into())).unwrap();
        hub.event(&InquiryId::new("other"), progress("working".into()));
        assert!(other.live.recv().await.is_ok());
        drop((watchers, other));
        assert_eq!(memory.taken(), 0);
    }

    #[tokio::test]
    async fn live_text_is_cut() {
        let hub = Hub::new(1, Shares::new(1024));
        let mut watcher = hub.watch(&InquiryId::new("a"), None).unwrap();
        hub.event(&InquiryId::new("a"), progress("ä".repeat(MAX_LIVE_TEXT)));
        let LiveEvent::Said(event) = watcher.live.recv().await.unwrap().what else { panic!("no round") };
        let Event::StepProgress { message, .. } = event.as_ref() else { panic!("progress") };
        assert!(
            message.len() <= MAX_LIVE_TEXT + '…'.len_utf8() && message.ends_with('…'),
            "{}",
            message.len()
        );
    }
}
