//! HTTP requests. The host sends them: it does TLS, and adds the secrets that the manifest sets for an address.

use std::time::Duration;

use crate::context::Context;
use crate::error::Error;
pub use crate::http_message::{MAX_BODY, Request, Response};

/// Default of [`Request::timeout`].
const TIMEOUT: Duration = Duration::from_secs(10);

/// A GET request for a URL (`http://` or `https://`).
///
/// ```no_run
/// # use inquisitor_sdk::{Context, Error, http};
/// # fn level(context: &Context) -> Result<f64, Error> {
/// let status: serde_json::Value = http::get("http://10.0.0.8/status").send(context)?.json()?;
/// status["level"].as_f64().ok_or_else(|| Error::failed("the tank does not say its level"))
/// # }
/// ```
pub fn get(url: impl Into<String>) -> Request {
    request("GET", url)
}

/// A request with any method.
pub fn request(method: impl Into<String>, url: impl Into<String>) -> Request {
    Request {
        method: method.into(),
        url: url.into(),
        headers: Vec::new(),
        body: Vec::new(),
        timeout: TIMEOUT,
    }
}

impl Request {
    /// Send the request and wait for the whole answer. Redirects are not followed, because their target may not be granted.
    ///
    /// # Errors
    /// If no answer comes in time, its body has more than [`MAX_BODY`] bytes, or its status is 400 or above. For a
    /// status of 500 or above, and for 408, 425 and 429, the host retries after the time that the server names.
    pub fn send(self, context: &Context) -> Result<Response, Error> {
        let mut response = exchange(context, &self)?;
        response.url.clone_from(&self.url);
        if response.status < 400 {
            return Ok(response);
        }
        let message = format!("{} answered {}", self.url, response.status);
        if response.status < 500 && ![408, 425, 429].contains(&response.status) {
            return Err(Error::failed(message));
        }
        let error = Error::unavailable(message);
        Err(match response.header("retry-after").and_then(|wait| wait.parse().ok()) {
            Some(seconds) => error.retry_after(Duration::from_secs(seconds)),
            None => error,
        })
    }
}

/// In a component this is not part of the `Host` trait, so that instruments that send no request do not contain the
/// code for it.
#[cfg(target_arch = "wasm32")]
fn exchange(_: &Context, request: &Request) -> Result<Response, Error> {
    crate::guest::http::request(request)
}

#[cfg(not(target_arch = "wasm32"))]
fn exchange(context: &Context, request: &Request) -> Result<Response, Error> {
    context.host().request(request)
}
