//! What a plugin and its devices said to each other, for the tests of the plugin's author.
//!
//! The tape of a proof fits one component only. A conversation has bytes and requests, so it fits a plugin in any language.

mod format;
mod player;
mod recorder;
pub mod secrets;

use std::sync::Arc;

pub use self::format::{Conversation, Data, Exchange, Turn};
pub use self::player::Player;
pub use self::recorder::Recorder;

/// What stands between a session and its devices.
#[derive(Debug, Clone)]
pub enum Tap {
    /// The devices are real.
    Recorder(Arc<Recorder>),
    /// The session reaches no network and no serial port.
    Player(Arc<Player>),
}
