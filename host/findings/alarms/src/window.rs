//! Selects the rounds that the judge reads, and converts their dates to the watch's time.
//!
//! The rounds come from the log, which has each row once.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Subject, Substrate};
use inquisitor_model::reading::{CLOCK_TOLERANCE, Observed};
use inquisitor_model::rows::{Sensor, dated_rows, map_rows, with_rows};
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};

use super::rounds::{Cursors, Round, RoundsByStep};
use super::timeline::{Skew, Timeline};

/// The number of earlier rounds with which axioms compare a step's latest readings.
pub const COMPARED_DELIVERIES: usize = 8;

fn compares_readings(plan: &Plan) -> bool {
    !plan.falsification.axioms.is_empty()
        || plan.requirements.iter().any(|asked| asked.agree_within().is_some())
}

/// Returns whether the judge is done with a reading when it arrives. Otherwise a later reading may exclude it, or may be
/// combined with it, so it stays in the window for the plan's settling time.
pub fn is_each_reading_final(plan: &Plan) -> bool {
    !compares_readings(plan)
        && plan.derived.is_empty()
        && plan.requirements.iter().all(|asked| asked.of != Some(Subject::Consensus))
}

/// The readings that one call of the judge works on. All times are the watch's own.
#[derive(Default)]
pub(super) struct Window {
    /// The new rounds, and the earlier ones that axioms and other instruments compare them with.
    pub(super) rounds: Vec<Observed>,
    /// For each instrument, the times of the rows that the judge has not seen before.
    unseen: BTreeMap<InstrumentId, BTreeMap<Timestamp, Arrival>>,
    /// For each instrument in the window, how far ahead its clock was in its latest round, if at all.
    pub(super) clocks: BTreeMap<String, Option<TimeSpan>>,
}

/// What a row that the judge has not seen before may mean.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Novelty {
    /// The row is part of a first delivery, and may be old. It counts only if it is later than all judged rows.
    FirstDelivery,
    /// The row has just arrived, so it counts whatever its date.
    New,
    /// The row is what a polled device holds now. It is no backlog, however long ago the value last changed.
    Standing,
}

/// How and when a row has arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Arrival {
    pub(super) novelty: Novelty,
    pub(super) time: Timestamp,
}

/// The rows of a round that belong to one instrument.
#[derive(Clone)]
struct Delivery<'r> {
    rows: Cow<'r, Observed>,
    round: &'r Round,
    /// `None` if the judge has seen the round.
    novelty: Option<Novelty>,
    /// Whether the round may have rows that arrived long before it.
    has_backlog: bool,
    skew: Skew,
}

impl Delivery<'_> {
    /// Returns the watch's time of a row with this date. A row that is dated ahead counts at its arrival.
    fn time_of(&self, date: Timestamp) -> Timestamp {
        self.skew.to_own(if self.round.is_ahead(date) { self.round.started } else { date })
    }

    fn times(&self) -> impl Iterator<Item = Timestamp> {
        self.rows.times().map(|date| self.time_of(date))
    }

    /// Returns the rows in the watch's time. Rows that are dated ahead keep their order, one nanosecond apart.
    fn in_own_time(&self) -> Observed {
        let mut ahead: Vec<Timestamp> = self.rows.times().filter(|date| self.round.is_ahead(*date)).collect();
        ahead.sort_unstable();
        let observation = map_rows(&self.rows.observation, |_, date, _| {
            let later = ahead.len() - ahead.partition_point(|other| *other <= date);
            match (self.round.is_ahead(date), later) {
                (false, _) | (true, 0) => Some(self.time_of(date)),
                (true, _) if self.has_backlog => None,
                (true, _) => Some(self.time_of(date) - TimeSpan::from_nanos(later as u64)),
            }
        });
        Observed { time: self.skew.to_own(self.rows.time), ..with_rows(&self.rows, observation) }
    }
}

