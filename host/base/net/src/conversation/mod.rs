//! The recorded traffic between a plugin and its devices, which plugin authors use in their tests.
//!
//! The recording in a proof bundle can be replayed only with the component that made it. A conversation
//! consists of bytes and requests, so it works for a plugin in any language.

mod datagrams;
mod format;
mod player;
mod recorder;
pub mod secrets;

use std::sync::Arc;

pub use self::format::{Conversation, Data, Exchange, Turn};
pub use self::player::Player;
pub use self::recorder::Recorder;

/// Intercepts the traffic between a session and its devices.
#[derive(Debug, Clone)]
pub enum Tap {
    /// Records the traffic with real devices.
    Recorder(Arc<Recorder>),
    /// Replays recorded traffic. The session reaches no network and no serial port.
    Player(Arc<Player>),
}
