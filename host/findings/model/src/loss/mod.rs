//! Losses: data that existed and were not read. `docs/reference/loss.md` says how they affect a verdict.

mod all;
mod one;
mod possible;

pub use self::all::{InstrumentLoss, Losses, LostData, Span, unreadable};
pub use self::one::{Loss, MAX_LOSSES, Part};
pub use self::possible::{PossibleRange, PossibleValues};
