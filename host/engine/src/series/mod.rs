//! Series: the readings of a continuous inquiry and its predecessors, in compressed chunks.
//!
//! | module | job |
//! |---|---|
//! | `archiver` | copies rounds into chunks before the history drops them |
//! | `commit` | the digests by which the ledger commits to a batch |
//! | `spans` | where the next period begins and ends, and whose plans judge it |
//! | `reader` | the readings of any range of time, from chunks and from the latest rounds |
//! | `revisions` | the inquiries of a lineage that cover a range |
//! | `chunks` | turns rounds into chunks, and chunks into readings |

mod archiver;
pub(crate) mod chunks;
mod commit;
mod reader;
mod revisions;
pub(crate) mod spans;

pub(crate) use self::archiver::Archiver;
pub use self::chunks::read_chunk;
pub use self::reader::SeriesReader;
pub use self::revisions::Revisions;
