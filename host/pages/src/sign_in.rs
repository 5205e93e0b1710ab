//! Signing in and out. Signing in exchanges a key or an invitation for a cookie, and signing out removes the
//! cookie.

use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::extract::State;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, StatusCode, header};
use inquisitor_app::App;
use inquisitor_app::admission::keys;
use inquisitor_app::gate::SESSION_COOKIE;
use inquisitor_server::problem::Result;

use crate::form::Form;
use crate::frame::{Frame, render};

/// How long a sign-in cookie is valid, unless the browser is closed earlier.
const SHIFT: Duration = Duration::from_secs(12 * 3600);
/// How long a cookie lasts with "Stay signed in".
const YEAR: Duration = Duration::from_secs(365 * 86_400);

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignIn<'a> {
    frame: Frame,
    back: &'a str,
    is_refused: bool,
}

#[derive(Template)]
#[template(path = "join.html")]
struct Join {
    frame: Frame,
    name: String,
}

pub(super) async fn page(State(app): State<Arc<App>>, frame: Frame, form: Form) -> Result<Response> {
    if !app.gate.asks_for_key() {
        return Ok(Redirect::to("/").into_response());
    }
    render(&SignIn { frame, back: form.back("/"), is_refused: false })
}

pub(super) async fn sign_in(
    State(app): State<Arc<App>>,
    frame: Frame,
    headers: HeaderMap,
    form: Form,
) -> Result<Response> {
    let back = form.back("/");
    let stays = !form.get("stay").is_empty();
    let Some(value) = app.gate.sign_in(form.get("key"), if stays { YEAR } else { SHIFT }) else {
        return Ok(
            (StatusCode::FORBIDDEN, render(&SignIn { frame, back, is_refused: true })?).into_response()
        );
    };
    Ok(with_cookie(&value, stays.then_some(YEAR), &headers, back))
}

/// Shows an invitation, and accepts it when the form is submitted. Opening the link alone does not use up the
/// invitation, because mail programs open links automatically.
pub(super) async fn join(
    State(app): State<Arc<App>>,
    frame: Frame,
    headers: HeaderMap,
    form: Form,
) -> Result<Response> {
    if !form.is_sent {
        return render(&Join { frame, name: keys::invitation(&app, form.get("code"))?.value.key.name });
    }
    let secret = keys::accept(&app, form.get("code")).await?;
    app.conductor.linearize().await?;
    Ok(with_cookie(&app.gate.sign_in(&secret, YEAR).unwrap_or_default(), Some(YEAR), &headers, "/"))
}

pub(super) async fn sign_out(headers: HeaderMap) -> Response {
    with_cookie("", Some(Duration::ZERO), &headers, "/sign-in")
}

fn with_cookie(value: &str, max_age: Option<Duration>, request: &HeaderMap, location: &str) -> Response {
    // A proxy may have terminated TLS, so take the scheme from the browser's `Origin` header.
    let is_secure =
        request.get(header::ORIGIN).is_some_and(|origin| origin.as_bytes().starts_with(b"https:"));
    let secure = if is_secure { "; Secure" } else { "" };
    let max_age = max_age.map(|age| format!("; Max-Age={}", age.as_secs())).unwrap_or_default();
    // Use `SameSite=Lax`. With `Strict`, following the link in an alarm's notice would lead to the sign-in
    // form.
    let cookie = format!("{SESSION_COOKIE}={value}; Path=/; HttpOnly; SameSite=Lax{secure}{max_age}");
    ([(header::SET_COOKIE, cookie)], Redirect::to(location)).into_response()
}
