//! Chooses the columns of an export that hold the readings.

use std::collections::BTreeSet;

use inquisitor_columns::{Fit, Unit, best, fit, named, names_sensors};
use inquisitor_findings::{format, units};
use inquisitor_substrate::batch::{ColumnInfo, ColumnType};
use inquisitor_substrate::file::unit_in_name;
use wildmatch::WildMatch;

use crate::options::Options;
use crate::question::{Answer, Question};

/// Quantities that a unit reveals, each with one of its units.
const QUANTITIES: [(&str, &str); 4] =
    [("temperature", "K"), ("pressure", "Pa"), ("mass", "g"), ("voltage", "V")];

/// What the limits are about.
pub(crate) struct Wanted<'a> {
    /// UCUM code of the limits, if the user gave one.
    unit: Option<&'a str>,
    pub(crate) quantity: Option<&'static str>,
}

impl<'a> Wanted<'a> {
    pub(crate) fn of(args: &'a Options) -> Self {
        let quantity = args
            .unit
            .as_ref()
            .and_then(|unit| if unit.is_humidity { Some("humidity") } else { quantity_of(&unit.code) });
        Self { unit: args.unit.as_ref().map(|unit| unit.code.as_str()), quantity }
    }

    /// How a unit that a file states compares with the wanted one.
    pub(crate) fn compare(&self, stated: Option<&str>) -> Unit {
        match (stated, self.unit) {
            (None, _) => Unit::Unknown,
            (Some(stated), Some(wanted)) if !units::is_comparable(stated, wanted) => Unit::Differs,
            (Some(_), _) => Unit::Fits,
        }
    }

    pub(crate) fn in_words(&self) -> String {
        let unit = self.unit.map(|unit| format!(" in {}", format::unit(unit)));
        format!("{}{}", self.quantity.unwrap_or("readings"), unit.unwrap_or_default())
    }
}

/// The quantity that a unit measures, if it has a usual name.
pub(crate) fn quantity_of(unit: &str) -> Option<&'static str> {
    QUANTITIES.into_iter().find(|(_, known)| units::is_comparable(unit, known)).map(|(quantity, _)| quantity)
}

pub(crate) struct Choice<'c> {
    pub(crate) chosen: Vec<&'c ColumnInfo>,
    /// Columns that might hold such readings too, but say so less clearly.
    pub(crate) passed_over: Vec<&'c str>,
}

/// The columns that `asked` names in this file. If it names none, the one column that fits best.
pub(crate) fn choose<'c>(
    columns: &'c [ColumnInfo],
    asked: &[String],
    wanted: &Wanted<'_>,
) -> Result<Choice<'c>, Question> {
    let is_asked = |column: &&ColumnInfo| asked.iter().any(|name| called(columns, name).contains(column));
    let chosen: Vec<&ColumnInfo> = columns.iter().filter(is_asked).collect();
    let numeric: Vec<&ColumnInfo> = columns.iter().filter(|column| has_readings(column)).collect();
    for column in &chosen {
        let unit = column.unit.as_deref();
        let text = if !is_numeric(column) {
            format!(
                "most cells of the column \"{}\" are not numbers; --null-value names a text that stands for a missing reading",
                column.name
            )
        } else if wanted.compare(unit) == Unit::Differs {
            let unit = format::unit(unit.unwrap_or_default());
            format!(
                "the column \"{}\" is in {unit}, and the limits are for {}",
                column.name,
                wanted.in_words()
            )
        } else {
            continue;
        };
        return Err(Question::new(text));
    }
    if !chosen.is_empty() {
        return Ok(Choice { chosen, passed_over: Vec::new() });
    }
    let fit_of = |column: &&ColumnInfo| fit(&column.name, wanted.compare(unit_of(column)), wanted.quantity);
    let fits: Vec<Fit> = numeric.iter().map(fit_of).collect();
    let answer = |columns: &[&ColumnInfo]| Answer {
        option: "column".to_owned(),
        values: columns.iter().map(|column| column.name.clone()).collect(),
    };
    let option = |column: &&ColumnInfo| answer(&[column]);
    // A second probe often has neither a unit nor the quantity in its name. Without `--unit`, the limits may be for any quantity.
    let is_probe = |at: &usize| {
        fits[*at] == Fit::Possible
            && numeric[*at].kind == ColumnType::Number
            && (wanted.unit.is_none() || names_sensors(&numeric[*at].name))
    };
    let best = best(&fits);
    let best = (0..fits.len()).filter(|at| best.contains(at) || is_probe(at));
    let best: Vec<&ColumnInfo> = best.map(|at| numeric[at]).collect();
    match best.as_slice() {
        [only] if !is_numeric(only) => choose(columns, std::slice::from_ref(&only.name), wanted),
        [only] => {
            let others =
                numeric.iter().zip(&fits).filter(|(column, fit)| **fit != Fit::No && *column != only);
            Ok(Choice { passed_over: others.map(|(column, _)| column.name.as_str()).collect(), chosen: best })
        }
        [] if numeric.is_empty() => Err(Question::new("no column holds numbers".to_owned())),
        [] => {
            let possible = numeric.iter().filter(|column| wanted.compare(unit_of(column)) != Unit::Differs);
            let text = format!("no column says that it holds {}", wanted.in_words());
            Err(Question { answers: possible.map(option).collect(), ..Question::new(text) })
        }
        several => {
            let mut answers: Vec<Answer> = several.iter().map(option).collect();
            let units: BTreeSet<&str> = several.iter().filter_map(|column| unit_of(column)).collect();
            if fits.contains(&Fit::Stated) && units.len() < 2 {
                answers.push(answer(several));
            }
            let text = format!(
                "{} columns may hold {}. Which of them should be checked?",
                several.len(),
                wanted.in_words()
            );
            Err(Question { answers, ..Question::new(text) })
        }
    }
}

/// The columns that a `--column` option means: by name, or else by number, or else as a pattern.
pub(crate) fn called<'c>(columns: &'c [ColumnInfo], wanted: &str) -> Vec<&'c ColumnInfo> {
    let names: Vec<&str> = columns.iter().map(|column| column.name.as_str()).collect();
    let numbered = || wanted.parse::<usize>().ok()?.checked_sub(1);
    if let Some(column) = named(&names, wanted).or_else(numbered).and_then(|at| columns.get(at)) {
        return vec![column];
    }
    let pattern = WildMatch::new_case_insensitive(wanted);
    columns.iter().filter(|column| has_readings(column) && pattern.matches(&column.name)).collect()
}

/// A column of text has readings too if its name has a unit: its probe may have failed.
fn has_readings(column: &ColumnInfo) -> bool {
    is_numeric(column) || (column.kind == ColumnType::Text && unit_of(column).is_some())
}

fn unit_of(column: &ColumnInfo) -> Option<&str> {
    column.unit.as_deref().or_else(|| unit_in_name(&column.name).filter(|_| !is_numeric(column)))
}

fn is_numeric(column: &ColumnInfo) -> bool {
    matches!(column.kind, ColumnType::Number | ColumnType::Integer)
}
