//! Finds and lists inquiries, and reads their details, findings, logs and reports.

mod named;
mod state;
mod view;

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Permit, Principal};
use inquisitor_api_types::inquiries::{
    Artifact, Artifacts, AttemptLogs, HeldDevice, InquiryDetails, InquiryStatus, InquirySummary,
    LedgerCheckpoint, ListQuery, Provenance, StepLogs, StoredFindingDocument,
};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::{InquiryFilter, InquiryState, Removed, StoredFinding, Summary, SummaryStage};
use inquisitor_journal::{Attached, AttemptStore as _, Attempted, LineageStore as _};
use inquisitor_ledger::Hash;
use inquisitor_model::call::LogLine;
use inquisitor_model::finding::Finding;
use inquisitor_report::media_type;
use inquisitor_values::json::Json as _;
use inquisitor_values::{Digest, InquiryId, TenantName, TimeSpan, Timestamp};

use super::entry::{CONCLUDED, Entry, UPDATED};
use super::plan::{from_plan, room_for_plan};
use super::{labels, page};
use crate::state::App;
use crate::written_secrets;
pub use named::resolve;
pub use view::summary;
pub(crate) use view::{new_inquiry, outcome, plan_summary};

/// The maximum length of an id that is looked up. Real ids are UUIDs, which are shorter.
const MAX_ID: usize = 64;
/// The number of steps whose details are assumed to fit in one MiB, when memory is reserved for rendering
/// them. The number is low because failure messages can be long.
const STEPS_IN_A_MIB: usize = 32;
/// The number of ledger entries that [`last_entry`] reads in one batch.
const LOOK_BACK: usize = 32;
/// The assumed upper bound on the difference between the clocks of two members.
const CLOCKS_DIFFER: TimeSpan = TimeSpan::MINUTE;
/// The limit on how many running inquiries `running_of` reads. It stops once it has this many.
const MAX_RUNNING: usize = 50_000;
/// The maximum number of attempts whose logs a response contains.
const MAX_LOGGED_ATTEMPTS: usize = 20;

/// The error for an inquiry that is missing, or that the principal does not see.
pub fn missing(id: &str) -> AppError {
    AppError::not_found(format!("there is no inquiry {}", shortened(id)))
}

fn gone(id: &str, removed: &Removed) -> AppError {
    let Removed { rule, at, .. } = removed;
    let at = Rfc3339(*at);
    AppError::not_found(format!(
        "the inquiry {id} was removed at {at} ({rule}); the ledger keeps its entries"
    ))
}

/// Checks that the principal may read the inquiry, and that the inquiry still has its readings and logs.
pub(super) async fn check_has_readings(app: &App, principal: &Principal, id: &InquiryId) -> Result<()> {
    match retained(app, principal, id).await?.removed {
        None => Ok(()),
        Some(removed) => Err(AppError::not_found(format!("inquiry {id}: {}", view::no_readings(&removed)))),
    }
}

/// Finds an inquiry that the principal can see, and checks that the principal may perform `action` on the
/// inquiry.
pub async fn look_up(
    app: &App,
    principal: &Principal,
    action: Action,
    id: &InquiryId,
) -> Result<(Summary, Permit)> {
    if id.len() > MAX_ID {
        return Err(missing(id));
    }
    let summary = app.conductor.summary(id).await?;
    let Some(summary) = summary.filter(|found| principal.sees_manifest(&found.watch())) else {
        // The manifest of a removed inquiry is unknown, so a key that is limited to one manifest cannot see
        // removed inquiries.
        if principal.push_to.is_some() || principal.is_limited() {
            return Err(missing(id));
        }
        let removed = app.conductor.removed(id).await?;
        let removed = removed.filter(|removed| principal.sees_tenant(&removed.tenant));
        return Err(removed.map_or_else(|| missing(id), |removed| gone(id, &removed)));
    };
    let permit = app.gate.permit(principal, action, id, Some(&summary.tenant)).await?;
    Ok((summary, permit))
}

