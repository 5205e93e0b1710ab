//! Cosign's key-based signatures, as Sigstore bundles and in the older "simple signing" format.
//!
//! A signature is valid if its message names the digest of the artifact and a key verifies it. The digest is
//! checked when the signature is downloaded. The key is checked whenever a policy is applied. The
//! repository's name is not checked, so a mirror works.

use std::collections::BTreeMap;
use std::str::FromStr;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use inquisitor_policy::PluginSignature;
use ring::signature::{ECDSA_P256_SHA256_ASN1, UnparsedPublicKey};
use serde_json::Value;

use crate::artifact::Artifact;
use crate::client::{Client, MAX_DOCUMENT, digest, json};
use crate::error::{Error, Result};

/// The maximum number of signatures that are read in each format. `MAX_BYTES` is the maximum size of one
/// signature with its message.
const MAX_SIGNATURES: usize = 16;
const MAX_BYTES: usize = 4 << 10;
const BUNDLE: &str = "application/vnd.dev.sigstore.bundle";
const STATEMENT: &str = "application/vnd.in-toto+json";
/// The predicate type of a signature that approves an artifact. Other predicates are attestations, such as
/// the report of a failed scan, and approve nothing.
const APPROVAL: &str = "https://sigstore.dev/cosign/sign/v1";
/// The fixed DER prefix that precedes the curve point in a P-256 public key (RFC 5480). `POINT` is the length
/// of the point in bytes.
const P256: &[u8] = b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00";
const POINT: usize = 65;

/// A cosign public key, as stored in `cosign.pub`.
pub struct PublicKey(Vec<u8>);

impl FromStr for PublicKey {
    type Err = Error;

    fn from_str(pem: &str) -> Result<Self> {
        let text = pem
            .trim()
            .strip_prefix("-----BEGIN PUBLIC KEY-----")
            .and_then(|rest| rest.strip_suffix("-----END PUBLIC KEY-----"));
        let der = text.and_then(|text| BASE64_STANDARD.decode(text.replace(char::is_whitespace, "")).ok());
        der.filter(|der| der.strip_prefix(P256).is_some_and(|point| point.len() == POINT)).map(Self).ok_or_else(|| {
            Error::Invalid("it is no public P-256 key in PEM, such as the file cosign.pub of `cosign generate-key-pair`".into())
        })
    }
}

/// Finds the first of a policy's signers whose key made one of the signatures. Returns the signer's name and
/// the digest of that key.
pub fn signer(signers: &BTreeMap<String, String>, signatures: &[PluginSignature]) -> Option<String> {
    signers.iter().find_map(|(name, pem)| {
        let PublicKey(der) = pem.parse().ok()?;
        let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, &der[P256.len()..]);
        signatures
            .iter()
            .any(|one| key.verify(&one.message, &one.signature).is_ok())
            .then(|| format!("{name} (key {})", digest(&der)))
    })
}

fn newest(list: &Value) -> Vec<Value> {
    list.as_array().into_iter().flatten().rev().take(MAX_SIGNATURES).cloned().collect()
}

/// Whether an attachment is worth fetching. A list may lack its type, or have the type of its empty configuration.
fn may_be_signature(referrer: &Value) -> bool {
    let is_bundle = |kind: &str| kind.starts_with(BUNDLE) || kind == "application/vnd.oci.empty.v1+json";
    referrer["artifactType"].as_str().is_none_or(is_bundle)
        && referrer["annotations"]["dev.sigstore.bundle.predicateType"]
            .as_str()
            .is_none_or(|kind| kind == APPROVAL)
}

fn decoded(text: &Value) -> Option<Vec<u8>> {
    BASE64_STANDARD.decode(text.as_str()?).ok()
}

