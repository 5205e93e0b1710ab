//! Reads all pending notices, and groups them into one batch per queue. Also removes notices that do not need
//! to be sent.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use inquisitor_conductor::{SummaryStage, Unsettled};
use inquisitor_engine::outcomes;
use inquisitor_journal::lineage::{LineageChange, Notice};
use inquisitor_journal::saved::{Saved, VerdictNotice};
use inquisitor_journal::{
    AttemptStore as _, Command, Inquiry, Journal as _, JournalError, LineageStore as _,
};
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::spec::{DEFAULT_REMIND, Receiver, ReceiverKind};
use inquisitor_report::failed_cleanups;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};
use serde_json::json;

use crate::ages::Ages;
use crate::batch::{Batch, Content, discard_verdict};
use crate::due::Situation;
use crate::message::Item;
use crate::recipient::{Recipient, Sender};
use crate::saved::{NamedReceiver, Outage};

/// Batches, keyed by [`Recipient::queue_name`].
pub(super) type Batches = BTreeMap<String, Batch>;

pub(super) struct Outbox {
    pub(super) sender: Arc<Sender>,
    /// The time before this member became the leader. It is treated as an `Outage`, in which no host was
    /// monitoring.
    before_start: Outage,
    /// A cache of inquiries in two generations: the inquiries that the current pass over the outbox has used,
    /// and those that the previous pass used.
    inquiries: [HashMap<InquiryId, Arc<Inquiry>>; 2],
    ages: Ages,
}

impl Outbox {
    pub(super) fn new(sender: Sender) -> Self {
        Self {
            sender: Arc::new(sender),
            before_start: Outage { until: Timestamp::now() },
            inquiries: Default::default(),
            ages: Ages::new(),
        }
    }

    pub(super) async fn all(&mut self) -> Result<Batches, JournalError> {
        self.inquiries[1] = std::mem::take(&mut self.inquiries[0]);
        self.ages.begin_pass();
        let mut batches = self.verdicts().await?;
        self.alarms(&mut batches).await?;
        let named = self.sender.conductor.all_saved::<NamedReceiver>(None)?.into_iter();
        let monitors = named.filter(|one| one.value.receiver.kind == ReceiverKind::Heartbeat);
        for to in monitors.flat_map(|one| Recipient::named(&one.tenant, &one.name, one.value)) {
            batches.insert(to.queue_name(""), Batch { to, content: Content::Heartbeat });
        }
        Ok(batches)
    }

    async fn inquiry(&mut self, id: &InquiryId) -> Result<Option<Arc<Inquiry>>, JournalError> {
        let found = match self.inquiries.iter().find_map(|known| known.get(id)) {
            Some(known) => Some(known.clone()),
            None => self.sender.conductor.definition(id).await?.map(Arc::new),
        };
        self.inquiries[0].extend(found.clone().map(|found| (id.to_owned(), found)));
        Ok(found)
    }

    /// Returns one batch for each webhook, with the oldest verdict that has not been delivered to that
    /// webhook.
    pub(super) async fn verdicts(&mut self) -> Result<Batches, JournalError> {
        let sender = self.sender.clone();
        let mut batches = Batches::new();
        for Saved { tenant, name, value: notice, .. } in sender.conductor.all_saved(None)? {
            let VerdictNotice { inquiry: id, webhook, interim, before } = notice;
            let Some(stage) = sender.conductor.summary(&id).await?.map(|summary| summary.stage) else {
                discard_verdict(&sender, &tenant, &name).await?;
                continue;
            };
            let (verdict, at) = match (interim, stage) {
                (Some((verdict, at)), _) | (None, SummaryStage::Concluded { verdict, at }) => {
                    (Some(verdict), at)
                }
                (None, SummaryStage::Aborted { at, .. }) => (None, at),
                (None, SummaryStage::Running) => continue,
            };
            let inquiry = self.inquiry(&id).await?;
            let mut unsafe_devices = Vec::new();
            if interim.is_none()
                && inquiry.as_ref().is_some_and(|inquiry| inquiry.plan.has_cleanup())
                && let Some(with_steps) = sender.conductor.inquiry(&id).await?
            {
                unsafe_devices = failed_cleanups(&outcomes(&with_steps));
            }
            // A failed cleanup is announced whatever the verdict is, and also without a verdict.
            let is_wanted = |verdicts: &[String]| {
                !unsafe_devices.is_empty()
                    || verdict
                        .is_some_and(|verdict| verdicts.is_empty() || verdicts.contains(&verdict.to_string()))
            };
            if Timestamp::now().since(at) < TimeSpan::DAY
                && let Some(inquiry) = inquiry
                && let Some(hook) = inquiry.plan.notify.get(webhook)
                && is_wanted(&hook.verdicts)
            {
                let mut body = json!({
                    "type": if interim.is_some() { "inquiry.verdict" } else { "inquiry.ended" },
                    "timestamp": rfc3339(at),
                    "data": {
                        "inquiry": id,
                        "manifest": inquiry.plan.manifest_id,
                        "name": inquiry.plan.name,
                        "tenant": tenant,
                        "verdict": verdict,
                        "before": before,
                    },
                });
                if !unsafe_devices.is_empty() {
                    body["failed_cleanups"] = json!(unsafe_devices);
                }
                if !inquiry.plan.inputs.is_empty() {
                    body["data"]["inputs"] = json!(inquiry.plan.inputs);
                }
                let receiver =
                    Receiver { url: hook.url.clone(), secret: hook.secret.clone(), ..Receiver::default() };
                let to = Recipient::inline(&inquiry, &receiver).remove(0);
                let content = Content::Verdict { name, id: format!("{id}_{}", at.as_nanos()), body };
                batches.entry(to.queue_name(&format!("verdicts of {id}"))).or_insert(Batch { to, content });
            } else {
                discard_verdict(&sender, &tenant, &name).await?;
            }
        }
        Ok(batches)
    }

