//! The page "Receivers".

pub(super) mod edit;

use askama::Template;
use axum::response::Response;

use self::edit::{KINDS, type_of};
use super::form::Form;
use super::frame::{Frame, render, tenants};
use crate::admission::receivers::{self as admission, TestResult};
use crate::api::auth::Caller;
use crate::gate::Action;
use crate::problem::Result;
use crate::queries::receivers::{self, Receivers};

#[derive(Template)]
#[template(path = "receivers.html")]
struct List<'a> {
    frame: Frame,
    tenant: String,
    tenants: Vec<String>,
    receivers: Receivers,
    /// The names of the watches that tell each receiver.
    users: receivers::Users,
    tested: Vec<TestResult>,
    /// The form from which the reader has come to add a receiver.
    back: &'a str,
}

pub(super) async fn list(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let tenant = app.gate.tenant_of(&principal, form.filled("tenant"))?;
    let tested = match (form.filled("remove"), form.filled("watch")) {
        _ if !form.is_sent => Vec::new(),
        (Some(name), _) => admission::remove(&app, &principal, &tenant, name).await.map(|()| Vec::new())?,
        (_, Some(id)) => admission::test_inquiry(&app, &principal, id).await?.items,
        _ => admission::test_named(&app, &principal, &tenant, form.get("test")).await?.items,
    };
    let mut receivers = receivers::list(&app, &principal, &tenant).await?;
    // Now leads here with the failures of all tenants that the reader sees.
    receivers.failing = receivers::failing(&app, principal.sees())?;
    let users = receivers::users(&app, &tenant).await?;
    render(&List {
        frame,
        tenant,
        tenants: tenants(&app, &principal),
        receivers,
        users,
        tested,
        back: form.back(""),
    })
}
