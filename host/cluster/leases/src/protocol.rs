//! The requests of a worker. Messages are JSON, so that either side can be upgraded first.

use std::time::Duration;

use inquisitor_journal::execution::{Assignment, InputValue, Offer};
use inquisitor_values::{DataFormat, InquiryId, MAX_BLOB_BYTES};
use serde::{Deserialize, Serialize};

/// The path for requesting a [`MemberReport`]. Any member answers this request. Only the leader answers the
/// other requests.
pub(crate) const STATUS: &str = "/worker/status";
/// The path for polling for work. The request is a [`Poll`]. The leader responds with a list of [`Order`]s as
/// soon as it has an order, or after [`POLL_WAIT`].
pub(crate) const POLL: &str = "/worker/poll";
/// The path for claiming an [`Order`]. The order's ticket number is appended to the path. The request body is
/// the stream of the attempt. The response stays open as long as the leader wants the attempt to run.
pub(crate) const CLAIM: &str = "/worker/claim/";
/// The path for reading an inquiry. The request holds the inquiry's id, and the response holds the inquiry
/// without the states of its steps.
pub(crate) const INQUIRY: &str = "/worker/inquiry";
/// The path for reading the saved secrets of a leased inquiry.
pub(crate) const SECRETS: &str = "/worker/secrets";
/// The path for reading a blob. The request holds a digest, and the response holds the blob's bytes.
pub(crate) const BLOB: &str = "/worker/blob";
/// The path for reading pushed rows. The request holds a [`StepOf`], and the response holds the batches of
/// rows that were pushed for that step, each as a string.
pub(crate) const PUSHED: &str = "/worker/pushed";
/// The path for storing a blob. The request holds the blob's bytes, and the response holds its digest.
pub(crate) const PUT: &str = "/worker/put";

/// How often a worker asks each member for its status.
pub const STATUS_EVERY: Duration = Duration::from_millis(500);
/// How long the leader keeps a poll waiting while it has no order for the worker.
pub(crate) const POLL_WAIT: Duration = Duration::from_secs(1);

/// The largest blob that counts as small. Uploads of larger blobs are limited to `MAX_LARGE_PUTS` at a time.
pub(crate) const SMALL_PUT_BYTES: u64 = 1 << 20;
/// The maximum number of large blob uploads that the leader reads at once, which bounds its memory. A worker
/// obeys the same limit when it sends blobs. Otherwise its unread uploads would use up the connection's
/// flow-control window and stall the uploads that are being read.
pub(crate) const MAX_LARGE_PUTS: usize = 2;

/// Returns the size limit for the body of a request to `path`, or `None` if the path is unknown.
pub(crate) fn max_body_bytes(path: &str) -> Option<u64> {
    match path {
        STATUS | POLL | INQUIRY | SECRETS | BLOB | PUSHED => Some(64 << 10),
        PUT => Some(MAX_BLOB_BYTES as u64),
        // A claim's stream lasts as long as the attempt, so its total size is unlimited. Each frame has its
        // own limit.
        _ => path.starts_with(CLAIM).then_some(u64::MAX),
    }
}

/// The status that a member reports to workers about itself and its cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberReport {
    /// Whether the member is ready for requests.
    pub is_ready: bool,
    /// The term in which the member is the leader, or `None` if it is not the leader.
    pub leads_in: Option<u64>,
    /// All members of the cluster.
    pub members: Vec<ListedMember>,
    /// The name and version of each plugin that is reported separately in the metrics.
    pub plugins: Vec<(String, String)>,
}

/// A member of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedMember {
    /// Its name.
    pub name: String,
    /// The address of its Raft port.
    pub address: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Poll {
    /// The number of attempts that the worker accepts, or `None` if it accepts no more.
    pub(crate) offer: Option<Offer>,
    pub(crate) serial_ports: Vec<String>,
    /// The newest format that the worker reads.
    pub(crate) newest_format: DataFormat,
}

/// An attempt that the worker may claim. The worker must not start the attempt before its claim is accepted.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Order {
    pub(crate) ticket: u64,
    pub(crate) assignment: Assignment,
    /// See [`Assignment::predecessor`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) predecessor: Option<InquiryId>,
    /// See [`Assignment::readings`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) readings: Vec<InputValue>,
    /// The cluster's format.
    pub(crate) format: DataFormat,
}

/// An inquiry, and the position of one of its steps.
pub(crate) type StepOf = (InquiryId, usize);
