//! Tests of authentication with a shared secret.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use inquisitor_peer::*;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::{DigitallySignedStruct, SignatureScheme};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, TlsConnector, client::TlsStream};
use uuid::Uuid;

use crate::common::*;

/// A certificate verifier for an unauthenticated client. It accepts any certificate.
#[derive(Debug)]
struct Careless;

impl ServerCertVerifier for Careless {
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

#[expect(deprecated, reason = "ring lacks post-quantum key exchange, but needs no C build tools")]
fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Opens a TLS connection to a member without knowing its secret.
pub(crate) async fn stranger(address: SocketAddr) -> TlsStream<TcpStream> {
    let mut config = rustls::ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Careless))
        .with_no_client_auth();
    config.alpn_protocols = vec![b"inquisitor-peer".to_vec()];
    let stream = TcpStream::connect(address).await.unwrap();
    TlsConnector::from(Arc::new(config)).connect(ServerName::from(address.ip()), stream).await.unwrap()
}

fn impostor() -> TlsAcceptor {
    let rcgen::CertifiedKey { cert, signing_key } =
        rcgen::generate_simple_self_signed(vec!["b".to_owned()]).unwrap();
    let mut config = rustls::ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![cert.der().clone()], PrivateKeyDer::from(signing_key))
        .unwrap();
    config.alpn_protocols = vec![b"inquisitor-peer".to_vec()];
    TlsAcceptor::from(Arc::new(config))
}

#[tokio::test]
async fn members_that_know_the_secret_know_each_other() {
    let (a, b) = (endpoint("a", SECRET), endpoint("b", SECRET));
    let cluster = Uuid::from_u128(7);
    b.member.join(cluster).unwrap();
    let server = Server::start(&b, serving()).await;
    let channel = channel(&a, "b", server.address);
    assert!(channel.peer().is_none(), "it connects when it is needed");
    assert_eq!(echo(&channel, Class::Consensus).await.unwrap(), "hello");

    let peer = channel.peer().unwrap();
    assert_eq!((peer.name.as_str(), peer.cluster, peer.protocol), ("b", Some(cluster), 2));
    assert_eq!(peer.address, server.address);
    let seen = server.subject.peers.lock().unwrap()[0].clone();
    assert_eq!((seen.name.as_str(), seen.cluster, seen.protocol), ("a", None, 2));
    assert_eq!((seen.node_id, seen.incarnation), (97, Uuid::from_u128(97)));
}

