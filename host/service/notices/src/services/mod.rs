//! The services that receive notices. Each builds one request, in which users' text is never interpreted as
//! markup.

pub(super) mod alertmanager;
mod channel;
mod chats;
mod email;
mod mail_sessions;
mod oauth;
pub(super) mod pagerduty;
mod receipt;
mod signature;
mod smtp;
mod undelivered;
pub(super) mod webhook;

use http::Request;
use inquisitor_manifest::spec::ReceiverKind;

use crate::message::Message;

pub(super) use self::channel::Channel;
pub(super) use self::mail_sessions::MailSessions;
pub(super) use self::smtp::GREETING_TIMEOUT;
pub(super) use self::undelivered::{SendResult, Undelivered};

/// Sends a text message to a receiver. For a service that normally gets alarms as structured data, the
/// message is sent as a test notice.
pub(super) async fn tell(channel: &Channel, message: &Message) -> SendResult {
    match channel.receiver.kind {
        ReceiverKind::Email => Box::pin(email::send(channel, message)).await,
        ReceiverKind::Slack => chats::slack(channel, message).await,
        ReceiverKind::Teams => chats::teams(channel, message).await,
        ReceiverKind::Ntfy => chats::ntfy(channel, message).await,
        ReceiverKind::Webhook => webhook::tell(channel, message).await,
        ReceiverKind::Alertmanager => alertmanager::test(channel, message).await,
        ReceiverKind::Pagerduty => pagerduty::test(channel, message).await,
        ReceiverKind::Heartbeat => beat(channel).await,
    }
}

/// Returns whether a person gets this passage of a message. Most services limit the length of a message.
pub(super) fn carries(channel: &Channel, message: &Message, passage: &str) -> bool {
    match channel.receiver.kind {
        ReceiverKind::Email => message.text.contains(passage),
        ReceiverKind::Webhook => webhook::carries(channel, message, passage),
        _ => chats::carries(message, passage),
    }
}

/// Sends a heartbeat.
pub(super) async fn beat(channel: &Channel) -> SendResult {
    channel.send(Request::get(&channel.receiver.url), String::new()).await
}
