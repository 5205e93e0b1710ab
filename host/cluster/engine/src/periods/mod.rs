//! Periods: a finding and reports for each day, week or month of a continuous inquiry, or for any range of its series.
//!
//! When a period has ended and its readings have settled, its finding is computed from the stored chunks of
//! those readings, like that of a finished record. `docs/design/inquiries.md` has the reasons.
//!
//! | module | job |
//! |---|---|
//! | `keeper` | decides when a period closes |
//! | `close`, `asked` | close one period; draw the running period or a range |
//! | `draw` | the finding and the reports of a span of time |
//! | `load`, `census` | its readings, at once or in parts; their counts |
//! | `judge`, `narrow` | the finding alone, without I/O; the question of a range |
//! | `remarks` | what a finding says about the bounds and the edits of its period |

pub(crate) mod asked;
mod census;
mod close;
mod draw;
pub(crate) mod judge;
mod keeper;
mod load;
pub(crate) mod narrow;
mod remarks;

pub use self::asked::{PeriodWithReport, ProvableRange, Purpose, SeriesRange};
pub use self::draw::DrawnPeriod;
pub(crate) use self::keeper::Keeper;
