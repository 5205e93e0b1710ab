//! Renews an open alarm when its excursion gets worse than a person may have seen it.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::excursions::Limit;
use super::news::News;
use super::topic::TopicAlarms;
use crate::alarm::RenewalCause;
use crate::requirements::Sample;

/// How bad the excursion of an open alarm is at present.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Severity {
    /// The number of the allowances' bounds that the values are beyond.
    bounds_passed: usize,
    /// Whether a value was within the limit, though not far enough to close the alarm.
    has_returned: bool,
    /// When the values left the limit after that return.
    left_again: Option<Timestamp>,
}

/// Returns the bounds of the allowances, nearest first. Like the limit, they are negated on the lower side.
fn bounds(limit: &Limit<'_>) -> Vec<f64> {
    let side = limit.side;
    let mut bounds = Vec::from_iter(side.spells.iter().map(|spell| spell.beyond).chain([side.ceiling]));
    bounds.retain(|bound| bound.is_finite() && *bound > side.limit);
    bounds.dedup();
    bounds
}

impl Severity {
    /// Returns the severity after the new values, or `None` if no alarm is open.
    pub(super) fn follow(
        before: Option<Self>,
        news: &News,
        limit: &Limit<'_>,
        alarms: &mut TopicAlarms<'_>,
    ) -> Option<Self> {
        if !alarms.is_open() {
            return None;
        }
        let bounds = bounds(limit);
        let at = |sample: Option<&Sample>| Self {
            bounds_passed: bounds
                .partition_point(|bound| sample.is_some_and(|one| *bound < limit.side.turned(one.value))),
            ..Self::default()
        };
        // The notice of the opening tells of all values so far.
        if alarms.has_opened() {
            return Some(at(news.samples.last()));
        }
        let mut severity = before.unwrap_or_else(|| at(news.previous.as_ref()));
        for sample in news.samples.iter().filter(|sample| !alarms.is_paused(sample.time)).collect::<Vec<_>>()
        {
            let passed = at(Some(sample)).bounds_passed;
            if passed > severity.bounds_passed {
                severity = at(Some(sample));
                alarms.pass_bound(limit.side.turned(bounds[passed - 1]));
            } else if news.is_in_order(sample) {
                severity.ease(sample, &bounds, limit, alarms);
            }
        }
        Some(severity)
    }

    /// Notes a value that has passed no further bound. Late values are no good news, and do not come here.
    fn ease(&mut self, sample: &Sample, bounds: &[f64], limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let value = limit.side.turned(sample.value);
        let band = limit.limits.band(sample);
        let hysteresis = limit.limits.hysteresis.unwrap_or(band);
        self.bounds_passed =
            self.bounds_passed.min(bounds.partition_point(|bound| bound - hysteresis < value));
        if value <= limit.side.limit {
            self.has_returned = true;
            self.left_again = None;
        } else if self.has_returned {
            let since = *self.left_again.get_or_insert(sample.time);
            // A value that hovers at the limit stays within the guard band.
            if value > limit.side.limit + band
                && alarms.due(since, limit.delay_at(sample.value)) <= sample.time
            {
                self.has_returned = false;
                self.left_again = None;
                alarms.renew(RenewalCause::NewExcursion);
            }
        }
    }
}
