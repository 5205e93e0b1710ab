//! The one queue of notices, for alarms, verdicts and heartbeats. Only the leader sends from it.
//!
//! An alarm enters the outbox with the command that opens it, and the state notes each notice after its receiver has accepted it. So a
//! new leader goes on where the old one stopped, and may repeat the last notice.
//!
//! `outbox` reads what waits, by the rules of `due`. `scheduler` decides when each `batch` begins. A batch words its `message`, and
//! gives it to one of the `services`.

mod batch;
mod due;
mod message;
mod outbox;
mod recipient;
mod saved;
mod scheduler;
mod services;

pub use self::batch::send_test;
pub use self::recipient::{PagesAddress, Recipient, Sender, in_words};
pub use self::saved::{Failure, NamedReceiver, Outage};
pub use self::scheduler::{follow, send_verdicts};
