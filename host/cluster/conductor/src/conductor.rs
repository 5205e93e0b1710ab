//! The conductor: opens the stores, starts Raft, and answers the engine.

mod checking;
mod cluster;
mod disk;
mod format;
mod lineages;
mod members;
mod proposing;
mod queries;
mod saved;
mod secrets_key;
mod signing;
mod start;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_journal::present_values::{ValuesRequest, WatchValues};
use inquisitor_journal::{
    Applied, AttemptStore, Checkpoint, Command, Inquiry, Journal, JournalError, Outline, Present,
    PresentSource,
};
use inquisitor_values::{DataFormat, Digest, InquiryId, TenantName, Timestamp};
use parking_lot::Mutex;

pub use checking::StorageReport;
pub use format::directory_format;
pub use members::{MemberStatus, Staleness};
pub use queries::{RaftStatus, StoreSizes};

use crate::state::rows::View;
use async_trait::async_trait;
use futures::FutureExt as _;
use inquisitor_journal::execution::{Executors, Worker};
use inquisitor_journal::log::{Copies, Position};
use inquisitor_journal::saved::{FailedCleanup, LeftSession, Saved, SavedKind};
use inquisitor_journal::sites::{Site, SiteStatus};
use inquisitor_journal::{Reception, Refusal, SessionMember};
use inquisitor_ledger::Signer;
use inquisitor_peer::WorkerHandler;
use inquisitor_values::WatchId;
use openraft::ServerState;
use tokio::time::timeout;

use self::checking::Checks;
use self::disk::Opened;
use self::start::{Parts, initialize};
use crate::backup::Backup;
use crate::cluster::config::ConductorConfig;
use crate::cluster::identity::{Identity, Layout};
use crate::cluster::node::Node;
use crate::cluster::steps;
use crate::command::facts::number;
use crate::error::{ConductorError, Result, chain};
use crate::log::Shared;
use crate::raft::Member;
use crate::state::cursors::own_inbox;
use crate::state::store::StateStore;
use crate::state::sweep::{self, Swept};
use crate::state::usage::{Meter, Usage};
use crate::state::{list, read};
use crate::storage::blocking::blocking;
use crate::storage::key_file::own_signer;
use inquisitor_journal::{InboxEnd, InboxRows};

/// The time that opening waits for a single member to become the leader and apply its log. At most a few
/// thousand batches are reapplied, so only damaged data or a hanging disk can take longer.
const OPEN_TIMEOUT: Duration = Duration::from_secs(60);

/// The time that shutdown waits for accepted commands to be answered.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a sweep of unused blobs waits for this member to apply its log.
const APPLY_TIMEOUT: Duration = Duration::from_secs(10);

/// A member of the cluster. It also implements the journal for the engine that runs in the same process.
///
/// Dropping a `Conductor` stops the member at once, as a crash would. [`Conductor::shutdown`] stops it
/// cleanly.
pub struct Conductor {
    node: Arc<Node>,
    log: Arc<Shared>,
    files: Layout,
    /// The background tasks of a cluster member, or `None` for a single member.
    cluster: Option<cluster::Tasks>,
    meter: Arc<Mutex<Meter>>,
    signer: Arc<Signer>,
    checks: Checks,
}

impl Conductor {
    /// Opens an existing data directory. Unlike [`Self::open`], this neither creates a directory nor upgrades
    /// one from data format 1.
    ///
    /// # Errors
    /// As for [`Self::open`], and if there is no such directory.
    pub async fn open_existing(config: ConductorConfig) -> Result<Self> {
        Layout::existing(&config.data_dir)?;
        Self::open(config).await
    }

