//! For how long a reading of a watch shows the present. A longer time without a reading is a silence.

use inquisitor_manifest::plan::Plan;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::TimeSpan;

use crate::trace::INTERVALS_SEEN;

/// Returns the time between two rounds of a subject. A consensus has that of the slowest instrument.
pub fn probe_interval(plan: &Plan, subject: &str) -> TimeSpan {
    let own = plan.instruments.get(plan.instrument_of(subject)).and_then(|planned| planned.probe_interval);
    own.unwrap_or_else(|| plan.longest_interval())
}

/// Returns how old a fresh reading may be. Readings arrive only with a round, however short `max_gap` is.
pub fn max_age(max_gap: TimeSpan, probe_interval: TimeSpan) -> TimeSpan {
    max_gap.max(probe_interval * INTERVALS_SEEN)
}
