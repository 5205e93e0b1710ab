//! Stores and loads the judge's checkpoint. An inquiry that has none yet continues from its predecessor.

use inquisitor_alarms::Summary;
use inquisitor_codec::decompress;
use inquisitor_decision::Carryover;
use inquisitor_journal::lineage::{Chunk, Succession, SuccessionKind};
use inquisitor_journal::log::{Backlog, Position, Reader, ReaderCheckpoint};
use inquisitor_journal::{Command, Inquiry, Journal, JournalError};
use inquisitor_log::{Latest, Round};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, Timestamp};

use super::of_site::Edit;
use super::{Judge, Moment};
use crate::clock::Clock;
use crate::commit::commit;
use crate::error::EngineError;
use crate::log::{defect, read_block, store};
use crate::present_values;
use crate::verdict::{Checkpoint, Verdict};

/// No state is larger when it is decompressed.
const MAX_BYTES: usize = 1 << 30;

/// The quickest level, because a watch with many alarms stores its state often.
const COMPRESSION_LEVEL: i32 = 1;

impl Judge {
    /// Returns the judge of an inquiry, which has read all blocks so far.
    pub(crate) async fn load(
        journal: &dyn Journal,
        inquiry: &Inquiry,
        clock: &Clock,
    ) -> Result<Self, EngineError> {
        let mut judge = Self::resume(journal, inquiry, clock).await?;
        if inquiry.plan.site.is_some() {
            // Only the driver judges these rounds, and a backlog may have millions.
            for (_, copied) in journal.copies(&inquiry.id, judge.position)?.blocks {
                for round in read_block(journal, &inquiry.plan, copied.block).await?.rounds {
                    judge.note_copied(&inquiry.plan, &round);
                }
            }
        }
        Ok(judge)
    }

    /// Like [`Self::load`], but leaves the blocks of a site for the driver to replay.
    pub(crate) async fn resume(
        journal: &dyn Journal,
        inquiry: &Inquiry,
        clock: &Clock,
    ) -> Result<Self, EngineError> {
        // The predecessors that are needed, newest first, each with its blocks.
        let mut chain = Vec::new();
        let (mut judge, blocks) = Self::stored(journal, inquiry).await?;
        let mut oldest = inquiry.id.clone();
        while judge.is_none()
            && let Some(replaced) = journal.replaced(&oldest).await?
            && let Some(predecessor) = journal.definition(&replaced).await?
        {
            let (stored, blocks) = Self::stored(journal, &predecessor).await?;
            judge = stored;
            oldest = replaced;
            chain.push((predecessor, blocks));
        }

        let first = chain.last().map_or(inquiry, |(predecessor, _)| predecessor);
        let mut judge = match judge {
            Some(judge) => judge,
            None => Self::first(journal, first).await?,
        };
        judge.load_earlier_plans(journal).await?;
        while let Some((predecessor, blocks)) = chain.pop() {
            judge.catch_up(journal, &predecessor, blocks, clock.now()).await?;
            let successor = chain.last().map_or(inquiry, |(successor, _)| successor);
            judge = judge.hand_over(journal, predecessor, successor, clock).await?;
        }
        if inquiry.plan.site.is_none() || matches!(blocks, Rest::Records) {
            judge.catch_up(journal, inquiry, blocks, clock.now()).await?;
        }
        Ok(judge)
    }

    /// Returns the judge as the inquiry itself has stored it, and the blocks after that. A damaged state counts as none.
    async fn stored(journal: &dyn Journal, inquiry: &Inquiry) -> Result<(Option<Self>, Rest), EngineError> {
        let Backlog { checkpoint, blocks } = journal.backlog(&inquiry.id, Reader::Judge).await?;
        let Some(ReaderCheckpoint { position, state: Some(state), .. }) = checkpoint else {
            if blocks.is_empty() {
                return Ok((Self::in_records(journal, inquiry).await?, Rest::Records));
            }
            return Ok((None, Rest::Blocks(blocks)));
        };
        let bytes = match state.inline() {
            Ok(bytes) => bytes.to_vec(),
            Err(digest) => match journal.blob(digest).await {
                Err(damage @ JournalError::Damaged { .. }) => {
                    tracing::error!(%damage, "the judge of a watch begins anew");
                    return Ok((Some(Self::after_damage(inquiry, &state, position)), Rest::Blocks(blocks)));
                }
                bytes => bytes?,
            },
        };
        let decode = move || {
            serde_json::from_slice::<Self>(&decompress(&bytes, MAX_BYTES).map_err(defect)?).map_err(defect)
        };
        let judge = spawn_blocking(decode).await.map_err(defect)??;
        Ok((Some(Self { position, ..judge }), Rest::Blocks(blocks)))
    }

    /// The losses were a part of the state, so the watch cannot be VERIFIED for the time that it covered.
    fn after_damage(inquiry: &Inquiry, state: &Chunk, position: Position) -> Self {
        let (began, until) = state.span().unwrap_or((inquiry.submitted, inquiry.submitted));
        let summary = Summary::resuming(inquiry.submitted, until, &Carryover::default());
        let mut judge = Self { position, ..Self::new(summary, Verdict::new(began, Checkpoint::default())) };
        for id in inquiry.plan.instruments.keys() {
            judge.unread.losses.add(id, Loss::new(Part::Round, began, until, Cause::Damaged));
        }
        judge
    }

