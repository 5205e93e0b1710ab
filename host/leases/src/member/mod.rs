//! A member's side of the worker protocol.
//!
//! `roster` tracks the connected workers, `remote` presents one worker as an executor, and `answer` handles
//! the workers' requests.

mod answer;
mod remote;
mod roster;

use std::sync::Arc;

use inquisitor_journal::AttemptStore;
use inquisitor_journal::execution::Executors;
use inquisitor_peer::Tunnel;

use crate::protocol::MemberReport;

pub use answer::WorkerService;
pub use roster::ConnectedWorker;

/// The access to a cluster member that [`WorkerService`] needs in order to serve workers.
pub trait Member: Send + Sync + 'static {
    /// Returns the store that has the inputs of attempts and takes their results.
    fn store(&self) -> &dyn AttemptStore;

    /// The executors that the leader chooses from.
    fn pool(&self) -> Arc<dyn Executors>;

    /// Returns the status that this member reports to workers.
    fn report(&self) -> MemberReport;

    /// Whether the disk is too full for results.
    fn is_full(&self) -> bool;

    /// Checks whether a tenant may store `bytes` more bytes. Returns the limit that would be exceeded, if
    /// any.
    fn exceeded_limit(&self, tenant: &str, bytes: u64) -> Option<String>;

    /// Whether the API takes new connections.
    fn takes_tunnels(&self) -> bool;

    /// Serves the HTTP API on a connection that a worker has tunneled to this member.
    fn serve_tunnel(&self, tunnel: Tunnel);
}
