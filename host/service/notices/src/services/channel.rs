//! The channel to one receiver, and the HTTP code that all services share.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, USER_AGENT};
use http::request::Builder;
use http::{HeaderName, HeaderValue, Request, Response, StatusCode};
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use inquisitor_net::http::{Destination, Transport, basic, describe_error, retry_after};
use inquisitor_net::redact::Redactor;
use inquisitor_net::{Egress, Grants};
use inquisitor_values::Timestamp;
use inquisitor_values::text::cut;
use serde_json::Value;
use tokio::time::timeout;

use super::mail_sessions::MailSessions;
use super::receipt::is_receipt;
use super::undelivered::{AFTER_REFUSAL, SendResult, Undelivered};

/// The timeout for each stage of a request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(15);
/// The maximum number of bytes that are read from a response. `MAX_WHY` is the maximum length in bytes of a
/// failure's reason.
const MAX_ANSWER: usize = 256 << 10;
const MAX_WHY: usize = 400;

pub(crate) struct Channel {
    /// The receiver, with its secrets resolved.
    pub(crate) receiver: Receiver,
    pub(crate) egress: Egress,
    pub(crate) grants: Grants,
    pub(crate) redactor: Redactor,
    /// The base URL for links to the pages.
    pub(crate) pages: String,
    /// When the channel was opened.
    pub(crate) now: Timestamp,
    pub(crate) greeting_timeout: Duration,
    pub(crate) mail: Arc<MailSessions>,
    pub(crate) transport: Option<Arc<dyn Transport + Send>>,
}

impl Channel {
    /// Removes secrets from an error so that it can be shown. A server may echo a secret in its response.
    pub(crate) fn redacted(&self, sent: SendResult) -> SendResult {
        sent.map_err(|mut error| {
            self.redactor.redact(&mut error.why);
            Undelivered { why: cut(&error.why.replace(char::is_control, " "), MAX_WHY), ..error }
        })
    }

    /// Reads a document of the service.
    pub(super) async fn get(&self, url: &str) -> SendResult<String> {
        let (_, body) = self.request(Request::get(url), String::new()).await?;
        Ok(String::from_utf8_lossy(&body).into_owned())
    }

    pub(super) async fn post(&self, url: &str, body: &Value) -> SendResult {
        self.send(Request::post(url), body.to_string()).await
    }

    /// Sends a notice. It is delivered only if the service itself says so.
    pub(super) async fn send(&self, request: Builder, body: String) -> SendResult {
        let (status, answer) = self.request(request, body).await?;
        if is_receipt(&self.receiver, status, &answer) {
            return Ok(());
        }
        let answer = describe_error(status, answer, &self.redactor);
        Err(format!("the answer is not the service's receipt; check the address and any proxy: {answer}")
            .into())
    }

    /// Sends a request with the receiver's credentials and headers, and returns a response with a 2xx status.
    async fn request(&self, mut request: Builder, body: String) -> SendResult<(StatusCode, Vec<u8>)> {
        let Receiver { kind, secret, user, password, headers, .. } = &self.receiver;
        if let Some((user, password)) = user.as_ref().zip(password.as_ref()) {
            request = request.header(AUTHORIZATION, basic(user, password));
        } else if let (ReceiverKind::Alertmanager | ReceiverKind::Ntfy, Some(token)) = (kind, secret) {
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.trim()).into_bytes());
        }
        if !body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        let mut request = request
            .header(USER_AGENT, concat!("inquisitor/", env!("CARGO_PKG_VERSION")))
            .body(body.into())?;
        for (name, value) in headers {
            request
                .headers_mut()
                .insert(HeaderName::try_from(name)?, HeaderValue::from_bytes(value.as_bytes())?);
        }
        let (head, body) = self.exchange(request).await?.into_parts();
        let status = head.status;
        if status.is_success() {
            return Ok((status, body));
        }
        let wait = match status {
            StatusCode::UNAUTHORIZED => Some(AFTER_REFUSAL),
            _ => retry_after(&head.headers),
        };
        Err(Undelivered {
            why: format!("it answered {}", describe_error(status, body, &self.redactor)),
            is_of_notice: status != StatusCode::TOO_MANY_REQUESTS && wait.is_none(),
            retry_after: wait.unwrap_or_default(),
        })
    }

    /// Sends a request as it is, and returns the response with the beginning of its body.
    pub(super) async fn exchange(&self, request: Request<Bytes>) -> SendResult<Response<Vec<u8>>> {
        if let Some(transport) = &self.transport {
            let to = Destination { authority: self.grants.http.concat(), certificates: None };
            return Ok(transport.send(to, request, MAX_ANSWER).await?);
        }
        let mut answer = Box::pin(self.egress.send(self.grants.clone(), request, TIMEOUT)).await?;
        let body = timeout(TIMEOUT, answer.beginning(MAX_ANSWER)).await.unwrap_or_default();
        Ok(answer.head.map(|()| body))
    }
}

/// Whether `host:port` is on this machine, so that a secret may be sent there without TLS.
pub(super) fn is_loopback(authority: &str) -> bool {
    authority.starts_with("localhost:")
        || authority.parse().is_ok_and(|address: SocketAddr| address.ip().is_loopback())
}
