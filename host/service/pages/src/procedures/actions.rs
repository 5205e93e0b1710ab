//! The buttons of a running procedure, which answer its questions and stop it.

use askama::Template;
use axum::response::Redirect;
use inquisitor_access::gate::Action;
use inquisitor_api_types::inquiries::{InquiryDetails, NewAnswer};
use inquisitor_app::admission;
use inquisitor_app::queries::inquiries;
use inquisitor_conductor::SummaryStage;
use inquisitor_server::api::auth::{Caller, Named};
use inquisitor_server::problem::Result;

use crate::form::Form;
use crate::frame::Frame;

/// The open questions of an inquiry that runs once, and its button "Stop".
#[derive(Template)]
#[template(path = "procedures/controls.html")]
pub(crate) struct Controls<'a> {
    frame: &'a Frame,
    details: &'a InquiryDetails,
    /// The page to which the buttons lead.
    back: String,
}

impl askama::filters::HtmlSafe for Controls<'_> {}

impl<'a> Controls<'a> {
    pub(crate) fn new(frame: &'a Frame, details: &'a InquiryDetails, back: String) -> Self {
        Self { frame, details, back }
    }
}

pub(crate) async fn answer(Caller(app, principal): Caller, Named(id): Named, form: Form) -> Result<Redirect> {
    let new = NewAnswer { step: form.raw("step").to_owned(), done: form.get("done") == "true" };
    admission::procedures::answer(&app, &principal, &id, new).await?;
    Ok(Redirect::to(form.back(&format!("/inquiries/{id}"))))
}

pub(crate) async fn stop(Caller(app, principal): Caller, Named(id): Named, form: Form) -> Result<Redirect> {
    let (inquiry, permit) = inquiries::look_up(&app, &principal, Action::InquiryCancel, &id).await?;
    // The inquiry may have ended since the page was drawn. The next page then shows how it ended.
    if inquiry.stage == SummaryStage::Running {
        admission::cancel(&app, permit, &id).await?;
    }
    Ok(Redirect::to(form.back(&format!("/inquiries/{id}"))))
}
