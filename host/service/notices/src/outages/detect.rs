//! Decides which sensors share the cause of a new silence. This module does no I/O.
//!
//! A wrong decision costs a needless name or a further message. It never hides a silence, because a message covers only
//! the sensors that it names.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_decision::freshness::probe_interval;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Requirement, Subject};
use inquisitor_model::alarm::Alarm;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{TimeSpan, Timestamp};

use super::part::{SensorState, SilentSensor};
use super::readings::{ReadingTimes, intervals, max_age, median_interval};

/// A watched sensor.
pub(super) struct Sensor<'a> {
    pub(super) subject: &'a str,
    /// The times of its recent readings.
    times: &'a [Timestamp],
    /// How long it may be silent without an alarm.
    limit: TimeSpan,
    /// How long a reading may wait for the round that reads it.
    probe_interval: TimeSpan,
    /// Its silences that belong to no outage yet.
    pub(super) alarms: Vec<&'a Alarm>,
}

impl Sensor<'_> {
    /// Returns the time of the last reading before its silence, unless that was too long ago.
    fn last(&self) -> Option<Timestamp> {
        self.alarms.last().map(|alarm| alarm.incident.since).or(self.times.last().copied())
    }

    /// A sensor is overdue once it has missed its turn, and half of its limit has passed.
    fn is_overdue(&self, now: Timestamp) -> bool {
        let turn = median_interval(self.times).map_or(self.limit, |usual| self.with_slack(usual));
        let patience = turn.clamp(self.limit / 2, self.limit);
        !self.alarms.is_empty() || self.last().is_some_and(|last| now.since(last) > patience)
    }

    fn with_slack(&self, interval: TimeSpan) -> TimeSpan {
        interval + interval / 10 + self.probe_interval
    }

    fn runs_out(&self) -> Timestamp {
        self.last().map_or(Timestamp::MAX, |last| last + self.limit)
    }

    /// Returns whether both sensors may have fallen silent at the same moment.
    fn overlaps(&self, other: &Self) -> bool {
        self.last() < Some(other.runs_out()) && other.last() < Some(self.runs_out())
    }
}

/// Returns the sensors of a watch. `silences` are its alarms that belong to no outage yet.
pub(super) fn sensors<'a>(
    plan: &'a Plan,
    readings: &'a ReadingTimes,
    silences: &[&'a Alarm],
) -> Vec<Sensor<'a>> {
    let mut all: BTreeMap<&str, Sensor<'a>> = BTreeMap::new();
    for asked in &plan.requirements {
        let own =
            Vec::from_iter(silences.iter().copied().filter(|one| one.incident.topic.requirement == asked.id));
        let mut subjects = subjects_of(plan, asked, readings);
        subjects.extend(own.iter().map(|alarm| alarm.incident.topic.subject.as_str()));
        for subject in subjects {
            let times = readings.of(&asked.quantity, subject);
            let delay = asked.alarm.and_then(|rule| rule.delay).unwrap_or_default();
            let mut limit = delay.max(max_age(plan, asked, subject, times));
            let alarms =
                Vec::from_iter(own.iter().copied().filter(|one| one.incident.topic.subject == subject));
            // The default `max_gap` comes from readings that may be older than those at hand.
            if let (None, Some(alarm)) = (asked.max_gap, alarms.last()) {
                limit = alarm.incident.raised.since(alarm.incident.since);
            }
            let probe_interval = probe_interval(plan, subject);
            let sensor = all.entry(subject).or_insert(Sensor {
                subject,
                times,
                limit,
                probe_interval,
                alarms: Vec::new(),
            });
            sensor.limit = sensor.limit.min(limit);
            sensor.alarms.extend(alarms);
        }
    }
    all.into_values().collect()
}

/// Returns the instruments and channels that a requirement judges one by one.
fn subjects_of<'a>(plan: &Plan, asked: &'a Requirement, readings: &'a ReadingTimes) -> BTreeSet<&'a str> {
    if asked.of == Some(Subject::Consensus) {
        return BTreeSet::new();
    }
    let listed = BTreeSet::from_iter(asked.instruments.iter().map(String::as_str));
    let mut subjects = listed.clone();
    for subject in readings.subjects(&asked.quantity) {
        let instrument = plan.instrument_of(subject);
        if listed.is_empty() || listed.contains(instrument) {
            subjects.remove(instrument);
            subjects.insert(subject);
        }
    }
    subjects
}

