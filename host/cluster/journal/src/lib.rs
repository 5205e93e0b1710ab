//! The contract between the engine and the conductor: the data that they exchange, and the traits that they implement for
//! each other.
//!
//! This crate does no I/O. It depends on neither the sandbox, nor a source, nor Raft. Most of its types are stored or sent to
//! other members, so their serialized form belongs to a [`DataFormat`](inquisitor_values::DataFormat).
//!
//! Start with [`Journal`] and [`Command`]. Their interface includes the types of [`inquisitor_attempts`], which this crate
//! re-exports.

pub mod clock_steps;
mod command;
pub mod figures;
pub mod lineage;
pub mod log;
mod present;
pub mod present_values;
mod procedure;
mod reports;
pub mod saved;
pub mod sign_off;
pub mod site_log;
pub mod sites;
mod traits;

pub use inquisitor_attempts::{
    Abort, Answer, Attached, AttemptStore, Attempted, InboxEnd, InboxRows, Inquiry, Interim, JournalError,
    KeptState, Listening, MAX_ATTACHED_BYTES, Outline, Reception, RoundCounts, Route, Salvaged,
    SessionMember, Status, StepRecord, StepResult, StepState, Token, Trace, events, execution, recording,
    rounds,
};

pub use self::command::{Applied, Command, Refusal};
pub use self::present::{Present, PresentSource};
pub use self::procedure::{AnswerError, OpenQuestion, OperatorAnswer, open_questions};
pub use self::reports::{BASIS, InlineReports};
pub use self::traits::{Checkpoint, Journal, LineageStore};
