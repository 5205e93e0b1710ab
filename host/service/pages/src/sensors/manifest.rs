//! The page that shows and edits the manifest of a watch as text.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::StatusCode;
use inquisitor_access::gate::Action;
use inquisitor_manifest::Style;
use inquisitor_server::api::auth::{Caller, Named};
use inquisitor_server::problem::{HttpError, Result};

use crate::form::Form;
use crate::frame::{Frame, render};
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

pub(crate) async fn page(
    Caller(app, principal): Caller,
    frame: Frame,
    Named(id): Named,
    mut form: Form,
) -> Result<Response> {
    let watch = Watch::find(&app, &principal, &id).await?;
    let mut diagnostics = None;
    form.suggest("text", &watch.text);
    form.show_revision(&watch.inquiry.id);
    let save = async {
        if !form.is_sent {
            return Ok(false);
        }
        app.gate.require(&principal, Action::InquirySubmit).await?;
        let text = form.raw("text").replace("\r\n", "\n");
        let validation = setup::validate(&app, &principal, &watch.inquiry.tenant, text, Some(&watch)).await?;
        diagnostics = Some(inquisitor_manifest::render(
            &validation.validated.parsed,
            &validation.validated.diagnostics,
            Style::Plain,
        ));
        if form.filled("check").is_some() {
            return Ok(false);
        }
        if form.revision() != Some(watch.inquiry.id.as_str()) {
            return Err(HttpError::conflict(
                "somebody has changed this watch in the meantime; copy your changes, and open the manifest again",
            ));
        }
        setup::submit(&app, &form.with_reason(&principal)?, validation, Some(&watch), form.grants()).await?;
        Ok(true)
    };
    let error = match Box::pin(save).await {
        Ok(true) => return Ok(Redirect::to("/sensors").into_response()),
        other => other.err(),
    };
    let status = error.as_ref().map_or(StatusCode::OK, HttpError::status);
    Ok((
        status,
        render(&Editor {
            frame,
            watch,
            form,
            diagnostics,
            refusal: error.as_ref().map(HttpError::detail_with_remedies),
        })?,
    )
        .into_response())
}
