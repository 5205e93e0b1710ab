//! Inquiries: submitting, watching and cancelling them, and their findings.

mod ended;
mod form;
mod submit;
mod types;
mod view;

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::{StatusCode, header};
use inquisitor_conductor::{Attempted, InquiryFilter, Removed, Summary, SummaryStage};
use inquisitor_engine::journal::{Applied, Attached, Command, Journal as _};
use inquisitor_findings::finding::Verdict;
use inquisitor_ledger::{Hash, rfc3339};
use inquisitor_runtime::request::LogLine;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::events::{self, Outline};
use super::extract::{NoQuery, Path, Query};
use super::page::{self, Page};
use super::problems::{OfSomething, Usual};
use super::shared::{from_plan, room_for_plan, shortened};
use crate::app::{App, now};
use crate::gate::{Action, Caller, Permit, Principal};
use crate::problem::{Problem, Result};

pub(crate) use ended::EndedAnswers;
pub use types::{
    AttemptLogs, BroughtFile, FindingDocument, InquiryDetails, InquiryInstrument, InquiryOrigin,
    InquiryStatus, InquirySummary, InterimFinding, LedgerCheckpoint, LogItem, PlanStep, PlanSummary,
    Provenance, StepDetails, StepLogs, StepUsage, SubmittedInquiry, ValidationReport,
};
pub(super) use view::summary as summary_view;

use types::StoredFindingDocument;

use submit::__path_submit;
use submit::submit;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list, submit))
        .merge(submit::routes())
        .routes(routes!(details, remove))
        .routes(routes!(cancel))
        .routes(routes!(findings))
        .routes(routes!(manifest))
        .routes(routes!(logs))
}

/// Longest id that is looked up. Ids are UUIDs, which are shorter.
const MAX_ID: usize = 64;
/// This many steps take up to a MiB while their details are written, because messages of failures are long.
const STEPS_IN_A_MIB: usize = 32;
/// Ledger entries that [`last_entry`] reads at once.
const LOOK_BACK: usize = 32;
/// Members' clocks differ by less than this, in nanoseconds.
const CLOCKS_DIFFER: i64 = 60_000_000_000;
/// An answer has the logs of at most this many attempts.
const MAX_LOGGED_ATTEMPTS: usize = 20;

pub(super) fn missing(id: &str) -> Problem {
    Problem::not_found(format!("there is no inquiry {}", shortened(id)))
}

fn gone(id: &str, removed: &Removed) -> Problem {
    let Removed { rule, at, .. } = removed;
    let at = rfc3339(*at);
    Problem::not_found(format!("the inquiry {id} was removed at {at} ({rule}); the ledger keeps its entries"))
}

/// Check that this inquiry exists and that the principal may read it.
pub(super) async fn check_readable(app: &App, principal: &Principal, id: &str) -> Result<()> {
    look_up(app, principal, Action::InquiryRead, id).await.map(drop)
}

/// As [`check_readable`], and check that the inquiry still has its readings and logs.
pub(super) async fn check_has_readings(app: &App, principal: &Principal, id: &str) -> Result<()> {
    check_readable(app, principal, id).await?;
    match app.conductor.removed_readings(id).await? {
        None => Ok(()),
        Some(removed) => Err(Problem::not_found(format!("inquiry {id}: {}", view::no_readings(&removed)))),
    }
}

/// Find an inquiry that the principal sees, and check that it may do `action` to it.
pub(super) async fn look_up(
    app: &App,
    principal: &Principal,
    action: Action,
    id: &str,
) -> Result<(Summary, Permit)> {
    if id.len() > MAX_ID {
        return Err(missing(id));
    }
    let summary = app.conductor.summary(id).await?.filter(|summary| principal.sees_tenant(&summary.tenant));
    let Some(summary) = summary else {
        let removed = app.conductor.removed(id).await?;
        let removed = removed.filter(|removed| principal.sees_tenant(&removed.tenant));
        return Err(removed.map_or_else(|| missing(id), |removed| gone(id, &removed)));
    };
    let permit = principal.permit(app, action, id, Some(&summary.tenant)).await?;
    Ok((summary, permit))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// Only those in this state.
    #[param(inline)]
    state: Option<InquiryStatus>,
    /// Only those with this verdict.
    #[param(value_type = Option<String>, example = "VERIFIED")]
    verdict: Option<Verdict>,
    /// Only those with this tag.
    tag: Option<String>,
    /// Only those of this tenant.
    #[param(max_length = 63)]
    tenant: Option<String>,
    /// Only those of manifests with this id.
    manifest: Option<String>,
    /// Only those of this type of inquiry.
    kind: Option<String>,
    /// Items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    limit: Option<usize>,
    /// `next` of the page before.
    cursor: Option<String>,
}