/// Returns whether an inquiry of a tenant that the principal sees also belongs to one of the principal's watches.
pub(crate) async fn is_seen(app: &App, principal: &Principal, id: &InquiryId) -> Result<bool> {
    if !principal.is_limited() {
        return Ok(true);
    }
    let summary = app.conductor.summary(id).await?;
    Ok(summary.is_some_and(|one| principal.sees_manifest(&one.watch())))
}

/// Finds an inquiry, and checks that the principal may read it.
pub async fn readable(app: &App, principal: &Principal, id: &InquiryId) -> Result<Summary> {
    Ok(look_up(app, principal, Action::InquiryRead, id).await?.0)
}

/// An inquiry that the principal may read, and what retention has left of it.
pub struct Retained {
    /// The inquiry.
    pub summary: Summary,
    /// Why its readings were removed, if they were.
    pub removed: Option<Removed>,
}

/// Like [`readable`], and also finds out whether the inquiry still has its readings.
pub async fn retained(app: &App, principal: &Principal, id: &InquiryId) -> Result<Retained> {
    let summary = readable(app, principal, id).await?;
    let removed = app.conductor.removed_readings(id).await?;
    Ok(Retained { summary, removed })
}

/// A page of inquiries, newest first.
pub async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<InquirySummary>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let limit = page::limit(query.limit)?;
    let before = query
        .cursor
        .as_deref()
        .map(|text| text.parse::<u64>().map_err(|_| page::bad_cursor()))
        .transpose()?;
    let tenant = match (principal.sees(), query.tenant.map(TenantName::from)) {
        (None, asked) => asked,
        // Treat another tenant like a tenant that does not exist, and return an empty list.
        (Some(own), Some(asked)) if *own != asked => return Ok(Page { items: Vec::new(), next: None }),
        (Some(own), _) => Some(own.clone()),
    };
    let filter = InquiryFilter {
        tenant,
        state: query.state.map(|status| match status {
            InquiryStatus::Running => InquiryState::Running,
            InquiryStatus::Concluded => InquiryState::Concluded,
            InquiryStatus::Aborted => InquiryState::Aborted,
        }),
        tag: query.tag,
        manifest: query.manifest,
        kind: query.kind,
        verdict: query.verdict,
        inputs: query.inputs,
        any_input: query.any_input,
        manifests: principal.manifests(),
    };
    let selector = labels::selector(query.labels.as_deref().unwrap_or_default())?;
    let page = app.conductor.inquiries(&filter, before, limit).await?;
    let mut items = Vec::new();
    for inquiry in page.items {
        if labels::selects_inquiry(app, &selector, &inquiry).await? {
            items.push(view::summary(inquiry));
        }
    }
    for item in items.iter_mut().filter(|item| item.continuous && item.status == InquiryStatus::Running) {
        item.state = state::worst(app, &InquiryId::new(&item.id)).await?;
    }
    Ok(Page { items, next: page.next.map(|sequence| sequence.to_string()) })
}

/// Returns the running inquiries of one tenant or of all tenants, newest first. The flag is true if the list
/// is incomplete.
pub(crate) async fn running_of(app: &App, tenant: Option<&TenantName>) -> Result<(Vec<Summary>, bool)> {
    running(app, InquiryFilter { tenant: tenant.cloned(), ..InquiryFilter::default() }).await
}

/// Like [`running_of`], for the inquiries that pass a filter.
pub(crate) async fn running(app: &App, filter: InquiryFilter) -> Result<(Vec<Summary>, bool)> {
    let filter = InquiryFilter { state: Some(InquiryState::Running), ..filter };
    let mut all = Vec::new();
    let mut before = None;
    loop {
        let page = app.conductor.inquiries(&filter, before, usize::MAX).await?;
        all.extend(page.items);
        before = page.next;
        if before.is_none() || all.len() >= MAX_RUNNING {
            return Ok((all, before.is_some()));
        }
    }
}

