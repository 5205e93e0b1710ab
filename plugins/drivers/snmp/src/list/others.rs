//! Offers the numbers and texts that no profile describes. Without a MIB, their order and their names are only hints.

use std::collections::BTreeMap;

use inquisitor_sdk::{DeviceUnit, Error, Offer, Raw};

use super::survey::Survey;
use crate::agent::MODEL;
use crate::number::Number;
use crate::objects::{Objects, Value};
use crate::oid::{Oid, dotted};
use crate::sensors;

/// The subtree in which each maker has its own objects.
const ENTERPRISES: [u32; 6] = [1, 3, 6, 1, 4, 1];
/// The most objects of a walk for a list that is not narrowed. A large switch has far more.
const MAX_OBJECTS: usize = 4_000;
/// The rows of a column beyond this number go to the end of the list.
const FIRST_ROWS: usize = 16;
/// The most numbers in the index of a row that gets a name.
const MAX_INDEX: usize = 4;
/// A name with one of these in it goes to the top of the list.
const CLIMATE_WORDS: [&str; 5] = ["temp", "therm", "humid", "probe", "sensor"];

/// The subtree of the maker that the device names.
pub(super) fn maker(survey: &mut Survey<'_>) -> Result<Option<Oid>, Error> {
    survey.get(&[MODEL.to_vec()])?;
    Ok(match survey.objects.at(&MODEL) {
        Value::Dotted(model) if model.starts_with(&ENTERPRISES) => {
            model.get(..=ENTERPRISES.len()).map(Oid::from)
        }
        _ => None,
    })
}

pub(super) fn walk(survey: &mut Survey<'_>, maker: Option<&[u32]>, is_narrowed: bool) -> Result<(), Error> {
    let most = if is_narrowed { usize::MAX } else { MAX_OBJECTS };
    let subtree = subtree(survey);
    let is_complete = survey.walk(&subtree, most);
    let is_empty = survey.objects.below(&subtree).next().is_none();
    match maker {
        // The objects of the operating system can hide those of the device.
        Some(maker) if survey.subtree.is_empty() && (is_empty || !is_complete) => {
            survey.walk(maker, most);
        }
        // A walk does not include the object at which it begins.
        _ if is_empty && is_complete => survey.get(&[subtree])?,
        _ => {}
    }
    Ok(())
}

fn subtree(survey: &Survey<'_>) -> Oid {
    if survey.subtree.is_empty() { ENTERPRISES.to_vec() } else { survey.subtree.clone() }
}

/// The order in the list, which decides what survives a cut.
#[derive(PartialEq, Eq, PartialOrd, Ord, Clone, Copy)]
enum Rank {
    Climate,
    Named,
    Number,
    Text,
    /// A zero, or a late row of a long column. Most of these are settings and counters.
    Filler,
}

struct Candidate {
    oid: Oid,
    rank: Rank,
    name: Option<String>,
    number: Result<Number, String>,
}

pub(super) fn add(survey: &mut Survey<'_>) {
    let subtree = subtree(survey);
    let names = RowNames::of(&survey.objects);
    let mut rows_so_far: BTreeMap<&[u32], usize> = BTreeMap::new();
    let mut candidates = Vec::new();
    for (oid, value) in survey.objects.below(&subtree) {
        let is_shown = value.number().is_ok() || value.text().is_some_and(|text| !text.is_empty());
        if !is_shown || !survey.wants(oid) || survey.is_neighbour(oid) {
            continue;
        }
        let rows = rows_so_far.entry(&oid[..oid.len() - 1]).or_default();
        *rows += 1;
        let number = sensors::unscaled(&survey.objects, oid);
        let name = if number.is_ok() { names.get(oid) } else { None };
        let rank = match &number {
            Ok(number) if number.is_temperature() || name.as_deref().is_some_and(is_climate) => Rank::Climate,
            _ if *rows > FIRST_ROWS => Rank::Filler,
            Ok(number) if number.raw == Raw::whole(0.0) => Rank::Filler,
            Ok(number) if name.is_some() || number.unit != DeviceUnit::Unstated => Rank::Named,
            Ok(_) => Rank::Number,
            Err(_) => Rank::Text,
        };
        candidates.push(Candidate { oid: oid.clone(), rank, name, number });
    }
    candidates.sort_by_key(|candidate| candidate.rank);
    for candidate in candidates {
        survey.listing.add(offer(&candidate.oid, candidate.name, candidate.number));
        survey.cover(candidate.oid, Vec::new());
    }
}

