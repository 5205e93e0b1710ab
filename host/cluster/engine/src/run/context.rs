//! The state that all steps of one inquiry share while it is driven.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_executor::LocalExecutor;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::{Inquiry, Journal, KeptState, StepResult};
use inquisitor_values::{InquiryId, InstrumentId};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::blocks::OpenBlock;
use super::holds::Holds;
use super::leases::Leases;
use super::listeners::Listeners;
use super::log_lines::LogLines;
use super::safeguards::Safeguards;
use super::salvage::Salvage;
use super::settings::FailedSettings;
use crate::clock::Clock;
use crate::placement::{Home, Pool, Suspects};
use crate::signals::Signals;

pub(crate) struct Run<'a> {
    pub(crate) journal: &'a dyn Journal,
    pub(crate) executor: &'a LocalExecutor,
    pub(crate) pool: &'a Arc<Pool>,
    pub(crate) holds: &'a Holds,
    pub(crate) log_lines: &'a LogLines,
    pub(crate) clock: &'a Clock,
    /// The inquiry as it was when the drive began. The histories of its steps are removed, except for the
    /// last completed round of each step that listens for messages.
    pub(crate) inquiry: &'a Inquiry,
    pub(crate) observer: Arc<dyn Observer>,
    /// Whether the inquiry observes in repeated rounds.
    pub(crate) continuous: bool,
    /// Whether the inquiry holds its devices.
    pub(crate) holds_devices: bool,
    pub(crate) signals: Signals,
    /// Cancels the calls that are in progress.
    pub(crate) calls: CancellationToken,
    pub(crate) leases: Leases,
    pub(crate) block: OpenBlock,
    pub(crate) listeners: Listeners,
    pub(crate) suspects: Suspects,
    pub(crate) safeguards: Safeguards,
    pub(crate) salvage: Salvage,
    /// `None` if the inquiry runs once, because its finding reads the failed settings from the records.
    pub(crate) failed_settings: Option<FailedSettings>,
    /// The home executor of each continuous step, by position.
    pub(crate) homes: Mutex<BTreeMap<usize, Home>>,
    /// The steps that this driver took over from the predecessor inquiry, by position.
    pub(crate) inherited: BTreeMap<usize, Inherited>,
    /// The state with which each instrument begins, until it stores one in this inquiry.
    pub(crate) inherited_states: BTreeMap<InstrumentId, KeptState>,
    /// The results of the one-time steps that ran before an edit, by position.
    pub(crate) sent_before: BTreeMap<usize, StepResult>,
}

/// The predecessor inquiry from which a step took over its connections.
pub(crate) struct Inherited {
    pub(crate) predecessor: InquiryId,
    /// See [`Inquiry::subscription`].
    pub(crate) subscription: Option<String>,
}

impl Run<'_> {
    pub(crate) fn emit(&self, event: Event) {
        self.observer.event(&self.inquiry.id, event);
    }

    /// Returns the name of a step's session at its broker.
    pub(crate) fn subscription(&self, position: usize) -> String {
        let inherited = self.inherited.get(&position).and_then(|one| one.subscription.clone());
        inherited.unwrap_or_else(|| self.inquiry.subscription(position))
    }

    /// Returns the maximum number of steps that run at the same time.
    pub(crate) fn workers(&self) -> usize {
        usize::try_from(self.inquiry.plan.execution.max_workers).unwrap_or(1).max(1)
    }
}
