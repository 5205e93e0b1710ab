//! What a tenant's inquiries measure, for Prometheus.
//!
//! Series have stable labels: the manifest's id, instruments, quantities. The id of the inquiry changes with each
//! submission, so only `inquisitor_inquiry_info` has it. [`sheet`] defines the series. This module chooses the inquiries and
//! reuses answers, so that scrapes cost little.

mod sheet;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http::header;
use inquisitor_conductor::{Summary, SummaryStage};
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::extract::Query;
use super::problems::OfSomething;
use super::shared::{from_plan, off_thread, tenant_of};
use crate::app::App;
use crate::gate::{Action, Caller};
use crate::problem::{Problem, Result};
use sheet::Sheet;

/// Inquiries to choose from: at most this many unfinished ones, and this many of the latest.
const LOOKED_AT: usize = 1000;
/// An answer is reused for at least this long, because several Prometheus servers ask at nearly the same time.
const FRESH: Duration = Duration::from_secs(1);
/// An answer is reused for this many times as long as it took to make, so scrapes take at most a twentieth of a processor.
const FRESH_SHARE: u32 = 20;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(measurements))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct MeasurementsQuery {
    /// For keys above tenants: the tenant whose inquiries are shown. If left out, `default`.
    #[param(max_length = 63)]
    tenant: Option<String>,
}

/// What a tenant's inquiries measure, for Prometheus.
///
/// In Prometheus' text format 0.0.4. Shows the running inquiry of each manifest, or else its last one: estimates with their
/// uncertainties, the last value of each instrument and whether it agrees, requirements, the verdict. An answer is reused
/// for a second, or for twenty times as long as it took to make.
#[utoipa::path(
    get,
    path = "/v1/metrics",
    tag = "inquiries",
    params(MeasurementsQuery),
    responses(
        (status = 200, description = "The measurements.", body = String, content_type = "text/plain; version=0.0.4"),
        OfSomething,
    )
)]
async fn measurements(
    Caller(app, principal): Caller,
    Query(query): Query<MeasurementsQuery>,
) -> Result<Response> {
    let tenant = tenant_of(&app, &principal, query.tenant.as_deref())?;
    principal.permit(&app, Action::InquiryRead, "", Some(&tenant)).await.map(drop)?;
    let text = app.measurements.of(&app, &tenant).await?;
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response())
}

/// The last answer for each tenant, while it is fresh.
#[derive(Default)]
pub(crate) struct Measurements(Mutex<HashMap<String, Slot>>);

/// Locked while an answer is made, so that other requests wait for that answer instead of making their own.
type Slot = Arc<tokio::sync::Mutex<Option<Answer>>>;

struct Answer {
    text: Bytes,
    until: Instant,
}

impl Measurements {
    async fn of(&self, app: &App, tenant: &str) -> Result<Bytes> {
        let slot = self.slot(tenant);
        let mut answer = slot.lock().await;
        if let Some(answer) = answer.as_ref().filter(|answer| Instant::now() < answer.until) {
            return Ok(answer.text.clone());
        }
        let _turn = app.large.turn(Some(tenant)).await?;
        let began = Instant::now();
        let text = write(app, tenant).await?;
        let until = Instant::now() + FRESH.max(began.elapsed() * FRESH_SHARE);
        *answer = Some(Answer { text: text.clone(), until });
        Ok(text)
    }

    /// The slot for a tenant's answer. Old answers that no request waits for are dropped.
    fn slot(&self, tenant: &str) -> Slot {
        let now = Instant::now();
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        slots.retain(|_, slot| {
            let is_fresh = |answer: &Option<Answer>| answer.as_ref().is_some_and(|answer| now < answer.until);
            slot.try_lock().map_or(true, |answer| is_fresh(&answer) || Arc::strong_count(slot) > 1)
        });
        slots.entry(tenant.to_owned()).or_default().clone()
    }
}

