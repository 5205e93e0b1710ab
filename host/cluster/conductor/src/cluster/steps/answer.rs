//! Runs an attempt on this member at the leader's request.

use std::sync::Arc;

use inquisitor_journal::Answer;
use inquisitor_journal::execution::{Lost, OnMessage, Worker};
use inquisitor_leases::{STEP_LEASE, stream};
use inquisitor_peer::{Payload, Refusal, Response};
use inquisitor_values::InquiryId;
use tokio::time::Instant;

use crate::cluster::network::wire::{OfferReply, StepOrder};
use crate::cluster::node::{Node, Running};
use crate::state::read;

/// Tells the leader how many attempts this member accepts.
pub(crate) fn offer(node: &Node, running: &Running, from: u64) -> OfferReply {
    if running.raft.server_metrics().borrow().current_leader != Some(from) {
        return Err("it knows of another leader, or of none".to_owned());
    }
    worker(node)?.offer().map_err(|declined| declined.to_string())
}

/// Returns the worker that runs this member's attempts, or why there is none.
fn worker(node: &Node) -> Result<Arc<dyn Worker>, String> {
    // The members of an old cluster might not be able to read the records.
    if !node.has_writable_format() {
        return Err("it waits until all members are upgraded and running".to_owned());
    }
    node.worker.worker()
}

/// Returns the names of this member's serial ports, or `None` if no [`Worker`] has been set to run its steps.
pub(crate) fn serial_ports(node: &Node) -> Option<Vec<String>> {
    node.worker.worker().ok().map(|worker| worker.serial_ports())
}

/// Begins an attempt that the member `from` leased to this member. The response body stays open for as long
/// as the attempt runs.
pub(crate) fn begin(
    node: &Arc<Node>,
    running: &Running,
    from: u64,
    order: StepOrder,
) -> Result<Payload, Response> {
    let refuse = |why: String| Err(Response::refuse(Refusal::Busy, why));
    let term = order.assignment.token.term;
    if !is_led(running, from, term) {
        return refuse(format!(
            "only the leader leases steps, and this member knows of another than the one of term {term}"
        ));
    }
    let worker = match worker(node) {
        Ok(worker) => worker,
        Err(why) => return refuse(why),
    };
    let (sender, frames) = stream::open();
    let attempt = attempt(node.clone(), worker, from, order, sender.on_message());
    tokio::spawn(sender.send(attempt));
    Ok(frames)
}

/// Runs the attempt until it ends, or until the member that leased it loses its leadership.
async fn attempt(
    node: Arc<Node>,
    worker: Arc<dyn Worker>,
    from: u64,
    StepOrder { mut assignment, applied, predecessor, readings }: StepOrder,
    on_message: OnMessage,
) -> Result<Answer, Lost> {
    assignment.predecessor = predecessor;
    if let Some(json) = readings {
        assignment.readings = serde_json::from_str(&json).map_err(|error| Lost::new(error.to_string()))?;
    }
    let term = assignment.token.term;
    let run = async {
        until_known(&node, &assignment.inquiry, applied).await?;
        worker.run(&assignment, on_message).await
    };
    tokio::select! {
        done = run => done,
        () = no_longer_led(&node, from, term) => {
            Err(Lost::new(format!("the leader that leased the step in term {term} leads no more")))
        }
    }
}

/// Waits until the inquiry exists in this member's state. The state need not be fully up to date, because the
/// parts of an inquiry that an attempt needs never change.
async fn until_known(node: &Node, inquiry: &InquiryId, applied: Option<u64>) -> Result<(), Lost> {
    let is_known = async || {
        let state = node.state.clone();
        let inquiry = inquiry.to_owned();
        let read = crate::storage::blocking::blocking(move || read::has_inquiry(&state, &inquiry)).await;
        read.map_err(|error| Lost::new(error.to_string()))
    };
    if is_known().await? {
        return Ok(());
    }
    if let Some(running) = node.running() {
        running.applied_by(&node.published, applied, Instant::now() + STEP_LEASE).await;
    }
    match is_known().await? {
        true => Ok(()),
        false => Err(Lost::new("it lags behind: the inquiry is not applied there yet")),
    }
}

/// Returns whether this member follows `leader` in `term`.
fn is_led(running: &Running, leader: u64, term: u64) -> bool {
    let metrics = running.raft.server_metrics();
    let metrics = metrics.borrow();
    metrics.current_leader == Some(leader) && metrics.vote.leader_id().get_term() == term
}

async fn no_longer_led(node: &Node, leader: u64, term: u64) {
    let Some(running) = node.running() else { return };
    let mut metrics = running.raft.server_metrics();
    // An error means that Raft has stopped, and so has this member.
    let _ = metrics
        .wait_for(|metrics| {
            metrics.current_leader != Some(leader) || metrics.vote.leader_id().get_term() != term
        })
        .await;
}
