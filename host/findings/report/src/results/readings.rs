//! The CSV file with one row for each reading of a run.

use std::collections::HashMap;
use std::io::{self, Write};

use inquisitor_decision::numbers::{Number, Numbers};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::{Observed, Value};
use inquisitor_values::{InquiryId, Timestamp};

use super::{Sheet, optional_number};
use crate::csv;
use crate::points::distinct;

/// The columns after those that describe the step.
const COLUMNS: [&str; 9] =
    ["instrument", "quantity", "time", "seconds", "value", "uncertainty", "unit", "excluded", "text"];

/// Writes one row for each reading, in the order of the steps. Numbers are corrected by their calibration.
///
/// # Errors
/// If `to` cannot be written.
pub fn write_readings(
    to: &mut dyn Write,
    inquiry: &InquiryId,
    plan: &Plan,
    numbers: &Numbers<'_>,
) -> io::Result<()> {
    let variables = plan.points.iter().flat_map(|point| &point.variables);
    let variables = distinct(variables.map(|variable| variable.name.as_str()));
    let mut names = vec!["step"];
    if !variables.is_empty() {
        names.push("point");
    }
    let names = names.iter().chain(&variables).chain(&COLUMNS).map(|name| (*name).to_owned());
    let mut sheet = Sheet::begin(to, inquiry, &plan.inputs, names.collect())?;

    let mut by_step: HashMap<&str, Vec<(&str, &str, Number<'_>)>> = HashMap::new();
    for (quantity, unit) in numbers.quantities() {
        for number in numbers.of(quantity) {
            by_step.entry(number.step).or_default().push((quantity, unit, number));
        }
    }
    for observed in numbers.observed() {
        let step = step_cells(plan, observed, &variables);
        let start = observed.times().min().unwrap_or(observed.time);
        let mut write = |quantity: &str, time: Timestamp, rest: [&str; 5]| {
            let seconds = csv::number(time.abs_diff(start).as_nanos_f64() / 1e9);
            // Every time has nine decimals, because pandas infers one format from the first row.
            let time = format!("{:.9}", time.to_jiff());
            let own = [observed.instrument.as_str(), quantity, &time, &seconds];
            sheet.row(step.iter().map(String::as_str).chain(own).chain(rest))
        };
        for (quantity, unit, number) in by_step.remove(observed.step.as_str()).unwrap_or_default() {
            let value = csv::number(number.value);
            let uncertainty = csv::number(number.uncertainty);
            let excluded = if number.is_excluded { "true" } else { "false" };
            write(quantity, number.time, [&value, &uncertainty, unit, excluded, ""])?;
        }
        for reading in &observed.observation.readings {
            let text = match &reading.value {
                Value::Text(text) => text.clone(),
                Value::Boolean(boolean) => boolean.to_string(),
                Value::Number(_) | Value::Integer(_) | Value::Bytes(_) => continue,
            };
            write(&reading.quantity, reading.time.unwrap_or(observed.time), ["", "", "", "false", &text])?;
        }
    }
    Ok(())
}

/// Returns the name of the step. If the plan has variables, also returns the step's point and their values.
fn step_cells(plan: &Plan, observed: &Observed, variables: &[&str]) -> Vec<String> {
    let mut cells = vec![observed.step.clone()];
    if variables.is_empty() {
        return cells;
    }
    let index = plan.steps.iter().find(|step| step.name == observed.step).and_then(|step| step.point);
    cells.push(index.map(|index| (index + 1).to_string()).unwrap_or_default());
    let own = index.and_then(|index| plan.points.get(index)).map_or(&[][..], |point| &point.variables);
    for name in variables {
        cells.push(optional_number(own.iter().find(|one| one.name == *name).map(|one| one.value)));
    }
    cells
}
