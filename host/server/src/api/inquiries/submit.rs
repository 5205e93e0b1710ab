//! Submitting and validating manifests.

use std::path::Path;
use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, HeaderName, StatusCode, header};
use inquisitor_engine::Submission;
use inquisitor_engine::gating::Origin;
use inquisitor_engine::journal::Journal as _;
use inquisitor_ledger::rfc3339;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::{Code, Diagnostic, Diagnostics, Severity, Validated, parse_bytes, validate_parsed};
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::form::{FORM, Sent, SentFiles, SubmissionForm};
use super::types::{BroughtFile, SubmittedInquiry, ValidationReport};
use super::view;
use crate::api::extract::{self, NoQuery, Query, expect_type};
use crate::api::problems::Usual;
use crate::api::shared::{from_plan, in_turn, off_thread, tenant_of};
use crate::app::App;
use crate::gate::{Action, Caller, Principal, admit, review};
use crate::problem::{Kind, Problem, Result};
use crate::violation::Obstacles;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(validate))
}

const MANIFEST_TYPES: [&str; 5] =
    ["application/yaml", "application/x-yaml", "text/yaml", "application/json", FORM];

/// Larger manifests, in bytes, are compiled on a thread that may block. This size takes about a millisecond.
const LARGE_MANIFEST: usize = 16 << 10;

const MAX_IDEMPOTENCY_KEY: usize = 255;

/// What diagnostics call the manifest.
const FILE: &str = "manifest";

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct SubmitQuery {
    /// Submit nothing, only validate and plan, as `POST /v1/inquiries/validate` does. But a manifest with mistakes, or a key
    /// that may not submit, gets the same error as a real submission.
    dry_run: Option<bool>,
}

