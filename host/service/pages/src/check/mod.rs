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
use inquisitor_access::gate::{Action, Principal};
use inquisitor_app::App;
use inquisitor_app::admission::{self, Draft, Replaces, SentFiles};
use inquisitor_check::{Files, Options, Question};
use inquisitor_policy::Origin;
use inquisitor_report::{Audience, Times};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::problem::{HttpError, Result};

use self::fields::{groups, label_of};
use self::reading::Reading;
pub(super) use self::reading::TAG;
use crate::form::Form;
use crate::frame::{Frame, render, size};

/// How long a submitted form waits for the finding. After that, the inquiry's page shows the progress.
const PATIENCE: Duration = Duration::from_secs(5);

#[derive(Template)]
#[template(path = "check.html")]
struct Check {
    frame: Frame,
    form: Form,
    max_bytes: u64,
    readings: Vec<Reading>,
    /// The files that are not read, each with the reason.
    not_read: Vec<String>,
    questions: Vec<Question>,
}

/// The result of processing a form.
enum FormResult {
    Read(Vec<Reading>, Vec<String>),
    /// The text of the manifest, and the names of the files that it reads.
    Manifest(String, Vec<String>),
}

pub(super) async fn page(Caller(app, principal): Caller, frame: Frame) -> Result<Response> {
    app.gate.require(&principal, Action::InquirySubmit).await?;
    let max_bytes = app.config.max_body_bytes;
    render(&Check {
        frame,
        form: Form::default(),
        max_bytes,
        readings: Vec::new(),
        not_read: Vec::new(),
        questions: Vec::new(),
    })
}

/// Handles the submitted form: either shows how the files are read, or submits an inquiry that checks them.
pub(super) async fn submit(
    Caller(app, principal): Caller,
    frame: Frame,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    app.gate.require(&principal, Action::InquirySubmit).await?;
    let max_bytes = app.config.max_body_bytes;
    let form = Form::with_files(&headers, body, max_bytes).await?;
    let mut files = reading::named(&form.files);
    let only_reads = form.get("action") == "read";
    let outcome = match complete(&form, only_reads) {
        Ok(options) => {
            let files = files.clone();
            let times = frame.times.clone();
            let incoming = app.plugins.uploads.incoming.clone();
            let work = move || {
                let folder = tempfile::tempdir_in(incoming)?;
                let opened = reading::open(&files, &options, folder.path())?;
                std::io::Result::Ok(opened.and_then(|opened| outcome(&opened, only_reads, &times)))
            };
            app.in_turn(&principal, work).await?.map_err(|error| HttpError::internal(&error))?
        }
        Err(text) => Err(mistake(text)),
    };
    let (status, readings, not_read, questions) = match outcome {
        Ok(FormResult::Manifest(text, read)) => {
            files.retain(|name, _| read.contains(name));
            return run(&app, &principal, text, files).await;
        }
        Ok(FormResult::Read(readings, not_read)) => (StatusCode::OK, readings, not_read, Vec::new()),
        Err(questions) => (StatusCode::UNPROCESSABLE_ENTITY, Vec::new(), Vec::new(), questions),
    };
    Ok((status, render(&Check { frame, form, max_bytes, readings, not_read, questions })?).into_response())
}

/// Returns the form's options, or an error if required input is missing.
fn complete(form: &Form, only_reads: bool) -> Result<Options, String> {
    let options = fields::options(form)?;
    if form.files.is_empty() {
        return Err("Choose the files to check.".to_owned());
    }
    if !only_reads && !options.has_limits() {
        let [min, max, limits] = ["min", "max", "limits"].map(|option| Audience::Form.option(option));
        return Err(format!("Type a limit into {min} or {max}, or choose {limits}."));
    }
    Ok(options)
}

fn outcome(files: &Files, only_reads: bool, times: &Times) -> Result<FormResult, Vec<Question>> {
    if !only_reads {
        let read = files.exports.iter().map(|export| export.input.name.clone()).collect();
        return Ok(FormResult::Manifest(reading::manifest(files).map_err(mistake)?, read));
    }
    let readings = files.exports.iter().map(|export| Reading::of(export, times));
    let readings = readings.collect::<Result<_, _>>().map_err(|question| vec![question])?;
    Ok(FormResult::Read(readings, files.not_read.clone()))
}

fn mistake(text: String) -> Vec<Question> {
    vec![Question::new(text)]
}

/// Submits the manifest with its files, and redirects to the inquiry's page.
async fn run(
    app: &Arc<App>,
    principal: &Principal,
    manifest: String,
    files: BTreeMap<String, Bytes>,
) -> Result<Response> {
    let draft = Draft { files: SentFiles(files), ..Draft::new(manifest.into()) };
    let validation = admission::validate(app, principal, draft).await?;
    app.metrics.validation(validation.validated.plan.is_some());
    let origin = Origin::Key { key: principal.key.clone() };
    let id = admission::submit(app, principal, validation, origin, None, Replaces::Nothing).await?.id();
    admission::until_ended(app, &id, PATIENCE).await;
    Ok(Redirect::to(&format!("/inquiries/{id}")).into_response())
}
