//! A row arrives once. If a later round delivers the same sensor, date and value again, the row does not reach the log.
//! Equal rows within one round all stay.
//!
//! Most rows are decided in memory: a row of the previous delivery is a repeat, and a row that is later than all
//! others of its sensor is new. Only the remaining rows must be looked up in the stored series.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};

use inquisitor_model::reading::{CLOCK_TOLERANCE, Observation, Series};
use inquisitor_model::rows::{dated_rows, map_rows};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::block::Round;

/// Rows without dates are a repeat if they equal the previous ones and have this many different values. Fewer could be
/// equal by chance.
const MIN_DISTINCT: usize = 8;

/// A date that is older than this probably comes from a clock that was never set.
const LONG_AGO: TimeSpan = TimeSpan::from_days(31);

/// What one step has delivered so far.
#[derive(Debug)]
pub struct Repeats {
    /// When this value was created. The series may have any row from before then.
    since: Timestamp,
    /// The hashes of the dated rows in the last delivery that had any row, sorted. `None` before that delivery.
    previous: Option<Vec<u64>>,
    /// The hash and the date of that delivery's rows without a date of their own.
    previous_undated: Option<(u64, Timestamp)>,
    /// The latest date so far, by the hash of a sensor and its [`Clock`].
    latest: HashMap<u64, Timestamp>,
}

/// The dates of a wrong clock are followed separately. Otherwise one such row would cause a lookup for each later row.
#[derive(Clone, Copy, PartialEq, Hash)]
enum Clock {
    Unset,
    Plausible,
    Ahead,
}

impl Clock {
    fn of(date: Timestamp, round: &Round) -> Self {
        if date > round.ended + CLOCK_TOLERANCE {
            Self::Ahead
        } else if date < round.ended - LONG_AGO {
            Self::Unset
        } else {
            Self::Plausible
        }
    }
}

impl Repeats {
    /// Begins to follow a step at the time `now`.
    pub fn new(now: Timestamp) -> Self {
        Self { since: now, previous: None, previous_undated: None, latest: HashMap::new() }
    }

    /// Removes the rows of the previous delivery from a round. Returns the dates of the remaining rows that the series
    /// may have from an earlier one.
    pub fn remove(&mut self, round: &mut Round) -> Vec<Timestamp> {
        if round.observed.observation.is_empty() {
            return Vec::new();
        }
        round.is_backlog = round.origin.is_read_again() && self.previous.is_none();
        if round.origin.is_read_again() {
            self.remove_undated(round);
        }

        let mut delivered: Vec<u64> = dated_rows(&round.observed).map(hash).collect();
        let previous = self.previous.take().unwrap_or_default();
        if delivered.iter().any(|row| previous.binary_search(row).is_ok()) {
            round.observed.observation = map_rows(&round.observed.observation, |sensor, date, value| {
                if previous.binary_search(&hash((sensor, date, value))).is_ok() { None } else { Some(date) }
            });
        }
        delivered.sort_unstable();
        self.previous = Some(delivered);

        self.doubtful_dates(round)
    }

    /// Rows without dates cannot be compared one by one. If a repeat counted as a new measurement, the uncertainty of an
    /// estimate would keep shrinking without any new data.
    fn remove_undated(&mut self, round: &mut Round) {
        let observation = &mut round.observed.observation;
        let now = (hash_of_undated(observation), round.observed.time);
        let Some(before) = self.previous_undated.replace(now) else { return };
        // The date of such rows is that of their file, if they have one.
        let is_same_file = before == now;
        let is_unmistakable = before.0 == now.0 && observation.series.iter().any(has_many_undated_values);
        if is_same_file || is_unmistakable {
            observation.readings.retain(|reading| reading.time.is_some());
            observation.series.retain(|series| !series.times.is_empty());
        }
    }

