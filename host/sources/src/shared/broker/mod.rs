//! What the sources for message brokers share. A step listens for one window. In a continuous inquiry, the host listens all the time.

mod connector;
mod listen;
mod listener;
mod parameters;
mod protocol;
mod subscription;

pub(crate) use self::connector::Broker;
pub use self::listen::keeps_listening;
pub(crate) use self::listener::MIN_MESSAGE_KIB;
pub(crate) use self::parameters::Topics;
pub(crate) use self::protocol::{MAX_EARLY, MAX_MESSAGE, Message, PING_SECONDS, Protocol};
