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
/// The tick for steps that are due again before the next [`TICK`]. On an overloaded host, all steps are.
const SHORT_TICK: TimeSpan = TimeSpan::from_millis(50);
/// The time that a tick leaves for the commit, before a step's next round.
const COMMIT_TIME: TimeSpan = TimeSpan::from_millis(100);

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

/// Returns when the block of a round that has just ended is committed. Its step has this `interval`.
pub(super) fn next_tick(now: Timestamp, next_round: Timestamp, interval: TimeSpan) -> Timestamp {
    let tick = now.round_down(TICK) + TICK;
    if tick + COMMIT_TIME <= next_round {
        return tick;
    }
    // A round may begin at any time within its interval, so this wait costs no round.
    let short = SHORT_TICK.min(interval / 4);
    now.round_down(short) + short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_waits_for_a_short_tick_if_the_usual_one_would_delay_the_next_round() {
        let at = |millis| Timestamp::EPOCH + TimeSpan::from_millis(millis);
        for (next_round, interval, tick) in
            [(2000, 1000, 1500), (1500, 500, 1050), (750, 250, 1050), (1020, 20, 1015)]
        {
            assert_eq!(next_tick(at(1010), at(next_round), TimeSpan::from_millis(interval)), at(tick));
        }
    }
}
