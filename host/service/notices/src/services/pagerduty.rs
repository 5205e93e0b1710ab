//! Version 2 of PagerDuty's Events API.

use inquisitor_journal::lineage::Notice;
use inquisitor_values::text::cut;
use serde_json::json;

use super::channel::Channel;
use super::undelivered::SendResult;
use crate::alarms::Item;
use crate::bulletins::Bulletin;
use crate::message::Message;

/// The maximum length of an event's summary. PagerDuty allows up to 1,024 characters.
const MAX_SUMMARY: usize = 1000;

/// Sends one event. `incident` is a single alarm, or the alarms of one outage of the host.
pub(crate) async fn post(channel: &Channel, incident: &[Item], notice: Notice) -> SendResult {
    let first = &incident[0];
    let alarm = incident[0].alarm();
    let key = first.downtime.map_or_else(
        || format!("{}-{}", alarm.inquiry, alarm.id),
        |until| format!("outage-{}", until.as_nanos()),
    );
    let action = match notice {
        Notice::Opened | Notice::Reminder => "trigger",
        Notice::Acknowledged => "acknowledge",
        Notice::Closed => "resolve",
    };
    // PagerDuty pages nobody for an incident that was acknowledged, so each round of an alarm has its own.
    let of_round = |round: usize| if round == 0 { key.clone() } else { format!("{key}-{round}") };
    let message = Message::of(incident, &channel.pages, channel.now);
    let event = Event {
        key: of_round(first.round()),
        source: &first.name(),
        severity: "critical",
        message: &message,
    };
    event.send(channel, action).await?;
    if let Some(before) = first.told.filter(|told| told.round < first.round() && notice == Notice::Reminder) {
        Event { key: of_round(before.round), ..event }.send(channel, "resolve").await?;
    }
    Ok(())
}

pub(crate) async fn post_bulletin(channel: &Channel, bulletin: &Bulletin, message: &Message) -> SendResult {
    let event = Event {
        key: format!("trouble-{}", bulletin.id),
        source: "Inquisitor",
        severity: bulletin.severity(),
        message,
    };
    event.send(channel, if bulletin.is_over { "resolve" } else { "trigger" }).await
}

/// Triggers a test incident, and leaves it open so that it pages somebody.
pub(super) async fn test(channel: &Channel, message: &Message) -> SendResult {
    let key = format!("test-{}", channel.now.as_nanos());
    Event { key, source: "Inquisitor", severity: "critical", message }.send(channel, "trigger").await
}

struct Event<'a> {
    key: String,
    source: &'a str,
    severity: &'a str,
    message: &'a Message,
}

impl Event<'_> {
    async fn send(&self, channel: &Channel, action: &str) -> SendResult {
        let body = json!({
            "routing_key": channel.receiver.secret.as_deref().map(str::trim),
            "event_action": action,
            "dedup_key": self.key,
            "payload": {
                "summary": cut(&self.message.subject, MAX_SUMMARY),
                "source": self.source,
                "severity": self.severity,
                "custom_details": { "text": self.message.text },
            },
            "links": [{ "href": self.message.link, "text": "Inquisitor" }],
        });
        channel.post(&channel.receiver.url, &body).await
    }
}
