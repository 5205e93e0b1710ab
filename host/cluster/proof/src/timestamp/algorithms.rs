//! The digests and signatures that time stamps may use.

use cms::cert::x509::spki::AlgorithmIdentifierOwned;
use cms::signed_data::SignerInfo;
use der::Encode as _;
use der::oid::db::rfc5912 as oid;
use p384::ecdsa::signature::hazmat::PrehashVerifier as _;
use p384::ecdsa::{Signature, VerifyingKey};
use ring::digest::{SHA256, SHA384, SHA512};
use rustls_pki_types::{AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, alg_id};

/// Returns the digest of some bytes, or `None` if the algorithm is unknown.
pub(super) fn digest(algorithm: &AlgorithmIdentifierOwned, bytes: &[u8]) -> Option<Vec<u8>> {
    let known = match algorithm.oid {
        oid::ID_SHA_256 => &SHA256,
        oid::ID_SHA_384 => &SHA384,
        oid::ID_SHA_512 => &SHA512,
        _ => return None,
    };
    Some(ring::digest::digest(known, bytes).as_ref().to_vec())
}

pub(super) fn signatures() -> Vec<&'static dyn SignatureVerificationAlgorithm> {
    [webpki::ALL_VERIFICATION_ALGS, &[&P384WithSha512]].concat()
}

/// Returns a signer's algorithm in the form of [`SignatureVerificationAlgorithm::signature_alg_id`].
pub(super) fn of_signer(signer: &SignerInfo) -> der::Result<Vec<u8>> {
    let AlgorithmIdentifierOwned { oid: named, parameters } = &signer.signature_algorithm;
    // CMS may name only the kind of key, and state the digest apart.
    let combined = match (*named, signer.digest_alg.oid) {
        (oid::RSA_ENCRYPTION, oid::ID_SHA_256) => oid::SHA_256_WITH_RSA_ENCRYPTION,
        (oid::RSA_ENCRYPTION, oid::ID_SHA_384) => oid::SHA_384_WITH_RSA_ENCRYPTION,
        (oid::RSA_ENCRYPTION, oid::ID_SHA_512) => oid::SHA_512_WITH_RSA_ENCRYPTION,
        _ => *named,
    };
    Ok([combined.to_der()?, parameters.to_der()?].concat())
}

/// A common pair of curve and digest that ring lacks.
#[derive(Debug)]
struct P384WithSha512;

impl SignatureVerificationAlgorithm for P384WithSha512 {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let digest = ring::digest::digest(&SHA512, message);
        let key = VerifyingKey::from_sec1_bytes(key).map_err(|_| InvalidSignature)?;
        let signature = Signature::from_der(signature).map_err(|_| InvalidSignature)?;
        key.verify_prehash(digest.as_ref(), &signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_P384
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_SHA512
    }
}