    /// Opens a data directory, or creates it. For a single member, this returns once the member leads and has
    /// applied every acknowledged command. For a cluster member, it returns at once, and the member finds its
    /// peers in the background. [`Conductor::obstacles`] reports the progress.
    ///
    /// # Errors
    /// If another process holds the directory, or the directory is not a data directory, has a newer format
    /// or has unusable files. Also if the list of members is wrong, or the member cannot listen on its
    /// address.
    pub fn open(config: ConductorConfig) -> BoxFuture<'static, Result<Self>> {
        Box::pin(async move {
            let raft_config = Arc::new(config.raft(&config.node_name)?);
            let name = config.cluster.as_ref().map(|cluster| config.member_name(cluster)).transpose()?;
            let node_name = name.as_ref().map_or(config.node_name, ToString::to_string);
            let has_peers = config.cluster.as_ref().is_some_and(|cluster| cluster.peers.iter().count() > 1);
            let has_key_file = config.signer.is_none();
            let (opened, signer) = blocking(move || {
                if config.is_restart && !has_peers {
                    disk::check_present(&config.data_dir)?;
                }
                let opened = disk::open(&config.data_dir, &node_name, config.vault, has_peers)?;
                let signer = config.signer.map_or_else(|| own_signer(&config.data_dir).map(Arc::new), Ok)?;
                Ok((opened, signer))
            })
            .await?;
            let Opened { log_store, state, machine, identity, blobs, files, repairs } = opened;
            let checks = Checks::new(has_key_file, repairs);
            let log = log_store.shared();
            let is_new = log_store.is_new();
            let published = machine.published();
            let parts = Parts { config: raft_config, log_store, machine, snapshots: files.snapshots.clone() };
            match (config.cluster, name) {
                (Some(cluster), Some(name)) => {
                    let links = cluster::links(cluster, name, &identity, &state).await?;
                    let listener = cluster::listen(links.config.listen)?;
                    let node = Arc::new(Node::new(identity, state, blobs, published, Some(links.clone())));
                    let tasks =
                        cluster::start(node.clone(), links, listener, parts, files.clone(), is_new).await?;
                    Ok(Self { node, log, files, cluster: Some(tasks), meter: Arc::default(), signer, checks })
                }
                _ => {
                    let node = Arc::new(Node::new(identity, state, blobs, published, None));
                    parts.start(&node).await?;
                    let conductor =
                        Self { node, log, files, cluster: None, meter: Arc::default(), signer, checks };
                    if let Err(error) = lead(&conductor.node).await {
                        // Releases the directory before the error is returned.
                        conductor.shutdown().await;
                        return Err(error);
                    }
                    Ok(conductor)
                }
            }
        })
    }

    /// The identity of this member.
    pub fn identity(&self) -> Identity {
        self.node.identity().clone()
    }

    /// The address on which this member listens for others; `None` for a single member.
    pub fn peer_address(&self) -> Option<SocketAddr> {
        self.cluster.as_ref().map(cluster::Tasks::address)
    }

    /// Stops the member cleanly. Waits for the answers to proposed commands, and transfers leadership if this
    /// member leads other members. Then stops Raft and closes the files, so that the directory can be opened
    /// again.
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            if let Some(running) = self.node.running() {
                // Use a timeout, because without a majority the commands get no answer until Raft stops.
                if timeout(STOP_TIMEOUT, running.proposer.stop()).await.is_err() {
                    tracing::warn!("commands that wait for a majority are broken off");
                }
                if self.cluster.is_some() {
                    cluster::take_leave(&self.node, running).await;
                }
                if let Err(error) = running.raft.shutdown().await {
                    tracing::error!(%error, "consensus did not stop as it should");
                }
            }
            if let Some(tasks) = &self.cluster {
                tasks.stop().await;
            }
            let state = self.node.state.clone();
            let log = self.log.clone();
            let closed = blocking(move || {
                // Close both files, even if closing the first fails.
                let state = state.close();
                let log = log.close();
                state.and(log)
            });
            if let Err(error) = closed.await {
                // A warning is enough. No acknowledged command is lost, because the log was already durable.
                tracing::warn!(
                    error = chain(&error),
                    "the data files were not closed cleanly; they are checked at the next start"
                );
            }
        })
    }

    /// Deletes this member's unused blobs. A blob is unused if the state does not refer to it, and it was
    /// neither stored nor referred to within `older_than`. That age must be at least
    /// [`crate::MIN_SWEEP_AGE`].
    ///
    /// # Errors
    /// If the age is too small, this member hears from no leader or has not applied all of its log, a backup
    /// is being made, or something cannot be read or removed.
    pub fn sweep_blobs(&self, older_than: Duration) -> BoxFuture<'_, Result<Swept>> {
        Box::pin(async move {
            let running = self.node.joined()?;
            let Ok(_sweeping) = self.node.sweeping.clone().try_write_owned() else {
                return Err(ConductorError::Sweep(
                    "a backup is being made, which needs all of them; try again later".into(),
                ));
            };
            if !self.has_leader(running) {
                return Err(ConductorError::Sweep(
                    "this member hears no leader, and may lack commands that name some; try again later"
                        .into(),
                ));
            }
            let logged = running.metrics().last_log_index;
            // Wait only for the entries that were logged before this call, because a busy member always has
            // newer ones that are not applied yet. If the wait times out, the sweep refuses to run.
            let mut applied = self.node.published.applied.subscribe();
            let _ = timeout(APPLY_TIMEOUT, applied.wait_for(|applied| *applied >= logged).map(drop)).await;
            let blobs = self.node.blobs.clone();
            self.read(move |store| sweep::sweep(store, &blobs, older_than, logged)).await
        })
    }

    /// Returns the storage usage of each tenant, omitting tenants that store nothing. The sizes of ended
    /// inquiries are cached, so only the first call reads everything.
    ///
    /// # Errors
    /// When the state or a blob's size cannot be read.
    pub async fn usage(&self) -> Result<BTreeMap<TenantName, Usage>> {
        let meter = self.meter.clone();
        let blobs = self.node.blobs.clone();
        self.read(move |store| meter.lock().measure(store, &blobs)).await
    }

    /// Begins a backup of everything that was committed before this call, with all blobs that the state
    /// refers to. It first copies the state inside the data directory, and fetches missing blobs from other
    /// members. This member sweeps no blobs until the returned value is dropped. `at` is the backup's
    /// creation time.
    ///
    /// # Errors
    /// If no leader and majority answered, nothing was ever committed, or a member that may have a missing blob
    /// does not answer. A blob that no member has is left out, and the backup's manifest names it.
    pub fn backup(&self, at: Timestamp) -> BoxFuture<'_, Result<Backup>> {
        Box::pin(async move {
            self.node.linearize().await?;
            Backup::of_member(&self.node, &self.files.snapshots, at).await
        })
    }

    /// Sets the worker that runs the attempts which the leader leases to this member. Before that, and after the worker is
    /// dropped, this member takes no attempts.
    pub fn run_steps_with(&self, worker: &Arc<dyn Worker>) {
        self.node.worker.set(worker);
    }

    /// Sets the handler for workers that connect to the Raft port. Workers are served until the handler is
    /// dropped. Only the first call has an effect.
    pub fn serve_workers(&self, handler: &Arc<dyn WorkerHandler>) {
        self.node.worker_handler.get_or_init(|| Arc::downgrade(handler));
    }

    /// Sets the source of present findings while this member leads. Only the first call has an effect.
    pub fn serve_present_findings(&self, source: &Arc<dyn PresentSource>) {
        self.node.present_source.get_or_init(|| Arc::downgrade(source));
    }

    /// Returns the present finding of a running inquiry, which the leader computes on request. Returns `None` if the
    /// leader does not answer in time, or does not drive the inquiry.
    pub fn present_finding<'a>(&'a self, id: &'a InquiryId) -> BoxFuture<'a, Option<Present>> {
        Box::pin(crate::cluster::present::ask(&self.node, id))
    }

    /// Returns the present values of watches from the leader's table. Returns `None` if no leader answers.
    pub fn present_values(&self, request: ValuesRequest) -> BoxFuture<'_, Option<Vec<WatchValues>>> {
        Box::pin(crate::cluster::present::ask_values(&self.node, request))
    }

    /// Keeps `pool` up to date with the other voters that accept attempts. The leader runs this. The future
    /// never completes, and dropping it removes those voters from the pool. It does nothing for a single
    /// member.
    pub fn follow_executors<'a>(&'a self, pool: &'a dyn Executors) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            steps::ask::follow(&self.node, pool).await;
        })
    }

    /// Waits until this member fails, and returns the reason: a file could not be written or is damaged, or
    /// the member must rejoin the cluster. The member does nothing after that. Reopening the conductor lets
    /// the member continue, provided that its disk is usable.
    pub fn failed(&self) -> BoxFuture<'_, String> {
        Box::pin(async move {
            tokio::select! {
                reason = async { self.node.started().await.failed().await } => reason,
                // A backup or a sweep may hit an error in the state's file long before Raft does.
                reason = self.node.state.file().failed() => reason,
                reason = self.log.store.failed() => reason,
                () = self.node.must_rejoin.wait() => {
                    "it was removed from the cluster, so it clears its log and state and joins as a new disk".to_owned()
                }
            }
        })
    }

    /// Makes a snapshot now. With the next command, the log is purged up to the previous snapshot.
    ///
    /// # Errors
    /// If Raft has stopped or has not started.
    pub async fn snapshot(&self) -> Result<()> {
        let asked = self.node.joined()?.raft.trigger().snapshot().await;
        asked.map_err(|error| ConductorError::Consensus(error.to_string()))
    }

    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&StateStore) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let store = self.node.state.clone();
        blocking(move || read(&store)).await
    }
}

