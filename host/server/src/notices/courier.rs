//! Looks at the outbox every second, and decides when each errand begins. Retries and grouping are the same for all services.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Command, Journal as _};
use inquisitor_resources::shares::Shares;
use prometheus::IntGauge;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::errand::Errand;
use super::outbox::{Errands, Outbox};
use super::recipient::Sender;
use super::services::{Sent, Undelivered};
use crate::app::App;
use crate::clock::now;
use crate::metrics::gauge;
use crate::problem::Result;
use crate::saved::Failure;

const TICK: Duration = Duration::from_secs(1);
/// The longest wait after a failure or for further alarms, and the interval of routine errands.
const LONGEST_WAIT: Duration = Duration::from_secs(60);
/// A longer `Retry-After` is cut to this.
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(3600);
/// How long a message to a person waits for further alarms. This doubles with each recent message but the first.
const GATHER: Duration = Duration::from_secs(5);
const RECENT: Duration = Duration::from_secs(600);
/// The same after an outage, when the watches find their gaps one after another.
const GATHER_OUTAGE: Duration = Duration::from_secs(20);
/// The most errands at once, and how many each tenant may always have.
const MAX_ERRANDS: usize = 200;
const MIN_ERRANDS: usize = 10;
/// The most alarms that a failure lists.
const MAX_LISTED: usize = 1000;

/// Sends notices until this future is dropped.
pub(crate) async fn follow(app: &App) {
    let (mut courier, failing) =
        (Courier::new(Sender::of(app)), ZeroAtEnd(&app.metrics.gauges.alarm_receivers_failing));
    loop {
        if let Err(problem) = courier.round().await {
            tracing::warn!(problem = problem.detail, "notices cannot be sent now");
        }
        failing.0.set(gauge(courier.lines.values().filter(|line| line.failure.is_some()).count() as u64));
        tokio::time::sleep(TICK).await;
    }
}

/// Sends the verdicts that wait, for a process that is about to end. Returns when all are accepted, or after `patience`.
pub fn send_verdicts(
    conductor: Arc<Conductor>,
    engine: &Engine,
    patience: Duration,
) -> BoxFuture<'static, ()> {
    let (mut courier, began) = (Courier::new(Sender::without_pages(conductor, engine)), Instant::now());
    let send = async move {
        while let Some(errands) = courier.outbox.verdicts().await.ok().filter(|errands| !errands.is_empty()) {
            courier.start(errands);
            tokio::time::sleep(TICK / 20).await;
            courier.collect().await;
        }
    };
    Box::pin(async move { drop(tokio::time::timeout_at(began + patience, send).await) })
}

struct ZeroAtEnd<'a>(&'a IntGauge);

impl Drop for ZeroAtEnd<'_> {
    fn drop(&mut self) {
        self.0.set(0);
    }
}

struct Courier {
    outbox: Outbox,
    slots: Shares,
    lines: HashMap<String, Line>,
}

/// The connection to one recipient. It has one errand at a time, so that the notices of an alarm arrive in their order.
#[derive(Default)]
struct Line {
    errand: Option<AbortOnDropHandle<Sent>>,
    /// Why the last errand failed, and how many have failed in a row.
    failure: Option<(Undelivered, u32)>,
    /// When the last errand ended.
    ended: Option<Instant>,
    /// Since when the next errand has waited.
    waiting: Option<Instant>,
    /// When the recent errands succeeded.
    recent: Vec<Instant>,
}

impl Line {
    fn is_time(&mut self, errand: &Errand) -> bool {
        let has_rested = |wait: Duration| self.ended.is_none_or(|ended| ended.elapsed() >= wait);
        match &self.failure {
            _ if self.errand.is_some() => false,
            Some((error, count)) => {
                let backoff = LONGEST_WAIT.min(TICK * ((1 << count.min(&6)) - 1));
                has_rested(backoff.max(error.retry_after.min(LONGEST_RETRY_AFTER)))
            }
            None if errand.is_routine() => has_rested(LONGEST_WAIT),
            None if errand.to.receiver.is_person() => {
                let gather =
                    if errand.news().all(|item| item.outage.is_some()) { GATHER_OUTAGE } else { GATHER };
                let wait = gather * (1 << (self.recent.len().clamp(1, 5) - 1));
                self.waiting.get_or_insert_with(Instant::now).elapsed() >= wait.min(LONGEST_WAIT)
            }
            None => true,
        }
    }
}

