//! Appends the rounds of a watch to its log.
//!
//! A round that has ended joins the open block, and waits for the next tick. The first round whose wait is over commits the
//! block for all. The watches have the same ticks, so their blocks share one commit.

use std::sync::Arc;

use futures::future::try_join_all;
use inquisitor_journal::log::TracedCall;
use inquisitor_journal::{Command, Inquiry, Journal, JournalError, StepResult};
use inquisitor_log::{Block, Round};
use inquisitor_values::{TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};

use crate::commit::commit;
use crate::error::EngineError;
use crate::log::store_block;
use crate::present_values::{Row, RowUpdate};
use crate::series::repeats::{RepeatsByStep, remove_repeats};

/// Blocks are committed at the multiples of this interval.
const TICK: TimeSpan = TimeSpan::from_millis(500);

/// The tick for steps that are due again before the next [`TICK`]. On an overloaded host, all steps are.
const SHORT_TICK: TimeSpan = TimeSpan::from_millis(50);

/// The time that a tick leaves for the commit, before a step's next round.
const COMMIT_TIME: TimeSpan = TimeSpan::from_millis(100);

/// A wide watch has several blocks for one tick. Reading the trace of one round decompresses all traces of its block.
const MAX_ROUNDS: usize = 32;

struct Waiting {
    /// `None` if the call has nothing for the readers of the log.
    round: Option<Round>,
    call: TracedCall,
    committed: oneshot::Sender<()>,
}

/// The rounds of one watch that are not committed yet.
#[derive(Default)]
pub(crate) struct OpenBlock {
    waiting: Mutex<Vec<Waiting>>,
    /// Locked while a block is committed. On a busy host, the next block grows meanwhile.
    repeats: tokio::sync::Mutex<RepeatsByStep>,
    /// Each call that is in progress holds a receiver.
    calls: watch::Sender<()>,
    /// The watch's present values, which each commit updates.
    pub(crate) present: Option<Arc<Row>>,
}

impl OpenBlock {
    /// Counts a call as in progress, until the result is dropped.
    pub(super) fn expect_call(&self) -> watch::Receiver<()> {
        self.calls.subscribe()
    }

    /// Waits until the block of a round that has just ended is due. Its step has this `interval`.
    pub(super) async fn tick(&self, now: Timestamp, next_round: Timestamp, interval: TimeSpan) {
        tokio::time::sleep(next_tick(now, next_round, interval).since(now).into()).await;
        if now >= next_round {
            // The host may be overloaded. Blocks with one round each would then cost it a third of its polls.
            let _ = tokio::time::timeout(TICK.into(), self.calls.closed()).await;
        }
    }

    /// Adds a round, and waits until it is committed. That begins when `is_due` completes, unless another round is due
    /// earlier. If the future is dropped before that, the round is withdrawn.
    pub(super) async fn append(
        &self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
        round: Option<Round>,
        call: TracedCall,
        is_due: impl Future<Output = ()>,
    ) -> Result<(), EngineError> {
        let (sender, mut committed) = oneshot::channel();
        self.waiting.lock().push(Waiting { round, call, committed: sender });
        let own_turn = async {
            is_due.await;
            self.repeats.lock().await
        };
        let mut repeats = tokio::select! {
            biased;
            committed = &mut committed => {
                let problem = "the block of a round was not committed";
                return committed.map_err(|_| JournalError::Unavailable(problem.to_owned()).into());
            }
            repeats = own_turn => repeats,
        };
        let mut waiting = std::mem::take(&mut *self.waiting.lock());
        waiting.retain(|one| !one.committed.is_closed());
        Box::pin(commit_all(journal, inquiry, &mut repeats, waiting, self.present.as_deref())).await
    }
}

async fn commit_all(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    repeats: &mut RepeatsByStep,
    mut waiting: Vec<Waiting>,
    present: Option<&Row>,
) -> Result<(), EngineError> {
    let has_round = Vec::from_iter(waiting.iter().map(|one| one.round.is_some()));
    let rounds = waiting.iter_mut().filter_map(|one| one.round.take()).collect();
    let (rounds, delivered) = remove_repeats(journal, inquiry, repeats, rounds).await?;

    let mut update = RowUpdate::default();
    rounds.iter().for_each(|round| update.add_round(round));
    waiting.iter().for_each(|waiting| update.add_call(&waiting.call));

    let mut rounds = rounds.into_iter();
    let mut senders = Vec::new();
    let mut blocks: Vec<(Block, Vec<TracedCall>)> = Vec::new();
    for (Waiting { mut call, committed, .. }, has_round) in waiting.into_iter().zip(has_round) {
        // First rounds get ledger entries of their own, so they share no block with later ones.
        let fits =
            |calls: &[TracedCall]| calls.len() < MAX_ROUNDS && (calls[0].round == 0) == (call.round == 0);
        let (block, calls) = match blocks.last_mut() {
            Some(last) if fits(&last.1) => last,
            _ => blocks.push_mut(Default::default()),
        };
        if has_round && let Some(round) = rounds.next() {
            // A replay needs the whole answer. So an answer that had repeats stays in its trace.
            if matches!(&call.answer.result, StepResult::Inline(all) if *all == round.observed.observation) {
                call.in_block = Some(block.rounds.len());
            }
            block.rounds.push(round);
        }
        calls.push(call);
        senders.push(committed);
    }
    try_join_all(blocks.into_iter().map(|(block, calls)| commit_block(journal, inquiry, block, calls)))
        .await?;

    repeats.extend(delivered);
    if let Some(row) = present {
        row.update(update);
    }
    for sender in senders {
        // Sending fails only if the round has stopped waiting.
        let _ = sender.send(());
    }
    Ok(())
}

async fn commit_block(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    block: Block,
    calls: Vec<TracedCall>,
) -> Result<(), EngineError> {
    let block = if block.rounds.is_empty() { None } else { Some(store_block(journal, block).await?) };
    let command = Command::Append { inquiry: inquiry.id.clone(), block, calls };
    commit(journal, "recording rounds", command).await.map(drop)
}

fn next_tick(now: Timestamp, next_round: Timestamp, interval: TimeSpan) -> Timestamp {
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
