//! One limit of a requirement, with the rule for its alarm.

use inquisitor_decision::requirements::{Limits, Sample, SideLimits};
use inquisitor_values::TimeSpan;

pub(super) struct Limit<'l> {
    pub(super) limits: &'l Limits,
    pub(super) side: &'l SideLimits,
    /// The delay that the manifest states. Without one, the allowances determine it.
    pub(super) delay: Option<TimeSpan>,
}

impl Limit<'_> {
    pub(super) fn is_beyond(&self, sample: &Sample) -> bool {
        self.side.turned(sample.value) > self.side.limit
    }

    pub(super) fn is_back(&self, sample: &Sample) -> bool {
        self.limits.is_back(self.side, sample)
    }

    pub(super) fn delay_at(&self, value: f64) -> TimeSpan {
        self.delay.unwrap_or_else(|| self.limits.permitted_time(self.side, value))
    }
}
