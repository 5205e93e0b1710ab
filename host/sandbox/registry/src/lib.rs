//! Plugins in OCI registries: the distribution protocol, CNCF's layout for WebAssembly, and cosign's signatures.
//!
//! The crate opens no connection. Its caller gives it a [`Transport`](inquisitor_net::http::Transport), so a
//! host applies its address rules to every redirect. No data from a registry is trusted without a digest or a
//! signature.

mod artifact;
mod client;
mod error;
mod login;
mod reference;
mod signature;

pub use self::artifact::{Artifact, Publication};
pub use self::client::Client;
pub use self::error::Error;
pub use self::login::Login;
pub use self::reference::Reference;
pub use self::signature::{PublicKey, signer};
