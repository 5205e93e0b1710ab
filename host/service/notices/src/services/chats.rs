//! Slack, Microsoft Teams and ntfy. Each offers a plain-text format in which it interprets neither markup nor
//! mentions.

use inquisitor_values::text::cut;
use serde_json::json;

use super::channel::Channel;
use super::undelivered::SendResult;
use crate::message::{Message, Status};

/// The maximum sizes in bytes of a subject and of a text. A Slack section allows 3,000 characters, an ntfy
/// message 4,096 bytes, and a Teams card 28 kB.
const MAX_SUBJECT: usize = 500;
const MAX_TEXT: usize = 2900;
const OPEN: &str = "Open in Inquisitor";

/// Returns whether a passage is within the text that Slack gets. The other chats get at least as much.
pub(super) fn carries(message: &Message, passage: &str) -> bool {
    escaped(&whole(message), MAX_TEXT).contains(&escaped(passage, usize::MAX))
}

fn escaped(text: &str, most: usize) -> String {
    cut(&text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"), most)
}

pub(super) async fn slack(channel: &Channel, message: &Message) -> SendResult {
    let body = json!({
        "text": escaped(&message.subject, MAX_SUBJECT),
        "mrkdwn": false,
        "blocks": [
            { "type": "section", "text": { "type": "plain_text", "text": escaped(&whole(message), MAX_TEXT), "emoji": false } },
            { "type": "section", "text": { "type": "mrkdwn", "text": format!("<{}|{OPEN}>", message.link), "verbatim": true } },
        ],
    });
    channel.post(&channel.receiver.url, &body).await
}

pub(super) async fn teams(channel: &Channel, message: &Message) -> SendResult {
    // Use `TextRun`, because a `TextBlock` would interpret Markdown.
    let line = |(at, line): (usize, &str)| {
        let run =
            json!({ "type": "TextRun", "text": line, "weight": if at == 0 { "Bolder" } else { "Default" } });
        json!({ "type": "RichTextBlock", "inlines": [run] })
    };
    let card = json!({
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": Vec::from_iter(cut(&whole(message), MAX_TEXT).lines().filter(|line| !line.is_empty()).enumerate().map(line)),
        "actions": [{ "type": "Action.OpenUrl", "title": OPEN, "url": message.link }],
    });
    let attachment = json!({ "contentType": "application/vnd.microsoft.card.adaptive", "content": card });
    channel.post(&channel.receiver.url, &json!({ "type": "message", "attachments": [attachment] })).await
}

pub(super) async fn ntfy(channel: &Channel, message: &Message) -> SendResult {
    // ntfy accepts JSON at the root of the server, with the topic in the body.
    let url = &channel.receiver.url;
    let (path, query) = url.split_at(url.find('?').unwrap_or(url.len()));
    let (root, topic) = path.trim_end_matches('/').rsplit_once('/').ok_or("the address has no topic")?;
    let body = json!({
        "topic": topic,
        "title": cut(&message.subject, MAX_SUBJECT),
        "message": cut(&message.text, MAX_TEXT),
        "click": message.link,
        "priority": match message.status {
            Status::Open => 5,
            Status::Closed | Status::Test => 3,
            Status::Note => 2,
        },
    });
    channel.post(&format!("{root}/{query}"), &body).await
}

/// Returns the message's text, with the subject prepended unless the text already starts with it.
fn whole(Message { subject, text, .. }: &Message) -> String {
    if text.starts_with(subject) { text.clone() } else { format!("{subject}\n\n{text}") }
}
