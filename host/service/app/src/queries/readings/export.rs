//! Exports the readings of an inquiry, a period or a range as CSV.

use std::sync::Arc;

use futures::FutureExt as _;
use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::ReadingItem;
use inquisitor_codec::archive::{Entry, Provenance};

use inquisitor_resources::shares::Share;
use inquisitor_values::Timestamp;

use super::exclusions::Exclusions;
use super::of_series::InquirySeries;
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
    pub(super) series: InquirySeries,
    pub(super) parts: Parts,
    pub(super) exclusions: Exclusions,
    pub(super) selection: Selection,
}

impl Export {
    pub(super) async fn csv(self, app: Arc<App>, principal: Principal) -> Result<Lines> {
        self.series.check(&app).await?;
        let zone = self.series.revisions.newest.plan.time_zone();
        Sheet::stream(app, principal, zone, &COLUMNS, |sheet| self.write(sheet).boxed())
    }

    async fn write(mut self, mut sheet: Sheet) -> Result<()> {
        let inquiry = self.series.revisions.newest.clone();
        while let Some((position, parts)) = self.parts.next_step(&sheet.app).await? {
            if let Some(stored) = self.series.of_step(position, Timestamp::MIN) {
                let mark = self.series.marker(position, &parts, &self.selection, &self.exclusions);
                let line = |from: Provenance, mut item: ReadingItem| {
                    if mark(from, &mut item) { Some((cells(&item), item)) } else { None }
                };
                stored.write(&mut sheet, line).await?;
                continue;
            }
            let instrument = inquiry.plan.steps[position].action.instrument().unwrap_or_default();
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
