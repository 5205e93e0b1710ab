//! Sends notices to one recipient, and records which notices the recipient accepted.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use inquisitor_api_types::receivers::TestResult;
use inquisitor_journal::lineage::{Delivery, LineageChange, Notice, Receipt};
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Command, Journal as _, JournalError};
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_values::TenantName;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::time::Instant;

use crate::alarms::{Group, Item, deliveries, with_causes};
use crate::bulletins::{Board, Bulletin, Condition};
use crate::message::{Message, by_urgency};
use crate::recipient::Recipient;
use crate::sender::Sender;
use crate::services::{self, Channel, SendResult, Undelivered, alertmanager, pagerduty, webhook};
use crate::watches::Watches;

/// How long a test waits for the greeting of a mail server. A person is waiting for the result.
const TEST_GREETING_TIMEOUT: Duration = Duration::from_secs(25);

/// A batch begins no further request after this time. The next batch has the rest, behind the alarms that are new by then.
const LONGEST_BATCH: Duration = Duration::from_secs(10);

/// Batches, keyed by [`Recipient::queue_name`].
pub(super) type Batches = BTreeMap<String, Batch>;

/// The notices that are sent together to one recipient.
pub(super) struct Batch {
    pub(super) to: Recipient,
    pub(super) content: Content,
}

pub(super) enum Content {
    Alarms(Vec<Item>),
    /// A verdict notice for a webhook. `name` identifies the notice in the queue, and `id` is the id of the
    /// request.
    Verdict {
        name: String,
        id: String,
        body: Value,
    },
    Heartbeat,
    /// Bulletins, and the board that notes their delivery.
    Bulletins(Vec<Bulletin>, Board),
}

impl Batch {
    /// Drops the alarms that need not be sent. Returns whether any work is left.
    pub(super) fn tidy(&mut self) -> bool {
        let Content::Alarms(items) = &mut self.content else { return true };
        // Remove duplicate alarms, which occur if a manifest lists the same recipient twice.
        items.sort_by_key(|item| (item.notices.contains(&Notice::Reminder), item.downtime, item.alarm().id));
        items.dedup_by_key(|item| item.alarm().id);
        if self.to.receiver.is_person()
            && items.iter().all(|item| item.can_wait || item.notices != [Notice::Reminder])
        {
            items.retain(|item| !item.can_wait);
        }
        !items.is_empty()
    }

    /// Returns the alarms that have a notice due now.
    pub(super) fn due_items(&self) -> impl Iterator<Item = &Item> {
        let items = if let Content::Alarms(items) = &self.content { items.as_slice() } else { &[] };
        items.iter().filter(|item| !item.can_wait)
    }

    /// Returns whether this batch has no new notice to deliver, and so only repeats something that the
    /// recipient has already accepted.
    pub(super) fn is_routine(&self) -> bool {
        matches!(self.content, Content::Alarms(_) | Content::Heartbeat) && self.due_items().next().is_none()
    }

    /// Returns how many requests of this batch could be under way at once.
    pub(super) fn width(&self) -> usize {
        let is_one_request =
            self.to.receiver.is_person() || self.to.receiver.kind == ReceiverKind::Alertmanager;
        if is_one_request { 1 } else { self.due_items().count().max(1) }
    }

    /// Sends the batch, with up to `at_once` requests at a time.
    pub(super) async fn run(&self, sender: &Sender, at_once: usize) -> SendResult {
        let channel = sender.open_channel(&self.to)?;
        channel.redacted(self.send(sender, &channel, at_once).await)
    }