impl Courier {
    fn new(sender: Sender) -> Self {
        Self {
            outbox: Outbox::new(sender),
            slots: Shares::with_least(MAX_ERRANDS, MIN_ERRANDS),
            lines: HashMap::new(),
        }
    }

    async fn round(&mut self) -> Result<()> {
        // Before the outbox is read, so that it has all that the ended errands have noted.
        self.collect().await;
        let errands = self.outbox.all().await?;
        let changes = self.changed_failures(&errands);
        self.start(errands);
        let conductor = &self.outbox.sender.conductor;
        if conductor.keeps_series() {
            futures::future::try_join_all(changes?.into_iter().map(|change| conductor.propose(change)))
                .await?;
        }
        Ok(())
    }

    async fn collect(&mut self) {
        for line in self.lines.values_mut() {
            line.recent.retain(|at| at.elapsed() < RECENT);
            let Some(errand) = line.errand.take_if(|errand| errand.is_finished()) else { continue };
            let count = line.failure.take().map_or(1, |(_, count)| count.saturating_add(1));
            (line.ended, line.waiting) = (Some(Instant::now()), None);
            match errand.await.unwrap_or_else(|error| Err(error.into())) {
                Ok(()) => line.recent.extend(line.ended),
                Err(error) => line.failure = Some((error, count)),
            }
        }
    }

    fn start(&mut self, errands: Errands) {
        self.lines.retain(|name, line| {
            if !errands.contains_key(name) {
                (line.failure, line.waiting) = (None, None);
            }
            errands.contains_key(name) || line.errand.is_some() || !line.recent.is_empty()
        });
        for (name, errand) in errands {
            let (line, sender) = (self.lines.entry(name).or_default(), self.outbox.sender.clone());
            if line.is_time(&errand)
                && let Ok(slot) = self.slots.take(Some(&errand.to.tenant), 1, "notices under way")
            {
                line.errand = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                    let (_held, tenant, to) = (slot, &errand.to.tenant, &errand.to.label);
                    let sent = errand.run(&sender).await;
                    sent.inspect_err(|error| {
                        tracing::warn!(
                            tenant,
                            to,
                            why = error.why,
                            "a notice was not delivered; trying again"
                        );
                    })
                })));
            }
        }
    }

    /// The commands that make the state show the failing lines, so that the pages of every member do.
    fn changed_failures(&self, errands: &Errands) -> Result<Vec<Command>> {
        let saved = self.outbox.sender.conductor.all_saved::<Failure>(None)?;
        let (mut saved, mut changes): (HashMap<_, _>, _) =
            (saved.into_iter().map(|one| (one.name.clone(), one)).collect(), Vec::new());
        for (name, errand) in errands {
            match self.lines.get(name).filter(|line| line.ended.is_some()).map(|line| &line.failure) {
                // What the leader before has found holds until this one has tried.
                None => drop(saved.remove(name)),
                Some(None) => {}
                Some(Some((error, _))) => {
                    let before = saved.remove(name).map(|one| one.value);
                    let failure = Failure {
                        receiver: errand.to.label.clone(),
                        why: error.why.clone(),
                        since: before.as_ref().map_or_else(now, |before| before.since),
                        alarms: errand.news().take(MAX_LISTED).map(|item| item.alarm().id).collect(),
                    };
                    changes.extend(
                        (before.as_ref() != Some(&failure))
                            .then(|| Command::save(&errand.to.tenant, name, &failure)),
                    );
                }
            }
        }
        changes.extend(
            saved.values().map(|over| Command::discard(SavedKind::Failure, &over.tenant, &over.name)),
        );
        Ok(changes)
    }
}
