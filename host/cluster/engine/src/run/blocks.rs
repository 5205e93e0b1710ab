//! Gathers the rounds of a watch into blocks.
//!
//! A round that has ended joins the open block, and waits for the next tick. The first round whose wait is over commits the
//! block for all. So a watch proposes one command in each tick, and the blocks of all watches share one commit.

use inquisitor_journal::{Command, FinishedRound, Journal, JournalError};
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::commit::commit;
use crate::error::EngineError;

/// Blocks are committed at the multiples of this interval.
const TICK: TimeSpan = TimeSpan::from_millis(500);

/// The rounds of one watch that are not committed yet.
#[derive(Default)]
pub(crate) struct OpenBlock {
    /// Each round, with the channel that tells it of its commit.
    rounds: Mutex<Vec<(FinishedRound, oneshot::Sender<()>)>>,
    /// Held while a block is committed. On a busy host, the next block grows meanwhile.
    committing: tokio::sync::Mutex<()>,
}

impl OpenBlock {
    /// Adds a round, and waits until it is committed. That begins when `is_due` completes, unless another round is due
    /// earlier. If the future is dropped before that, the round is withdrawn.
    pub(super) async fn commit(
        &self,
        journal: &dyn Journal,
        inquiry: &InquiryId,
        round: FinishedRound,
        is_due: impl Future<Output = ()>,
    ) -> Result<(), EngineError> {
        let (sender, mut committed) = oneshot::channel();
        self.rounds.lock().push((round, sender));
        let own_turn = async {
            is_due.await;
            self.committing.lock().await
        };
        let _committing = tokio::select! {
            biased;
            committed = &mut committed => {
                let problem = "the block of a round was not committed";
                return committed.map_err(|_| JournalError::Unavailable(problem.to_owned()).into());
            }
            turn = own_turn => turn,
        };

        let mut waiting = std::mem::take(&mut *self.rounds.lock());
        waiting.retain(|(_, sender)| !sender.is_closed());
        let (rounds, senders): (_, Vec<_>) = waiting.into_iter().unzip();
        commit(journal, "recording rounds", Command::Block { inquiry: inquiry.clone(), rounds }).await?;
        for sender in senders {
            // Sending fails only if the round has stopped waiting.
            let _ = sender.send(());
        }
        Ok(())
    }
}

/// Waits until the next multiple of [`TICK`]. Returns at once if the step's next round is due before that time or
/// shortly after it.
pub(super) async fn tick(now: Timestamp, next_round: Timestamp) {
    let wait = TICK - now.since(now.round_down(TICK));
    if now + wait + TICK / 4 <= next_round {
        tokio::time::sleep(wait.into()).await;
    }
}
