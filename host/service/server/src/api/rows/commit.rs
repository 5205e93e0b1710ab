//! Decodes a request and commits its rows, together with markers for the data that could not be read.

use axum::body::Body;
use bytes::Bytes;
use http::{HeaderMap, header};
use inquisitor_access::error::{AppError, Mistake};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::rows::Pushed;
use inquisitor_app::App;
use inquisitor_app::admission::admit_bytes;
use inquisitor_app::metrics::PushOutcome;
use inquisitor_app::queries::pushes::{self, Routed};
use inquisitor_conductor::MAX_PUSH_BYTES;
use inquisitor_journal::Command;
use inquisitor_report::{Audience, cause_in_words};
use inquisitor_substrate::file::TextFormat;
use inquisitor_substrate::message::{self, Decoded, Decoder, Message, Refused};
use inquisitor_values::{InquiryId, TenantName, Timestamp};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::api::extract;
use crate::listen::reserve;
use crate::problem::{HttpError, Result};

const _: () = assert!(message::MAX_BYTES <= MAX_PUSH_BYTES);

/// The unit of timestamps in InfluxDB's line protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum Precision {
    /// Nanoseconds.
    #[default]
    Ns = 1,
    /// Microseconds.
    Us = 1_000,
    /// Milliseconds.
    Ms = 1_000_000,
    /// Seconds.
    S = 1_000_000_000,
}

/// What the content type of a request says about its body.
#[derive(Clone, Copy)]
pub(super) enum Content {
    /// The request has no content type, so the source decides.
    Unstated,
    Text(TextFormat),
    Binary,
}

/// The body of a request, with the format and the time precision that the request declares.
#[derive(Clone)]
pub(super) struct Sent {
    pub(super) body: Bytes,
    /// Whether `Content-Encoding` says that the body is compressed.
    pub(super) is_packed: bool,
    pub(super) content: Content,
    pub(super) precision: Precision,
}

impl Sent {
    fn decode(&self, decoder: &Decoder, at: Timestamp) -> Result<Decoded> {
        let message =
            Message { precision: Some(self.precision as i64), ..Message::new(&self.body, at.as_nanos()) };
        let decoded = match (self.content, decoder.takes_binary()) {
            (Content::Text(format), _) => decoder.decode(&Message { format: Some(format), ..message }),
            (Content::Unstated, false) => decoder.decode(&message),
            (Content::Binary, false) => {
                let detail = "the source takes no binary messages; declare `types: { value: bytes }` without a \
                              `format` in its parameters, or send application/json, text/csv or text/plain";
                return Err(HttpError::UnsupportedMediaType(detail.to_owned()));
            }
            (_, true) if self.is_packed => message::unpacked_once(&self.body)
                .and_then(|body| decoder.decode_binary(&Message { body: &body, ..message })),
            (_, true) => decoder.decode_binary(&message),
        };
        decoded.map_err(|refused| match refused {
            Refused::TooLarge => HttpError::App(AppError::TooLarge(refused.to_string())),
            Refused::BrokenGzip(_) => HttpError::bad_request(refused.to_string()),
        })
    }
}

/// Reads the body of a push. A body with an unsupported `Content-Encoding` is rejected with the error that
/// `other_encoding` creates. Without this check, the encoded body would be parsed as it is, and its rows
/// would wrongly be recorded as lost.
pub(super) async fn receive(
    headers: &HeaderMap,
    body: Body,
    content: Content,
    precision: Precision,
    other_encoding: fn(String) -> HttpError,
) -> Result<Sent> {
    let coding = headers.get(header::CONTENT_ENCODING).map(|coding| coding.as_bytes().to_ascii_lowercase());
    let is_packed = match coding.as_deref() {
        None | Some(b"" | b"identity") => false,
        Some(b"gzip" | b"x-gzip") => true,
        Some(_) => {
            return Err(other_encoding("`Content-Encoding` must be `gzip` or `identity`".to_owned()));
        }
    };
    let body = extract::body(body, MAX_PUSH_BYTES as u64).await?;
    if is_packed && !message::is_packed(&body) {
        return Err(HttpError::bad_request("the body is no gzip, although `Content-Encoding` says so"));
    }
    Ok(Sent { body, is_packed, content, precision })
}