/// Waits until a single member is the leader and has applied its whole log. On a new disk, first initializes
/// the one-member cluster.
async fn lead(node: &Node) -> Result<()> {
    let failed =
        |what: &str, error: &dyn std::fmt::Display| ConductorError::Consensus(format!("{what}: {error}"));
    let Some(running) = node.running() else { return Err(ConductorError::Closed) };
    let raft = &running.raft;
    let id = running.id;
    let initialized = raft
        .is_initialized()
        .await
        .map_err(|error| failed("cannot see whether the cluster has begun", &error))?;
    let (state, others) = raft
        .with_raft_state(move |state| {
            let membership = state.membership_state.effective().membership().clone();
            let voters: BTreeSet<u64> = membership.voter_ids().collect();
            let alone = voters.is_empty() || voters == BTreeSet::from([id]);
            let names: Vec<String> = membership.nodes().map(|(_, member)| member.name.clone()).collect();
            (state.server_state, if alone { Vec::new() } else { names })
        })
        .await
        .map_err(|error| failed("cannot see whether the cluster has begun", &error))?;
    if !others.is_empty() {
        return Err(ConductorError::Cluster(format!(
            "the data directory belongs to a member of a cluster of {}; start it with the list of the members",
            others.join(", ")
        )));
    }
    if initialized {
        // A member that was the leader when it stopped leads again at once. Otherwise trigger an election
        // now, because the only voter need not wait for another leader.
        if state != ServerState::Leader {
            raft.trigger().elect().await.map_err(|error| failed("cannot stand for election", &error))?;
        }
    } else {
        let member = Member { name: node.identity().name.clone(), address: String::new() };
        initialize(raft, BTreeMap::from([(id, member)])).await?;
    }
    raft.wait(Some(OPEN_TIMEOUT))
        .state(ServerState::Leader, "to lead")
        .await
        .map_err(|error| failed("this member does not come to lead", &error))?;
    // Wait until the first entry of the leader's term and all committed entries are applied.
    raft.ensure_linearizable()
        .await
        .map_err(|error| failed("this member leads and cannot commit", &error))?;
    if node.published.cluster.borrow().is_none() {
        crate::cluster::duties::found(node, running)
            .await
            .map_err(|error| failed("this member leads and cannot commit", &error))?;
    }
    Ok(())
}

