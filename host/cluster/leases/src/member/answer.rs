//! Answers the requests of workers. Every request for data is checked against the leases that the worker holds at that moment.

use std::collections::HashSet;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use inquisitor_journal::InboxRows;
use inquisitor_peer::{
    Body, Credentials, Payload, PeerIdentity, Refusal, Request, Response, Tunnel, WorkerHandler,
};
use inquisitor_values::json::Json as _;
use inquisitor_values::{Digest, InquiryId};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::Member;
use super::remote::RemoteWorker;
use super::roster::{ConnectedWorker, Roster};
use crate::protocol::{self, MAX_LARGE_PUTS, POLL_WAIT, Poll, SMALL_PUT_BYTES, StepOf};
use crate::stream::BEAT;

/// Serves the workers of one member.
pub struct WorkerService {
    credentials: Credentials,
    member: Arc<dyn Member>,
    roster: Roster,
    large_puts: Semaphore,
    /// The names of the workers that were refused as too old. Each is logged once, although it keeps asking.
    outdated: Mutex<HashSet<String>>,
}

type HandlerResult = Result<Payload, Response>;

impl WorkerService {
    /// Creates the service for workers that authenticate with `credentials`.
    pub fn new(credentials: Credentials, member: Arc<dyn Member>) -> Self {
        let roster = Roster::new(member.clone());
        let large_puts = Semaphore::new(MAX_LARGE_PUTS);
        Self { credentials, member, roster, large_puts, outdated: Mutex::default() }
    }

    /// Keeps the pool of executors up to date with the workers that accept attempts. The leader runs this
    /// future. It never completes, and dropping it removes the workers from the pool.
    pub async fn lead(&self) {
        self.roster.lead().await;
    }

    /// Returns the workers that accept steps from this member, sorted by name.
    pub fn connected(&self) -> Vec<ConnectedWorker> {
        self.roster.connected()
    }

    async fn answer(&self, peer: &PeerIdentity, Request { path, body }: Request) -> HandlerResult {
        match path.as_str() {
            protocol::STATUS => return encode(&self.member.report()),
            protocol::POLL => return self.poll(peer, decode(body).await?).await,
            _ => {}
        }
        let worker = self.roster.get(peer).ok_or_else(not_leased)?;
        let leased = |is_leased: bool| if is_leased { Ok(self.member.store()) } else { Err(not_leased()) };
        match path.as_str() {
            protocol::INQUIRY => {
                let id: InquiryId = decode(body).await?;
                let store = leased(worker.holds(|lease| lease.inquiry == id))?;
                let inquiry = store.definition(&id).await.map_err(failed)?;
                inquiry.to_json().map(Payload::from).map_err(failed)
            }
            protocol::SECRETS => {
                let id: InquiryId = decode(body).await?;
                let store = leased(worker.holds(|lease| lease.inquiry == id))?;
                encode(
                    &store
                        .definition(&id)
                        .await
                        .map_err(failed)?
                        .map(|one| one.bounds.saved_secrets)
                        .unwrap_or_default(),
                )
            }
            protocol::BLOB => {
                let digest: Digest = decode(body).await?;
                let store = leased(worker.holds(|lease| lease.scope.blobs.contains(&digest)))?;
                Ok(store.blob(&digest).await.map_err(failed)?.into())
            }
            protocol::PUSHED => {
                let (id, step): StepOf = decode(body).await?;
                let store = leased(worker.holds(|lease| lease.inquiry == id && lease.step == step))?;
                let InboxRows { batches, end } = store.pushed(&id, step).await.map_err(failed)?;
                worker.note_inbox_end(&id, step, end);
                encode(
                    &batches
                        .into_iter()
                        .map(String::from_utf8)
                        .collect::<Result<Vec<_>, _>>()
                        .map_err(failed)?,
                )
            }
            protocol::PUT => {
                leased(worker.holds(|_| true))?;
                self.put(&worker, body).await
            }
            _ => claim(&worker, &path, body),
        }
    }

