//! Series: the readings of a continuous inquiry and its predecessors, in compressed chunks.
//!
//! | module | job |
//! |---|---|
//! | `import` | stores the history of an earlier system |
//! | `spans` | where the next period begins and ends, and whose plans judge it |
//! | `latest` | the last few rounds of each instrument, across edits |
//! | `reader` | the readings of any range of time, from chunks and from the latest rounds |
//! | `packed` | a long range in compressed form, from which one instrument is unpacked at a time |
//! | `damage` | a chunk that cannot be read, as a loss or as an error |
//! | `revisions` | the inquiries of a lineage that cover a range |
//! | `chunks` | turns rounds into chunks, and chunks into readings |
//! | `rounds` | walks over the recorded rounds of a step |

pub(crate) mod chunks;
mod damage;
mod import;
mod latest;
pub(crate) mod packed;
mod predecessors;
mod reader;
mod revisions;
mod rounds;
pub(crate) mod spans;

pub use self::chunks::read_chunk;
pub use self::damage::DamagedChunk;
pub use self::import::{ImportedChunk, imported_chunk};
pub use self::latest::{Depth, LatestReadings};
pub use self::reader::{SeriesReader, observed_for};
pub use self::revisions::Revisions;
pub use self::rounds::RecordedRounds;
