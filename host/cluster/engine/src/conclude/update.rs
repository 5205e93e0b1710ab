//! Evaluates the requirements and alarms of a continuous inquiry on its new rounds, and stores the inquiry's
//! finding when it has changed.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use inquisitor_alarms::Failures;
use inquisitor_decision::Refill;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Inquiry, JournalError, Present};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{Decision, Finding, Remark, State, SubjectState, Verdict};
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, SubjectName, TimeSpan, Timestamp};
use tokio_util::sync::CancellationToken;

use super::concluder::Concluder;
use crate::commit::{commit, load};
use crate::error::EngineError;
use crate::history::load::{behind, read_watch, readings_memory};
use crate::history::{History, Occasion};
use crate::signals::Stop;

/// How long to wait before an unchanged finding is stored again. The wait is the plan's longest interval
/// multiplied by the first field, clamped between the second field and the third.
const STORE_AGAIN: (u64, TimeSpan, TimeSpan) = (60, TimeSpan::MINUTE, TimeSpan::from_mins(10));
/// The timeout and the polling interval with which the first finding after an edit of the manifest waits for
/// the last rounds of the previous inquiry.
const PREDECESSOR: (TimeSpan, Duration) = (TimeSpan::from_secs(10), Duration::from_millis(50));

/// The inputs of an update.
#[derive(Default)]
pub(crate) struct Update {
    /// The history, or `None` if it must be read from the journal.
    pub(crate) history: Option<Box<History>>,
    /// The latest interim finding that the caller has stored.
    pub(crate) last: Option<Arc<Updated>>,
    /// A refill that has finished.
    pub(crate) refill: Option<Refill>,
    /// Whether the caller wants the finding, even if it is not stored.
    pub(crate) wants_present: bool,
}

/// The result of an update.
pub(crate) struct UpdateOutcome {
    /// The history, if it is in memory.
    pub(crate) history: Option<Box<History>>,
    /// The finding that the update stored, or `None` if it stored none.
    pub(crate) updated: Option<Arc<Updated>>,
    /// The finding, if the caller wanted it and it could be computed.
    pub(crate) present: Option<Present>,
    /// How long the update has worked. On a busy host, it waits much longer for a slot and for its commits.
    pub(crate) took: Duration,
}

/// The result of letting the judge see the latest rounds.
struct Look {
    history: Box<History>,
    /// Whether those rounds leave the finding unchanged.
    is_unchanged: bool,
    took: Duration,
}

/// An interim finding that was committed.
pub(crate) struct Updated {
    pub(crate) verdict: Verdict,
    /// The time of the finding.
    pub(crate) at: Timestamp,
    pub(crate) states: Vec<SubjectState>,
    key: UpdateKey,
}

/// The parts of a finding that are compared to detect a change.
#[derive(PartialEq, Eq)]
struct UpdateKey {
    verdict: Verdict,
    subjects: Vec<(Decision, Option<State>)>,
    silent: Vec<String>,
    /// The subjects whose readings arrive too old. The notice of a silence takes that from the stored finding.
    stale: Vec<SubjectName>,
}

impl UpdateKey {
    fn of(finding: &Finding) -> Self {
        let subjects = finding.requirements.iter().flat_map(|asked| &asked.subjects);
        let mut stale = Vec::new();
        for remark in &finding.remarks_details {
            if let Remark::StaleReadings { subject, .. } = remark {
                stale.push(subject.clone());
            }
        }
        Self {
            stale,
            verdict: finding.verdict,
            subjects: subjects.map(|one| (one.decision, one.present.map(|present| present.state))).collect(),
            silent: finding.silent.iter().map(|one| one.instrument.clone()).collect(),
        }
    }
}

