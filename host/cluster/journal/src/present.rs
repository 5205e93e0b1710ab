//! The finding of a running inquiry at this moment. The journal stores such a finding only when its states change,
//! and every few minutes, so readers ask the driver for the latest values.

use async_trait::async_trait;
use bytes::Bytes;
use inquisitor_values::{InquiryId, Timestamp};

use crate::present_values::{ValuesRequest, WatchValues};

/// The finding of a running inquiry.
#[derive(Debug, Clone)]
pub struct Present {
    /// The finding as JSON.
    pub json: Bytes,
    /// When the finding was computed.
    pub at: Timestamp,
}

/// Tells about the present of the inquiries that one host drives.
#[async_trait]
pub trait PresentSource: Send + Sync {
    /// Returns `None` unless the host is observing the inquiry in rounds, and has begun all of its first rounds.
    async fn present(&self, id: &InquiryId) -> Option<Present>;

    /// Returns the present values of the watches that the host drives, or has just stopped driving. It waits for nothing.
    fn values(&self, request: &ValuesRequest) -> Vec<WatchValues>;
}
