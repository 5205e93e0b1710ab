//! The CNCF's layout for storing a WebAssembly component in a registry: an OCI image manifest with a
//! configuration and one layer.

use bytes::Bytes;
use http::Method;
use http::header::LOCATION;
use serde_json::{Value, json};

use crate::client::{Client, MANIFEST, MAX_DOCUMENT, digest, header, json};
use crate::error::{Error, Result};
use crate::reference::Reference;

const CONFIG: &str = "application/vnd.wasm.config.v0+json";
const LAYER: &str = "application/wasm";
const BYTES: &str = "application/octet-stream";

/// The artifact that a reference resolves to at one moment.
pub struct Artifact {
    /// The digest of the artifact's OCI manifest. Cosign signs this digest.
    pub digest: String,
    layer: Value,
}

/// A component, with the metadata that a registry shows for it.
pub struct Publication<'a> {
    /// The bytes of the WebAssembly component.
    pub component: Bytes,
    /// The plugin's name.
    pub name: &'a str,
    /// The plugin's version.
    pub version: &'a str,
    /// The plugin's summary.
    pub summary: &'a str,
    /// The interfaces that the component imports.
    pub imports: &'a [String],
    /// The interfaces that the component exports.
    pub exports: &'a [String],
}

impl Client<'_> {
    /// Fetches the OCI manifest that the reference points to.
    ///
    /// # Errors
    /// Fails if the manifest does not exist, or does not describe a WebAssembly component.
    pub async fn resolve(&mut self) -> Result<Artifact> {
        let Reference { tag, digest: pinned, .. } = self.reference.clone();
        let manifest = match pinned {
            Some(pinned) => self.fetch("manifests", &pinned.into(), MAX_DOCUMENT).await?,
            None => self
                .send(Method::GET, &format!("manifests/{}", tag.unwrap_or_default()), None, MAX_DOCUMENT)
                .await?
                .into_body(),
        };
        match json(&manifest)["layers"].as_array().map(Vec::as_slice) {
            Some([layer]) if layer["mediaType"] == LAYER => {
                Ok(Artifact { digest: digest(&manifest), layer: layer.clone() })
            }
            _ => Err(Error::Content(format!(
                "{} is no plugin: it must have one layer, of the type {LAYER}, as `inquisitor plugin publish` writes it",
                self.reference
            ))),
        }
    }

    /// Downloads a component.
    ///
    /// # Errors
    /// If it has more than `limit` bytes, or does not match its digest.
    pub async fn component(&mut self, artifact: &Artifact, limit: u64) -> Result<Vec<u8>> {
        if let Some(size) = artifact.layer["size"].as_u64().filter(|size| *size > limit) {
            return Err(Error::Content(format!(
                "the component has {size} bytes, and at most {limit} are accepted"
            )));
        }
        self.fetch("blobs", &artifact.layer["digest"], usize::try_from(limit).unwrap_or(usize::MAX)).await
    }

    /// Uploads a component under the reference's tag, and returns the reference with its digest.
    ///
    /// # Errors
    /// If the reference has a digest, or the registry refuses.
    pub async fn publish(&mut self, plugin: Publication<'_>) -> Result<Reference> {
        let Reference { tag: Some(tag), digest: None, .. } = self.reference.clone() else {
            return Err(Error::Invalid("publish to a tag, without a digest".into()));
        };
        let mut layer = self.upload(LAYER, plugin.component).await?;
        layer["annotations"] = json!({ "org.opencontainers.image.title": format!("{}.wasm", plugin.name) });
        // Use a fixed creation time, so that publishing the same component again gives the same digest.
        // Existing signatures then stay valid.
        let config = json!({
            "created": "1970-01-01T00:00:00Z",
            "architecture": "wasm",
            "os": "wasip2",
            "layerDigests": [layer["digest"]],
            "component": { "imports": plugin.imports, "exports": plugin.exports },
        });
        let config = self.upload(CONFIG, config.to_string().into()).await?;
        let annotations = json!({ "org.opencontainers.image.version": plugin.version, "org.opencontainers.image.description": plugin.summary });
        let manifest = json!({ "schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer], "annotations": annotations });
        let manifest = Bytes::from(manifest.to_string());
        let address = format!("manifests/{tag}");
        let stored =
            self.send(Method::PUT, &address, Some((MANIFEST, manifest.clone())), MAX_DOCUMENT).await?;
        // A registry must answer 201. A proxy's block page may have the status 200.
        if stored.status() != http::StatusCode::CREATED {
            return Err(Error::Registry(format!(
                "the answer to the upload is {} instead of 201 Created, so the plugin may not be published; check for a proxy in between",
                stored.status()
            )));
        }
        Ok(Reference { digest: Some(digest(&manifest)), ..self.reference.clone() })
    }

    /// Uploads a blob, and returns its OCI descriptor.
    async fn upload(&mut self, media_type: &str, blob: Bytes) -> Result<Value> {
        let begun =
            self.send(Method::POST, "blobs/uploads/", Some((BYTES, Bytes::new())), MAX_DOCUMENT).await?;
        let (place, digest, size) = (header(&begun, LOCATION), digest(&blob), blob.len());
        let address = format!("{place}{}digest={digest}", if place.contains('?') { '&' } else { '?' });
        self.send(Method::PUT, &address, Some((BYTES, blob)), MAX_DOCUMENT).await?;
        Ok(json!({ "mediaType": media_type, "digest": digest, "size": size }))
    }
}