    /// Returns the judge of an inquiry that has replaced no other.
    async fn first(journal: &dyn Journal, inquiry: &Inquiry) -> Result<Self, EngineError> {
        let mut summary = Summary::new(inquiry.submitted, &Carryover::default());
        if let Some(Succession::Resumption(earlier)) = journal.lineage(&inquiry.id).await?.0.succession()
            && let Some(stopped) =
                journal.definition(&earlier.predecessor).await?.and_then(|one| one.status.ended())
        {
            summary = Summary::resuming(stopped, inquiry.submitted, &Carryover::default());
        }
        Ok(Self::new(summary, Verdict::new(inquiry.submitted, Checkpoint::default())))
    }

    async fn catch_up(
        &mut self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
        rest: Rest,
        now: Timestamp,
    ) -> Result<(), EngineError> {
        let Rest::Blocks(blocks) = rest else { return self.read_records(journal, inquiry).await };
        let mut latest = std::mem::take(&mut self.latest);
        let follow = |round: &Round| latest.merge(Latest::of(round), now);
        self.read_blocks(journal, &inquiry.plan, blocks, follow).await?;
        self.latest = latest;
        Ok(())
    }

    /// Returns the judge for the inquiry that takes over.
    async fn hand_over(
        self,
        journal: &dyn Journal,
        predecessor: Inquiry,
        successor: &Inquiry,
        clock: &Clock,
    ) -> Result<Self, EngineError> {
        let moment = Moment::of(journal, &predecessor, clock, Vec::new()).await?;
        let keeps_verdict = keeps_verdict(journal, &predecessor.id, &successor.id).await?;
        let after = successor.plan.clone();
        let at = successor.submitted;
        let work = move || self.handed_over((&predecessor, &after), at, &moment, keeps_verdict);
        spawn_blocking(work).await.map_err(defect)
    }

    fn handed_over(
        mut self,
        (predecessor, after): (&Inquiry, &Plan),
        at: Timestamp,
        moment: &Moment,
        keeps_verdict: bool,
    ) -> Self {
        let before = &predecessor.plan;
        let mut lagging = None;
        let (summary, recent) = if before.site.is_some() {
            self.edits.push(Edit::of(predecessor, at));
            let present = self.after_all_edits(after, moment);
            if before.site == after.site {
                lagging = Some((self.summary, self.recent, self.edits));
            }
            present
        } else {
            let unread = self.unread(before, &[]);
            let elapsed = moment.elapsed_since(&self.summary, None);
            let conditions = moment.conditions(moment.now, elapsed, &unread);
            let summary = self.summary.handed_over((before, after), at, &self.recent.by_step(), conditions);
            (summary, self.recent.handed_over((before, after), predecessor.submitted))
        };

        let mut next = if keeps_verdict {
            for id in after.instruments.keys().filter(|id| !before.instruments.contains_key(*id)) {
                self.verdict.joined.insert(id.to_string(), at);
            }
            Self { unread: self.unread, clock_steps: self.clock_steps, ..Self::new(summary, self.verdict) }
        } else {
            // A new verdict goes on with the channels, the totals and the open excursions. It can use the last two only in
            // the calendar's time.
            let mut start = Checkpoint::default();
            if summary.has_skew() {
                start.summary.expect_channels_of(summary.courses(), Timestamp::MAX);
            } else {
                start.summary = summary.courses().clone();
            }
            Self::new(summary, Verdict::new(at, start))
        };
        next.recent = recent;
        // The site's rounds from before the edit may still be on their way.
        if let Some(lagging) = lagging {
            (next.summary, next.recent, next.edits) = lagging;
        }
        next.latest = self.latest;
        present_values::hand_over(&mut next.latest, before, after);
        next.news.needs_checkpoint = true;
        next
    }

    /// Stores the checkpoint, which lets the log drop the blocks before it.
    pub(crate) async fn store(
        mut self,
        journal: &dyn Journal,
        inquiry: &InquiryId,
    ) -> Result<Self, EngineError> {
        self.news.rounds = 0;
        self.news.readings = 0;
        self.news.needs_checkpoint = false;
        let encode = move || {
            let json = serde_json::to_vec(&self).map_err(defect)?;
            self.latest = Latest::default();
            Ok::<_, EngineError>((zstd::bulk::compress(&json, COMPRESSION_LEVEL).map_err(defect)?, self))
        };
        let (bytes, judge) = spawn_blocking(encode).await.map_err(defect)??;
        let checkpoint = ReaderCheckpoint {
            position: judge.position,
            state: Some(store(journal, bytes, 0, (judge.verdict.began, judge.summary.time())).await?),
            further_blobs: judge.verdict.checkpoints.iter().map(|(_, blob)| blob.clone()).collect(),
        };
        let command =
            Command::Advance { inquiry: inquiry.clone(), reader: Reader::Judge, checkpoint, with: None };
        commit(journal, "storing the judge's checkpoint", command).await?;
        Ok(judge)
    }
}

/// The rounds that follow a stored judge.
enum Rest {
    Blocks(Vec<(Position, Chunk)>),
    /// The inquiry has no log.
    Records,
}

/// Returns whether `successor` asks what its predecessor has asked. So does a reversal, unless it undoes somebody's edit.
async fn keeps_verdict(
    journal: &dyn Journal,
    predecessor: &InquiryId,
    successor: &InquiryId,
) -> Result<bool, EngineError> {
    let mut kind = journal.lineage(successor).await?.0.kind;
    if kind == SuccessionKind::Reversal {
        kind = journal.lineage(predecessor).await?.0.kind;
    }
    Ok(kind == SuccessionKind::Continuation)
}
