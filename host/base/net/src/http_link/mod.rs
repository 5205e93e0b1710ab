//! HTTP connections to addresses that have already been checked. The checks are in [`crate::http`].
//!
//! `way` reaches a server directly or through a proxy, `link` is one connection, and `keep_alive` keeps idle
//! connections for the next request.

mod error;
mod keep_alive;
mod link;
mod way;

pub use self::error::{Body, HttpError};
pub use self::keep_alive::{KEEP_ALIVE, KeepAlive};
pub use self::link::RequestBody;
pub(crate) use self::link::{Link, Origin};
pub(crate) use self::way::Way;
