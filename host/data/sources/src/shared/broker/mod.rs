//! Code that all sources for message brokers share. Normally, a step listens for a limited time, called its
//! window. In a continuous inquiry, the host listens all the time.
//!
//! A step of a watch has a `listener`, which joins a `connection`. The connection's task (`serve`) reads a `subscription`, and
//! its `routes` give each message to the `inbox` of each `subscriber` that wants it.

mod audience;
mod backlog;
mod buffer;
mod connection;
mod connector;
mod decode;
mod endpoint;
mod heard;
mod inbox;
mod listen;
mod listener;
mod message;
mod parameters;
mod preview;
mod protocol;
mod roll;
mod routes;
mod serve;
mod session;
mod subscriber;
mod subscription;
mod window;

pub(crate) use self::buffer::MIN_MESSAGE_KIB;
pub(crate) use self::connector::Broker;
pub(crate) use self::decode::{Arrival, Decode, Rows};
pub(crate) use self::endpoint::Endpoint;
pub use self::listen::keeps_listening;
pub(crate) use self::listen::listen_once;
pub(crate) use self::message::{Delivery, Message};
pub(crate) use self::parameters::{
    MAX_MESSAGE, MAX_QUEUED, MAX_ROWS, NAME, Topics, WRONG_WILDCARD, is_filter,
};
pub(crate) use self::preview::{Viewer, preview};
pub(crate) use self::protocol::{Incoming, MAX_EARLY, Protocol, hash_of_filter};
