//! Advances the requirements and alarms of a continuous inquiry, and stores its finding when that has changed.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use inquisitor_findings::alarm::{Transition, Watch};
use inquisitor_findings::finding::{SubjectState, Verdict};
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Inquiry, JournalError};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use tokio_util::sync::CancellationToken;

use super::concluder::Concluder;
use crate::commit::{commit, load};
use crate::error::EngineError;
use crate::history::load::{behind, read_history, readings_memory};
use crate::history::{History, Occasion, Outlook};
use crate::signals::Stop;

/// Pauses that ended longer ago than this are not looked at, in nanoseconds. It only matters for readings that arrive so late.
const PAUSES_MATTER: TimeSpan = TimeSpan::from_days(31);
/// A finding whose answers and states have not changed is stored again after this many intervals, within these bounds.
const STORE_AGAIN: (u64, TimeSpan, TimeSpan) = (60, TimeSpan::MINUTE, TimeSpan::from_mins(10));
/// The first finding after an edit waits this long at most for the predecessor's last rounds, and looks at this interval.
const PREDECESSOR: (TimeSpan, Duration) = (TimeSpan::from_secs(10), Duration::from_millis(50));

/// The result of an update.
pub(crate) struct UpdateOutcome {
    /// The history, if it is in memory.
    pub(crate) history: Option<Box<History>>,
    /// `None` if no finding was stored.
    pub(crate) updated: Option<Arc<Updated>>,
}

/// An interim finding that was committed.
pub(crate) struct Updated {
    pub(crate) verdict: Verdict,
    /// Nanoseconds since the Unix epoch.
    pub(crate) at: Timestamp,
    pub(crate) states: Vec<SubjectState>,
    outlook: Outlook,
}

