//! The manifest of a watch as text.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::StatusCode;
use inquisitor_manifest::Style;

use crate::api::auth::{Caller, Named};
use crate::gate::Action;
use crate::pages::form::Form;
use crate::pages::frame::{Frame, render};
use crate::problem::{Problem, Result};
use crate::setup::{self, Watch};

#[derive(Template)]
#[template(path = "sensors/manifest.html")]
struct Editor {
    frame: Frame,
    watch: Watch,
    form: Form,
    diagnostics: Option<String>,
    refusal: Option<String>,
}

pub(in crate::pages) async fn page(
    Caller(app, principal): Caller,
    frame: Frame,
    Named(id): Named,
    mut form: Form,
) -> Result<Response> {
    let (watch, mut diagnostics) = (Watch::find(&app, &principal, &id).await?, None);
    form.suggest("text", &watch.text);
    form.suggest("revision", &watch.inquiry.id);
    let save = async {
        if !form.is_sent {
            return Ok(false);
        }
        app.gate.require(&principal, Action::InquirySubmit).await?;
        let validation =
            setup::validate(&app, &principal, &watch.inquiry.tenant, form.raw("text").replace("\r\n", "\n"))
                .await?;
        diagnostics = Some(inquisitor_manifest::render(
            &validation.validated.parsed,
            &validation.validated.diagnostics,
            Style::Plain,
        ));
        if form.filled("check").is_some() {
            return Ok(false);
        }
        if form.get("revision") != watch.inquiry.id {
            return Err(Problem::conflict(
                "somebody has changed this watch in the meantime; copy your changes, and open the manifest again",
            ));
        }
        setup::submit(&app, &principal, validation, Some(&watch), form.grants()).await.map(|_| true)
    };
    let problem = match Box::pin(save).await {
        Ok(true) => return Ok(Redirect::to("/sensors").into_response()),
        other => other.err(),
    };
    let status = problem.as_ref().map_or(StatusCode::OK, Problem::status_code);
    Ok((status, render(&Editor { frame, watch, form, diagnostics, refusal: problem.map(Problem::told) })?)
        .into_response())
}