/// Commits the rows of a request to a running inquiry. If some rows are unreadable, this function may return
/// an error for them, but it still commits the readable rows.
pub(super) async fn keep(
    app: &App,
    principal: &Principal,
    permit: Permit,
    (tenant, inquiry): (&TenantName, &InquiryId),
    sent: Sent,
) -> Result<Pushed> {
    let Some(target) = pushes::target(app, inquiry).await? else {
        return Err(HttpError::conflict(
            "the inquiry takes no rows: its substrate is not of the type `push`, or its site takes them",
        ));
    };
    let at = Timestamp::now();
    target.note(app, tenant, &sent.body, at);
    let decode = move || {
        let decoder = target.decoder()?;
        let decoded = sent.decode(&decoder, at)?;
        let routed = target.route(&decoded.lines);
        Ok::<_, HttpError>((decoded, routed))
    };
    let note = |outcome: PushOutcome, why: Option<String>| {
        app.metrics.pushed(outcome);
        app.caches.empty_pushes.note(inquiry, why.map(|why| (at, why)));
    };
    let decoded = app.in_turn(principal, decode).await?;
    let (Decoded { lines, rows, ignored, unreadable, faults, notice, is_line_protocol, .. }, routed) =
        decoded.inspect_err(|error| note(PushOutcome::Refused, Some(error.detail().to_owned())))?;
    let Routed { routes, unselected } = routed;
    let unselected = unselected.min(rows);
    let faults: Vec<String> = faults.iter().map(|fault| cause_in_words(fault, Audience::Manifest)).collect();
    if !lines.is_empty() {
        // Reserve memory for the converted rows, because they may be much larger than the request body.
        let _memory = reserve(&app.budgets.bodies, Some(tenant), lines.len())?;
        admit_bytes(app, principal, Action::InquiryPush, tenant, lines.len()).await?;
        app.gate
            .commit(permit, Command::Push { inquiry: inquiry.to_owned(), rows: lines, routes, at })
            .await?;
    }
    match (faults.first(), rows) {
        (None, _) if notice.is_some() => note(PushOutcome::NoReading, notice.clone()),
        (None, _) => note(PushOutcome::Read, None),
        (Some(first), 0) => note(PushOutcome::Unreadable, Some(first.clone())),
        (Some(_), _) => note(PushOutcome::PartlyRead, None),
    }
    match faults.first() {
        Some(first) if is_line_protocol => Err(HttpError::bad_request(format!(
            "partial write: {unreadable} of the points could not be read; the others are kept, so do not send them again; {first}"
        ))),
        Some(first) if rows == 0 => {
            let mistakes =
                faults.iter().map(|fault| Mistake { message: fault.clone(), path: None }).collect();
            let detail =
                format!("no row could be read, which is a loss if an instrument selects it; {first}");
            Err(AppError::Invalid { detail, mistakes }.into())
        }
        _ => {
            let mut detail = notice;
            if rows > 0 && unselected == rows {
                detail.get_or_insert_with(|| "no instrument selects these rows with its `where`".to_owned());
            }
            Ok(Pushed {
                rows: rows - unselected,
                ignored: ignored + unselected,
                unreadable,
                errors: faults,
                detail,
            })
        }
    }
}

/// Returns whether the rows were rejected because of the state of the inquiry or the cluster, for example
/// because the inquiry has just ended.
pub(super) fn is_conflict(error: &HttpError) -> bool {
    matches!(error, HttpError::App(AppError::Conflict(_) | AppError::UpgradeIncomplete(_)))
}
