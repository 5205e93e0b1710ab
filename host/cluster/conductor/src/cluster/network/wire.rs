//! The protocol between members: paths, messages and their limits.
//!
//! A body is an [`Envelope`] and a message, both in postcard, and then large data as raw bytes. Requests
//! about blobs have the digest in the path and no envelope, since a blob is checked by its digest, whoever
//! sends it. A new message gets a new path, which an older member refuses as unknown. A change to an existing
//! message needs a new data format, which raises the version in [`protocol`].

use bytes::Bytes;
use inquisitor_journal::Applied;
use inquisitor_journal::execution::{Assignment, Offer};
use inquisitor_ledger::Hash;
use inquisitor_peer::Protocol;
use inquisitor_values::{DataFormat, InquiryId, default_at_end};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::cluster::histories::Position;
use crate::command::change::MAX_COMMAND_BYTES;
use crate::raft::{LogId, Member, Raft, SnapshotMeta, Vote};
use crate::storage::format::PROTOCOL;
use crate::storage::pieces::PIECE_BYTES;

/// Returns the range of protocol versions that a member supports. The highest version tells peers the newest
/// data format that the member reads.
pub(crate) fn protocol(newest: DataFormat) -> Protocol {
    Protocol::new(PROTOCOL.number(DataFormat::UNNAMED), PROTOCOL.number(newest))
}

pub(crate) const HELLO: &str = "/cluster/hello";
pub(crate) const JOIN: &str = "/cluster/join";
pub(crate) const ELECT: &str = "/cluster/elect";
pub(crate) const APPEND: &str = "/raft/append";
pub(crate) const VOTE: &str = "/raft/vote";
pub(crate) const PRE_VOTE: &str = "/raft/pre-vote";
pub(crate) const SNAPSHOT: &str = "/raft/snapshot";
/// The path for forwarding a batch of commands to the leader. Each command gets its own reply.
pub(crate) const PROPOSE: &str = "/log/propose-all";
pub(crate) const READ_INDEX: &str = "/log/read-index";
pub(crate) const CHANGE_MEMBERS: &str = "/cluster/change";
/// Asks the leader to switch the cluster to a [`DataFormat`].
pub(crate) const SWITCH_FORMAT: &str = "/cluster/switch-format";
/// Asks a member what its clock shows. Older releases (up to data format 9) refuse this request.
pub(crate) const CLOCK: &str = "/cluster/clock";
/// Asks a member for a [`CompareReply`]. The message is the size of the sender's ledger. Older releases (up to data format
/// 11) refuse this request.
pub(crate) const COMPARE: &str = "/cluster/compare";
/// Asks a member whether it could do the work of a leader. Older releases (up to data format 9) refuse this request.
pub(crate) const CAN_LEAD: &str = "/cluster/can-lead";
/// Asks the leader for the present finding of an inquiry. Older releases (up to data format 9) refuse this request.
pub(crate) const PRESENT: &str = "/inquiry/present";
/// Asks the leader for the present values of a tenant's watches.
pub(crate) const PRESENT_VALUES: &str = "/watches/values";
/// The path of the leader's request to run an attempt at a step. The response is the stream that
/// [`inquisitor_leases::stream`] describes.
pub(crate) const STEP_RUN: &str = "/step/run";
pub(crate) const STEP_OFFER: &str = "/step/offer";
/// The path that asks a member for the names of its serial ports. Older releases (up to data format 4) refuse
/// this request.
pub(crate) const STEP_PORTS: &str = "/step/ports";
/// The path that asks a member to fetch the blobs that it lacks. The reply says how many are still missing.
/// Older releases (up to data format 5) refuse this request.
pub(crate) const BACKFILL: &str = "/cluster/backfill";
/// The path prefix of a request that asks whether the receiver holds a blob. The blob's digest follows the
/// prefix.
pub(crate) const BLOB_HOLD: &str = "/blob/hold/";
/// The path prefix of a request that sends a blob in its body. The blob's digest follows the prefix.
pub(crate) const BLOB_PUT: &str = "/blob/put/";
/// The path prefix of a request that tells the receiver to fetch a blob from the sender. The blob's digest
/// follows the prefix.
pub(crate) const BLOB_PULL: &str = "/blob/pull/";
/// The path prefix of a request that downloads one piece of a blob. The blob's digest, `/` and the offset
/// follow the prefix.
pub(crate) const BLOB_GET: &str = "/blob/get/";

/// The most bytes of a blob in one message. A blob up to this size is pushed to the receiver. The receiver
/// pulls a larger blob piece by piece.
pub(crate) const BLOB_CHUNK_BYTES: usize = 1 << 20;
/// The most bytes of commands that are forwarded to the leader in one request. A single command may be
/// larger.
pub(crate) const MAX_PROPOSE_BYTES: usize = 1 << 20;
/// The size limit of a request in bytes, not counting its payload.
const FRAME_BYTES: u64 = 64 << 10;
/// The size limit of an append request in bytes. A log entry holds a batch of 4 MiB plus at most one more
/// command, so twice the size of the largest command is enough.
const MAX_APPEND_BYTES: u64 = 2 * MAX_COMMAND_BYTES as u64 + FRAME_BYTES;

