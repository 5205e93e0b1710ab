//! Turns a command into proposals, and commits them.

use bytes::Bytes;
use futures::future::try_join_all;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Applied, AttemptStore as _, Command, JournalError, KeptState};
use inquisitor_values::DataFormat;

use super::Conductor;
use crate::command::change::{self, Proposal};
use crate::command::{logged, previous_format};
use crate::error::{Result, chain};
use crate::storage::blocking::blocking;
use crate::storage::volume::{SpaceNeed, Volume};

/// The size above which a command is encoded on a blocking thread. That is the number of a plan's steps, of a finding's
/// moments or of a block's rounds. Encoding a value of this size takes about a millisecond.
const LARGE: usize = 250;

impl Conductor {
    pub(super) async fn commit_command(&self, mut command: Command) -> Result<Applied, JournalError> {
        crate::state::saved::seal(&self.node.state.vault, &mut command);
        // Only a block has room for a state beside its record.
        if let Command::Record { record, .. } = &mut command
            && let Some(state) = record.take_private_state()
        {
            record.state = Some(KeptState::Blob(self.put_blob(state).await?));
        }
        let needed_format = command.format();
        let needs_request_id = logged::needs_request_id(&command);
        let waits_until_applied = logged::waits_until_applied(&command);
        for digest in change::blobs(&command) {
            self.node.check_blob(digest).await?;
        }
        let format = self.node.format();
        let encoded = if is_large(&command) {
            blocking(move || encode(command, format)).await?
        } else {
            encode(command, format)?
        };
        for (_, need) in &encoded {
            self.check_space(*need)?;
        }
        self.require_format(needed_format).await?;

        let commits = encoded.into_iter().map(|(change, _)| self.node.commit(change, needs_request_id));
        let mut answer = Applied::AlreadyDone;
        for committed in try_join_all(commits).await? {
            if waits_until_applied {
                self.node.applied(&committed).await?;
            }
            if committed.applied != Applied::AlreadyDone && !matches!(answer, Applied::Refused(_)) {
                answer = committed.applied;
            }
        }
        Ok(answer)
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

/// Returns the bytes of each proposal of a command, with its need for space. `format` is the cluster's data format.
fn encode(mut command: Command, format: DataFormat) -> Result<Vec<(Bytes, SpaceNeed)>> {
    let text = change::take_text(&mut command);
    let proposals = if format < DataFormat::NEWEST {
        previous_format::proposals(command)?
    } else {
        Proposal::from_command(command)?
    };
    let mut encoded = Vec::new();
    for proposal in proposals {
        // Applying a proposal must never fail.
        proposal.check()?;
        let mut bytes = proposal.encode()?;
        if let Some((manifest, text)) = &text {
            bytes = logged::with_text(manifest, text, &bytes)?;
        }
        encoded.push((bytes, proposal.space_need()));
    }
    Ok(encoded)
}

fn is_large(command: &Command) -> bool {
    match command {
        Command::Submit { plan, .. } => plan.steps.len() > LARGE,
        Command::Block { rounds, .. } => rounds.len() > LARGE,
        Command::Update { finding, .. } | Command::Conclude { finding, .. } => {
            finding.estimates.iter().map(|estimate| estimate.course.len()).sum::<usize>() > LARGE
        }
        Command::Lineage { change, .. } => matches!(change, LineageChange::ClosePeriod(_)),
        Command::Authorized { change, .. } => is_large(change),
        _ => false,
    }
}
