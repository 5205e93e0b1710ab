//! Accepts connections from workers, and gives the workers access to this member's conductor, quotas and
//! other state.

use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_conductor::Conductor;
use inquisitor_engine::placement::Pool;
use inquisitor_executor::Storage as _;
use inquisitor_executor::Work;
use inquisitor_journal::AttemptStore;
use inquisitor_journal::execution::Executors;
use inquisitor_leases::member::{ConnectedWorker, Member, WorkerService};
use inquisitor_leases::{ListedMember, MemberReport, STATUS_EVERY};
use inquisitor_peer::{Credentials, Tunnel, WorkerHandler};
use inquisitor_values::TenantName;
use parking_lot::Mutex;
use tokio::sync::mpsc;

use crate::metrics::Metrics;
use crate::quota::Quotas;
use crate::ready::{Checked, Readiness};

/// Every worker polls this member's status at least once within this time.
const ALL_ASK_WITHIN: Duration = STATUS_EVERY.saturating_mul(2);

/// The service that accepts a member's workers. The inner value is `None` if the member accepts no workers.
pub(crate) struct Workers(Option<(Arc<WorkerService>, Arc<MemberParts>)>);

/// The parts of a member that workers use.
pub(crate) struct MemberParts {
    pub(crate) conductor: Arc<Conductor>,
    pub(crate) pool: Arc<Pool>,
    pub(crate) quotas: Arc<Quotas>,
    pub(crate) readiness: Arc<Readiness>,
    pub(crate) metrics: Arc<Metrics>,
    /// Passes the workers' connections to the accept loop of the API.
    pub(crate) tunnels: mpsc::Sender<Tunnel>,
    /// When a worker last asked for the status.
    pub(crate) asked: Mutex<Option<Instant>>,
}

impl Workers {
    /// Starts accepting workers on the Raft port. Only workers with these credentials are accepted.
    pub(crate) fn new(credentials: Option<Credentials>, parts: MemberParts) -> Self {
        Self(credentials.map(|credentials| {
            let parts = Arc::new(parts);
            let service = Arc::new(WorkerService::new(credentials, parts.clone()));
            let handler: Arc<dyn WorkerHandler> = service.clone();
            parts.conductor.serve_workers(&handler);
            (service, parts)
        }))
    }

    /// Gives steps to workers until the future is dropped.
    pub(crate) async fn lead(&self) {
        match &self.0 {
            Some((service, _)) => service.lead().await,
            None => std::future::pending().await,
        }
    }

    /// The workers that take steps from this member.
    pub(crate) fn connected(&self) -> Vec<ConnectedWorker> {
        self.0.as_ref().map(|(service, _)| service.connected()).unwrap_or_default()
    }

    /// Waits until the workers have learned that this member is stopping. Otherwise a worker might send a
    /// request into a closing tunnel, and could not retry that request.
    pub(crate) async fn until_told(&self) {
        let asked = self.0.as_ref().and_then(|(_, parts)| *parts.asked.lock());
        if asked.is_some_and(|asked| asked.elapsed() < ALL_ASK_WITHIN) {
            tokio::time::sleep(ALL_ASK_WITHIN).await;
        }
    }
}

impl Member for MemberParts {
    fn store(&self) -> &dyn AttemptStore {
        self.conductor.as_ref()
    }

    fn pool(&self) -> Arc<dyn Executors> {
        self.pool.clone()
    }

    fn report(&self) -> MemberReport {
        *self.asked.lock() = Some(Instant::now());
        let members = self.conductor.members().into_iter();
        MemberReport {
            is_ready: self.readiness.checked() == Checked::Ready,
            leads_in: self.conductor.leads_in(),
            members: members
                .map(|member| ListedMember { name: member.name, address: member.address })
                .collect(),
            plugins: self.metrics.labelled_plugins(),
        }
    }

    fn is_full(&self) -> bool {
        // Other work than that of watches is not leased to workers once it has no room.
        self.quotas.is_full(Work::Watch)
    }

    fn exceeded_limit(&self, tenant: &TenantName, bytes: u64) -> Option<String> {
        self.quotas.admit(tenant, bytes, Work::Watch).err().map(|no_room| no_room.0)
    }

    fn takes_tunnels(&self) -> bool {
        !self.tunnels.is_closed()
    }

    fn serve_tunnel(&self, tunnel: Tunnel) {
        // If the queue is full or closed, the tunnel is dropped, which closes it.
        let _ = self.tunnels.try_send(tunnel);
    }
}
