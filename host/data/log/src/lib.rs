//! The log of a watch. Each reading is appended to it once, and everything else reads it from a position of its own.
//!
//! | module | job |
//! |---|---|
//! | `block` | what the log holds: [`Block`]s of [`Round`]s, each at a [`Position`] |
//! | `encoding` | the stored form of a block |
//! | `latest` | the reader that keeps the latest reading of each series |
//! | `positions` | the set of positions that a centre has of a site's log |
//! | `repeats` | removes the rows that a source delivers again, before they reach the log |
//! | `unread` | the reader that follows losses and failed rounds |
//!
//! This crate does no I/O, and knows no plan. The bytes of a block belong to a [`DataFormat`](inquisitor_values::DataFormat).

mod block;
mod encoding;
mod latest;
mod positions;
mod repeats;
#[cfg(test)]
mod testing;
mod unread;

pub use self::block::{Block, Delivery, Origin, Position, Round, Trouble};
pub use self::encoding::BlockError;
pub use self::latest::{Latest, LatestOfInstrument, LatestOfSeries};
pub use self::positions::Positions;
pub use self::repeats::Repeats;
pub use self::unread::Unread;
