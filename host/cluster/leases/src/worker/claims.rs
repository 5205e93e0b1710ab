//! Takes attempts from the leader, and runs them.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::execution::{Offer, Worker};
use inquisitor_peer::{Call, Channel, Class, ErrorKind, PeerError, Refusal};
use inquisitor_values::DataFormat;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::members::Members;
use super::store::LeaderStore;
use crate::protocol::{self, Order, POLL_WAIT, Poll};
use crate::{STEP_LEASE, stream};

/// The pause after a poll that failed, and while no leader is known.
const PAUSE: Duration = Duration::from_millis(50);

/// The oldest data format whose members can read the records of this worker. It is below the formats that a member writes,
/// because Helm may replace all workers before the first member, and the watches must not pause for that.
const OLDEST_FORMAT: DataFormat = DataFormat(9);

/// Takes attempts from the leader until `stop` is cancelled. Returns when the leader has received the outcome
/// of every attempt that was started.
pub async fn take_steps(
    members: &Members,
    store: &LeaderStore,
    worker: Arc<dyn Worker>,
    stop: &CancellationToken,
) {
    let attempts = TaskTracker::new();
    let mut last_refusal = None;
    while !stop.is_cancelled() {
        let (Some(leader), Ok(offer)) = (members.leader(), worker.offer()) else {
            sleep(PAUSE).await;
            continue;
        };
        let polling = poll(&leader.channel, worker.as_ref(), Some(offer));
        match stop.run_until_cancelled(polling).await {
            Some(Ok(orders)) if orders.iter().any(|order| order.format < OLDEST_FORMAT) => {
                tracing::warn!("this worker takes no steps until the members are upgraded");
                // A poll without an offer makes the leader take the orders back at once.
                let _ = poll(&leader.channel, worker.as_ref(), None).await;
                stop.run_until_cancelled(sleep(STEP_LEASE)).await;
            }
            Some(Ok(orders)) => {
                last_refusal = None;
                for order in orders {
                    store.ordered_by(&leader.channel, order.format);
                    attempts.spawn(claim(leader.channel.clone(), worker.clone(), order));
                }
            }
            Some(Err(error)) => {
                let is_lasting = matches!(error.kind(), ErrorKind::Remote { refusal: Refusal::Invalid, .. });
                if is_lasting && last_refusal.replace(error.clone()).as_ref() != Some(&error) {
                    tracing::error!(%error, "this worker gets no steps");
                }
                sleep(if is_lasting { POLL_WAIT } else { PAUSE }).await;
            }
            None => {}
        }
    }
    if let Some(leader) = members.leader() {
        // Without this last poll, the leader would notice only after a few seconds that the worker has
        // stopped.
        let _ = poll(&leader.channel, worker.as_ref(), None).await;
    }
    attempts.close();
    attempts.wait().await;
}

async fn poll(leader: &Channel, worker: &dyn Worker, offer: Option<Offer>) -> Result<Vec<Order>, PeerError> {
    let poll = Poll { offer, serial_ports: worker.serial_ports(), newest_format: DataFormat::NEWEST };
    let call =
        Call::new(protocol::POLL).body(serde_json::to_vec(&poll).unwrap_or_default()).deadline(STEP_LEASE);
    let answer = leader.call(Class::Consensus, call).await?;
    // Unreadable orders can be ignored, because the leader takes back orders that are not claimed.
    let orders = serde_json::from_slice(&answer);
    Ok(orders
        .inspect_err(|error| tracing::error!(%error, "the leader's orders cannot be read"))
        .unwrap_or_default())
}

/// Claims an attempt, and runs it as long as the leader's response to the claim stays open.
async fn claim(
    leader: Channel,
    worker: Arc<dyn Worker>,
    Order { ticket, mut assignment, predecessor, readings, .. }: Order,
) {
    assignment.predecessor = predecessor;
    assignment.readings = readings;
    let (sender, frames) = stream::open();
    let call = Call::new(format!("{}{ticket}", protocol::CLAIM))
        .body(frames)
        .deadline(STEP_LEASE)
        .max_reply_bytes(u64::MAX);
    let mut reply = match leader.open(Class::Request, call).await {
        Ok(reply) => reply,
        Err(error) => return tracing::debug!(%error, "an attempt could not be claimed"),
    };
    let run = async {
        let attempt = worker.run(&assignment, sender.on_message());
        sender.send(attempt).await;
        // At this point the outcome is only queued for sending. Keep waiting: the leader ends its response
        // once it has received the outcome.
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = run => {}
        () = async { while let Ok(Some(_)) = reply.body.chunk().await {} } => {}
    }
}
