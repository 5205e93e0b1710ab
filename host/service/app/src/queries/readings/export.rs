//! Exports the readings of an inquiry, a period or a range as CSV.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt as _;
use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::{ReadingItem, ReadingUse};
use inquisitor_codec::archive::{Entry, Provenance};
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::plan::Action;
use inquisitor_model::reserved::IMPORTED;
use inquisitor_resources::shares::Share;
use inquisitor_values::Timestamp;

use super::exclusions::Exclusions;
use super::reader::{Parts, Reader, Selection};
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
                let line = |_: Provenance, item: ReadingItem| {
                    let [_, instrument, _, _, quantity, value, _, unit, uncertainty, _, time, ..] =
                        cells(&item);
                    Some(([time, instrument, quantity, value, unit, uncertainty], item))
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
        line: impl Fn(Provenance, ReadingItem) -> Option<([String; N], ReadingItem)>,
    ) -> Result<()> {
        for window in self.windows() {
            let window = window.read(&sheet.app, &sheet.principal, &mut sheet.corrections).await?;
            let entries: Box<dyn Iterator<Item = Entry<'_>> + Send> = Box::new(window.readings().entries());
            for entry in entries {
                if let Some((cells, item)) = line(entry.provenance, item_of(&entry, &self.revisions)) {
                    sheet.add(cells, &item, &self.revisions.at(entry.time).plan).await?;
                }
            }
        }
        Ok(())
    }
}

/// A CSV export of an inquiry's readings. Those of a repeated step come from the series, and the others from the records.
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
        let mut series = SeriesReader::default();
        if self.revisions.newest.plan.is_continuous() {
            let journal = app.conductor.as_ref();
            let times = self.since..Timestamp::MAX;
            let instrument = self.selection.instrument.as_deref();
            series =
                SeriesReader::open(journal, &self.revisions, Chunks::Touching(times.clone()), instrument)
                    .await?;
            series.check(journal, &times).await?;
        }
        Sheet::stream(app, principal, self.revisions.newest.plan.time_zone(), &COLUMNS, |sheet| {
            self.write(sheet, series).boxed()
        })
    }

    async fn write(mut self, mut sheet: Sheet, series: SeriesReader) -> Result<()> {
        let inquiry = self.revisions.newest.clone();
        while let Some((position, parts)) = self.parts.next_step(&sheet.app).await? {
            let step = &inquiry.plan.steps[position];
            let instrument = step.action.instrument().unwrap_or_default();
            if inquiry.plan.probe_interval(step).is_some()
                && matches!(step.action, Action::Observe { counts: true, .. })
            {
                // The finding lists the exclusions of the rounds in the history.
                let arrivals = BTreeMap::from_iter(parts.iter().map(|part| (part.round, part.ended)));
                let last_listed = arrivals.last_key_value().map(|(round, _)| *round);
                let line = |from: Provenance, mut item: ReadingItem| {
                    if item.step != step.name || !self.selection.takes(&item) {
                        return None;
                    }
                    if from.submitted == inquiry.submitted && !item.attributes.contains_key(IMPORTED) {
                        match arrivals.get(&from.round) {
                            Some(arrived) => self.exclusions.mark(&mut item, *arrived),
                            None if Some(from.round) > last_listed => item.used = ReadingUse::Undecided,
                            None => {}
                        }
                    }
                    Some((cells(&item), item))
                };
                let stored = Stored::new(
                    series.of_instrument(instrument),
                    self.revisions.clone(),
                    self.since..Timestamp::MAX,
                );
                stored.write(&mut sheet, line).await?;
                continue;
            }
            for part in parts {
                let mut reader = Reader::open(&sheet.app, part, sheet.principal.sees()).await?;
                reader.quantities().for_each(|quantity| {
                    sheet.corrections.note(instrument, quantity);
                });
                while let Some(item) = reader.next_in_turn(&self.exclusions).await {
                    if self.selection.takes(&item) {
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
