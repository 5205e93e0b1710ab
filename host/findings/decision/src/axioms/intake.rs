//! Applies the host's built-in rules to single readings, and converts the readings to the unit of their
//! quantity.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{EvaluationError, Rule};
use inquisitor_model::units::check_unit;

use super::nature;
use crate::calibration::Calibrations;
use crate::channels;
use crate::exclusions::Judged;
use crate::table::{MAX_MAGNITUDE, Place, Row, Table};

/// Excludes malformed readings, and converts the other readings to the quantity's unit. A series for which
/// [`is_final`] returns true is skipped, so any new check must also be added to that function.
pub(super) fn intake<'a>(
    plan: &Plan,
    table: &mut Table<'a>,
    units: &[Option<&'a str>],
    calibrations: &Calibrations<'_>,
    judged: &mut Judged,
) {
    if !calibrations.references.is_empty() {
        table.shared.repeat(0.0, table.len());
    }
    let declared = crate::quantity_units::declared(plan);
    let magnitude = judged.rule(None, Rule::FiniteValue { max_magnitude: MAX_MAGNITUDE });
    let uncertainty = judged.rule(None, Rule::ValidUncertainty);
    let confidence = judged.rule(None, Rule::ValidConfidence);
    let mut converters = inquisitor_model::units::Converters::new();
    let mut wrong_units: BTreeMap<u32, EvaluationError> = BTreeMap::new();
    let mut possible: BTreeMap<(u32, u32), Option<nature::Range>> = BTreeMap::new();
    let is_continuous = plan.is_continuous();
    // Returns a reading's value in the unit of its quantity, its own uncertainty, and the uncertainty that it
    // shares with other instruments.
    let mut take_in = |table: &Table<'a>, row: Row| {
        let i = row as usize;
        if !(0.0..=1.0).contains(&table.confidence[i]) {
            judged.exclude(row, confidence, None);
        }
        if !table.numeric[i] {
            if !channels::is_missed_poll(plan, table, row) {
                judged.incomparable.insert((table.quantity[i], table.instrument(row)));
            }
            return None;
        }
        if table.raw[i].is_nan() || table.raw[i].abs() > MAX_MAGNITUDE {
            judged.exclude(row, magnitude, None);
            return None;
        }
        if inquisitor_model::reading::is_overload(table.raw[i]) {
            let rule = judged.rule(None, Rule::NoOverload);
            judged.exclude(row, rule, None);
            // A value that signals an overload is beyond the limits in any unit, so it needs no conversion.
            return Some((table.raw[i], f64::NAN, 0.0));
        }
        let stated = table.raw_uncertainty[i];
        if !stated.is_nan() && !(0.0..=MAX_MAGNITUDE).contains(&stated) {
            judged.exclude(row, uncertainty, None);
            return None;
        }
        let from = table.units[table.unit[i] as usize];
        let quantity = table.quantities[table.quantity[i] as usize];
        let range = possible
            .entry((table.quantity[i], table.unit[i]))
            .or_insert_with(|| nature::Range::of(quantity, from));
        if let Some(range) = range
            && !range.has(table.raw[i])
        {
            let rule = judged.rule(None, range.rule());
            judged.exclude(row, rule, None);
            return None;
        }
        // Check for future timestamps only in live readings. An inquiry that runs once may examine recorded
        // data from any time. Such data arrive as a series or from the data source.
        let is_single = table.position(row) < table.observed(row).observation.readings.len();
        let is_of_now = is_continuous || is_single && !table.reads_record[table.instrument(row) as usize];
        if is_of_now && nature::is_of_the_future(table.time[i], table.observed(row).time) {
            let rule = judged.rule(None, Rule::NotInFuture);
            judged.exclude(row, rule, None);
            return None;
        }
        let Some(to) = units[table.quantity[i] as usize] else {
            let fits = match declared.get(quantity) {
                Some(unit) if from == "1" => Rule::HasUnit { unit: (*unit).to_owned() },
                Some(unit) => Rule::ConvertsToDeclaredUnit { unit: (*unit).to_owned() },
                None => Rule::ValidUnit,
            };
            let rule = judged.rule(None, fits);
            let why = wrong_units.entry(table.unit[i]).or_insert_with(|| match check_unit(from) {
                Ok(()) => EvaluationError::OtherUnit { unit: from.to_owned() },
                Err(error) => EvaluationError::InvalidUnit { error },
            });
            judged.exclude_unevaluated(row, rule, why);
            return None;
        };
        let Ok(converter) = converters.get(from, to) else {
            judged.incomparable.insert((table.quantity[i], table.instrument(row)));
            let converts =
                Rule::ConvertsToQuantityUnit { quantity: quantity.to_owned(), unit: to.to_owned() };
            let rule = judged.rule(None, converts);
            judged.exclude(row, rule, None);
            return None;
        };
        let value = converter.value(table.raw[i]);
        let converted = converter.uncertainty(table.raw[i], stated);
        let in_range = |number: f64| number.abs() <= MAX_MAGNITUDE;
        if !(in_range(value) && (stated.is_nan() || in_range(converted))) {
            let rule = judged.rule(None, Rule::ExpressibleInUnit { unit: to.to_owned() });
            judged.exclude(row, rule, None);
            return None;
        }
        let instrument = table.instrument(row);
        let quantity = table.quantity[i];
        let corrected = calibrations.correct(instrument, quantity, value, converted, table.time[i]);
        Some(corrected.map_or((value, converted, 0.0), |one| (one.value, one.own, one.shared)))
    };
    let is_ahead = |run: &std::ops::Range<Row>| {
        let latest = run.clone().map(|row| table.time.cell(row as usize)).max();
        latest.is_some_and(|time| nature::is_of_the_future(time, table.observed(run.start).time))
    };
    let to_judge = table
        .runs()
        .filter(|run| !is_final(table, run.start, units, calibrations) || (is_continuous && is_ahead(run)));
    for row in to_judge.collect::<Vec<_>>().into_iter().flatten() {
        let (value, own, shared) = take_in(table, row).unwrap_or((f64::NAN, f64::NAN, 0.0));
        table.value.set(row as usize, value);
        table.uncertainty.set(row as usize, own);
        if !table.shared.is_empty() {
            table.shared.set(row as usize, shared);
        }
    }
}

/// Returns whether the rows that begin at `first` are a series in which [`intake`] has nothing to exclude,
/// convert or correct. Most series are like that, and this check is much faster than processing their
/// readings one by one.
fn is_final(table: &Table<'_>, first: Row, units: &[Option<&str>], calibrations: &Calibrations<'_>) -> bool {
    const BELOW_OVERLOAD: f64 = 1e37;
    let Place::Of(series) = table.place(first) else { return false };
    let quantity = table.quantity[first as usize];
    let possible = nature::Range::of(&series.quantity, &series.unit);
    let is_ordinary =
        |value: &f64| value.abs() < BELOW_OVERLOAD && possible.is_none_or(|range| range.has(*value));
    units[quantity as usize] == Some(&series.unit)
        && !calibrations.corrects(table.instrument(first), quantity)
        && (0.0..=1.0).contains(&series.confidence)
        // An infinite uncertainty is the table's marker for a malformed series, whose lists have unequal
        // lengths.
        && !table.raw_uncertainty[first as usize].is_infinite()
        && series.uncertainties.iter().all(|stated| (0.0..=MAX_MAGNITUDE).contains(stated))
        && series.values.iter().all(is_ordinary)
        && check_unit(&series.unit).is_ok()
}
