//! Periods: a finding and reports for each day, week or month of a continuous inquiry.
//!
//! Rounds are copied into compressed chunks before the history drops them. When a period has ended and its readings have
//! settled, its finding is drawn from those chunks, like that of a finished record. `docs/design/inquiries.md` has the reasons.
//!
//! | module | job |
//! |---|---|
//! | `keeper` | decides when rounds are archived and when a period closes |
//! | `close`, `running` | close one period; draw the period that has not ended |
//! | `draw` | the finding and the reports of a span of time |
//! | `judge` | the finding alone, without I/O |
//! | `remarks` | what a finding says about the bounds of its period |
//! | `chunks` | turns rounds into chunks, and chunks into readings |
//! | `spans` | where the next period begins and ends, and whose plan judges it |

mod chunks;
mod close;
mod draw;
pub(crate) mod judge;
mod keeper;
mod remarks;
mod running;
mod spans;

pub use self::chunks::read_chunk;
pub(crate) use self::keeper::Keeper;
pub use self::running::RunningPeriod;
pub(crate) use self::running::running_period;