/// The sensors that are silent together.
pub(super) struct Found {
    pub(super) sensors: Vec<SilentSensor>,
    pub(super) since: Timestamp,
    pub(super) is_total: bool,
}

/// Returns the sensors that are silent together with `first`. `peers` depend on the same cause, and include `first`.
///
/// These are the overdue sensors. If there are several, and the peers as a whole are overdue too, those whose turn has not
/// come yet are included.
pub(super) fn silent_with(first: &Sensor<'_>, peers: &[&Sensor<'_>], now: Timestamp) -> Found {
    let mut silent = peers.to_vec();
    silent.retain(|peer| peer.subject == first.subject || peer.overlaps(first));
    let overdue = silent.iter().filter(|peer| peer.is_overdue(now)).count();
    let is_total = overdue > 1 && are_all_quiet(first, peers, now);
    silent.retain(|peer| is_total || peer.is_overdue(now));
    silent.sort_by_key(|peer| peer.runs_out());
    let listed = |peer: &&Sensor<'_>| SilentSensor {
        subject: peer.subject.into(),
        limit: peer.limit,
        alarms: peer.alarms.iter().map(|alarm| alarm.id).collect(),
        state: SensorState::Silent,
    };
    Found {
        sensors: silent.iter().map(listed).collect(),
        since: silent.iter().filter_map(|peer| peer.last()).max().unwrap_or(now),
        is_total,
    }
}

/// Returns whether the present pause of all peers is longer than any since the last reading of `first`.
fn are_all_quiet(first: &Sensor<'_>, peers: &[&Sensor<'_>], now: Timestamp) -> bool {
    let mut times = Vec::from_iter(peers.iter().flat_map(|peer| peer.times).copied());
    times.retain(|time| Some(*time) >= first.last());
    times.sort_unstable();
    let Some(&newest) = times.last() else { return false };
    let longest_pause = intervals(&times).max().unwrap_or_default();
    newest < first.runs_out() && now.since(newest) > first.with_slack(longest_pause)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Twenty sensors send every half hour, `spacing` seconds after each other. Those that `fails` selects stop after their
    /// third reading. Returns how many are found when the silence of the first has run out.
    fn found(spacing: i64, limit_in_minutes: i64, fails: impl Fn(i64) -> bool) -> usize {
        let now = Timestamp::from_secs(3600 + limit_in_minutes * 60 + 1);
        let mut all = Vec::new();
        for number in 0..20 {
            let turns = if fails(number) { 0..3 } else { 0..10 };
            let times = turns.map(|turn| Timestamp::from_secs(turn * 1800 + number * spacing));
            let has_arrived = |time: &Timestamp| now.since(*time) > TimeSpan::from_secs(5);
            all.push((number.to_string(), Vec::from_iter(times.filter(has_arrived))));
        }
        let sensors = Vec::from_iter(all.iter().map(|(subject, times)| Sensor {
            subject,
            times,
            limit: TimeSpan::from_mins(limit_in_minutes.unsigned_abs()),
            probe_interval: TimeSpan::from_secs(5),
            alarms: Vec::new(),
        }));
        silent_with(&sensors[0], &Vec::from_iter(&sensors), now).sensors.len()
    }

    #[test]
    fn the_first_silence_behind_a_dead_gateway_finds_all_its_sensors() {
        for limit in [35, 60, 90] {
            assert_eq!([0, 5, 90].map(|spacing| found(spacing, limit, |_| true)), [20; 3], "{limit}");
        }
    }

    #[test]
    fn a_flat_battery_is_alone() {
        for limit in [35, 60, 90] {
            assert_eq!(
                [0, 5, 90].map(|spacing| found(spacing, limit, |number| number == 0)),
                [1; 3],
                "{limit}"
            );
        }
    }

    #[test]
    fn the_sensors_of_a_second_gateway_are_left_out() {
        let is_even = |number| number % 2 == 0;
        assert_eq!([0, 5, 90].map(|spacing| found(spacing, 90, is_even)), [10; 3]);
        assert_eq!(found(0, 60, is_even), 10, "the others are just due");
    }
}
