//! A worker's connections to the members' API. Each connection is a tunnel through the Raft port, and carries
//! one HTTP/1.1 request at a time. A slow client therefore blocks no other client, and the member applies its
//! usual limits to each connection.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Body;
use axum::extract::Request;
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use inquisitor_leases::worker::Reached;
use inquisitor_peer::Address;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

/// The longest time for which an idle tunnel is reused. After that, the member may be about to close it.
const MAX_IDLE: Duration = Duration::from_secs(8);
/// The maximum number of tunnels that are opened concurrently. A member aborts handshakes if too many are in
/// progress.
const MAX_OPENING: usize = 8;

/// Idle tunnels by member, the newest last.
type Idle = HashMap<Address, Vec<(SendRequest<Body>, Instant)>>;

pub(super) struct Tunnels {
    idle: Arc<Mutex<Idle>>,
    opening: Semaphore,
}

/// Why a member gave no answer.
pub(super) enum SendError {
    /// The request never reached the member. The fields are the request, which the caller can send again, and
    /// the reason for the failure.
    Unsent(Box<Request>, String),
    /// The member may have acted on the request.
    Unanswered(String),
}

impl Default for Tunnels {
    fn default() -> Self {
        Self { idle: Arc::default(), opening: Semaphore::new(MAX_OPENING) }
    }
}

impl Tunnels {
    /// Sends a request through an idle tunnel, or else through a new one.
    pub(super) async fn send(
        &self,
        member: &Reached,
        mut request: Request,
    ) -> Result<http::Response<Incoming>, SendError> {
        loop {
            let (mut tunnel, is_new) = match self.tunnel(member).await {
                Ok(found) => found,
                Err(why) => return Err(SendError::Unsent(Box::new(request), why)),
            };
            let mut failure = match tunnel.try_send_request(request).await {
                Ok(response) => {
                    self.keep_when_done(member.address.clone(), tunnel);
                    return Ok(response);
                }
                Err(failure) => failure,
            };
            let unsent = failure.take_message();
            let why = format!("{}: {}", member.address, failure.into_error());
            request = match unsent {
                Some(request) if !is_new => request,
                Some(request) => return Err(SendError::Unsent(Box::new(request), why)),
                None => return Err(SendError::Unanswered(why)),
            };
        }
    }

    /// Returns an idle or newly opened tunnel to the member, and whether the tunnel is new.
    async fn tunnel(&self, member: &Reached) -> Result<(SendRequest<Body>, bool), String> {
        if let Some(idle) = self.take_idle(&member.address) {
            return Ok((idle, false));
        }
        let open = async {
            let _turn = self.opening.acquire().await;
            // Another request may have finished during the wait and left its tunnel idle.
            if let Some(idle) = self.take_idle(&member.address) {
                return Ok((idle, false));
            }
            let stream = member.channel.tunnel().await.map_err(|error| error.to_string())?;
            let (sender, connection) =
                http1::handshake(TokioIo::new(stream)).await.map_err(|error| error.to_string())?;
            tokio::spawn(member.gone.clone().run_until_cancelled_owned(connection));
            Ok((sender, true))
        };
        member
            .gone
            .run_until_cancelled(open)
            .await
            .unwrap_or_else(|| Err(format!("{} has stopped answering", member.address)))
    }

    fn take_idle(&self, member: &Address) -> Option<SendRequest<Body>> {
        let mut idle = self.idle.lock();
        let tunnels = idle.get_mut(member)?;
        tunnels.drain(..tunnels.partition_point(|(_, since)| since.elapsed() > MAX_IDLE));
        tunnels.pop().map(|(tunnel, _)| tunnel)
    }

    /// Returns the tunnel to the idle pool once the response has been read completely.
    fn keep_when_done(&self, member: Address, mut tunnel: SendRequest<Body>) {
        let idle = self.idle.clone();
        tokio::spawn(async move {
            if tunnel.ready().await.is_ok() {
                idle.lock().entry(member).or_default().push((tunnel, Instant::now()));
            }
        });
    }
}
