//! The data that a record keeps about an instrument's call in addition to the readings: the transcript, the
//! resources used, and the log.

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

/// The random seed of an instrument's session, and the digest of the rows that the session read.
///
/// Clock readings and network responses are stored on the tape of the
/// call's recording. Only cluster members of older versions fill the corresponding
/// fields here. The fields remain because those members require them in every record.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Transcript {
    /// Seed of the random generator.
    pub seed: [u8; 32],
    /// The wall-clock times that the guest read, in the order in which it read them. They are in nanoseconds
    /// since the Unix epoch.
    pub wall_clock: Vec<i64>,
    /// The monotonic clock values that the guest read, in the order in which it read them. They are in
    /// nanoseconds since the session was opened.
    pub monotonic_clock: Vec<u64>,
    /// The BLAKE3 hash, in lower-case hex, of all batches of rows in the order in which the guest read them.
    /// Empty if there were no batches. SHA-256 is not used because it is too slow: it would account for a
    /// third of the time needed to pass numbers into a component.
    pub substrate_digest: String,
    /// Digests of the network responses, in order of arrival. Empty if no network access was granted.
    pub network: Vec<String>,
    /// Whether the fields above capture every input that the component saw.
    pub complete: bool,
}

/// Resources that a session used so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Usage {
    /// The wall-clock time spent in calls.
    pub wall: TimeSpan,
    /// The fuel consumed, or `None` if the session has no fuel limit.
    pub fuel: Option<u64>,
    /// The peak size of the linear memory, in bytes.
    pub peak_memory: u64,
    /// The number of calls to the host.
    pub host_calls: u64,
    /// The number of rows read from the data source.
    pub rows: u64,
    /// The number of log lines that were dropped because they exceeded the limit.
    pub dropped_log_lines: u64,
}

/// The severity of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum LogLevel {
    /// The most detailed level.
    Trace,
    /// Details for the plugin's author.
    Debug,
    /// Information for the operator about normal operation.
    Info,
    /// Something unexpected happened.
    Warn,
    /// Something failed.
    Error,
}

/// A log line from a plugin. Its stdout is logged at the level `info`, and its stderr at `warn`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = LogItem)]
pub struct LogLine {
    /// The severity: `trace`, `debug`, `info`, `warn` or `error`.
    #[schema(value_type = String)]
    pub level: LogLevel,
    /// The text of the line. Control characters are escaped, and the text is truncated at 8 KiB.
    pub message: String,
    /// The attributes of the line, as pairs of name and value.
    // The schema declares nested lists, because generators of API clients do not support tuples.
    #[schema(value_type = Vec<Vec<String>>)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<(String, String)>,
}
