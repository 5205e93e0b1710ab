//! Rows that are pushed to inquiries whose substrate takes them.
//!
//! All formats (JSON lines, CSV, InfluxDB's line protocol) are converted to JSON lines with a time. These are read once as
//! an instrument would read them, because a row that no instrument can read would block the rows behind it. Then they are
//! committed.

mod influx;
mod lines;

use std::io::{Seek as _, Write as _};
use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use bytes::Bytes;
use http::HeaderMap;
use inquisitor_conductor::MAX_PUSH_BYTES;
use inquisitor_engine::journal::Command;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_substrate::batch::Selection;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::extract::{self, Path, Query, content_type, expect_type};
use super::inquiries;
use super::problems::OfSomething;
use super::shared::{from_plan, in_turn};
use crate::app::{App, now};
use crate::gate::{Action, Caller, Permit, Principal, admit_bytes};
use crate::problem::{Problem, Result};
use lines::{Form, Lines};

#[cfg(test)]
pub(crate) use influx::PATH as INFLUX_PATH;
pub(crate) use influx::errors as influx_errors;

/// Rows that are checked at once. Few, because each may have a thousand columns.
const AT_ONCE: usize = 100;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(push)).merge(influx::routes())
}

/// The unit of times in the line protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Precision {
    /// Nanoseconds.
    #[default]
    Ns,
    /// Microseconds.
    Us,
    /// Milliseconds.
    Ms,
    /// Seconds.
    S,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct PushQuery {
    /// Unit of the times in the line protocol.
    #[param(inline)]
    precision: Option<Precision>,
}

/// The result of pushing rows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pushed {
    /// Rows that were taken.
    pub rows: usize,
    /// Rows that have none of the columns that the manifest declares, apart from a time. They are dropped.
    pub ignored: usize,
}

/// Push rows to an inquiry.
///
/// When this is answered, the rows are durable. Every instrument with a `probeInterval` reads them in its next round. A row
/// without `time` or `timestamp` gets the time of its arrival. Either all rows are taken or none.
/// Points of the line protocol are taken also if a value has the wrong type; the answer is then 400, `partial write`.
#[utoipa::path(
    post,
    path = "/v1/inquiries/{id}/rows",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry."), PushQuery),
    request_body(
        description = "JSON lines, CSV with a header, or InfluxDB's line protocol; 1 MiB at most.",
        content(
            (String = "application/jsonl"),
            (Object = "application/json"),
            (String = "application/x-ndjson"),
            (String = "text/csv"),
            (String = "text/plain"),
        ),
    ),
    responses(
        (status = 200, description = "They are kept.", body = Pushed),
        (status = 409, description = "The inquiry has ended, or takes no rows.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "That is too much at once.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The rows are of no form that is read here.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn push(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    Query(query): Query<PushQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Pushed>> {
    let (inquiry, permit) = inquiries::look_up(&app, &principal, Action::InquiryPush, &id).await?;
    expect_type(&headers, &Form::TYPES)?;
    let form = Form::of(content_type(&headers)?.as_deref());
    let bytes = extract::body(body, MAX_PUSH_BYTES as u64).await?;
    admit_bytes(&app, &principal, Action::InquiryPush, &inquiry.tenant, bytes.len()).await?;
    keep(&app, &principal, permit, id, form, query.precision.unwrap_or_default(), bytes).await.map(Json)
}

/// Parse and check the rows, then commit them. Points of the line protocol are committed also if a value has the wrong type. Their
/// senders drop what is refused, so a finding would never know of that value, nor of the others in its batch.
async fn keep(
    app: &App,
    principal: &Principal,
    permit: Permit,
    inquiry: String,
    form: Form,
    precision: Precision,
    bytes: Bytes,
) -> Result<Pushed> {
    let substrate = from_plan(app, &inquiry, |plan| plan.pushed_source().cloned()).await?;
    let Some(Substrate::Push { parameters }) = substrate.flatten() else {
        return Err(Problem::conflict("the inquiry takes no rows: its substrate is not of the type `push`"));
    };
    let at = now();
    let read = move || {
        let no_types = Map::new();
        let types = parameters.get("types").and_then(Value::as_object).unwrap_or(&no_types);
        let lines = lines::read(form, precision, &bytes, types, at)?;
        match check(&lines, &parameters) {
            Err(problem) if form != Form::LineProtocol || problem.status != 400 => Err(problem),
            checked => Ok((lines, checked)),
        }
    };
    let (Lines { text, rows, ignored }, checked) = in_turn(app, principal, read).await??;
    if rows > 0 {
        app.change(permit, Command::Push { inquiry, rows: text, at }).await?;
    }
    checked.map(|()| Pushed { rows, ignored }).map_err(|Problem { detail, .. }| {
        Problem::bad_request(format!(
            "partial write: all points are kept, so do not send them again; {detail}"
        ))
    })
}

/// Read all rows as an instrument would.
fn check(lines: &Lines, parameters: &Parameters) -> Result<()> {
    let failed = |error: std::io::Error| Problem::internal(&error);
    let wrong =
        |error: &dyn std::fmt::Display| Problem::bad_request(format!("the rows cannot be read: {error}"));
    let mut file = tempfile::tempfile().map_err(failed)?;
    file.write_all(lines.text.as_bytes()).map_err(failed)?;
    file.rewind().map_err(failed)?;
    let substrate = Substrate::Push { parameters: parameters.clone() };
    let source =
        inquisitor_substrate::read(file, &substrate, false, Arc::default()).map_err(|error| wrong(&error))?;
    let mut rows = source.open(&Selection::default()).map_err(|error| wrong(&error))?;
    while rows.next(AT_ONCE).map_err(|error| wrong(&error))?.is_some() {}
    Ok(())
}