    /// Returns a map from the id of each alarm that an outage caused to a pair: the outage, and whether all
    /// alarms of that outage have closed.
    async fn outages(&self, alarms: &[Unsettled]) -> Result<HashMap<u64, (Outage, bool)>, JournalError> {
        let conductor = &self.sender.conductor;
        let name = self.before_start.until.as_nanos().to_string();
        for one in alarms.iter().filter(|one| self.before_start.explains(&one.stored.alarm)) {
            if conductor.saved::<Outage>(&one.stored.tenant, &name)?.is_none() {
                conductor.propose(Command::save(&one.stored.tenant, &name, &self.before_start)).await?;
            }
        }
        let mut found = HashMap::new();
        for Saved { tenant, value: outage, .. } in conductor.all_saved::<Outage>(None)? {
            let own = || {
                alarms
                    .iter()
                    .map(|one| &one.stored)
                    .filter(|one| one.tenant == tenant && outage.explains(&one.alarm))
            };
            let is_over = own().all(|one| one.alarm.closing.is_some());
            found.extend(own().map(|one| (one.alarm.id, (outage, is_over))));
        }
        Ok(found)
    }

    async fn alarms(&mut self, batches: &mut Batches) -> Result<(), JournalError> {
        let conductor = self.sender.conductor.clone();
        let mut all = conductor.unsettled_alarms().await?;
        let mut settled = Vec::new();
        let outages = self.outages(&all).await?;
        all.sort_by(|a, b| a.stored.lineage.cmp(&b.stored.lineage));
        for alarms in Vec::from_iter(all.chunk_by(|a, b| a.stored.lineage == b.stored.lineage)) {
            let newest = conductor.lineage(&alarms[0].stored.lineage).await?.1.newest;
            let Some(inquiry) = self.inquiry(&newest).await? else {
                settled.extend(alarms);
                continue;
            };
            let situation = Situation {
                remind: inquiry
                    .plan
                    .monitoring
                    .as_ref()
                    .map_or(DEFAULT_REMIND, |monitoring| monitoring.remind),
                is_running: conductor.outline(&newest).await?.is_some_and(|outline| outline.running),
                pauses: &conductor.pauses(&newest, Timestamp::now()).await?,
                now: Timestamp::now(),
                ages: &self.ages,
            };
            let recipients = Recipient::of_alarms(&conductor, &inquiry)?;
            settled.extend(alarms.iter().filter(|one| situation.is_settled(one, &recipients)));
            for to in recipients {
                let own = Vec::from_iter(alarms.iter().filter_map(|one| {
                    item(situation, &inquiry, one, &to, outages.get(&one.stored.alarm.id).copied())
                }));
                let queue = to.queue_name(if is_grouped(&to) { "" } else { &alarms[0].stored.lineage });
                if let Content::Alarms(items) = &mut batches
                    .entry(queue)
                    .or_insert(Batch { to, content: Content::Alarms(Vec::new()) })
                    .content
                {
                    items.extend(own);
                }
            }
        }
        batches.retain(|_, batch| batch.tidy());
        let settle = |one: &Unsettled| {
            let change = LineageChange::Settled { alarm: one.stored.alarm.id };
            conductor.propose(Command::Lineage {
                inquiry: one.stored.lineage.clone(),
                change,
                at: Timestamp::now(),
            })
        };
        futures::future::try_join_all(Vec::from_iter(settled.into_iter().map(settle))).await?;
        Ok(())
    }
}

/// Whether the alarms of all watches are combined into one batch for this recipient.
fn is_grouped(to: &Recipient) -> bool {
    to.receiver.is_person() || to.receiver.kind == ReceiverKind::Pagerduty
}

fn item(
    situation: Situation<'_>,
    inquiry: &Arc<Inquiry>,
    one: &Unsettled,
    to: &Recipient,
    outage: Option<(Outage, bool)>,
) -> Option<Item> {
    let mut notices = situation.due(one, to);
    // Sensors recover from an outage one by one. Hold back the closing notices until the last sensor has
    // recovered.
    notices.retain(|notice| {
        !(*notice == Notice::Closed && is_grouped(to) && matches!(outage, Some((_, false))))
    });
    let can_wait = notices.is_empty();
    let is_open = one.stored.alarm.closing.is_none();
    if can_wait && is_open && to.receiver.is_person() {
        // A reminder that is due soon may be sent early, together with another reminder.
        notices = Situation { remind: situation.remind / 2, ..situation }.due(one, to);
    }
    // Resend open alarms to Alertmanager, because it forgets its alerts when it restarts.
    let is_repeated =
        is_open && to.receiver.kind == ReceiverKind::Alertmanager && one.deliveries.contains_key(&to.key);
    if notices.is_empty() && !is_repeated {
        return None;
    }
    Some(Item {
        one: one.clone(),
        inquiry: inquiry.clone(),
        notices,
        can_wait,
        is_escalated: to.after.is_some(),
        outage: outage.map(|(outage, _)| outage),
    })
}
