//! Composes an e-mail.

use inquisitor_manifest::spec::mailbox;
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};

use super::channel::Channel;
use super::smtp;
use super::undelivered::SendResult;
use crate::message::Message;

pub(super) async fn send(channel: &Channel, message: &Message) -> SendResult {
    let from = parse(channel.receiver.from.as_deref().unwrap_or_default())?;
    let domain = from.email.domain().to_owned();
    let mail = lettre::Message::builder()
        .from(from)
        .to(parse(&channel.receiver.to.concat())?)
        // Break up `=?` with a zero-width space. Otherwise a mail program could decode part of a user-chosen
        // name as a MIME encoded word.
        .subject(message.subject.replace("=?", "=\u{200b}?"))
        .message_id(Some(format!("<{}@{domain}>", uuid::Uuid::new_v4())))
        .raw_header(HeaderValue::new(
            HeaderName::new_from_ascii_str("Auto-Submitted"),
            "auto-generated".to_owned(),
        ))
        .header(MIME_VERSION_1_0)
        .header(ContentType::TEXT_PLAIN)
        .body(message.text.clone())?;
    smtp::send(channel, domain, &mail).await
}

/// Reads an address as the manifest's check does. The display name gets the quotes that it needs when it is written.
fn parse(text: &str) -> SendResult<Mailbox> {
    let (name, address) = mailbox(text).ok_or_else(|| format!("{text:?} is no e-mail address"))?;
    let name = if name.is_empty() { None } else { Some(name.to_owned()) };
    Ok(Mailbox::new(name, address.parse()?))
}
