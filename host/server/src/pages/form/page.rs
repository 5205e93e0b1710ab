//! A page that consists of one form, which is sent to the page's own address.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::StatusCode;

use super::field::Group;
use super::values::Form;
use crate::pages::frame::{Frame, render};
use crate::problem::{Problem, Result};

#[derive(Default)]
pub(in crate::pages) struct FormPage {
    pub(in crate::pages) title: String,
    pub(in crate::pages) intro: String,
    /// A warning above the fields, with the words and the address of a link that helps.
    pub(in crate::pages) warning: Option<(&'static str, &'static str, String)>,
    pub(in crate::pages) groups: Vec<Group>,
    pub(in crate::pages) button: &'static str,
    /// Where "Cancel" leads.
    pub(in crate::pages) back: String,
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
    pub(in crate::pages) async fn answer(
        self,
        frame: &Frame,
        form: &Form,
        change: impl Future<Output = Result<String>>,
    ) -> Result<Response> {
        let (mut shown, mut status) =
            (Shown { frame, page: &self, form, mistakes: Vec::new() }, StatusCode::OK);
        if form.is_sent {
            match Box::pin(change).await {
                Ok(next) => return Ok(Redirect::to(&next).into_response()),
                Err(problem) => (status, shown.mistakes) = (problem.status_code(), self.mistakes(problem)),
            }
        }
        Ok((status, render(&shown)?).into_response())
    }

    /// The reader sees neither the lines of a manifest nor the names of fields.
    fn mistakes(&self, problem: Problem) -> Vec<String> {
        let errors = problem.errors.iter().filter(|one| one["severity"] == "error");
        let mut texts = Vec::from_iter(errors.filter_map(|one| one["message"].as_str()).map(str::to_owned));
        texts.extend(texts.is_empty().then(|| problem.told()));
        let labelled = |text: String| {
            let fields = self.groups.iter().flat_map(|group| &group.fields);
            fields.fold(text, |text, field| {
                text.replace(&format!("`{}`", field.name), &format!("“{}”", field.label))
            })
        };
        texts.into_iter().map(labelled).collect()
    }
}