fn offer(oid: &[u32], name: Option<String>, number: Result<Number, String>) -> Offer {
    let oid = dotted(oid);
    let label = match name {
        Some(name) => format!("{name} ({oid})"),
        None => oid.clone(),
    };
    match number {
        Ok(number) => Offer::new(label, ("oid", oid), Ok(number.raw), number.unit),
        Err(why) => Offer::new(label, ("oid", oid), Err(why), DeviceUnit::Unstated),
    }
}

fn is_climate(name: &str) -> bool {
    let name = name.to_lowercase();
    CLIMATE_WORDS.iter().any(|word| name.contains(word))
}

/// A text that can serve as a name.
fn name_in(value: &Value) -> Option<String> {
    let text = value.text()?;
    let is_name = text.contains(char::is_alphabetic) && value.number().is_err();
    if is_name { Some(format!("{text:.40}")) } else { None }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Row<'a> {
    table: &'a [u32],
    index: &'a [u32],
}

/// One way to read an identifier as `TABLE.1.COLUMN.INDEX`.
struct Cell<'a> {
    row: Row<'a>,
    column: &'a [u32],
}

/// All such ways, with the shortest index first.
fn cells(oid: &[u32]) -> Vec<Cell<'_>> {
    let mut cells = Vec::new();
    for length in 1..=MAX_INDEX.min(oid.len()) {
        let (column, index) = oid.split_at(oid.len() - length);
        if let [table @ .., 1, _] = column
            && table.len() > ENTERPRISES.len()
        {
            cells.push(Cell { row: Row { table, index }, column });
        }
    }
    cells
}

struct Name<'a> {
    column: &'a [u32],
    text: String,
}

/// Finds the texts in the same row as a number.
struct RowNames<'a> {
    objects: &'a Objects,
    names: BTreeMap<Row<'a>, Vec<Name<'a>>>,
    /// The number of rows in each column.
    lengths: BTreeMap<&'a [u32], usize>,
}

impl<'a> RowNames<'a> {
    fn of(objects: &'a Objects) -> Self {
        let mut names: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut lengths = BTreeMap::new();
        for (oid, value) in objects.below(&[]) {
            for Cell { row, column } in cells(oid) {
                *lengths.entry(column).or_default() += 1;
                if let Some(text) = name_in(value) {
                    names.entry(row).or_default().push(Name { column, text });
                }
            }
        }
        Self { objects, names, lengths }
    }

    fn get(&self, oid: &'a Oid) -> Option<String> {
        for Cell { row, column } in cells(oid) {
            let length = self.lengths[column];
            let is_scalar = row.index.ends_with(&[0]) && (length == 1 || row.index.len() > 1);
            let Some(names) = self.names.get(&row) else { continue };
            // With a longer index, two tables can look like two columns. Real columns have the same length.
            let fitting =
                names.iter().filter(|name| row.index.len() == 1 || self.lengths[name.column] == length);
            // The first text of a row is often a serial number, and the second its name.
            let texts = Vec::from_iter(fitting.take(2).map(|name| name.text.as_str()));
            if !is_scalar && !texts.is_empty() {
                return Some(texts.join(", "));
            }
        }
        // A thermometer without tables has each probe's name just before its value.
        let [group @ .., place, 0] = &oid[..] else { return None };
        let name = name_in(self.objects.at(&[group, &[place.checked_sub(1)?, 0]].concat()))?;
        if is_climate(&name) { Some(format!("After {name:?}")) } else { None }
    }
}
