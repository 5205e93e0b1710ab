//! Runs one attempt at a step: it reads the source, calls the instrument in the sandbox, and builds the record.
//!
//! The executor schedules nothing and proposes no command to the journal. It needs only an
//! [`AttemptStore`](inquisitor_attempts::AttemptStore), so it can run where there is no Raft.
//!
//! Start at [`LocalExecutor::run`]. [`LeaseWorker`] runs the attempts that the driver of another host leases to this one.
//! [`Replay`] runs a recorded attempt again.

mod answer;
mod attempt;
mod breaker;
pub mod catalogue;
mod config;
mod crash_guard;
mod devices;
mod disk;
mod executor;
mod inquiries;
mod limits;
mod losses;
mod named_secrets;
pub mod offers;
mod recording;
mod replay;
mod request;
mod sandbox;
mod secrets;
mod state_secrets;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod turns;
mod worker;

pub use self::attempt::{Attempt, AttemptError, OnWaiting};
pub use self::breaker::BreakerPolicy;
pub use self::config::ExecutorConfig;
pub use self::crash_guard::{CrashGuard, Guarded};
pub use self::devices::{Device, Devices};
pub use self::disk::{Disk, NoRoom, Storage, Work};
pub use self::executor::LocalExecutor;
pub use self::replay::{Replay, ReplayError, Replayed};
pub use self::sandbox::{KeptSessions, LONGEST_ENDING, LONGEST_IDLE};
pub use self::secrets::AllowedSecrets;
pub use self::worker::LeaseWorker;