    async fn poll(&self, peer: &PeerIdentity, poll: Poll) -> HandlerResult {
        let format = self.member.store().format();
        let newest = poll.newest_format;
        if newest < format {
            let why = format!(
                "the cluster has data format {format}, and this worker reads up to {newest}; upgrade it"
            );
            if self.outdated.lock().insert(peer.name.to_string()) {
                tracing::warn!(worker = %peer.name, reason = why, "a worker gets no steps");
            }
            return Err(Response::refuse(Refusal::Invalid, why));
        }
        let worker = self.roster.polled(peer, poll);
        let worker = worker.ok_or_else(|| Response::refuse(Refusal::Busy, "this member does not lead"))?;
        let mut unanswered = Unanswered { roster: &self.roster, worker: Some(peer) };
        if worker.is_open() {
            // If the wait times out, the response is an empty list.
            let _ = timeout(POLL_WAIT, worker.ordered.notified()).await;
        }
        unanswered.worker = None;
        encode(&worker.take_orders())
    }

    async fn put(&self, worker: &RemoteWorker, body: Body) -> HandlerResult {
        if self.member.is_full() {
            return Err(Response::refuse(Refusal::Busy, "the leader's disk is almost full"));
        }
        let _turn = match body.length() {
            Some(..=SMALL_PUT_BYTES) => None,
            _ => self.large_puts.acquire().await.ok(),
        };
        let bytes = body.bytes().await?;
        let size = bytes.len() as u64;
        let digest = self.member.store().put_blob(bytes.into()).await.map_err(failed)?;
        worker.note_stored(digest.clone(), size);
        encode(&digest)
    }
}

/// A guard that withdraws a worker from the pool if its connection breaks during a poll.
struct Unanswered<'a> {
    roster: &'a Roster,
    worker: Option<&'a PeerIdentity>,
}

impl Drop for Unanswered<'_> {
    fn drop(&mut self) {
        self.worker.into_iter().for_each(|worker| self.roster.disconnected(worker));
    }
}

/// Accepts a worker's claim of an attempt that the leader assigned to it. The response sends one byte every
/// [`BEAT`], and ends when the attempt is over.
fn claim(worker: &RemoteWorker, path: &str, body: Body) -> HandlerResult {
    let ticket = path.strip_prefix(protocol::CLAIM).and_then(|ticket| ticket.parse().ok());
    let over = ticket.and_then(|ticket| worker.claim(ticket, body)).ok_or_else(not_leased)?;
    Ok(Payload::stream(futures::stream::unfold(over, |over| async {
        timeout(BEAT, over.cancelled()).await.err()?;
        Some((Ok(Bytes::from_static(b".")), over))
    })))
}

impl WorkerHandler for WorkerService {
    fn credentials(&self) -> &Credentials {
        &self.credentials
    }

    fn max_body_bytes(&self, path: &str) -> Option<u64> {
        protocol::max_body_bytes(path)
    }

    fn handle<'a>(&'a self, worker: &'a PeerIdentity, request: Request) -> BoxFuture<'a, Response> {
        Box::pin(async { self.answer(worker, request).await.map_or_else(|refusal| refusal, Response::ok) })
    }

    fn takes_tunnels(&self) -> bool {
        self.member.takes_tunnels()
    }

    fn serve_tunnel(&self, tunnel: Tunnel) {
        self.member.serve_tunnel(tunnel);
    }
}

async fn decode<T: DeserializeOwned>(body: Body) -> Result<T, Response> {
    serde_json::from_slice(&body.bytes().await?)
        .map_err(|error| Response::refuse(Refusal::Invalid, error.to_string()))
}

fn encode(reply: &impl Serialize) -> HandlerResult {
    serde_json::to_vec(reply).map(Payload::from).map_err(failed)
}

/// Returns a refusal that does not reveal whether the requested resource exists.
fn not_leased() -> Response {
    Response::refuse(Refusal::Invalid, "this worker holds no lease that needs it")
}

fn failed(error: impl std::fmt::Display) -> Response {
    Response::refuse(Refusal::Failed, error.to_string())
}
