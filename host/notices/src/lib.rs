//! The single queue for notices of alarms, verdicts and heartbeats. Only the cluster's leader sends notices.
//!
//! The command that opens an alarm also adds the alarm to the outbox. Each notice is recorded in the
//! replicated state after its receiver has accepted it. A new leader therefore continues where the previous
//! leader stopped, although it may repeat the last notice.
//!
//! `outbox` reads the pending notices, using the rules in `due`. `scheduler` decides when each `batch`
//! starts. A batch composes its `message` and passes it to one of the `services`.

mod ages;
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
