//! The tests on readings that pair by point or by step, and on variables and derived quantities.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{StatisticalTest, Term, TestKind};
use inquisitor_model::finding::{PairedBy, Regressor, TestConclusion, TestRefusal, TestResult};
use inquisitor_statistics::arithmetic::{self, Spread, Squared, count};
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_statistics::hypothesis::{TestFigures, correlation, regression};

use super::parameters::TestParameters;
use crate::pairing::{Pairing, Place, Readings};

/// The values of x and of y.
type Columns = (Vec<f64>, Vec<f64>);

/// Pairs the readings of two instruments, each given as a quantity and an id. Returns `None` if they pair by
/// time or by position.
pub(super) fn readings(
    pairing: &Pairing<'_>,
    x: (&str, &str),
    y: (&str, &str),
) -> Option<Result<Columns, TestRefusal>> {
    let (paired_by, mut series) =
        pairing.series(&pairing.axis(x.0, Some(x.1))?, &pairing.axis(y.0, Some(y.1))?)?;
    if paired_by == PairedBy::Row {
        return None;
    }
    Some(series.pop().map(|only| only.values.into_iter().unzip()).ok_or(TestRefusal::NotPaired))
}

/// Runs a regression or a correlation in which a quantity is derived, or a variable of `for_each`. Returns
/// `None` for any other test. `default` is the quantity if the test names none.
pub(super) fn of_calculated(
    plan: &Plan,
    pairing: &Pairing<'_>,
    test: &StatisticalTest,
    given: &TestParameters<'_>,
    default: Option<&str>,
    result: &mut TestResult,
) -> Result<Option<TestFigures>, TestRefusal> {
    let x = match test.test {
        TestKind::Regression => given.text("x_quantity")?,
        TestKind::Correlation => given.text("with")?,
        _ => None,
    };
    let Some((x, y)) = x.zip(given.text("quantity")?.or(default)) else { return Ok(None) };
    let is_calculated =
        |name: &str| pairing.formulas.get(name).is_some() || crate::formula::variable(plan, name).is_some();
    if !is_calculated(x) && !is_calculated(y) {
        return Ok(None);
    }
    y.clone_into(&mut result.quantity);
    if given.text("x")?.or(given.text("x_attribute")?).is_some() {
        return Err(TestRefusal::SeveralRegressors);
    }
    let axis = |name, instrument| {
        pairing.axis(name, instrument).ok_or_else(|| TestRefusal::NoEstimate { quantity: name.to_owned() })
    };
    let series = pairing.series(&axis(x, given.text("x_instrument")?)?, &axis(y, None)?);
    let (_, mut series) = series.filter(|(_, series)| !series.is_empty()).ok_or(TestRefusal::NotPaired)?;
    series.retain(|one| test.groups.is_empty() || one.name == y || test.groups.contains(&one.name));
    result.groups = series.iter().map(|one| one.name.clone()).collect();
    let [only] = series.as_slice() else {
        return Err(match test.test {
            TestKind::Regression => TestRefusal::WrongGroupsForRegression { groups: series.len() },
            _ => TestRefusal::WithNeedsOneGroup,
        });
    };
    let (of_x, of_y): Columns = only.values.iter().copied().unzip();
    let figures = match test.test {
        TestKind::Regression => {
            regression::line(&of_x, &of_y, false, Regressor::Quantity { name: x.to_owned() }, given.alpha()?)
        }
        _ => correlation::pearson(&of_x, &of_y, false, given.alpha()?),
    };
    figures.map(Some)
}

/// An instrument's difference from the reference in one set.
#[derive(Clone, Copy)]
struct Difference {
    value: f64,
    expanded: f64,
    score: f64,
    place: Place,
}