#[async_trait]
impl AttemptStore for Conductor {
    fn format(&self) -> DataFormat {
        self.node.format()
    }

    async fn inquiry(&self, id: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        Ok(self.inquiry_into(id, |inquiry| inquiry).await?)
    }

    async fn definition(&self, inquiry: &InquiryId) -> Result<Option<Inquiry>, JournalError> {
        let inquiry = inquiry.to_owned();
        Ok(self.read(move |store| read::definition(store, &inquiry)).await?)
    }

    fn left_sessions(&self, tenant: &TenantName, broker: &str) -> Result<Vec<String>, JournalError> {
        let all = self.all_saved::<LeftSession>(Some(tenant))?;
        Ok(all.into_iter().filter(|left| left.value.broker == broker).map(|left| left.name).collect())
    }

    async fn outline(&self, id: &InquiryId) -> Result<Option<Outline>, JournalError> {
        Ok(self.read_few(|store| read::outline(store, id))?)
    }

    async fn put_blob(&self, bytes: Vec<u8>) -> Result<Digest, JournalError> {
        Ok(Digest::from_hex(self.node.put_blob(bytes).await?.to_string()))
    }

    async fn blob(&self, digest: &Digest) -> Result<Vec<u8>, JournalError> {
        self.node.blob(digest).await
    }