/// List inquiries, newest first.
///
/// A page looks at a bounded number of inquiries, so with filters it may have fewer items than were asked for, or none, and
/// still name a next one.
#[utoipa::path(
    get,
    path = "/v1/inquiries",
    tag = "inquiries",
    params(ListQuery),
    responses((status = 200, description = "A page of inquiries.", body = Page<InquirySummary>), Usual)
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<ListQuery>,
) -> Result<Json<Page<InquirySummary>>> {
    principal.permit(&app, Action::InquiryRead, "", principal.sees()).await.map(drop)?;
    let limit = page::limit(query.limit)?;
    let before = query
        .cursor
        .as_deref()
        .map(|text| text.parse::<u64>().map_err(|_| page::bad_cursor()))
        .transpose()?;
    let tenant = match (principal.sees(), query.tenant) {
        (None, asked) => asked,
        // Another tenant looks like one that does not exist: the list is empty.
        (Some(own), Some(asked)) if own != asked => return Ok(Json(Page { items: Vec::new(), next: None })),
        (Some(own), _) => Some(own.to_owned()),
    };
    let filter = InquiryFilter {
        tenant,
        state: query.state,
        tag: query.tag,
        manifest: query.manifest,
        kind: query.kind,
        verdict: query.verdict,
    };
    let page = app.conductor.inquiries(&filter, before, limit).await?;
    let items = page.items.into_iter().map(view::summary).collect();
    Ok(Json(Page { items, next: page.next.map(|sequence| sequence.to_string()) }))
}

