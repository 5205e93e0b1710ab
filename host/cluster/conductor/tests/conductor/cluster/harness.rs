//! A test harness that runs clusters in one process.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::{
    ClusterConfig, Conductor, ConductorConfig, ConductorError, Credentials, RaftStatus,
};
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _, JournalError};
use inquisitor_ledger::verify_export;
use inquisitor_values::{DataFormat, InquiryId};
use tempfile::TempDir;

use super::net::Net;
use crate::support::*;

const SECRET: &[u8] = b"a secret of the tests, drawn by nobody";
pub(crate) const THREE: [&str; 3] = ["a", "b", "c"];

/// The election timeout of test clusters, which is twice the default. A follower must store entries within
/// one heartbeat, and storing takes longer on a busy machine.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Awaits a future that must complete, with a timeout that is generous enough for a busy machine.
pub(crate) async fn soon<T>(what: &str, future: impl Future<Output = T>) -> T {
    let bound = Duration::from_secs(180);
    tokio::time::timeout(bound, future).await.unwrap_or_else(|_| panic!("not within {bound:?}: {what}"))
}

/// Polls until `holds` returns true.
pub(crate) async fn until<F: Future<Output = bool>>(what: &str, mut holds: impl FnMut() -> F) {
    soon(what, async {
        let mut pause = tokio::time::interval(Duration::from_millis(20));
        while !holds().await {
            pause.tick().await;
        }
    })
    .await;
}

/// Commits a command with retries, as a client of a cluster must. Any election may cause `Unavailable`, which
/// leaves the outcome unknown. So the client sends the command again, and may learn that the first attempt
/// succeeded.
pub(crate) async fn accepted(member: &Conductor, command: Command) {
    until("a command is committed", async || match member.propose(command.clone()).await {
        Ok(Applied::Done | Applied::AlreadyDone) => true,
        Err(JournalError::Unavailable(_)) => false,
        other => panic!("{other:?}: {command:?}"),
    })
    .await;
}

/// Members, their disks and the network between them.
pub(crate) struct Cluster {
    pub(crate) net: Net,
    disks: BTreeMap<String, TempDir>,
    pub(crate) members: BTreeMap<String, Arc<Conductor>>,
    /// The names in the peer list that members are started with.
    pub(crate) list: Vec<String>,
    pub(crate) grace: Duration,
    election_timeout: Duration,
    pub(crate) snapshot_every: u64,
    pub(crate) rejoins: bool,
    /// For each member that simulates an older release, the newest data format that it reads.
    pub(crate) newest_formats: BTreeMap<String, DataFormat>,
}

impl Cluster {
    /// Creates a cluster with no running members. Once started, members wait for all listed members before
    /// they form the cluster.
    pub(crate) fn new(list: &[&str]) -> Self {
        Self {
            net: Net::default(),
            disks: BTreeMap::new(),
            members: BTreeMap::new(),
            list: list.iter().map(|name| (*name).to_owned()).collect(),
            grace: Duration::from_secs(3600),
            election_timeout: ELECTION_TIMEOUT,
            snapshot_every: 10_000,
            rejoins: false,
            newest_formats: BTreeMap::new(),
        }
    }

    /// A cluster of three that has formed.
    pub(crate) async fn three() -> Self {
        Self::three_with_snapshots(10_000).await
    }

    /// Configures the members to make a snapshot after every `every` log entries.
    pub(crate) fn with_snapshots(self, every: u64) -> Self {
        Self { snapshot_every: every, ..self }
    }

    /// Like [`Self::three`], with a snapshot after this many log entries.
    pub(crate) async fn three_with_snapshots(every: u64) -> Self {
        Self::new(&THREE).with_snapshots(every).started().await
    }

    /// Starts a cluster with a doubled election timeout, for tests that would fail if an unplanned election
    /// changed the leader. With an even longer timeout, a handover or an election would take longer than the
    /// five seconds that members wait for a leader.
    pub(crate) async fn steady(list: &[&str]) -> Self {
        Self { election_timeout: 2 * ELECTION_TIMEOUT, ..Self::new(list) }.started().await
    }

    pub(crate) async fn started(mut self) -> Self {
        for name in self.list.clone() {
            self.start(&name).await;
        }
        self.formed().await;
        self
    }

    pub(crate) fn config(&mut self, name: &str) -> ConductorConfig {
        let disk = self.disks.entry(name.to_owned()).or_insert_with(|| tempfile::tempdir().unwrap());
        let list: Vec<String> = self.list.iter().map(|name| format!("{name}.test:4321")).collect();
        let credentials = Credentials::from_secret(SECRET).unwrap();
        let cluster = ClusterConfig {
            forming_grace: self.grace,
            election_timeout: self.election_timeout,
            heartbeat: self.election_timeout / 4,
            rejoins: self.rejoins,
            resolver: self.net.resolver(name),
            newest_format: self.newest_formats.get(name).copied().unwrap_or(DataFormat::NEWEST),
            ..ClusterConfig::new(list.join(",").parse().unwrap(), "127.0.0.1:0".parse().unwrap(), credentials)
        };
        ConductorConfig {
            cluster: Some(cluster),
            snapshot_every: self.snapshot_every,
            ..ConductorConfig::new(disk.path().join("data"), name)
        }
    }

