//! Compares the data that two rounds read from a file, an API or a database, to detect whether the same data
//! were read again.

use inquisitor_model::reading::{Observation, Series};
use inquisitor_values::Timestamp;

/// The minimum number of distinct values that a series needs before an exact repeat of it is treated as a
/// re-read and not as a coincidence.
const MIN_DISTINCT: usize = 8;

/// A fingerprint of a round's readings, which identifies the round's file even after more rows were added to
/// it.
#[derive(Default)]
pub(super) struct Beginning {
    readings: usize,
    /// Time and value of the first reading.
    time: Option<Timestamp>,
    value: Option<f64>,
}

impl Beginning {
    pub(super) fn of(observation: &Observation) -> Self {
        let (time, value) = match (observation.series.first(), observation.readings.first()) {
            (Some(series), _) => (series.times.first().copied(), series.values.first().copied()),
            (None, Some(reading)) => (reading.time, reading.value.as_f64()),
            (None, None) => (None, None),
        };
        Self { readings: observation.len(), time, value }
    }

    /// Returns whether `later` was read from the fingerprinted file, which was unreadable at `broken_at`.
    /// Returns false if that file was replaced by a new one.
    pub(super) fn goes_on_in(&self, later: &Observation, broken_at: Timestamp) -> bool {
        let later = Self::of(later);
        if self.readings == 0 {
            return later.time.is_some_and(|first| first < broken_at);
        }
        // A file that holds only the current value may repeat that value. So if the readings have no
        // timestamps, the file counts as the same file only if it has grown.
        let least = self.readings + usize::from(self.time.is_none());
        later.readings >= least && (later.time, later.value) == (self.time, self.value)
    }
}

/// Returns whether rows without timestamps repeat the rows of the previous round. If repeated rows counted as
/// new measurements, the uncertainty interval would keep shrinking without any new data.
pub(super) fn is_read_again(before: &Observation, now: &Observation) -> bool {
    let is_unmistakable = |series: &Series| {
        let mut seen = std::collections::HashSet::new();
        series.times.is_empty()
            && series.values.iter().any(|value| seen.insert(value.to_bits()) && seen.len() >= MIN_DISTINCT)
    };
    now.series.iter().any(is_unmistakable) && before == now
}
