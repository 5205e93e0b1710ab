//! A page that consists of one form, which is sent to the page's own address.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::StatusCode;
use inquisitor_app::error::AppError;
use inquisitor_server::problem::{HttpError, Result};

use super::field::Group;
use super::values::Form;
use crate::frame::{Frame, render};

#[derive(Default)]
pub(crate) struct FormPage {
    pub(crate) title: String,
    pub(crate) intro: String,
    /// A warning above the fields, with the words and the address of a link that helps.
    pub(crate) warning: Option<(&'static str, &'static str, String)>,
    pub(crate) groups: Vec<Group>,
    pub(crate) button: &'static str,
    /// Where "Cancel" leads.
    pub(crate) back: String,
}

#[derive(Template)]
#[template(path = "form/page.html")]
struct Shown<'a> {
    frame: &'a Frame,
    page: &'a FormPage,
    form: &'a Form,
    mistakes: Vec<String>,
}

impl FormPage {
    /// Shows the form. If it was sent, this awaits `change` and leads to the page that it names. After a problem, the form keeps its values.
    pub(crate) async fn answer(
        self,
        frame: &Frame,
        form: &Form,
        change: impl Future<Output = Result<String>>,
    ) -> Result<Response> {
        let mut shown = Shown { frame, page: &self, form, mistakes: Vec::new() };
        let mut status = StatusCode::OK;
        if form.is_sent {
            match Box::pin(change).await {
                Ok(next) => return Ok(Redirect::to(&next).into_response()),
                Err(error) => {
                    status = error.status();
                    shown.mistakes = self.mistakes(&error);
                }
            }
        }
        Ok((status, render(&shown)?).into_response())
    }

    /// The reader sees neither the lines of a manifest nor the names of fields.
    fn mistakes(&self, error: &HttpError) -> Vec<String> {
        let mut texts: Vec<String> = match error {
            HttpError::App(AppError::InvalidManifest { diagnostics, .. }) => {
                let errors =
                    diagnostics.iter().filter(|one| one.severity == inquisitor_manifest::Severity::Error);
                errors.map(|one| one.message.clone()).collect()
            }
            HttpError::App(AppError::InvalidPlugin { findings, .. }) => {
                let errors =
                    findings.iter().filter(|one| one.severity == inquisitor_runtime::Severity::Error);
                errors.map(|one| one.message.clone()).collect()
            }
            _ => Vec::new(),
        };
        if texts.is_empty() {
            texts.push(error.detail_with_remedies());
        }
        let labelled = |text: String| {
            let fields = self.groups.iter().flat_map(|group| &group.fields);
            fields.fold(text, |text, field| {
                text.replace(&format!("`{}`", field.name), &format!("“{}”", field.label))
            })
        };
        texts.into_iter().map(labelled).collect()
    }
}
