//! The steps of an inquiry on a time line.

use inquisitor_api_types::inquiries::{InquiryDetails, StepDetails};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_values::text::cut;
use inquisitor_values::{TimeSpan, Timestamp};

use super::MAX_ROWS;
use crate::badge::Badge;
use crate::frame::duration;

/// The maximum length in bytes of a step's message.
const MAX_MESSAGE: usize = 300;
/// The minimum width of a bar, in percent. It keeps very short steps visible.
const MIN_WIDTH: f64 = 0.6;

/// A timeline that shows the last attempt at each step.
pub(super) struct Timeline {
    /// The time from the earliest start of a step to the latest end.
    pub(super) length: String,
    pub(super) steps: Vec<Step>,
}

pub(super) struct Step {
    pub(super) position: usize,
    pub(super) name: String,
    pub(super) outcome: String,
    /// The CSS class that sets the step's colour.
    pub(super) tone: &'static str,
    pub(super) message: Option<String>,
    pub(super) attempts: u32,
    pub(super) next_attempt: Option<Rfc3339>,
    pub(super) took: Option<String>,
    /// The left offset and the width of the step's bar, in percent.
    pub(super) bar: Option<(f64, f64)>,
}

impl Timeline {
    /// Builds the timeline. If there are too many steps to show, the steps with a message are preferred.
    pub(super) fn of(details: &InquiryDetails, now: Timestamp) -> Self {
        let span = |step: &StepDetails| {
            let from = step.started?.0;
            Some((from, step.ended.map_or(now, |ended| ended.0).max(from)))
        };
        let mut listed: Vec<&StepDetails> = details.step_details.iter().collect();
        listed.sort_by_key(|step| step.message.is_none());
        listed.truncate(MAX_ROWS);
        listed.sort_by_key(|step| step.step.position);
        let spans = listed.iter().filter_map(|step| span(step));
        let (first, last) = spans.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).unwrap_or_default();
        let whole = last.since(first).max(TimeSpan::NANOSECOND);
        let percent = |part: TimeSpan| (100.0 - MIN_WIDTH) * part.as_nanos_f64() / whole.as_nanos_f64();
        let row = |step: &StepDetails| Step {
            position: step.step.position,
            name: step.step.name.clone(),
            outcome: step.outcome.clone(),
            tone: Badge::tone_of_step(&step.outcome),
            message: step.message.as_deref().map(|message| cut(message, MAX_MESSAGE)),
            attempts: step.attempts,
            next_attempt: step.next_attempt,
            took: span(step).map(|(from, until)| duration(until.abs_diff(from))),
            bar: span(step)
                .map(|(from, until)| (percent(from.since(first)), percent(until.since(from)) + MIN_WIDTH)),
        };
        Self { length: duration(last.abs_diff(first)), steps: listed.into_iter().map(row).collect() }
    }
}