impl Concluder {
    /// Evaluates the new rounds of the history. Returns an [`UpdateOutcome`] with the history, or the reason why the
    /// inquiry has to end.
    pub(crate) async fn update(
        &self,
        inquiry: &Inquiry,
        plan: Arc<Plan>,
        Update { mut history, last, refill, wants_present }: Update,
        stop: CancellationToken,
    ) -> Result<Result<UpdateOutcome, Stop>, EngineError> {
        let journal = self.journal.as_ref();
        let tenant = &inquiry.bounds.tenant;
        let unchanged = |history, took| Ok(Ok(UpdateOutcome { history, updated: None, present: None, took }));
        let (intervals, least, most) = STORE_AGAIN;
        let fresh = (plan.longest_interval() * intervals).clamp(least, most);
        // If the last finding was stored recently, an unchanged finding need not be stored again.
        let recent = last.filter(|last| self.clock.now().abs_diff(last.at) < fresh);
        // Check which steps still have unread rows before waiting for a slot and memory. A step may catch up
        // during the wait, and this history would lack the round that read those rows.
        let behind = behind(journal, self.executor.sources(), inquiry, false).await?;
        if let Some(own) = history.take_if(|own| {
            recent.is_some()
                && !wants_present
                && behind.is_empty()
                && refill.is_none()
                && own.has_valid_finding(self.clock.now())
        }) {
            let look = self.look(inquiry, plan.clone(), own).await?;
            if look.is_unchanged {
                return unchanged(Some(look.history), look.took);
            }
            history = Some(look.history);
        }
        let waits = async {
            self.await_predecessor(inquiry).await?;
            // Take a slot before loading the readings, in case they are not in memory.
            let slot = self.slots.wait(Some(tenant), 1).await;
            // Load the inquiry again, because the driver's own copy does not contain the rounds.
            let stored = if history.is_none() { Some(load(journal, &inquiry.id).await?) } else { None };
            let of_stored = || stored.as_ref().map_or(0, readings_memory) >> 20;
            let weight = history.as_ref().map_or_else(of_stored, |history| history.weight());
            let memory = self.executor.host().memory.wait(Some(tenant), weight).await;
            let guarded = self.begin_drawing(tenant, &inquiry.id).await;
            Ok::<_, EngineError>((stored, guarded.map(|guarded| ([slot, memory], guarded))))
        };
        let (stored, held) = tokio::select! {
            ready = waits => ready?,
            () = stop.cancelled() => return unchanged(history, Duration::ZERO),
        };
        let held = match held {
            Ok(held) => held,
            Err(stop) => return Ok(Err(stop)),
        };
        let began = tokio::time::Instant::now();
        let mut history = match history {
            Some(history) => history,
            None => {
                let stored = stored.as_ref().unwrap_or(inquiry);
                Box::new(self.inheritances.read_history(journal, stored, true, &self.clock).await?)
            }
        };
        if let Some(refill) = refill {
            history.take_refill(refill);
        }
        let occasion = self.occasion(inquiry, behind).await?;
        let draw = move |stop: &AtomicBool| {
            // Hold the reserved slot and memory until the thread ends, even if the caller has stopped
            // waiting, because the thread uses the memory until then.
            let _held = held;
            let finding = history.update(&plan, occasion, stop);
            let json = if wants_present { finding.as_ref().and_then(|one| one.to_json().ok()) } else { None };
            (history, finding, json)
        };
        let (mut history, finding, json) = self.draw(draw, stop.cancelled()).await?;
        let took = began.elapsed();

        // Commit the alarm transitions before the history's summary can be stored. A host that resumes the
        // inquiry replays only the readings after the summary, so it would not find these transitions again.
        self.commit_alarms(&inquiry.id, &mut history).await?;
        let Some(finding) = finding else { return unchanged(Some(history), took) };
        self.cover_failures(&inquiry.id, &inquiry.plan, &finding, false).await?;
        let at = self.clock.now();
        let present = json.map(|json| Present { json: json.into(), at });
        let key = UpdateKey::of(&finding);
        if recent.is_some_and(|last| last.key == key) {
            return Ok(Ok(UpdateOutcome { history: Some(history), updated: None, present, took }));
        }
        let updated = Updated { verdict: finding.verdict, at, states: finding.states().collect(), key };
        let command =
            Command::Update { inquiry: inquiry.id.clone(), finding: Box::new(finding), at: updated.at };
        match commit(journal, "keeping a finding", command).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => Ok(Err(Stop::NoFinding { message })),
            accepted => accepted.map(|_| {
                Ok(UpdateOutcome { history: Some(history), updated: Some(Arc::new(updated)), present, took })
            }),
        }
    }

    /// Lets the judge see the latest rounds, without computing a finding.
    async fn look(
        &self,
        inquiry: &Inquiry,
        plan: Arc<Plan>,
        mut history: Box<History>,
    ) -> Result<Look, EngineError> {
        let occasion = self.occasion(inquiry, Vec::new()).await?;
        let is_quick = history.is_quick_to_judge(&plan);
        let look = move |stop: &AtomicBool| {
            let began = std::time::Instant::now();
            let is_unchanged = history.is_unchanged(&plan, &occasion, stop);
            Look { history, is_unchanged, took: began.elapsed() }
        };
        let mut look = if is_quick {
            look(&AtomicBool::new(false))
        } else {
            let _slot = self.slots.wait(Some(&inquiry.bounds.tenant), 1).await;
            self.draw(look, std::future::pending()).await?
        };
        self.commit_alarms(&inquiry.id, &mut look.history).await?;
        Ok(look)
    }

    /// Collects the current time, alarm states and pauses for computing a running inquiry's finding.
    async fn occasion(&self, inquiry: &Inquiry, behind: Vec<usize>) -> Result<Occasion, EngineError> {
        let watch = read_watch(self.journal.as_ref(), inquiry, self.clock.now()).await?;
        let pauses = watch.as_ref().map(|watch| watch.pauses.clone()).unwrap_or_default();
        let instant = Some(tokio::time::Instant::now());
        let now = self.clock.now();
        Ok(Occasion {
            now,
            instant,
            last_step: self.clock.last_step(),
            has_ended: false,
            behind,
            watch,
            pauses,
        })
    }

    /// Commits alarm transitions. Transitions of one topic are committed in order, and different topics are
    /// committed concurrently. Then has the journal keep the rounds that opened alarms.
    async fn commit_alarms(&self, id: &InquiryId, history: &mut History) -> Result<(), EngineError> {
        let transitions = std::mem::take(&mut history.transitions);
        let mut topics = Vec::new();
        for own in transitions.chunk_by(|a, b| a.topic() == b.topic()) {
            topics.push(async move {
                for one in own {
                    self.change(id, "changing an alarm", LineageChange::Alarm(one.clone())).await?;
                }
                Ok::<_, EngineError>(())
            });
        }
        futures::future::try_join_all(topics).await?;
        let mut rounds = std::mem::take(&mut history.alarm_rounds);
        rounds.sort_unstable();
        rounds.dedup();
        if !rounds.is_empty() {
            let command = Command::KeepRounds { inquiry: id.clone(), rounds, at: self.clock.now() };
            commit(self.journal.as_ref(), "keeping the rounds of alarms", command).await?;
        }
        Ok(())
    }

    /// Opens an alarm for each failure in a finding that has had none. `is_of_period` is false for the finding of a running
    /// inquiry.
    pub(crate) async fn cover_failures(
        &self,
        id: &InquiryId,
        plan: &Plan,
        finding: &Finding,
        is_of_period: bool,
    ) -> Result<(), EngineError> {
        // A belief may take its decision back, and its alarm must then close.
        if finding.verdict != Verdict::Falsified && plan.belief.is_none() {
            return Ok(());
        }
        let now = self.clock.now();
        // A belief remembers its departures for ever, so the pauses that they lay in count for ever.
        let pauses_since = if plan.belief.is_some() { Timestamp::EPOCH } else { now };
        let watch = self.journal.watch(id, pauses_since).await?;
        for transition in (Failures { plan, finding, is_of_period, watch: &watch, now }).transitions() {
            self.change(id, "changing an alarm", LineageChange::Alarm(transition)).await?;
        }
        Ok(())
    }

    async fn await_predecessor(&self, inquiry: &Inquiry) -> Result<(), EngineError> {
        while self.clock.now().abs_diff(inquiry.submitted) < PREDECESSOR.0
            && let Some(predecessor) = self.journal.replaced(&inquiry.id).await?
            && self.journal.outline(&predecessor).await?.is_some_and(|one| one.running)
        {
            tokio::time::sleep(PREDECESSOR.1).await;
        }
        Ok(())
    }
}
