//! The certificates of the plugin and of the server.

use std::fmt;

use inquisitor_sdk::{Context, Error};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng as _;
use rsa::pkcs1::DecodeRsaPrivateKey as _;
use rsa::pkcs8::{DecodePrivateKey as _, DecodePublicKey as _};
use rsa::traits::PublicKeyParts as _;
use rsa::{PrivateKey, PublicKey};
use sha1::Sha1;
use sha2::{Digest as _, Sha256};
use x509_cert::der::{self, Decode as _, Encode as _, Reader as _, SliceReader};
use x509_cert::ext::pkix::SubjectAltName;
use x509_cert::ext::pkix::name::GeneralName;

/// The lengths of RSA keys in bytes that the security policies allow: 2048 to 4096 bits.
const KEY_BYTES: std::ops::RangeInclusive<usize> = 256..=512;

#[derive(Clone)]
pub(crate) struct Certificate {
    pub(crate) der: Vec<u8>,
    pub(crate) key: PublicKey,
    /// The URI of the application to which the certificate belongs.
    pub(crate) uri: Option<String>,
}

impl Certificate {
    /// Parses the first certificate of a chain. The error continues a sentence about that certificate.
    pub(crate) fn parse(chain: &[u8]) -> Result<Self, String> {
        let unreadable = |error: der::Error| format!("cannot be read: {error}");
        let der = SliceReader::new(chain).and_then(|mut reader| reader.tlv_bytes()).map_err(unreadable)?;
        let certificate = x509_cert::Certificate::from_der(der).map_err(unreadable)?;
        let content = certificate.tbs_certificate();
        let key = content.subject_public_key_info().to_der().map_err(unreadable)?;
        let key = match PublicKey::from_public_key_der(&key) {
            Ok(key) if KEY_BYTES.contains(&key.size()) => key,
            _ => return Err("has no RSA key of 2048 to 4096 bits".to_owned()),
        };
        let mut uri = None;
        if let Ok(Some((_, SubjectAltName(names)))) = content.get_extension() {
            uri = names.into_iter().find_map(|name| match name {
                GeneralName::UniformResourceIdentifier(uri) => Some(uri.to_string()),
                _ => None,
            });
        }
        Ok(Self { der: der.to_vec(), key, uri })
    }

    pub(crate) fn fingerprint(&self) -> Fingerprint {
        Fingerprint(Sha256::digest(&self.der).into())
    }

    /// The SHA-1 digest, by which the protocol and many servers name a certificate.
    pub(crate) fn thumbprint(&self) -> Vec<u8> {
        Sha1::digest(&self.der).to_vec()
    }
}

/// The SHA-256 digest of a certificate.
#[derive(PartialEq, Eq)]
pub(crate) struct Fingerprint([u8; 32]);

impl Fingerprint {
    pub(crate) fn parse(text: &str) -> Result<Self, Error> {
        let mut digest = [0; 32];
        hex::decode_to_slice(text.trim().replace([':', ' '], ""), &mut digest).map_err(|_| {
            let problem =
                "must be the 64 hexadecimal digits of a SHA-256 digest; leave it out to see the server's";
            Error::invalid("/server_fingerprint", problem)
        })?;
        Ok(Self(digest))
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(self.0))
    }
}

/// The plugin's own certificate and key.
pub(crate) struct Identity {
    pub(crate) certificate: Certificate,
    pub(crate) key: PrivateKey,
    /// The digest of the key, from which secret random numbers are derived.
    secret: [u8; 32],
}

impl Identity {
    pub(crate) fn parse(certificate: &str, private_key: &str) -> Result<Self, Error> {
        let certificate = from_pem(certificate)
            .ok_or_else(|| "must be in PEM, from its line with BEGIN to its line with END".to_owned())
            .and_then(|der| Certificate::parse(&der))
            .map_err(|problem| Error::invalid("/certificate", problem))?;
        if certificate.uri.is_none() {
            let problem = "has no URI among its alternative names, which OPC UA demands; \
                           `inquisitor plugin certificate --out FOLDER` makes a certificate that fits";
            return Err(Error::invalid("/certificate", problem));
        }
        let der = from_pem(private_key).unwrap_or_default();
        let key = PrivateKey::from_pkcs8_der(&der)
            .or_else(|_| PrivateKey::from_pkcs1_der(&der))
            .map_err(|_| Error::invalid("/private_key", "must be an RSA key in PEM, without a passphrase"))?;
        if key.to_public_key() != certificate.key {
            return Err(Error::invalid("/private_key", "does not belong to `certificate`"));
        }
        Ok(Self { certificate, key, secret: Sha256::digest(&der).into() })
    }

    pub(crate) fn random(&self, context: &Context) -> ChaCha20Rng {
        secret_random(&self.secret, context)
    }
}

/// Random numbers for nonces and padding.
///
/// In a recorded call, the sandbox's own random numbers follow from a seed. The secret and the clock keep these numbers
/// unknown to others even then, and different between connections.
pub(crate) fn secret_random(secret: &[u8], context: &Context) -> ChaCha20Rng {
    let mut entropy = [0; 32];
    context.random().fill(&mut entropy);
    let seed = Sha256::new()
        .chain_update(secret)
        .chain_update(context.now().to_le_bytes())
        .chain_update(context.monotonic().as_nanos().to_le_bytes())
        .chain_update(entropy);
    ChaCha20Rng::from_seed(seed.finalize().into())
}

/// Decodes the first block of PEM. Its line breaks may be missing, as after pasting it into a field of one line.
fn from_pem(text: &str) -> Option<Vec<u8>> {
    let base64 = text.split("-----").nth(2)?;
    opcua_types::ByteString::from_base64(&base64.split_whitespace().collect::<String>())?.value
}
