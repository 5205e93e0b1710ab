//! The form on which a person signs reports.

use askama::Template;
use axum::response::{IntoResponse as _, Redirect, Response};
use http::{HeaderMap, StatusCode};
use inquisitor_access::people::{self, password};
use inquisitor_access::saved::Account;
use inquisitor_app::admission::sign_offs as admission;
use inquisitor_app::queries::{inquiries, sign_offs};
use inquisitor_journal::sign_off::{Covered, Meaning, SignedReport};
use inquisitor_server::api::auth::Caller;
use inquisitor_server::api::download;
use inquisitor_server::api::extract::Path;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::InquiryId;

use super::covered;
use crate::form::Form;
use crate::frame::{Frame, render};
use crate::sign_in::provider::{self, Purpose};

#[derive(Template)]
#[template(path = "reviews/sign.html")]
struct Sign<'a> {
    frame: Frame,
    form: &'a Form,
    signing: &'a str,
    /// Each report with the name of its watch.
    reports: Vec<(String, SignedReport)>,
    asks_password: bool,
    refusal: Option<HttpError>,
}

/// Begins to sign the ticked reports. Each is the id of an inquiry, a space, and the name of a period or a range.
pub(crate) async fn begin(Caller(app, principal): Caller, form: Form) -> Result<Response> {
    let wanted = form.all("report").map(|text| text.split_once(' ').unwrap_or((text, "")));
    let wanted = Vec::from_iter(wanted.map(|(id, name)| (InquiryId::new(id), name.to_owned())));
    let signing = Box::pin(admission::begin(&app, &principal, &wanted)).await?;
    Ok(Redirect::to(&format!("/reviews/{signing}")).into_response())
}

/// Sends one of the reports, with the very bytes that will be signed.
pub(crate) async fn report(
    Caller(app, principal): Caller,
    Path((signing, position)): Path<(String, usize)>,
) -> Result<Response> {
    let reports = sign_offs::signing(&app, &principal, &signing)?.reports;
    let (id, report) =
        reports.get(position).ok_or_else(|| HttpError::not_found("there is no such report"))?;
    let turn = app.budgets.large_response(principal.sees()).await?;
    let bytes = Box::pin(sign_offs::bytes(&app, &principal, id, report)).await?;
    Ok(download::response(turn, &report.name, inquisitor_report::media_type(&report.name), bytes))
}

pub(crate) async fn page(
    Caller(app, principal): Caller,
    frame: Frame,
    headers: HeaderMap,
    Path(signing): Path<String>,
    form: Form,
) -> Result<Response> {
    let mut reports = Vec::new();
    let mut back = "/reviews#signed".to_owned();
    for (id, report) in sign_offs::signing(&app, &principal, &signing)?.reports {
        if matches!(report.of, Covered::Inquiry(_)) {
            back = format!("/inquiries/{id}#signed");
        }
        reports.push((inquiries::readable(&app, &principal, &id).await?.name, report));
    }
    let asks_password = !matches!(people::account(&app.gate, &principal.key)?, Some(Account::Provider));
    let mut refusal = None;
    if form.is_sent {
        let meaning =
            [Meaning::Reviewed, Meaning::Approved].into_iter().find(|one| one.name() == form.get("meaning"));
        let meaning = meaning.ok_or_else(|| HttpError::bad_request("choose what your signature means"))?;
        let comment = form.get("comment");
        if !asks_password {
            let purpose = Purpose::Sign { signing, meaning, comment: comment.to_owned(), back };
            return provider::leave_form(&app, frame, &headers, &purpose).await;
        }
        let sign = async {
            let proof = password::reauthenticate(&app.gate, &principal, form.raw("password")).await?;
            admission::sign(&app, &principal, &proof, &signing, meaning, comment).await
        };
        match Box::pin(sign).await {
            Ok(()) => return Ok(Redirect::to(&back).into_response()),
            Err(error) => refusal = Some(HttpError::from(error)),
        }
    }
    let status = refusal.as_ref().map_or(StatusCode::OK, HttpError::status);
    let page = Sign { frame, form: &form, signing: &signing, reports, asks_password, refusal };
    Ok((status, render(&page)?).into_response())
}