/// Builds the details of an inquiry and passes them to `render`. `summary` must come from [`readable`]. If
/// the inquiry's readings were removed, `removed` gives the reason.
///
/// The details of thousands of steps take much memory, which stays reserved until `render` returns.
pub async fn details<T: Send + 'static>(
    app: &App,
    summary: Summary,
    removed: Option<Removed>,
    render: impl FnOnce(&InquiryDetails) -> T + Send + 'static,
) -> Result<T> {
    let queued_before = match summary.queued {
        true => Some(app.conductor.queued_before(&summary).await?),
        false => None,
    };
    let id = summary.id.clone();
    let engine = app.execution.engine.clone();
    let present = if summary.continuous && summary.stage == SummaryStage::Running {
        latest_finding(app, &id).await?
    } else {
        None
    };
    let room = room_for_plan(app, &id, summary.steps as usize / STEPS_IN_A_MIB).await?;
    let waits_for = if summary.queued { held_device(app, &id).await? } else { None };
    let obstacle = app.why_no_step_runs();
    let (link, _) = app.conductor.lineage(&id).await?;
    let show = move |mut inquiry: inquisitor_journal::Inquiry| {
        if let Some((interim, present)) =
            inquiry.interim.as_mut().zip(present).filter(|(interim, present)| interim.at != present.at)
            && let Ok(finding) = Finding::from_json(&present.json)
        {
            (interim.finding, interim.at) = (finding, present.at);
        }
        let _held = room;
        let queue = view::Queue { before: queued_before, waits_for };
        let details =
            view::details(&engine, view::summary(summary), inquiry, removed.as_ref(), queue, obstacle);
        render(&InquiryDetails {
            predecessor: link.succession().map(Into::into),
            successor: link.successor.map(String::from),
            ..details
        })
    };
    app.conductor.inquiry_into(&id, show).await?.ok_or_else(|| missing(&id))
}

/// Returns the device that keeps an inquiry from beginning, because another inquiry holds it.
async fn held_device(app: &App, id: &InquiryId) -> Result<Option<HeldDevice>> {
    let Some(inquiry) = app.conductor.inquiry(id).await? else { return Ok(None) };
    let holder = inquisitor_engine::device_holder(app.conductor.as_ref(), &inquiry).await?;
    Ok(holder.map(|holder| HeldDevice {
        device: holder.device.to_string(),
        inquiry: holder.inquiry.map(String::from),
    }))
}

/// Returns the final finding of an inquiry, or its current interim finding while the inquiry is running.
pub(crate) async fn latest_finding(app: &App, id: &InquiryId) -> Result<Option<StoredFinding>> {
    let stored = app.conductor.finding(id).await?;
    let Some(StoredFinding { interim: true, at, .. }) = stored else { return Ok(stored) };
    if Timestamp::now().abs_diff(at) < TimeSpan::SECOND {
        return Ok(stored);
    }
    let present = app.conductor.present_finding(id).await;
    Ok(present.map(|present| StoredFinding { json: present.json, interim: true, at: present.at }).or(stored))
}

/// Returns the latest finding of an inquiry, and its position in the ledger.
pub async fn finding(app: &App, principal: &Principal, id: InquiryId) -> Result<StoredFindingDocument> {
    let summary = readable(app, principal, &id).await?;
    let Some(stored) = latest_finding(app, &id).await? else {
        return Err(AppError::not_found(match summary.stage {
            SummaryStage::Aborted { .. } => format!("the inquiry {id} was aborted and has no finding"),
            _ => format!("the inquiry {id} is running and has no finding yet"),
        }));
    };
    let kind = if stored.interim { UPDATED } else { CONCLUDED };
    let finding_digest = Hash::digest(&stored.json).to_string();
    // An interim finding that equals the previous finding has no ledger entry of its own.
    let entry = last_entry(app, &id, kind, stored.at).await?;
    let entry = entry.filter(|entry| entry.body.finding.as_ref() == Some(&finding_digest));
    let checkpoint = app.conductor.ledger_checkpoint()?;
    let finding = serde_json::from_slice(&stored.json).map_err(|error| AppError::internal(&error))?;
    Ok(StoredFindingDocument {
        inquiry: id.to_string(),
        interim: stored.interim,
        at: Rfc3339(stored.at),
        finding,
        provenance: Provenance {
            index: entry.map(|entry| entry.index),
            finding_digest: Some(finding_digest),
            manifest_digest: summary.manifest_digest,
            checkpoint: LedgerCheckpoint { size: checkpoint.size, root: checkpoint.root.to_string() },
        },
    })
}

