//! Webhooks. They send either events as JSON for programs, or a message whose body is built from a template.

use http::Request;
use inquisitor_api_types::alarms::{Alarm, EndingEdit};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_journal::lineage::Notice;
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::digest;
use inquisitor_manifest::spec::{ExtraEvent, fill};
use inquisitor_values::Timestamp;
use inquisitor_values::text::shorten;
use serde_json::{Value, json};

use super::channel::Channel;
use super::signature::signature;
use super::undelivered::SendResult;
use crate::alarms::Item;
use crate::bulletins::{Bulletin, Urgency};
use crate::message::Message;

/// The default of `max_length`. Twilio takes 1,600 characters, Discord 2,000 and Telegram 4,096.
const DEFAULT_LENGTH: u32 = 1400;

/// Posts a body with the Standard Webhooks headers. Every attempt at the same notice must use the same `id`.
pub(crate) async fn post(channel: &Channel, id: &str, body: &(impl ToString + Sync)) -> SendResult {
    // Remove dots from the id, because dots separate the parts of the signed text.
    let id = id.replace('.', "_");
    let body = body.to_string();
    let now = Timestamp::now().as_secs();
    let mut request =
        Request::post(&channel.receiver.url).header("webhook-id", &id).header("webhook-timestamp", now);
    if let Some(key) = &channel.receiver.secret {
        request = request.header("webhook-signature", signature(key, &id, now, body.as_bytes())?);
    }
    channel.send(request, body).await
}

/// Posts one notice of an alarm.
pub(crate) async fn post_alarm(channel: &Channel, item: &Item, notice: Notice) -> SendResult {
    let alarm = item.alarm();
    let is_renewal = notice == Notice::Reminder && item.renewal().is_some();
    let kind = if is_renewal && channel.receiver.events.contains(&ExtraEvent::Renewed) {
        "renewed"
    } else {
        notice.name()
    };
    // The message id includes the time of the previous notice, so that each reminder gets a different id.
    let (at, previous) = match (notice, alarm.closing) {
        (Notice::Reminder, _) => (channel.now, item.told.map_or(Timestamp::EPOCH, |told| told.delivery.last)),
        (Notice::Closed, Some(closing)) => (closing.until, Timestamp::EPOCH),
        _ => (alarm.opened, Timestamp::EPOCH),
    };
    let ended_by_edit = item.edit.clone().map(|edit| EndingEdit { by: edit.by, at: Rfc3339(edit.at) });
    let mut data = json!(Alarm { ended_by_edit, ..item.one.stored.clone().into() });
    (data["name"], data["page"]) = (json!(item.inquiry.plan.name), json!(item.page(&channel.pages)));
    data["link"] = json!(format!("{}/v1/alarms/{}", channel.pages, alarm.id));
    let body = json!({ "type": format!("alarm.{kind}"), "timestamp": rfc3339(at), "data": data });
    post(channel, &format!("{}_{}_{kind}_{}", alarm.inquiry, alarm.id, previous.as_nanos()), &body).await
}

pub(crate) async fn post_bulletin(channel: &Channel, bulletin: &Bulletin, message: &Message) -> SendResult {
    let kind = match bulletin.urgency {
        Urgency::Note => "calibration.due",
        _ if bulletin.is_over => "trouble.ended",
        _ => "trouble.began",
    };
    let data =
        json!({ "id": bulletin.id, "summary": bulletin.subject, "text": message.text, "page": message.link });
    let body = json!({ "type": kind, "timestamp": rfc3339(channel.now), "data": data });
    post(channel, &digest(body.to_string().as_bytes())[..32], &body).await
}

pub(super) async fn tell(channel: &Channel, message: &Message) -> SendResult {
    let content_type =
        channel.receiver.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    let body = match &channel.receiver.body {
        Some(template) => {
            let most = channel.receiver.max_length.unwrap_or(DEFAULT_LENGTH) as usize;
            filled(template, content_type.map_or("json", |(_, value)| value), message, most).ok_or("a secret in `body` has `{{`")?
        }
        None => json!({ "type": "test", "timestamp": rfc3339(Timestamp::now()), "data": { "summary": message.subject, "page": message.link } }).to_string(),
    };
    post(channel, &digest(format!("{}{body}", Timestamp::now().as_nanos()).as_bytes())[..32], &body).await
}

