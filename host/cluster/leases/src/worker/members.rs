//! Keeps track of which members answer, which are ready, and which one leads.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use inquisitor_peer::{
    Address, Call, Channel, Class, ClientOptions, Credentials, Endpoint, LocalMember, MemberName, Peers,
    Protocol,
};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::STEP_LEASE;
use crate::protocol::{self, MemberReport, STATUS_EVERY};

/// How long a member may take to answer a status request.
const STATUS_DEADLINE: Duration = Duration::from_secs(3);
/// How often a worker requests the members' status while it knows no leader.
const STATUS_SOON: Duration = Duration::from_millis(100);

/// The name of a member, and the address of its Raft port.
type Listed = (MemberName, Address);

/// One worker's view of the cluster's members.
pub struct Members {
    peers: Peers,
    /// The members that the worker was configured with at startup. The worker discovers other members from
    /// their reports.
    listed: Vec<Listed>,
    /// The outcome of the last request to each member.
    heard: watch::Sender<BTreeMap<Listed, Result<Reached, String>>>,
}

/// A member that has answered the worker's status request.
#[derive(Debug, Clone)]
pub struct Reached {
    /// The address of its Raft port.
    pub address: Address,
    /// The channel to the member.
    pub channel: Channel,
    /// Its last report.
    pub report: Arc<MemberReport>,
    /// A token that is cancelled when the member has not answered for [`STEP_LEASE`].
    pub gone: CancellationToken,
}

impl Members {
    /// Creates the tracker. No member is contacted until [`Members::follow`] runs.
    pub fn new(name: MemberName, credentials: Credentials, listed: Vec<Listed>) -> Self {
        // The version of the protocol between members is irrelevant to a worker. Instead, each poll states
        // which data formats the worker reads.
        let local = LocalMember::new(name, 0, Uuid::new_v4(), Protocol::new(1, u16::MAX));
        let options = ClientOptions { backoff_max: STATUS_EVERY, ..ClientOptions::default() };
        let peers = Peers::new(&Endpoint { member: Arc::new(local), credentials }, options);
        Self { peers, listed, heard: watch::Sender::default() }
    }

    /// Repeatedly asks all members for their status. This function never returns.
    pub async fn follow(&self) {
        let (mut changes, mut followed, mut following) =
            (self.heard.subscribe(), BTreeSet::new(), FuturesUnordered::new());
        loop {
            for member in self.known() {
                if followed.insert(member.clone()) {
                    following.push(self.follow_one(member));
                }
            }
            tokio::select! {
                Some(left) = following.next() => drop(followed.remove(&left)),
                _ = changes.changed() => {}
            }
        }
    }

    /// Returns the members that answer, in order of preference. Ready members come first, and the leader
    /// comes first among them.
    pub fn reached(&self) -> Vec<Reached> {
        let mut reached: Vec<Reached> = self.heard.borrow().values().flatten().cloned().collect();
        reached.sort_by_key(|member| Reverse((member.report.is_ready, member.report.leads_in)));
        reached
    }

    /// Returns the leader. If several members claim to lead, returns the member with the latest term.
    pub fn leader(&self) -> Option<Reached> {
        let heard = self.heard.borrow();
        let leaders = heard.values().flatten().filter(|member| member.report.leads_in.is_some());
        leaders.max_by_key(|member| member.report.leads_in).cloned()
    }

    /// Returns the error for each member that cannot be reached.
    pub fn problems(&self) -> Vec<String> {
        self.heard.borrow().values().filter_map(|heard| heard.as_ref().err().cloned()).collect()
    }

    /// Returns the configured members, plus those that the leader reports. Without a leader, the report of
    /// the best reachable member is used.
    pub fn known(&self) -> BTreeSet<Listed> {
        let best = self.leader().or_else(|| self.reached().into_iter().next());
        let reported = best.iter().flat_map(|best| &best.report.members);
        let reported =
            reported.filter_map(|member| Some((member.name.parse().ok()?, member.address.parse().ok()?)));
        // A configured address takes precedence, because a worker may have to reach a member at a different
        // address than other members do.
        let unlisted =
            reported.filter(|(name, _): &Listed| self.listed.iter().all(|(listed, _)| listed != name));
        unlisted.chain(self.listed.iter().cloned()).collect()
    }

    /// Polls the status of one member until that member has left the cluster. Returns the member.
    async fn follow_one(&self, member: Listed) -> Listed {
        let channel = self.peers.channel(&member.1, Some(&member.0));
        let (mut gone, mut answered) = (CancellationToken::new(), Instant::now());
        loop {
            let heard = status(&channel).await.map(|report| {
                answered = Instant::now();
                Reached {
                    address: member.1.clone(),
                    channel: channel.clone(),
                    report: Arc::new(report),
                    gone: gone.clone(),
                }
            });
            if answered.elapsed() >= STEP_LEASE {
                std::mem::take(&mut gone).cancel();
                if !self.known().contains(&member) {
                    self.heard.send_modify(|all| drop(all.remove(&member)));
                    self.peers.forget(&member.1);
                    return member;
                }
            }
            self.heard.send_modify(|all| drop(all.insert(member.clone(), heard)));
            sleep(STATUS_SOON).await;
            if self.leader().is_some() {
                let mut changes = self.heard.subscribe();
                let leaderless =
                    changes.wait_for(|all| all.values().flatten().all(|one| one.report.leads_in.is_none()));
                // Wait for the rest of the usual interval, but stop waiting early if the leader is lost.
                drop(tokio::time::timeout(STATUS_EVERY - STATUS_SOON, leaderless).await);
            }
        }
    }
}

async fn status(channel: &Channel) -> Result<MemberReport, String> {
    let call = Call::new(protocol::STATUS).deadline(STATUS_DEADLINE).urgent();
    let answer = channel.call(Class::Consensus, call).await.map_err(|error| error.to_string())?;
    serde_json::from_slice(&answer).map_err(|error| format!("a member's status cannot be read: {error}"))
}
