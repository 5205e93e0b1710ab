//! The log of a computer that is a site. It has the blocks of all watches that its centre has given it, and keeps them after
//! their readers have passed and their inquiries are gone. The conductor stores these types in postcard.

use std::ops::Range;

use inquisitor_model::cause::Cause;
use inquisitor_values::{Digest, InquiryId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::lineage::Chunk;
use crate::log::Position;

/// One entry of a site's log. It is stored under the position of its first block.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteEntry {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The centre's inquiry, whose manifest the site ran.
    pub revision: InquiryId,
    /// The rounds.
    pub content: SiteContent,
}

/// The rounds of a [`SiteEntry`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SiteContent {
    /// One block, as it was appended.
    Block(Chunk),
    /// Many blocks that were packed into the blob with this digest.
    Segment(Outline, Digest),
    /// Blocks that the site has deleted.
    Deleted(Outline, Deletion),
}

/// What is known about some blocks without reading them. Times are those of the site's calendar.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outline {
    /// From the first block's position to the end of the last block.
    pub positions: Range<Position>,
    /// When the first and the last round have ended.
    pub arrival: (Timestamp, Timestamp),
    /// The longest time between the date of a reading and the end of its round.
    pub spread: TimeSpan,
    /// The number of readings.
    pub readings: u64,
    /// The stored bytes.
    pub bytes: u64,
}

/// Why a site no longer has some blocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Deletion {
    /// Its log had reached its bound.
    Full,
    /// Its centre had confirmed them, and they had become old.
    Expired,
    /// They could not be read.
    Damaged,
}

impl From<Deletion> for Cause {
    fn from(deletion: Deletion) -> Self {
        match deletion {
            Deletion::Full => Self::SiteStoreFull,
            Deletion::Expired => Self::SiteHasDeleted,
            Deletion::Damaged => Self::Damaged,
        }
    }
}

impl SiteEntry {
    /// Returns the digest of the entry's blob, if it has one.
    pub fn blob(&self) -> Option<&Digest> {
        match &self.content {
            SiteContent::Block(block) => block.blob(),
            SiteContent::Segment(_, blob) => Some(blob),
            SiteContent::Deleted(..) => None,
        }
    }
}

/// A change of a site's log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SiteLogChange {
    /// From now on, keep each block of a declared watch. Give none a position before this one.
    Keep(Position),
    /// Remove the entries at some positions, and store one in their place.
    Replace {
        /// The positions of the removed entries.
        removed: Vec<Position>,
        /// The new entry, with its position.
        added: (Position, SiteEntry),
    },
}
