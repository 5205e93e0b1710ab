//! The state that a running inquiry has in addition to its latest readings: its clock, and a summary of the
//! older readings that it has dropped from its history.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::finding::{RequirementFinding, Unjudged};
use inquisitor_model::loss::Losses;
use inquisitor_model::subject::Instruments as _;
use inquisitor_statistics::belief::Departures;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::limits::Limits;
use super::tally::Tally;
use crate::channels::Channels;
use crate::dissent::Dissenters;
use crate::exclusions::Judged;
use crate::part::Part;
use crate::revisions::{Stints, Terms, is_calibrated_alike, keeps_source, name_after_edit, reads_alike};
use crate::table::Table;

/// The start time and the current time of a running inquiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clock {
    /// When the inquiry began.
    pub since: Timestamp,
    /// The current time.
    pub now: Timestamp,
    /// Whether this is the final finding. If so, no more readings will arrive for the rest of a requirement's
    /// period.
    pub has_ended: bool,
}

/// A step of the host's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockSet {
    /// The time that the clock would have shown.
    pub from: Timestamp,
    /// The time that it showed instead.
    pub to: Timestamp,
}

/// The summary that a running inquiry keeps of the readings that it has dropped from its history. Each
/// finding passes it on to the next.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Carryover {
    /// The time up to which the summaries cover the readings, or `None` for a new inquiry.
    pub(super) settled: Option<Timestamp>,
    /// When the verdict began, if the inquiry has continued it from its predecessor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began: Option<Timestamp>,
    /// When each instrument was added that has joined since then, such as one for a new file of a pattern.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub joined: BTreeMap<String, Timestamp>,
    /// For each instrument, the start time of the latest call to it whose readings were judged. This is used
    /// to detect late readings. A reading is late if a later call returns it and the summaries already cover
    /// its time.
    #[serde(default)]
    pub(super) called: BTreeMap<String, Timestamp>,
    /// The start time of the first call to an instrument that returned an observation.
    #[serde(default)]
    first_call: Option<Timestamp>,
    /// The summary of each subject's values over time, keyed by requirement and then by subject.
    pub(crate) courses: BTreeMap<String, BTreeMap<SubjectName, Tally>>,
    /// For each quantity, the instruments that have given a reading of it. They are still expected to measure
    /// it, even if they stop giving readings.
    #[serde(default)]
    witnesses: BTreeMap<String, BTreeSet<String>>,
    /// The channels that have been heard of. Like the witnesses, they are still expected if they fall silent.
    #[serde(default, skip_serializing_if = "Channels::is_empty")]
    pub(crate) channels: Channels,
    /// For each quantity, the instruments with a reading that is not a number or does not convert to the
    /// quantity's unit.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) incomparable: BTreeMap<String, BTreeSet<String>>,
    /// For each quantity, the unit of its summaries.
    units: BTreeMap<String, String>,
    /// For each instrument, the time of its latest reading.
    pub(super) heard: BTreeMap<String, Timestamp>,
    /// The times at which the belief was in a state other than the asserted one.
    #[serde(default)]
    pub(crate) departures: Departures,
    /// The time up to which the belief has confirmed the asserted state, and the lowest probability of that
    /// state until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) held: Option<(Timestamp, f64)>,
    /// The instruments that were outvoted during the time that `held` covers.
    #[serde(default, skip_serializing_if = "Dissenters::is_empty")]
    pub(crate) outvoted: Dissenters,
    /// Instruments with data that reached the host and were dropped before they were judged.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub lost: BTreeSet<String>,
    /// The losses whose data can never be recovered.
    #[serde(default, skip_serializing_if = "Losses::is_empty")]
    pub losses: Losses,
    /// For each instrument whose clock is ahead of the host's clock, the difference between the clocks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub clocks_ahead: BTreeMap<String, TimeSpan>,
    /// The latest steps of the host's clock, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clock_steps: Vec<ClockSet>,

    /// The time ranges in which each requirement applied to each instrument. Needed only if the manifest was
    /// edited during the time that is judged. It is shared, because each part of a requirement copies the carryover.
    #[serde(skip)]
    pub(crate) stints: Arc<Stints>,
    /// For each instrument, the times of the edits that may have changed its channels.
    #[serde(skip)]
    pub(crate) channel_edits: BTreeMap<String, Vec<Timestamp>>,
    /// The part that is being judged, if a long range is judged in parts.
    #[serde(skip)]
    pub(crate) part: Option<Part>,
    /// Whether the readings come from the stored series. A summary of the series is dropped if a reading comes too late
    /// for it, so no reading is late.
    #[serde(skip)]
    pub is_of_series: bool,
    /// The losses whose data a later round may still read. This field is set again for each finding.
    #[serde(skip)]
    pub recoverable: Losses,
    /// The instruments with rows that a round failed to read, and that are still waiting to be read. Set anew
    /// for each finding.
    #[serde(skip)]
    pub behind: BTreeSet<String>,
}