impl Client<'_> {
    /// Downloads the signatures that refer to this artifact.
    ///
    /// # Errors
    /// If the registry fails.
    pub async fn signatures(&mut self, artifact: &Artifact) -> Result<Vec<PluginSignature>> {
        self.signatures_of(&artifact.digest).await
    }

    async fn signatures_of(&mut self, digest: &str) -> Result<Vec<PluginSignature>> {
        let tag = format!("manifests/{}", digest.replace(':', "-"));
        let mut found = Vec::new();
        for layer in newest(&self.document(&format!("{tag}.sig")).await?["layers"]) {
            let message = self.fetch("blobs", &layer["digest"], MAX_DOCUMENT).await?;
            let signature = decoded(&layer["annotations"]["dev.cosignproject.cosign/signature"]);
            let is_of_it = json(&message)["critical"]["image"]["docker-manifest-digest"] == *digest;
            found.extend(
                signature.filter(|_| is_of_it).map(|signature| PluginSignature { message, signature }),
            );
        }
        // Ignore errors here, because registries without the referrers API reject this request in various
        // ways. Such registries store the list of referrers under a tag instead.
        let mut referrers = self.index(&format!("referrers/{digest}")).await.unwrap_or_default();
        if referrers.is_empty() {
            referrers = self.index(&tag).await?;
        }
        let enough = found.len() + MAX_SIGNATURES;
        for referrer in referrers.iter().rev().filter(|one| may_be_signature(one)) {
            if found.len() == enough {
                break;
            }
            let layer = match self.fetch("manifests", &referrer["digest"], MAX_DOCUMENT).await {
                Err(Error::Missing(_)) => continue,
                manifest => json(&manifest?)["layers"][0].clone(),
            };
            let is_bundle = layer["mediaType"].as_str().is_some_and(|own| own.starts_with(BUNDLE));
            if is_bundle && layer["size"].as_u64() <= Some(MAX_DOCUMENT as u64) {
                found.extend(of_envelope(
                    &json(&self.fetch("blobs", &layer["digest"], MAX_DOCUMENT).await?)["dsseEnvelope"],
                    digest,
                ));
            }
        }
        found.retain(|one| one.message.len() + one.signature.len() <= MAX_BYTES);
        Ok(found)
    }
}

/// Extracts the signature from a DSSE envelope, if it approves this digest. DSSE signs the payload together
/// with its type and length.
fn of_envelope(envelope: &Value, digest: &str) -> Option<PluginSignature> {
    let payload = decoded(&envelope["payload"])?;
    let signature = decoded(&envelope["signatures"][0]["sig"])?;
    let statement = json(&payload);
    let is_of_it = statement["predicateType"] == APPROVAL
        && statement["subject"][0]["digest"]["sha256"] == digest.strip_prefix("sha256:")?;
    let message =
        [format!("DSSEv1 {} {STATEMENT} {} ", STATEMENT.len(), payload.len()).into_bytes(), payload].concat();
    is_of_it.then_some(PluginSignature { message, signature })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use http::{Request, Response};
    use inquisitor_net::http::{Destination, Exchange, Transport};
    use serde_json::json;

    use super::*;

    /// A registry with one signature between 200 other attachments, half of which state no type.
    struct Crowded(Vec<Vec<u8>>);

    impl Transport for Crowded {
        fn send(&self, _: Destination, request: Request<Bytes>, _: usize) -> Exchange<'_> {
            let [signature, other] = [0, 1].map(|at| json!({ "digest": digest(&self.0[at]) }));
            let scan = json!({ "digest": "is never fetched", "artifactType": "application/spdx+json" });
            let path = request.uri().path();
            let (head, body) = match self.0.iter().find(|file| path.ends_with(&digest(file))) {
                Some(file) => (Response::builder(), file.clone()),
                None if !path.contains("/referrers/") => (Response::builder().status(404), Vec::new()),
                None if request.uri().query().is_none() => {
                    let head = Response::builder().header("link", format!("<{path}?last=1>; rel=\"next\""));
                    (head, json!({ "manifests": vec![scan; 100] }).to_string().into())
                }
                None => {
                    let list = [vec![signature], vec![other; 100]].concat();
                    (Response::builder(), json!({ "manifests": list }).to_string().into())
                }
            };
            Box::pin(async move { Ok(head.body(body).unwrap()) })
        }
    }

    #[tokio::test]
    async fn a_signature_is_found_among_many_other_attachments() {
        let signed = digest(b"the artifact");
        let statement = json!({ "predicateType": APPROVAL, "subject": [{ "digest": { "sha256": signed["sha256:".len()..] } }] });
        let envelope = json!({ "payload": BASE64_STANDARD.encode(statement.to_string()), "signatures": [{ "sig": "AQI=" }] });
        let bundle = json!({ "dsseEnvelope": envelope }).to_string().into_bytes();
        let manifest =
            json!({ "layers": [{ "mediaType": BUNDLE, "size": bundle.len(), "digest": digest(&bundle) }] });
        let registry = Crowded(vec![manifest.to_string().into(), b"{}".into(), bundle]);
        let mut client = Client::open(&registry, "oci://r.example/x:1".parse().unwrap(), None).await;
        let found = client.signatures_of(&signed).await.unwrap();
        assert_eq!(Vec::from_iter(found.iter().map(|one| &one.signature[..])), [[1, 2]]);
    }
}
