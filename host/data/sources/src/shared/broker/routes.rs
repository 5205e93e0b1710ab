//! The subscribers of a connection, by their filters. Gives each message to those that want it, and commits their rows.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use futures::StreamExt as _;
use inquisitor_attempts::Reception;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

use super::audience::{Audience, Subscribers};
use super::heard::takes_copy;
use super::message::Message;
use super::parameters::is_shared;
use super::protocol::Protocol;
use super::subscriber::Subscriber;

/// The inboxes whose rows wait for the journal at the same time. They share its commits.
const COMMITS_AT_ONCE: usize = 256;

/// The characters that separate the levels of a topic, and the wildcards, in any protocol.
const SEPARATORS: [char; 2] = ['/', '.'];
const WILDCARDS: [char; 4] = ['+', '#', '*', '>'];

#[derive(Default)]
pub(super) struct Routes {
    subscribers: Subscribers,
    /// By the [`stem`] of each filter, and then by the filter. A protocol without filters has the empty one.
    audiences: BTreeMap<String, BTreeMap<String, Audience>>,
    /// The subscribers that have rows in memory.
    uncommitted: Subscribers,
    /// The names and the filters of former subscribers. The broker may still have those filters.
    pub(super) departed: Vec<(String, Vec<String>)>,
}

impl Routes {
    /// Adds a subscriber. It replaces one of the same name, whose inquiry was driven before.
    pub(super) fn add(&mut self, subscriber: &Arc<Subscriber>) {
        if let Some(earlier) = self.subscribers.insert(subscriber.name.clone(), subscriber.clone()) {
            self.remove_filters(&earlier);
        }
        for filter in filters(subscriber) {
            let of_stem = self.audiences.entry(stem(filter).to_owned()).or_default();
            of_stem.entry(filter.to_owned()).or_default().add(subscriber);
        }
    }

    /// Removes a subscriber, if it is there. It gets no further message.
    pub(super) fn remove(&mut self, subscriber: &Arc<Subscriber>) {
        if self.subscribers.get(&subscriber.name).is_some_and(|known| Arc::ptr_eq(known, subscriber)) {
            self.subscribers.remove(&subscriber.name);
            self.remove_filters(subscriber);
            self.departed.push((subscriber.name.clone(), subscriber.asked.topics.clone()));
        }
    }

    fn remove_filters(&mut self, subscriber: &Subscriber) {
        for filter in filters(subscriber) {
            let Some(of_stem) = self.audiences.get_mut(stem(filter)) else { continue };
            let Some(audience) = of_stem.get_mut(filter) else { continue };
            audience.remove(subscriber);
            if audience.is_empty() {
                of_stem.remove(filter);
            }
            if of_stem.is_empty() {
                self.audiences.remove(stem(filter));
            }
        }
    }

    pub(super) fn subscribers(&self) -> &Subscribers {
        &self.subscribers
    }

    pub(super) fn audience(&self, filter: &str) -> Option<&Audience> {
        self.audiences.get(stem(filter))?.get(filter)
    }

    /// Returns the other filters that might match a topic which `filter` matches.
    pub(super) fn neighbours<'a>(&'a self, filter: &'a str) -> impl Iterator<Item = &'a String> {
        let own = stem(filter);
        let above = stems(own).filter_map(|stem| self.audiences.get(stem));
        let later = self.audiences.range::<str, _>((Bound::Excluded(own), Bound::Unbounded));
        let below = later.take_while(move |(stem, _)| own != filter && stem.starts_with(own));
        above
            .chain(below.map(|(_, of_stem)| of_stem))
            .flat_map(BTreeMap::keys)
            .filter(move |other| *other != filter)
    }

    /// Gives a message to the subscribers that want it.
    pub(super) fn deliver<P: Protocol>(&mut self, message: &Message, at: Timestamp) {
        let mut found = Subscribers::new();
        for stem in stems(&message.topic) {
            for (filter, audience) in self.audiences.get_mut(stem).into_iter().flatten() {
                let is_match = filter.is_empty() || is_shared(filter) || P::matches(filter, &message.topic);
                let ids = &message.subscriptions;
                if is_match && (ids.is_empty() || ids.contains(&P::subscription_id(filter))) {
                    audience.note(message, at);
                    audience.find(message, at, &mut found);
                }
            }
        }
        for (name, subscriber) in found {
            if takes_copy::<P>(&subscriber.asked.topics, message) && subscriber.take(message, at) {
                self.uncommitted.insert(name, subscriber);
            }
        }
    }
}

/// Commits the rows that the subscribers have in memory. Returns whether the broker may forget their messages.
pub(super) async fn commit(routes: &Mutex<Routes>) -> bool {
    let uncommitted = Vec::from_iter(routes.lock().uncommitted.values().cloned());
    let commits = Vec::from_iter(uncommitted.iter().map(|subscriber| subscriber.inbox.commit(None)));
    let receptions: Vec<_> = futures::stream::iter(commits).buffered(COMMITS_AT_ONCE).collect().await;

    let mut routes = routes.lock();
    for (subscriber, reception) in uncommitted.into_iter().zip(receptions) {
        match reception {
            Some(Reception::Stored) => {}
            // The broker would hold back the messages of all subscribers, not just those of this one.
            Some(Reception::Full) if routes.subscribers.len() > 1 => {
                subscriber.inbox.buffer.lock().lose_rows();
            }
            Some(Reception::Ended) => routes.remove(&subscriber),
            Some(Reception::Full) | None => continue,
        }
        routes.uncommitted.remove(&subscriber.name);
    }
    routes.uncommitted.is_empty()
}

/// Returns the filters of a subscriber, each once.
fn filters(subscriber: &Subscriber) -> Vec<&str> {
    let mut filters = Vec::from_iter(subscriber.asked.topics.iter().map(String::as_str));
    filters.sort_unstable();
    filters.dedup();
    if filters.is_empty() { vec![""] } else { filters }
}

/// Returns the whole levels with which each topic of a filter begins.
fn stem(filter: &str) -> &str {
    if is_shared(filter) {
        return "";
    }
    match filter.find(WILDCARDS) {
        Some(wildcard) => &filter[..filter[..wildcard].rfind(SEPARATORS).unwrap_or(0)],
        None => filter,
    }
}

/// Returns the [stems](stem) of all filters that may match a topic.
fn stems(topic: &str) -> impl Iterator<Item = &str> {
    let inner = topic.match_indices(SEPARATORS).map(|(position, _)| position);
    let ends = inner.chain([topic.len()]).filter(|end| *end > 0);
    std::iter::once("").chain(ends.map(|end| &topic[..end]))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::mqtt::Client;

    proptest! {
        #[test]
        fn each_filter_that_matches_a_topic_is_among_its_stems(
            filter in r"((a|b\.c|\*|\+|)/){0,3}(a|b\.c|\+|#|)",
            topic in r"((a|b\.c|\*|)/){0,3}(a|b\.c)",
        ) {
            if Client::matches(&filter, &topic) {
                prop_assert_eq!(stems(&topic).filter(|own| *own == stem(&filter)).count(), 1);
            }
        }
    }
}
