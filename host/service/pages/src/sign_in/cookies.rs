//! The cookies that the pages for signing in set.

use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, header};
use inquisitor_access::gate::SESSION_COOKIE;
use inquisitor_app::App;
use inquisitor_values::TimeSpan;

/// Returns the value of a `Set-Cookie` header. Without `max_age`, the cookie ends when the browser is closed.
pub(super) fn set(
    app: &App,
    request: &HeaderMap,
    name: &str,
    value: &str,
    max_age: Option<TimeSpan>,
) -> String {
    // A proxy may have terminated TLS, so take the scheme from the browser's `Origin` header. A link sends none.
    let is_secure = match request.get(header::ORIGIN) {
        Some(origin) => origin.as_bytes().starts_with(b"https:"),
        None => app.config.link("").starts_with("https:"),
    };
    let secure = if is_secure { "; Secure" } else { "" };
    let max_age = max_age.map(|age| format!("; Max-Age={}", age.as_secs())).unwrap_or_default();
    // Use `SameSite=Lax`. With `Strict`, following the link in an alarm's notice would lead to the sign-in
    // form.
    let path = Some(app.config.path_prefix()).filter(|path| !path.is_empty()).unwrap_or("/");
    format!("{name}={value}; Path={path}; HttpOnly; SameSite=Lax{secure}{max_age}")
}

/// Sets the session cookie, and redirects to `location`.
pub(super) fn with_session(
    app: &App,
    request: &HeaderMap,
    value: &str,
    max_age: Option<TimeSpan>,
    location: &str,
) -> Response {
    ([(header::SET_COOKIE, set(app, request, SESSION_COOKIE, value, max_age))], Redirect::to(location))
        .into_response()
}