impl Concluder {
    /// Judges the new rounds of the history, which is read where there is none. `last` is the finding that this driver stored last.
    /// Gives the history back, or says why the inquiry has to end.
    pub(crate) async fn update(
        &self,
        inquiry: &Inquiry,
        plan: Arc<Plan>,
        mut history: Option<Box<History>>,
        last: Option<Arc<Updated>>,
        stop: CancellationToken,
    ) -> Result<Result<UpdateOutcome, Stop>, EngineError> {
        let (journal, tenant) = (self.journal.as_ref(), &inquiry.bounds.tenant);
        let unchanged = |history| Ok(Ok(UpdateOutcome { history, updated: None }));
        let (intervals, least, most) = STORE_AGAIN;
        let fresh = (plan.longest_interval() * intervals).clamp(least, most);
        // Members of older releases show only stored findings.
        let recent = last.filter(|last| journal.keeps_series() && Timestamp::now().abs_diff(last.at) < fresh);
        // Before the wait: a step may catch up meanwhile, and this history would lack that round.
        let behind = behind(journal, self.executor.sources(), inquiry, false).await?;
        if let Some(own) =
            history.take_if(|own| recent.is_some() && behind.is_empty() && own.has_lookout(self.clock.now()))
        {
            match self.look(inquiry, plan.clone(), own).await? {
                (own, true) => return unchanged(Some(own)),
                (own, false) => history = Some(own),
            }
        }
        let waits = async {
            self.await_predecessor(inquiry).await?;
            // Before the readings are loaded, where they are not here.
            let slot = self.slots.wait(Some(tenant), 1).await;
            // The driver's own copy is without the rounds.
            let stored = if history.is_none() { Some(load(journal, &inquiry.id).await?) } else { None };
            let of_stored = || stored.as_ref().map_or(0, readings_memory) >> 20;
            let weight = history.as_ref().map_or_else(of_stored, |history| history.weight());
            let memory = self.executor.host().memory.wait(Some(tenant), weight).await;
            let guarded = self.begin_drawing(tenant, &inquiry.id).await;
            Ok::<_, EngineError>((stored, guarded.map(|guarded| ([slot, memory], guarded))))
        };
        let (stored, held) = tokio::select! {
            ready = waits => ready?,
            () = stop.cancelled() => return unchanged(history),
        };
        let held = match held {
            Ok(held) => held,
            Err(stop) => return Ok(Err(stop)),
        };
        let mut history = match history {
            Some(history) => history,
            None => Box::new(read_history(journal, stored.as_ref().unwrap_or(inquiry), true).await?),
        };
        let occasion = self.occasion(inquiry, behind).await?;
        let draw = move |stop: &AtomicBool| {
            // Held until the thread is done, also if nobody waits for it any more: its memory is taken so long.
            let _held = held;
            let finding = history.update(&plan, occasion, stop);
            (history, finding)
        };
        let (mut history, finding) = self.draw(draw, stop.cancelled()).await?;
        let Some(finding) = finding else { return unchanged(Some(history)) };
        // Before the summary can be stored: the next driver replays only the readings after it.
        self.commit_alarms(&inquiry.id, std::mem::take(&mut history.transitions)).await?;
        let outlook = Outlook::of(&finding.requirements, &finding.silent);
        if recent.is_some_and(|last| last.verdict == finding.verdict && last.outlook == outlook) {
            return unchanged(Some(history));
        }
        let updated = Updated {
            verdict: finding.verdict,
            at: Timestamp::now(),
            states: finding.states().collect(),
            outlook,
        };
        let command =
            Command::Update { inquiry: inquiry.id.clone(), finding: Box::new(finding), at: updated.at };
        match commit(journal, "keeping a finding", command).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => Ok(Err(Stop::NoFinding { message })),
            accepted => accepted
                .map(|_| Ok(UpdateOutcome { history: Some(history), updated: Some(Arc::new(updated)) })),
        }
    }

    /// Returns the history, and whether its latest rounds change nothing.
    async fn look(
        &self,
        inquiry: &Inquiry,
        plan: Arc<Plan>,
        mut history: Box<History>,
    ) -> Result<(Box<History>, bool), EngineError> {
        let (now, watch) = (self.clock.now(), self.watch(inquiry).await?);
        let is_quick = history.is_quick_to_look_at(&plan);
        let look = move |stop: &AtomicBool| {
            let is_unchanged = history.is_unchanged(&plan, now, watch, stop);
            (history, is_unchanged)
        };
        let (mut history, is_unchanged) = if is_quick {
            look(&AtomicBool::new(false))
        } else {
            let _slot = self.slots.wait(Some(&inquiry.bounds.tenant), 1).await;
            self.draw(look, std::future::pending()).await?
        };
        self.commit_alarms(&inquiry.id, std::mem::take(&mut history.transitions)).await?;
        Ok((history, is_unchanged))
    }

    /// The present moment of a running inquiry.
    pub(super) async fn occasion(
        &self,
        inquiry: &Inquiry,
        behind: Vec<usize>,
    ) -> Result<Occasion, EngineError> {
        let watch = self.watch(inquiry).await?;
        let pauses = watch.as_ref().map(|watch| watch.pauses.clone()).unwrap_or_default();
        Ok(Occasion { now: self.clock.now(), has_ended: false, behind, watch, pauses })
    }

    async fn watch(&self, inquiry: &Inquiry) -> Result<Option<Watch>, EngineError> {
        if inquiry.plan.monitoring.is_none() {
            return Ok(None);
        }
        Ok(Some(self.journal.lineages()?.watch(&inquiry.id, self.clock.now() - PAUSES_MATTER).await?))
    }

    /// Commits the transitions of each topic in order, and those of different topics together.
    async fn commit_alarms(&self, id: &InquiryId, transitions: Vec<Transition>) -> Result<(), EngineError> {
        let mut topics = Vec::new();
        for own in transitions.chunk_by(|a, b| a.topic() == b.topic()) {
            topics.push(async move {
                for one in own {
                    if self.journal.keeps_series() || !matches!(one, Transition::GoOn(..)) {
                        self.change(id, "opening or closing an alarm", LineageChange::Alarm(one.clone()))
                            .await?;
                    }
                }
                Ok(())
            });
        }
        futures::future::try_join_all(topics).await.map(drop)
    }

    async fn await_predecessor(&self, inquiry: &Inquiry) -> Result<(), EngineError> {
        while self.journal.keeps_series()
            && self.clock.now().abs_diff(inquiry.submitted) < PREDECESSOR.0
            && let Some(takeover) = self.journal.lineages()?.lineage(&inquiry.id).await?.0.takeover
            && self.journal.outline(&takeover.predecessor).await?.is_some_and(|one| one.running)
        {
            tokio::time::sleep(PREDECESSOR.1).await;
        }
        Ok(())
    }
}
