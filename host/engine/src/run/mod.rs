//! Runs the steps of one inquiry: their order, their leases, their retries and their records.

mod context;
mod leases;
mod log_lines;
mod losses;
mod progress;
mod schedule;
mod slot;
mod step;

pub(crate) use self::context::{Inherited, Run};
pub(crate) use self::log_lines::LogLines;
pub(crate) use self::progress::{Progress, Recorded};
pub(crate) use self::schedule::{ReadySteps, RunningSteps, broken, skip_reason};
pub use self::step::next_attempt;
