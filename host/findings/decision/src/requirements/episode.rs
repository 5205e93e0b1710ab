//! Tracks episodes. An episode is an excursion as alarms count it: it ends only when the value is far enough
//! back within the limit to close an alarm. So neither a brief return within the limit nor a gap restarts an
//! alarm's delay.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::limits::{Limits, SideLimits};
use super::sample::Sample;

/// An excursion that is in progress.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Episode {
    /// When the values first crossed the limit.
    pub since: Timestamp,
    /// The value that was farthest beyond the limit.
    pub peak: f64,
}

impl Episode {
    /// Returns the episode that is in progress after `sample`, if any. `before` is the episode that was in
    /// progress before it. `previous` is the preceding sample, and is set only if values can be interpolated
    /// between the two samples.
    pub fn after(
        before: Option<Self>,
        limits: &Limits,
        side: &SideLimits,
        previous: Option<Sample>,
        sample: Sample,
    ) -> Option<Self> {
        let depth = |sample: Sample| side.turned(sample.value) - side.limit;
        match before {
            Some(_) if limits.is_back(side, &sample) => None,
            Some(before) => Some(Self { peak: side.worse(before.peak, sample.value), ..before }),
            None => (depth(sample) > 0.0).then(|| {
                let inside = previous.filter(|previous| depth(*previous) <= 0.0);
                let since = inside.map_or(sample.time, |inside| side.crossing(inside, sample));
                Self { since, peak: sample.value }
            }),
        }
    }
}
