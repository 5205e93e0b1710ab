//! A stranger on the network of a cluster, who speaks TLS with its members without being one.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{
    ClientConfig, ClientConnection, DigitallySignedStruct, SignatureScheme, StreamOwned,
    SupportedProtocolVersion,
};

use crate::server::PATIENCE;

/// A connection after the TLS handshake.
pub type Secured = StreamOwned<ClientConnection, TcpStream>;

/// A self-signed certificate and its key.
pub type Shown = (CertificateDer<'static>, PrivateKeyDer<'static>);

/// Send these bytes and nothing more. Returns the answer within TLS until the member closes.
pub fn told(stream: &mut Secured, said: &[u8]) -> Vec<u8> {
    let _ = stream.write_all(said).and_then(|()| stream.flush());
    let _ = stream.sock.shutdown(Shutdown::Write);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    answer
}

/// A TLS client that accepts every certificate. It may show one itself.
///
/// # Panics
/// If the certificate or its key is invalid.
pub fn hello(
    address: SocketAddr,
    version: &'static SupportedProtocolVersion,
    shown: Option<Shown>,
) -> ClientConnection {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[version])
        .unwrap_or_else(|error| panic!("{error}"))
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(TakesAny));
    let mut config = match shown {
        Some((certificate, key)) => builder
            .with_client_auth_cert(vec![certificate], key)
            .unwrap_or_else(|error| panic!("no certificate: {error}")),
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![b"inquisitor-peer".to_vec()];
    ClientConnection::new(Arc::new(config), ServerName::from(address.ip()))
        .unwrap_or_else(|error| panic!("{error}"))
}

/// A connection after the TLS handshake; `None` if the member refuses it.
///
/// # Panics
/// If nothing listens at this address.
pub fn greeted(
    address: SocketAddr,
    version: &'static SupportedProtocolVersion,
    shown: Option<Shown>,
) -> Option<Secured> {
    let mut tcp = TcpStream::connect(address).unwrap_or_else(|error| panic!("{error}"));
    tcp.set_read_timeout(Some(PATIENCE)).ok()?;
    let mut tls = hello(address, version, shown);
    while tls.is_handshaking() {
        tls.complete_io(&mut tcp).ok()?;
    }
    Some(StreamOwned::new(tls, tcp))
}

#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but needs no C build tools")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

#[derive(Debug)]
struct TakesAny;

impl ServerCertVerifier for TakesAny {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider().signature_verification_algorithms.supported_schemes()
    }
}
