//! The input of one attempt, and the errors that prevent an attempt from producing a record.

use std::sync::Arc;

use inquisitor_attempts::events::Observer;
use inquisitor_attempts::{Inquiry, JournalError, KeptState};
use inquisitor_manifest::plan::{Action, PlannedStep};
use inquisitor_manifest::secret::names_in;
use tokio_util::sync::CancellationToken;

/// Called when an attempt waits for a device or a server, and takes no call slot meanwhile. It may be called several times.
pub type OnWaiting = Option<Arc<dyn Fn() + Send + Sync>>;

/// One attempt at a step.
pub struct Attempt<'a> {
    /// The inquiry. The executor does not read the states of its steps.
    pub inquiry: &'a Inquiry,
    /// The step.
    pub step: &'a PlannedStep,
    /// The number of the attempt, from 1, counted over all rounds.
    pub number: u32,
    /// The round, from 0.
    pub round: u32,
    /// How many other hosts crashed while they ran the step.
    pub crashes: u32,
    /// The state that the instrument stored in an earlier step.
    pub state: Option<KeptState>,
    /// Whether the leader has already counted the attempt against its tenant's share of the slots.
    pub is_counted: bool,
    /// Cancels the call.
    pub cancel: CancellationToken,
    /// Receives the instrument's log lines and progress.
    pub observer: Arc<dyn Observer>,
    /// Lets the leader give the attempt's slot to another one.
    pub on_waiting: OnWaiting,
}

impl Attempt<'_> {
    /// Returns whether the attempt uses the session that its instrument keeps during a procedure.
    pub(crate) fn shares_session(&self) -> bool {
        let plan = &self.inquiry.plan;
        self.round == 0
            && may_share_session(self.step)
            && plan.capabilities_of_step(self.step).may_connect()
            && plan.is_procedure()
            && plan.holds_devices()
    }
}

/// A step with a secret gets a session of its own, because the recordings of the other steps could reveal its keys.
pub(crate) fn may_share_session(step: &PlannedStep) -> bool {
    !step.is_cleanup
        && matches!(&step.action, Action::Observe { parameters, .. } if names_in(parameters).is_empty())
}

/// The reason why an attempt produced no record. A failure of the instrument is not such a reason, because it
/// is written to the record.
#[derive(Debug, thiserror::Error)]
pub enum AttemptError {
    /// A blob could not be read or stored.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// A part of the record could not be written as JSON.
    #[error("cannot encode {what}: {source}")]
    Encode {
        /// The part of the record that could not be encoded.
        what: &'static str,
        /// The cause.
        source: serde_json::Error,
    },
}
