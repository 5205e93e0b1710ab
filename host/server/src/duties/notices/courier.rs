//! Looks at the outbox every second, and starts an errand for each receiver that lacks a notice.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{AttemptStore as _, Command, Inquiry, InquiryId, Journal as _, LineageStore as _};
use inquisitor_manifest::spec::{DEFAULT_REMIND, Monitoring, Receiver, ReceiverKind};
use inquisitor_resources::shares::Shares;
use prometheus::IntGauge;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::due::{Situation, receiver_key};
use super::send::Errand;
use crate::app::App;
use crate::clock::now;
use crate::metrics::gauge;
use crate::problem::Result;

const TICK: Duration = Duration::from_secs(1);
/// The longest wait after a failure. Open alarms are posted to Alertmanager again at this interval, because it forgets them when it
/// restarts.
const LONGEST_WAIT: Duration = Duration::from_secs(60);
/// The most errands at once, and how many each tenant may always have.
const MAX_ERRANDS: usize = 200;
const MIN_ERRANDS: usize = 10;

/// Sends notices until this future is dropped.
pub(in crate::duties) async fn follow(app: &Arc<App>) {
    let failing = app.metrics.gauges.alarm_receivers_failing.clone();
    let slots = Shares::with_least(MAX_ERRANDS, MIN_ERRANDS);
    let mut courier = Courier { app: app.clone(), slots, lineages: HashMap::new(), failing };
    loop {
        if let Err(problem) = courier.round().await {
            tracing::warn!(problem = problem.detail, "the notices of alarms cannot be sent now");
        }
        tokio::time::sleep(TICK).await;
    }
}

struct Courier {
    app: Arc<App>,
    slots: Shares,
    /// The lineages with unsettled alarms.
    lineages: HashMap<InquiryId, Served>,
    failing: IntGauge,
}

impl Drop for Courier {
    fn drop(&mut self) {
        self.failing.set(0);
    }
}

/// What is remembered of a lineage.
struct Served {
    /// Its newest inquiry, which names the receivers.
    inquiry: Arc<Inquiry>,
    /// By [`receiver_key`].
    lines: HashMap<String, Line>,
}

/// The connection to one receiver. It has one errand at a time, so that the notices of an alarm arrive in their order.
#[derive(Default)]
struct Line {
    errand: Option<AbortOnDropHandle<std::result::Result<(), String>>>,
    /// Errands in a row that failed.
    failures: u32,
    /// When the last errand ended.
    ended: Option<Instant>,
}

impl Line {
    fn has_rested(&self, wait: Duration) -> bool {
        self.errand.is_none() && self.ended.is_none_or(|ended| ended.elapsed() >= wait.min(LONGEST_WAIT))
    }

    fn is_free(&self) -> bool {
        self.has_rested(TICK * (2_u32.pow(self.failures.min(6)) - 1))
    }
}

impl Courier {
    async fn round(&mut self) -> Result<()> {
        // Before the outbox is read, so that it has all that the ended errands have noted.
        self.collect().await;
        let mut by_lineage: BTreeMap<InquiryId, Vec<Unsettled>> = BTreeMap::new();
        for one in self.app.conductor.unsettled_alarms().await? {
            by_lineage.entry(one.stored.lineage.clone()).or_default().push(one);
        }
        self.lineages.retain(|lineage, _| by_lineage.contains_key(lineage));
        for (lineage, alarms) in by_lineage {
            self.serve(lineage, &alarms).await?;
        }
        let lines = self.lineages.values().flat_map(|served| served.lines.values());
        self.failing.set(gauge(lines.filter(|line| line.failures > 0).count() as u64));
        Ok(())
    }

    async fn collect(&mut self) {
        for Served { inquiry, lines } in self.lineages.values_mut() {
            for (key, line) in lines {
                let Some(errand) = line.errand.take_if(|errand| errand.is_finished()) else { continue };
                line.ended = Some(Instant::now());
                let Err(why) = errand.await.unwrap_or_else(|error| Err(error.to_string())) else {
                    line.failures = 0;
                    continue;
                };
                line.failures = line.failures.saturating_add(1);
                let to = inquiry
                    .plan
                    .receivers()
                    .iter()
                    .find(|one| receiver_key(one) == *key)
                    .map(|one| one.url.as_str());
                tracing::warn!(
                    inquiry = inquiry.id,
                    to,
                    why,
                    "a notice of an alarm was not delivered; trying again"
                );
            }
        }
    }

    async fn serve(&mut self, lineage: InquiryId, alarms: &[Unsettled]) -> Result<()> {
        let conductor = self.app.conductor.clone();
        let newest = conductor.lineage(&lineage).await?.1.newest;
        if self.lineages.get(&lineage).is_none_or(|served| served.inquiry.id != newest) {
            let Some(inquiry) = conductor.definition(&newest).await? else {
                return self.settle(&newest, alarms.iter().collect()).await;
            };
            let mut lines = self.lineages.remove(&lineage).map(|served| served.lines).unwrap_or_default();
            lines.retain(|key, _| inquiry.plan.receivers().iter().any(|one| receiver_key(one) == *key));
            self.lineages.insert(lineage.clone(), Served { inquiry: Arc::new(inquiry), lines });
        }
        let inquiry = self.lineages[&lineage].inquiry.clone();
        let nobody = Monitoring { remind: DEFAULT_REMIND, receivers: Vec::new(), calendar: None };
        let situation = Situation {
            monitoring: inquiry.plan.monitoring.as_ref().unwrap_or(&nobody),
            is_running: conductor.outline(&newest).await?.is_some_and(|outline| outline.running),
            pauses: &conductor.pauses(&newest, now()).await?,
            now: now(),
        };
        for receiver in inquiry.plan.receivers() {
            self.start(&lineage, &situation, receiver, alarms);
        }
        let settled = alarms.iter().filter(|one| situation.is_settled(one)).collect();
        self.settle(&newest, settled).await
    }

    fn start(&mut self, lineage: &str, situation: &Situation<'_>, receiver: &Receiver, alarms: &[Unsettled]) {
        let Some(Served { inquiry, lines }) = self.lineages.get_mut(lineage) else { return };
        let line = lines.entry(receiver_key(receiver)).or_default();
        if !line.is_free() {
            return;
        }
        let repeats = receiver.kind == ReceiverKind::Alertmanager;
        let due = alarms.iter().map(|one| (one, situation.due(one, receiver)));
        let due: Vec<_> = due
            .filter(|(one, due)| !due.is_empty() || (repeats && one.stored.alarm.closing.is_none()))
            .collect();
        let has_news = due.iter().any(|(_, due)| !due.is_empty());
        if due.is_empty() {
            line.failures = 0;
        } else if (has_news || line.has_rested(LONGEST_WAIT))
            && let Ok(slot) = self.slots.take(Some(&inquiry.bounds.tenant), 1, "notices under way")
        {
            let alarms = due.into_iter().map(|(one, due)| (one.clone(), due)).collect();
            let errand = Errand {
                app: self.app.clone(),
                inquiry: inquiry.clone(),
                receiver: receiver.clone(),
                alarms,
            };
            line.errand = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                let _held = slot;
                errand.run().await
            })));
        }
    }

    async fn settle(&self, inquiry: &str, alarms: Vec<&Unsettled>) -> Result<()> {
        let settle = |one: &Unsettled| {
            let change = LineageChange::Settled { alarm: one.stored.alarm.id };
            self.app.conductor.propose(Command::Lineage { inquiry: inquiry.to_owned(), change, at: now() })
        };
        Ok(futures::future::try_join_all(alarms.into_iter().map(settle)).await.map(drop)?)
    }
}
