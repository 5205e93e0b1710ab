//! Opens and closes the alarm about an instrument that disagrees with the others.

use inquisitor_decision::requirements::Comparison;
use inquisitor_model::alarm::{AlarmCause, Transition};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::Context;
use super::topic::TopicAlarms;
use super::window::Novelty;

/// What the judge remembers of one instrument's comparisons.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Disagreement {
    /// The time of the last comparison that was judged.
    judged_until: Option<Timestamp>,
    /// When the present disagreement began.
    since: Option<Timestamp>,
    /// The calendar time of the alarm's last transition.
    transition: Option<Timestamp>,
}

impl Disagreement {
    /// Judges the new comparisons. A reading waits for the plan's settling time, so that the other instruments'
    /// readings around it have arrived.
    pub(super) fn judge(
        &mut self,
        context: &Context<'_>,
        instrument: &str,
        comparisons: &[Comparison],
        settling: TimeSpan,
    ) -> Vec<Transition> {
        let Context { asked, timeline, window, .. } = *context;
        let mut alarms = TopicAlarms::new(context, instrument, AlarmCause::Disagrees, self.transition);
        let delay = context.delay().unwrap_or(TimeSpan::ZERO);
        let settled = timeline.now - settling;
        let period = asked.from.unwrap_or(timeline.began)..=asked.until.unwrap_or(settled).min(settled);
        let max_age = asked.max_gap.unwrap_or(TimeSpan::ZERO).max(settling);

        let instruments = [instrument.to_owned()];
        // Late readings are followed apart from the present ones. They can open an alarm, but cannot close one.
        let mut late_since = None;
        for &Comparison { sample, disagrees } in comparisons {
            let is_late = Some(sample.time) <= self.judged_until;
            let is_known = is_late && window.novelty(&instruments, sample.time) < Some(Novelty::New);
            if is_known || !period.contains(&sample.time) {
                continue;
            }
            self.judged_until = self.judged_until.max(Some(sample.time));
            let since = if is_late { &mut late_since } else { &mut self.since };
            *since = if disagrees { since.or(Some(sample.time)) } else { None };
            if alarms.was_judged(sample.time) {
                continue;
            }
            let is_fresh = !is_late && settled.since(sample.time) <= max_age;
            match *since {
                Some(since) if !alarms.is_open() && alarms.due(since, delay) <= sample.time => {
                    alarms.open(since, sample.time, None, Some(sample.value));
                }
                None if alarms.is_open() && is_fresh => alarms.close(sample),
                _ => {}
            }
        }
        let (transitions, standing) = alarms.end();
        self.transition = Some(standing.at);
        transitions
    }
}
