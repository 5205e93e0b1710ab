//! HTTP requests through a [`Gate`](crate::Gate). No redirect is followed.

mod error;
mod error_response;
mod keep_alive;
mod link;
mod proxy;
mod redact;
mod send;
mod transport;

pub use self::error::{Body, HttpError};
pub use self::error_response::{describe_error, error_text, retry_after};
pub use self::keep_alive::{KEEP_ALIVE, KeepAlive};
pub use self::link::RequestBody;
pub use self::proxy::ProxyUse;
pub use self::redact::HostRange;
pub use self::send::{Connection, Timeouts, send};
pub use self::transport::{Destination, Exchange, Transport, authority, basic};
