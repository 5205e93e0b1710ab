//! Decides which subscribers of one filter get a message. Thousands of sensors may share a wildcard and pick their rows
//! with `where`, and a message must cost no more than the work of its own sensor.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use inquisitor_substrate::message::{Decoder, topic_label};
use inquisitor_values::{Timestamp, WatchId};

use super::decode::{Arrival, Decode, Noting};
use super::message::Message;
use super::subscriber::Subscriber;
use crate::recent::MAX_WATCHES;
use crate::shared::selections::Selections;

/// Subscribers by name.
pub(super) type Subscribers = BTreeMap<String, Arc<Subscriber>>;

/// The watch and the subscription of a [`Noting`].
type NotingKey = (WatchId, Option<Arc<str>>);

/// The subscribers of one filter.
#[derive(Default)]
pub(super) struct Audience {
    /// Those that get every message.
    readers_of_all: Subscribers,
    /// Those with a `where`, by [`Selection::form`](super::parameters::Selection::form).
    groups: HashMap<String, Group>,
    /// Where the messages are kept among the recent ones, each with its number of subscribers.
    notings: HashMap<NotingKey, (Noting, usize)>,
}

/// Subscribers that select among the same rows.
struct Group {
    decoder: Arc<Decoder>,
    all: Subscribers,
    /// Those that have had no row yet. They get every message, so that their steps can say what is wrong with the messages.
    newcomers: Subscribers,
    names: Selections<String>,
}

impl Audience {
    pub(super) fn add(&mut self, subscriber: &Arc<Subscriber>) {
        let name = &subscriber.name;
        if let Some(noting) = &subscriber.asked.noting {
            let key = (noting.watch.clone(), noting.subscription.clone());
            self.notings.entry(key).or_insert((noting.clone(), 0)).1 += 1;
        }
        let Some(selection) = &subscriber.asked.selection else {
            self.readers_of_all.insert(name.clone(), subscriber.clone());
            return;
        };
        let group = self.groups.entry(selection.form.clone()).or_insert_with(|| Group {
            decoder: selection.decoder.clone(),
            all: Subscribers::new(),
            newcomers: Subscribers::new(),
            names: Selections::default(),
        });
        group.all.insert(name.clone(), subscriber.clone());
        group.newcomers.insert(name.clone(), subscriber.clone());
        group.names.add(&selection.conditions, &group.decoder, name.clone());
    }

    pub(super) fn remove(&mut self, subscriber: &Subscriber) {
        let name = &subscriber.name;
        if let Some(noting) = &subscriber.asked.noting
            && let Entry::Occupied(mut entry) =
                self.notings.entry((noting.watch.clone(), noting.subscription.clone()))
        {
            entry.get_mut().1 -= 1;
            if entry.get().1 == 0 {
                entry.remove();
            }
        }
        self.readers_of_all.remove(name);
        if let Some(selection) = &subscriber.asked.selection
            && let Some(group) = self.groups.get_mut(&selection.form)
        {
            group.all.remove(name);
            group.newcomers.remove(name);
            group.names.remove(&selection.conditions, &group.decoder, name);
            if group.all.is_empty() {
                self.groups.remove(&selection.form);
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.readers_of_all.is_empty() && self.groups.is_empty()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Subscriber>> {
        self.readers_of_all.values().chain(self.groups.values().flat_map(|group| group.all.values()))
    }

    /// Keeps a message among the recent ones of the subscribers' watches.
    pub(super) fn note(&self, message: &Message, at: Timestamp) {
        for (noting, _) in self.notings.values().take(MAX_WATCHES.get()) {
            noting.note(message, at);
        }
    }

    /// Adds the subscribers that may want a message to `found`.
    pub(super) fn find(&mut self, message: &Message, at: Timestamp, found: &mut Subscribers) {
        found.extend(self.readers_of_all.clone());
        // A step with a `where` reads a `stream` source, which ignores retained messages.
        if !message.delivery.is_retained {
            for group in self.groups.values_mut() {
                group.find(message, at, found);
            }
        }
    }
}

impl Group {
    fn find(&mut self, message: &Message, at: Timestamp, found: &mut Subscribers) {
        let mut add = |subscriber: &Arc<Subscriber>| {
            found.insert(subscriber.name.clone(), subscriber.clone());
        };
        let arrival = Arrival { at, kept_since: None };
        let Ok(rows) = Decode::decode(self.decoder.as_ref(), message, arrival) else {
            // Only the topic tells whose message was unreadable.
            for subscriber in self.all.values() {
                let mut selection = subscriber.asked.selection.iter();
                if selection.all(|own| own.conditions.may_hold(|column| topic_label(&message.topic, column)))
                {
                    add(subscriber);
                }
            }
            return;
        };
        self.newcomers.retain(|_, subscriber| !subscriber.has_had_rows());
        self.newcomers.values().for_each(&mut add);
        for line in rows.lines.lines() {
            self.names
                .find(line, |names| names.iter().filter_map(|name| self.all.get(name)).for_each(&mut add));
        }
    }
}
