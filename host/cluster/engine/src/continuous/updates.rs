//! Computes the finding of a running watch when it may have changed or somebody asks, and stores it if it has changed.
//! Alarms never wait for this.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::{Command, JournalError, Present};
use inquisitor_model::finding::{Decision, Finding, Remark, State, Verdict};
use inquisitor_values::json::Json as _;
use inquisitor_values::{SubjectName, TimeSpan};
use tokio::time::Instant;

use super::alarms::{Alarms, Judged, MIN_PAUSE};
use super::present::Readers;
use crate::commit::commit;
use crate::conclude::{Notices, Tail};
use crate::error::EngineError;
use crate::signals::past;

/// The next finding begins no sooner than this factor times the time that the last one took. So no watch keeps a processor
/// busy.
const SHARE: u32 = 20;

/// The longest such pause, unless the finding itself took half as long. A finding that had to summarize much of the series
/// leaves checkpoints, so the next one is quick again.
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// How long an unchanged finding is not stored again. The wait is the plan's longest interval multiplied by the first
/// field, clamped between the second field and the third.
const STORE_AGAIN: (u64, TimeSpan, TimeSpan) = (60, TimeSpan::MINUTE, LONGEST_UNSTORED);
/// A running watch stores its finding at least this often.
pub const LONGEST_UNSTORED: TimeSpan = TimeSpan::from_mins(10);

pub(super) struct Updates<'a> {
    alarms: &'a Alarms<'a>,
    notices: &'a Notices<'a>,
    observer: &'a dyn Observer,
    readers: Readers,
    /// The outline of the last stored finding, and when that is stored again.
    stored: Option<(Outline, Instant)>,
    /// The state that each pair of requirement and subject had in the last stored finding.
    states: BTreeMap<(String, SubjectName), State>,
    /// Whether any round may change the finding. The judge follows only requirements, and only the data that were read.
    follows_rounds: bool,
    earliest: Instant,
}

/// The parts of a finding that are compared to detect a change.
#[derive(PartialEq, Eq)]
struct Outline {
    verdict: Verdict,
    subjects: Vec<(Decision, Option<State>)>,
    silent: Vec<String>,
    /// The subjects whose readings arrive too old. The notice of a silence takes that from the stored finding.
    stale: Vec<SubjectName>,
}

impl Outline {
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

impl<'a> Updates<'a> {
    pub(super) fn new(
        alarms: &'a Alarms<'a>,
        notices: &'a Notices<'a>,
        observer: &'a dyn Observer,
        readers: Readers,
    ) -> Self {
        let states = alarms.inquiry.interim.iter().flat_map(|interim| interim.finding.states());
        Self {
            alarms,
            notices,
            observer,
            readers,
            stored: None,
            states: states.map(|one| ((one.requirement, one.subject), one.present.state)).collect(),
            follows_rounds: false,
            earliest: Instant::now(),
        }
    }

    /// Updates the finding whenever that is due. Returns only when an update fails.
    pub(super) async fn keep(mut self) -> EngineError {
        while !self.alarms.has_begun.is_cancelled() {
            tokio::select! {
                () = self.alarms.has_begun.cancelled() => {}
                () = self.readers.accept() => self.readers.dismiss(),
            }
        }
        loop {
            self.until_due().await;
            if let Err(error) = self.update().await {
                return error;
            }
        }
    }

    async fn until_due(&mut self) {
        let mut due = self.stored.as_ref().map(|(_, store_again)| *store_again);
        while !self.readers.are_waiting() {
            tokio::select! {
                biased;
                () = self.alarms.has_changed.notified() => due = Some(self.earliest),
                () = self.alarms.has_judged.notified(), if self.follows_rounds => due = Some(self.earliest),
                () = past(due.map(|due| due.max(self.earliest))) => return,
                () = self.readers.accept() => {}
            }
        }
    }

    /// Computes the finding, and stores it unless the stored one is recent and shows the same.
    pub(super) async fn update(&mut self) -> Result<(), EngineError> {
        let Alarms { concluder, inquiry, .. } = *self.alarms;
        let Judged { question, status } = self.alarms.judge_for_finding().await?;
        let began = Instant::now();
        let guarded = concluder.guard(&inquiry.bounds.tenant, "finding", &inquiry.id).await?;
        let Tail { checkpoint, readings, stored, room, waited, .. } =
            Box::pin(concluder.tail(inquiry, &question)).await?;

        let unread = &question.circumstances.unread;
        let has_read_all = unread.behind.is_empty() && unread.recoverable.is_empty();
        let at = question.circumstances.clock.now;
        let is_asked = self.readers.are_waiting();
        let work = move |stop: &AtomicBool| {
            // The thread needs its memory until it ends, even if the caller has stopped waiting.
            let _held = (room, guarded);
            let (finding, _) = checkpoint.conclude(
                &question.plan,
                &question.circumstances,
                readings,
                Some(&status),
                stop,
            )?;
            Some((if is_asked { finding.to_json().ok() } else { None }, finding))
        };
        let drawn = concluder.draw(work, std::future::pending()).await?;
        let took = began.elapsed().saturating_sub(waited);
        self.earliest = began + took.saturating_mul(SHARE).clamp(MIN_PAUSE, MAX_PAUSE.max(took * 2));
        self.alarms.adopt(stored).await;
        let Some((json, finding)) = drawn else {
            self.readers.dismiss();
            return Ok(());
        };

        self.alarms.present.set_finding(&finding, at);
        let plan = &inquiry.plan;
        let has_answer = !plan.requirements.is_empty() || finding.verdict == Verdict::Measured;
        self.follows_rounds = plan.belief.is_some() || !has_answer || !has_read_all;
        concluder.cover_failures(&inquiry.id, plan, &finding, false).await?;
        let is_stored = self.store(finding).await?;
        self.readers.expire(is_stored);
        match json {
            Some(json) => self.readers.answer(Present { json: json.into(), at }, took),
            None => self.readers.dismiss(),
        }
        Ok(())
    }

    /// Returns whether the finding was stored.
    async fn store(&mut self, finding: Finding) -> Result<bool, EngineError> {
        let Alarms { concluder, inquiry, .. } = *self.alarms;
        let outline = Outline::of(&finding);
        if self
            .stored
            .as_ref()
            .is_some_and(|(stored, store_again)| *stored == outline && Instant::now() < *store_again)
        {
            return Ok(false);
        }
        let verdict = finding.verdict;
        let states = Vec::from_iter(finding.states());
        let at = concluder.clock.now();
        let command = Command::Update { inquiry: inquiry.id.clone(), finding: Box::new(finding), at };
        match commit(concluder.journal.as_ref(), "keeping a finding", command).await {
            Err(EngineError::Journal(JournalError::Invalid(message))) => {
                return Err(EngineError::Unjudged { message });
            }
            committed => committed?,
        };
        let (intervals, least, most) = STORE_AGAIN;
        let fresh = (inquiry.plan.longest_interval() * intervals).clamp(least, most);
        self.stored = Some((outline, Instant::now() + Duration::from(fresh)));
        self.notices.queue(Some((verdict, at))).await?;

        for one in states {
            let state = one.present.state;
            if self.states.insert((one.requirement.clone(), one.subject.clone()), state) != Some(state) {
                self.observer.event(&inquiry.id, Event::StateChanged(one));
            }
        }
        self.observer.event(&inquiry.id, Event::Updated { verdict });
        Ok(true)
    }
}
