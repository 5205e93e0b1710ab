//! Sockets: accepting connections, TLS, and limits that protect the host from clients.
//!
//! - `accept`: the accept loop; `slots`: how many connections there may be, in all and from one source.
//! - `connection`: one connection, HTTP/1.1 or HTTP/2; `activity`: how long it may be idle.
//! - `turns`: which connection is served next.
//! - `sender`: tells a worker which principal sent a forwarded request.
//! - `linger`: discards the remaining body of a refused request.
//! - `late`: begins the answer to a slow request.
//! - `reset`: shows a client of HTTP/1.0 that a response was cut off.
//! - `counting`: the metrics of requests.
//! - `tls`: certificates, and reloading them.
//! - `layers`: middleware around every request: its id, the access log, panics; `body`: time and memory for bodies of
//!   requests; `answers`: memory for answers that clients have not read yet.

mod accept;
mod activity;
mod answers;
mod body;
mod connection;
mod counting;
mod late;
mod layers;
mod linger;
pub(crate) mod prefix;
mod reset;
mod sender;
mod slots;
mod tls;
mod turns;

pub(crate) use accept::{bind, run};
pub(crate) use answers::{COMPRESSED_FROM, accepts_gzip, gzip_or_plain, weighed};
pub(crate) use body::reserve;
pub(crate) use counting::count;
pub(crate) use late::{UNBUFFERED, answer_late};
pub(crate) use layers::{DELIVERIES, REPORTS, outermost, panics};
pub use layers::{RequestId, bounded};
pub(crate) use linger::linger;
pub(crate) use sender::learn_sender;
pub(crate) use slots::OpenConnection;
pub(crate) use tls::Tls;
