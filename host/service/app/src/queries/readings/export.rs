//! Exports the readings of an inquiry, a period or a range as CSV.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::FutureExt as _;
use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::ReadingItem;
use inquisitor_codec::archive::{Entry, Provenance};
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::Chunks;
use inquisitor_model::reserved::IMPORTED;
use inquisitor_resources::shares::Share;
use inquisitor_values::Timestamp;

use super::reader::{Exclusions, Part, Parts, Reader, Selection};
use super::repeats::{Repeats, may_repeat};
use super::sheet::{Lines, Sheet};
use super::stored::{Stored, item_of};
use crate::state::App;

const OF_SERIES: [&str; 6] = ["time", "instrument", "quantity", "value", "unit", "uncertainty"];
const COLUMNS: [&str; 16] = [
    "step",
    "instrument",
    "round",
    "index",
    "quantity",
    "value",
    "value_type",
    "unit",
    "uncertainty",
    "confidence",
    "time",
    "use",
    "axiom",
    "rule",
    "margin",
    "attributes",
];

impl Stored {
    /// Streams the readings as CSV. The response slot `turn` is held until everything is sent.
    pub fn csv(self, app: Arc<App>, principal: Principal, turn: Share) -> Result<Lines> {
        Sheet::stream(app, principal, self.revisions.newest.plan.time_zone(), &OF_SERIES, |mut sheet| {
            async move {
                let _turn = turn;
                let line = |_: Provenance, item: &ReadingItem| {
                    let [_, instrument, _, _, quantity, value, _, unit, uncertainty, _, time, ..] =
                        cells(item);
                    Some([time, instrument, quantity, value, unit, uncertainty])
                };
                self.write(&mut sheet, line).await?;
                sheet.send().await
            }
            .boxed()
        })
    }

    /// Calls `line` for each stored reading, and writes the returned cells to `sheet` as one line. Skips a
    /// reading if `line` returns `None`.
    async fn write<const N: usize>(
        &self,
        sheet: &mut Sheet,
        line: impl Fn(Provenance, &ReadingItem) -> Option<[String; N]>,
    ) -> Result<()> {
        for window in self.windows() {
            let window = window.read(&sheet.app, &sheet.principal, &mut sheet.corrections).await?;
            let entries: Box<dyn Iterator<Item = Entry<'_>> + Send> = Box::new(window.readings().entries());
            for entry in entries {
                let item = item_of(&entry, &self.revisions);
                if let Some(cells) = line(entry.provenance, &item) {
                    sheet.add(cells, &item, &self.revisions.at(entry.time).plan).await?;
                }
            }
        }
        Ok(())
    }
}

/// A CSV export of an inquiry's readings. For each step, the export first writes the archived readings that
/// are older than the step's history, and then the history. Like the series, it has a repeated reading once.
pub(super) struct Export {
    /// The response slot, which is held until everything is sent.
    pub(super) _turn: Share,
    pub(super) revisions: Revisions,
    pub(super) parts: Parts,
    pub(super) exclusions: Exclusions,
    pub(super) selection: Selection,
    pub(super) since: Timestamp,
}

impl Export {
    pub(super) async fn csv(self, app: Arc<App>, principal: Principal) -> Result<Lines> {
        if self.revisions.newest.plan.is_continuous() {
            let journal = app.conductor.as_ref();
            let times = self.since..Timestamp::MAX;
            let stored = journal.chunks(&self.revisions.newest.id, Chunks::Touching(times.clone())).await?;
            let reader =
                SeriesReader::of_stored(journal, stored, &[], self.selection.instrument.as_deref()).await?;
            reader.check(journal, &times).await?;
        }
        Sheet::stream(app, principal, self.revisions.newest.plan.time_zone(), &COLUMNS, |sheet| {
            self.write(sheet).boxed()
        })
    }

