//! Decides when the rounds of an inquiry are archived, and when its periods close.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Inquiry, Status};
use inquisitor_manifest::spec::MIN_PERIOD_HISTORY;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::chunks::{Collected, Encoded, collect, problem};
use super::close::{change, close, deliver};
use super::draw::max_readings;
use super::spans::{Span, Spans};
use crate::commit::load;
use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::history::counts;

/// Places of the history that stay free for the rounds that end an inquiry.
const RESERVE: u32 = MIN_PERIOD_HISTORY / 2;
/// The longest sleep. The system's clock may be set while a timer runs.
const MAX_SLEEP: Duration = Duration::from_secs(300);
/// The wait after a period could not be closed or delivered.
const RETRY: Duration = Duration::from_secs(60);
/// The wait for a predecessor to archive its last rounds.
const PREDECESSOR: Duration = Duration::from_secs(1);

/// Keeps the periods of one inquiry while it is driven. It does nothing for an inquiry without periods.
pub(crate) struct Keeper<'a> {
    concluder: &'a Concluder,
    inquiry: &'a Inquiry,
    /// For each step that is archived, by position.
    backlogs: Mutex<BTreeMap<usize, Backlog>>,
    /// Notified when a backlog is half of the history.
    is_due: Notify,
    /// Notified when rounds were archived: one for the loop that starts rounds, and one for the loop that closes periods.
    has_room: Notify,
    has_grown: Notify,
    /// Locked while rounds are archived.
    turn: tokio::sync::Mutex<()>,
}

/// The number of the first round that is not archived, and of the first one that is not recorded.
#[derive(Clone, Copy)]
struct Backlog {
    first: u32,
    end: u32,
}

impl Backlog {
    fn rounds(self) -> u32 {
        self.end.saturating_sub(self.first)
    }
}

impl<'a> Keeper<'a> {
    pub(crate) async fn new(concluder: &'a Concluder, inquiry: &'a Inquiry) -> Result<Self, EngineError> {
        let keeper = Self {
            concluder,
            inquiry,
            backlogs: Mutex::default(),
            is_due: Notify::new(),
            has_room: Notify::new(),
            has_grown: Notify::new(),
            turn: tokio::sync::Mutex::default(),
        };
        if inquiry.plan.calendar().is_some() {
            let steps = inquiry.plan.steps.iter().enumerate().filter(|(_, step)| counts(step));
            keeper
                .backlogs
                .lock()
                .extend(steps.map(|(position, _)| (position, Backlog { first: 0, end: 0 })));
            keeper.note(&concluder.journal.lineages()?.lineage(&inquiry.id).await?.0.archived);
        }
        Ok(keeper)
    }

    /// Whether the next round of a step must wait, because it could push a round out of the history that is not archived.
    pub(crate) fn holds_back(&self, position: usize, last_round: u32) -> bool {
        let (mut backlogs, history) = (self.backlogs.lock(), self.inquiry.plan.execution.history);
        let Some(backlog) = backlogs.get_mut(&position) else { return false };
        backlog.end = last_round.saturating_add(1);
        if backlog.rounds() >= history / 2 {
            self.is_due.notify_one();
        }
        backlog.rounds() > history.saturating_sub(RESERVE)
    }

    /// Returns when rounds that were held back may begin.
    pub(crate) async fn made_room(&self) {
        self.has_room.notified().await;
    }

    /// Archives rounds and closes periods, until rounds cannot be archived.
    pub(crate) async fn keep(&self) -> EngineError {
        if self.inquiry.plan.calendar().is_none() {
            return std::future::pending().await;
        }
        let archiving = async {
            loop {
                self.is_due.notified().await;
                let half = self.inquiry.plan.execution.history / 2;
                if self.backlogs.lock().values().any(|backlog| backlog.rounds() >= half)
                    && let Err(error) = self.archive().await
                {
                    return error;
                }
            }
        };
        // After a restart, the instruments first read what has waited for them.
        let earliest = self
            .concluder
            .clock
            .now()
            .saturating_add_unsigned(self.inquiry.plan.longest_interval().saturating_mul(2));
        let closing = async {
            loop {
                // A report that cannot be written must not stop the rounds and their alarms.
                let closed = self.close_next(earliest).await;
                let delivered = deliver(self.concluder, &self.inquiry.id).await;
                match closed.and_then(|wait| if wait.is_zero() { Ok(wait) } else { delivered.map(|()| wait) })
                {
                    Ok(wait) => drop(tokio::time::timeout(wait, self.has_grown.notified()).await),
                    Err(error) => {
                        tracing::warn!(%error, "a period cannot be closed or delivered now; trying again");
                        tokio::time::sleep(RETRY).await;
                    }
                }
            }
        };
        tokio::select! {
            error = archiving => error,
            error = closing => error,
        }
    }

