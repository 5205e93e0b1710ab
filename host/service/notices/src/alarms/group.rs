//! The alarms of one outage in a message, and the words for them. This module does no I/O.

use std::collections::BTreeSet;

use inquisitor_model::format::elapsed;
use inquisitor_report::printable;
use inquisitor_values::Timestamp;

use super::item::Item;
use super::membership::Membership;
use crate::outages::{Outage, OutageCause, SensorState};

/// A subject line takes further names until they have this many bytes. The text has all names.
const NAMES_IN_SUBJECT: usize = 120;
/// The maximum number of different errors that a message quotes for one outage.
const MAX_ERRORS: usize = 3;

/// Either the open or the closed alarms of one outage.
pub(crate) struct Group<'a> {
    outage: &'a Outage,
    pub(crate) items: Vec<&'a Item>,
    /// The first item of each part of the outage.
    parts: Vec<(&'a Item, &'a Membership)>,
}

/// A sensor that a message names.
struct Name {
    text: String,
    part: i64,
    position: usize,
    /// Whether an earlier message has named it.
    is_known: bool,
}

/// The sensors of a part that a recipient knows of after a message.
pub(crate) struct Naming<'a> {
    /// An alarm of the part, whose deliveries keep the record.
    pub(crate) item: &'a Item,
    pub(crate) part: i64,
    /// The number of sensors from the start of the part's list.
    pub(crate) sensors: usize,
}

