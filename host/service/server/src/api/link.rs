//! The endpoints that a site calls. They take only a site's key, and are no part of the described API.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{FromRequestParts, State};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use http::header;
use http::request::Parts;
use inquisitor_access::gate::Principal;
use inquisitor_app::App;
use inquisitor_app::admission::sites::{self, Link};
use inquisitor_site::protocol::{Join, Joined, MAX_BODY, VERSION, VERSION_HEADER, pack, unpack};
use inquisitor_values::{Digest, TenantName};
use serde::{Deserialize, Serialize};

use super::extract::{self, Path};
use crate::credentials::bearer;
use crate::listen::{DELIVERIES, REPORTS};
use crate::problem::{HttpError, Result};

/// The largest request to join. Anybody may send one.
const MAX_JOIN: u64 = 1 << 10;

pub(super) fn routes() -> Router<Arc<App>> {
    Router::new()
        .route("/v1/link/{tenant}/{site}/join", post(join))
        .route(REPORTS, post(report))
        .route(DELIVERIES, post(deliver))
        .route("/v1/link/{tenant}/{site}/plugins/{digest}", get(plugin))
}

#[derive(Deserialize)]
struct Named {
    tenant: TenantName,
    site: String,
    digest: Option<String>,
}

/// A site that has shown its key, before its body is read.
struct Sender(Link);

impl FromRequestParts<Arc<App>> for Sender {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self> {
        let Path(Named { tenant, site, .. }) = Path::from_request_parts(parts, app).await?;
        let link = Link::open(app, tenant, site, &bearer(&parts.headers).unwrap_or_default()).await?;
        let text =
            |name: &str| parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        if text(VERSION_HEADER) != VERSION {
            let release = text("user-agent").trim_start_matches("inquisitor/");
            return Err(sites::refuse_version(app, &link, release).await?.into());
        }
        Ok(Self(link))
    }
}

fn unreadable(error: impl std::fmt::Display) -> HttpError {
    HttpError::bad_request(format!("the body cannot be read: {error}"))
}

/// The principal lets the response use the memory of its tenant, and not that of strangers.
fn answer(link: &Link, media_type: &'static str, body: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, media_type)], axum::Extension::<Principal>(link.principal()), body)
        .into_response()
}

fn packed(link: &Link, message: &impl Serialize) -> Result<Response> {
    Ok(answer(link, "application/zstd", pack(message).map_err(|error| HttpError::internal(&error))?))
}

async fn join(
    State(app): State<Arc<App>>,
    Path(named): Path<Named>,
    body: Body,
) -> Result<axum::Json<Joined>> {
    let join: Join = serde_json::from_slice(&extract::body(body, MAX_JOIN).await?).map_err(unreadable)?;
    let key = join.key.clone();
    sites::join(&app, &named.tenant, &named.site, join).await?;
    Ok(axum::Json(Joined { key }))
}

async fn report(State(app): State<Arc<App>>, Sender(link): Sender, body: Body) -> Result<Response> {
    let report = unpack(&extract::body(body, MAX_BODY as u64).await?).map_err(unreadable)?;
    packed(&link, &sites::report(&app, &link, report).await?)
}

async fn deliver(State(app): State<Arc<App>>, Sender(link): Sender, body: Body) -> Result<Response> {
    packed(&link, &sites::deliver(&app, &link, extract::body(body, MAX_BODY as u64).await?).await?)
}

async fn plugin(
    State(app): State<Arc<App>>,
    Sender(link): Sender,
    Path(named): Path<Named>,
) -> Result<Response> {
    let digest = Digest::from_hex(named.digest.unwrap_or_default());
    Ok(answer(&link, "application/wasm", sites::plugin(&app, &link, digest).await?))
}
