//! Accesses OCI registries from the user's machine, with the credentials that Docker has stored.

use std::path::Path;

use inquisitor_executor::catalogue::MAX_COMPONENT_BYTES;
use inquisitor_registry::{Client, Login, Reference};

use crate::transport::Direct;

/// Parses a file argument as a registry reference. Returns `None` if the argument is an ordinary path.
pub(crate) fn reference(file: &Path) -> anyhow::Result<Option<Reference>> {
    Ok(match file.to_str() {
        Some(text) if Reference::is_meant(text) => Some(text.parse()?),
        // Accept a digest reference without `oci://`, which is the form that `plugin publish` prints and
        // cosign accepts.
        Some(text) if text.contains("@sha256:") && !file.exists() => Some(format!("oci://{text}").parse()?),
        _ => None,
    })
}

pub(crate) async fn client(reference: Reference) -> anyhow::Result<Client<'static>> {
    let login = Login::stored(&reference).await?;
    Ok(Client::open(&Direct, reference, login).await)
}

pub(crate) async fn pull(reference: Reference) -> anyhow::Result<Vec<u8>> {
    let mut client = client(reference).await?;
    let artifact = client.resolve().await?;
    Ok(client.component(&artifact, MAX_COMPONENT_BYTES).await?)
}
