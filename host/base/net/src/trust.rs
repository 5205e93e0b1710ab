//! Decides which server certificates to trust: those of the default certificate authorities, unless the manifest names others.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::sign::any_supported_type;
use rustls::crypto::verify_tls13_signature_with_raw_key;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{
    AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, Error, InconsistentKeys,
    RootCertStore, SignatureScheme,
};
use sha2::{Digest as _, Sha256};

use crate::authorities::{default_trust, roots};
use crate::crypto::{client_builder, crypto_provider};

/// The TLS settings with which this host and the server at `to` (`host:port`) authenticate each other.
#[derive(Debug, Clone)]
pub struct Trust {
    pub(crate) to: String,
    pub(crate) config: Arc<ClientConfig>,
    digest: [u8; 32],
}

/// An error in setting up TLS. The message never contains certificates or keys.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TrustError {
    /// The certificates to trust are not valid.
    #[error("the certificates that are trusted for {0} cannot be used: {1}")]
    Certificates(String, String),
    /// The host's own certificate or key is not valid.
    #[error("the identity for {0} cannot be used: {1}")]
    Identity(String, String),
    /// The granted host is not a valid server name.
    #[error("TLS with {0}: no certificate can be for this name")]
    Name(String),
}

impl Trust {
    /// The server's `host:port`.
    pub fn to(&self) -> &str {
        &self.to
    }

    /// A digest of the certificates and the identity. It tells whether two connections would authenticate alike.
    pub fn digest(&self) -> [u8; 32] {
        self.digest
    }

    /// Trusts a server at `to` that presents one of these certificates (PEM), or a certificate signed by one
    /// of them. If `certificates` is empty, trusts the default certificate authorities. `identity` is the
    /// host's own certificate and private key (PEM), in case the server asks for them.
    ///
    /// # Errors
    /// If the certificates or the identity are not valid.
    pub fn new(to: String, certificates: &str, identity: Option<&str>) -> Result<Self, TrustError> {
        let digest = Sha256::digest([certificates, identity.unwrap_or_default()].join("\0")).into();
        if certificates.is_empty() && identity.is_none() {
            return Ok(Self { to, config: default_trust(), digest });
        }
        let wrong = |why: String| TrustError::Certificates(to.clone(), why);
        let config = match certificates {
            "" => client_builder().with_root_certificates(roots()),
            pem => client_builder()
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(Verifier::new(pem).map_err(wrong)?)),
        };
        let config = match identity {
            None => config.with_no_client_auth(),
            Some(pem) => {
                let wrong = |why: String| TrustError::Identity(to.clone(), why);
                let key = PrivateKeyDer::from_pem_slice(pem.as_bytes())
                    .map_err(|_| wrong("there is no private key (PEM) in it".to_owned()))?;
                let chain = read(pem).map_err(wrong)?;
                let identity = certified_key(chain, &key).map_err(|error| wrong(error.to_string()))?;
                config.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(identity)))
            }
        };
        Ok(Self { to, config: Arc::new(config), digest })
    }
}

/// Pairs the host's certificate with its private key.
fn certified_key(
    chain: Vec<CertificateDer<'static>>,
    key: &PrivateKeyDer<'_>,
) -> Result<CertifiedKey, Error> {
    let key = any_supported_type(key)?;
    let certified = chain.first().map(public_key).transpose()?;
    if key.public_key().is_some_and(|own| Some(own) != certified) {
        return Err(InconsistentKeys::KeyMismatch.into());
    }
    Ok(CertifiedKey::new(chain, key))
}

/// Returns the public key of a certificate. Only as a trust anchor does the TLS library read a certificate of X.509
/// version 1, which OpenSSL before 3.2 writes if a certificate has no extensions.
fn public_key(certificate: &CertificateDer<'_>) -> Result<SubjectPublicKeyInfoDer<'static>, Error> {
    const SEQUENCE: u8 = 0x30;
    let anchor = webpki::anchor_from_trusted_cert(certificate).map_err(|_| CertificateError::BadEncoding)?;
    // The anchor has the key without its tag and length.
    let content = anchor.subject_public_key_info.as_ref();
    let length = u16::try_from(content.len()).map_err(|_| CertificateError::BadEncoding)?;
    let mut key = match length.to_be_bytes() {
        [0, low @ ..0x80] => vec![SEQUENCE, low],
        [0, low] => vec![SEQUENCE, 0x81, low],
        [high, low] => vec![SEQUENCE, 0x82, high, low],
    };
    key.extend_from_slice(content);
    Ok(key.into())
}

/// Whether a server's certificate is refused because it is of version 1, or names no server in an extension.
pub(crate) fn is_outdated_certificate(error: &Error) -> bool {
    match error {
        Error::InvalidCertificate(CertificateError::Other(other)) => {
            other.0.downcast_ref() == Some(&webpki::Error::UnsupportedCertVersion)
        }
        Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) => {
            presented.is_empty()
        }
        _ => false,
    }
}

