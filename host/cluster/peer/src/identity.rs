//! The identities of members, and their encoding in the handshake.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU16, Ordering};

use parking_lot::Mutex;
use uuid::Uuid;

use crate::error::{ErrorKind, PeerError};
use crate::name::{MAX_NAME_BYTES, MemberName};
use crate::protocol::Protocol;

impl FromStr for MemberName {
    type Err = PeerError;

    fn from_str(text: &str) -> Result<Self, PeerError> {
        Self::new(text).ok_or_else(|| {
            PeerError::new(ErrorKind::Invalid(format!(
                "`{}` is no name of a member: it takes 1 to {MAX_NAME_BYTES} letters, digits, `-`, `_` or `.`",
                text.chars().take(80).collect::<String>().escape_debug()
            )))
        })
    }
}

/// The maximum number of members whose last source address is remembered. When the limit is reached, all
/// remembered addresses are cleared.
const MAX_CALLERS: usize = 1024;

/// This member's identity, which it presents to its peers.
#[derive(Debug)]
pub struct LocalMember {
    name: MemberName,
    node_id: u64,
    incarnation: Uuid,
    protocol: Protocol,
    /// The oldest protocol version that this member accepts when it opens a connection to a peer.
    oldest_dialed: AtomicU16,
    cluster: OnceLock<Uuid>,
    /// The address from which each member connected last.
    callers: Mutex<HashMap<MemberName, IpAddr>>,
}

impl LocalMember {
    /// Creates a member that belongs to no cluster yet. `incarnation` identifies its disk, and `node_id`
    /// identifies it in Raft.
    pub fn new(name: MemberName, node_id: u64, incarnation: Uuid, protocol: Protocol) -> Self {
        Self {
            name,
            node_id,
            incarnation,
            protocol,
            oldest_dialed: AtomicU16::new(0),
            cluster: OnceLock::new(),
            callers: Mutex::default(),
        }
    }

    /// Stops this member from opening new connections to peers that only speak versions older than `version`.
    /// Such peers can still connect to this member, so that its handler can explain why it refuses their
    /// requests.
    pub fn dial_from_version(&self, version: u16) {
        self.oldest_dialed.fetch_max(version, Ordering::Relaxed);
    }

    /// Joins a cluster. From now on, new connections are limited to members of that cluster and to peers that
    /// have not joined any.
    ///
    /// # Errors
    /// [`ErrorKind::OtherCluster`] when the member already belongs to another cluster.
    pub fn join(&self, cluster: Uuid) -> Result<(), PeerError> {
        let ours = *self.cluster.get_or_init(|| cluster);
        match ours == cluster {
            true => Ok(()),
            false => Err(PeerError::new(ErrorKind::OtherCluster { ours, theirs: cluster })),
        }
    }

    /// Returns the cluster that this member has joined, if any.
    pub fn cluster(&self) -> Option<Uuid> {
        self.cluster.get().copied()
    }

    /// The member's name.
    pub fn name(&self) -> &MemberName {
        &self.name
    }

    /// Records the address of a member that has connected and authenticated.
    pub(crate) fn called_by(&self, peer: &PeerIdentity) {
        let mut callers = self.callers.lock();
        if callers.len() >= MAX_CALLERS {
            callers.clear();
        }
        callers.insert(peer.name.clone(), peer.address.ip().to_canonical());
    }

    /// The address from which a member connected last.
    pub(crate) fn address_of_caller(&self, name: &MemberName) -> Option<IpAddr> {
        self.callers.lock().get(name).copied()
    }

    /// Returns the identity that this member sends when it connects to a peer. Its protocol range excludes
    /// versions older than `oldest_dialed`.
    pub(crate) fn introduction_as_client(&self) -> Introduction {
        let Protocol { oldest, newest } = self.protocol;
        let oldest = self.oldest_dialed.load(Ordering::Relaxed).clamp(oldest, newest);
        Introduction { protocol: Protocol { oldest, newest }, ..self.introduction() }
    }

    /// Returns the identity that this member currently sends in a handshake.
    pub(crate) fn introduction(&self) -> Introduction {
        Introduction {
            name: self.name.clone(),
            node_id: self.node_id,
            incarnation: self.incarnation,
            cluster: self.cluster.get().copied(),
            protocol: self.protocol,
        }
    }
}

/// An authenticated peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerIdentity {
    /// The peer's name. A certificate proves the name. With a shared secret, any peer that knows the secret
    /// can claim any name.
    pub name: MemberName,
    /// The peer's Raft node id.
    pub node_id: u64,
    /// The id of the peer's disk.
    pub incarnation: Uuid,
    /// The peer's cluster, or `None` if the peer has not joined one yet.
    pub cluster: Option<Uuid>,
    /// The newest version of the protocol that both members speak.
    pub protocol: u16,
    /// The newest version that the peer speaks, which this member may not know.
    pub newest_protocol: u16,
    /// The remote address of this connection.
    pub address: SocketAddr,
}

