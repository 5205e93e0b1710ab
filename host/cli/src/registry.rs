//! Reaches OCI registries from the user's machine, with Docker's logins.

use std::path::Path;

use inquisitor_executor::catalogue::MAX_COMPONENT_BYTES;
use inquisitor_registry::{Client, Login, Reference};

use crate::transport::Direct;

/// The reference that stands in place of a file; `None` if it is a file.
pub(crate) fn reference(file: &Path) -> anyhow::Result<Option<Reference>> {
    Ok(match file.to_str() {
        Some(text) if Reference::is_meant(text) => Some(text.parse()?),
        // As `plugin publish` prints it, and as cosign takes it.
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
