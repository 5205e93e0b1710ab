//! Turns a key into a cookie, and removes the cookie.

use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, StatusCode, header};
use serde::Deserialize;

use super::form::Form;
use super::frame::{Frame, render};
use crate::api::extract::Query;
use crate::app::App;
use crate::gate::SESSION_COOKIE;
use crate::problem::{Kind, Problem, Result};

/// How long a cookie lasts, unless the browser is closed before.
const SHIFT: Duration = Duration::from_secs(12 * 3600);
/// How long it lasts with "Stay signed in".
const YEAR: Duration = Duration::from_secs(365 * 86_400);

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignIn<'a> {
    frame: Frame,
    back: &'a str,
    is_refused: bool,
}

#[derive(Deserialize)]
pub(super) struct Back {
    #[serde(default)]
    back: String,
}

pub(super) async fn page(
    State(app): State<Arc<App>>,
    frame: Frame,
    Query(query): Query<Back>,
) -> Result<Response> {
    if !app.gate.asks_for_key() {
        return Ok(Redirect::to("/").into_response());
    }
    render(&SignIn { frame, back: own_path(&query.back), is_refused: false })
}

pub(super) async fn sign_in(
    State(app): State<Arc<App>>,
    frame: Frame,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    let form = tokio::time::timeout(app.config.header_timeout, Form::plain(body)).await;
    let form = form.map_err(|_| Problem::new(Kind::Timeout, "the form did not arrive in time"))??;
    let (back, stays) = (own_path(form.get("back")), !form.get("stay").is_empty());
    let Some(value) = app.gate.sign_in(form.get("key"), if stays { YEAR } else { SHIFT }) else {
        return Ok(
            (StatusCode::FORBIDDEN, render(&SignIn { frame, back, is_refused: true })?).into_response()
        );
    };
    Ok(with_cookie(&value, stays.then_some(YEAR), &headers, back))
}

pub(super) async fn sign_out(headers: HeaderMap) -> Response {
    with_cookie("", Some(Duration::ZERO), &headers, "/sign-in")
}

fn with_cookie(value: &str, max_age: Option<Duration>, request: &HeaderMap, location: &str) -> Response {
    // A proxy may have ended TLS, so only the browser knows the scheme.
    let is_secure =
        request.get(header::ORIGIN).is_some_and(|origin| origin.as_bytes().starts_with(b"https:"));
    let secure = if is_secure { "; Secure" } else { "" };
    let max_age = max_age.map(|age| format!("; Max-Age={}", age.as_secs())).unwrap_or_default();
    // With `Strict`, the link in the notice of an alarm would lead to the form for signing in.
    let cookie = format!("{SESSION_COOKIE}={value}; Path=/; HttpOnly; SameSite=Lax{secure}{max_age}");
    ([(header::SET_COOKIE, cookie)], Redirect::to(location)).into_response()
}

/// The path, if a browser takes it for one of this host. Otherwise the first page.
fn own_path(path: &str) -> &str {
    let is_plain = path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_plain && path.starts_with('/') && !path.starts_with("//") { path } else { "/" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signing_in_never_leads_to_another_site() {
        assert_eq!(own_path("/inquiries?tag=a%20b"), "/inquiries?tag=a%20b");
        for foreign in
            ["", "https://a.example", "//a.example", "/\\a.example", "/\t/a.example", "javascript:1"]
        {
            assert_eq!(own_path(foreign), "/", "{foreign}");
        }
    }
}
