//! The services that receive notices. Each builds one request, in which users' text is never interpreted as
//! markup.

pub(super) mod alertmanager;
mod channel;
mod chats;
mod email;
pub(super) mod pagerduty;
mod signature;
pub(super) mod webhook;

use inquisitor_manifest::spec::ReceiverKind;

use crate::message::Message;

pub(super) use self::channel::{Channel, SendResult, Undelivered};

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
        ReceiverKind::Heartbeat => channel.get(&channel.receiver.url).await.map(drop),
    }
}