impl Window {
    /// Selects the rounds. `settled` is the time up to which the judge has summarized the readings.
    pub(super) fn new(
        plan: &Plan,
        rounds: &RoundsByStep<'_>,
        cursors: &Cursors,
        timeline: &Timeline,
        settled: Option<Timestamp>,
    ) -> Self {
        let compares_readings = compares_readings(plan);
        let lead = if compares_readings { plan.settling() } else { TimeSpan::ZERO };
        let compared = if compares_readings { COMPARED_DELIVERIES } else { 1 };
        let moved = from_before_swaps(rounds, cursors, timeline);
        let moved_to = |own: &[Round]| {
            own.first().and_then(|round| moved.get(&round.observed.instrument)).map_or(&[][..], Vec::as_slice)
        };
        // Returns a step's deliveries that may have rows from the time `from` on, and those with which they are compared.
        let deliveries_from = |step: &str, own, from: Timestamp| {
            let from = timeline.skew.to_calendar(from - lead);
            let own = if timeline.has_steps() { own } else { latest_rounds(own, from, compared) };
            let mut all = deliveries(plan, step, own, cursors, timeline);
            all.extend_from_slice(moved_to(own));
            all
        };

        // Each step is read from the settled time on, or from its earliest new row.
        let settled = settled.unwrap_or(Timestamp::MIN);
        let mut steps = Vec::new();
        for (step, own) in rounds {
            let new_dates =
                own[cursors.unjudged(step, own)..].iter().flat_map(|round| round.observed.times());
            let new_dates = new_dates.chain(moved_to(own).iter().flat_map(|one| one.rows.times()));
            let earliest_date = new_dates.map(|date| timeline.skew.to_own(date)).fold(settled, Ord::min);
            let deliveries = deliveries_from(step, *own, earliest_date);
            let unseen = deliveries.iter().filter(|one| one.novelty.is_some()).flat_map(Delivery::times);
            steps.push((unseen.fold(settled, Ord::min), deliveries));
        }
        let earliest = steps.iter().map(|(from, _)| *from).fold(settled, Ord::min);
        let compares_instruments = !is_each_reading_final(plan);

        let mut window = Self::default();
        for ((step, own), (mut from, mut deliveries)) in rounds.iter().zip(steps) {
            if compares_instruments && earliest < from {
                from = earliest;
                deliveries = deliveries_from(step, *own, from);
            }
            let mut selected = Vec::new();
            let mut earlier = 0;
            for one in deliveries.iter().rev() {
                let is_needed = one.times().any(|time| time >= from - lead);
                // A course continues from the last readings before the window.
                earlier += usize::from(!is_needed);
                if is_needed || earlier <= compared {
                    selected.push(one);
                }
            }
            selected.reverse();
            window.add_step(&selected);
        }
        for (place, deliveries) in &moved {
            if !window.unseen.contains_key(place) {
                window.add_step(&Vec::from_iter(deliveries));
            }
        }
        window
    }

