//! Calculates a derived quantity whose inputs pair by point or by step, or describe a waveform. The result is
//! the mean of the results of all rows.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Derived;
use inquisitor_model::finding::{DerivedNote, DerivedResult, NoInterval, NoResult, PairedBy};
use inquisitor_statistics::coverage::Uncertainty;

use super::course::{Input, OverTime};
use super::{Propagation, seed};
use crate::combination::Value;
use crate::formula::measured::Converted;
use crate::pairing::Pairing;

/// Returns `None` if the inputs pair by time or by row, so that their estimates give the result.
pub(super) fn calculate(
    plan: &Plan,
    pairing: &Pairing<'_>,
    derived: &Derived,
) -> Option<Result<DerivedResult, NoResult>> {
    let converted = match pairing.formulas.converted.get(derived.quantity.as_str())? {
        Ok(converted) => converted,
        Err(cause) if !plan.points.is_empty() => return Some(Err(cause.clone())),
        Err(_) => return None,
    };
    let selection = pairing.select(&converted.formula.terms(), &[]);
    let paired_by = pairing.paired_by(&selection).filter(|by| *by != PairedBy::Row)?;
    let mut columns = vec![Vec::new(); converted.formula.names.len()];
    let mut references = vec![None; columns.len()];
    for set in pairing.sets(&selection) {
        let Ok(rows) = set.rows() else { return Some(Err(NoResult::NotPaired)) };
        for row in rows.filter(|row| row.iter().all(|parts| !parts.is_empty())) {
            for (term, parts) in row.iter().enumerate() {
                columns[term].extend(Value::mean(&Vec::from_iter(parts.iter().map(|part| part.value))));
                references[term] = parts[0].reference;
            }
        }
    }
    // The results of a sweep differ on purpose, so their scatter is no uncertainty.
    let has_scatter = paired_by != PairedBy::Point && !plan.is_required(&derived.quantity);
    Some(of_columns(plan, derived, converted, &columns, &references, has_scatter))
}

/// `columns` and `references` have the values and the calibration reference of each input.
fn of_columns(
    plan: &Plan,
    derived: &Derived,
    Converted { formula, notes, .. }: &Converted,
    columns: &[Vec<Value>],
    references: &[Option<u32>],
    has_scatter: bool,
) -> Result<DerivedResult, NoResult> {
    let means: Option<Vec<Value>> = columns.iter().map(|column| Value::mean(column)).collect();
    let means = means.ok_or(NoResult::NoCompleteRow)?;
    let row = |index: usize| Vec::from_iter(columns.iter().map(|column| column[index].value));
    let rows: Vec<Vec<f64>> = (0..columns[0].len()).map(row).collect();
    let mut stack = Vec::new();
    let results: Vec<f64> = rows.iter().map(|row| formula.evaluate(row, &mut stack)).collect();
    let mut notes = notes.clone();
    let mut course = None;
    if results.len() > 1 {
        let values = Vec::from_iter(means.iter().map(|mean| mean.value));
        course = Some(OverTime::of_rows(formula, &rows, &results, &values, has_scatter)?);
        notes.push(DerivedNote::MeanOfResults {
            quantity: derived.quantity.clone(),
            results: results.len(),
            least: results.iter().copied().fold(f64::INFINITY, f64::min),
            greatest: results.iter().copied().fold(f64::NEG_INFINITY, f64::max),
            unit: derived.unit.clone(),
        });
    }
    // `max` turns an unknown uncertainty into zero.
    let input = |mean: &Value| Input {
        value: mean.value,
        uncertainty: Uncertainty::known(mean.uncertainty().max(0.0)),
    };
    let inputs: Vec<Input> = means.iter().map(input).collect();
    let correlation = |i: usize, j: usize| {
        let both = inputs[i].uncertainty.standard * inputs[j].uncertainty.standard;
        if i == j {
            1.0
        } else if references[i].is_some() && references[i] == references[j] && both > 0.0 {
            means[i].shared * means[j].shared / both
        } else {
            0.0
        }
    };
    let all = 0..inputs.len();
    let correlations = all.clone().map(|i| all.clone().map(|j| correlation(i, j)).collect()).collect();
    let without_accuracy = formula.names.iter().zip(&means).find(|(_, mean)| mean.own.is_nan());
    let without_accuracy = without_accuracy.map(|(name, _)| NoResult::InputWithoutInterval {
        quantity: name.clone(),
        cause: Some(NoInterval::NoAccuracy),
    });
    let propagation = Propagation {
        quantity: &derived.quantity,
        formula,
        course: course.as_ref(),
        inputs: &inputs,
        without_accuracy,
        notes,
        seed: seed(plan, &derived.quantity),
    };
    propagation.result(|_| correlations)
}