    async fn send(&self, sender: &Sender, channel: &Channel, at_once: usize) -> SendResult {
        let items = match &self.content {
            Content::Alarms(items) => items,
            Content::Verdict { name, id, body } => {
                webhook::post(channel, id, body).await?;
                return Ok(discard_verdict(sender, &self.to.tenant, name).await?);
            }
            Content::Heartbeat => {
                // Send a heartbeat only if this leader can reach a majority of the cluster. Without a
                // majority, the leader cannot monitor anything.
                sender.conductor.linearize().await?;
                return services::beat(channel).await;
            }
            Content::Bulletins(bulletins, board) => {
                return self.send_bulletins(channel, bulletins, board).await;
            }
        };
        match channel.receiver.kind {
            _ if channel.receiver.is_person() => self.tell_person(sender, channel, items).await,
            ReceiverKind::Alertmanager => {
                alertmanager::post(channel, items).await?;
                self.note(sender, items, None).await
            }
            _ => self.send_singly(sender, channel, items, at_once).await,
        }
    }

    /// Sends one message, and also records which sensors of an outage it has named.
    async fn tell_person(&self, sender: &Sender, channel: &Channel, items: &[Item]) -> SendResult {
        let items = with_causes(&sender.conductor, items, channel.now).await;
        let message = Message::of(&items, &channel.pages, channel.now);
        services::tell(channel, &message).await?;
        let at = sender.now();
        for group in Group::all(&by_urgency(&items)) {
            let namings = group.namings(|passage| services::carries(channel, &message, passage), channel.now);
            for naming in namings {
                let change = LineageChange::Notified {
                    alarm: naming.item.alarm().id,
                    receiver: deliveries::naming_key(&self.to.key, naming.part, naming.sensors),
                    delivery: Delivery { last: at, is_closed: false },
                };
                let inquiry = naming.item.inquiry.id.clone();
                sender.conductor.propose(Command::Lineage { inquiry, change, at }).await?;
            }
        }
        self.note(sender, &items, None).await
    }

    async fn send_bulletins(&self, channel: &Channel, bulletins: &[Bulletin], board: &Board) -> SendResult {
        let together = if channel.receiver.is_person() { bulletins.len() } else { 1 };
        for sent in bulletins.chunks(together) {
            let message = Message::of_bulletins(sent, &channel.pages);
            match channel.receiver.kind {
                _ if channel.receiver.is_person() => services::tell(channel, &message).await?,
                ReceiverKind::Pagerduty => pagerduty::post_bulletin(channel, &sent[0], &message).await?,
                ReceiverKind::Alertmanager => {
                    alertmanager::post_bulletin(channel, &sent[0], &self.to.tenant).await?;
                }
                _ => webhook::post_bulletin(channel, &sent[0], &message).await?,
            }
            for bulletin in sent {
                board.note(&self.to, bulletin);
            }
        }
        Ok(())
    }

    /// Sends one request per notice. The notices about one sensor and cause keep their order. After a failure that is not
    /// about one notice, only the requests under way are finished.
    async fn send_singly(
        &self,
        sender: &Sender,
        channel: &Channel,
        items: &[Item],
        at_once: usize,
    ) -> SendResult {
        let began = Instant::now();
        let unsent = Mutex::new(sequences(items, channel.receiver.kind).into_iter());
        let outcome = Mutex::new(Ok(()));
        let has_failed = || outcome.lock().as_ref().is_err_and(|error: &Undelivered| !error.is_of_notice);
        let take_next = || if began.elapsed() < LONGEST_BATCH { unsent.lock().next() } else { None };
        let send = async || {
            while let Some(sequence) = take_next() {
                for incident in sequence {
                    if has_failed() {
                        return;
                    }
                    if let Err(error) = self.send_incident(sender, channel, incident).await
                        && !has_failed()
                    {
                        *outcome.lock() = Err(error);
                    }
                }
            }
        };
        join_all(Vec::from_iter((0..at_once).map(|_| send()))).await;
        outcome.into_inner()
    }

    async fn send_incident(&self, sender: &Sender, channel: &Channel, incident: &[Item]) -> SendResult {
        for &notice in &incident[0].notices {
            match channel.receiver.kind {
                ReceiverKind::Pagerduty => pagerduty::post(channel, incident, notice).await?,
                _ => webhook::post_alarm(channel, &incident[0], notice).await?,
            }
            self.note(sender, incident, Some(notice)).await?;
        }
        Ok(())
    }

