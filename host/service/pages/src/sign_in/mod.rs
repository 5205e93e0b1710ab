//! Signing in and out. Signing in exchanges a password, a key or an invitation for a cookie. See `provider` for single
//! sign-on.

mod cookies;
pub(super) mod provider;

use std::sync::Arc;

use askama::Template;
use axum::Extension;
use axum::extract::State;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, StatusCode, header};
use inquisitor_access::gate::{Credential, MIN_PASSWORD, Principal, SESSION_COOKIE, SentCredentials};
use inquisitor_access::people::sessions::{self, SHIFT, Visit, YEAR};
use inquisitor_access::people::{self, invitations, password};
use inquisitor_app::App;
use inquisitor_server::credentials::cookie;
use inquisitor_server::listen::RequestId;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::TimeSpan;

use self::cookies::with_session;
use crate::form::Form;
use crate::frame::{Frame, render};

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignIn<'a> {
    frame: Frame,
    form: &'a Form,
    has_provider: bool,
    /// Whether the field for a key is unfolded, because no person has an account yet or a key was just refused.
    offers_key: bool,
    refusal: Option<String>,
}

#[derive(Template)]
#[template(path = "join.html")]
struct Join {
    frame: Frame,
    name: String,
    refusal: Option<String>,
}

fn visit<'a>(headers: &'a HeaderMap, request: &'a RequestId, lasts: TimeSpan) -> Visit<'a> {
    let browser = headers.get(header::USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    Visit { request: request.as_str(), browser, lasts }
}

/// Returns the principal of the browser's session cookie.
fn signed_in(app: &App, headers: &HeaderMap, request: &RequestId) -> Result<Principal> {
    let sent = SentCredentials::NoKey { session: cookie(headers, SESSION_COOKIE), is_of_this_machine: false };
    Ok(app.gate.enter(sent, request.as_str())?.0)
}

async fn show(app: &App, frame: Frame, form: &Form, refusal: Option<String>) -> Result<Response> {
    let has_people = people::any_exist(&app.gate).await?;
    let has_provider = app.gate.has_provider();
    let offers_key = form.filled("key").is_some() || !(has_people || has_provider);
    render(&SignIn { frame, form, has_provider, offers_key, refusal })
}

pub(super) async fn page(State(app): State<Arc<App>>, frame: Frame, form: Form) -> Result<Response> {
    if !app.gate.asks_for_key() {
        return Ok(Redirect::to("/").into_response());
    }
    show(&app, frame, &form, None).await
}

pub(super) async fn sign_in(
    State(app): State<Arc<App>>,
    Extension(request): Extension<RequestId>,
    frame: Frame,
    headers: HeaderMap,
    form: Form,
) -> Result<Response> {
    let max_age = form.filled("stay").map(|_| YEAR);
    let lasts = max_age.unwrap_or(SHIFT);
    let signed_in = match form.filled("name").filter(|_| form.filled("key").is_none()) {
        Some(name) => {
            let visit = visit(&headers, &request, lasts);
            password::sign_in(&app.gate, name, form.raw("password"), &visit).await.map_err(|error| {
                let error = HttpError::from(error);
                (error.status(), error.detail().to_owned())
            })
        }
        None => app.gate.sign_in(form.get("key"), lasts.into()).ok_or_else(|| {
            (
                StatusCode::FORBIDDEN,
                "This key is unknown, revoked or expired, or it may only push rows".to_owned(),
            )
        }),
    };
    match signed_in {
        Ok(value) => Ok(with_session(&app, &headers, &value, max_age, form.back("/"))),
        Err((status, why)) => Ok((status, show(&app, frame, &form, Some(why)).await?).into_response()),
    }
}

/// Shows an invitation, and accepts it when the form is submitted. Opening the link alone does not use up the
/// invitation, because mail programs open links automatically.
pub(super) async fn join(
    State(app): State<Arc<App>>,
    Extension(request): Extension<RequestId>,
    frame: Frame,
    headers: HeaderMap,
    form: Form,
) -> Result<Response> {
    let name = invitations::find(&app.gate, form.get("code"))?.value.key.name;
    if !form.is_sent {
        return render(&Join { frame, name, refusal: None });
    }
    let visit = visit(&headers, &request, YEAR);
    match invitations::accept(&app.gate, form.get("code"), form.raw("password"), &visit).await {
        Ok(value) => Ok(with_session(&app, &headers, &value, Some(YEAR), "/")),
        Err(error) => {
            let error = HttpError::from(error);
            let refusal = Some(error.detail().to_owned());
            Ok((error.status(), render(&Join { frame, name, refusal })?).into_response())
        }
    }
}

pub(super) async fn sign_out(
    State(app): State<Arc<App>>,
    Extension(request): Extension<RequestId>,
    headers: HeaderMap,
) -> Response {
    if let Ok(principal) = signed_in(&app, &headers, &request)
        && let Credential::Session(name) = &principal.credential
    {
        // The browser forgets its cookie even if the cluster cannot be reached.
        let _ = sessions::end(&app.gate, &principal, &principal.key, name).await;
    }
    with_session(&app, &headers, "", Some(TimeSpan::ZERO), "/sign-in")
}
