//! What a scrape shows of each manifest.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_conductor::{AlarmFilter, Summary, SummaryStage};
use inquisitor_journal::figures::Figures;
use inquisitor_journal::present_values::{InstrumentValues, SubjectValues, ValuesRequest, WatchValues};
use inquisitor_model::finding::Finding;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, TenantName};

use crate::queries::plan;
use crate::state::{App, off_thread};

/// Beside the running inquiries, a scrape considers this many of the latest ones.
const LATEST_INQUIRIES: usize = 1000;

pub(super) struct Shown {
    /// The inquiry whose results are shown.
    pub(super) inquiry: Summary,
    /// Whether this inquiry, or a newer inquiry of the same manifest, is still running.
    pub(super) is_running: bool,
    pub(super) labels: Arc<WatchLabels>,
    pub(super) figures: Option<Arc<Figures>>,
    /// Only a running watch has present values, in this field and the next three.
    pub(super) instruments: Vec<InstrumentValues>,
    pub(super) subjects: Vec<SubjectValues>,
    pub(super) alarms: Option<AlarmCounts>,
    pub(super) refused: usize,
}

#[derive(Clone, Copy, Default)]
pub(super) struct AlarmCounts {
    pub(super) open: u32,
    pub(super) unacknowledged: u32,
}

/// Returns the manifests of a tenant that the principal sees.
pub(super) async fn all(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Vec<Shown>> {
    let mut recent = app.conductor.recent(tenant, LATEST_INQUIRIES).await?;
    recent.retain(|inquiry| principal.has_watch(&inquiry.manifest_id));
    let alarms = alarm_counts(app, tenant).await?;
    let mut present = present_values(app, tenant).await?;

    let mut all = Vec::new();
    for (inquiry, is_running) in choose(recent) {
        let values = present.remove(&inquiry.manifest_id).filter(|_| is_observed(&inquiry));
        let mut shown = Shown {
            labels: match &values {
                Some(values) => values.labels.clone(),
                None => plan::facts(app, &inquiry.id).await?.labels.clone(),
            },
            figures: match inquiry.stage {
                SummaryStage::Concluded { .. } => stored_figures(app, &inquiry.id).await?,
                SummaryStage::Running | SummaryStage::Aborted { .. } => None,
            },
            instruments: Vec::new(),
            subjects: Vec::new(),
            alarms: None,
            refused: 0,
            is_running,
            inquiry,
        };
        if let Some(values) = values {
            shown.figures = values.figures;
            if values.has_alarms {
                shown.alarms = Some(alarms.get(&values.manifest_id).copied().unwrap_or_default());
            }
            // A cancelled watch may take a while to end, and another may already read its device.
            if shown.inquiry.cancel_requested.is_none() {
                shown.instruments = values.instruments;
                shown.subjects = values.subjects;
                shown.refused = values.refused;
            }
        }
        all.push(shown);
    }
    Ok(all)
}

/// Fails without a leader. A response without the readings would look like a sound one, and silence the alerts on them.
async fn present_values(app: &App, tenant: &TenantName) -> Result<HashMap<String, WatchValues>> {
    let request = ValuesRequest { tenant: tenant.clone(), watch: None, follows_figures: true };
    let Some(all) = app.conductor.present_values(request).await else {
        let detail = "the leader has the present values, and does not answer; `inquisitor raft status` shows the members";
        return Err(AppError::Unavailable { detail: detail.to_owned(), retry_after_seconds: Some(1) });
    };
    Ok(all.into_iter().map(|values| (values.manifest_id.clone(), values)).collect())
}

/// Returns the figures of an inquiry's stored finding.
pub(in crate::queries) async fn stored_figures(app: &App, id: &InquiryId) -> Result<Option<Arc<Figures>>> {
    let cache = &app.caches.final_figures.0;
    if let Some(known) = cache.get(id) {
        return Ok(Some(known));
    }
    let Some(stored) = app.conductor.finding(id).await? else { return Ok(None) };
    let is_final = !stored.interim;
    let read =
        move || Finding::from_json(&stored.json).map(|finding| Arc::new(Figures::of(&finding, stored.at)));
    let figures = off_thread(read).await?.map_err(|error| AppError::internal(&error))?;
    if is_final {
        cache.put(id.clone(), figures.clone(), figures.bytes());
    }
    Ok(Some(figures))
}

/// Counts the alarms that need attention, by manifest id.
async fn alarm_counts(app: &App, tenant: &TenantName) -> Result<HashMap<String, AlarmCounts>> {
    let mut counts: HashMap<String, AlarmCounts> = HashMap::new();
    let mut next = Some(u64::MAX);
    while let Some(before) = next {
        let filter = AlarmFilter { tenant: Some(tenant.clone()), ..AlarmFilter::default() };
        let page = app.conductor.alarms(filter, before, usize::MAX).await?;
        for stored in page.items {
            let own = counts.entry(stored.manifest_id).or_default();
            own.open += u32::from(stored.alarm.closing.is_none());
            own.unacknowledged += u32::from(stored.alarm.acknowledgement.is_none());
        }
        next = page.next;
    }
    Ok(counts)
}

fn is_observed(inquiry: &Summary) -> bool {
    inquiry.continuous && inquiry.stage == SummaryStage::Running
}

/// Chooses the inquiry to show for each manifest, and tells whether the manifest is running. `recent` is sorted newest first.
///
/// A one-time inquiry has no results until it ends, so the manifest's previous inquiry is shown until then.
/// The result lists the running watches first, and then the others, newest first.
fn choose(recent: Vec<Summary>) -> Vec<(Summary, bool)> {
    let mut chosen: BTreeMap<String, (Summary, bool)> = BTreeMap::new();
    for inquiry in recent {
        let is_running = inquiry.stage == SummaryStage::Running;
        match chosen.get_mut(&inquiry.manifest_id) {
            None => {
                chosen.insert(inquiry.manifest_id.clone(), (inquiry, is_running));
            }
            Some((shown, _)) if shown.stage == SummaryStage::Running && !shown.continuous => *shown = inquiry,
            Some(_) => {}
        }
    }
    let mut chosen = Vec::from_iter(chosen.into_values());
    chosen.sort_by_key(|(shown, _)| (!is_observed(shown), std::cmp::Reverse(shown.sequence)));
    chosen
}

#[cfg(test)]
mod tests {
    use inquisitor_model::finding::Verdict;
    use inquisitor_policy::Origin;
    use inquisitor_values::Digest;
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
            .map(|(shown, is_running)| (shown.manifest_id.as_str(), shown.sequence, *is_running))
            .collect();
        assert_eq!(told, [("room", 1, true), ("broken", 8, false), ("nightly", 7, true), ("first", 4, true)]);
    }
}
