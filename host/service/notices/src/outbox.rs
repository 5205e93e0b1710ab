//! Reads all pending notices, and groups them into one batch per queue. Also removes notices that do not need
//! to be sent.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use inquisitor_conductor::{SummaryStage, Unsettled};
use inquisitor_engine::outcomes;
use inquisitor_journal::lineage::{LineageChange, Notice};
use inquisitor_journal::saved::{Saved, VerdictNotice};
use inquisitor_journal::sites::PeerAlarms;
use inquisitor_journal::{
    AttemptStore as _, Command, Inquiry, Journal as _, JournalError, LineageStore as _,
};
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::spec::{DEFAULT_REMIND, Receiver, ReceiverKind};
use inquisitor_model::alarm::{AlarmCause, RenewalCause, Transition};
use inquisitor_report::failed_cleanups;
use inquisitor_values::{InquiryId, InstrumentId, TenantName, TimeSpan, Timestamp};
use serde_json::json;

use crate::ages::Ages;
use crate::alarms::peer;
use crate::alarms::{Chatter, Item, Memberships, Situation, coverage, deliveries, ending_edit};
use crate::batch::{Batch, Batches, Content, discard_verdict};
use crate::outages::{Outage, Outages, Tracker, WatchState};
use crate::recipient::{Recipient, UNREACHED_AFTER};
use crate::sender::Sender;

pub(super) struct Outbox {
    sender: Arc<Sender>,
    /// When this member became the leader. It assumes that no host was monitoring before.
    started: Timestamp,
    /// `None` after a pass that failed, so that the next pass begins with what was saved.
    tracker: Option<Tracker>,
    /// A cache of inquiries in two generations: the inquiries that the current pass over the outbox has used,
    /// and those that the previous pass used.
    inquiries: [HashMap<InquiryId, Arc<Inquiry>>; 2],
    /// The outages of the host that still have an open alarm. Each is one incident in PagerDuty.
    open_downtimes: Vec<Outage>,
    ages: Ages,
    chatter: Chatter,
    /// The tenants that have an alarm which none of its recipients can be told of, as of the last pass.
    pub(super) unreached: BTreeSet<TenantName>,
}

impl Outbox {
    pub(super) fn new(sender: Arc<Sender>) -> Self {
        Self {
            started: sender.now(),
            tracker: None,
            sender,
            inquiries: Default::default(),
            open_downtimes: Vec::new(),
            ages: Ages::new(),
            chatter: Chatter::default(),
            unreached: BTreeSet::new(),
        }
    }

