//! Reaches OCI registries from the user's machine, with Docker's logins and the usual proxy variables.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use inquisitor_executor::catalogue::MAX_COMPONENT_BYTES;
use inquisitor_net::networks::is_reserved;
use inquisitor_registry::{Client, Login, Reference, Transport, certificates};

const CONNECT: Duration = Duration::from_secs(15);
/// The time of one request, which may carry a whole component.
const TIMEOUT: Duration = Duration::from_secs(600);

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

struct Direct;

impl Transport for Direct {
    fn send(
        &self,
        authority: String,
        request: Request<Bytes>,
        limit: usize,
    ) -> BoxFuture<'_, Result<Response<Vec<u8>>, String>> {
        Box::pin(async move {
            send(&authority, request, limit).await.map_err(|error| error.root_cause().to_string())
        })
    }
}

async fn send(authority: &str, request: Request<Bytes>, limit: usize) -> anyhow::Result<Response<Vec<u8>>> {
    let mut client = reqwest::Client::builder()
        .redirect(reqwest::redirect::Policy::none())
        .connect_timeout(CONNECT)
        .timeout(TIMEOUT);
    if request.uri().host().is_some_and(is_reserved) {
        client = client.no_proxy();
    }
    if let Some(pem) = certificates(authority).await {
        client = client.tls_certs_only(reqwest::Certificate::from_pem_bundle(pem.as_bytes())?);
    }
    let mut answer = client.build()?.execute(request.try_into()?).await?;
    let mut response = Response::new(Vec::new());
    (*response.status_mut(), *response.headers_mut()) = (answer.status(), answer.headers().clone());
    while response.body().len() <= limit
        && let Some(next) = answer.chunk().await?
    {
        response.body_mut().extend_from_slice(&next);
    }
    Ok(response)
}