    /// Records the notices of these items as delivered. If `only` is given, records just that notice.
    async fn note(&self, sender: &Sender, items: &[Item], only: Option<Notice>) -> SendResult {
        let at = sender.now();
        let mut proposals = Vec::new();
        for item in items.iter().filter(|item| !item.notices.is_empty()) {
            let alarm = item.alarm();
            let notices = only.map_or_else(|| item.notices.clone(), |only| vec![only]);
            let key = if notices == [Notice::Acknowledged] {
                deliveries::acknowledgement_key(&self.to.key, item.round())
            } else {
                deliveries::key(&self.to.key, item.round())
            };
            let was_closed = item.one.deliveries.get(&key).is_some_and(|before| before.is_closed);
            let delivery = Delivery { last: at, is_closed: was_closed || notices.contains(&Notice::Closed) };
            let mut changes = Vec::new();
            for notice in notices {
                let receipt = Receipt { receiver: self.to.label.clone(), notice, at };
                changes.push(LineageChange::Receipt { alarm: alarm.id, receipt });
            }
            changes.push(LineageChange::Notified { alarm: alarm.id, receiver: key, delivery });
            for change in changes {
                proposals.push(sender.conductor.propose(Command::Lineage {
                    inquiry: item.inquiry.id.clone(),
                    change,
                    at,
                }));
            }
        }
        Ok(futures::future::try_join_all(proposals).await.map(drop)?)
    }
}

/// Divides alarms into sequences that do not depend on each other. Each has incidents, and an incident is one alarm. For
/// PagerDuty, the alarms of the host's outage are one incident.
fn sequences(items: &[Item], kind: ReceiverKind) -> Vec<Vec<&[Item]>> {
    let downtime = |item: &Item| item.downtime.filter(|_| kind == ReceiverKind::Pagerduty);
    let is_same_incident = |a: &Item, b: &Item| {
        downtime(a).is_some() && (a.downtime, &a.notices, a.round()) == (b.downtime, &b.notices, b.round())
    };
    let mut sequences: Vec<Vec<&[Item]>> = Vec::new();
    let mut positions = BTreeMap::new();
    for incident in items.chunk_by(is_same_incident) {
        let first = &incident[0];
        let about = downtime(first).ok_or((&first.one.stored.lineage, &first.alarm().incident.topic));
        let position = *positions.entry(about).or_insert(sequences.len());
        if position == sequences.len() {
            sequences.push(Vec::new());
        }
        sequences[position].push(incident);
    }
    sequences
}

/// Returns the batches of the bulletins about these conditions that recipients have not accepted yet.
pub(super) async fn due_bulletins(
    sender: &Sender,
    board: &Board,
    watches: &Watches,
    conditions: &[Condition<'_>],
) -> Result<Batches, JournalError> {
    let mut batches = Batches::new();
    for (queue, due) in board.due(&sender.conductor, watches, conditions, sender.now()).await? {
        let content = Content::Bulletins(due.bulletins, board.clone());
        batches.insert(queue, Batch { to: due.to, content });
    }
    Ok(batches)
}

/// Removes a verdict notice from the queue.
pub(super) async fn discard_verdict(
    sender: &Sender,
    tenant: &TenantName,
    name: &str,
) -> Result<(), JournalError> {
    sender.conductor.propose(Command::discard(SavedKind::Verdict, tenant, name)).await.map(drop)
}

/// Sends a test notice immediately, bypassing the queue. `by` is the name of the person who requested the
/// test.
pub fn send_test<'a>(sender: &'a Sender, to: Recipient, by: &'a str) -> BoxFuture<'a, TestResult> {
    Box::pin(async move {
        let sent = match sender.open_channel(&to) {
            Ok(channel) => {
                let channel = Channel { greeting_timeout: TEST_GREETING_TIMEOUT, ..channel };
                channel.redacted(services::tell(&channel, &Message::test(by, &channel.pages)).await)
            }
            Err(error) => Err(error),
        };
        TestResult { receiver: to.label, error: sent.err().map(|error| error.why) }
    })
}
