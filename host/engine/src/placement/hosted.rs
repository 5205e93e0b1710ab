//! An attempt that the driver of another host leased to this one.

use std::sync::Arc;

use inquisitor_journal::StepRecord;
use inquisitor_journal::events::Observer;
use inquisitor_journal::execution::{Assignment, Lost};
use tokio_util::sync::CancellationToken;

use crate::Engine;
use crate::attempt::Attempt;

impl Engine {
    /// Run an attempt that the driver of another host leased to this one. Dropping the future ends the attempt.
    ///
    /// # Errors
    /// When there will be no record.
    pub async fn run_leased(
        &self,
        assignment: &Assignment,
        observer: Arc<dyn Observer>,
    ) -> Result<StepRecord, Lost> {
        let inquiry = self.subjects.get(self.journal.as_ref(), &assignment.inquiry).await?;
        let missing = || Lost::new(format!("the plan has no step {} for an instrument", assignment.step));
        let step = inquiry.plan.steps.get(assignment.step).ok_or_else(missing)?;
        let instrument = step.action.instrument().ok_or_else(missing)?;
        let plugin = inquiry.plan.instruments.get(instrument).ok_or_else(missing)?;
        let span = tracing::info_span!(
            "attempt",
            inquiry = inquiry.id,
            tenant = inquiry.bounds.tenant,
            step = step.name,
            instrument,
            plugin = format!("{}@{}", plugin.plugin, plugin.version),
            attempt = assignment.token.attempt,
            round = assignment.round
        );
        if let Some(parent) = &assignment.trace {
            self.config.traces.adopt(&span, parent);
        }
        // Cancels the call when this future ends or is dropped.
        let cancel = CancellationToken::new();
        let _ends_call = cancel.clone().drop_guard();
        let work = async {
            let state = match &assignment.state {
                None => None,
                Some(digest) => Some(self.journal.blob(digest).await?),
            };
            let attempt = Attempt {
                inquiry: &inquiry,
                step,
                number: assignment.token.attempt,
                round: assignment.round,
                deaths: assignment.crashes,
                state,
                cancel,
                observer,
            };
            self.attempt(attempt).await
        };
        // Written out: importing the trait would hide the method `instrument` of the step's action.
        tracing::Instrument::instrument(work, span).await.map_err(|error| Lost::new(error.to_string()))
    }
}
