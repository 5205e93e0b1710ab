//! The TLS 1.3 configuration. Connections are independent of each other, with no resumption and no early
//! data. No server name is sent in the clear.

use std::sync::Arc;

use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls13_signature};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoClientAuth, NoServerSessionStorage};
use rustls::version::TLS13;
use rustls::{ClientConfig, DigitallySignedStruct, ServerConfig, SignatureScheme};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};

use crate::error::{PeerError, refused};

/// The ALPN protocol of members. It keeps their connections from being mistaken for those of another protocol
/// whose certificates come from the same certificate authority.
const ALPN: &[u8] = b"inquisitor-peer";
/// The ALPN protocol for a worker's requests about steps.
pub(crate) const WORKER_ALPN: &[u8] = b"inquisitor-worker";
/// The ALPN protocol for a worker's tunnel to the API.
pub(crate) const TUNNEL_ALPN: &[u8] = b"inquisitor-tunnel";

/// The HMAC key for the proof of membership that follows the TLS handshake.
pub(crate) type Key = [u8; 32];

/// The client and server TLS configurations, and the keys for the proof that follows the TLS handshake.
#[derive(Clone)]
pub(crate) struct Tls {
    pub(crate) client: Arc<ClientConfig>,
    pub(crate) server: Arc<ServerConfig>,
    /// The key derived from the current secret, followed by the key from the previous secret during a
    /// rotation. The list is empty if certificates are used.
    pub(crate) keys: Vec<Key>,
}

impl Tls {
    /// Builds both configurations. The verifiers `clients` and `servers` decide which certificates are
    /// accepted. `as_client` and `as_server` are this member's own certificate chains.
    pub(crate) fn new(
        clients: Arc<dyn ClientCertVerifier>,
        servers: Arc<dyn ServerCertVerifier>,
        as_client: Option<Vec<CertificateDer<'static>>>,
        as_server: Vec<CertificateDer<'static>>,
        private: PrivateKeyDer<'static>,
        keys: Vec<Key>,
    ) -> Result<Self, rustls::Error> {
        let client = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(servers);
        let mut client = match as_client {
            Some(chain) => client.with_client_auth_cert(chain, private.clone_key())?,
            None => client.with_no_client_auth(),
        };
        client.resumption = Resumption::disabled();
        client.enable_sni = false;
        client.alpn_protocols = vec![ALPN.to_vec()];
        let mut server = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(clients)
            .with_single_cert(as_server, private)?;
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        server.alpn_protocols = vec![ALPN.to_vec()];
        Ok(Self { client: Arc::new(client), server: Arc::new(server), keys })
    }

    /// Adapts the configuration to connections from workers to members.
    pub(crate) fn for_workers(mut self) -> Self {
        Arc::make_mut(&mut self.client).alpn_protocols = vec![WORKER_ALPN.to_vec()];
        Arc::make_mut(&mut self.server).alpn_protocols = vec![WORKER_ALPN.to_vec(), TUNNEL_ALPN.to_vec()];
        self
    }

    /// The keys to try, in order. With certificates, the only key is all zeros.
    pub(crate) fn keys(&self) -> &[Key] {
        if self.has_certificates() { &[[0; 32]] } else { &self.keys }
    }

    pub(crate) fn has_certificates(&self) -> bool {
        self.keys.is_empty()
    }
}

/// Builds a TLS configuration that accepts any peer. Membership is proved after the TLS handshake, with one
/// of `keys`.
pub(crate) fn anybody(
    certificate: CertificateDer<'static>,
    private: PrivateKeyDer<'static>,
    keys: Vec<Key>,
) -> Result<Tls, PeerError> {
    let servers = Arc::new(Anybody(provider().signature_verification_algorithms));
    Tls::new(Arc::new(NoClientAuth), servers, None, vec![certificate], private, keys)
        .map_err(|error| refused(format!("no TLS: {error}")))
}

#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but needs no C build tools")]
pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Refuses a TLS 1.2 signature. This is never called, because only TLS 1.3 is offered.
pub(crate) fn refuse_tls12() -> Result<HandshakeSignatureValid, rustls::Error> {
    Err(rustls::Error::General("members speak TLS 1.3 only".into()))
}

/// Accepts any certificate whose presenter has the private key. The peer's identity is proved after the TLS
/// handshake, and that proof is bound to this connection.
#[derive(Debug)]
struct Anybody(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for Anybody {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer<'_>,
        _signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        refuse_tls12()
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
