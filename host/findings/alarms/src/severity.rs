//! Renews an open alarm when its excursion gets worse than a person may have seen it.

use inquisitor_decision::requirements::Sample;
use inquisitor_model::alarm::RenewalCause;
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::limit::Limit;
use super::news::News;
use super::topic::TopicAlarms;

/// The number of steps that follow the last bound of the allowances.
const STEPS: u8 = 12;
/// The first step beyond a limit that has no opposite limit, in guard bands.
const FIRST_STEP_IN_BANDS: f64 = 5.0;

/// How bad the excursion of an open alarm is at present.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Severity {
    /// The distance of the first step from the limit.
    first_step: f64,
    /// The number of bounds that the values are beyond.
    bounds_passed: usize,
    /// Whether a value was within the limit, though not far enough to close the alarm.
    has_returned: bool,
    /// When the values left the limit after that return.
    left_again: Option<Timestamp>,
}

/// A value beyond which an excursion is worse. Like the limit, it is negated on the lower side.
struct Bound {
    value: f64,
    /// `None` for the bound of an allowance.
    step: Option<u8>,
}

/// Returns half the permitted range. A single limit has no range, so the scale comes from the value that is beyond it.
fn first_step(limit: &Limit<'_>, sample: Option<&Sample>) -> f64 {
    if let Some((min, max)) = limit.limits.min.zip(limit.limits.max) {
        return (max - min) / 2.0;
    }
    let Some(sample) = sample else { return 0.0 };
    let distance = limit.side.turned(sample.value) - limit.side.limit;
    (FIRST_STEP_IN_BANDS * limit.limits.band(sample)).max(2.0 * distance)
}

/// Returns the bounds of the allowances, and then the steps beyond them, nearest first.
fn bounds(limit: &Limit<'_>, first_step: f64) -> Vec<Bound> {
    let side = limit.side;
    let stated = side.spells.iter().map(|spell| spell.beyond).chain([side.ceiling]);
    let stated = stated.map(|value| Bound { value, step: None });
    let steps = (0..STEPS)
        .map(|step| Bound { value: side.limit + first_step * f64::from(1_u16 << step), step: Some(step) });
    let mut bounds: Vec<Bound> = Vec::new();
    for bound in stated.chain(steps) {
        if bound.value.is_finite() && bound.value > bounds.last().map_or(side.limit, |last| last.value) {
            bounds.push(bound);
        }
    }
    bounds
}

impl Severity {
    /// Returns the severity after the new values, or `None` if no alarm is open.
    pub(super) fn follow(
        before: Option<Self>,
        news: &News<'_>,
        limit: &Limit<'_>,
        alarms: &mut TopicAlarms<'_>,
    ) -> Option<Self> {
        if !alarms.is_open() {
            return None;
        }
        // The notice of the opening tells of all values so far.
        let before = before.filter(|_| !alarms.has_opened());
        let known = if alarms.has_opened() { news.samples.last() } else { news.previous.as_ref() };
        let first_step = before.map_or_else(|| first_step(limit, known), |before| before.first_step);
        let bounds = bounds(limit, first_step);
        let at = |sample: Option<&Sample>| {
            let value = sample.map_or(f64::NEG_INFINITY, |one| limit.side.turned(one.value));
            let bounds_passed = bounds.partition_point(|bound| bound.value < value);
            Self { first_step, bounds_passed, ..Self::default() }
        };
        let mut severity = before.unwrap_or_else(|| at(known));
        if alarms.has_opened() {
            return Some(severity);
        }
        for sample in &news.samples {
            if alarms.is_paused(sample.time) {
                continue;
            }
            let passed = at(Some(sample)).bounds_passed;
            if passed > severity.bounds_passed {
                renew(&bounds[severity.bounds_passed..passed], limit, alarms);
                severity = at(Some(sample));
            } else if news.is_in_order(sample) {
                severity.ease(sample, &bounds, limit, alarms);
            }
        }
        if severity.has_running_delay()
            && news.follows_clock
            && !alarms.is_paused(news.now)
            && let Some(latest) = news.latest()
        {
            // The last reading stands until the next.
            severity.ease(&Sample { time: news.now, ..latest }, &bounds, limit, alarms);
        }
        Some(severity)
    }

    /// Returns whether a new excursion has begun that has not yet renewed the alarm.
    pub(super) fn has_running_delay(&self) -> bool {
        self.left_again.is_some()
    }

    /// Notes a value that has passed no further bound. Late values are no good news, and do not come here.
    fn ease(&mut self, sample: &Sample, bounds: &[Bound], limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
        let value = limit.side.turned(sample.value);
        let band = limit.limits.band(sample);
        let hysteresis = limit.limits.hysteresis_at(sample);
        self.bounds_passed =
            self.bounds_passed.min(bounds.partition_point(|bound| bound.value - hysteresis < value));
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

/// Renews the alarm for the bounds that a value has just passed. The bound of an allowance says most.
fn renew(passed: &[Bound], limit: &Limit<'_>, alarms: &mut TopicAlarms<'_>) {
    if let Some(stated) = passed.iter().rfind(|bound| bound.step.is_none()) {
        alarms.pass_bound(limit.side.turned(stated.value));
    } else if let Some(step) = passed.last().and_then(|bound| bound.step) {
        alarms.renew(RenewalCause::Worsened(step));
    }
}
