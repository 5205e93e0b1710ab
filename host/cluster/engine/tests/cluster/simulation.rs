//! Runs the real engine and the real notices under a paused clock, on a real conductor.

use std::path::Path;
use std::sync::Arc;

use inquisitor_engine::Engine;
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_journal::execution::{Executor, Executors as _, Offer};
use inquisitor_journal::lineage::{Succession, Takeover};
use inquisitor_journal::{Command, Journal as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Receiver;
use inquisitor_net::http::Transport;
use inquisitor_notices::{LeaderNotices, Member, MemberNotices, NamedReceiver, PagesAddress, Sender};
use inquisitor_policy::{DEFAULT_TENANT, Tenant};
use inquisitor_runtime::Runtime;
use inquisitor_values::{Digest, InquiryId, Timestamp};

use crate::bridge::Bridge;
use crate::support::{open, submit};

/// The seconds between two rounds of the notices.
pub(crate) const TICK: usize = 10;

/// Stands in for the instruments and for the calendar.
pub(crate) trait Environment: Executor + Send + Sync + 'static {
    /// Returns what the host's clock shows.
    fn calendar(&self) -> Timestamp;
}

/// Runs a scenario under a paused clock, with a conductor of its own.
pub(crate) fn simulate<T>(scenario: impl AsyncFnOnce(Arc<Bridge>) -> T) -> T {
    let folder = tempfile::tempdir().unwrap();
    let real = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let member = Arc::new(real.block_on(open(folder.path())));
    let journal = Arc::new(Bridge { real: real.handle().clone(), member, wiretap: None });
    let paused =
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    paused.block_on(scenario(journal.clone()))
}

/// Starts an engine that gives all its steps to the environment.
pub(crate) fn start_engine(
    journal: Arc<Bridge>,
    sandbox: &Runtime,
    config: ExecutorConfig,
    environment: &Arc<impl Environment>,
) -> Arc<Engine> {
    let config = ExecutorConfig { takes_steps: false, ..config };
    let executor = LocalExecutor::new(journal.clone(), sandbox.clone(), Arc::default(), config);
    let clock = environment.clone();
    let engine = Engine::simulated(journal, Arc::new(executor), move || clock.calendar());
    engine.pool().offer("environment", environment.clone(), Offer { slots: 10, busy: 0 });
    Arc::new(engine)
}

/// Returns the command that starts a watch, or that edits the watch of `predecessor`.
pub(crate) fn submission(
    id: &str,
    blob: &Digest,
    plan: Plan,
    predecessor: Option<&InquiryId>,
    now: Timestamp,
) -> Command {
    let mut command = submit(id, blob, plan);
    if let Command::Submit { at, succession, .. } = &mut command {
        *at = now;
        *succession = predecessor
            .map(|id| Succession::Takeover(Takeover { predecessor: id.clone(), changes: Vec::new() }));
    }
    command
}

/// Saves a receiver under a name, and allows the tenant to reach it.
pub(crate) async fn save_receiver(journal: &Bridge, name: &str, receiver: Receiver) {
    let mut tenant = Tenant::clone(journal.member.registry().tenant(DEFAULT_TENANT).unwrap());
    tenant.policy.capabilities.http.push(receiver.authority().unwrap());
    journal.propose(Command::UpdateTenant { tenant: Box::new(tenant), at: Timestamp::now() }).await.unwrap();
    let named = NamedReceiver::new(receiver, None);
    journal.propose(Command::save(&DEFAULT_TENANT.into(), name, &named)).await.unwrap();
}

/// The notices of one process, which is the leader and the only member.
pub(crate) struct Notices {
    of_leader: LeaderNotices,
    of_member: MemberNotices,
}

impl Notices {
    /// The environment also stands in for the receivers. The member notes in `folder` what it has told.
    pub(crate) fn new(
        journal: &Bridge,
        engine: &Engine,
        environment: &Arc<impl Environment + Transport>,
        folder: &Path,
    ) -> Self {
        let sender = || {
            let clock = environment.clone();
            Sender::new(journal.member.clone(), engine, PagesAddress::default())
                .simulated(environment.clone(), move || clock.calendar())
        };
        let member =
            Member { name: "a".to_owned(), file: folder.join("bulletins"), memory: Default::default() };
        Self { of_leader: LeaderNotices::new(sender()), of_member: MemberNotices::new(sender(), member) }
    }

    /// Sends the notices that are due.
    pub(crate) async fn step(&mut self) {
        // The notices call the conductor directly. A blocking task keeps the paused clock from running on meanwhile.
        let (_working, done) = std::sync::mpsc::channel::<()>();
        tokio::task::spawn_blocking(move || done.recv());
        self.of_leader.step().await.unwrap();
        self.of_member.step().await.unwrap();
    }
}
