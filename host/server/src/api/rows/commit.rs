//! Decodes a request and commits its rows, together with the markers of what could not be read.

use axum::body::Body;
use bytes::Bytes;
use http::{HeaderMap, header};
use inquisitor_conductor::MAX_PUSH_BYTES;
use inquisitor_journal::Command;
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Substrate;
use inquisitor_substrate::file::TextFormat;
use inquisitor_substrate::message::{self, Decoded, Decoder, Message, Refused};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admission::admit_bytes;
use crate::api::extract;
use crate::app::App;
use crate::clock::now;
use crate::gate::{Action, Permit, Principal};
use crate::listen::reserve;
use crate::metrics::PushOutcome;
use crate::problem::{Kind, Problem, Result};
use crate::queries::plan::from_plan;

const _: () = assert!(message::MAX_BYTES <= MAX_PUSH_BYTES);

/// The result of pushing rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pushed {
    /// Rows that were taken.
    pub rows: usize,
    /// Rows that have none of the columns that the manifest declares, apart from a time. They are dropped.
    pub ignored: usize,
    /// Rows that could not be read, in whole or in part. Each is a loss. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unreadable: usize,
    /// The line and the reason for the first ten of those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<String>,
    /// If the request had no reading: why, with the names of the fields that it had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// The unit of times in the line protocol.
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

/// The body of a request, and what the request says about it.
#[derive(Clone)]
pub(super) struct Sent {
    pub(super) body: Bytes,
    pub(super) format: Option<TextFormat>,
    pub(super) precision: Precision,
}

/// Reads the body. One in an encoding that the decoder does not know must not be parsed, because it would look like lost rows.
/// `other_encoding` is the kind of that problem.
pub(super) async fn body(headers: &HeaderMap, body: Body, other_encoding: Kind) -> Result<Bytes> {
    let coding = headers.get(header::CONTENT_ENCODING).map(|coding| coding.as_bytes().to_ascii_lowercase());
    let is_packed = match coding.as_deref() {
        None | Some(b"" | b"identity") => false,
        Some(b"gzip" | b"x-gzip") => true,
        Some(_) => {
            return Err(Problem::new(other_encoding, "`Content-Encoding` must be `gzip` or `identity`"));
        }
    };
    let body = extract::body(body, MAX_PUSH_BYTES as u64).await?;
    if is_packed && !message::is_packed(&body) {
        return Err(Problem::bad_request("the body is no gzip, although `Content-Encoding` says so"));
    }
    Ok(body)
}

/// Gives the rows to a running inquiry. Whatever could be read is committed before a problem with the rest is returned.
pub(super) async fn keep(
    app: &App,
    principal: &Principal,
    permit: Permit,
    (tenant, inquiry): (&str, &str),
    sent: Sent,
) -> Result<Pushed> {
    let substrate = from_plan(app, inquiry, |plan| plan.pushed_source().cloned()).await?;
    let Some(Substrate::Push { parameters }) = substrate.flatten() else {
        return Err(Problem::conflict("the inquiry takes no rows: its substrate is not of the type `push`"));
    };
    let at = now();
    let decode = move || {
        let Sent { body, format, precision } = sent;
        let decoder = Decoder::new(&parameters)
            .map_err(|problems| Problem::conflict(ParameterProblem::list(&problems)))?;
        let message = Message { format, precision: Some(precision as i64), ..Message::new(&body, at) };
        decoder.decode(&message).map_err(|refused| match refused {
            Refused::TooLarge => Problem::new(Kind::TooLarge, refused.to_string()),
            Refused::BrokenGzip(_) => Problem::bad_request(refused.to_string()),
        })
    };
    let note = |outcome: PushOutcome, why: Option<String>| {
        app.metrics.pushed(outcome);
        app.caches.empty_pushes.note(inquiry, why.map(|why| (at, why)));
    };
    let decoded = app.in_turn(principal, decode).await?;
    let Decoded { lines, rows, ignored, unreadable, faults, notice, is_line_protocol, .. } =
        decoded.inspect_err(|problem| note(PushOutcome::Refused, Some(problem.detail.clone())))?;
    if !lines.is_empty() {
        // The rows may be much larger than the body was.
        let _memory = reserve(&app.budgets.bodies, Some(tenant), lines.len())?;
        admit_bytes(app, principal, Action::InquiryPush, tenant, lines.len()).await?;
        app.gate.commit(permit, Command::Push { inquiry: inquiry.to_owned(), rows: lines, at }).await?;
    }
    match (faults.first(), rows) {
        (None, _) if notice.is_some() => note(PushOutcome::NoReading, notice.clone()),
        (None, _) => note(PushOutcome::Read, None),
        (Some(first), 0) => note(PushOutcome::Unreadable, Some(first.clone())),
        (Some(_), _) => note(PushOutcome::PartlyRead, None),
    }
    match faults.first() {
        Some(first) if is_line_protocol => Err(Problem::bad_request(format!(
            "partial write: {unreadable} of the points could not be read; the others are kept, so do not send them again; {first}"
        ))),
        Some(first) if rows == 0 => {
            let errors = faults.iter().map(|fault| serde_json::json!({ "message": fault })).collect();
            let detail =
                format!("no row could be read, which is a loss if an instrument selects it; {first}");
            Err(Problem { errors, ..Problem::bad_request(detail) })
        }
        _ => Ok(Pushed { rows, ignored, unreadable, errors: faults, detail: notice }),
    }
}