#[tokio::test]
async fn a_wrong_secret_is_refused_without_a_word() {
    let server = Server::start(&endpoint("b", SECRET), serving()).await;
    let other = endpoint("a", b"another secret that nobody else knows");
    let error = echo(&channel(&other, "b", server.address), Class::Request).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::Refused);
    assert!(error.certainly_not_processed());
    let text = error.to_string();
    assert!(
        text.starts_with(&format!("peer b at {}: ", server.address)) && text.contains("secret"),
        "{text}"
    );
    assert_eq!(server.subject.answered.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_stranger_gets_no_byte() {
    let server = Server::start(&endpoint("b", SECRET), serving()).await;
    let http2 = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".repeat(20);
    for bytes in [vec![0; 142], vec![1; 4096], http2, b"GET / HTTP/1.1\r\n\r\n".repeat(20)] {
        let mut stream = stranger(server.address).await;
        let (_, connection) = stream.get_ref();
        let certificate = connection.peer_certificates().unwrap()[0].to_vec();
        assert!(!certificate.windows(10).any(|part| part.eq_ignore_ascii_case(b"inquisitor")));
        // The member may close the connection before all bytes are written.
        let _ = stream.write_all(&bytes).await;
        let _ = stream.flush().await;
        let mut answer = Vec::new();
        let _ = soon(stream.read_to_end(&mut answer)).await;
        assert_eq!(answer, b"");
    }
    assert_eq!(server.subject.answered.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn who_sits_between_cannot_relay_the_proof() {
    let (a, b) = (endpoint("a", SECRET), endpoint("b", SECRET));
    let server = Server::start(&b, serving()).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let between = listener.local_addr().unwrap();
    let target = server.address;
    let relay = tokio::spawn(async move {
        let (stream, _) = listener.accept().await.unwrap();
        let mut near = impostor().accept(stream).await.unwrap();
        let mut far = stranger(target).await;
        let mut hello = [0; 142];
        near.read_exact(&mut hello).await.unwrap();
        far.write_all(&hello).await.unwrap();
        far.flush().await.unwrap();
        let mut answer = Vec::new();
        let _ = far.read_to_end(&mut answer).await;
        answer
    });
    let error = echo(&channel(&a, "b", between), Class::Request).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::Refused);
    assert_eq!(soon(relay).await.unwrap(), b"", "the member saw that the proof is of another session");
    assert_eq!(server.subject.answered.load(Ordering::Relaxed), 0);

    // As a control, check that a relay that does not terminate TLS causes no failure.
    let network = Network::to(server.address).await;
    echo(&channel(&a, "b", network.address), Class::Request).await.unwrap();
}

#[tokio::test]
async fn an_impostor_without_the_secret_is_found_out() {
    let a = endpoint("a", SECRET);
    for reflect in [true, false] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let task = tokio::spawn(async move {
            let (stream, _) = listener.accept().await.unwrap();
            let mut stream = impostor().accept(stream).await.unwrap();
            let mut hello = [0; 142];
            stream.read_exact(&mut hello).await.unwrap();
            // Either reflect the member's own message, or send arbitrary bytes of the right length.
            let answer = if reflect { [&[0], &hello[..]].concat() } else { vec![0; 143] };
            stream.write_all(&answer).await.unwrap();
            stream.flush().await.unwrap();
            let mut rest = Vec::new();
            let _ = stream.read_to_end(&mut rest).await;
            rest
        });
        let error = echo(&channel(&a, "b", address), Class::Request).await.unwrap_err();
        assert_eq!(error.kind(), &ErrorKind::Unproven);
        assert_eq!(soon(task).await.unwrap(), b"", "no request was sent to him");
    }
}

#[tokio::test]
async fn members_of_another_version_cluster_or_name_are_told_so() {
    let (a, b) = (endpoint("a", SECRET), endpoint("b", SECRET));
    b.member.join(Uuid::from_u128(1)).unwrap();
    let server = Server::start(&b, serving()).await;

    let newer = LocalMember::new(name("a"), 1, Uuid::nil(), Protocol::new(3, 4));
    let newer = Endpoint { member: Arc::new(newer), credentials: a.credentials.clone() };
    let error = echo(&channel(&newer, "b", server.address), Class::Request).await.unwrap_err();
    let (ours, theirs) = (Protocol::new(3, 4), Protocol::new(1, 2));
    assert_eq!(error.kind(), &ErrorKind::Version { ours, theirs });
    assert!(error.to_string().contains("speaks protocol 1 to 2, this member speaks 3 to 4"), "{error}");
    assert!(error.needs_an_operator());

    let error = echo(&channel(&a, "c", server.address), Class::Request).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::OtherMember { expected: name("c"), found: name("b") });

    a.member.join(Uuid::from_u128(2)).unwrap();
    let error = echo(&channel(&a, "b", server.address), Class::Request).await.unwrap_err();
    let (ours, theirs) = (Uuid::from_u128(2), Uuid::from_u128(1));
    assert_eq!(error.kind(), &ErrorKind::OtherCluster { ours, theirs });
    assert_eq!(server.subject.answered.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_member_that_no_longer_dials_an_old_version_still_answers_it() {
    let (new, old) = (endpoint("a", SECRET), endpoint("b", SECRET));
    let member = LocalMember::new(name("a"), 1, Uuid::nil(), Protocol::new(1, 3));
    member.dial_from_version(3);
    let new = Endpoint { member: Arc::new(member), ..new };

    let server = Server::start(&old, serving()).await;
    let error = echo(&channel(&new, "b", server.address), Class::Request).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::Version { ours: Protocol::new(3, 3), theirs: Protocol::new(1, 2) });

    let server = Server::start(&new, serving()).await;
    let channel = channel(&old, "a", server.address);
    echo(&channel, Class::Request).await.unwrap();
    let peer = channel.peer().unwrap();
    assert_eq!((peer.protocol, peer.newest_protocol), (2, 3));
}

#[tokio::test]
async fn connections_of_members_are_counted() {
    let options = ServerOptions { max_connections: 2, ..serving() };
    let server = Server::start(&endpoint("b", SECRET), options).await;
    let peers = Peers::new(&endpoint("a", SECRET), client());
    let channel = peers.channel(&server.address.into(), None);
    echo(&channel, Class::Consensus).await.unwrap();
    echo(&channel, Class::Request).await.unwrap();
    let error = echo(&channel, Class::Bulk).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::TooManyConnections);
    echo(&channel, Class::Consensus).await.unwrap();
}

#[tokio::test]
async fn during_a_rotation_a_member_talks_to_those_with_either_secret() {
    const NEW: &[u8] = b"the secret that replaces the old one";
    let both =
        Endpoint { credentials: Credentials::from_secrets(NEW, Some(SECRET)).unwrap(), ..endpoint("a", NEW) };
    let at_both = Server::start(&both, serving()).await;
    for (secret, is_known) in [(SECRET, true), (NEW, true), (b"a secret that nobody else has", false)] {
        let other = endpoint("b", secret);
        let at_other = Server::start(&other, serving()).await;
        assert_eq!(echo(&channel(&both, "b", at_other.address), Class::Request).await.is_ok(), is_known);
        assert_eq!(echo(&channel(&other, "a", at_both.address), Class::Request).await.is_ok(), is_known);
    }
}

#[tokio::test]
async fn a_worker_is_told_if_a_member_accepts_none() {
    let member = Server::start(&endpoint("a", SECRET), serving()).await;
    let worker =
        Endpoint { credentials: Credentials::of_workers(SECRET, None).unwrap(), ..endpoint("w", SECRET) };
    let error = echo(&channel(&worker, "a", member.address), Class::Request).await.unwrap_err();
    assert_eq!(error.kind(), &ErrorKind::NoWorkers);
}
