//! Runs the steps of one inquiry: their order, their leases, their retries and their records.

mod blocks;
mod cleanup;
mod context;
mod holds;
mod leases;
mod listeners;
mod log_lines;
mod losses;
mod progress;
mod review;
mod safeguards;
mod salvage;
mod schedule;
mod sent_commands;
mod settings;
mod settling;
mod slot;
mod step;
mod waits;

pub(crate) use self::cleanup::call_unrecorded;
pub(crate) use self::context::{Inherited, Run};
pub(crate) use self::holds::Holds;
pub use self::holds::{Holder, device_holder};
pub(crate) use self::listeners::Listeners;
pub(crate) use self::log_lines::LogLines;
pub(crate) use self::progress::{Done, Progress, Recorded};
pub(crate) use self::review::broken;
pub(crate) use self::safeguards::Safeguards;
pub(crate) use self::salvage::Salvage;
pub(crate) use self::schedule::{ReadySteps, RunningSteps, skip_reason};
pub(crate) use self::sent_commands::sent_before;
pub(crate) use self::settings::FailedSettings;
pub use self::step::next_attempt;
