//! Reads from the series when the sensors of a watch gave usable readings.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::AtomicBool;

use inquisitor_conductor::Conductor;
use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::{INTERVALS_SEEN, freshness};
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Requirement;
use inquisitor_model::reading::Observed;
use inquisitor_model::subject::Instruments as _;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{TimeSpan, Timestamp};

/// The ascending times of readings, by quantity and subject.
#[derive(Default)]
pub(super) struct ReadingTimes(BTreeMap<String, BTreeMap<String, Vec<Timestamp>>>);

impl ReadingTimes {
    /// Reads a range for one instrument or for all. For all, it reads only as much of the end as fits into memory.
    /// Returns `None` if the series cannot be read.
    pub(super) async fn read(
        conductor: &Conductor,
        revisions: &Revisions,
        instrument: Option<&str>,
        times: Range<Timestamp>,
    ) -> Option<Self> {
        let reader = SeriesReader::open(conductor, revisions, Chunks::Touching(times.clone()), instrument)
            .await
            .ok()?;
        let window = if instrument.is_some() { times } else { reader.latest_window(&times) };
        let archive = reader.read(conductor, window).await.ok()?;
        let inquiry = revisions.newest.clone();
        spawn_blocking(move || Self::of_observed(&inquiry.plan, archive.into_observed())).await.ok()
    }

    fn of_observed(plan: &Plan, mut observed: Vec<Observed>) -> Self {
        observed.retain(|one| plan.has_instrument(&one.instrument));
        let stop = AtomicBool::new(false);
        let numbers = Numbers::new(plan, &observed, &stop);
        let mut all = Self::default();
        for quantity in BTreeSet::from_iter(plan.requirements.iter().map(|asked| &asked.quantity)) {
            let subjects = all.0.entry(quantity.clone()).or_default();
            for number in numbers.of(quantity).filter(|number| !number.is_excluded) {
                subjects.entry(number.subject.to_owned()).or_default().push(number.time);
            }
            for times in subjects.values_mut() {
                times.sort_unstable();
                times.dedup();
            }
        }
        all
    }

    pub(super) fn subjects(&self, quantity: &str) -> impl Iterator<Item = &str> {
        self.0.get(quantity).into_iter().flat_map(BTreeMap::keys).map(String::as_str)
    }

    pub(super) fn of(&self, quantity: &str, subject: &str) -> &[Timestamp] {
        self.0.get(quantity).and_then(|subjects| subjects.get(subject)).map_or(&[], Vec::as_slice)
    }

    pub(super) fn has(&self, subject: &str) -> bool {
        self.0.values().any(|subjects| subjects.contains_key(subject))
    }
}

/// Returns the intervals between ascending times.
pub(super) fn intervals(times: &[Timestamp]) -> impl Iterator<Item = TimeSpan> {
    times.windows(2).map(|pair| pair[1].since(pair[0]))
}

pub(super) fn median_interval(times: &[Timestamp]) -> Option<TimeSpan> {
    let mut all = Vec::from_iter(intervals(times));
    all.sort_unstable();
    all.get(all.len() / 2).copied()
}

/// Returns for how long a reading of a subject is fresh. `times` are those of the subject's readings.
pub(super) fn max_age(plan: &Plan, asked: &Requirement, subject: &str, times: &[Timestamp]) -> TimeSpan {
    let max_gap =
        asked.max_gap.unwrap_or_else(|| median_interval(times).unwrap_or_default() * INTERVALS_SEEN);
    freshness::max_age(max_gap, freshness::probe_interval(plan, subject)) + plan.transit()
}
