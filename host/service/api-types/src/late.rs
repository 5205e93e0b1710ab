//! Late answers. A proxy cuts off a request that stays silent, but the status of an answer is known only at its end.
//!
//! A client may allow a late answer by the header [`ALLOW`]. The host then answers a slow request with status 200 and
//! [`MEDIA_TYPE`]. The body has empty lines until the work is done, a line with the [`Head`], and then the real body.

use serde::{Deserialize, Serialize};

/// The name of the request header. Its value is `1`.
pub const ALLOW: &str = "inquisitor-late-answer";
/// The media type of a late answer.
pub const MEDIA_TYPE: &str = "application/vnd.inquisitor.late-answer";

/// The real status and headers of a late answer.
#[derive(Debug, Serialize, Deserialize)]
pub struct Head {
    /// The HTTP status.
    pub status: u16,
    /// Pairs of a name and a value.
    pub headers: Vec<(String, String)>,
}