impl Carryover {
    /// The time up to which the carryover covers the record; `None` for a new inquiry.
    pub fn settled(&self) -> Option<Timestamp> {
        self.settled
    }

    /// Returns false for a requirement that only other parts have to judge.
    pub(crate) fn asks_for(&self, asked: &Requirement) -> bool {
        self.part.as_ref().is_none_or(|part| part.requirements.contains(&asked.id))
    }

    /// Whether the carryover holds a summary for at least one subject.
    pub fn has_courses(&self) -> bool {
        !self.courses.is_empty()
    }

    /// Returns whether readings came too late for the summaries, and would change them.
    pub fn lacks_late_readings(&self) -> bool {
        self.courses.values().flat_map(BTreeMap::values).any(|tally| tally.unsummarized + tally.late > 0)
    }

    /// Removes the summaries of the instruments that have joined, and have no reading yet. Each begins at its first row.
    pub fn drop_unstarted(&mut self, plan: &Plan) {
        for subjects in self.courses.values_mut() {
            subjects.retain(|name, tally| {
                tally.samples > 0 || !self.joined.contains_key(plan.instrument_of(name))
            });
        }
    }

    /// Takes the losses of `other`, with their times converted by `convert`.
    pub fn take_unread(&mut self, other: &Self, convert: impl Fn(Timestamp) -> Timestamp) {
        self.lost.clone_from(&other.lost);
        self.behind.clone_from(&other.behind);
        self.losses = other.losses.with_times(&convert);
        self.recoverable = other.recoverable.with_times(&convert);
    }

    /// Returns the carryover for the inquiry that takes over after an edit. `before` is the old plan, and
    /// `after` is the new plan. A subject's summary is kept if the edit did not change how the subject's
    /// instruments take their readings.
    #[must_use]
    pub fn handed_over(&self, before: &Plan, after: &Plan) -> Self {
        let mut next =
            Self { heard: self.heard.clone(), clocks_ahead: self.clocks_ahead.clone(), ..Self::default() };
        next.heard.retain(|id, _| reads_alike(before, after, id));
        next.clocks_ahead.retain(|id, _| reads_alike(before, after, id));
        next.channels.clone_from(&self.channels);
        next.channels.hand_over(before, after);
        next.witnesses.clone_from(&self.witnesses);
        next.witnesses.values_mut().for_each(|ids| ids.retain(|id| reads_alike(before, after, id)));

        for asked in &after.requirements {
            let courses = next.courses.entry(asked.id.clone()).or_default();
            let old = before
                .requirements
                .iter()
                .find(|old| (&old.id, &old.quantity) == (&asked.id, &asked.quantity));
            let derived = after.derived.iter().find(|derived| derived.quantity == asked.quantity);
            let unit = derived.map(|derived| derived.unit.as_str()).or(self.unit(&asked.quantity));
            let Some((old, unit)) =
                old.zip(unit).filter(|_| derived.is_none() || before.derived == after.derived)
            else {
                continue;
            };
            let [Ok(old_limits), Ok(limits)] =
                [old, asked].map(|one| Limits::new(one, unit, derived.is_some()))
            else {
                continue;
            };
            let has_same_terms = Terms::of(before, old) == Terms::of(after, asked);
            for (subject, tally) in self.courses.get(&asked.id).into_iter().flatten() {
                let instrument = before.instrument_of(subject);
                let goes_on = match before.instruments.contains_key(instrument) {
                    true if before.is_channel(subject) && !keeps_source(before, after, instrument) => false,
                    true => reads_alike(before, after, instrument),
                    false => self.witnesses.values().flatten().any(|id| reads_alike(before, after, id)),
                };
                let is_unchanged = has_same_terms && is_calibrated_alike(before, after, instrument);
                if let Some(tally) = tally.handed_over(&old_limits, &limits, is_unchanged).filter(|_| goes_on)
                {
                    courses.insert(name_after_edit(before, after, subject), tally);
                    next.units.extend(derived.is_none().then(|| (asked.quantity.clone(), unit.to_owned())));
                }
            }
        }
        next
    }

    /// Passes the summaries of one part of an edited requirement on to the next part. Edits split a
    /// requirement into consecutive parts, which `plan` lists newest first. `judged` is the result of the
    /// finished part, and `used` holds its summaries.
    pub(crate) fn take_part(&mut self, plan: &Plan, judged: &RequirementFinding, used: &Self) {
        let id = plan.earlier.requirement(&judged.id);
        let mut parts = plan
            .requirements
            .iter()
            .rev()
            .filter(|part| plan.earlier.requirement(&part.id) == id && part.quantity == judged.quantity)
            .skip_while(|part| part.id != judged.id);
        let (Some(old), Some(new)) = (parts.next(), parts.next()) else { return };
        self.courses.remove(&old.id);
        if let [Ok(before), Ok(after)] =
            [old, new].map(|part| Limits::new(part, &judged.unit, judged.expression.is_some()))
        {
            let passed = |(subject, tally): (&SubjectName, &Tally)| {
                Some((subject.clone(), tally.handed_over(&before, &after, false)?))
            };
            self.courses.insert(
                new.id.clone(),
                used.courses.get(&old.id).into_iter().flatten().filter_map(passed).collect(),
            );
        }
    }

