//! The events of a running inquiry. They feed progress displays and metrics, and are not stored.
//!
//! Texts in events have a bounded length and hold no secrets.

use inquisitor_model::call::{LogLine, Usage};
use inquisitor_model::finding::{SubjectState, Verdict};
use inquisitor_values::{InquiryId, InstrumentId, TimeSpan};
use serde::Serialize;

use crate::inquiry::Abort;

/// Something that happened in an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum Event {
    /// Work on the inquiry starts, or goes on after an interruption.
    Started {
        /// The number of steps in the plan.
        steps: usize,
        /// The number of steps that were already recorded.
        recorded: usize,
    },
    /// The inquiry waits for a device that another inquiry holds.
    WaitingForDevice {
        /// The device, such as ``the device `10.0.0.5:5025` ``.
        device: String,
        /// The inquiry that holds the device. `None` if it belongs to another tenant.
        holder: Option<InquiryId>,
    },
    /// A step waits before it begins, as its `wait` says.
    StepWaiting {
        /// Name of the step.
        step: String,
        /// The time that it waits, in milliseconds.
        wait_ms: u64,
    },
    /// A step waits for the operator's answer.
    Asked {
        /// Name of the step.
        step: String,
        /// What the operator is asked to do.
        question: String,
    },
    /// A cleanup step has failed for good, so a device may still be on.
    CleanupFailed {
        /// Name of the step.
        step: String,
        /// Id of its instrument.
        instrument: InstrumentId,
        /// Why the step failed.
        failure: String,
    },
    /// An attempt at a step starts.
    StepStarted {
        /// Name of the step.
        step: String,
        /// Id of its instrument, if it has one.
        instrument: Option<InstrumentId>,
        /// The executor that runs the attempt.
        executor: String,
        /// The round number. It is always 0 except in continuous inquiries.
        round: u32,
        /// The number of the attempt. It starts at 1 and counts across all rounds.
        attempt: u32,
    },
    /// The instrument reports its progress.
    StepProgress {
        /// Name of the step.
        step: String,
        /// The progress, from 0 to 1.
        fraction: f64,
        /// A description of what the step is doing.
        message: String,
    },
    /// The instrument logs a line.
    StepLog {
        /// Name of the step.
        step: String,
        /// The log line.
        line: LogLine,
    },
    /// An attempt at a step with an instrument has ended. This event is sent even if the circuit breaker or a
    /// refusal prevented the call to the plugin. Preflight checks do not send it.
    Called {
        /// Name of the step.
        step: String,
        /// Id of the instrument.
        instrument: InstrumentId,
        /// The plugin's own name.
        plugin: String,
        /// The plugin's version.
        version: String,
        /// `completed`, or the name of the failure, such as `memory-limit`.
        outcome: &'static str,
        /// The duration of the attempt, not counting the wait for a free slot.
        took_ns: TimeSpan,
        /// The resources that the attempt used: fuel, memory and calls to the host.
        usage: Usage,
        /// The round number.
        round: u32,
        /// The number of the attempt, starting at 1.
        attempt: u32,
    },
    /// An attempt failed and another will follow.
    StepRetried {
        /// Name of the step.
        step: String,
        /// The attempt that failed.
        attempt: u32,
        /// A sentence that says why the attempt failed.
        failure: String,
        /// Milliseconds until the next attempt.
        wait_ms: u64,
    },
    /// An attempt produced no record because its executor was lost. This does not indicate a fault of the
    /// instrument. Another attempt follows, unless the round's time is over.
    StepLost {
        /// Name of the step.
        step: String,
        /// The executor that ran the attempt.
        executor: String,
        /// The round number.
        round: u32,
        /// The attempt that was lost.
        attempt: u32,
        /// A sentence that says why the attempt was lost.
        reason: String,
    },
    /// A round of a step got its final record.
    StepRecorded {
        /// Name of the step.
        step: String,
        /// The round number.
        round: u32,
        /// The number of readings, or `None` if the step failed or was skipped.
        readings: Option<usize>,
        /// Why the round failed or was skipped.
        failure: Option<String>,
        /// Milliseconds that the last attempt took.
        took_ms: u64,
    },
    /// Rounds were missed: their time had passed before they could be leased.
    Missed {
        /// Name of the step.
        step: String,
        /// How many rounds.
        rounds: u64,
    },
    /// A continuous inquiry has a new finding.
    Updated {
        /// Its verdict.
        verdict: Verdict,
    },
    /// The present state of a subject in a continuous inquiry has changed since the previous finding.
    StateChanged(SubjectState),
    /// The inquiry has ended, with a finding or without.
    Ended {
        /// How the inquiry ended.
        ending: Ending,
        /// The milliseconds since the inquiry was submitted.
        took_ms: u64,
    },
}

/// How an inquiry ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "ending", rename_all = "snake_case")]
pub enum Ending {
    /// The inquiry ended with a finding.
    Concluded {
        /// Its verdict.
        verdict: Verdict,
    },
    /// The inquiry ended without a finding.
    Aborted {
        /// Why the inquiry was aborted.
        reason: Abort,
    },
}

impl Ending {
    /// A short name, for metrics: the verdict, `cancelled`, `timed-out`, `interrupted`, `preflight` or `broken`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Concluded { verdict: Verdict::Verified } => "verified",
            Self::Concluded { verdict: Verdict::Measured } => "measured",
            Self::Concluded { verdict: Verdict::Inconclusive } => "inconclusive",
            Self::Concluded { verdict: Verdict::Falsified } => "falsified",
            Self::Aborted { reason: Abort::Cancelled } => "cancelled",
            Self::Aborted { reason: Abort::TimedOut } => "timed-out",
            Self::Aborted { reason: Abort::Interrupted } => "interrupted",
            Self::Aborted { reason: Abort::Preflight { .. } } => "preflight",
            Self::Aborted { reason: Abort::Broken { .. } | Abort::NoFinding { .. } } => "broken",
        }
    }
}

/// Receives events. An implementation must not block, because the code that runs the inquiry calls it
/// directly.
pub trait Observer: Send + Sync {
    /// Receives an event of the inquiry with the id `inquiry`.
    fn event(&self, inquiry: &InquiryId, event: Event);
}

/// Ignores all events.
pub struct Silent;

impl Observer for Silent {
    fn event(&self, _: &InquiryId, _: Event) {}
}
