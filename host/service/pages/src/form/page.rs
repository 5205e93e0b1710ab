//! A page that consists of one form. The form is submitted to the page's own URL.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::StatusCode;
use inquisitor_access::error::AppError;
use inquisitor_app::App;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::TenantName;

use super::field::{Field, Group, Kind};
use super::values::Form;
use crate::frame::{Frame, render};

#[derive(Default)]
pub(crate) struct FormPage {
    pub(crate) title: String,
    pub(crate) intro: String,
    /// The warnings above the fields. Each has its text, followed by the label and the URL of a helpful link.
    pub(crate) warnings: Vec<(&'static str, &'static str, String)>,
    pub(crate) groups: Vec<Group>,
    /// The sentence above the button that says what will raise an alarm.
    pub(crate) rule: Option<String>,
    pub(crate) button: &'static str,
    /// The URL that "Cancel" links to.
    pub(crate) back: String,
    /// The name and the value of each field that the form sends again without showing it.
    pub(crate) hidden: Vec<(&'static str, String)>,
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
    /// Adds the field for the reason of a change to a tenant's watch or receiver.
    pub(crate) fn ask_reason(&mut self, app: &App, tenant: &TenantName) {
        self.groups.push(Group::open("Why", [Field::reason(app.gate.wants_reasons(tenant))]));
    }

    /// Whether the form may be too large for the plain encoding.
    fn is_large(&self) -> bool {
        let mut fields = self.groups.iter().flat_map(|group| &group.fields);
        !self.hidden.is_empty() || fields.any(|field| matches!(field.kind, Kind::File))
    }

    /// Shows the form. If the form was submitted, awaits `change` and redirects to the path that it returns.
    /// If `change` fails, the form is shown again with its values.
    pub(crate) async fn answer(
        self,
        frame: &Frame,
        form: &Form,
        change: impl Future<Output = Result<String>>,
    ) -> Result<Response> {
        let mut shown = Shown { frame, page: &self, form, mistakes: Vec::new() };
        let mut status = StatusCode::OK;
        if form.is_sent && form.filled("preview").is_none() {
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

    /// Converts an error into messages to show on the form. The reader sees neither the manifest nor the
    /// fields' internal names, so the messages omit manifest lines and refer to fields by their labels.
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
        texts.dedup();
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
