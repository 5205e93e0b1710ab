//! The page "Check files": `inquisitor check` in a browser.

mod fields;
mod reading;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::body::Body;
use axum::response::{IntoResponse as _, Redirect, Response};
use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use inquisitor_check::{Export, Options, Question};
use inquisitor_conductor::SummaryStage;
use inquisitor_journal::policy::Origin;
use inquisitor_report::Times;

use self::fields::{Field, GROUPS, Kind, LIMITS, label_of};
use self::reading::Reading;
use super::form::Form;
use super::frame::{Frame, render, size};
use crate::admission::{self, Draft, Replaces, SentFiles, Submitted};
use crate::api::auth::Caller;
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::problem::{Problem, Result};

pub(super) use self::fields::in_words_of_form;
pub(super) use self::reading::TAG;

/// How long the form waits for the finding. After that, the page of the inquiry shows how far it is.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Template)]
#[template(path = "check.html")]
struct Check {
    frame: Frame,
    form: Form,
    max_bytes: u64,
    readings: Vec<Reading>,
    questions: Vec<Question>,
}

/// What a form comes to.
enum Outcome {
    Read(Vec<Reading>),
    Manifest(String),
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame) -> Result<Response> {
    app.gate.require(&principal, Action::InquirySubmit).await?;
    let max_bytes = app.config.max_body_bytes;
    render(&Check { frame, form: Form::default(), max_bytes, readings: Vec::new(), questions: Vec::new() })
}

/// Shows how the files are read, or submits their check.
pub(super) async fn submit(
    Caller(app, principal): Caller,
    frame: Frame,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    app.gate.require(&principal, Action::InquirySubmit).await?;
    let max_bytes = app.config.max_body_bytes;
    let form = Form::with_files(&headers, body, max_bytes).await?;
    let (files, only_reads) = (reading::named(&form.files), form.get("action") == "read");
    let outcome = match complete(&form, only_reads) {
        Ok(options) => {
            let (files, times, incoming) =
                (files.clone(), frame.times.clone(), app.plugins.uploads.incoming.clone());
            let work = move || {
                let folder = tempfile::tempdir_in(incoming)?;
                let exports = reading::open(&files, &options, folder.path())?;
                std::io::Result::Ok(
                    exports.and_then(|exports| outcome(&exports, &options, only_reads, &times)),
                )
            };
            app.in_turn(&principal, work).await?.map_err(|error| Problem::internal(&error))?
        }
        Err(text) => Err(mistake(text)),
    };
    let (status, readings, questions) = match outcome {
        Ok(Outcome::Manifest(text)) => return run(&app, &principal, text, files).await,
        Ok(Outcome::Read(readings)) => (StatusCode::OK, readings, Vec::new()),
        Err(questions) => (StatusCode::UNPROCESSABLE_ENTITY, Vec::new(), questions),
    };
    Ok((status, render(&Check { frame, form, max_bytes, readings, questions })?).into_response())
}

/// The options of a form that lacks nothing.
fn complete(form: &Form, only_reads: bool) -> Result<Options, String> {
    let options = fields::options(form)?;
    if form.files.is_empty() {
        return Err("Choose the files to check.".to_owned());
    }
    if !only_reads && options.min.or(options.max).is_none() {
        return Err("Type a limit into --min, --max, or both.".to_owned());
    }
    Ok(options)
}

fn outcome(
    exports: &[Export],
    options: &Options,
    only_reads: bool,
    times: &Times,
) -> Result<Outcome, Vec<Question>> {
    if !only_reads {
        return reading::manifest(exports, options).map(Outcome::Manifest).map_err(mistake);
    }
    let readings = exports.iter().map(|export| Reading::of(export, times));
    readings.collect::<Result<_, _>>().map(Outcome::Read).map_err(|question| vec![question])
}

fn mistake(text: String) -> Vec<Question> {
    vec![Question { text, ..Question::default() }]
}

/// Submits the manifest with its files, and leads to the page of the inquiry.
async fn run(
    app: &Arc<App>,
    principal: &Principal,
    manifest: String,
    files: BTreeMap<String, Bytes>,
) -> Result<Response> {
    let draft = Draft { declared: None, text: manifest.into(), files: SentFiles(files) };
    let validation = admission::validate(app, principal, draft).await?;
    app.metrics.validation(validation.validated.plan.is_some());
    let origin = Origin::Key { key: principal.key.clone() };
    let id = match admission::submit(app, principal, validation, origin, None, Replaces::Nothing).await? {
        Submitted::Created(inquiry, _) => inquiry.id,
        Submitted::Earlier(id) => id,
    };
    let mut ledger = app.conductor.subscribe();
    let runs = async || matches!(app.conductor.summary(&id).await, Ok(Some(one)) if one.stage == SummaryStage::Running);
    let _ = tokio::time::timeout(PATIENCE, async { while runs().await && ledger.changed().await.is_ok() {} })
        .await;
    Ok(Redirect::to(&format!("/inquiries/{id}")).into_response())
}

impl Check {
    fn has_values(&self, fields: &[Field]) -> bool {
        fields.iter().any(|field| !self.form.get(field.name).is_empty())
    }
}
