//! Version 2 of Alertmanager's API.

use std::time::Duration;

use inquisitor_api_types::alarms::Alarm;
use inquisitor_ledger::rfc3339;
use inquisitor_values::{TenantName, TimeSpan, Timestamp};
use jiff::SignedDuration;
use serde_json::{Value, json};

use super::channel::Channel;
use super::undelivered::SendResult;
use crate::alarms::Item;
use crate::bulletins::Bulletin;
use crate::message::Message;

/// The Alertmanager settings that delay an alert, each with its default value.
const WAITS: [(&str, TimeSpan); 2] =
    [("group_wait", TimeSpan::from_secs(30)), ("group_interval", TimeSpan::from_mins(5))];
/// The extra time for which an alert keeps firing beyond the longest of the [`WAITS`].
const MARGIN: TimeSpan = TimeSpan::from_secs(5);

/// Posts the alarms as alerts.
pub(crate) async fn post(channel: &Channel, items: &[Item]) -> SendResult {
    // Set the end of an open alert to a day from now, so that Alertmanager does not resolve the alert as soon
    // as this host dies.
    let end = |item: &Item| {
        item.alarm().closing.map_or(Timestamp::now() + TimeSpan::DAY, |closing| {
            closing.until.max(item.alarm().incident.raised)
        })
    };
    let shortest =
        if items.iter().all(Item::is_open) { TimeSpan::ZERO } else { shortest_alert(channel).await };
    let held = |item: &Item| {
        let until = item.told.map_or_else(Timestamp::now, |told| told.delivery.last) + shortest;
        if !item.is_open() && Timestamp::now() < until { Some(alert(channel, item, until)) } else { None }
    };
    // Alertmanager never moves the end of a firing alert earlier. So an alarm that was shorter than
    // `shortest` is resolved first, and then fired again at once for the rest of that minimum time.
    let rounds = [
        Vec::from_iter(items.iter().map(|item| alert(channel, item, end(item)))),
        items.iter().filter_map(held).collect(),
    ];
    for alerts in rounds {
        if !alerts.is_empty() {
            channel.post(&url(channel, "alerts"), &alerts.into()).await?;
        }
    }
    Ok(())
}

/// Posts a bulletin as an alert. It is posted only once, so it fires for a week unless it is resolved.
pub(crate) async fn post_bulletin(channel: &Channel, bulletin: &Bulletin, tenant: &TenantName) -> SendResult {
    let ends = if bulletin.is_over { channel.now } else { channel.now + TimeSpan::from_days(7) };
    let labels = json!({
        "alertname": "InquisitorTrouble",
        "severity": bulletin.severity(),
        "tenant": tenant,
        "trouble": bulletin.id,
    });
    let annotations = json!({ "summary": bulletin.subject, "description": bulletin.advice });
    let alerts = json!([{ "labels": labels, "annotations": annotations, "endsAt": rfc3339(ends) }]);
    channel.post(&url(channel, "alerts"), &alerts).await
}

pub(super) async fn test(channel: &Channel, message: &Message) -> SendResult {
    let shortest = shortest_alert(channel).await;
    let ends = Timestamp::now() + shortest;
    let alerts = json!([{
        "labels": { "alertname": "InquisitorAlarm", "severity": "critical", "cause": "test" },
        "annotations": { "summary": message.subject, "description": message.text },
        "startsAt": rfc3339(Timestamp::now()),
        "endsAt": rfc3339(ends),
    }]);
    channel.post(&url(channel, "alerts"), &alerts).await
}

fn url(channel: &Channel, resource: &str) -> String {
    format!(
        "{}/api/v2/{resource}",
        channel.receiver.url.trim_end_matches('/').trim_end_matches("/api/v2/alerts")
    )
}

/// Returns the minimum time for which an alert must fire. Alertmanager delays its notifications, and notifies
/// nobody of an alert that resolves during that delay.
async fn shortest_alert(channel: &Channel) -> TimeSpan {
    let status: Value = serde_json::from_str(&channel.get(&url(channel, "status")).await.unwrap_or_default())
        .unwrap_or_default();
    let config: Value =
        serde_saphyr::from_str(status["config"]["original"].as_str().unwrap_or_default()).unwrap_or_default();
    WAITS
        .map(|(name, default)| longest(&config["route"], name, default))
        .into_iter()
        .fold(TimeSpan::ZERO, TimeSpan::max)
        + MARGIN
}

/// Returns the longest duration that the setting `name` has anywhere in a tree of Alertmanager routes.
fn longest(route: &Value, name: &str, inherited: TimeSpan) -> TimeSpan {
    let own = route[name].as_str().map_or(inherited, |text| {
        let Ok(wait) = text.parse::<SignedDuration>() else { return TimeSpan::DAY };
        // A negative duration is treated as zero.
        TimeSpan::from(Duration::try_from(wait).unwrap_or_default()).min(TimeSpan::DAY)
    });
    route["routes"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|child| longest(child, name, own))
        .fold(own, TimeSpan::max)
}

fn alert(channel: &Channel, item: &Item, ends: Timestamp) -> Value {
    let alarm = Alarm::from(item.one.stored.clone());
    let text = |number: Option<f64>| number.map(|number| number.to_string());
    let annotations = [
        ("summary", Some(format!("{}, {}: {}", item.inquiry.plan.name, alarm.subject, alarm.summary))),
        (
            "description",
            Some(format!("Acknowledge it with: inquisitor alarm ack {} --reason \"…\"", alarm.id)),
        ),
        ("value", text(alarm.value)),
        ("limit", text(alarm.limit)),
        ("unit", Some(alarm.unit)),
        ("since", Some(alarm.since.to_string())),
        ("until", alarm.until.map(|until| until.to_string())),
        (
            "acknowledgement",
            alarm.acknowledgement.map(|signed| format!("{}: {}", signed.name, signed.reason)),
        ),
    ];
    json!({
        "labels": {
            "alertname": "InquisitorAlarm",
            "severity": "critical",
            "alarm": alarm.id.to_string(),
            "tenant": alarm.tenant,
            "inquiry": alarm.manifest_id,
            "requirement": alarm.requirement,
            "subject": alarm.subject,
            "cause": alarm.cause,
        },
        "annotations": annotations.into_iter().filter_map(|(name, text)| Some((name, text?))).collect::<Value>(),
        "startsAt": alarm.raised,
        "endsAt": rfc3339(ends),
        "generatorURL": item.page(&channel.pages),
    })
}