/// Returns the inquiry's last ledger entry of this kind. `at` is the time at which the entry is expected to
/// have been written.
///
/// The search goes backwards, because few entries follow a finding. The entry may not exist, since an interim
/// finding that equals the previous one gets no entry. The search therefore stops at entries that are older
/// than `at`.
async fn last_entry(app: &App, id: &InquiryId, kind: &str, at: Timestamp) -> Result<Option<Entry>> {
    // Times in the ledger have a fixed width, so they sort as text.
    let earliest = inquisitor_ledger::rfc3339(at - CLOCKS_DIFFER);
    let mut before = u64::MAX;
    let mut wanted = 1;
    loop {
        let entries = app.conductor.last_entries(id, before, wanted).await?;
        let is_whole = entries.len() < wanted;
        for (index, bytes) in entries {
            before = index;
            let entry: Entry = serde_json::from_slice(&bytes).map_err(|error| AppError::internal(&error))?;
            if entry.kind == kind {
                return Ok(Some(entry));
            }
            if entry.time < earliest {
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

/// The manifest of an inquiry, with a reference in place of each secret.
pub async fn manifest(app: &App, principal: &Principal, id: &InquiryId) -> Result<Vec<u8>> {
    let summary = readable(app, principal, id).await?;
    let masked = written_secrets::masked(app, &summary.tenant, &summary.manifest).await?;
    Ok(masked.text.into_bytes())
}

/// Returns the log lines of the latest attempts at a step, for one round or for all rounds.
pub async fn logs(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    position: usize,
    round: Option<u32>,
) -> Result<StepLogs> {
    check_has_readings(app, principal, id).await?;
    let step = from_plan(app, id, move |plan| plan.steps.get(position).map(|step| step.name.clone()));
    let step = step.await?.ok_or_else(|| missing(id))?;
    let step = step.ok_or_else(|| AppError::not_found(format!("the inquiry has no step {position}")))?;
    let rounds = round.map_or(0..=u32::MAX, |round| round..=round);
    let last = app.conductor.attempts(id, position, rounds, MAX_LOGGED_ATTEMPTS, true).await?;
    let large = last.iter().filter(|one| matches!(one.record.logs, Some(Attached::Blob(_)))).count();
    // Reserve memory for large logs, because parsing and serializing a log takes several times the log's
    // size.
    let _memory = match large {
        0 => None,
        large => Some(app.budgets.reading.wait(principal.tenant.as_deref(), 2 * large).await),
    };
    let mut attempts = Vec::with_capacity(last.len());
    for attempt in last.iter().rev() {
        attempts.push(attempt_logs(app, attempt).await?);
    }
    Ok(StepLogs { position, step, attempts })
}

/// Returns the outcome and the log lines of an attempt.
pub(super) async fn attempt_logs(app: &App, attempt: &Attempted) -> Result<AttemptLogs> {
    let record = &attempt.record;
    let lines: Vec<LogLine> = match &record.logs {
        None => Vec::new(),
        Some(Attached::Inline(lines)) => lines.clone(),
        Some(Attached::Blob(digest)) => {
            let bytes = app.conductor.blob(digest).await?;
            serde_json::from_slice(&bytes).map_err(|error| AppError::internal(&error))?
        }
    };
    Ok(AttemptLogs {
        round: attempt.round,
        started: Rfc3339(record.started),
        outcome: view::outcome(record).to_owned(),
        message: view::failure(record),
        lines,
    })
}

/// The reports of an inquiry.
pub async fn artifacts(app: &App, principal: &Principal, id: &InquiryId) -> Result<Artifacts> {
    readable(app, principal, id).await?;
    let artifacts = app.conductor.artifacts(id).await?;
    let items = artifacts
        .into_iter()
        .map(|(name, digest)| Artifact {
            media_type: media_type(&name).to_owned(),
            name,
            digest: digest.to_string(),
        })
        .collect();
    Ok(Artifacts { items })
}

/// Reads one of the reports that [`artifacts`] has listed.
pub async fn artifact_content(app: &App, id: &InquiryId, artifact: &Artifact) -> Result<Vec<u8>> {
    Ok(app.conductor.artifact(id, &Digest::from_hex(&artifact.digest)).await?)
}