/// Submit an inquiry.
///
/// After a 201 the inquiry is durable and will run. If the same tenant repeats an `Idempotency-Key` with the same manifest,
/// the answer is the inquiry that the first request made. A file that is sent with the manifest is used instead of one on
/// this host, and is kept with the inquiry.
#[utoipa::path(
    post,
    path = "/v1/inquiries",
    tag = "inquiries",
    params(
        SubmitQuery,
        ("Idempotency-Key" = Option<String>, Header, description = "1 to 255 visible ASCII characters, drawn by the client for each inquiry that it means."),
    ),
    request_body(
        description = "The manifest, in either spelling; as a form together with the files that it names. Without a content type it is read as YAML.",
        content(
            (String = "application/yaml"),
            (String = "application/x-yaml"),
            (String = "text/yaml"),
            (Object = "application/json"),
            (SubmissionForm = "multipart/form-data"),
        ),
    ),
    responses(
        (status = 201, description = "It is taken in.", body = SubmittedInquiry, headers(("Location" = String, description = "Path of the inquiry."))),
        (status = 200, description = "The idempotency key made this inquiry before; or, with `dry_run`, a `ValidationReport`.", body = SubmittedInquiry, headers(
            ("Location" = String, description = "Path of the inquiry."),
            ("Idempotent-Replayed" = String, description = "`true`"),
        )),
        (status = 404, description = "The manifest names a tenant that is not there.", body = Problem, content_type = "application/problem+json"),
        (status = 409, description = "Another manifest of the same id is running, or the manifest needs a data format that not all members read yet.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The manifest is larger than this host takes.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is said to be no manifest.", body = Problem, content_type = "application/problem+json"),
        (status = 422, description = "The manifest has mistakes, all of them in `errors`; or the idempotency key was used for another manifest.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
pub(super) async fn submit(
    Caller(app, principal): Caller,
    Query(query): Query<SubmitQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response> {
    let is_dry = query.dry_run.unwrap_or(false);
    // Check before the body is read: most refusals do not depend on what is sent.
    principal.permit(&app, Action::InquirySubmit, "", principal.sees()).await.map(drop)?;
    let idempotency_key = idempotency_key(&headers)?;
    let checked = check(&app, &principal, &headers, body).await?;
    if is_dry && checked.plan.is_some() {
        return Ok(Json(report(&app, checked).await?).into_response());
    }
    let (base_dir, bytes) = (app.config.base_dir(), checked.bytes());
    let Some(plan) = checked.plan else { return Err(invalid(&checked.diagnostics)) };
    let (kept, files): (Vec<_>, Vec<_>) = checked.brought.into_iter().unzip();
    let warnings =
        checked.diagnostics.iter().filter(|one| one.severity == Severity::Warning).cloned().collect();
    // Before the quota is asked: the first request may have used it up.
    if let Some(key) = &idempotency_key
        && let Some(earlier) = app.conductor.made_by(&checked.tenant, key, &plan.manifest_digest)?
    {
        principal
            .permit(&app, Action::InquirySubmit, &plan.manifest_id, Some(&checked.tenant))
            .await
            .map(drop)?;
        return replay(&app, &earlier, warnings, files).await;
    }
    let (permit, bounds) = admit(&app, &principal, &checked.tenant, &plan, base_dir, bytes).await?;
    let mut inquiry = view::new_inquiry(&plan, &checked.tenant, &principal.key);
    for kept in kept {
        app.conductor.put_blob(kept).await?;
    }
    let submission = Submission {
        plan,
        manifest: checked.text,
        base_dir: base_dir.map(Path::to_owned),
        bounds,
        origin: Origin::Key { key: principal.key },
        idempotency_key,
        access: Some(permit.into_access()),
    };
    let submitted = app.engine.submit(submission).await?;
    if submitted.earlier {
        return replay(&app, &submitted.inquiry, warnings, files).await;
    }
    app.dispatcher.wake(&submitted.inquiry);
    let location = [(header::LOCATION, format!("/v1/inquiries/{}", submitted.inquiry))];
    (inquiry.id, inquiry.submitted) = (submitted.inquiry, rfc3339(submitted.at));
    Ok((
        StatusCode::CREATED,
        location,
        Json(SubmittedInquiry { inquiry, warnings, file: files.first().cloned(), files }),
    )
        .into_response())
}

/// The answer to a submission that has made the inquiry `id` before.
async fn replay(app: &App, id: &str, warnings: Vec<Diagnostic>, files: Vec<BroughtFile>) -> Result<Response> {
    app.dispatcher.wake(id);
    // Another member may know more about the earlier inquiry, so catch up first.
    app.conductor.linearize().await?;
    let earlier = from_plan(app, id, |plan| plan.sent_files()).await?.unwrap_or_default();
    if !earlier.values().map(|sent| &sent.sha256).eq(files.iter().map(|file| &file.sha256)) {
        let detail = format!("the idempotency key made inquiry {id} of other data");
        return Err(Problem::new(Kind::IdempotencyKeyReused, detail));
    }
    let missing = || Problem::not_found(format!("there is no inquiry {id}"));
    let inquiry = view::summary(app.conductor.summary(id).await?.ok_or_else(missing)?);
    let location = [(header::LOCATION, format!("/v1/inquiries/{id}"))];
    let replayed = [(HeaderName::from_static("idempotent-replayed"), "true")];
    Ok((
        location,
        replayed,
        Json(SubmittedInquiry { inquiry, warnings, file: files.first().cloned(), files }),
    )
        .into_response())
}

/// Validate a manifest.
///
/// Lists all mistakes at once, and what would run. Nothing is stored.
#[utoipa::path(
    post,
    path = "/v1/inquiries/validate",
    tag = "inquiries",
    request_body(
        description = "The manifest, in either spelling; as a form together with the files that it names. Without a content type it is read as YAML.",
        content(
            (String = "application/yaml"),
            (String = "application/x-yaml"),
            (String = "text/yaml"),
            (Object = "application/json"),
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
    _: NoQuery,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<ValidationReport>> {
    principal.permit(&app, Action::InquiryValidate, "", principal.sees()).await.map(drop)?;
    let checked = check(&app, &principal, &headers, body).await?;
    Ok(Json(report(&app, checked).await?))
}

/// A manifest that was read and compiled.
struct Checked {
    tenant: String,
    text: String,
    plan: Option<Plan>,
    diagnostics: Diagnostics,
    /// For each file that came with the manifest: the bytes to store, and what to tell the client.
    brought: Vec<(Vec<u8>, BroughtFile)>,
}

impl Checked {
    /// Bytes that count against the tenant's quota at once.
    fn bytes(&self) -> usize {
        self.text.len() + self.brought.iter().map(|(kept, _)| kept.len()).sum::<usize>()
    }
}

/// Read the manifest and compile it with the plugins that its tenant sees.
async fn check(app: &Arc<App>, principal: &Principal, headers: &HeaderMap, body: Body) -> Result<Checked> {
    expect_type(headers, &MANIFEST_TYPES)?;
    let bytes = extract::body(body, app.config.max_body_bytes).await.map_err(|mut problem| {
        if problem.status == 413 {
            problem
                .detail
                .push_str("; compress a data file by gzip, or start the host with a larger --max-body-size");
        }
        problem
    })?;
    // Regular expressions may take long to compile, also those in the schemas of uploaded plugins.
    let registry = app.conductor.registry();
    let sees_uploads = registry
        .plugins()
        .any(|plugin| plugin.tenant.as_deref().is_none_or(|owner| principal.sees_tenant(owner)));
    let takes_long =
        bytes.len() > LARGE_MANIFEST || bytes.windows(7).any(|word| word == b"matches") || sees_uploads;
    let Sent { manifest, files } = Sent::read(headers, bytes).await?;
    // A pattern may have to be looked up on the disk.
    let takes_long = takes_long || manifest.iter().any(|byte| b"*?".contains(byte));
    let (shared, own, sent) = (app.clone(), principal.clone(), files.clone());
    let compile = move || compile_for(&shared, &own, &manifest, &sent);
    let again = compile.clone();
    let (mut tenant, mut validated) =
        if takes_long { in_turn(app, principal, compile).await? } else { compile() }?;
    let catalogue = app.plugins()?;
    if validated.diagnostics.has(Code::PluginNotLoaded) {
        app.load_large_plugins().await?;
        (tenant, validated) = in_turn(app, principal, again).await??;
    }
    if let Some(name) = not_loaded_yet(app, &tenant, &validated) {
        let detail = format!("the plugin `{name}` was uploaded, and this member still loads it");
        return Err(Problem::new(Kind::Loading, detail).retry_after(1));
    }
    if let Some(detail) = failed_to_load(app, &validated) {
        return Err(Problem::new(Kind::Unavailable, detail));
    }
    let Validated { parsed, plan, diagnostics } =
        catalogue.check_scripts(&app.runtime, &tenant, validated).await;
    let text = parsed.text().to_owned();
    let checked = match plan {
        Some(mut plan) if !files.is_empty() => {
            let bring = move || {
                let brought = files.bring(&mut plan, &tenant)?;
                Ok::<_, Problem>((tenant, plan, brought))
            };
            let (tenant, plan, brought) = off_thread(bring).await??;
            Checked { tenant, text, plan: Some(plan), diagnostics, brought }
        }
        plan => Checked { tenant, text, plan, diagnostics, brought: Vec::new() },
    };
    app.metrics.validation(checked.plan.is_some());
    Ok(checked)
}

/// The plugin that a manifest lacks because this member has not loaded it yet: another member took it in.
fn not_loaded_yet(app: &App, tenant: &str, validated: &Validated) -> Option<String> {
    let lacks = [Code::PluginNotInstalled, Code::PluginVersionNotInstalled];
    if !lacks.into_iter().any(|code| validated.diagnostics.has(code)) {
        return None;
    }
    let instruments = &validated.parsed.manifest.as_ref()?.instruments;
    let (registry, installed) = (app.conductor.registry(), app.catalogue.installed());
    let mut lacking = registry.plugins().filter(|record| {
        record.tenant.as_deref().is_none_or(|owner| owner == tenant)
            && instruments.iter().any(|one| one.kind.split('@').next() == Some(record.name.as_str()))
            && !installed.iter().any(|one| one.plugin.digest() == record.digest)
    });
    lacking.next().map(|record| record.name.clone())
}

/// Why a manifest lacks a plugin that ships with the host, if this member could not load it.
fn failed_to_load(app: &App, validated: &Validated) -> Option<String> {
    let manifest =
        validated.parsed.manifest.as_ref().filter(|_| validated.diagnostics.has(Code::PluginNotInstalled))?;
    app.catalogue.broken().iter().filter(|broken| broken.of_host).find_map(|broken| {
        let name = broken.source.path().map_or(Some(broken.name.as_str()), |path| path.file_stem()?.to_str())?;
        manifest.instruments.iter().any(|one| one.kind.split('@').next() == Some(name)).then(|| {
            format!(
                "this host could not load its plugin `{name}`: {}. Its operator can compile it ahead, as `inquisitor plugin compile \
                 --help` shows, and start the host again",
                broken.message
            )
        })
    })
}

/// The manifest's tenant, and the manifest compiled with the plugins that this tenant sees. A pattern matches the files
/// that were sent from its folder. If none were, it matches the files of the host that the tenant may read.
fn compile_for(
    app: &App,
    principal: &Principal,
    bytes: &[u8],
    sent: &SentFiles,
) -> Result<(String, Validated)> {
    let parsed = parse_bytes(FILE, bytes);
    let named = parsed.manifest.as_ref().and_then(|manifest| manifest.tenant.as_deref());
    let tenant = tenant_of(app, principal, named)?;
    let parsed = parsed.with_files(|folder| match sent.names_in(folder) {
        none if none.is_empty() => app.readable_files(&tenant, folder),
        names => names,
    });
    let validated = validate_parsed(parsed, &app.plugins()?.visible_to(&tenant));
    Ok((tenant, validated))
}

async fn report(app: &App, checked: Checked) -> Result<ValidationReport> {
    let bytes = checked.bytes();
    let Checked { tenant, plan, diagnostics, .. } = checked;
    let Obstacles { violations, remedies } = match &plan {
        Some(plan) => review(app, &tenant, plan, app.config.base_dir(), bytes).await?,
        None => Obstacles::default(),
    };
    Ok(ValidationReport {
        valid: plan.is_some() && violations.is_empty(),
        errors: diagnostics.errors(),
        warnings: diagnostics.warnings(),
        omitted: diagnostics.omitted(),
        diagnostics: diagnostics.as_slice().to_vec(),
        violations,
        remedies,
        plan: plan.map(|plan| view::plan_summary(&plan, tenant)),
    })
}

/// The problem of a manifest with mistakes.
fn invalid(diagnostics: &Diagnostics) -> Problem {
    let first = diagnostics.iter().find(|one| one.severity == Severity::Error);
    let place = |one: &Diagnostic| format!("line {}: {}", one.line, one.message);
    let detail = match (diagnostics.errors(), first) {
        (1, Some(one)) => place(one),
        (errors, Some(one)) => format!("{errors} errors; the first is in {}", place(one)),
        (_, None) => "the manifest comes to no plan".to_owned(),
    };
    let errors = diagnostics.iter().filter_map(|one| serde_json::to_value(one).ok()).collect();
    Problem::new(Kind::InvalidManifest, detail).errors(errors)
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>> {
    let wrong = || {
        Problem::bad_request(format!(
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
            let name = HeaderName::from_static("idempotency-key");
            let mut headers = HeaderMap::new();
            for value in values {
                headers.append(name.clone(), value.parse().unwrap());
            }
            idempotency_key(&headers)
        };
        assert_eq!(of(&[]).unwrap(), None);
        assert_eq!(of(&["a-1"]).unwrap().as_deref(), Some("a-1"));
        assert_eq!(of(&[&"x".repeat(255)]).unwrap().unwrap().len(), 255);
        for wrong in [vec![""], vec!["a b"], vec!["ä"], vec!["a", "b"]] {
            assert_eq!(of(&wrong).unwrap_err().status, 400, "{wrong:?}");
        }
        assert!(of(&[&"x".repeat(256)]).is_err());
    }

    #[test]
    fn the_first_mistake_is_told_and_all_are_listed() {
        let parsed = parse_bytes(FILE, b"manifest:\n  nmae: x\n  id: 3\n");
        let problem = invalid(&parsed.diagnostics);
        assert_eq!(problem.status, 422);
        assert_eq!(problem.errors.len(), parsed.diagnostics.as_slice().len());
        assert!(problem.detail.contains("errors; the first is in line"), "{}", problem.detail);
        let not_text = invalid(&parse_bytes(FILE, b"\xff").diagnostics);
        assert!(not_text.detail.contains("not UTF-8"), "{}", not_text.detail);
    }
}
