//! Channels: several sensors that one instrument reads under the same quantity.
//!
//! A requirement judges each channel as a subject of its own, under its [name](inquisitor_model::subject). Otherwise each good reading
//! of one freezer would end the excursion or the silence of another. A single channel goes by its instrument's id.

mod edits;
mod known;

pub(crate) use self::edits::times_of_channels;
pub(crate) use self::known::{Channels, is_missed_poll};
pub use self::known::{MAX_CHANNELS, MAX_NAME_BYTES};