    /// Starts a member. Retries if the member was killed a moment ago and still holds its files.
    pub(crate) async fn start(&mut self, name: &str) {
        let config = self.config(name);
        let opened = soon("the directory is free", async {
            loop {
                match Conductor::open(config.clone()).await {
                    Err(ConductorError::InUse { .. }) => tokio::time::sleep(Duration::from_millis(20)).await,
                    opened => return opened,
                }
            }
        });
        let member = opened.await.unwrap();
        self.net.listens(name, member.peer_address().unwrap());
        self.members.insert(name.to_owned(), Arc::new(member));
    }

    /// Stops a member at once, as a crash would.
    pub(crate) fn kill(&mut self, name: &str) {
        self.net.is_gone(name);
        self.members.remove(name).unwrap();
    }

    pub(crate) async fn shutdown(&mut self, name: &str) {
        let member = self.members.remove(name).unwrap();
        soon("a member stops", member.shutdown()).await;
        self.net.is_gone(name);
    }

    /// Replaces the disk of a stopped member with an empty one.
    pub(crate) fn lose_disk(&mut self, name: &str) {
        self.disks.remove(name);
    }

    pub(crate) fn give_disk(&mut self, name: &str, disk: TempDir) {
        self.disks.insert(name.to_owned(), disk);
    }

    pub(crate) fn take_disk(&mut self, name: &str) -> TempDir {
        self.disks.remove(name).unwrap()
    }

    pub(crate) fn member(&self, name: &str) -> &Conductor {
        &self.members[name]
    }

    pub(crate) async fn status(&self, name: &str) -> RaftStatus {
        self.member(name).status().await.unwrap()
    }

    /// Waits until all running members are voters of one cluster with one leader.
    pub(crate) async fn formed(&self) {
        let names: Vec<&String> = self.members.keys().collect();
        until("one cluster", || async {
            let mut seen = Vec::new();
            for name in &names {
                let status = self.status(name).await;
                let voters = status.members.iter().filter(|member| member.voter).count();
                let all = status.members.len() == voters && voters >= names.len();
                if !status.obstacles.is_empty() || !status.has_leader || status.cluster.is_empty() || !all {
                    return false;
                }
                seen.push((status.cluster, status.leader));
            }
            seen.windows(2).all(|pair| pair[0] == pair[1])
        })
        .await;
    }

    /// Waits until one of the running members is the leader, and returns its name.
    pub(crate) async fn leader(&self) -> String {
        let mut leader = None;
        soon("a leader", async {
            let mut pause = tokio::time::interval(Duration::from_millis(20));
            while leader.is_none() {
                pause.tick().await;
                for (name, member) in &self.members {
                    let status = member.status().await.unwrap();
                    if status.role == "leader" && status.has_leader {
                        leader = Some(name.clone());
                    }
                }
            }
        })
        .await;
        leader.unwrap()
    }

    /// Returns the name of a running member that is not the leader.
    pub(crate) async fn follower(&self) -> String {
        let leader = self.leader().await;
        self.members.keys().find(|name| **name != leader).unwrap().clone()
    }

    pub(crate) fn others(&self, name: &str) -> Vec<String> {
        self.members.keys().filter(|other| *other != name).cloned().collect()
    }

    /// Waits until all running members have applied the same log entries, and checks that their ledgers are
    /// equal.
    pub(crate) async fn agree(&self) {
        until("all have applied the same", || async {
            let mut seen = Vec::new();
            for name in self.members.keys() {
                let status = self.status(name).await;
                seen.push((status.last_log_index, status.applied_index, status.state_hash));
            }
            seen.iter().all(|one| one.0 == one.1) && seen.windows(2).all(|pair| pair[0] == pair[1])
        })
        .await;
        let mut ledgers = Vec::new();
        for member in self.members.values() {
            let mut export = Vec::new();
            let checkpoint = member.export_ledger(&mut export).unwrap();
            let lines = export.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
            assert_eq!(verify_export(lines, None).unwrap(), checkpoint);
            ledgers.push(export);
        }
        assert!(ledgers.windows(2).all(|pair| pair[0] == pair[1]), "ledgers differ");
    }

    /// Submits an inquiry and its manifest through a member.
    pub(crate) async fn submit(&self, name: &str, inquiry: &str) {
        let member = self.member(name);
        soon("a submission", async {
            let manifest = member.put_blob(b"manifest".to_vec()).await.unwrap();
            accepted(member, submit(inquiry, &manifest, plan("n", 1))).await;
        })
        .await;
    }

    pub(crate) async fn has(&self, name: &str, inquiry: &str) -> bool {
        self.member(name).inquiry(&InquiryId::new(inquiry)).await.unwrap().is_some()
    }
}
