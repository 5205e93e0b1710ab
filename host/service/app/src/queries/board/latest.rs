//! Reads the gauges of a watch from its latest finding.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use inquisitor_access::error::{AppError, Result};
use inquisitor_conductor::{StoredFinding, Summary};
use inquisitor_engine::LONGEST_UNSTORED;
use inquisitor_journal::LineageStore as _;
use inquisitor_model::finding::{Finding, Silence};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use super::gauges::{self, Gauge};
use crate::queries::present_values::{self, ValuesByWatch};
use crate::queries::{inquiries, plan};
use crate::state::{App, off_thread};

/// A list of more watches than this begins with their stored findings.
const MAX_PRESENT: usize = 50;
/// The number of watches that are read at the same time.
const AT_ONCE: usize = 8;

/// What a finding says about the present.
#[derive(Default)]
pub struct Latest {
    /// The watched values.
    pub gauges: Vec<Gauge>,
    pub(super) silent: Vec<Silence>,
    /// The time up to which the states are known.
    pub(super) known_until: Timestamp,
}

/// Returns the gauges of an inquiry's present finding, or `None` if it has no finding.
pub async fn present(app: &App, inquiry: Arc<Summary>) -> Result<Option<Latest>> {
    let values = present_values::of_watches(app, std::slice::from_ref(&inquiry)).await;
    computed(app, inquiry, &values).await
}

async fn computed(app: &App, inquiry: Arc<Summary>, values: &ValuesByWatch) -> Result<Option<Latest>> {
    let Some(finding) = inquiries::latest_finding(app, &inquiry.id).await? else { return Ok(None) };
    of_finding(app, inquiry, finding, values).await.map(Some)
}

/// Like [`present`], without asking the watch to compute a finding. A watch stores its finding whenever a state changes, so
/// only the values are old.
async fn stored(app: &App, inquiry: Arc<Summary>, values: &ValuesByWatch) -> Result<Option<Latest>> {
    let Some(mut finding) = app.conductor.finding(&inquiry.id).await? else { return Ok(None) };
    finding.at = Timestamp::now().min(finding.at + LONGEST_UNSTORED);
    of_finding(app, inquiry, finding, values).await.map(Some)
}

/// Reads many inquiries, in their order. Pass the gauges that are shown to [`refresh`].
pub(in crate::queries) async fn of_all(app: &App, all: &[Arc<Summary>]) -> Result<Vec<Option<Latest>>> {
    let is_few = all.len() <= MAX_PRESENT;
    let values = &present_values::of_watches(app, all).await;
    let read = stream::iter(all.to_vec()).map(|inquiry| async move {
        if is_few { computed(app, inquiry, values).await } else { stored(app, inquiry, values).await }
    });
    read.buffered(AT_ONCE).try_collect().await
}

/// Gives some gauges their present values. `listed` is the number of inquiries that [`of_all`] has read.
pub(in crate::queries) async fn refresh(app: &App, listed: usize, shown: Vec<&mut Gauge>) -> Result<()> {
    if listed <= MAX_PRESENT {
        return Ok(());
    }
    let watches = BTreeMap::from_iter(shown.iter().map(|one| (one.inquiry.id.clone(), one.inquiry.clone())));
    let read = stream::iter(Vec::from_iter(watches.into_values())).map(|inquiry| present(app, inquiry));
    let all: Vec<Option<Latest>> = read.buffered(AT_ONCE).try_collect().await?;
    let mut fresh = BTreeMap::new();
    for gauge in all.into_iter().flatten().flat_map(|latest| latest.gauges) {
        fresh.insert(identity(&gauge), gauge);
    }
    for gauge in shown {
        if let Some(present) = fresh.get(&identity(gauge)) {
            gauge.clone_from(present);
        }
    }
    Ok(())
}

fn identity(gauge: &Gauge) -> (InquiryId, String, String, Option<String>) {
    (gauge.inquiry.id.clone(), gauge.subject.to_string(), gauge.quantity.clone(), gauge.requirement.clone())
}

async fn of_finding(
    app: &App,
    inquiry: Arc<Summary>,
    stored: StoredFinding,
    values: &ValuesByWatch,
) -> Result<Latest> {
    let channels = values.get(&inquiry.watch()).map(gauges::channels).unwrap_or_default();
    let standings = app.conductor.watch(&inquiry.id, Timestamp::MAX).await?.standings;
    let open: BTreeSet<_> = standings
        .into_iter()
        .filter(|(_, standing)| standing.is_open)
        .map(|(topic, _)| (topic.requirement, topic.subject))
        .collect();
    let planned = if inquiry.continuous { plan::facts(app, &inquiry.id).await? } else { Arc::default() };
    let read = off_thread(move || {
        let mut finding = Finding::from_json(&stored.json)?;
        finding.silent = overdue(&finding, inquiry.submitted, Timestamp::now());
        let mut gauges = gauges::of(&inquiry, &finding, &channels, &open, stored.at, Timestamp::now());
        for gauge in &mut gauges {
            gauge.name = planned.name_of(&gauge.subject);
        }
        Ok(Latest { gauges, silent: finding.silent, known_until: stored.at })
    });
    read.await?.map_err(|error: serde_json::Error| AppError::internal(&error))
}

/// Returns the instruments that have been silent for longer than their requirements tolerate. Shorter
/// silences are normal, because a logger may push less often than it is observed.
pub fn overdue(finding: &Finding, submitted: Timestamp, now: Timestamp) -> Vec<Silence> {
    let shortest_gaps = shortest_gaps(finding);
    let is_overdue = |silence: &&Silence| {
        let tolerated = shortest_gaps.get(silence.instrument.as_str()).copied().unwrap_or(TimeSpan::ZERO);
        now.abs_diff(silence.since.unwrap_or(submitted)) > tolerated
    };
    finding.silent.iter().filter(is_overdue).cloned().collect()
}

/// Returns the shortest `max_gap` that any requirement gives each instrument.
fn shortest_gaps(finding: &Finding) -> BTreeMap<&str, TimeSpan> {
    let mut shortest_gaps: BTreeMap<&str, TimeSpan> = BTreeMap::new();
    for record in finding.requirements.iter().flat_map(|asked| &asked.records) {
        if let Some(max_gap) = record.max_gap {
            let shortest = shortest_gaps.entry(finding.instrument_of(&record.subject)).or_insert(max_gap);
            *shortest = max_gap.min(*shortest);
        }
    }
    shortest_gaps
}