/// An inquiry with its instruments, steps and finding.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry.")),
    responses((status = 200, description = "The inquiry.", body = InquiryDetails), OfSomething)
)]
async fn details(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Response> {
    let (summary, _) = look_up(&app, &principal, Action::InquiryRead, &id).await?;
    let has_ended = !matches!(summary.stage, SummaryStage::Running);
    let removed = app.conductor.removed_readings(&id).await?;
    // A cached answer is out of date once the readings were removed.
    let is_final = has_ended && removed.is_none();
    let kept = if is_final { app.ended.get(&id) } else { None };
    let answer = match kept {
        Some(kept) => kept,
        None => {
            let queued_before = match summary.queued {
                true => Some(app.conductor.queued_before(&summary).await?),
                false => None,
            };
            // Thousands of steps take much memory while their details are written, so it is reserved first.
            let room = room_for_plan(&app, &id, summary.steps as usize / STEPS_IN_A_MIB).await?;
            let engine = app.engine.clone();
            let show = move |inquiry| {
                let _held = room;
                let summary = view::summary(summary);
                let details = view::details(&engine, summary, inquiry, removed.as_ref(), queued_before);
                serde_json::to_vec(&details)
            };
            let shown = app.conductor.inquiry_into(&id, show).await?.ok_or_else(|| missing(&id))?;
            let answer = Bytes::from(shown.map_err(|error| Problem::internal(&error))?);
            if is_final {
                app.ended.keep(&id, &answer);
            }
            answer
        }
    };
    Ok(([(header::CONTENT_TYPE, "application/json")], answer).into_response())
}

/// Ask for an inquiry to end.
///
/// One that runs once is aborted; a continuous one concludes with what it has. Asking again changes nothing.
#[utoipa::path(
    post,
    path = "/v1/inquiries/{id}/cancel",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry.")),
    responses(
        (status = 202, description = "It will end. `status` and `Location` say when it has.", body = InquirySummary, headers(("Location" = String, description = "Path of the inquiry."))),
        (status = 409, description = "It has ended.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn cancel(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Response> {
    let (_, permit) = look_up(&app, &principal, Action::InquiryCancel, &id).await?;
    app.change(permit, Command::Cancel { inquiry: id.clone(), at: now() }).await?;
    app.dispatcher.cancel(&id);
    let summary = app.conductor.summary(&id).await?.ok_or_else(|| missing(&id))?;
    let location = [(header::LOCATION, format!("/v1/inquiries/{id}"))];
    Ok((StatusCode::ACCEPTED, location, Json(view::summary(summary))).into_response())
}

/// Remove an inquiry that has ended, with its readings, logs and reports.
///
/// The ledger keeps its entries, so every proof still verifies. Files that only this inquiry needed are deleted within two
/// hours.
#[utoipa::path(
    delete,
    path = "/v1/inquiries/{id}",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry.")),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "It has not ended.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<StatusCode> {
    let (found, permit) = look_up(&app, &principal, Action::InquiryRemove, &id).await?;
    let command = Command::RemoveInquiry { inquiry: id, rule: "by request".to_owned(), at: now() };
    if app.change(permit, command).await? == Applied::Done {
        app.stored.remove_inquiry(&found.tenant);
    }
    Ok(StatusCode::NO_CONTENT)
}

/// The finding of an inquiry, and its place in the ledger.
///
/// While a continuous inquiry runs, this is its latest finding, marked as interim.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/findings",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry.")),
    responses((status = 200, description = "The finding.", body = FindingDocument), OfSomething)
)]
async fn findings(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Response> {
    let (summary, _) = look_up(&app, &principal, Action::InquiryRead, &id).await?;
    let Some(stored) = app.conductor.finding(&id).await? else {
        return Err(Problem::not_found(match summary.stage {
            SummaryStage::Aborted { .. } => format!("the inquiry {id} was aborted and has no finding"),
            _ => format!("the inquiry {id} is running and has no finding yet"),
        }));
    };
    let kind = if stored.interim { events::UPDATED } else { events::CONCLUDED };
    let finding_digest = Hash::digest(&stored.json).to_string();
    // An interim finding that equals the one before has no entry of its own.
    let entry = last_entry(&app, &id, kind, stored.at).await?;
    let entry = entry.filter(|entry| entry.body.finding.as_ref() == Some(&finding_digest));
    let checkpoint = app.conductor.ledger_checkpoint()?;
    let finding = serde_json::from_slice(&stored.json).map_err(|error| Problem::internal(&error))?;
    let document = StoredFindingDocument {
        inquiry: id,
        interim: stored.interim,
        at: rfc3339(stored.at),
        finding,
        provenance: Provenance {
            index: entry.map(|entry| entry.index),
            finding_digest: Some(finding_digest),
            manifest_digest: summary.manifest_digest,
            checkpoint: LedgerCheckpoint { size: checkpoint.size, root: checkpoint.root.to_string() },
        },
    };
    Ok(Json(document).into_response())
}

/// The inquiry's last ledger entry of this kind, which was made at `at`. Searches backwards, because few entries follow a finding.
/// An interim finding that equals the one before has no entry, so the search ends at entries that are older.
async fn last_entry(app: &App, id: &str, kind: &str, at: i64) -> Result<Option<Outline>> {
    let earliest = rfc3339(at.saturating_sub(CLOCKS_DIFFER));
    let mut before = u64::MAX;
    let mut wanted = 1;
    loop {
        let entries = app.conductor.last_entries(id, before, wanted).await?;
        let is_whole = entries.len() < wanted;
        for (index, bytes) in entries {
            before = index;
            let outline: Outline =
                serde_json::from_slice(&bytes).map_err(|error| Problem::internal(&error))?;
            if outline.kind == kind {
                return Ok(Some(outline));
            }
            if outline.time < earliest {
                return Ok(None);
            }
        }
        if is_whole {
            return Ok(None);
        }
        wanted = LOOK_BACK;
        tokio::task::yield_now().await;
    }
}

/// The manifest of an inquiry, as it was submitted.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/manifest",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry.")),
    responses((status = 200, description = "The text.", body = serde_json::Value, content_type = "application/yaml"), OfSomething)
)]
async fn manifest(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Response> {
    let (summary, _) = look_up(&app, &principal, Action::InquiryRead, &id).await?;
    let text = app.conductor.blob(&summary.manifest).await?;
    let headers = [
        (header::CONTENT_TYPE, "application/yaml; charset=utf-8"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'"),
    ];
    Ok((headers, text).into_response())
}

/// What the instrument of a step logged.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/steps/{position}/logs",
    tag = "inquiries",
    params(
        ("id" = String, Path, description = "Id of the inquiry."),
        ("position" = usize, Path, description = "Position of the step in the plan, from 0."),
        LogsQuery,
    ),
    responses((status = 200, description = "The lines, attempt by attempt.", body = StepLogs), OfSomething)
)]
async fn logs(
    Caller(app, principal): Caller,
    Path((id, position)): Path<(String, usize)>,
    Query(query): Query<LogsQuery>,
) -> Result<Json<StepLogs>> {
    check_has_readings(&app, &principal, &id).await?;
    let step = from_plan(&app, &id, move |plan| plan.steps.get(position).map(|step| step.name.clone()));
    let step = step.await?.ok_or_else(|| missing(&id))?;
    let step = step.ok_or_else(|| Problem::not_found(format!("the inquiry has no step {position}")))?;
    let rounds = query.round.map_or(0..=u32::MAX, |round| round..=round);
    let last = app.conductor.attempts(&id, position, rounds, MAX_LOGGED_ATTEMPTS, true).await?;
    let large = last.iter().filter(|one| matches!(one.record.logs, Some(Attached::Blob(_)))).count();
    // A log takes several times its size while it is parsed and written.
    let _memory = match large {
        0 => None,
        large => Some(app.reading.wait(principal.sees(), 2 * large).await),
    };
    let mut attempts = Vec::with_capacity(last.len());
    for Attempted { round, record, .. } in last.into_iter().rev() {
        let lines: Vec<LogLine> = match &record.logs {
            None => Vec::new(),
            Some(Attached::Inline(lines)) => lines.clone(),
            Some(Attached::Blob(digest)) => {
                let bytes = app.conductor.blob(digest).await?;
                serde_json::from_slice(&bytes).map_err(|error| Problem::internal(&error))?
            }
        };
        attempts.push(AttemptLogs {
            round,
            started: rfc3339(record.started),
            outcome: view::outcome(&record).to_owned(),
            lines,
        });
    }
    Ok(Json(StepLogs { position, step, attempts }))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct LogsQuery {
    /// Only attempts of this round.
    round: Option<u32>,
}
