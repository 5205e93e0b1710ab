//! The middleware for pages. It authenticates requests, blocks cross-site requests, and renders errors as
//! pages.

use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderName, HeaderValue, header};
use inquisitor_access::error::AppError;
use inquisitor_access::gate::Principal;
use inquisitor_access::obstacle::Obstacles;
use inquisitor_api_types::violation::Remedy;
use inquisitor_app::App;
use inquisitor_app::queries::consistency;
use inquisitor_server::api::auth;
use inquisitor_server::credentials::{Cookies, is_from_other_site};
use inquisitor_server::listen::RequestId;
use inquisitor_server::problem::{HttpError, Result};

use crate::frame::{CutOff, Frame, link, render};

/// The Content Security Policy. Pages may not load anything from other origins, may not have inline scripts
/// or styles, and may not be framed.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The headers of every page, unless its handler sets them.
const HEADERS: [(HeaderName, &str); 3] = [
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::CACHE_CONTROL, "no-store"),
    // With `no-referrer`, browsers would send forms with `Origin: null`.
    (header::REFERRER_POLICY, "same-origin"),
];

const MAX_MISTAKES: usize = 20;

/// How long a page request waits for this member to catch up with a majority of the cluster.
const CATCH_UP: Duration = Duration::from_secs(1);

#[derive(Template)]
#[template(path = "error.html")]
struct ErrorPage {
    frame: Frame,
    error: HttpError,
    request: String,
}

impl ErrorPage {
    fn heading(&self) -> &'static str {
        match self.error.status().as_u16() {
            403 => "This is not allowed",
            404 => "This is not here",
            429 | 503 => "The host cannot answer yet",
            500.. => "Something is wrong with this host",
            _ => "That did not work",
        }
    }

    /// Returns the messages of the error's individual mistakes, except those that the error's main text
    /// already contains.
    fn mistakes(&self) -> Vec<&str> {
        let HttpError::App(error) = &self.error else { return Vec::new() };
        let mut messages: Vec<&str> = match error {
            AppError::Invalid { mistakes, .. } => mistakes.iter().map(|one| one.message.as_str()).collect(),
            AppError::Forbidden { obstacles, .. } => {
                obstacles.violations.iter().map(|one| one.message.as_str()).collect()
            }
            AppError::InvalidManifest { diagnostics, .. } => {
                diagnostics.iter().map(|one| one.message.as_str()).collect()
            }
            AppError::InvalidPlugin { findings, .. } => {
                findings.iter().map(|one| one.message.as_str()).collect()
            }
            _ => Vec::new(),
        };
        messages.retain(|message| !error.detail().contains(message));
        messages.truncate(MAX_MISTAKES);
        messages
    }

    fn remedies(&self) -> &[Remedy] {
        match &self.error {
            HttpError::App(error) => error.remedies(),
            _ => &[],
        }
    }
}

/// Rejects cross-site requests that would change state, renders errors as pages, and adds the headers that
/// all pages have.
pub(super) async fn protect(State(app): State<Arc<App>>, request: Request, next: Next) -> Result<Response> {
    let path = request.uri().path().to_owned();
    let id = RequestId::of(request.extensions()).to_owned();
    let mut response = if !request.method().is_safe()
        && is_from_other_site(&request, app.config.external_url.as_ref())
    {
        let detail = "the form was sent by another site; behind a proxy that changes the header Host, set EXTERNAL_URL";
        HttpError::App(AppError::forbidden(detail, Obstacles::default())).into_response()
    } else {
        next.run(request).await
    };
    if let Some(error) = response.extensions_mut().remove::<HttpError>() {
        let frame = Frame::new(&app, response.extensions().get::<Principal>().cloned(), &path, None);
        let (page, body) = render(&ErrorPage { frame, error, request: id })?.into_parts();
        response.headers_mut().remove(header::CONTENT_LENGTH);
        response.headers_mut().extend(page.headers);
        response.extensions_mut().extend(page.extensions);
        *response.body_mut() = body;
    }
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    Ok(response)
}

/// Authenticates a request. A browser without a valid cookie is redirected to the sign-in page.
pub(super) async fn enter(State(app): State<Arc<App>>, request: Request, next: Next) -> Result<Response> {
    let uri = request.uri().clone();
    match auth::pass(&app, Cookies::Accepted, request, next).await {
        Err(HttpError::App(AppError::Unauthenticated(_))) if app.gate.asks_for_key() => {
            let back = uri.path_and_query().map_or("/", http::uri::PathAndQuery::as_str);
            Ok(Redirect::to(&link("/sign-in", &[("back", back)])).into_response())
        }
        passed => passed,
    }
}

/// Waits until this member has caught up with the cluster. If no majority responds, the page shows this
/// member's local state with a warning.
pub(super) async fn catch_up(
    State(app): State<Arc<App>>,
    mut request: Request,
    next: Next,
) -> Result<Response> {
    let principal = request.extensions().get::<Principal>();
    if !consistency::try_catch_up(&app, principal, CATCH_UP).await? {
        request.extensions_mut().insert(CutOff);
    }
    Ok(next.run(request).await)
}
