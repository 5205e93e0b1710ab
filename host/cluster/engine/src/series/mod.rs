//! Series: the readings of a continuous inquiry and its predecessors, in compressed chunks.
//!
//! | module | job |
//! |---|---|
//! | `import` | stores the history of an earlier system |
//! | `spans` | where the next period begins and ends, and whose plans judge it |
//! | `of_verdict` | the readings that the finding of a watch covers |
//! | `latest` | the last few rounds of each instrument, across edits |
//! | `reader` | the readings of any range of time, from chunks and from the log |
//! | `packed` | a long range in compressed form, from which one instrument is unpacked at a time |
//! | `damage` | a chunk that cannot be read, as a loss or as an error |
//! | `revisions` | the inquiries of a lineage that cover a range |
//! | `head` | turns the blocks of the log into columns |
//! | `repeats` | keeps the rows out of the log that the series already has |
//! | `chunks` | stores columns as chunks, and reads them |

pub(crate) mod chunks;
mod damage;
mod head;
mod import;
mod latest;
mod of_verdict;
pub(crate) mod packed;
mod predecessors;
mod reader;
pub(crate) mod repeats;
mod revisions;
pub(crate) mod spans;

pub use self::chunks::read_chunk;
pub use self::damage::DamagedChunk;
pub(crate) use self::head::Head;
pub use self::import::{ImportedChunk, imported_chunk};
pub use self::latest::{Depth, LatestReadings};
pub(crate) use self::of_verdict::VerdictReader;
pub use self::reader::{SeriesReader, observed_for};
pub use self::revisions::Revisions;