/// How large a request may be, by path. `None` if the path is unknown.
pub(crate) fn max_body_bytes(path: &str) -> Option<u64> {
    match path {
        HELLO | JOIN | ELECT | VOTE | PRE_VOTE | READ_INDEX | CHANGE_MEMBERS | SWITCH_FORMAT | STEP_RUN
        | STEP_OFFER | STEP_PORTS | BACKFILL | CLOCK | CAN_LEAD | PRESENT | PRESENT_VALUES | COMPARE => {
            Some(FRAME_BYTES)
        }
        APPEND => Some(MAX_APPEND_BYTES),
        PROPOSE => Some((MAX_PROPOSE_BYTES + MAX_COMMAND_BYTES) as u64 + FRAME_BYTES),
        // Leave room for the snapshot's metadata, which list every member.
        SNAPSHOT => Some(PIECE_BYTES as u64 + (1 << 20)),
        _ if path.starts_with(BLOB_PUT) => Some(BLOB_CHUNK_BYTES as u64),
        _ if [BLOB_HOLD, BLOB_PULL, BLOB_GET].iter().any(|blob| path.starts_with(blob)) => Some(0),
        _ => None,
    }
}

/// The ids of a request's sender, receiver and cluster. Requests are addressed by id, because another disk
/// can take over a member's name or address, but not its id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Envelope {
    /// The cluster's id, or `None` if the sender does not know it yet.
    pub(crate) cluster: Option<Uuid>,
    pub(crate) from: u64,
    pub(crate) to: u64,
}

/// A cluster member together with its id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Target {
    pub(crate) id: u64,
    pub(crate) member: Member,
}

impl Target {
    /// Returns the leader that this member currently knows of. That leader may have stopped in the meantime.
    pub(crate) fn leader(raft: &Raft) -> Option<Self> {
        let metrics = raft.server_metrics();
        let metrics = metrics.borrow();
        let id = metrics.current_leader?;
        let member = metrics.membership_config.membership().get_node(&id)?.clone();
        Some(Self { id, member })
    }
}

/// The message with which a member with a new disk introduces itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// The sender's peer list in its normalized form.
    pub(crate) list: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HelloReply {
    /// The incarnation (disk) that the answering member has recorded as the owner of the asking member's
    /// name. `None` if the two members have different peer lists and no owner is recorded.
    pub(crate) owner: Option<Uuid>,
    /// The answering member's peer list in its normalized form.
    pub(crate) list: String,
    /// The cluster that the answering member belongs to.
    pub(crate) established: Option<Established>,
}

/// The id and the members of an existing cluster, as one of its members knows them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Established {
    /// The cluster's id. `None` until its first leader has committed one.
    pub(crate) cluster: Option<Uuid>,
    pub(crate) members: Vec<Target>,
}

/// A member's request to become a voter at the given address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Join {
    pub(crate) id: u64,
    pub(crate) member: Member,
    /// Whether the member holds all blobs that its state refers to, which is required of a voter.
    pub(crate) is_ready: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum JoinReply {
    /// The member belongs to the cluster, and becomes a voter once it has caught up.
    Welcome { cluster: Uuid },
    /// The receiver is not the leader. The value is the leader to ask instead, if one is known.
    NotLeader(Option<Target>),
    /// The request is refused, temporarily or permanently, for this reason.
    Refused(String),
}

/// The leader's request that the receiving member take over the leadership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Elect {
    /// If true, the member starts an election at once. Otherwise it waits until a majority would vote for it.
    pub(crate) at_once: bool,
}

