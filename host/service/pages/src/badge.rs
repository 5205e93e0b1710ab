//! Badges, which show a state as a word and a colour.

use std::fmt;

use askama::filters::HtmlSafe;
use inquisitor_api_types::alarms::Alarm;
use inquisitor_api_types::inquiries::{InquiryStatus, InquirySummary};
use inquisitor_app::queries::units::RunResult;
use inquisitor_model::finding::{Decision, State, Verdict};
use inquisitor_report::wording;

/// A label for a state. The label never contains user input, so it is rendered as HTML without escaping.
#[derive(Clone, Copy)]
pub(super) struct Badge {
    /// The CSS class that sets the badge's colour and symbol: `good`, `warn`, `bad`, `unknown` or `plain`.
    pub(super) tone: &'static str,
    pub(super) label: &'static str,
}

impl fmt::Display for Badge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, r#"<span class="badge {}">{}</span>"#, self.tone, self.label)
    }
}

impl HtmlSafe for Badge {}

impl Badge {
    pub(super) const fn new(tone: &'static str, label: &'static str) -> Self {
        Self { tone, label }
    }

    pub(super) fn of_state(state: Option<State>) -> Self {
        match state {
            None => Self::new("plain", "No limits"),
            Some(State::Ok) => Self::new("good", "OK"),
            Some(State::Warning) => Self::new("warn", "Warning"),
            Some(State::NoData) => Self::new("unknown", "No data"),
            Some(State::Alarm) => Self::new("bad", "Out of limits"),
        }
    }

    pub(super) fn of_verdict(verdict: Verdict) -> Self {
        let tone = match verdict {
            Verdict::Verified => "good",
            Verdict::Measured => "plain",
            Verdict::Inconclusive => "warn",
            Verdict::Falsified => "bad",
        };
        Self::new(tone, wording::verdict(verdict))
    }

    pub(super) fn of_decision(decision: Decision) -> Self {
        match decision {
            Decision::Conforms => Self::new("good", "Conforms"),
            Decision::Undecided => Self::new("warn", "Undecided"),
            Decision::DoesNotConform => Self::new("bad", "Does not conform"),
        }
    }

    pub(super) fn of_run(result: RunResult) -> Self {
        match result {
            RunResult::Pass => Self::new("good", "PASS"),
            RunResult::Fail => Self::new("bad", "FAIL"),
            RunResult::Undecided => Self::new("warn", "Undecided"),
            RunResult::Aborted => Self::new("unknown", "Aborted"),
        }
    }

    /// Returns the tone for the outcome of a step, as the API names it.
    pub(super) fn tone_of_step(outcome: &str) -> &'static str {
        match outcome {
            "completed" => "good",
            "running" | "not run" | "removed" => "plain",
            "waiting" | "skipped" => "warn",
            _ => "bad",
        }
    }

    pub(super) fn of_alarm(alarm: &Alarm) -> Self {
        match (&alarm.until, &alarm.acknowledgement) {
            (None, None) => Self::new("bad", "Alarm"),
            (None, Some(_)) => Self::new("warn", "Alarm, acknowledged"),
            (Some(_), None) => Self::new("warn", "Past alarm"),
            (Some(_), Some(_)) => Self::new("plain", "Closed"),
        }
    }

    /// Returns the badge with the verdict of an ended inquiry, or with the status of an inquiry that has no
    /// verdict.
    pub(super) fn of_inquiry(inquiry: &InquirySummary) -> Self {
        match (inquiry.verdict, inquiry.status) {
            (Some(verdict), _) => Self::of_verdict(verdict),
            (None, InquiryStatus::Running) if inquiry.queued => Self::new("plain", "Queued"),
            (None, InquiryStatus::Running) => Self::new("plain", "Running"),
            (None, _) => Self::new("unknown", "Aborted"),
        }
    }
}
