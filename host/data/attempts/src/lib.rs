//! Attempts at the steps of an inquiry: the data that an attempt starts from, and the record that it leaves.
//!
//! Sources and executors use these types, and the journal stores them. This crate does no I/O, and has no command that
//! changes the journal. Most of its types are stored or sent to other hosts, so their serialized form belongs to a
//! [`DataFormat`](inquisitor_values::DataFormat).
//!
//! Start with [`Inquiry`] and [`Answer`]. [`execution`] describes how an attempt reaches the executor that runs it.

mod answer;
pub mod events;
pub mod execution;
mod inbox;
mod inquiry;
mod parts;
mod record;
pub mod recording;
pub mod rounds;
mod route;
mod store;

pub use self::answer::{Answer, Trace};
pub use self::inbox::{InboxEnd, InboxRows, Reception, SessionMember};
pub use self::inquiry::{Abort, Inquiry, Interim, Outline, RoundCounts, Status, StepState, Token};
pub use self::parts::{Attached, KeptState, Listening, MAX_ATTACHED_BYTES, Salvaged, Shortage, StepResult};
pub use self::record::{Attempted, StepRecord};
pub use self::route::Route;
pub use self::store::{AttemptStore, JournalError};
