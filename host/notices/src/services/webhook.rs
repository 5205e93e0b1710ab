//! Webhooks. They send either events as JSON for programs, or a message whose body is built from a template.

use http::Request;
use inquisitor_api_types::alarms::Alarm;
use inquisitor_journal::lineage::Notice;
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::digest;
use inquisitor_manifest::spec::fill;
use inquisitor_values::Timestamp;
use serde_json::{Value, json};

use super::channel::{Channel, SendResult};
use super::signature::signature;
use crate::message::{Item, Message};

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
    channel.send(request, body).await.map(drop)
}

/// Posts one notice of an alarm. `key` is the recipient's key in the alarm's delivery records.
pub(crate) async fn post_alarm(channel: &Channel, item: &Item, notice: Notice, key: &str) -> SendResult {
    let alarm = item.alarm();
    let kind = notice.name();
    // The message id includes the time of the previous notice, so that each reminder gets a different id.
    let (at, previous) = match (notice, alarm.closing) {
        (Notice::Reminder, _) => {
            (Timestamp::now(), item.one.deliveries.get(key).map_or(Timestamp::EPOCH, |before| before.last))
        }
        (Notice::Closed, Some(closing)) => (closing.until, Timestamp::EPOCH),
        _ => (alarm.opened, Timestamp::EPOCH),
    };
    let mut data = json!(Alarm::from(item.one.stored.clone()));
    (data["name"], data["page"]) = (json!(item.inquiry.plan.name), json!(item.page(&channel.pages)));
    data["link"] = json!(format!("{}/v1/alarms/{}", channel.pages, alarm.id));
    let body = json!({ "type": format!("alarm.{kind}"), "timestamp": rfc3339(at), "data": data });
    post(channel, &format!("{}_{}_{kind}_{}", alarm.inquiry, alarm.id, previous.as_nanos()), &body).await
}

pub(super) async fn tell(channel: &Channel, message: &Message) -> SendResult {
    let content_type =
        channel.receiver.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    let body = match &channel.receiver.body {
        Some(template) => filled(template, content_type.map_or("json", |(_, value)| value), message).ok_or("a secret in `body` has `{{`")?,
        None => json!({ "type": "test", "timestamp": rfc3339(Timestamp::now()), "data": { "summary": message.subject, "page": message.link } }).to_string(),
    };
    post(channel, &digest(format!("{}{body}", Timestamp::now().as_nanos()).as_bytes())[..32], &body).await
}

fn filled(template: &str, content_type: &str, message: &Message) -> Option<String> {
    // Insert zero-width spaces so that chat services do not interpret part of a name as a mention, a tag or a
    // link.
    let [subject, text] = [&message.subject, &message.text]
        .map(|text| text.replace('@', "@\u{200b}").replace('<', "<\u{200b}").replace("](", "]\u{200b}("));
    let values: [&str; 4] = [&subject, &text, &message.link, message.status.into()];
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_one_value_of_any_body() {
        let message = Message { subject: "\"a\"&b={{link}} @all".into(), ..Message::test("Ada", "") };
        let body = |template, kind| filled(template, kind, &message).unwrap().replace('\u{200b}', "·");
        assert_eq!(
            body(r#"{"m":{"t":"{{ subject }}"}}"#, "application/json"),
            r#"{"m":{"t":"\"a\"&b={{link}} @·all"}}"#
        );
        assert_eq!(
            body("s={{status}}&t={{subject}}", "application/x-www-form-urlencoded"),
            "s=test&t=%22a%22%26b%3D%7B%7Blink%7D%7D+%40%E2%80%8Ball"
        );
    }
}
