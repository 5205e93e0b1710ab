//! Losses: data that existed and were not read. `docs/reference/loss.md` says how they affect a verdict.

mod all;
pub(crate) mod cause;
pub(crate) mod excerpt;
mod one;
pub(crate) mod paging;
pub(crate) mod row;

pub use self::all::{InstrumentLoss, Losses, LostData};
pub(crate) use self::all::{Span, unreadable};
pub use self::cause::{Cause, MAX_WHY, MessageProblem, SkipReason};
pub use self::excerpt::Excerpt;
pub use self::one::{Loss, MAX_LOSSES, Part};
pub use self::paging::{MAX_SIMILAR, PagingProblem};
pub use self::row::{CellProblem, Channel, DecimalComma, Place, PointProblem, RowFault, UnreadableRow};