    /// Closes the next period if it is due, and returns how long to wait before the next look.
    async fn close_next(&self, earliest: i64) -> Result<Duration, EngineError> {
        let (store, id) = (self.concluder.journal.lineages()?, &self.inquiry.id);
        let (link, lineage) = store.lineage(id).await?;
        let Some(mut span) = Spans::of(store, id).await?.next().filter(|_| link.successor.is_none()) else {
            return Ok(MAX_SLEEP);
        };
        let (now, settling) = (self.concluder.clock.now(), span.inquiry.plan.settling());
        let (settled, most) = (now.saturating_sub_unsigned(settling), max_readings(self.concluder));
        let mut remark = None;
        if lineage.open_readings > most
            && (span.from.saturating_add_unsigned(settling)..span.until).contains(&settled)
        {
            span.until = settled;
            remark = Some(format!(
                "this period was closed early, because it has more than {most} readings; its totals begin anew in its next part"
            ));
        }
        let due = span.until.saturating_add_unsigned(settling).max(earliest);
        if now < due {
            return Ok(Duration::from_nanos(due.abs_diff(now)).min(MAX_SLEEP));
        }
        if span.inquiry.id != *id && span.inquiry.status == Status::Running {
            return Ok(PREDECESSOR);
        }
        if lineage.open_readings <= most && self.awaits_upload(&span, now).await? {
            return Ok(Duration::from_nanos(self.inquiry.plan.longest_interval()).min(MAX_SLEEP));
        }
        self.archive().await?;
        close(self.concluder, id, span, now.saturating_add_unsigned(settling), remark).await?;
        Ok(Duration::ZERO)
    }

    /// Whether an instrument has no reading from after the span, and `max_gap` still allows that. A logger that uploads in batches
    /// may then hold the last readings of the span.
    async fn awaits_upload(&self, span: &Span, now: i64) -> Result<bool, EngineError> {
        let max_gap = span.inquiry.plan.requirements.iter().filter_map(|asked| asked.max_gap).max();
        if now >= span.until.saturating_add_unsigned(max_gap.unwrap_or(0)) {
            return Ok(false);
        }
        let interim = load(self.concluder.journal.as_ref(), &self.inquiry.id).await?.interim;
        let summaries = interim.iter().flat_map(|interim| &interim.finding.instruments);
        let heard: BTreeSet<&String> = summaries
            .filter(|summary| summary.latest.iter().any(|latest| latest.last.time >= span.until))
            .map(|summary| &summary.instrument)
            .collect();
        let mut instruments = self.inquiry.plan.instruments.iter();
        Ok(instruments.any(|(id, planned)| planned.probe_interval.is_some() && !heard.contains(id)))
    }

    /// Archives the last rounds. Unless a successor goes on with the periods, it closes them all.
    pub(crate) async fn finish(&self) -> Result<(), EngineError> {
        if self.inquiry.plan.calendar().is_none() {
            return Ok(());
        }
        self.archive().await?;
        let (store, id) = (self.concluder.journal.lineages()?, &self.inquiry.id);
        let successor = match store.lineage(id).await?.0.successor {
            Some(successor) => store.definition(&successor).await?,
            None => None,
        };
        if successor.as_ref().is_some_and(|successor| successor.plan.calendar().is_some()) {
            return Ok(());
        }
        let end = successor.map_or_else(|| self.concluder.clock.now(), |successor| successor.submitted);
        for span in Spans::of(store, id).await?.take_while(|span| span.from < end) {
            while span.inquiry.id != *id
                && self.concluder.journal.outline(&span.inquiry.id).await?.is_some_and(|one| one.running)
            {
                tokio::time::sleep(PREDECESSOR).await;
            }
            let remark = (end < span.until).then(|| "the inquiry ended before this period did".to_owned());
            match close(self.concluder, id, Span { until: span.until.min(end), ..span }, end, remark).await {
                // Another attempt would end in the same way, and the inquiry must be able to end.
                Err(error @ (EngineError::Period { .. } | EngineError::Report { .. })) => {
                    tracing::error!(%error, "the last periods cannot be closed");
                    break;
                }
                closed => closed?,
            }
        }
        if let Err(error) = deliver(self.concluder, id).await {
            tracing::warn!(%error, "the reports of a period were not delivered; the host keeps them");
        }
        Ok(())
    }

    /// Copies all recorded rounds into chunks.
    async fn archive(&self) -> Result<(), EngineError> {
        let _turn = self.turn.lock().await;
        let (journal, id) = (self.concluder.journal.as_ref(), &self.inquiry.id);
        loop {
            let (link, lineage) = journal.lineages()?.lineage(id).await?;
            let open_from = lineage.closed.map_or(i64::MIN, |(_, until)| until).max(self.inquiry.submitted);
            let mut archived = link.archived.clone();
            let Collected { archive, is_complete } =
                collect(journal, self.inquiry, &mut archived, open_from).await?;
            if archived != link.archived {
                let encode = move || (!archive.is_empty()).then(|| Encoded::of(&archive)).transpose();
                let chunk = match self
                    .concluder
                    .executor
                    .host()
                    .threads
                    .spawn_blocking(encode)
                    .await
                    .map_err(problem)??
                {
                    Some(encoded) => Some(encoded.store(journal).await?),
                    None => None,
                };
                let batch = LineageChange::Archive { batch: link.batches, archived, chunk };
                change(self.concluder, id, "archiving rounds", batch).await?;
            }
            // From the journal, where a batch of the driver before may have won.
            self.note(&journal.lineages()?.lineage(id).await?.0.archived);
            self.has_room.notify_one();
            self.has_grown.notify_one();
            if is_complete {
                return Ok(());
            }
        }
    }

    fn note(&self, archived: &BTreeMap<usize, u32>) {
        for (position, backlog) in self.backlogs.lock().iter_mut() {
            backlog.first = archived.get(position).map_or(0, |round| round.saturating_add(1));
        }
    }
}
