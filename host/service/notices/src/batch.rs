//! Sends notices to one recipient, and records which notices the recipient accepted.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_api_types::receivers::TestResult;
use inquisitor_journal::lineage::{Delivery, LineageChange, Notice, Receipt};
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Command, Journal as _, JournalError};
use inquisitor_manifest::spec::ReceiverKind;
use inquisitor_values::TenantName;
use serde_json::Value;

use crate::alarms::{Group, Item, deliveries, with_causes};
use crate::bulletins::{Board, Bulletin, Condition};
use crate::message::{Message, by_urgency};
use crate::recipient::Recipient;
use crate::sender::Sender;
use crate::services::{self, Channel, SendResult, alertmanager, pagerduty, webhook};
use crate::watches::Watches;

/// How long a test waits for the greeting of a mail server. A person is waiting for the result.
const TEST_GREETING_TIMEOUT: Duration = Duration::from_secs(25);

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

    pub(super) async fn run(&self, sender: &Sender) -> SendResult {
        let channel = sender.open_channel(&self.to)?;
        channel.redacted(self.send(sender, &channel).await)
    }

    async fn send(&self, sender: &Sender, channel: &Channel) -> SendResult {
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
            _ => self.send_singly(sender, channel, items).await,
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

    /// Sends one request per notice. For PagerDuty, the alarms of the host's outage are one incident.
    async fn send_singly(&self, sender: &Sender, channel: &Channel, items: &[Item]) -> SendResult {
        let is_pager = channel.receiver.kind == ReceiverKind::Pagerduty;
        let mut outcome = Ok(());
        for incident in Vec::from_iter(items.chunk_by(|a, b| {
            is_pager
                && a.downtime.is_some()
                && (a.downtime, &a.notices, a.round()) == (b.downtime, &b.notices, b.round())
        })) {
            for &notice in &incident[0].notices {
                let sent = match is_pager {
                    true => pagerduty::post(channel, incident, notice).await,
                    false => webhook::post_alarm(channel, &incident[0], notice).await,
                };
                match sent {
                    Ok(()) => self.note(sender, incident, Some(notice)).await?,
                    Err(error) if error.is_of_notice => {
                        outcome = Err(error);
                        break;
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        outcome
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