    async fn pushed(&self, inquiry: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        // A follower may not have applied the block of the step's last round yet, and would read its rows again.
        if !self.is_alone() {
            self.linearize().await?;
        }
        let inquiry = inquiry.to_owned();
        let step = number("step", step)?;
        let (batches, end) = self.read(move |store| read::unread_rows(store, &inquiry, step)).await?;
        Ok(InboxRows { batches, end: Some(InboxEnd::Pushes(end)) })
    }

    async fn receive(
        &self,
        inquiry: &InquiryId,
        step: usize,
        rows: String,
    ) -> Result<Reception, JournalError> {
        match self.commit_sealed(Command::Receive { inquiry: inquiry.clone(), step, rows }).await? {
            Applied::Refused(Refusal::RowsUnread { .. }) => Ok(Reception::Full),
            Applied::Refused(Refusal::Ended | Refusal::NoSuchInquiry { .. }) => Ok(Reception::Ended),
            Applied::Refused(refusal) => Err(JournalError::Unavailable(refusal.to_string())),
            _ => Ok(Reception::Stored),
        }
    }

    fn session_member(&self, tenant: &TenantName, name: &str) -> Result<Option<SessionMember>, JournalError> {
        Ok(self.saved(tenant, name)?)
    }

    fn session_members(&self, tenant: &TenantName) -> Result<Vec<(String, SessionMember)>, JournalError> {
        Ok(self.all_saved(Some(tenant))?.into_iter().map(|saved| (saved.name, saved.value)).collect())
    }

    async fn save_session_member(
        &self,
        tenant: &TenantName,
        name: &str,
        member: Option<&SessionMember>,
    ) -> Result<(), JournalError> {
        let command = match member {
            Some(member) => Command::save(tenant, name, member),
            None => Command::discard(SavedKind::SessionMember, tenant, name),
        };
        match self.commit_command(command).await? {
            Applied::Refused(refusal) => Err(JournalError::Unavailable(refusal.to_string())),
            _ => Ok(()),
        }
    }

    async fn received(&self, inquiry: &InquiryId, step: usize) -> Result<InboxRows, JournalError> {
        // Only the leader listens, and it has applied its own additions.
        let step = number("step", step)?;
        let inbox = own_inbox(inquiry, step);
        if !self.read_few(|store| read::has_unread_rows(store, &inbox, step))? {
            return Ok(InboxRows::default());
        }
        let (batches, end) = self.read(move |store| read::unread_rows(store, &inbox, step)).await?;
        Ok(InboxRows { batches, end: Some(InboxEnd::Messages(end)) })
    }
}

#[async_trait]
impl Journal for Conductor {
    async fn propose(&self, command: Command) -> Result<Applied, JournalError> {
        self.commit_command(command).await
    }

    async fn unfinished(&self) -> Result<Vec<InquiryId>, JournalError> {
        Ok(self.read(list::unfinished).await?)
    }