    fn add_step(&mut self, deliveries: &[&Delivery<'_>]) {
        let Some(last) = deliveries.last() else { return };
        let instrument = &last.rows.instrument;
        let latest = last.rows.times().max().filter(|date| last.round.is_ahead(*date));
        self.clocks.insert(instrument.to_string(), latest.map(|date| date.abs_diff(last.round.started)));

        let mut rounds: Vec<Observed> = deliveries.iter().map(|one| one.in_own_time()).collect();
        let unseen = self.unseen.entry(instrument.clone()).or_default();
        for (round, delivery) in rounds.iter().zip(deliveries) {
            if let Some(novelty) = delivery.novelty {
                let arrival = Arrival { novelty, time: delivery.skew.to_own(delivery.round.started) };
                unseen.extend(round.times().map(|time| (time, arrival)));
            }
        }
        // A new row replaces an older row of the same date. Their mean could hide that the new row is beyond a limit.
        let (older, new) =
            rounds.split_at_mut(deliveries.partition_point(|one| one.novelty < Some(Novelty::New)));
        for round in older.iter_mut().filter(|round| round.times().any(|time| unseen.contains_key(&time))) {
            let replacing: BTreeSet<(Sensor<'_>, Timestamp)> =
                new.iter().flat_map(dated_rows).map(|(sensor, time, _)| (sensor, time)).collect();
            round.observation = map_rows(&round.observation, |sensor, time, _| {
                if replacing.contains(&(sensor, time)) { None } else { Some(time) }
            });
        }
        self.rounds.extend(rounds);
    }

    /// Returns whether one of the instruments has a row at this time that the judge has not seen, and of which kind.
    pub(super) fn novelty(&self, instruments: &[String], time: Timestamp) -> Option<Novelty> {
        self.arrival(instruments, time).map(|arrival| arrival.novelty)
    }

    pub(super) fn arrival(&self, instruments: &[String], time: Timestamp) -> Option<Arrival> {
        instruments.iter().filter_map(|id| self.unseen.get(id.as_str())?.get(&time).copied()).max()
    }

    /// Returns the earliest time of a row that the judge has not seen.
    pub(super) fn earliest_unseen(&self) -> Timestamp {
        self.unseen.values().filter_map(|times| times.keys().next().copied()).fold(Timestamp::MAX, Ord::min)
    }
}

/// Returns the rounds that may have rows from the calendar time `from` on, and the `compared` deliveries before them.
fn latest_rounds(rounds: &[Round], from: Timestamp, compared: usize) -> &[Round] {
    let is_before = |round: &Round| round.ended + CLOCK_TOLERANCE < from && round.has_rows();
    let mut before = (0..rounds.len()).rev().filter(|index| is_before(&rounds[*index]));
    &rounds[before.nth(compared).unwrap_or(0)..]
}

/// Returns the new rows that probes took before they were swapped, by the instrument that had the probe then.
fn from_before_swaps<'r>(
    rounds: &RoundsByStep<'r>,
    cursors: &Cursors,
    timeline: &Timeline,
) -> BTreeMap<InstrumentId, Vec<Delivery<'r>>> {
    let mut moved: BTreeMap<InstrumentId, Vec<Delivery<'r>>> = BTreeMap::new();
    let swaps = rounds.iter().flat_map(|(step, &own)| {
        let of_probe = own.first().and_then(|round| timeline.swaps.get(&round.observed.instrument));
        of_probe.into_iter().flatten().map(move |swap| (step, own, swap))
    });
    for (step, own, swap) in swaps {
        let skew = timeline.skew;
        let is_earlier = |date: Timestamp| (swap.from..swap.until).contains(&skew.to_own(date));
        for round in &own[cursors.unjudged(step, own)..] {
            if !round.observed.times().any(is_earlier) {
                continue;
            }
            let earlier =
                map_rows(
                    &round.observed.observation,
                    |_, date, _| if is_earlier(date) { Some(date) } else { None },
                );
            let mut rows = with_rows(&round.observed, earlier);
            rows.instrument.clone_from(&swap.earlier_place);
            let delivery = Delivery {
                rows: Cow::Owned(rows),
                round,
                novelty: Some(Novelty::New),
                has_backlog: false,
                skew,
            };
            moved.entry(swap.earlier_place.clone()).or_default().push(delivery);
        }
    }
    moved
}

/// Returns the rounds of a step that have delivered rows.
fn deliveries<'r>(
    plan: &Plan,
    step: &str,
    rounds: &'r [Round],
    cursors: &Cursors,
    timeline: &Timeline,
) -> Vec<Delivery<'r>> {
    let Some(first) = rounds.first() else { return Vec::new() };
    let source = plan.source_of_id(&first.observed.instrument);
    let unjudged = cursors.unjudged(step, rounds);
    let is_read_again = source.is_some_and(Substrate::is_read_again);
    let first_with_news = cursors.first_with_news(step, rounds);
    let first_with_rows = rounds.iter().position(Round::has_rows);
    let mut deliveries = Vec::new();
    for (index, (round, skew)) in rounds.iter().zip(timeline.skews(step, rounds)).enumerate() {
        let mut rows = Cow::Borrowed(&round.observed);
        if let Some(swap) = timeline.swaps.get(&round.observed.instrument).and_then(|all| all.last()) {
            // The probe took these rows at another place. A date before the watch may come from a wrong clock.
            let elsewhere = timeline.began..swap.until;
            let here = map_rows(&rows.observation, |_, date, _| {
                if elsewhere.contains(&skew.to_own(date)) { None } else { Some(date) }
            });
            rows = Cow::Owned(with_rows(&round.observed, here));
        }
        let novelty = if index >= unjudged && source.is_none() && round.has_standing_value() {
            Some(Novelty::Standing)
        } else if index >= first_with_news {
            Some(Novelty::New)
        } else if index >= unjudged {
            Some(Novelty::FirstDelivery)
        } else {
            None
        };
        let has_backlog = is_read_again && Some(index) == first_with_rows && novelty != Some(Novelty::New);
        deliveries.push(Delivery { rows, round, novelty, has_backlog, skew });
    }
    deliveries.retain(|one| !one.rows.observation.is_empty());
    deliveries
}
