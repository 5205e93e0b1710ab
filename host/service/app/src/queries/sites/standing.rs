//! Adds the alarms and the verdicts of their watches to a list of sites.

use std::collections::HashMap;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::sites::SiteSummary;
use inquisitor_conductor::AlarmFilter;
use inquisitor_model::finding::Verdict;
use inquisitor_values::TenantName;
use serde::Deserialize;

use super::watches::watches_of;
use crate::state::{App, off_thread};

const PAGE: usize = 500;

/// The part of a stored finding that a list needs. A watch stores its finding whenever the verdict changes.
#[derive(Deserialize)]
struct Head {
    verdict: Verdict,
}

pub(super) async fn add(
    app: &App,
    principal: &Principal,
    tenant: &TenantName,
    sites: &mut [SiteSummary],
) -> Result<()> {
    let mut site_of_watch = HashMap::new();
    let mut findings = Vec::new();
    for (position, site) in sites.iter().enumerate() {
        for watch in watches_of(app, tenant, &site.name).await?.watching() {
            if principal.has_watch(&watch.manifest_id) {
                let finding = app.conductor.finding(&watch.id).await?;
                findings.extend(finding.map(|finding| (position, watch.manifest_id.clone(), finding.json)));
                site_of_watch.insert(watch.manifest_id, position);
            }
        }
    }
    let heads = off_thread(move || {
        let read = findings
            .into_iter()
            .map(|(position, watch, json)| (position, watch, serde_json::from_slice(&json)));
        Vec::from_iter(read)
    });
    for (position, watch, head) in heads.await? {
        let Head { verdict } = head.map_err(|error| AppError::internal(&error))?;
        sites[position].verdicts.insert(watch, verdict);
    }

    let filter = AlarmFilter { tenant: Some(tenant.clone()), ..AlarmFilter::default() };
    let mut next = if site_of_watch.is_empty() { None } else { Some(u64::MAX) };
    while let Some(before) = next {
        let page = app.conductor.alarms(filter.clone(), before, PAGE).await?;
        for stored in page.items {
            let Some(&position) = site_of_watch.get(&stored.manifest_id) else { continue };
            sites[position].open_alarms += u64::from(stored.alarm.closing.is_none());
            sites[position].unacknowledged_alarms += u64::from(stored.alarm.acknowledgement.is_none());
        }
        next = page.next;
    }
    Ok(())
}