    /// Notes that `subject` had to give readings at `time`, if it is a channel. A period may have none of its readings.
    pub fn expect_channel(&mut self, plan: &Plan, quantity: &str, subject: &str, time: Timestamp) {
        if plan.is_channel(subject) {
            self.channels.expect(quantity, plan.instrument_of(subject), subject, time);
        }
    }

    /// Expects the channels that `watch` had heard of before `until`.
    pub fn expect_channels_of(&mut self, watch: &Self, until: Timestamp) {
        self.channels.expect_all(&watch.channels, until);
    }

    /// Returns a copy with only the information about unread data, without the summaries of readings.
    #[must_use]
    pub fn only_unread(&self) -> Self {
        let lost = self.lost.clone();
        let losses = self.losses.clone();
        Self {
            lost,
            losses,
            recoverable: self.recoverable.clone(),
            behind: self.behind.clone(),
            ..Self::default()
        }
    }

    /// Returns this carryover updated with the readings in `table`, except for the subjects' summaries
    /// (`courses`). `asked` lists the quantities that the requirements and the belief depend on. `units`
    /// holds the units of the table's quantities.
    pub(super) fn after<'q>(
        &self,
        asked: impl Iterator<Item = &'q String>,
        table: &Table<'_>,
        judged: &Judged,
        units: &[Option<&str>],
        settled: Option<Timestamp>,
    ) -> Self {
        let mut next = Self { settled: self.settled.max(settled), ..self.clone() };
        for (quantity, unit) in table.quantities.iter().zip(units) {
            let Some(unit) = unit else { continue };
            next.units.entry((*quantity).to_owned()).or_insert_with(|| (*unit).to_owned());
        }
        for (instrument, latest) in table.instruments.iter().zip(table.latest()) {
            let Some(latest) = latest.max(self.heard(instrument)) else { continue };
            next.heard.insert((*instrument).to_owned(), latest);
        }
        for (observed, instrument) in &table.sources {
            let called = next
                .called
                .entry(table.instruments[*instrument as usize].to_owned())
                .or_insert(Timestamp::MIN);
            *called = observed.time.max(*called);
        }
        next.first_call = self.first_call.or(first_call(table));
        for name in BTreeSet::from_iter(asked.filter(|_| settled.is_some())) {
            let quantity = table.quantity_named(name);
            for id in judged.incomparable(table, name) {
                next.incomparable.entry(name.clone()).or_default().insert(id.to_owned());
            }
            let rows = table.firsts().filter(|row| Some(table.quantity[*row as usize]) == quantity);
            let gave: BTreeSet<u32> = rows.map(|row| table.instrument(row)).collect();
            let ids = gave.into_iter().map(|rank| table.instruments[rank as usize].to_owned());
            next.witnesses.entry(name.clone()).or_default().extend(ids);
        }
        next
    }

    /// Whether the inquiry's first observation has been dropped from the table.
    pub(crate) fn has_forgotten(&self, table: &Table<'_>) -> bool {
        self.first_call.is_some() && first_call(table) > self.first_call
    }

    /// Returns the instruments that have ever given a reading of `quantity`. Only quantities that the
    /// manifest asks about are tracked.
    pub(crate) fn witnesses(&self, quantity: &str) -> impl Iterator<Item = &str> {
        self.witnesses.get(quantity).into_iter().flatten().map(String::as_str)
    }

    /// Returns why some data of an instrument were not judged, or `None` if none of its data were dropped or
    /// are waiting to be read. Unjudged data might show a violation that the other data do not show.
    pub(crate) fn unjudged(&self, instrument: &str) -> Option<Unjudged> {
        if self.lost.contains(instrument) {
            Some(Unjudged::Dropped { instrument: instrument.to_owned() })
        } else if self.behind.contains(instrument) {
            Some(Unjudged::RowsWaiting { instrument: instrument.to_owned() })
        } else {
            None
        }
    }

    /// Returns the unit in which the carryover stores a quantity.
    pub(crate) fn unit(&self, quantity: &str) -> Option<&str> {
        self.units.get(quantity).map(String::as_str)
    }

    /// Returns each quantity in the carryover, with its unit.
    pub(crate) fn units(&self) -> impl Iterator<Item = (&str, &str)> {
        self.units.iter().map(|(quantity, unit)| (quantity.as_str(), unit.as_str()))
    }

    /// When an instrument gave its latest reading; `None` if none is remembered.
    pub(crate) fn heard(&self, instrument: &str) -> Option<Timestamp> {
        self.heard.get(instrument).copied()
    }
}

fn first_call(table: &Table<'_>) -> Option<Timestamp> {
    table.sources.iter().map(|(observed, _)| observed.time).min()
}