    async fn checkpoint(&self) -> Result<Checkpoint, JournalError> {
        let checkpoint = self.read_few(read::checkpoint)?;
        Ok(Checkpoint { size: checkpoint.size, root: checkpoint.root.to_string() })
    }

    fn has_one_tenant(&self) -> bool {
        self.registry().tenants().len() == 1
    }

    fn verifier_key(&self) -> Option<String> {
        self.signer().verifier_keys().next().map(ToString::to_string)
    }

    fn failed_cleanups(&self, tenant: &TenantName) -> Result<Vec<Saved<FailedCleanup>>, JournalError> {
        Ok(self.all_saved(Some(tenant))?)
    }

    fn settled_until(&self, watch: &WatchId, site: &str, now: Timestamp) -> Result<Timestamp, JournalError> {
        let status = self.saved::<SiteStatus>(&watch.tenant, site)?;
        let complete = status.map(|status| status.complete_of(&watch.id));
        Ok(self.saved::<Site>(&watch.tenant, site)?.map_or(now, |site| site.settled_until(complete, now)))
    }

    fn copies(&self, inquiry: &InquiryId, from: Position) -> Result<Copies, JournalError> {
        Ok(self.read_few(|store| crate::state::log::copies(&View::new(store)?, inquiry, from))?)
    }

    async fn await_copies(&self, inquiry: &InquiryId, from: Position) -> Result<Copies, JournalError> {
        let signal = self.node.published.copies.of(inquiry);
        loop {
            // This comes before the look, so that no block slips in between.
            let copied = signal.notified();
            let copies = self.copies(inquiry, from)?;
            if !copies.blocks.is_empty() {
                return Ok(copies);
            }
            copied.await;
        }
    }

    async fn behind(&self, inquiry: &InquiryId) -> Result<Vec<usize>, JournalError> {
        let inquiry = inquiry.to_owned();
        Ok(self.read(move |store| read::behind(store, &inquiry)).await?)
    }

    async fn steps_with_rows(&self, inquiry: &InquiryId) -> Result<BTreeSet<usize>, JournalError> {
        let inquiry = inquiry.to_owned();
        Ok(self.read(move |store| read::steps_with_rows(store, &inquiry)).await?)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::raft::Batch;
    use crate::storage::format::LOG_ENTRY;

    #[tokio::test]
    async fn a_member_that_meets_a_newer_format_stops_and_says_so() {
        let dir = tempfile::tempdir().unwrap();
        let conductor = Conductor::open(ConductorConfig::new(dir.path().join("data"), "a")).await.unwrap();
        assert_eq!(conductor.obstacles(), Vec::<String>::new());
        let raft = &conductor.node.running().unwrap().raft;
        let format = LOG_ENTRY.number(DataFormat::NEWEST) + 1;
        let newer = Batch { format, changes: vec![Bytes::from_static(b"?")] };
        raft.client_write(newer).await.unwrap_err();
        let mut metrics = raft.metrics();
        metrics.wait_for(|metrics| metrics.running_state.is_err()).await.unwrap();
        let status = conductor.status().await.unwrap();
        assert_eq!((status.role.as_str(), status.has_leader), ("shutdown", false));
        let text = status.obstacles.join(" ");
        let newer = format!("has format {format}");
        assert!(text.contains("this member has stopped") && text.contains(&newer), "{text}");
        conductor.shutdown().await;
    }

    #[tokio::test]
    async fn an_io_error_of_the_state_stops_a_member_also_if_consensus_did_not_meet_it() {
        let dir = tempfile::tempdir().unwrap();
        let conductor = Conductor::open(ConductorConfig::new(dir.path().join("data"), "a")).await.unwrap();
        conductor.node.state.file().error()(std::io::Error::other("no space"));
        let reason = tokio::time::timeout(Duration::from_secs(30), conductor.failed()).await.unwrap();
        assert!(reason.contains("no space"), "{reason}");
        conductor.shutdown().await;
    }
}
