//! Finds the readings that a sender has sent again. The series decides, because it keeps each with the round that
//! brought it first.

use std::collections::{BTreeSet, HashMap};

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::{ReadingItem, ReadingUse};
use inquisitor_codec::archive::Provenance;
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use super::corrections::Corrections;
use super::stored::{Stored, item_of};
use crate::state::App;

/// Returns whether the sender of an instrument's rows may send one again.
pub(super) fn may_repeat(plan: &Plan, instrument: &str) -> bool {
    plan.is_continuous() && plan.source_of_id(instrument).is_some_and(Substrate::is_read_once)
}

/// Marks the repeats among these readings of the inquiry `id` as not counted.
pub(super) async fn mark(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    items: &mut [ReadingItem],
) -> Result<()> {
    let Some(since) = items.iter().map(|item| item.time.0).min() else { return Ok(()) };
    if !app.conductor.summary(id).await?.is_some_and(|summary| summary.continuous) {
        return Ok(());
    }
    let revisions = Revisions::of(app.conductor.as_ref(), id, &(since..Timestamp::MAX)).await?;
    for own in Vec::from_iter(items.chunk_by_mut(|a, b| a.instrument == b.instrument)) {
        if !may_repeat(&revisions.newest.plan, &own[0].instrument) {
            continue;
        }
        let times = own.iter().map(|item| item.time.0).collect();
        let repeats = Repeats::find(app, principal, &revisions, &own[0].instrument, &times).await;
        for item in own.iter_mut().filter(|item| item.used == ReadingUse::Used) {
            match &repeats {
                Ok(repeats) if repeats.original_of(item).is_some() => item.used = ReadingUse::NotCounted,
                Ok(_) => {}
                // A damaged chunk must not hide the readings that the history still has.
                Err(_) => item.used = ReadingUse::Unlisted,
            }
        }
    }
    Ok(())
}

/// The first deliveries of some readings of one instrument.
#[derive(Default)]
pub(super) struct Repeats {
    /// When the inquiry whose readings are listed was submitted.
    submitted: Timestamp,
    first: HashMap<(Timestamp, String), Provenance>,
}

impl Repeats {
    /// Looks up the readings with these times. They belong to the newest of the revisions.
    pub(super) async fn find(
        app: &App,
        principal: &Principal,
        revisions: &Revisions,
        instrument: &str,
        times: &BTreeSet<Timestamp>,
    ) -> Result<Self> {
        let mut repeats = Self { submitted: revisions.newest.submitted, first: HashMap::new() };
        let Some((&first, &last)) = times.first().zip(times.last()) else { return Ok(repeats) };
        let range = first..last + TimeSpan::NANOSECOND;
        let chunks = Chunks::Touching(range.clone());
        let reader = SeriesReader::open(app.conductor.as_ref(), revisions, chunks, Some(instrument)).await?;
        let stored = Stored::new(reader, revisions.clone(), range);
        for window in stored.windows() {
            let window = window.read(app, principal, &mut Corrections::default()).await?;
            for entry in window.readings().entries() {
                // Chunks from before data format 9 do not record the rounds of their readings.
                if times.contains(&entry.time) && entry.provenance != Provenance::default() {
                    repeats.first.entry(key(&item_of(&entry, revisions))).or_insert(entry.provenance);
                }
            }
        }
        Ok(repeats)
    }

    /// Returns the earlier delivery of a reading, if there is one.
    pub(super) fn original_of(&self, item: &ReadingItem) -> Option<Provenance> {
        if self.first.is_empty() {
            return None;
        }
        let first = *self.first.get(&key(item))?;
        if (first.submitted, first.round) < (self.submitted, item.round) { Some(first) } else { None }
    }
}

fn key(item: &ReadingItem) -> (Timestamp, String) {
    (item.time.0, serde_json::json!([item.step, item.quantity, item.value, item.attributes]).to_string())
}
