//! Forwards a request to a member, with the caller's own key. Bodies are streamed in both directions.
//!
//! The leader is tried first, for two reasons. Only the leader has an inquiry's live events, and the leader
//! can answer a read without asking another member.

use std::sync::Arc;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::response::Response;
use futures::StreamExt as _;
use http::{HeaderMap, HeaderName, HeaderValue, Uri, Version, header};
use inquisitor_access::error::AppError;
use inquisitor_leases::worker::Members;
use tokio_util::sync::CancellationToken;

use super::tunnels::{SendError, Tunnels};
use crate::listen::{self, OpenConnection, RequestId};
use crate::problem::{HttpError, Result};

/// Headers that describe one connection, and are not passed on (RFC 9110, section 7.6.1).
const HOP_BY_HOP: [&str; 6] =
    ["connection", "keep-alive", "proxy-connection", "te", "transfer-encoding", "upgrade"];

pub(super) struct Proxy {
    pub(super) members: Members,
    tunnels: Tunnels,
    /// Cancelled when the worker stops. Cancellation closes the event streams, which would otherwise stay
    /// open.
    pub(super) stopping: CancellationToken,
}

impl Proxy {
    pub(super) fn new(members: Members) -> Self {
        Self { members, tunnels: Tunnels::default(), stopping: CancellationToken::new() }
    }

    /// Returns the response of the first member that accepts the request. A request that a member may already
    /// have seen is retried only if it is a read.
    pub(super) async fn forward(&self, request: Request) -> Result<Response> {
        let connection = request.extensions().get::<Arc<OpenConnection>>().cloned();
        let mut request = for_member(request);
        let mut problems = Vec::new();
        for member in self.members.reached() {
            let again = copy_of_read(&request);
            request = match (self.tunnels.send(&member, request).await, again) {
                (Ok(response), _) => {
                    return Ok(self.for_client(response.map(Body::new), connection.as_deref()));
                }
                (Err(SendError::Unsent(request, why)), _) => {
                    problems.push(why);
                    *request
                }
                (Err(SendError::Unanswered(why)), Some(again)) => {
                    problems.push(why);
                    again
                }
                (Err(SendError::Unanswered(why)), None) => {
                    return Err(unavailable(format!(
                        "the member did not answer, and may have made the change: {why}"
                    )));
                }
            };
        }
        problems.extend(self.members.problems());
        Err(unavailable(format!("this worker reaches no member: {}", problems.join("; "))))
    }

    fn for_client(&self, mut response: Response, connection: Option<&OpenConnection>) -> Response {
        remove_hop_by_hop(response.headers_mut());
        if let (true, Some(connection)) = (listen::learn_sender(&mut response), connection) {
            connection.has_good_key();
        }
        let kind = response.headers().get(header::CONTENT_TYPE);
        if !kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream")) {
            return response;
        }
        let stopping = self.stopping.clone().cancelled_owned();
        response.map(|events| Body::from_stream(events.into_data_stream().take_until(stopping)))
    }
}

/// Prepares a request for forwarding to a member. Converts it to HTTP/1.1, and adds the request id that this
/// worker uses in its log.
fn for_member(request: Request) -> Request {
    let (mut head, body) = request.into_parts();
    remove_hop_by_hop(&mut head.headers);
    // HTTP/2 carries the host name in the URI, and an HTTP/1.0 request may have no host name.
    let host = head.uri.authority().and_then(|host| HeaderValue::from_str(host.as_str()).ok());
    head.headers.entry(header::HOST).or_insert(host.unwrap_or(HeaderValue::from_static("")));
    if let Ok(id) = HeaderValue::from_str(RequestId::of(&head.extensions)) {
        head.headers.insert(HeaderName::from_static("x-request-id"), id);
    }
    head.uri = head.uri.path_and_query().cloned().map(Uri::from).unwrap_or_default();
    head.version = Version::HTTP_11;
    head.extensions.clear();
    Request::from_parts(head, body)
}

/// Returns a copy of the request for a retry, provided that its method is safe and it has no body.
fn copy_of_read(request: &Request) -> Option<Request> {
    if !request.method().is_safe() || !request.body().is_end_stream() {
        return None;
    }
    let mut copy = Request::new(Body::empty());
    *copy.method_mut() = request.method().clone();
    *copy.uri_mut() = request.uri().clone();
    *copy.headers_mut() = request.headers().clone();
    Some(copy)
}

fn remove_hop_by_hop(headers: &mut HeaderMap) {
    for name in HOP_BY_HOP {
        headers.remove(name);
    }
}

fn unavailable(detail: String) -> HttpError {
    HttpError::App(AppError::unavailable(detail, 1))
}
