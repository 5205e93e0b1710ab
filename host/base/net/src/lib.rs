//! Guarded access to the network, for plugins and for the host's own requests alike.
//!
//! A connection needs a grant ([`Grants`]), and its resolved address must pass the host's rules
//! ([`networks`]). Secrets are looked up at the moment of use ([`secrets`]) and removed from responses
//! ([`redact`]). [`serial`] opens the host's serial ports.
//!
//! The sandbox uses [`Gate`] and [`http`]. The host's own requests start at [`Egress`]. This crate does not depend on wasmtime.

pub mod address_pattern;
pub mod authorities;
mod connect;
pub mod conversation;
mod crypto;
mod egress;
mod gate;
mod grants;
pub mod http;
mod http_link;
mod login;
mod lookup;
pub mod networks;
pub mod policy;
pub mod redact;
pub mod secrets;
pub mod serial;
mod stream;
mod trust;

pub use self::connect::{Encryption, HANDOVER, TlsRequest, connect, encrypt};
pub use self::crypto::crypto_provider;
pub use self::egress::{Egress, Guarded};
pub use self::gate::{Gate, Secured};
pub use self::grants::{Grants, HostHeaders, InvalidHeader};
pub use self::http::StreamedResponse;
pub use self::login::Login;
pub use self::lookup::{LookupError, resolve};
pub use self::stream::Stream;
pub use self::trust::{Trust, TrustError, explain_tls_error};
