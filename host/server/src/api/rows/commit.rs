//! Checks pushed rows and commits them.

use std::io::{Seek as _, Write as _};

use bytes::Bytes;
use inquisitor_journal::Command;
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_substrate::batch::Selection;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use super::lines::{self, Form, Lines, Precision};
use crate::app::App;
use crate::clock::now;
use crate::gate::{Permit, Principal};
use crate::problem::{Problem, Result};
use crate::queries::plan::from_plan;

/// Rows that are checked at once. Few, because each may have a thousand columns.
const AT_ONCE: usize = 100;

/// The result of pushing rows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pushed {
    /// Rows that were taken.
    pub rows: usize,
    /// Rows that have none of the columns that the manifest declares, apart from a time. They are dropped.
    pub ignored: usize,
}

/// Parse and check the rows, then commit them. Points of the line protocol are committed also if a value has the wrong type. Their
/// senders drop what is refused, so a finding would never know of that value, nor of the others in its batch.
pub(super) async fn keep(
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
    let (Lines { text, rows, ignored }, checked) = app.in_turn(principal, read).await??;
    if rows > 0 {
        app.gate.commit(permit, Command::Push { inquiry, rows: text, at }).await?;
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
    let source = inquisitor_sources::open_pushed(file, parameters).map_err(|error| wrong(&error))?;
    let mut rows = source.open(&Selection::default()).map_err(|error| wrong(&error))?;
    while rows.next(AT_ONCE).map_err(|error| wrong(&error))?.is_some() {}
    Ok(())
}
