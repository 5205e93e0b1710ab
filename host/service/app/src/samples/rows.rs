//! Turns a message into samples. Each entry of a list of probes becomes a sample, so that its position does not matter.

use std::collections::{BTreeMap, HashSet};

use inquisitor_substrate::message::preview;
use inquisitor_values::Timestamp;

use super::cells::{Cell, may_be_time};
use super::names::{self, Role, entries_around, starred};
use crate::saved::{Arrivals, Sample};

/// The maximum length in bytes of a cell's name or text. A longer cell is dropped, because it can be neither
/// a value nor the name of a device.
pub(super) const MAX_CELL: usize = 200;
/// These limits bound the memory and the time for a look at messages.
pub(super) const MAX_ROWS: usize = 4096;
const MAX_CELLS: usize = 512;
const MAX_REPEATED_CELLS: usize = 32;

pub(super) fn of_message(body: &[u8]) -> Vec<Sample> {
    preview(body).into_iter().flat_map(of_row).take(MAX_ROWS).collect()
}

/// Like [`of_message`], and notes the arrival in each sample.
pub(super) fn received(body: &[u8], at: Timestamp) -> Vec<Sample> {
    let arrivals = Some(Arrivals::once(at));
    of_message(body).into_iter().map(|sample| Sample { arrivals, ..sample }).collect()
}

/// Returns the samples of a document that the `json` plugin will read. For that plugin, a text such as `23.5°C` is a
/// number with a unit.
pub(crate) fn of_document(mut cells: Vec<Cell>) -> Vec<Sample> {
    let mut units = Vec::new();
    for (name, text) in &mut cells {
        if let Some((number, unit)) = inquisitor_units::number_with_unit(text) {
            *text = number.to_string();
            units.push((name.clone(), unit));
        }
    }
    let mut samples = of_row(cells);
    for sample in &mut samples {
        for (name, unit) in &units {
            let name = starred(name, &sample.position);
            if sample.text(&name).is_some() {
                sample.measured.insert(name, ((*unit).to_owned(), false));
            }
        }
    }
    samples
}

/// Returns a sample for each entry that has an id, and one for the rest of the row.
fn of_row(mut cells: Vec<Cell>) -> Vec<Sample> {
    cells.retain(|(name, text)| name.len().max(text.len()) <= MAX_CELL);
    if cells.iter().all(|(name, _)| entries_around(name).is_empty()) {
        return whole(cells);
    }
    let samples = by_entry(&cells);
    // If two entries have the same ids and time, only their positions tell them apart.
    let mut seen = HashSet::new();
    let are_distinct = samples.iter().filter(|sample| !sample.position.is_empty()).all(|sample| {
        let labels = sample.cells.iter().filter(|cell| names::role(&cell.0).is_some() || may_be_time(cell));
        sample.main_values().is_empty() || seen.insert(Vec::from_iter(labels))
    });
    if are_distinct { samples } else { whole(cells) }
}

fn whole(mut cells: Vec<Cell>) -> Vec<Sample> {
    cells.truncate(MAX_CELLS);
    vec![Sample { cells, ..Sample::default() }]
}

/// Returns the path of the list that has this entry, whichever entries hold that list.
fn list_of(entry: &str) -> String {
    names::parent(&starred(entry, entry)).to_owned()
}

/// Returns the cells of an object that the entries of its lists repeat. Ids and times come first.
fn repeated(cells: &[Cell]) -> Vec<&Cell> {
    let mut cells = Vec::from_iter(cells.iter().filter(|(name, _)| !names::is_transport(name)));
    cells.sort_by_cached_key(|cell| (names::role(&cell.0).is_none(), !may_be_time(cell)));
    cells.truncate(MAX_REPEATED_CELLS);
    cells
}

fn by_entry(cells: &[Cell]) -> Vec<Sample> {
    let has_plain_values = cells.iter().any(|(name, _)| names::leaf(name) == "value");
    let mut lists = HashSet::new();
    for (name, _) in cells {
        if names::role(name).is_some_and(|(role, _)| role != Role::Quantity || has_plain_values) {
            lists.extend(entries_around(name).into_iter().map(list_of));
        }
    }
    let mut entries: BTreeMap<&str, Vec<Cell>> = BTreeMap::new();
    for (name, text) in cells {
        let entry = entries_around(name)
            .into_iter()
            .rfind(|entry| lists.contains(&list_of(entry)))
            .unwrap_or_default();
        entries.entry(entry).or_default().push((starred(name, entry), text.clone()));
    }
    let repeated = BTreeMap::from_iter(entries.iter().map(|(entry, own)| (*entry, repeated(own))));
    let mut samples = Vec::new();
    for (entry, own) in &entries {
        let mut cells = Vec::new();
        for outer in [""].into_iter().chain(entries_around(entry)).filter(|outer| outer != entry) {
            cells.extend(repeated.get(outer).into_iter().flatten().copied().cloned());
        }
        cells.extend(own.iter().take(MAX_CELLS).cloned());
        samples.push(Sample { cells, position: (*entry).to_owned(), ..Sample::default() });
    }
    samples
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_entry_of_a_document_keeps_the_unit_of_its_own_text() {
        let cells =
            [("/sns/0/@id", "a"), ("/sns/0/@val", "5.5°C"), ("/sns/1/@id", "b"), ("/sns/1/@val", "1013 hPa")];
        let samples = of_document(cells.map(|(name, text)| (name.to_owned(), text.to_owned())).into());
        let value = "/sns/*/@val";
        let found = Vec::from_iter(samples.iter().map(|sample| (sample.text(value), sample.unit(value))));
        assert_eq!(found, [(Some("5.5"), "°C"), (Some("1013"), "hPa")]);
    }
}
