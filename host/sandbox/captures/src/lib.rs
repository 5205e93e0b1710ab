//! Recorded calls of plugins. A [`Recording`] has the input, the traffic and the readings of one call, and can be played
//! to any version of the plugin. Nothing here reaches a network or a file.
//!
//! - `recording` and `expected` are the format of the file.
//! - [`play`] stands in for the devices, and `rows` for the data source.
//! - [`RecordedStep`] makes a recording from a round that a host has run.
//! - [`Comparison`] says what another version does in such a round.

mod capture;
mod comparison;
mod expected;
mod playing;
mod recording;
mod rows;
mod stream;

pub use self::capture::{Blobs, Capture, CaptureError, RecordedStep, continued_attempt, is_opening};
pub use self::comparison::Comparison;
pub use self::playing::{Played, play};
pub use self::recording::{Recording, Schemas};