impl<'a> Group<'a> {
    /// Returns the groups among these items. A silence that ends out of limits is told by itself.
    pub(crate) fn all(items: &[&'a Item]) -> Vec<Self> {
        let mut groups: Vec<Self> = Vec::new();
        for &item in items.iter().filter(|item| !item.ends_out_of_limits()) {
            let Some(member) = &item.membership else { continue };
            let outage = &member.part.outage;
            match groups.iter_mut().find(|group| group.outage == outage && group.is_open() == item.is_open())
            {
                Some(group) => {
                    group.items.push(item);
                    if group.parts.iter().all(|(_, other)| other.part.id != member.part.id) {
                        group.parts.push((item, member));
                    }
                }
                None => groups.push(Self { outage, items: vec![item], parts: vec![(item, member)] }),
            }
        }
        for group in &mut groups {
            // Watches run side by side, so the order of their alarms is a matter of chance.
            group.parts.sort_by(|(one, _), (other, _)| one.inquiry.plan.name.cmp(&other.inquiry.plan.name));
        }
        groups.retain(|group| !group.names().is_empty());
        groups
    }

    fn is_open(&self) -> bool {
        self.items[0].is_open()
    }

    /// Returns whether the group has a single sensor, whose own paragraph says more.
    pub(crate) fn is_single(&self) -> bool {
        self.items.len() == 1 && self.parts.iter().all(|(_, member)| member.part.sensors.len() == 1)
    }

    /// Returns the name of the watch, if it heads the group instead of each sensor.
    fn watch(&self) -> Option<&str> {
        let inquiry = &self.items[0].inquiry;
        let is_shared = self.parts.iter().all(|(item, _)| item.inquiry.id == inquiry.id);
        if is_shared && self.outage.cause != OutageCause::Host { Some(&inquiry.plan.name) } else { None }
    }

    /// Returns whether the message can speak of all sensors of the watch that depend on the cause.
    fn is_total(&self) -> bool {
        self.watch().is_some()
            && self.parts.iter().all(|(_, member)| member.part.is_total && member.part.resumed.is_none())
    }

    /// The new names come first, because a receiver may cut the message.
    fn names(&self) -> Vec<Name> {
        let has_heading = self.watch().is_some();
        let mut names = Vec::new();
        for (item, member) in &self.parts {
            for (position, sensor) in member.part.sensors.iter().enumerate() {
                let is_listed = if self.is_open() {
                    sensor.state == SensorState::Silent
                } else {
                    sensor.state == SensorState::Back && !member.silent_now.contains(&sensor.subject)
                };
                if is_listed {
                    let text = if has_heading {
                        item.sensor_name(&sensor.subject)
                    } else {
                        item.name_of(&sensor.subject)
                    };
                    names.push(Name {
                        text,
                        part: member.part.id,
                        position,
                        is_known: position < member.named,
                    });
                }
            }
        }
        names.sort_by_key(|name| name.is_known);
        names
    }

    /// Returns the words before the names of this many sensors.
    fn lead(&self, count: usize, now: Timestamp) -> String {
        let first = self.items[0];
        let sensors = self.outage.sensors(count);
        let since = self.parts.iter().map(|(_, member)| member.part.since).max().unwrap_or(now);
        let since = first.clock(since, now);
        let until = first.clock(self.outage.noticed, now);
        let words = match (&self.outage.cause, self.is_open()) {
            (OutageCause::Host, true) => format!("The host was down until {until}; still no reading of"),
            (OutageCause::Host, false) => {
                format!("The host was down until {until}; the gap in the readings of {sensors} has ended:")
            }
            (cause, true) if self.is_total() => {
                format!("no reading of any sensor behind {cause} since {since}:")
            }
            (_, true) => format!("no reading of {sensors} since {since}:"),
            (_, false) => format!("readings of {sensors} arrive again:"),
        };
        let warning = if self.is_open() && self.items.iter().any(|item| item.chatters) {
            "alarm keeps coming back; "
        } else {
            ""
        };
        let heading = self.watch().map(|watch| format!("{watch}: ")).unwrap_or_default();
        printable(&format!("{heading}{warning}{words}")).into_owned()
    }

    /// Returns the first line of the paragraph, up to the end of this many names.
    fn line(&self, names: &[Name], count: usize, now: Timestamp) -> String {
        let listed = Vec::from_iter(names[..count].iter().map(|name| name.text.as_str()));
        format!("{} {}", self.lead(names.len(), now), listed.join("; "))
    }

    pub(crate) fn headline(&self, now: Timestamp) -> String {
        let names = self.names();
        let mut count = 0;
        let mut bytes = 0;
        while count < names.len() && bytes < NAMES_IN_SUBJECT {
            bytes += names[count].text.len() + "; ".len();
            count += 1;
        }
        let line = self.line(&names, count, now);
        if count < names.len() { format!("{line}; and {} more", names.len() - count) } else { line }
    }

    pub(crate) fn page(&self, pages: &str) -> String {
        format!("{}/outage", self.items[0].page(pages))
    }

    pub(crate) fn paragraph(&self, pages: &str, now: Timestamp) -> String {
        let names = self.names();
        let mut lines = vec![self.line(&names, names.len(), now)];
        lines.extend(self.items[0].reason_to_repeat());
        lines.extend(self.items.iter().find_map(|item| item.chatter_remark()));
        if let Some(age) = self.items.iter().find_map(|item| item.age) {
            lines.push(format!("Readings arrive {} old, so check the clock.", elapsed(age)));
        }
        lines.extend(self.items.iter().find_map(|item| item.site.clone()));
        let errors = BTreeSet::from_iter(self.items.iter().filter_map(|item| item.failure.as_ref()));
        lines.extend(errors.iter().take(MAX_ERRORS).map(|error| format!("Last error: {}", printable(error))));
        let is_acknowledged = self.items.iter().all(|item| item.alarm().acknowledgement.is_some());
        let action = if is_acknowledged { "Nothing to acknowledge" } else { "Acknowledge all" };
        lines.push(format!("{action}: {}", self.page(pages)));
        lines.join("\n")
    }

    /// Returns the sensors that the message has named as silent. `has_arrived` tells whether a passage of the message
    /// has reached the recipient uncut.
    pub(crate) fn namings(&self, has_arrived: impl Fn(&str) -> bool, now: Timestamp) -> Vec<Naming<'a>> {
        if !self.is_open() {
            return Vec::new();
        }
        let names = self.names();
        let arrived = if self.is_total() && has_arrived(&self.lead(names.len(), now)) {
            names.len()
        } else {
            Vec::from_iter(1..=names.len())
                .partition_point(|count| has_arrived(&self.line(&names, *count, now)))
        };
        let mut namings = Vec::new();
        for &(item, member) in &self.parts {
            let part = member.part.id;
            let first_cut = names[arrived..].iter().find(|name| name.part == part && !name.is_known);
            let sensors = first_cut.map_or(member.part.sensors.len(), |name| name.position);
            if sensors > member.named {
                namings.push(Naming { item, part, sensors });
            }
        }
        namings
    }
}