async fn write(app: &App, tenant: &str) -> Result<Bytes> {
    let mut sheet = Sheet::new(tenant);
    for shown in choose(app.conductor.recent(tenant, LOOKED_AT).await?) {
        let finding = app.conductor.finding(&shown.inquiry.id).await?;
        let intervals = match shown.is_observed() {
            true => from_plan(app, &shown.inquiry.id, sheet::intervals).await?.unwrap_or_default(),
            false => Vec::new(),
        };
        // Findings may be large.
        sheet = off_thread(move || sheet.add(&shown, finding.as_ref(), &intervals).map(|()| sheet))
            .await?
            .map_err(|error| Problem::internal(&error))?;
    }
    let stored = app.stored.of(tenant);
    let quota = app.conductor.registry().tenant(tenant).map(|known| known.policy.quota).unwrap_or_default();
    let text = off_thread(move || sheet.text(stored, quota)).await?;
    text.map(Bytes::from).map_err(|error| Problem::internal(&error))
}

/// What is shown of a manifest.
#[derive(Debug)]
struct Shown {
    /// The inquiry whose results are shown.
    inquiry: Summary,
    /// Whether this inquiry or a newer one of the manifest still runs.
    is_running: bool,
}

impl Shown {
    /// Whether its instruments are observed again and again.
    fn is_observed(&self) -> bool {
        self.inquiry.continuous && self.inquiry.stage == SummaryStage::Running
    }
}

/// Choose an inquiry for each manifest. `recent` is sorted newest first. An inquiry that runs once has no results until it
/// ends, so the one before it is shown. Running continuous inquiries come first, then the newest.
fn choose(recent: Vec<Summary>) -> Vec<Shown> {
    let mut chosen: BTreeMap<String, Shown> = BTreeMap::new();
    for inquiry in recent {
        let is_running = inquiry.stage == SummaryStage::Running;
        match chosen.get_mut(&inquiry.manifest_id) {
            None => {
                chosen.insert(inquiry.manifest_id.clone(), Shown { inquiry, is_running });
            }
            Some(shown) if shown.inquiry.stage == SummaryStage::Running && !shown.is_observed() => {
                shown.inquiry = inquiry;
            }
            Some(_) => {}
        }
    }
    let mut chosen: Vec<Shown> = chosen.into_values().collect();
    chosen.sort_by_key(|shown| (!shown.is_observed(), std::cmp::Reverse(shown.inquiry.sequence)));
    chosen
}

#[cfg(test)]
mod tests {
    use inquisitor_engine::gating::Origin;
    use inquisitor_findings::finding::Verdict;

    use super::*;

    fn inquiry(sequence: u64, manifest: &str, continuous: bool, stage: SummaryStage) -> Summary {
        Summary {
            id: sequence.to_string(),
            sequence,
            manifest: String::new(),
            manifest_digest: String::new(),
            manifest_id: manifest.to_owned(),
            name: String::new(),
            tenant: "t".to_owned(),
            kind: None,
            tags: Vec::new(),
            origin: Origin::Local,
            continuous,
            submitted: 0,
            cancel_requested: None,
            steps: 1,
            recorded: 0,
            missed: 0,
            queued: false,
            stage,
        }
    }

    #[test]
    fn of_each_manifest_the_inquiry_that_tells_most_is_shown() {
        let ended = SummaryStage::Concluded { verdict: Verdict::Verified, at: 0 };
        let aborted = SummaryStage::Aborted { reason: "preflight".to_owned(), at: 0 };
        let chosen = choose(vec![
            inquiry(9, "nightly", false, SummaryStage::Running),
            inquiry(8, "broken", false, aborted),
            inquiry(7, "nightly", false, ended.clone()),
            inquiry(6, "nightly", false, ended.clone()),
            inquiry(5, "broken", false, ended.clone()),
            inquiry(4, "first", false, SummaryStage::Running),
            inquiry(1, "room", true, SummaryStage::Running),
            inquiry(0, "room", true, ended),
        ]);
        let told: Vec<(&str, u64, bool)> = chosen
            .iter()
            .map(|shown| (shown.inquiry.manifest_id.as_str(), shown.inquiry.sequence, shown.is_running))
            .collect();
        assert_eq!(told, [("room", 1, true), ("broken", 8, false), ("nightly", 7, true), ("first", 4, true)]);
    }
}
