//! Running sums for the time-weighted means of a subject's values.
//!
//! A sample is weighted by half of the interval on each side. A sample at the edge of a gap or of the record
//! is weighted by the whole interval on its other side. For equal intervals, the mean is therefore the plain
//! average. If the sensor reports only changes, a sample is weighted by the interval after it.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::sample::Sample;

/// The terms of a weighted sum: the weight, weight × value, weight × uncertainty, and weight × kinetic
/// activity.
type Terms = [f64; 4];

#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Sums {
    /// The time of the first sample.
    pub(super) since: Option<Timestamp>,
    pub(super) samples: u64,
    /// The sums with a weight of 1 for each sample.
    plain: Terms,
    /// The sums with each sample weighted by its time in seconds.
    weighted: Terms,
    /// The terms of the last sample, and the seconds between that sample and the one before it. The interval
    /// is `None` if it was a gap.
    last: Option<(Terms, Option<f64>)>,
}

impl Sums {
    /// Adds a sample. `previous` is the time of the preceding sample, unless there is a gap between them. The
    /// caller updates `samples`.
    #[inline]
    pub(super) fn add(&mut self, sample: Sample, activity: f64, previous: Option<Timestamp>, holds: bool) {
        let terms = [1.0, sample.value, sample.uncertainty, activity];
        let interval = previous.map(|previous| previous.abs_diff(sample.time).as_secs_f64());
        if let Some(((last, before), interval)) = self.last.zip(interval) {
            add(&mut self.weighted, last, before.unwrap_or(interval).midpoint(interval));
        }
        add(&mut self.plain, terms, 1.0);
        self.since.get_or_insert(sample.time);
        self.last = Some((terms, interval.filter(|_| !holds)));
    }

    /// Ends a run of samples, at a gap or at the end of the record.
    pub(super) fn interrupt(&mut self) {
        if let Some((last, Some(before))) = self.last.take() {
            add(&mut self.weighted, last, before);
        }
    }

    /// Returns the means of value, uncertainty and activity. If the samples cover no time, they all have the
    /// same weight.
    pub(super) fn means(&self) -> Option<[f64; 3]> {
        let [weight, rest @ ..] = if self.weighted[0] > 0.0 { self.weighted } else { self.plain };
        (weight > 0.0).then(|| rest.map(|sum| sum / weight))
    }
}

fn add(sums: &mut Terms, terms: Terms, weight: f64) {
    sums.iter_mut().zip(terms).for_each(|(sum, term)| *sum += weight * term);
}