/// Returns whether the receiver's template has room for a passage of the message.
pub(super) fn carries(channel: &Channel, message: &Message, passage: &str) -> bool {
    let template = channel.receiver.body.as_deref().unwrap_or_default();
    let most = channel.receiver.max_length.unwrap_or(DEFAULT_LENGTH) as usize;
    filled(template, "text/plain", message, most).is_some_and(|body| body.contains(&without_markup(passage)))
}

/// Inserts zero-width spaces so that chat services do not interpret part of a name as a mention, a tag or a link.
fn without_markup(text: &str) -> String {
    text.replace('@', "@\u{200b}").replace('<', "<\u{200b}").replace("](", "]\u{200b}(")
}

/// Fills in a template. Its placeholders get at most `most` characters together, unless the link alone needs more.
fn filled(template: &str, content_type: &str, message: &Message, most: usize) -> Option<String> {
    let subject = without_markup(&message.subject);
    let text = without_markup(&message.text);
    let status: &str = message.status.into();
    let count = |index: usize| {
        fill(template, |at| "\0".repeat(usize::from(at == index))).map_or(0, |all| all.matches('\0').count())
    };
    // The link is never cut, and the subject comes before the text.
    let mut room = most.saturating_sub(count(2) * message.link.len() + count(3) * status.len());
    let subject = within(&subject, room / count(0).max(1));
    room = room.saturating_sub(count(0) * subject.encode_utf16().count());
    let text = within(&text, room / count(1).max(1));
    let values: [&str; 4] = [&subject, &text, &message.link, status];
    fill(template, |at| match content_type.to_ascii_lowercase() {
        kind if kind.contains("json") => {
            let quoted = Value::from(values[at]).to_string();
            quoted[1..quoted.len() - 1].to_owned()
        }
        kind if kind.contains("urlencoded") => {
            url::form_urlencoded::byte_serialize(values[at].as_bytes()).collect()
        }
        kind if kind.contains("xml") || kind.contains("html") => {
            values[at].replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
        }
        _ => values[at].to_owned(),
    })
}

/// Cuts a text to at most `most` characters, counted as SMS gateways count them, and marks the cut.
fn within(text: &str, most: usize) -> String {
    if text.encode_utf16().count() <= most {
        return text.to_owned();
    }
    let mut length = 1;
    let fits = |one: &char| {
        length += one.len_utf16();
        length <= most
    };
    shorten(text, text.chars().take_while(fits).count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_one_value_of_any_body() {
        let message = Message { subject: "\"a\"&b={{link}} @all".into(), ..Message::test("Ada", "") };
        let body = |template, kind| filled(template, kind, &message, 1400).unwrap().replace('\u{200b}', "·");
        assert_eq!(
            body(r#"{"m":{"t":"{{ subject }}"}}"#, "application/json"),
            r#"{"m":{"t":"\"a\"&b={{link}} @·all"}}"#
        );
        assert_eq!(
            body("s={{status}}&t={{subject}}", "application/x-www-form-urlencoded"),
            "s=test&t=%22a%22%26b%3D%7B%7Blink%7D%7D+%40%E2%80%8Ball"
        );
    }

    #[test]
    fn a_long_text_is_cut_and_the_link_is_not() {
        let message = Message { text: "🌡".repeat(900), ..Message::test("Ada", "https://host.example") };
        let body = filled("{{subject}} {{text}} {{link}}", "text/plain", &message, 160).unwrap();
        assert!(
            body.starts_with("Test from Inquisitor 🌡") && body.ends_with("… https://host.example/"),
            "{body}"
        );
        assert!((160..=162).contains(&body.encode_utf16().count()), "{body}");
    }
}
