//! Exports the measurements of a tenant's inquiries to Prometheus.
//!
//! The series have stable labels, such as the manifest's id, the instrument and the quantity. The id of the
//! inquiry changes with each submission, so only `inquisitor_inquiry_info` has it as a label. `series`
//! defines the series. This module chooses the inquiries, and caches responses so that scrapes are cheap.

mod series;
mod sites;

use std::collections::BTreeMap;

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::{AlarmFilter, Summary, SummaryStage};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::TenantName;

use super::inquiries::latest_finding;
use super::plan::from_plan;
use crate::state::{App, off_thread};
pub(super) use series::READING_NAME;
use series::{Exposition, Shown};

/// A scrape considers at most this many unfinished inquiries, and at most this many of the latest inquiries.
const LOOKED_AT: usize = 1000;
/// A response is cached for this many times as long as it took to build. Scrapes therefore use at most one
/// twentieth of a processor.
const FRESH_SHARE: u32 = 20;

/// Returns a tenant's measurements in the text format of Prometheus. The default tenant is the principal's
/// own.
pub async fn text(app: &App, principal: &Principal, tenant: Option<&str>) -> Result<Bytes> {
    let tenant = app.gate.tenant_of(principal, tenant)?;
    app.gate.permit(principal, Action::InquiryRead, "", Some(&tenant)).await.map(drop)?;
    let write = async {
        let _turn = app.budgets.large_response(Some(&tenant)).await?;
        write(app, principal, &tenant).await
    };
    let view = principal.within(Some(tenant.clone())).view();
    Ok(Bytes::clone(&*app.caches.recent.get_or_make(&view, FRESH_SHARE, write).await?))
}

async fn write(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Bytes> {
    let policy =
        app.conductor.registry().tenant(tenant).map(|known| known.policy.clone()).unwrap_or_default();
    let mut exposition = Exposition::new(tenant, policy.rates.series);
    let mut alarms = Vec::new();
    let mut next = Some(u64::MAX);
    while let Some(before) = next {
        let filter = AlarmFilter { tenant: Some(tenant.clone()), ..AlarmFilter::default() };
        let page = app.conductor.alarms(filter, before, usize::MAX).await?;
        alarms.extend(page.items);
        next = page.next;
    }
    let mut recent = app.conductor.recent(tenant, LOOKED_AT).await?;
    recent.retain(|inquiry| principal.has_watch(&inquiry.manifest_id));
    for shown in choose(recent) {
        let finding = latest_finding(app, &shown.inquiry.id).await?;
        let of_plan = |plan: Plan| (plan.has_alarms(), series::intervals(&plan));
        let (has_alarms, intervals) = match shown.is_observed() {
            true => from_plan(app, &shown.inquiry.id, of_plan).await?.unwrap_or_default(),
            false => Default::default(),
        };
        if has_alarms {
            exposition.add_alarms(&shown.inquiry.manifest_id, &alarms);
        }
        // Findings may be large, so process them off the async threads.
        exposition =
            off_thread(move || exposition.add(&shown, finding.as_ref(), &intervals).map(|()| exposition))
                .await?
                .map_err(|error| AppError::internal(&error))?;
    }
    let stored = app.quotas.of(tenant);
    let mut text = off_thread(move || exposition.text(stored, policy.quota))
        .await?
        .map_err(|error| AppError::internal(&error))?;
    if principal.may(Action::SiteRead) {
        let all = super::sites::summaries(app, tenant).await?;
        text += &sites::text(tenant, &all).map_err(|error| AppError::internal(&error))?;
    }
    Ok(text.into())
}

/// Chooses the inquiry to show for each manifest. `recent` is sorted newest first.
///
/// A one-off inquiry has no results until it ends, so the manifest's previous inquiry is shown until then.
/// The result lists the running continuous inquiries first, and then the others, newest first.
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
    use inquisitor_model::finding::Verdict;
    use inquisitor_policy::Origin;
    use inquisitor_values::Digest;
    use inquisitor_values::InquiryId;
    use inquisitor_values::Timestamp;

    use super::*;

    fn inquiry(sequence: u64, manifest: &str, continuous: bool, stage: SummaryStage) -> Summary {
        Summary {
            id: InquiryId::new(sequence.to_string()),
            sequence,
            manifest: Digest::default(),
            manifest_digest: String::new(),
            inputs: Default::default(),
            manifest_id: manifest.to_owned(),
            name: String::new(),
            tenant: "t".into(),
            kind: None,
            tags: Vec::new(),
            origin: Origin::Local,
            continuous,
            submitted: Timestamp::EPOCH,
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
        let ended = SummaryStage::Concluded { verdict: Verdict::Verified, at: Timestamp::EPOCH };
        let aborted = SummaryStage::Aborted { reason: "preflight".to_owned(), at: Timestamp::EPOCH };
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
