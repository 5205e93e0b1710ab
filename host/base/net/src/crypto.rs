//! The cryptography of TLS.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::{ClientConfig, ConfigBuilder, WantsVerifier};

/// Returns the cryptography for TLS.
#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but needs no C build tools")]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Begins the configuration of a client.
pub(crate) fn client_builder() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .expect("ring has cipher suites for the default versions of TLS")
}
