//! Applies the units that a message states in fields of their own, such as `"TempUnit": "F"`. The manifest does not
//! declare those fields, so the value would otherwise be taken in the instrument's unit.

use inquisitor_columns::quantity_in;
use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_model::cause::{CellProblem, Excerpt};
use serde_json::Value as Json;

use super::conditions::Conditions;
use crate::file::detect::names;
use crate::units::{Conversion, spelled};
use crate::words::words;

/// The words of a field's name that only say that it holds a unit.
const UNIT_WORDS: [&str; 5] = ["unit", "units", "uom", "of", "measurement"];

/// The unit in which one instrument takes the values of a column.
#[derive(Debug, Clone)]
pub struct ExpectedUnit {
    pub(super) column: String,
    pub(super) unit: String,
    /// The labels by which the instrument selects its rows.
    pub(super) conditions: Conditions,
}

impl ExpectedUnit {
    /// Returns what the parameters of an instrument say about its columns.
    pub fn of(instrument: &PlannedInstrument) -> Vec<Self> {
        let parameter = |name: &str| instrument.parameters.get(name);
        let Some(unit) = parameter("unit").and_then(Json::as_str) else { return Vec::new() };
        let mut columns = Vec::new();
        for names in ["value", "extremes", "column"].into_iter().filter_map(parameter) {
            let listed = names.as_array().map_or(std::slice::from_ref(names), Vec::as_slice);
            columns.extend(listed.iter().filter_map(Json::as_str));
        }
        // An instrument that names no column reads the one that has the name of its quantity.
        if columns.is_empty() {
            columns.extend(instrument.quantities.iter().map(String::as_str));
        }
        let conditions = Conditions::of(&instrument.parameters);
        let expected = |column: &str| Self {
            column: column.to_owned(),
            unit: unit.to_owned(),
            conditions: conditions.clone(),
        };
        columns.into_iter().map(expected).collect()
    }
}

/// Splits a path into that of its parent, with the last dot, and its own name.
fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('.').map_or(0, |dot| dot + 1))
}

/// Returns the conversion of a column's value into the `expected` unit. `fields` has the path and the text of each field
/// of the row that may hold a unit. `is_only_value` says that no other number of the row could have that unit.
///
/// # Errors
/// If the row clearly gives the value a unit that cannot be converted.
pub(super) fn conversion(
    column: &str,
    expected: &str,
    fields: &[(String, String)],
    is_only_value: bool,
) -> Result<Conversion, CellProblem> {
    let (parent, name) = split(column);
    // A name such as `tC` states the unit itself.
    let ends_with_scale = matches!(&words(name)[..], [_, .., last] if matches!(last.as_str(), "c" | "f"));
    if ends_with_scale || names::unit(name).is_some() {
        return Ok(Conversion::NONE);
    }
    let own_words = words(column);
    let mut candidates = Vec::new();
    for (path, text) in fields {
        let (scope, field) = split(path);
        let Some(unit) = spelled(text).filter(|_| names::mentions_units(field) && parent.starts_with(scope))
        else {
            continue;
        };
        let mut subject = words(field);
        subject.retain(|word| !UNIT_WORDS.contains(&word.as_str()));
        let is_own = match &subject[..] {
            [] => scope == parent && (is_only_value || names::is_generic(name)),
            _ => subject.iter().all(|word| own_words.iter().any(|own| own.starts_with(word.as_str()))),
        };
        // A field such as `unit` or `TempUnit` holds for all values of its kind.
        let is_general = subject.iter().all(|word| quantity_in(word).is_some());
        let conversion = Conversion::between(unit, expected);
        if is_own || (is_general && conversion.is_some()) {
            candidates.push(((is_own, scope.len()), unit, conversion));
        }
    }
    match candidates.into_iter().max_by_key(|(rank, ..)| *rank) {
        None => Ok(Conversion::NONE),
        Some((_, _, Some(conversion))) => Ok(conversion),
        Some((_, unit, None)) => {
            Err(CellProblem::OtherUnit { unit: Excerpt::of(unit), usual: Excerpt::of(expected) })
        }
    }
}
