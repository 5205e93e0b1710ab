//! Passes the summaries of a watch on across its edits.
//!
//! An inquiry stores its summaries with a round. If it is replaced before that round, its successor continues from the
//! last inquiry that has stored them, however many edits lie between.

use std::num::NonZeroUsize;

use inquisitor_alarms::Summary;
use inquisitor_decision::Carryover;
use inquisitor_journal::lineage::{Succession, SuccessionKind};
use inquisitor_journal::{Inquiry, Journal, Status};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, Timestamp};
use lru::LruCache;
use parking_lot::Mutex;

use super::draw::Handover;
use super::load::{read_rounds, read_watch};
use super::{History, Occasion};
use crate::clock::Clock;
use crate::error::EngineError;

/// The number of watches whose latest inheritance is remembered.
const MAX_REMEMBERED: NonZeroUsize = NonZeroUsize::new(32).unwrap();

/// The summaries with which an inquiry began.
#[derive(Clone)]
struct Inheritance {
    memory: Carryover,
    judge: Summary,
}

/// Remembers what recently edited watches have inherited, so that many edits in a row each cost the same.
pub(crate) struct Inheritances(Mutex<LruCache<InquiryId, Inheritance>>);

impl Default for Inheritances {
    fn default() -> Self {
        Self(Mutex::new(LruCache::new(MAX_REMEMBERED)))
    }
}

fn has_own_summary(inquiry: &Inquiry, history: &History) -> bool {
    if inquiry.plan.requirements.is_empty() {
        return inquiry.plan.belief.is_none() || history.memory.settled().is_some();
    }
    history.memory.has_courses()
}

impl History {
    fn inherit(&mut self, inheritance: Inheritance) {
        self.remember(&inheritance.memory);
        self.judge.get_or_insert(inheritance.judge);
        self.is_news = true;
    }
}

impl Inheritances {
    /// Reads the history of an inquiry from the journal. A continuous inquiry that has no summary of its own yet
    /// continues from its predecessor's summary.
    pub(crate) async fn read_history(
        &self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
        is_continuous: bool,
        clock: &Clock,
    ) -> Result<History, EngineError> {
        let mut history = read_rounds(journal, inquiry, is_continuous).await?;
        if is_continuous
            && !has_own_summary(inquiry, &history)
            && let Some(inheritance) = self.of(journal, inquiry, clock).await?
        {
            history.inherit(inheritance);
        }
        if is_continuous
            && history.judge.is_none()
            && let Some(stopped) = stop_before(journal, &inquiry.id).await?
        {
            history.judge = Some(Summary::resuming(stopped, inquiry.submitted, &history.memory));
        }
        Ok(history)
    }

    /// Returns the summary with which a continuous inquiry began.
    pub(crate) async fn carryover(
        &self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
        clock: &Clock,
    ) -> Result<Carryover, EngineError> {
        Ok(self.of(journal, inquiry, clock).await?.map(|inheritance| inheritance.memory).unwrap_or_default())
    }

    /// Returns `None` if the inquiry has no predecessor.
    async fn of(
        &self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
        clock: &Clock,
    ) -> Result<Option<Inheritance>, EngineError> {
        // The predecessors whose rounds are needed, newest first.
        let mut chain: Vec<(Inquiry, History)> = Vec::new();
        let mut oldest = inquiry.id.clone();
        let mut inheritance = self.0.lock().get(&oldest).cloned();
        while inheritance.is_none()
            && let Some(id) = journal.replaced(&oldest).await?
            && let Some(predecessor) = journal.inquiry(&id).await?
        {
            oldest = id;
            let history = read_rounds(journal, &predecessor, true).await?;
            let is_enough = has_own_summary(&predecessor, &history);
            chain.push((predecessor, history));
            if is_enough {
                break;
            }
            inheritance = self.0.lock().get(&oldest).cloned();
        }
        // An inquiry that is still running may record more rounds.
        let is_final = chain.iter().all(|(predecessor, _)| predecessor.status != Status::Running);

        while let Some((predecessor, mut history)) = chain.pop() {
            if let Some(inheritance) = inheritance {
                history.inherit(inheritance);
            }
            let successor = chain.last().map_or(inquiry, |(successor, _)| successor);
            inheritance = Some(hand_over(journal, predecessor, history, successor, clock).await?);
        }
        if is_final && let Some(inheritance) = &inheritance {
            let mut known = self.0.lock();
            known.pop(&oldest);
            known.put(inquiry.id.clone(), inheritance.clone());
        }
        Ok(inheritance)
    }
}

/// Returns when the watch had stopped, if this inquiry has resumed it.
async fn stop_before(journal: &dyn Journal, id: &InquiryId) -> Result<Option<Timestamp>, EngineError> {
    let Some(Succession::Resumption(earlier)) = journal.lineage(id).await?.0.succession() else {
        return Ok(None);
    };
    Ok(journal.definition(&earlier.predecessor).await?.and_then(|predecessor| predecessor.status.ended()))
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

async fn hand_over(
    journal: &dyn Journal,
    predecessor: Inquiry,
    history: History,
    successor: &Inquiry,
    clock: &Clock,
) -> Result<Inheritance, EngineError> {
    let plan = successor.plan.clone();
    let at = successor.submitted;
    let watch = read_watch(journal, &predecessor, clock.now()).await?;
    let occasion = Occasion { now: clock.now(), last_step: clock.last_step(), watch, ..Occasion::default() };
    let keeps_verdict = keeps_verdict(journal, &predecessor.id, &successor.id).await?;
    let summaries = spawn_blocking(move || {
        history.hand_over(&Handover { before: &predecessor.plan, after: &plan, at, keeps_verdict }, &occasion)
    });
    let (memory, judge) =
        summaries.await.map_err(|error| EngineError::Defect { message: error.to_string() })?;
    Ok(Inheritance { memory, judge })
}