    pub(super) async fn all(&mut self) -> Result<Batches, JournalError> {
        self.inquiries[1] = std::mem::take(&mut self.inquiries[0]);
        self.ages.begin_pass();
        let mut batches = self.verdicts().await?;
        self.alarms(&mut batches).await?;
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
            if sender.now().since(at) < TimeSpan::DAY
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

    async fn alarms(&mut self, batches: &mut Batches) -> Result<(), JournalError> {
        let conductor = self.sender.conductor.clone();
        let mut all = conductor.unsettled_alarms().await?;
        let mut tracker = match self.tracker.take() {
            Some(tracker) => tracker,
            None => Tracker::load(conductor.clone())?,
        };
        tracker.begin_pass(&all, self.started).await?;
        let open = all.iter().filter(|one| one.stored.alarm.closing.is_none());
        self.open_downtimes =
            open.filter_map(|one| tracker.outages.downtime_of(&one.stored)).cloned().collect();
        self.open_downtimes.dedup();
        self.chatter.note(&all);
        self.unreached.clear();
        all.sort_by(|a, b| a.stored.lineage.cmp(&b.stored.lineage));
        let mut changes = Vec::new();
        for alarms in Vec::from_iter(all.chunk_by_mut(|a, b| a.stored.lineage == b.stored.lineage)) {
            let newest = conductor.lineage(&alarms[0].stored.lineage).await?.1.newest;
            let own = match self.inquiry(&newest).await? {
                Some(inquiry) => self.alarms_of_watch(&inquiry, alarms, &mut tracker, batches).await?,
                None => alarms.iter().map(settled).collect(),
            };
            let at = self.sender.now();
            changes.extend(own.into_iter().map(|change| Command::Lineage {
                inquiry: newest.clone(),
                change,
                at,
            }));
        }
        batches.retain(|_, batch| batch.tidy());
        let proposals = changes.into_iter().map(|change| conductor.propose(change));
        for proposed in futures::future::join_all(Vec::from_iter(proposals)).await {
            proposed?;
        }
        tracker.save().await;
        self.tracker = Some(tracker);
        Ok(())
    }

    /// Adds the notices of one watch to `batches`. Returns the changes that its alarms need.
    async fn alarms_of_watch(
        &mut self,
        inquiry: &Arc<Inquiry>,
        alarms: &mut [Unsettled],
        tracker: &mut Tracker,
        batches: &mut Batches,
    ) -> Result<Vec<LineageChange>, JournalError> {
        let conductor = &self.sender.conductor;
        let now = self.sender.now();
        let peer_name = inquiry.plan.site.as_deref().unwrap_or(PeerAlarms::OF_CENTRE);
        let peer = conductor.saved::<PeerAlarms>(&inquiry.bounds.tenant, peer_name)?;
        let situation = Situation {
            remind: inquiry.plan.monitoring.as_ref().map_or(DEFAULT_REMIND, |monitoring| monitoring.remind),
            is_running: conductor.outline(&inquiry.id).await?.is_some_and(|outline| outline.running),
            pauses: &conductor.pauses(&inquiry.id, now)?,
            instruments: &Vec::from_iter(inquiry.plan.instruments.keys().map(InstrumentId::as_str)),
            now,
            ages: &self.ages,
        };
        let routes = Recipient::with_keys_of_routes(Recipient::of_alarms(conductor, inquiry)?);
        let mut recipients = Recipient::at(routes, now);
        let queues = Vec::from_iter(
            recipients
                .iter()
                .map(|to| to.queue_name(if is_grouped(to) { "" } else { &alarms[0].stored.lineage })),
        );
        let mut changes = Vec::new();
        if let Some(peer) = &peer {
            peer::leave_to_centre(&mut recipients, peer, &inquiry.plan.manifest_id);
            changes.extend(alarms.iter_mut().filter_map(|one| peer::adopt(one, peer, &recipients)));
        }
        changes.extend(follow_outages(tracker, inquiry, alarms, &recipients, &situation).await);
        let alarms = &*alarms;
        let outages = &tracker.outages;
        let chattering =
            if situation.is_running { self.chattering_parts(alarms, outages) } else { BTreeSet::new() };
        let mut memberships = Memberships::new(alarms);
        for one in alarms {
            let alarm = &one.stored.alarm;
            if situation.is_settled(one, &recipients) {
                changes.push(settled(one));
                continue;
            }
            if situation.has_expired(one) && is_still_out(inquiry, one) {
                changes.push(LineageChange::Alarm(Transition::Renew(
                    alarm.incident.topic.clone(),
                    RenewalCause::Expired,
                )));
            }
            let mut items = Vec::new();
            let part = outages.part_of(&one.stored);
            for to in &recipients {
                let mut own = item(situation, inquiry, one, to);
                if is_grouped(to)
                    && let Some(own) = &mut own
                {
                    own.downtime = outages.downtime_of(&one.stored).map(|outage| outage.noticed);
                    if to.receiver.is_person() || own.downtime.is_some() {
                        own.membership = part.map(|part| memberships.of(part, to));
                    }
                    if own.is_open() {
                        own.outlasted = outages.outlasted_by(&one.stored).map(|outage| outage.cause.clone());
                    }
                    self.hold_back_end(own, to, outages, &chattering);
                    if !is_alone_after_outage(one, alarms, outages) {
                        self.chatter.hold_back(own, to, alarms, &situation);
                    }
                }
                items.push(own.filter(|own| !own.notices.is_empty() || !is_grouped(to)));
            }
            if is_unreached(one, &recipients, &items)
                && self.ages.of(alarm.waiting_since(), now) > UNREACHED_AFTER
            {
                self.unreached.insert(one.stored.tenant.clone());
            }
            let edit = if items.iter().any(Option::is_some) {
                ending_edit(conductor, &one.stored).await?
            } else {
                None
            };
            for ((to, queue), item) in recipients.iter().zip(&queues).zip(items) {
                let Some(item) = item else { continue };
                let empty = || Batch { to: to.clone(), content: Content::Alarms(Vec::new()) };
                if let Content::Alarms(items) =
                    &mut batches.entry(queue.clone()).or_insert_with(empty).content
                {
                    items.push(Item { edit: edit.clone(), ..item });
                }
            }
        }
        Ok(changes)
    }

    /// Returns the ids of the parts in which one of several sensors keeps falling silent.
    fn chattering_parts(&self, alarms: &[Unsettled], outages: &Outages) -> BTreeSet<i64> {
        let chattering = alarms.iter().filter(|one| self.chatter.first_chattering(one).is_some());
        let parts = chattering.filter_map(|one| outages.part_of(&one.stored));
        parts.filter(|part| part.sensors.len() > 1).map(|part| part.id).collect()
    }

    /// Sensors return from an outage, and calm down, one by one. Holds back the end of each until the last has.
    fn hold_back_end(&self, item: &mut Item, to: &Recipient, outages: &Outages, chattering: &BTreeSet<i64>) {
        if to.receiver.is_person() {
            let lasts = item.membership.as_ref().is_some_and(|member| {
                !outages.is_over(&member.part.outage) || chattering.contains(&member.part.id)
            });
            if lasts && !item.is_open() {
                item.notices.clear();
            }
        } else if outages.downtime_of(&item.one.stored).is_some_and(|own| self.open_downtimes.contains(own)) {
            item.notices.retain(|notice| *notice != Notice::Closed);
        }
    }
}

/// Returns whether a sensor is silent by itself, while its last silence was part of an outage. The cause is then new.
fn is_alone_after_outage(one: &Unsettled, alarms: &[Unsettled], outages: &Outages) -> bool {
    let alarm = &one.stored.alarm;
    if alarm.incident.limit.is_some() || alarm.closing.is_some() || outages.part_of(&one.stored).is_some() {
        return false;
    }
    let mut earlier = alarms.iter().map(|other| &other.stored).filter(|other| other.alarm.id < alarm.id);
    let previous = earlier.rfind(|other| other.alarm.incident.topic == alarm.incident.topic);
    previous.is_some_and(|previous| outages.part_of(previous).is_some())
}

/// Updates the outages of a watch, and what their messages and acknowledgements cover. Returns the changes of its alarms.
async fn follow_outages(
    tracker: &mut Tracker,
    inquiry: &Arc<Inquiry>,
    alarms: &mut [Unsettled],
    recipients: &[Recipient],
    situation: &Situation<'_>,
) -> Vec<LineageChange> {
    let Situation { is_running, pauses, now, ages, .. } = *situation;
    let outlasting = tracker.update(&WatchState { inquiry, alarms, is_running, pauses, now, ages }).await;
    let people = Vec::from_iter(recipients.iter().filter(|to| to.receiver.is_person()));
    let mut changes = Vec::new();
    let mut by_part = BTreeMap::new();
    for one in alarms {
        if outlasting.contains(&one.stored.alarm.id) && one.stored.alarm.closing.is_none() {
            changes.extend(coverage::withdraw(one, &people));
        }
        if let Some(part) = tracker.outages.part_of(&one.stored) {
            let (_, own) = by_part.entry(part.id).or_insert((part, Vec::new()));
            own.push(one);
        }
    }
    for (part, mut own) in by_part.into_values() {
        changes.extend(coverage::extend_acknowledgement(part, &mut own, situation));
        for to in &people {
            changes.extend(coverage::extend_message(part, &mut own, to));
        }
    }
    changes
}

fn settled(one: &Unsettled) -> LineageChange {
    LineageChange::Settled { alarm: one.stored.alarm.id }
}

/// Returns false if an open alarm's latest reading is within the limit, though not far enough to close the alarm.
fn is_still_out(inquiry: &Inquiry, one: &Unsettled) -> bool {
    let incident = &one.stored.alarm.incident;
    let asked = inquiry.plan.requirements.iter().find(|asked| asked.id == incident.topic.requirement);
    let asked = asked.filter(|asked| asked.unit.as_ref().is_none_or(|unit| *unit == incident.unit));
    let Some((asked, readings)) = asked.zip(one.stored.alarm.readings()) else { return true };
    match incident.topic.cause {
        AlarmCause::Below => asked.min.is_none_or(|min| readings.latest < min),
        AlarmCause::Above => asked.max.is_none_or(|max| readings.latest > max),
        _ => incident.limit.is_none_or(|limit| readings.latest > limit),
    }
}

/// Returns whether bad news is waiting for every recipient whose turn it is. `items` has an entry for each recipient.
/// If any recipients are people, only they count.
fn is_unreached(one: &Unsettled, recipients: &[Recipient], items: &[Option<Item>]) -> bool {
    let has_people = recipients.iter().any(Recipient::may_reach_people);
    let mut is_waiting = false;
    for (to, item) in recipients.iter().zip(items) {
        if !to.is_on_duty || (has_people && !to.may_reach_people()) {
            continue;
        }
        if item.as_ref().is_some_and(|item| !item.can_wait && item.is_bad_news()) {
            is_waiting = true;
        } else if deliveries::told(one, &to.key).is_some_and(|told| told.round == deliveries::round(one)) {
            return false;
        }
    }
    is_waiting && one.stored.alarm.acknowledgement.is_none()
}

/// Whether the alarms of all watches are combined into one batch for this recipient.
fn is_grouped(to: &Recipient) -> bool {
    to.receiver.is_person() || to.receiver.kind == ReceiverKind::Pagerduty
}

fn item(situation: Situation<'_>, inquiry: &Arc<Inquiry>, one: &Unsettled, to: &Recipient) -> Option<Item> {
    let mut notices = situation.due(one, to);
    let can_wait = notices.is_empty();
    let is_open = one.stored.alarm.closing.is_none();
    if can_wait && is_open && to.receiver.is_person() {
        // A reminder that is due soon may be sent early, together with another reminder.
        notices = Situation { remind: situation.remind / 2, ..situation }.due(one, to);
    }
    // Resend open alarms to Alertmanager, because it forgets its alerts when it restarts.
    let told = deliveries::told(one, &to.key);
    let is_repeated = is_open && to.receiver.kind == ReceiverKind::Alertmanager && told.is_some();
    if notices.is_empty() && !is_repeated {
        return None;
    }
    Some(Item {
        one: one.clone(),
        inquiry: inquiry.clone(),
        notices,
        can_wait,
        is_escalated: to.after.is_some(),
        membership: None,
        downtime: None,
        outlasted: None,
        told,
        chatters: false,
        edit: None,
        age: None,
        failure: None,
        site: None,
    })
}
