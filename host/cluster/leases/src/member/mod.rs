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
use inquisitor_values::TenantName;

use crate::protocol::MemberReport;

pub use answer::WorkerService;
pub use roster::ConnectedWorker;

/// The access to a cluster member that [`WorkerService`] needs in order to serve workers.
pub trait Member: Send + Sync + 'static {
    /// Returns the store from which attempts read their inputs, and to which they write their results.
    fn store(&self) -> &dyn AttemptStore;

    /// The executors that the leader chooses from.
    fn pool(&self) -> Arc<dyn Executors>;

    /// Returns the status that this member reports to workers.
    fn report(&self) -> MemberReport;

    /// Whether the disk is too full to store the results of attempts.
    fn is_full(&self) -> bool;

    /// Checks whether a tenant may store `bytes` more bytes. Returns the limit that would be exceeded, if
    /// any.
    fn exceeded_limit(&self, tenant: &TenantName, bytes: u64) -> Option<String>;

    /// Whether this member's HTTP API accepts new connections that workers tunnel to it.
    fn takes_tunnels(&self) -> bool;

    /// Serves the HTTP API on a connection that a worker has tunneled to this member.
    fn serve_tunnel(&self, tunnel: Tunnel);
}
