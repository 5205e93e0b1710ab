//! The single queue for notices of alarms, verdicts and heartbeats, and for bulletins about the host itself.
//!
//! The command that opens an alarm also adds the alarm to the outbox. The leader records each notice in the
//! replicated state after its receiver has accepted it. A new leader therefore continues where the previous
//! leader stopped, although it may repeat the last notice.
//!
//! `outbox` reads the pending notices, and `alarms` has their rules. `bulletins` finds the troubles of the host, which
//! every member reports by itself, and `endings` finds the watches that have ended. `outages` finds the silences with one cause.
//! `scheduler` and `queue` decide when each `batch` starts. A batch composes its
//! `message`, has the `sender` open a channel to its `recipient`, and passes both to one of the `services`.

mod ages;
mod alarms;
mod batch;
mod bulletins;
mod endings;
mod heartbeat;
mod lasting;
mod message;
mod outages;
mod outbox;
mod queue;
mod recipient;
mod route_key;
mod saved;
mod scheduler;
mod sender;
mod services;
mod watches;

pub use self::alarms::{Edit, ending_edit};
pub use self::batch::send_test;
pub use self::bulletins::{CALIBRATION_NOTICE, Member, MemberMemory, calibration_words};
pub use self::outages::{Outage, OutageCause, OutagePart, Outages, SensorState, SilentSensor};
pub use self::recipient::{Recipient, in_words};
pub use self::saved::{Failure, NamedReceiver, NewBuild, OutdatedWatch};
pub use self::scheduler::{LeaderNotices, MemberNotices, send_verdicts};
pub use self::sender::{PagesAddress, Sender};
