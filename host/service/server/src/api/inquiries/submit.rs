//! Submitting and validating manifests.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, StatusCode, header};
use inquisitor_access::error::AppError;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::inquiries::{Outcome, SubmittedInquiry, ValidationReport};
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::admission::{self, Draft, Edited, Inputs, Replaces, Submitted, Validation};
use inquisitor_manifest::Severity;
use inquisitor_policy::Origin;
use inquisitor_values::InquiryId;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::form::{self, FORM, SubmissionForm};
use crate::api::auth::Caller;
use crate::api::extract::{self, QueryAndInputs, expect_type};
use crate::api::problems::Usual;
use crate::api::revision;
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(validate))
}

const MANIFEST_TYPES: [&str; 5] =
    ["application/yaml", "application/x-yaml", "text/yaml", "application/json", FORM];

const MAX_IDEMPOTENCY_KEY: usize = 255;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct SubmitQuery {
    /// Validate and plan the manifest without submitting it, as `POST /v1/inquiries/validate` does. Unlike
    /// that endpoint, a dry run returns the same error as a real submission if the manifest is invalid or the
    /// key may not submit. It also tells what would change.
    dry_run: Option<bool>,
    /// Apply the manifest of a watch: create the watch, replace the running one with the same manifest id, or do nothing
    /// if that already runs this manifest. A replaced inquiry concludes, and its alarms, pauses and periods continue in
    /// the new one.
    replace: Option<bool>,
    /// With `replace`, take over and start a new verdict even if the manifest is unchanged.
    restart: Option<bool>,
}