/// A change of the membership, forwarded to the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum MemberChange {
    Remove(String),
    Transfer(Option<String>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ChangeReply {
    Done,
    NotLeader,
    Refused(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PreVote {
    pub(crate) last_log: Option<LogId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PreVoteReply {
    pub(crate) granted: bool,
    /// False when the asking member was removed from the cluster.
    pub(crate) is_member: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CompareReply {
    pub(crate) position: Position,
    /// The root of the ledger at the size that was asked for, or `None` if the ledger is smaller.
    pub(crate) root: Option<Hash>,
}

/// The header that precedes the bytes of one piece of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SnapshotPiece {
    pub(crate) vote: Vote,
    pub(crate) meta: SnapshotMeta,
    pub(crate) offset: u64,
    pub(crate) done: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SnapshotReply {
    Taken(Vote),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ProposeReply {
    /// The command is committed at log index `index`. `applied` is its result as JSON, because postcard
    /// cannot encode a result that is a refusal.
    Committed { index: u64, applied: Vec<u8> },
    /// Try again. The command may still be committed, if the leader lost its leadership while committing it.
    NotNow(String),
    /// The leader cannot read the command, or its checks refuse it.
    Invalid(String),
}

impl ProposeReply {
    pub(crate) fn committed(index: u64, applied: &Applied) -> Self {
        match serde_json::to_vec(applied) {
            Ok(applied) => Self::Committed { index, applied },
            Err(error) => Self::NotNow(error.to_string()),
        }
    }
}

/// The reply to a request to switch the data format. It is `Ok` once the cluster has the requested format.
pub(crate) type SwitchReply = Result<(), SwitchError>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SwitchError {
    /// Some members are not known to read the format. Each entry names one such member and says what to do
    /// about it.
    TooEarly(Vec<String>),
    /// A temporary failure. The caller can retry.
    NotNow(String),
}

/// The log index that a member must have applied before it serves a read, or `None` if the log is empty. The
/// error says why there is no index.
pub(crate) type ReadIndexReply = Result<Option<u64>, String>;

/// The leader's request to run an attempt on the receiving member. The rest of the attempt's input is in that
/// member's state, under the inquiry's id. It is there at the latest when the member has applied the log up
/// to the index `applied`.
#[derive(Deserialize)]
pub(crate) struct StepOrder {
    pub(crate) assignment: Assignment,
    pub(crate) applied: Option<u64>,
    /// The value of [`Assignment::predecessor`].
    #[serde(deserialize_with = "default_at_end")]
    pub(crate) predecessor: Option<InquiryId>,
    /// [`Assignment::readings`] as JSON, unless there are none.
    #[serde(deserialize_with = "default_at_end")]
    pub(crate) readings: Option<String>,
}

/// The message ends after its last field that has a value, because older members refuse any further bytes.
impl Serialize for StepOrder {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { assignment, applied, predecessor, readings } = self;
        match (predecessor, readings) {
            (None, None) => (assignment, applied).serialize(serializer),
            (_, None) => (assignment, applied, predecessor).serialize(serializer),
            _ => (assignment, applied, predecessor, readings).serialize(serializer),
        }
    }
}

/// How many attempts a member accepts, or the reason why it accepts none at present.
pub(crate) type OfferReply = Result<Offer, String>;

/// Encodes an envelope, a message and the payload that follows.
pub(crate) fn encode(
    head: &Envelope,
    message: &impl Serialize,
    payload: &[u8],
) -> Result<Bytes, postcard::Error> {
    let bytes = postcard::to_extend(head, Vec::new())?;
    let mut bytes = postcard::to_extend(message, bytes)?;
    bytes.extend_from_slice(payload);
    Ok(bytes.into())
}

/// Splits a body into its envelope and the rest.
pub(crate) fn head(bytes: &[u8]) -> Result<(Envelope, &[u8]), String> {
    postcard::take_from_bytes(bytes).map_err(|error| format!("its head cannot be read: {error}"))
}

/// Decodes a message. It is an error if anything follows.
pub(crate) fn message<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match postcard::take_from_bytes(bytes) {
        Ok((message, [])) => Ok(message),
        Ok((_, rest)) => Err(format!("{} bytes follow the message", rest.len())),
        Err(error) => Err(format!("the message cannot be read: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn piece() -> (Envelope, SnapshotPiece) {
        let head = Envelope { cluster: Some(Uuid::from_u128(7)), from: 1, to: u64::MAX };
        (head, SnapshotPiece { vote: Vote::new(3, 4), meta: SnapshotMeta::default(), offset: 9, done: true })
    }

    #[test]
    fn what_is_sent_is_what_arrives() {
        let (sent, piece) = piece();
        let bytes = encode(&sent, &piece, b"data").unwrap();
        let (head, rest) = head(&bytes).unwrap();
        let (arrived, data): (SnapshotPiece, _) = postcard::take_from_bytes(rest).unwrap();
        assert_eq!((head, arrived, data), (sent, piece, b"data".as_slice()));
        assert!(message::<SnapshotPiece>(rest).unwrap_err().contains("4 bytes follow"));
    }

    #[test]
    fn every_path_has_a_bound_and_others_have_none() {
        for path in [HELLO, APPEND, SNAPSHOT, PROPOSE, STEP_RUN, "/blob/get/ab/0", "/blob/put/ab"] {
            assert!(max_body_bytes(path).is_some(), "{path}");
        }
        for path in ["/", "/blob", "/raft/appendix", "/cluster/hello/x"] {
            assert_eq!(max_body_bytes(path), None, "{path}");
        }
    }

    proptest! {
        #[test]
        fn garbage_is_refused_and_does_no_harm(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            if let Ok((_, rest)) = head(&bytes) {
                let _ = message::<Hello>(rest);
                let _ = message::<HelloReply>(rest);
                let _ = message::<Join>(rest);
                let _ = message::<ProposeReply>(rest);
                let _ = message::<StepOrder>(rest);
                let _ = postcard::take_from_bytes::<SnapshotPiece>(rest);
                let _ = message::<openraft::raft::AppendEntriesRequest<crate::raft::TypeConfig>>(rest);
            }
        }
    }
}