/// Formats a TLS error, and adds advice for the user if there is advice for that error.
pub fn explain_tls_error(error: &Error) -> String {
    let hint = match error {
        _ if is_outdated_certificate(error) => {
            "trust the server's own certificate instead of its authority's, or sign it again with `openssl x509 -req \
             -extfile FILE`, where FILE has the line `subjectAltName=DNS:NAME`"
        }
        Error::InvalidCertificate(CertificateError::UnknownIssuer) => {
            "nobody whom this host trusts signed it; name the device's certificate or its authority's with `trust:`, \
             or add the certificate authority to the host's SSL_CERT_FILE"
        }
        Error::InvalidCertificate(CertificateError::Other(_) | CertificateError::BadSignature) => {
            "it is not the one that `trust:` names, nor signed with it; a key of 1024 bits is too short"
        }
        Error::InvalidCertificate(CertificateError::ExpiredContext { .. } | CertificateError::Expired) => {
            "the certificate has expired"
        }
        Error::InvalidMessage(_) => "the device does not speak TLS at this port",
        Error::AlertReceived(AlertDescription::CertificateRequired) => {
            "the server asks for the host's certificate; name the secret that holds it and its private key with `identity:`"
        }
        _ => return error.to_string(),
    };
    format!("{error}: {hint}")
}

/// Parses the certificates in a PEM text. Fails if there are none.
fn read(pem: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    match certificates.map_err(|error| error.to_string())? {
        none if none.is_empty() => Err("there is no `-----BEGIN CERTIFICATE-----`".to_owned()),
        certificates => Ok(certificates),
    }
}

/// A verifier that accepts a server certificate which the manifest names, regardless of the certificate's
/// content. It is needed because devices often sign their own certificate, mark it as a CA certificate and
/// give it a wrong name. The handshake still proves that the device has the private key.
#[derive(Debug)]
struct Verifier {
    certificates: Vec<CertificateDer<'static>>,
    authorities: Arc<WebPkiServerVerifier>,
}

impl Verifier {
    fn new(pem: &str) -> Result<Self, String> {
        let certificates = read(pem)?;
        let mut roots = RootCertStore::empty();
        for certificate in &certificates {
            roots.add(certificate.clone()).map_err(|error| error.to_string())?;
        }
        let authorities =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::new(crypto_provider())).build();
        Ok(Self { certificates, authorities: authorities.map_err(|error| error.to_string())? })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.certificates.contains(certificate) {
            return Ok(ServerCertVerified::assertion());
        }
        self.authorities.verify_server_cert(certificate, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if !self.certificates.contains(certificate) {
            return self.authorities.verify_tls12_signature(message, certificate, signature);
        }
        let key = public_key(certificate)?;
        let key = webpki::RawPublicKeyEntity::try_from(&key).map_err(|_| CertificateError::BadEncoding)?;
        // In TLS 1.2, one scheme stands for several algorithms.
        let supported = crypto_provider().signature_verification_algorithms.mapping.iter();
        let mut algorithms =
            supported.filter(|(scheme, _)| *scheme == signature.scheme).flat_map(|(_, own)| *own);
        if algorithms
            .any(|algorithm| key.verify_signature(*algorithm, message, signature.signature()).is_ok())
        {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(CertificateError::BadSignature.into())
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = crypto_provider().signature_verification_algorithms;
        verify_tls13_signature_with_raw_key(message, &public_key(certificate)?, signature, &algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.authorities.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

    use super::*;

    fn verify(trusted: &str, certificate: &CertificateDer<'_>) -> Result<ServerCertVerified, Error> {
        let verifier = Verifier::new(trusted).unwrap();
        verifier.verify_server_cert(certificate, &[], &"10.0.0.8".try_into().unwrap(), &[], UnixTime::now())
    }

    fn authority(name: &str) -> (CertificateParams, KeyPair) {
        let mut parameters = CertificateParams::new([name.to_owned()]).unwrap();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        (parameters, KeyPair::generate().unwrap())
    }

    #[test]
    fn a_device_is_known_by_its_authority_or_by_its_own_certificate() {
        let (parameters, key) = authority("lab");
        let lab = parameters.self_signed(&key).unwrap();
        let issuer = Issuer::new(parameters, key);
        let device_key = KeyPair::generate().unwrap();
        let signed = |name: &str| {
            let parameters = CertificateParams::new([name.to_owned()]).unwrap();
            parameters.signed_by(&device_key, &issuer).unwrap()
        };
        assert!(verify(&lab.pem(), signed("10.0.0.8").der()).is_ok());
        assert!(verify(&lab.pem(), signed("10.0.0.9").der()).is_err(), "another device of the lab");

        let (parameters, key) = authority("localhost");
        let own = parameters.self_signed(&key).unwrap();
        assert!(verify(&own.pem(), own.der()).is_ok(), "whatever it calls itself");
        assert!(verify(&lab.pem(), own.der()).is_err());
    }

    #[test]
    fn an_identity_needs_the_key_of_its_certificate() {
        let (parameters, key) = authority("host");
        let certificate = parameters.self_signed(&key).unwrap().pem();
        let trust = |key: &KeyPair| {
            Trust::new("a:443".to_owned(), "", Some(&(certificate.clone() + &key.serialize_pem())))
        };
        assert!(trust(&key).is_ok());
        assert!(trust(&KeyPair::generate().unwrap()).unwrap_err().to_string().contains("KeyMismatch"));
    }

    #[test]
    fn what_is_no_certificate_is_said_to_be_none() {
        let error = Trust::new("10.0.0.8:443".to_owned(), "secret", None).unwrap_err().to_string();
        assert!(error.contains("10.0.0.8:443") && error.contains("BEGIN CERTIFICATE"), "{error}");
        let error = Trust::new("10.0.0.8:443".to_owned(), "", Some("secret")).unwrap_err().to_string();
        assert!(error.contains("private key") && !error.contains("secret"), "{error}");
    }
}
