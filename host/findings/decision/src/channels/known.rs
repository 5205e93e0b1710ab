//! Which channels an instrument has, and which subject each reading belongs to.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::finding::Unjudged;
use inquisitor_model::reserved::Reserved;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{SubjectName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::revisions::{keeps_source, name_after_edit, reads_alike};
use crate::table::{Row, Table};

/// The most channels of an inquiry, beside the first of each instrument. A finding has to fit into one log entry.
pub const MAX_CHANNELS: usize = 1000;
/// The longest name of a channel, in bytes. It becomes part of keys and labels.
pub const MAX_NAME_BYTES: usize = 256;

/// The channels that have been heard of, by quantity and then by instrument.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Channels(BTreeMap<String, BTreeMap<String, OfInstrument>>);

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
struct OfInstrument {
    /// The subject of each channel, with the earliest time at which it is known to have existed.
    subjects: BTreeMap<SubjectName, Timestamp>,
    /// The number of channels that the instrument has stated. Some may never have given a reading.
    stated: usize,
    /// Whether a channel has no subject because it exceeds a limit.
    has_refused: bool,
    /// Whether the instrument also gave numbers without a channel.
    has_unnamed: bool,
    /// The channel to which the readings without a channel belong, up to each time at which a second sensor appeared.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    firsts: Vec<(Timestamp, SubjectName)>,
}

impl OfInstrument {
    /// Adds the channel of a row, if it is within the limits. `room` counts down from [`MAX_CHANNELS`].
    fn add(&mut self, subject: &SubjectName, channel: &str, time: Timestamp, room: &mut usize) {
        if self.subjects.contains_key(subject) {
            return;
        }
        let cost = usize::from(!self.subjects.is_empty());
        if channel.len() <= MAX_NAME_BYTES && cost <= *room {
            *room -= cost;
            self.subjects.insert(subject.clone(), time);
        } else {
            self.has_refused = true;
        }
    }

    /// Notes that the readings without a channel up to `until` belong to `subject`.
    fn add_first(&mut self, subject: SubjectName, until: Timestamp) {
        let entry = (until, subject);
        if let Err(position) = self.firsts.binary_search(&entry) {
            self.firsts.insert(position, entry);
            self.has_unnamed = false;
        }
    }

    /// Returns the channel of a reading that names none, if it turned out to be that of the first of several sensors.
    fn first_at(&self, time: Timestamp) -> Option<&SubjectName> {
        self.firsts.iter().find(|(until, _)| time <= *until).map(|(_, subject)| subject)
    }

    fn is_single(&self) -> bool {
        self.subjects.len() == 1 && self.missing() == 0
    }

    /// Returns the least number of channels that have no subject.
    fn missing(&self) -> usize {
        self.stated.saturating_sub(self.subjects.len()).max(usize::from(self.has_refused))
    }
}

impl Channels {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns these channels together with those of the table's readings.
    pub(crate) fn with(mut self, plan: &Plan, table: &Table<'_>) -> Self {
        let known = self.0.values().flat_map(BTreeMap::values);
        let used: usize = known.map(|one| one.subjects.len().saturating_sub(1)).sum();
        let mut room = MAX_CHANNELS.saturating_sub(used);
        let mut is_judged = BTreeMap::new();
        let rows = Vec::from_iter(runs_of_period(plan, table).filter(|row| table.channel(*row).is_some()));
        for rows in rows.chunk_by(|one, next| names(table, *one) == names(table, *next)) {
            let (quantity, id) = names(table, rows[0]);
            if !*is_judged.entry((quantity, id)).or_insert_with(|| is_judged_by_channel(plan, quantity, id)) {
                continue;
            }
            let own = self.0.entry(quantity.to_owned()).or_default().entry(id.to_owned()).or_default();
            for &row in rows {
                let Some((channel, subject)) = table.channel_and_subject(row) else { continue };
                own.add(subject, channel, table.heard(row), &mut room);
                own.stated = own.stated.max(stated_count(table, row));
                if let Some(first) = Reserved(table.attributes(row)).first_channel() {
                    let subject = plan.channel_name(id, first);
                    own.add(&subject, first, table.heard(row), &mut room);
                    if own.subjects.contains_key(&subject) {
                        own.add_first(subject, table.observed(row).time);
                    }
                }
            }
        }
        if !self.is_empty() {
            self.note_unnamed(plan, table);
        }
        self
    }

    fn note_unnamed(&mut self, plan: &Plan, table: &Table<'_>) {
        for row in runs_of_period(plan, table)
            .filter(|row| table.numeric[*row as usize] && table.channel(*row).is_none())
        {
            let (quantity, id) = names(table, row);
            if let Some(own) = self.0.get_mut(quantity).and_then(|instruments| instruments.get_mut(id)) {
                own.has_unnamed |= own.first_at(table.heard(row)).is_none();
            }
        }
    }

    /// Notes that a channel existed at `time`, whether or not it has readings.
    pub(crate) fn expect(&mut self, quantity: &str, id: &str, subject: &str, time: Timestamp) {
        let instruments = self.0.entry(quantity.to_owned()).or_default();
        let own = instruments.entry(id.to_owned()).or_default();
        let since = own.subjects.entry(subject.into()).or_insert(time);
        *since = time.min(*since);
    }

    /// Expects the channels that `other` had heard of before `until`.
    pub(crate) fn expect_all(&mut self, other: &Self, until: Timestamp) {
        for (quantity, instruments) in &other.0 {
            for (id, own) in instruments {
                for (subject, since) in own.subjects.iter().filter(|(_, since)| **since < until) {
                    self.expect(quantity, id, subject, *since);
                }
            }
        }
    }

    pub(super) fn since(&self, quantity: &str, id: &str, subject: &str) -> Option<Timestamp> {
        self.several(quantity, id)?.subjects.get(subject).copied()
    }

    /// Returns the instruments that have several channels of a quantity.
    pub(super) fn with_several(&self, quantity: &str) -> Vec<&str> {
        let instruments = self.0.get(quantity).into_iter().flatten();
        instruments.filter(|(_, own)| !own.is_single()).map(|(id, _)| id.as_str()).collect()
    }

    /// Keeps the channels that go on after an edit, with the names that they have in the plan `after`.
    pub(crate) fn hand_over(&mut self, before: &Plan, after: &Plan) {
        for instruments in self.0.values_mut() {
            instruments.retain(|id, _| reads_alike(before, after, id) && keeps_source(before, after, id));
            for own in instruments.values_mut() {
                let subjects = own.subjects.iter();
                own.subjects =
                    subjects.map(|(name, since)| (name_after_edit(before, after, name), *since)).collect();
                for (_, name) in &mut own.firsts {
                    *name = name_after_edit(before, after, name);
                }
            }
        }
    }

    fn several(&self, quantity: &str, id: &str) -> Option<&OfInstrument> {
        self.0.get(quantity)?.get(id).filter(|own| !own.is_single())
    }

    /// Returns the subjects of an instrument. Its own id stands for all that has no channel's name.
    pub(crate) fn subjects<'s>(&'s self, quantity: &str, id: &'s str) -> Vec<&'s str> {
        let Some(own) = self.several(quantity, id) else { return vec![id] };
        let mut subjects: Vec<&str> = own.subjects.keys().map(SubjectName::as_str).collect();
        if own.has_unnamed || own.missing() > 0 {
            subjects.push(id);
        }
        subjects
    }

    /// Returns the subject of a row, or `None` if its channel exceeds a limit.
    pub(crate) fn subject_of<'s>(&'s self, table: &Table<'s>, row: Row) -> Option<&'s str> {
        let (quantity, id) = names(table, row);
        let Some(own) = self.several(quantity, id) else { return Some(id) };
        match table.channel_and_subject(row) {
            Some((_, subject)) => own.subjects.get_key_value(subject).map(|(subject, _)| subject.as_str()),
            None => Some(own.first_at(table.heard(row)).map_or(id, SubjectName::as_str)),
        }
    }

    /// Returns why `subject` cannot conform, if it stands for channels that have no subject of their own.
    pub(crate) fn missing(&self, quantity: &str, subject: &str) -> Option<Unjudged> {
        let own = self.several(quantity, subject).filter(|own| own.missing() > 0)?;
        Some(Unjudged::MissingChannels {
            instrument: subject.to_owned(),
            judged: own.subjects.len(),
            channels: own.subjects.len() + own.missing(),
            exceeds_limits: own.has_refused,
        })
    }

    /// Returns whether `subject` is the sensor whose readings had no channel until a second one appeared.
    pub(crate) fn is_first(&self, quantity: &str, id: &str, subject: &str) -> bool {
        self.several(quantity, id)
            .and_then(|own| own.firsts.last())
            .is_some_and(|(_, first)| first == subject)
    }

    /// Returns whether `subject` is the only channel of the instrument `id`, and so goes by that id.
    pub(crate) fn is_single(&self, id: &str, subject: &str) -> bool {
        let mut of_quantities = self.0.values().filter_map(|instruments| instruments.get(id));
        of_quantities.any(|own| own.is_single() && own.subjects.contains_key(subject))
    }
}

/// Returns the first row of each run, unless the run lies wholly in the lead-in of a period. An edit may have removed such
/// a channel before the period began.
fn runs_of_period(plan: &Plan, table: &Table<'_>) -> impl Iterator<Item = Row> {
    let mut from = None;
    if plan.calendar().is_some() {
        from = plan.requirements.iter().map(|asked| asked.from).min().flatten();
    }
    let runs =
        table.runs().filter(move |run| run.clone().rev().any(|row| Some(table.time[row as usize]) >= from));
    runs.map(|run| run.start)
}

/// Returns whether a row only says that a watched channel has no value in this round, so that `max_gap` judges the hole.
/// A belief knows no channels, and would see no hole.
pub(crate) fn is_missed_poll(plan: &Plan, table: &Table<'_>, row: Row) -> bool {
    table.channel(row).is_some()
        && Reserved(table.attributes(row)).is_missing()
        && is_watched(plan, names(table, row).1)
        && plan.belief.is_none()
}

/// Returns how many channels a row says that its quantity has at least.
pub(super) fn stated_count(table: &Table<'_>, row: Row) -> usize {
    Reserved(table.attributes(row)).channel_count()
}

fn is_watched(plan: &Plan, id: &str) -> bool {
    plan.instruments.get(id).is_some_and(|planned| planned.probe_interval.is_some())
}

/// Returns the quantity and the instrument of a row.
pub(super) fn names<'a>(table: &Table<'a>, row: Row) -> (&'a str, &'a str) {
    let quantity = table.quantities[table.quantity[row as usize] as usize];
    (quantity, table.instruments[table.instrument(row) as usize])
}

/// Returns whether a requirement may need the quantity, and each channel of the instrument has to cover the whole period.
/// That is not so if the steps of a one-time inquiry ask for different things, one after another.
fn is_judged_by_channel(plan: &Plan, quantity: &str, id: &str) -> bool {
    if !plan.is_required(quantity) && plan.derived.is_empty() {
        return false;
    }
    if is_watched(plan, id) {
        return true;
    }
    let mut asked = plan.steps.iter().filter_map(|step| match &step.action {
        Action::Observe { instrument, parameters, counts: true } if instrument == id => Some(parameters),
        _ => None,
    });
    let first = asked.next();
    asked.all(|parameters| Some(parameters) == first)
}
