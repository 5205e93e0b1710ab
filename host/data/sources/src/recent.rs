//! Keeps the latest messages of each watch in memory, so that a page can point out what the manifest leaves unread.
//! The record has only the declared fields.

use std::collections::VecDeque;
use std::num::NonZeroUsize;
use std::sync::Arc;

use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{Timestamp, WatchId};
use lru::LruCache;
use parking_lot::Mutex;

pub(crate) const MAX_WATCHES: NonZeroUsize = NonZeroUsize::new(64).expect("not zero");
/// The limits for the messages of one watch. A larger message is not kept.
const MAX_MESSAGES: usize = 1024;
const MAX_BYTES: usize = 256 << 10;

/// A message as it arrived.
#[derive(Debug, Clone)]
pub struct RecentMessage {
    /// The broker and the topics that have brought the message, or `None` if the message was pushed.
    pub subscription: Option<Arc<str>>,
    /// The bytes, which may be compressed.
    pub body: Arc<[u8]>,
    /// When the message arrived.
    pub received: Timestamp,
}

impl RecentMessage {
    /// Returns the [`Self::subscription`] of a source's messages.
    pub fn subscription_of(source: &Substrate) -> Option<Arc<str>> {
        let topics = source.parameters().get("topics").map(ToString::to_string);
        Some(format!("{} {}", source.url()?, topics.unwrap_or_default()).into())
    }
}

#[derive(Default)]
struct OfWatch {
    messages: VecDeque<RecentMessage>,
    bytes: usize,
}

/// The latest messages that have reached this host.
pub struct RecentMessages(Mutex<LruCache<WatchId, OfWatch>>);

impl Default for RecentMessages {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(MAX_WATCHES)))
    }
}

impl RecentMessages {
    /// Keeps a message, and forgets the oldest ones of its watch if they exceed a limit.
    pub fn note(&self, watch: &WatchId, subscription: Option<Arc<str>>, body: &[u8], received: Timestamp) {
        if body.len() > MAX_BYTES {
            return;
        }
        let message = RecentMessage { subscription, body: body.into(), received };
        let mut all = self.0.lock();
        let own = all.get_or_insert_mut_ref(watch, OfWatch::default);
        own.bytes += body.len();
        own.messages.push_front(message);
        while own.bytes > MAX_BYTES || own.messages.len() > MAX_MESSAGES {
            own.bytes -= own.messages.pop_back().map_or(0, |oldest| oldest.body.len());
        }
    }

    /// Returns the messages of a watch, the latest first.
    pub fn of(&self, watch: &WatchId) -> Vec<RecentMessage> {
        self.0.lock().peek(watch).map(|own| own.messages.iter().cloned().collect()).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_messages_of_a_watch_are_kept_within_their_limits() {
        let watch = |tenant: &str| WatchId::new(&tenant.into(), "fridges");
        let recent = RecentMessages::default();
        for number in (0..=255).cycle().take(2 * MAX_MESSAGES) {
            recent.note(&watch("a"), None, &[number], Timestamp::from_nanos(0));
        }
        assert_eq!(recent.of(&watch("a")).len(), MAX_MESSAGES);
        assert_eq!(*recent.of(&watch("a"))[0].body, [255]);
        assert!(recent.of(&watch("b")).is_empty());

        recent.note(&watch("a"), None, &vec![0; MAX_BYTES], Timestamp::from_nanos(0));
        assert_eq!(recent.of(&watch("a")).len(), 1);
    }
}
