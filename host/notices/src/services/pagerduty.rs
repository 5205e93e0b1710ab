//! Version 2 of PagerDuty's Events API.

use inquisitor_journal::lineage::Notice;
use inquisitor_values::Timestamp;
use inquisitor_values::text::cut;
use serde_json::json;

use super::channel::{Channel, SendResult};
use crate::message::{Item, Message};

/// The maximum length of an event's summary. PagerDuty allows up to 1,024 characters.
const MAX_SUMMARY: usize = 1000;

/// Sends one event. `incident` is a single alarm, or the alarms of one outage.
pub(crate) async fn post(channel: &Channel, incident: &[Item], notice: Notice) -> SendResult {
    let first = &incident[0];
    let alarm = incident[0].alarm();
    let key = first.outage.map_or_else(
        || format!("{}-{}", alarm.inquiry, alarm.id),
        |outage| format!("outage-{}", outage.until.as_nanos()),
    );
    let action = match notice {
        Notice::Opened | Notice::Reminder => "trigger",
        Notice::Acknowledged => "acknowledge",
        Notice::Closed => "resolve",
    };
    event(channel, action, &key, &first.name(), &Message::of(incident, &channel.pages, Timestamp::now()))
        .await
}

/// Triggers a test incident, and leaves it open so that it pages somebody.
pub(super) async fn test(channel: &Channel, message: &Message) -> SendResult {
    event(channel, "trigger", &format!("test-{}", Timestamp::now().as_nanos()), "Inquisitor", message).await
}

async fn event(channel: &Channel, action: &str, key: &str, source: &str, message: &Message) -> SendResult {
    let body = json!({
        "routing_key": channel.receiver.secret.as_deref().map(str::trim),
        "event_action": action,
        "dedup_key": key,
        "payload": {
            "summary": cut(&message.subject, MAX_SUMMARY),
            "source": source,
            "severity": "critical",
            "custom_details": { "text": message.text },
        },
        "links": [{ "href": message.link, "text": "Inquisitor" }],
    });
    channel.post(&channel.receiver.url, &body).await.map(drop)
}