    async fn repeats(
        &self,
        app: &App,
        principal: &Principal,
        instrument: &str,
        parts: &[Part],
    ) -> Result<Repeats> {
        if !may_repeat(&self.revisions.newest.plan, instrument) {
            return Ok(Repeats::default());
        }
        let mut times = BTreeSet::new();
        for part in parts {
            let mut reader = Reader::open(app, part.clone(), principal.sees()).await?;
            while let Some(item) = reader.next_in_turn(&self.exclusions).await {
                if item.time.0 >= self.since {
                    times.insert(item.time.0);
                }
            }
        }
        Repeats::find(app, principal, &self.revisions, instrument, &times).await
    }

    async fn write(mut self, mut sheet: Sheet) -> Result<()> {
        let inquiry = self.revisions.newest.clone();
        // Read all of a step's rounds before sending its archived readings, because the step's history keeps
        // advancing while the archived readings are being sent.
        while let Some((position, parts)) = self.parts.next_step(&sheet.app).await? {
            let step = &inquiry.plan.steps[position];
            let kept = (inquiry.submitted, parts.first().map_or(u32::MAX, |first| first.round));
            if inquiry.plan.probe_interval(step).is_some() {
                let times = self.since..Timestamp::MAX;
                let journal = sheet.app.conductor.as_ref();
                let mut stored = journal.chunks(&inquiry.id, Chunks::Touching(times.clone())).await?;
                // Skip chunks that were written before data format 9, because they do not record the rounds
                // of their readings.
                stored.chunks.retain(|chunk| chunk.span().is_some());
                // Right after an edit, the predecessor has not archived its last rounds yet.
                let mut ending = self.revisions.earlier.clone();
                ending.retain(|earlier| earlier.status.ended().is_none());
                let reader =
                    SeriesReader::of_stored(journal, stored, &ending, step.action.instrument()).await?;
                let line = |from: Provenance, item: &ReadingItem| {
                    let is_older = item.attributes.contains_key(IMPORTED)
                        || (from != Provenance::default() && (from.submitted, from.round) < kept);
                    (is_older && item.step == step.name && self.selection.takes(item)).then(|| cells(item))
                };
                Stored::new(reader, self.revisions.clone(), times).write(&mut sheet, line).await?;
            }
            let instrument = step.action.instrument().unwrap_or_default();
            let repeats = self.repeats(&sheet.app, &sheet.principal, instrument, &parts).await?;
            for part in parts {
                let mut reader = Reader::open(&sheet.app, part, sheet.principal.sees()).await?;
                reader.quantities().for_each(|quantity| {
                    sheet.corrections.note(instrument, quantity);
                });
                while let Some(item) = reader.next_in_turn(&self.exclusions).await {
                    if let Some(original) = repeats.original_of(&item) {
                        // The finding has dropped the repeats of the readings in its history.
                        if (original.submitted, original.round) >= kept {
                            reader.dropped += 1;
                        }
                    } else if self.selection.takes(&item) {
                        sheet.add(cells(&item), &item, &inquiry.plan).await?;
                    }
                }
            }
        }
        sheet.send().await
    }
}

pub(super) fn cells(item: &ReadingItem) -> [String; 16] {
    let number = |number: Option<f64>| number.map_or_else(String::new, |number| number.to_string());
    let exclusion = item.exclusion.as_ref();
    let value = match &item.value {
        serde_json::Value::String(text) => text.clone(),
        other => other.to_string(),
    };
    let attributes = if item.attributes.is_empty() {
        String::new()
    } else {
        serde_json::to_string(&item.attributes).unwrap_or_default()
    };
    [
        item.step.clone(),
        item.instrument.clone(),
        item.round.to_string(),
        item.index.to_string(),
        item.quantity.clone(),
        value,
        item.value_type.to_string(),
        item.unit.clone(),
        number(item.uncertainty),
        item.confidence.to_string(),
        item.time.to_string(),
        item.used.to_string(),
        exclusion.and_then(|exclusion| exclusion.axiom).map_or_else(String::new, |axiom| axiom.to_string()),
        exclusion.map_or_else(String::new, |exclusion| exclusion.rule.clone()),
        number(exclusion.and_then(|exclusion| exclusion.margin)),
        attributes,
    ]
}