    fn doubtful_dates(&mut self, round: &Round) -> Vec<Timestamp> {
        let mut doubtful = Vec::new();
        for (sensor, date, _) in dated_rows(&round.observed) {
            let clock = Clock::of(date, round);
            let is_latest = self.latest.get(&hash((sensor, clock))).is_some_and(|latest| date > *latest);
            if !is_latest || (clock == Clock::Plausible && date <= self.since) {
                doubtful.push(date);
            }
        }
        for (sensor, date, _) in dated_rows(&round.observed) {
            let latest = self.latest.entry(hash((sensor, Clock::of(date, round)))).or_insert(date);
            *latest = date.max(*latest);
        }
        doubtful
    }
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

fn hash_of_undated(observation: &Observation) -> u64 {
    let undated = map_rows(observation, |_, _, _| None);
    hash(serde_json::to_vec(&undated).ok())
}

fn has_many_undated_values(series: &Series) -> bool {
    let mut seen = HashSet::new();
    series.times.is_empty()
        && series.values.iter().any(|value| seen.insert(value.to_bits()) && seen.len() >= MIN_DISTINCT)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::Origin;
    use crate::testing::{at, delivery};

    fn rows(round: &Round) -> Vec<(Timestamp, u64)> {
        dated_rows(&round.observed).map(|(_, date, value)| (date, value)).collect()
    }

    fn undated(second: i64, values: &[f64]) -> Round {
        let mut round =
            delivery(Origin::ReadAgain, second, &Vec::from_iter(values.iter().map(|value| (0, *value))));
        round.observed.observation.series[0].times.clear();
        round
    }

    #[test]
    fn a_growing_file_gives_only_its_new_rows_and_needs_no_lookup() {
        let mut repeats = Repeats::new(at(0));
        let mut first = delivery(Origin::HostFile, 10, &[(-60, 4.0), (5, 5.0)]);
        repeats.remove(&mut first);
        assert!(first.is_backlog);

        let mut second = delivery(Origin::HostFile, 20, &[(-60, 4.0), (5, 5.0), (15, 6.0)]);
        assert_eq!(repeats.remove(&mut second), []);
        assert_eq!(rows(&second), [(at(15), 6.0_f64.to_bits())]);
        assert!(!second.is_backlog);
    }

    #[test]
    fn one_row_from_a_wrong_clock_causes_no_lookup_for_later_rows() {
        let mut repeats = Repeats::new(at(0));
        repeats.remove(&mut delivery(
            Origin::Pushed,
            10,
            &[(9, 4.0), (1_000_000, 4.0), (-1_700_000_000, 4.0)],
        ));
        assert_eq!(
            repeats.remove(&mut delivery(Origin::Pushed, 20, &[(19, 4.0), (-1_699_999_990, 4.0)])),
            []
        );
    }

    #[test]
    fn rows_without_dates_repeat_only_if_that_is_no_coincidence() {
        let many = [1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0, 8.0];
        for (values, second_date, new) in [(&many[..], 20, 0), (&many[..2], 20, 2), (&many[..2], 10, 0)] {
            let mut repeats = Repeats::new(at(0));
            repeats.remove(&mut undated(10, values));
            let mut again = undated(second_date, values);
            repeats.remove(&mut again);
            assert_eq!(again.observed.observation.len(), new, "{values:?} at {second_date}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        /// Each round may begin with a restart, and has rows of any age.
        #[test]
        fn with_its_lookups_the_log_gets_each_row_exactly_once(
            rounds in prop::collection::vec((any::<bool>(), prop::collection::btree_set((1..40_i64, 0..2_u8), 0..8)), 1..20),
        ) {
            let mut repeats = Repeats::new(at(0));
            let mut sent = BTreeSet::new();
            let mut log = Vec::new();
            for (number, (has_restarted, ages)) in (0..).zip(rounds) {
                let now = 10 * number;
                if has_restarted {
                    repeats = Repeats::new(at(now));
                }
                let dated = Vec::from_iter(ages.into_iter().map(|(age, value)| (now - age, f64::from(value))));
                let mut round = delivery(Origin::Pushed, now, &dated);
                sent.extend(rows(&round));
                let doubtful = repeats.remove(&mut round);
                let mut new = rows(&round);
                new.retain(|row| !(doubtful.contains(&row.0) && log.contains(row)));
                log.extend(new);
            }
            log.sort_unstable();
            prop_assert_eq!(log, Vec::from_iter(sent));
        }
    }
}
