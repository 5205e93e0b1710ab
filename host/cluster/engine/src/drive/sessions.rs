//! Saves the persistent sessions that an inquiry leaves at its brokers, so that the host can delete them later.

use inquisitor_journal::saved::LeftSession;
use inquisitor_journal::{Applied, Command};

use crate::error::EngineError;
use crate::run::Run;

/// Saves each session that was neither deleted nor passed on to a successor.
pub(super) async fn save_left_sessions(run: &Run<'_>) -> Result<(), EngineError> {
    let inquiry = run.inquiry;
    for session in run.executor.sources().end(&inquiry.id).await {
        let left = LeftSession { inquiry: inquiry.id.clone(), step: session.step, broker: session.broker };
        let save = Command::save(&inquiry.bounds.tenant, &session.client_id, &left);
        if let Applied::Refused(refusal) = run.journal.propose(save).await? {
            tracing::warn!(%refusal, broker = left.broker, session = session.client_id, "a session stays at its broker");
        }
    }
    Ok(())
}
