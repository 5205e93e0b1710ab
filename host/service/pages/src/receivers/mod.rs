//! The page "Receivers".

pub(super) mod edit;

use askama::Template;
use axum::response::Response;
use inquisitor_access::gate::Action;
use inquisitor_api_types::receivers::{Receivers, TestResult};
use inquisitor_app::admission::receivers as admission;
use inquisitor_app::queries::{receivers, tenants, watches};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::Result;
use inquisitor_values::{InquiryId, TenantName};

use self::edit::{KINDS, type_of};
use crate::form::Form;
use crate::frame::{Frame, render};

#[derive(Template)]
#[template(path = "receivers.html")]
struct List<'a> {
    frame: Frame,
    tenant: TenantName,
    tenants: Vec<TenantName>,
    receivers: Receivers,
    /// The names of the watches that notify each receiver.
    users: receivers::Users,
    tested: Vec<TestResult>,
    /// The path of the form that the reader left in order to add a receiver.
    back: &'a str,
}

pub(super) async fn list(Caller(app, principal): Caller, frame: Frame, form: Form) -> Result<Response> {
    let tenant = app.gate.tenant_of(&principal, form.filled("tenant"))?;
    let tested = match (form.filled("remove"), form.filled("watch")) {
        _ if !form.is_sent => Vec::new(),
        (Some(name), _) => admission::remove(&app, &form.with_reason(&principal)?, &tenant, name)
            .await
            .map(|()| Vec::new())?,
        (_, Some(id)) => admission::test_inquiry(&app, &principal, &InquiryId::new(id)).await?.items,
        _ => admission::test_named(&app, &principal, &tenant, form.get("test")).await?.items,
    };
    let mut receivers = receivers::list(&app, &principal, &tenant).await?;
    // List the failing receivers of every tenant that the reader can see, not only of the selected tenant.
    // The page "Now" links here for all of these failures.
    receivers.failing = receivers::failing(&app, &principal)?;
    let running = watches::seen(&app, &principal.within(Some(tenant.clone()))).await?;
    let users = receivers::users_among(&app, running).await?;
    render(&List {
        frame,
        tenant,
        tenants: tenants::choices(&app, &principal),
        receivers,
        users,
        tested,
        back: form.back(""),
    })
}