/// Compares the instruments `ids` with `reference`, or with their weighted mean, in each set. The figures of an
/// instrument are those of its worst set. Returns `None` if the readings pair by time.
pub(super) fn equivalence(
    pairing: &Pairing<'_>,
    quantity: &str,
    ids: &[String],
    reference: Option<&str>,
) -> Result<Option<TestFigures>, TestRefusal> {
    let terms = [Term::of(quantity)];
    let mut listed = pairing.select(&terms, &[]).readers(0);
    if let Some(reference) = reference {
        listed.retain(|id| *id == reference || ids.iter().any(|own| own == id));
    }
    let selection = pairing.select(&terms, &listed);
    if !matches!(pairing.paired_by(&selection), Some(PairedBy::Point | PairedBy::Step)) {
        return Ok(None);
    }
    if let Some(id) = reference.filter(|id| !listed.contains(id)) {
        return Err(TestRefusal::ReferenceWithoutReadings { instrument: id.to_owned() });
    }
    if listed.len() < 2 {
        return Err(TestRefusal::SingleInstrument);
    }
    let sets = pairing.sets(&selection);
    let mut figures = Vec::new();
    let mut not_equivalent = Vec::new();
    let mut is_complete = true;
    for id in ids.iter().filter(|id| Some(id.as_str()) != reference) {
        let mut worst: Option<Difference> = None;
        for set in &sets {
            if set.place == Place::Unpaired {
                return Err(TestRefusal::NotPaired);
            }
            let all = &set.inputs[0];
            let Some(own) = all.iter().find(|one| one.instrument == id) else { continue };
            let is_other =
                |one: &&Readings<'_>| one.instrument != id && reference.is_none_or(|id| one.instrument == id);
            let others: Vec<&Readings<'_>> = all.iter().filter(is_other).collect();
            if others.is_empty() {
                continue;
            }
            let Some((value, expanded)) = difference(own, &others, reference.is_some())? else {
                is_complete = false;
                continue;
            };
            let score = if value == 0.0 { 0.0 } else { value.abs() / expanded };
            if worst.is_none_or(|worst| score > worst.score) {
                worst = Some(Difference { value, expanded, score, place: set.place });
            }
        }
        let worst = worst.ok_or(TestRefusal::NotPaired)?;
        figures.push((format!("d({id})"), worst.value));
        figures.push((format!("U({id})"), worst.expanded));
        figures.push((format!("En({id})"), worst.score));
        if let Place::Point(point) = worst.place {
            figures.push((format!("point({id})"), count(point + 1)));
        }
        if worst.score > 1.0 {
            not_equivalent.push(id.clone());
        }
    }
    if !is_complete && not_equivalent.is_empty() {
        return Err(TestRefusal::IncompleteComparison);
    }
    let conclusion = TestConclusion::Equivalence { reference: reference.map(str::to_owned), not_equivalent };
    Ok(Some(TestFigures { figures, conclusion }))
}

/// Returns the difference of `own` from the reference, or from the weighted mean of all, with its expanded
/// uncertainty. Returns `None` if a reading is missing.
fn difference(
    own: &Readings<'_>,
    others: &[&Readings<'_>],
    has_reference: bool,
) -> Result<Option<(f64, f64)>, TestRefusal> {
    let mut inputs = Vec::new();
    for readings in std::iter::once(own).chain(others.iter().copied()) {
        let Some(mean) = readings.mean.filter(|_| readings.missing.is_none()) else { return Ok(None) };
        if mean.own.is_nan() {
            return Err(TestRefusal::NoAccuracy { instrument: readings.instrument.to_owned() });
        }
        let spread = Spread::of(&Vec::from_iter(readings.usable()));
        let scatter = spread.and_then(|spread| {
            Some(Uncertainty { standard: spread.standard_error()?, degrees_of_freedom: count(spread.n - 1) })
        });
        let uncertainty = Uncertainty::known(mean.own).and(scatter.unwrap_or(Uncertainty::NONE));
        inputs.push((mean, uncertainty, readings.reference));
    }
    // The difference is a sum of the inputs, each with a factor.
    let mut factors = vec![1.0, -1.0];
    if !has_reference {
        let is_weighted = inputs.iter().all(|(_, uncertainty, _)| uncertainty.standard > 0.0);
        let weight =
            |uncertainty: &Uncertainty| if is_weighted { 1.0 / uncertainty.standard.squared() } else { 1.0 };
        let total = arithmetic::sum(inputs.iter().map(|(_, uncertainty, _)| weight(uncertainty)));
        factors = inputs.iter().map(|(_, uncertainty, _)| -weight(uncertainty) / total).collect();
        factors[0] += 1.0;
    }
    let mut value = 0.0;
    let mut parts = Vec::new();
    let mut shared = std::collections::BTreeMap::new();
    for ((mean, uncertainty, reference), factor) in inputs.iter().zip(factors) {
        value += factor * (mean.value - inputs[0].0.value);
        parts.push(Uncertainty { standard: factor.abs() * uncertainty.standard, ..*uncertainty });
        *shared.entry(*reference).or_insert(0.0) += factor * mean.shared;
    }
    parts.extend(shared.into_values().map(|part: f64| Uncertainty::known(part.abs())));
    Ok(Some((value, Uncertainty::combined(parts).expanded())))
}
