//! Connections to other members. This module sends them requests and records which members answer.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use inquisitor_peer::{
    Address, Call, Channel, Class, ClientOptions, Endpoint, LocalMember, MemberName, PeerError, PeerIdentity,
    Peers,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cluster::claims::Claims;
use crate::cluster::config::ClusterConfig;
use crate::cluster::identity::{disk_id, genesis_id, show_id};
use crate::cluster::network::contacts::Contacts;
use crate::cluster::network::wire::{self, Envelope, Target};
use crate::error::Result;
use crate::raft::Member;

/// Why a member gave no answer.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum AskError {
    #[error(transparent)]
    Peer(#[from] PeerError),
    #[error("member `{0}` has no address")]
    NoAddress(String),
    #[error("member `{name}` gave an answer that makes no sense: {problem}")]
    Malformed { name: String, problem: String },
}

impl AskError {
    /// Returns whether the member has an address, but connecting to that address failed.
    pub(crate) fn is_unreachable(&self) -> bool {
        matches!(self, Self::Peer(error) if error.is_unreachable())
    }
}

/// Advice for a member that cannot connect to others.
pub(crate) const BLOCKED: &str = "if those members are running, the likely cause is a NetworkPolicy or a firewall, which must allow \
                                  both egress and ingress between members on the Raft port";

/// How long the name of a member may take to resolve.
const LOOKUP_DEADLINE: Duration = Duration::from_secs(2);

/// The configuration, connections and state that this member needs to talk to other members.
pub(crate) struct Links {
    pub(crate) config: ClusterConfig,
    pub(crate) local: Arc<LocalMember>,
    pub(crate) claims: Claims,
    pub(crate) contacts: Contacts,
    peers: Peers,
    endpoint: Endpoint,
}

impl Links {
    pub(crate) fn new(config: ClusterConfig, endpoint: &Endpoint, claims: Claims) -> Self {
        // Tries at least once a second to reconnect.
        let options = ClientOptions { backoff_max: Duration::from_secs(1), ..ClientOptions::default() };
        let peers = Peers::with_resolver(endpoint, options, config.resolver.clone());
        let (local, endpoint) = (endpoint.member.clone(), endpoint.clone());
        Self { local, contacts: Contacts::default(), config, claims, peers, endpoint }
    }

    /// Returns this member's identity and credentials for connections to peers.
    pub(crate) fn endpoint(&self) -> Endpoint {
        self.endpoint.clone()
    }

    /// Returns the address that this member advertises to others.
    pub(crate) fn address(&self) -> String {
        self.config.peers.address(self.local.name()).map(ToString::to_string).unwrap_or_default()
    }

    /// Returns the channel to a member from the configured peer list or from the cluster's membership.
    pub(crate) fn channel(&self, member: &Member) -> Result<Channel, AskError> {
        let none = || AskError::NoAddress(member.name.clone());
        if member.address.is_empty() {
            return Err(none());
        }
        let address: Address = member.address.parse()?;
        let name: MemberName = member.name.parse()?;
        Ok(self.peers.channel(&address, Some(&name)))
    }

    /// Returns whether the member `id` has answered within the last two election timeouts. The leader uses
    /// this to tell which members are alive.
    pub(crate) fn answers(&self, id: u64) -> bool {
        self.contacts.of(id).heard.is_some_and(|heard| heard.elapsed() <= 2 * self.config.election_timeout)
    }

    /// Returns whether a majority of the listed members have addresses that resolve. This member counts as
    /// resolved.
    pub(crate) async fn majority_resolves(&self) -> bool {
        let others = self.config.peers.iter().filter(|(name, _)| *name != self.local.name());
        let lookups = others
            .map(|(_, address)| tokio::time::timeout(LOOKUP_DEADLINE, self.config.resolver.resolve(address)));
        let resolved = join_all(lookups).await.iter().filter(|found| matches!(found, Ok(Ok(_)))).count();
        2 * (resolved + 1) > self.config.peers.iter().len()
    }

    pub(crate) fn head(&self, from: u64, to: u64) -> Envelope {
        Envelope { cluster: self.local.cluster(), from, to }
    }

    /// Sends a request to a member, and records in `contacts` whether the member answered.
    pub(crate) async fn ask<A: DeserializeOwned>(
        &self,
        from: u64,
        to: &Target,
        class: Class,
        question: &Question<'_, impl Serialize>,
    ) -> Result<A, AskError> {
        let answer = self.exchange(from, to, class, question).await;
        match &answer {
            Ok(_) => self.contacts.answered(to.id),
            Err(error) => self.contacts.failed(to.id, error.to_string(), error.is_unreachable()),
        }
        answer
    }

    /// Sends a request to a member like [`Self::ask`], but records nothing in `contacts`.
    pub(crate) async fn exchange<A: DeserializeOwned>(
        &self,
        from: u64,
        to: &Target,
        class: Class,
        question: &Question<'_, impl Serialize>,
    ) -> Result<A, AskError> {
        let malformed = |problem: String| AskError::Malformed { name: to.member.name.clone(), problem };
        let body = wire::encode(&self.head(from, to.id), question.message, question.payload)
            .map_err(|error| malformed(error.to_string()))?;
        let mut call = Call::new(question.path).body(body).deadline(question.deadline);
        if let Some(bytes) = question.max_reply_bytes {
            call = call.max_reply_bytes(bytes);
        }
        let answer: Bytes = self.channel(&to.member)?.call(class, call).await?;
        wire::message(&answer).map_err(malformed)
    }

    /// Contacts a member and returns the identity that it currently presents. The request has no effect, and
    /// every release answers it.
    pub(crate) async fn reach(
        &self,
        from: u64,
        to: &Target,
        deadline: Duration,
    ) -> Result<Arc<PeerIdentity>, AskError> {
        let body = wire::encode(&self.head(from, to.id), &(), &[]).map_err(|error| AskError::Malformed {
            name: to.member.name.clone(),
            problem: error.to_string(),
        })?;
        let call = Call::new(wire::STEP_OFFER).body(body).deadline(deadline).urgent();
        Ok(self.channel(&to.member)?.open(Class::Request, call).await?.peer)
    }

    /// Returns whether a peer may use the Raft id `id`. A peer may use the id that is derived from its disk's
    /// incarnation. It may also use the genesis id of its name, if it owns that name.
    ///
    /// # Errors
    /// If the owner of the name cannot be recorded.
    pub(crate) async fn owns(&self, peer: &PeerIdentity, id: u64) -> Result<bool> {
        if id == disk_id(&peer.incarnation) {
            return Ok(true);
        }
        if id != genesis_id(peer.name.as_str()) {
            return Ok(false);
        }
        Ok(self.claims.hear(&peer.name, peer.incarnation).await? == peer.incarnation)
    }
}

/// A request to a member.
pub(crate) struct Question<'a, M> {
    pub(crate) path: &'static str,
    pub(crate) message: &'a M,
    /// Bytes that follow the message.
    pub(crate) payload: &'a [u8],
    pub(crate) deadline: Duration,
    /// The size limit of the reply, if the default of a [`Call`] is too small.
    pub(crate) max_reply_bytes: Option<u64>,
}

impl<'a, M> Question<'a, M> {
    pub(crate) fn new(path: &'static str, message: &'a M, deadline: Duration) -> Self {
        Self { path, message, payload: &[], deadline, max_reply_bytes: None }
    }
}

impl std::fmt::Display for Target {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "`{}` ({})", self.member.name, show_id(self.id))
    }
}
