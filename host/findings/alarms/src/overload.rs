//! Opens and closes the alarm about an instrument that is beyond its measuring range.
//!
//! An overload has no value, so it is part of no excursion. It is bad news all the same, and waits for no silence.

use inquisitor_decision::requirements::Sample;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::Context;
use super::news::News;
use super::topic::TopicAlarms;

/// Overloads with no usable value between them.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Overload {
    pub(super) since: Timestamp,
    pub(super) last: Sample,
}

impl Overload {
    /// Judges the new overloads. Returns the one that is in progress after them, or whose alarm is still open.
    pub(super) fn follow(
        before: Option<Self>,
        context: &Context<'_>,
        news: &News<'_>,
        alarms: &mut TopicAlarms<'_>,
    ) -> Option<Self> {
        let mut current = before;
        for &next in &news.overloads {
            if let Some(overload) = current
                && let Some(end) = overload.end(news)
                && end.time < next.time
            {
                overload.raise(end.time, context, alarms);
                current = None;
            }
            let overload = current.get_or_insert(Self { since: next.time, last: next });
            if overload.last.time < next.time {
                overload.last = next;
            }
        }
        let end = match current {
            Some(overload) => overload.end(news),
            // The summary may not know which overload the alarm was opened for, as after a crash.
            None => news.in_order().first().copied(),
        };
        if let Some(overload) = current {
            match end {
                Some(end) => overload.raise(end.time, context, alarms),
                // The last reading stands until the next.
                None if news.follows_clock => {
                    overload.raise(news.now.max(overload.last.time), context, alarms);
                }
                None => {}
            }
        }
        let Some(end) = end else { return current };
        if alarms.is_open() && news.is_fresh() {
            // People take the closing value for the present one, and a buffer may have brought later ones.
            alarms.close(Sample { time: end.time, ..news.latest().unwrap_or(end) });
        }
        if alarms.is_open() { current } else { None }
    }

    /// Returns the first usable value after the last overload.
    pub(super) fn end(&self, news: &News<'_>) -> Option<Sample> {
        news.after(&self.last).or(news.latest().filter(|latest| latest.time > self.last.time))
    }

    /// Opens the alarm, if the delay has run out by the time `until`. An overload has the delay of an excursion that goes
    /// beyond every bound.
    fn raise(&self, until: Timestamp, context: &Context<'_>, alarms: &mut TopicAlarms<'_>) {
        let permitted = context
            .limits()
            .and_then(|limits| Some(limits.permitted_time(limits.beyond(self.last.value)?, self.last.value)));
        let due = alarms.due(self.since, context.delay().or(permitted).unwrap_or(TimeSpan::ZERO));
        if due <= until && !alarms.is_open() && !alarms.was_judged(self.last.time) {
            alarms.open(self.since, due, None, Some(self.last.value));
        }
    }
}