/// Submit an inquiry.
///
/// After a 201 response, the inquiry is durable and will run. If a tenant repeats an `Idempotency-Key` with
/// the same manifest and inputs, the response is the inquiry that the first request created. A file that is sent with
/// the manifest is used instead of the host's file of that name, and is kept with the inquiry.
#[utoipa::path(
    post,
    path = "/v1/inquiries",
    tag = "inquiries",
    params(
        SubmitQuery,
        ("input.NAME" = Option<String>, Query, description = "The value of the manifest's input `NAME`. Give one such parameter for each input."),
        ("If-Match" = Option<String>, Header, description = "With `replace`, the id of the inquiry to replace, in quotes. That is its `ETag`."),
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters, drawn by the client for each inquiry that it means."),
    ),
    request_body(
        description = "The manifest, in either spelling; as a form together with the files that it names. Without a content type it is read as YAML.",
        content(
            (String = "application/yaml"),
            (String = "application/x-yaml"),
            (String = "text/yaml"),
            (ref("#/components/schemas/Manifest") = "application/json"),
            (SubmissionForm = "multipart/form-data"),
        ),
    ),
    responses(
        (status = 201, description = "It is taken in.", body = SubmittedInquiry, headers(("Location" = String, description = "Path of the inquiry."))),
        (status = 200, description = "The idempotency key made this inquiry before, or the watch is unchanged; or, with `dry_run`, a `ValidationReport`.", body = SubmittedInquiry, headers(
            ("Location" = String, description = "Path of the inquiry."),
            ("Idempotent-Replayed" = String, description = "`true`"),
        )),
        (status = 404, description = "The manifest names a tenant that is not there.", body = Problem, content_type = "application/problem+json"),
        (status = 409, description = "A watch of the same id is running, and `replace` is not set or cannot replace it.", body = Problem, content_type = "application/problem+json"),
        (status = 412, description = "Somebody else has replaced the inquiry that `If-Match` names.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The manifest is larger than this host takes.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is said to be no manifest.", body = Problem, content_type = "application/problem+json"),
        (status = 422, description = "The manifest has mistakes, all of them in `errors`; or the idempotency key was used for another manifest or other inputs.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
pub(super) async fn submit(
    Caller(app, principal): Caller,
    QueryAndInputs(query, given): QueryAndInputs<SubmitQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    // Check the permission before reading the body, because most rejections do not depend on the body.
    app.gate.require(&principal, Action::InquirySubmit).await?;
    let idempotency_key = idempotency_key(&headers)?;
    let inputs = if query.dry_run == Some(true) { Inputs::for_check(given) } else { Inputs::Given(given) };
    let mut draft = receive(&app, &headers, body, inputs).await?;
    if query.replace == Some(true) {
        draft.edits = Some(Edited::Running);
    }
    let validation = validate_and_count(&app, &principal, draft).await?;
    let restarts = query.restart == Some(true);
    let replaces = match (query.replace == Some(true), revision::expected(&headers)?) {
        (true, expected) => Replaces::Running { expected: expected.map(InquiryId::new), restarts },
        (false, _) if restarts => return Err(HttpError::bad_request("`restart` needs `replace=true`")),
        (false, None) => Replaces::Nothing,
        (false, Some(_)) => return Err(HttpError::bad_request("the header If-Match needs `?replace=true`")),
    };
    if query.dry_run == Some(true) {
        return Ok(Json(admission::dry_run(&app, &principal, validation, replaces).await?).into_response());
    }
    let diagnostics = validation.validated.diagnostics.iter();
    let warnings = diagnostics.filter(|one| one.severity == Severity::Warning).cloned().collect();
    let files: Vec<_> = validation.files.iter().map(|(_, file)| file.clone()).collect();
    let origin = Origin::Key { key: principal.key.clone() };
    let submitted =
        admission::submit(&app, &principal, validation, origin, idempotency_key, replaces).await?;
    let is_unchanged = matches!(submitted, Submitted::Unchanged(_));
    let (status, replayed, inquiry, predecessor) = match submitted {
        Submitted::Created(inquiry, predecessor) => (StatusCode::CREATED, None, *inquiry, predecessor),
        Submitted::Earlier(id) => {
            let earlier = admission::earlier_submission(&app, &id).await?;
            let replayed = Some([("idempotent-replayed", "true")]);
            (StatusCode::OK, replayed, earlier.inquiry, earlier.predecessor)
        }
        Submitted::Unchanged(id) => {
            (StatusCode::OK, None, admission::earlier_submission(&app, &id).await?.inquiry, None)
        }
    };
    let outcome = match &predecessor {
        _ if is_unchanged => Outcome::Unchanged,
        Some(predecessor) if !predecessor.resumed => Outcome::Replaced,
        _ => Outcome::Created,
    };
    let location = [(header::LOCATION, format!("/v1/inquiries/{}", inquiry.id))];
    let submitted =
        SubmittedInquiry { outcome, inquiry, predecessor, warnings, file: files.first().cloned(), files };
    Ok((status, location, replayed, Json(submitted)).into_response())
}

/// A validation has no parameters besides the inputs.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ValidateQuery {}

/// Validate a manifest.
///
/// Returns all mistakes at once, and the steps that would run. Nothing is stored. If the request has no
/// inputs, the inputs of the manifest need no values.
#[utoipa::path(
    post,
    path = "/v1/inquiries/validate",
    tag = "inquiries",
    params(("input.NAME" = Option<String>, Query, description = "The value of the manifest's input `NAME`. Give one such parameter for each input.")),
    request_body(
        description = "The manifest, in either spelling; as a form together with the files that it names. Without a content type it is read as YAML.",
        content(
            (String = "application/yaml"),
            (String = "application/x-yaml"),
            (String = "text/yaml"),
            (ref("#/components/schemas/Manifest") = "application/json"),
            (SubmissionForm = "multipart/form-data"),
        ),
    ),
    responses(
        (status = 200, description = "What there is to say of it, whether it is valid or not.", body = ValidationReport),
        (status = 404, description = "The manifest names a tenant that is not there.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The manifest is larger than this host takes.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is said to be no manifest.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
async fn validate(
    Caller(app, principal): Caller,
    QueryAndInputs(_query, given): QueryAndInputs<ValidateQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<ValidationReport>> {
    app.gate.require(&principal, Action::InquiryValidate).await?;
    let draft = receive(&app, &headers, body, Inputs::for_check(given)).await?;
    let validation = validate_and_count(&app, &principal, draft).await?;
    Ok(Json(admission::report(&app, &principal, validation).await?))
}

/// Reads the manifest and its files from a request.
async fn receive(app: &App, headers: &HeaderMap, body: Body, inputs: Inputs) -> Result<Draft> {
    expect_type(headers, &MANIFEST_TYPES)?;
    let bytes = extract::body(body, app.config.max_body_bytes).await.map_err(|mut error| {
        if let HttpError::App(AppError::TooLarge(detail)) = &mut error {
            detail
                .push_str("; compress a data file by gzip, or start the host with a larger --max-body-size and enough memory for it");
        }
        error
    })?;
    Ok(Draft { inputs, ..form::read(headers, bytes).await? })
}

async fn validate_and_count(app: &Arc<App>, principal: &Principal, draft: Draft) -> Result<Validation> {
    let validation = admission::validate(app, principal, draft).await?;
    app.metrics.validation(validation.validated.plan.is_some());
    Ok(validation)
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>> {
    let wrong = || {
        HttpError::bad_request(format!(
            "the header Idempotency-Key has 1 to {MAX_IDEMPOTENCY_KEY} visible ASCII characters, once"
        ))
    };
    let mut values = headers.get_all("idempotency-key").iter();
    let Some(value) = values.next() else { return Ok(None) };
    let key = value.to_str().map_err(|_| wrong())?;
    let is_good =
        (1..=MAX_IDEMPOTENCY_KEY).contains(&key.len()) && key.bytes().all(|byte| byte.is_ascii_graphic());
    if is_good && values.next().is_none() { Ok(Some(key.to_owned())) } else { Err(wrong()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_idempotency_key_is_visible_and_bounded_and_there_once() {
        let of = |values: &[&str]| {
            let name = http::HeaderName::from_static("idempotency-key");
            let mut headers = HeaderMap::new();
            for value in values {
                headers.append(name.clone(), value.as_bytes().try_into().unwrap());
            }
            idempotency_key(&headers)
        };
        assert_eq!(of(&[]).unwrap(), None);
        assert_eq!(of(&["a-1"]).unwrap().as_deref(), Some("a-1"));
        assert_eq!(of(&[&"x".repeat(255)]).unwrap().unwrap().len(), 255);
        for wrong in [vec![""], vec!["a b"], vec!["ä"], vec!["a", "b"]] {
            assert_eq!(of(&wrong).unwrap_err().status(), 400, "{wrong:?}");
        }
        assert!(of(&[&"x".repeat(256)]).is_err());
    }
}