/// The identity that a member sends in the handshake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Introduction {
    pub(crate) name: MemberName,
    pub(crate) node_id: u64,
    pub(crate) incarnation: Uuid,
    pub(crate) cluster: Option<Uuid>,
    pub(crate) protocol: Protocol,
}

const FORMAT: u8 = 1;
/// The size of an introduction. Its fields and their sizes in bytes are: format (1), whether the cluster is
/// known (1), oldest and newest version (2 each), node id (8), incarnation (16), cluster (16), length of the
/// name (1) and name (63). Numbers are in network byte order, and the name is padded with zeros.
pub(crate) const INTRODUCTION_BYTES: usize = 47 + MAX_NAME_BYTES;

impl Introduction {
    pub(crate) fn to_bytes(&self) -> [u8; INTRODUCTION_BYTES] {
        let mut bytes = [0; INTRODUCTION_BYTES];
        let name = self.name.as_str().as_bytes();
        let fields: [&[u8]; 9] = [
            &[FORMAT],
            &[u8::from(self.cluster.is_some())],
            &self.protocol.oldest.to_be_bytes(),
            &self.protocol.newest.to_be_bytes(),
            &self.node_id.to_be_bytes(),
            self.incarnation.as_bytes(),
            &self.cluster.unwrap_or_default().into_bytes(),
            &[name.len() as u8],
            name,
        ];
        for (place, byte) in bytes.iter_mut().zip(fields.concat()) {
            *place = byte;
        }
        bytes
    }

    /// Parses the output of [`Introduction::to_bytes`]. Returns `None` for any other input.
    pub(crate) fn from_bytes(bytes: &[u8; INTRODUCTION_BYTES]) -> Option<Self> {
        let (_format, rest) = bytes.split_first()?;
        let (&has_cluster, rest) = rest.split_first()?;
        let (oldest, rest) = rest.split_first_chunk()?;
        let (newest, rest) = rest.split_first_chunk()?;
        let (node_id, rest) = rest.split_first_chunk()?;
        let (incarnation, rest) = rest.split_first_chunk()?;
        let (cluster, rest) = rest.split_first_chunk()?;
        let (&length, name) = rest.split_first()?;
        let name = name.get(..usize::from(length))?;
        let read = Self {
            name: std::str::from_utf8(name).ok()?.parse().ok()?,
            node_id: u64::from_be_bytes(*node_id),
            incarnation: Uuid::from_bytes(*incarnation),
            cluster: (has_cluster == 1).then(|| Uuid::from_bytes(*cluster)),
            protocol: Protocol { oldest: u16::from_be_bytes(*oldest), newest: u16::from_be_bytes(*newest) },
        };
        // Each introduction has exactly one valid encoding, so encoding it again must give the same bytes.
        let sound = read.protocol.oldest <= read.protocol.newest && read.to_bytes() == *bytes;
        sound.then_some(read)
    }

    pub(crate) fn into_identity(self, protocol: u16, address: SocketAddr) -> PeerIdentity {
        let Self { name, node_id, incarnation, cluster, protocol: spoken } = self;
        PeerIdentity {
            name,
            node_id,
            incarnation,
            cluster,
            protocol,
            newest_protocol: spoken.newest,
            address,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_member_belongs_to_one_cluster() {
        let member = LocalMember::new("a".parse().unwrap(), 1, Uuid::nil(), Protocol::new(1, 1));
        member.join(Uuid::from_u128(1)).unwrap();
        member.join(Uuid::from_u128(1)).unwrap();
        let (ours, theirs) = (Uuid::from_u128(1), Uuid::from_u128(2));
        assert_eq!(member.join(theirs).unwrap_err().kind(), &ErrorKind::OtherCluster { ours, theirs });
    }

    proptest! {
        #[test]
        fn an_introduction_is_read_as_it_was_written(
            name in "[a-z0-9._-]{1,63}", node_id: u64, incarnation: u128, cluster: Option<u128>, a: u16, b: u16,
        ) {
            let written = Introduction {
                name: name.parse().unwrap(),
                node_id,
                incarnation: Uuid::from_u128(incarnation),
                cluster: cluster.map(Uuid::from_u128),
                protocol: Protocol::new(a, b),
            };
            prop_assert_eq!(Introduction::from_bytes(&written.to_bytes()), Some(written));
        }

        #[test]
        fn whatever_is_read_is_written_the_same(
            mut bytes in prop::array::uniform32(any::<u8>()), length in 0_u8..80, letter: u8,
        ) {
            bytes[0] = 1;
            bytes[1] %= 3;
            let mut block = [0; INTRODUCTION_BYTES];
            block[..32].copy_from_slice(&bytes);
            block[46] = length;
            block[47..].iter_mut().take(usize::from(length)).for_each(|place| *place = letter);
            if let Some(read) = Introduction::from_bytes(&block) {
                prop_assert_eq!(read.to_bytes(), block);
            }
        }
    }
}
