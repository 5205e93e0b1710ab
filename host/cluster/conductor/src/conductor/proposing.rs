//! Turns a command into a proposal, and commits it.

use bytes::Bytes;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Applied, AttemptStore as _, Command, JournalError, KeptState};

use super::Conductor;
use crate::command::change::{self, Proposal};
use crate::command::logged;
use crate::error::{Result, chain};
use crate::state::saved::secret_of;
use crate::storage::blocking::blocking;
use crate::storage::volume::{SpaceNeed, Volume};

/// The size above which a command is encoded on a blocking thread. That is the number of a plan's steps, or of a finding's
/// moments. Encoding a value of this size takes about a millisecond.
const LARGE: usize = 250;

impl Conductor {
    pub(super) async fn commit_command(&self, mut command: Command) -> Result<Applied, JournalError> {
        if let Some((place, json)) = secret_of(&mut command) {
            // The future is boxed because it is large and rare, and every proposal would otherwise carry it.
            let sealed = Box::pin(self.sealing_vault()).await?.seal(&place, json);
            *json =
                sealed.ok_or_else(|| JournalError::Unavailable("a secret cannot be encrypted".to_owned()))?;
        }
        self.commit_sealed(command).await
    }

    /// Commits a command whose secrets, if any, are encrypted.
    pub(super) async fn commit_sealed(&self, mut command: Command) -> Result<Applied, JournalError> {
        // Only the traces of later rounds have room for a state beside their JSON.
        let states = match &mut command {
            Command::Record { record, .. } => vec![&mut record.state],
            Command::Append { calls, .. } => calls
                .iter_mut()
                .filter(|call| call.round == 0)
                .map(|call| &mut call.answer.trace.state)
                .collect(),
            _ => Vec::new(),
        };
        for state in states {
            if let Some(private) = KeptState::take_private(state) {
                *state = Some(KeptState::Blob(self.put_blob(private).await?));
            }
        }
        // Every release reads a decision. An operator must be able to remove the member that holds up an upgrade, and
        // that request is recorded first.
        let fits_any_format = matches!(command, Command::Decide { .. });
        let needs_request_id = logged::needs_request_id(&command);
        let waits_until_applied = logged::waits_until_applied(&command);
        for digest in change::blobs(&command) {
            self.node.check_blob(digest).await?;
        }
        let (encoded, need) =
            if is_large(&command) { blocking(move || encode(command)).await? } else { encode(command)? };
        self.check_space(need)?;
        if !fits_any_format {
            self.node.require_writable_format().await?;
        }
        let committed = self.node.commit(encoded, needs_request_id).await?;
        if waits_until_applied {
            self.node.applied(&committed).await?;
        }
        Ok(committed.applied)
    }

    fn check_space(&self, need: SpaceNeed) -> Result<(), JournalError> {
        if need == SpaceNeed::Any {
            return Ok(());
        }
        // If the log is not in its place, the member is about to open its files again.
        let volume = Volume::of(&self.files.log).map_err(|error| JournalError::Unavailable(chain(&error)))?;
        match volume.refusal(need) {
            Some(obstacle) => Err(JournalError::Unavailable(obstacle)),
            None => Ok(()),
        }
    }
}

/// Returns the bytes of a command's proposal, with its need for space.
fn encode(mut command: Command) -> Result<(Bytes, SpaceNeed)> {
    let text = change::take_text(&mut command);
    let proposal = Proposal::from_command(command)?;
    // Applying a proposal must never fail.
    proposal.check()?;
    let mut bytes = proposal.encode()?;
    if let Some((manifest, text)) = &text {
        bytes = logged::with_text(manifest, text, &bytes)?;
    }
    Ok((bytes, proposal.space_need()))
}

fn is_large(command: &Command) -> bool {
    match command {
        Command::Submit { plan, .. } => plan.steps.len() > LARGE,
        Command::Update { finding, .. } | Command::Conclude { finding, .. } => {
            finding.estimates.iter().map(|estimate| estimate.course.len()).sum::<usize>() > LARGE
        }
        Command::Lineage { change, .. } => matches!(change, LineageChange::ClosePeriod(_)),
        Command::Authorized { change, .. } => is_large(change),
        _ => false,
    }
}
