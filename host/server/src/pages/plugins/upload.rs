//! Uploads a plugin from the page.

use std::sync::Arc;

use axum::body::Body;
use axum::response::Redirect;
use http::HeaderMap;
use serde::Deserialize;

use crate::api::auth::Caller;
use crate::api::extract::Query;
use crate::api::install::Installation;
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::pages::form::Form;
use crate::problem::{Problem, Result};

/// The most tenants that the form offers.
const MAX_TENANTS: usize = 200;

/// What the form offers.
pub(super) struct Offer {
    pub(super) max_bytes: u64,
    /// The limit without JavaScript. The host holds such a form in memory.
    pub(super) max_form_bytes: u64,
    /// The tenants among which a key above tenants may choose.
    pub(super) tenants: Vec<String>,
}

impl Offer {
    pub(super) fn to(app: &App, principal: &Principal) -> Self {
        let (registry, chooses) =
            (app.conductor.registry(), principal.sees().is_none() && principal.may(Action::TenantRead));
        let tenants =
            registry.tenants().filter(|_| chooses).take(MAX_TENANTS).map(|tenant| tenant.name.clone());
        Self {
            max_bytes: app.config.max_plugin_bytes,
            max_form_bytes: app.config.max_body_bytes,
            tenants: tenants.collect(),
        }
    }
}

/// The fields of the form. An empty one is not set.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(in crate::pages) struct Fields {
    tenant: String,
    replace: String,
}

/// The script sends the component as the body, which goes to the disk as it arrives.
pub(in crate::pages) async fn raw(
    Caller(app, principal): Caller,
    Query(fields): Query<Fields>,
    headers: HeaderMap,
    body: Body,
) -> Result<Redirect> {
    install(&app, principal, &fields, &headers, body).await
}

pub(in crate::pages) async fn form(
    Caller(app, principal): Caller,
    headers: HeaderMap,
    body: Body,
) -> Result<Redirect> {
    app.gate.require(&principal, Action::PluginUpload).await?;
    let mut form = Form::with_files(&headers, body, app.config.max_body_bytes).await?;
    let (_, component) =
        form.files.pop().ok_or_else(|| Problem::bad_request("choose the file of a component"))?;
    let fields = Fields { tenant: form.get("tenant").to_owned(), replace: form.get("replace").to_owned() };
    install(&app, principal, &fields, &HeaderMap::new(), component.into()).await
}

async fn install(
    app: &Arc<App>,
    principal: Principal,
    fields: &Fields,
    headers: &HeaderMap,
    body: Body,
) -> Result<Redirect> {
    let tenant = Some(fields.tenant.as_str()).filter(|tenant| !tenant.is_empty());
    let installation =
        Installation::begin(app, principal, tenant, !fields.replace.is_empty(), headers, body).await?;
    Ok(Redirect::to(&format!("/plugins/{}?installed", installation.run().await?.plugin.plugin.digest())))
}
