//! The data of a chart: the points of each instrument in one unit.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};

use inquisitor_findings::finding::{Decision, Estimate, Finding};
use inquisitor_findings::numbers::{Number, Numbers};
use inquisitor_findings::units::Converter;

use super::{MAX_POINTS, MAX_SERIES, Options};

/// A reading as drawn.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Point {
    /// Nanoseconds since the Unix epoch.
    pub(super) time: i64,
    pub(super) value: f64,
}

/// The points of one instrument.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Series {
    pub(super) instrument: String,
    /// Points by time, those that no axiom excluded.
    pub(super) points: Vec<Point>,
    /// Points that an axiom excluded.
    pub(super) excluded: Vec<Point>,
}

/// A line is interrupted if two readings are more than this many usual intervals apart.
const INTERVALS: u64 = 3;

impl Series {
    fn new(instrument: &str) -> Self {
        Self { instrument: instrument.to_owned(), points: Vec::new(), excluded: Vec::new() }
    }

    /// Times of the points that are followed by a gap.
    pub(super) fn ends(&self) -> Vec<i64> {
        ends(self.points.iter().map(|point| point.time))
    }
}

/// Those of the sorted `times` that are followed by a gap.
pub(super) fn ends(times: impl Iterator<Item = i64> + Clone) -> Vec<i64> {
    let pairs = times.clone().zip(times.skip(1));
    let mut distances: Vec<u64> = pairs.clone().map(|(from, to)| from.abs_diff(to)).collect();
    distances.retain(|distance| *distance > 0);
    if distances.is_empty() {
        return Vec::new();
    }
    let middle = distances.len() / 2;
    let longest = distances.select_nth_unstable(middle).1.saturating_mul(INTERVALS);
    pairs.filter(|(from, to)| from.abs_diff(*to) > longest).map(|(from, _)| from).collect()
}

/// The quantity that a chart shows.
#[derive(Debug)]
pub(super) struct Chosen<'a> {
    pub(super) quantity: String,
    pub(super) unit: String,
    /// In the manifest's order, at most [`MAX_SERIES`].
    pub(super) series: Vec<Series>,
    /// Instruments that are not drawn because there are too many.
    pub(super) left_out: usize,
    /// Number of readings that have no value in `unit`.
    pub(super) incomparable: usize,
    pub(super) estimate: Option<&'a Estimate>,
    pub(super) finding: &'a Finding,
}

/// The name and the unit to show: those of the estimate, or of the first reading.
fn quantity_and_unit<'a>(
    wanted: Option<&str>,
    finding: &'a Finding,
    numbers: &Numbers<'_>,
) -> (String, String, Option<&'a Estimate>) {
    let is_wanted = |name: &str| wanted.is_none_or(|wanted| wanted == name);
    if let Some(estimate) = finding.estimates.iter().find(|estimate| is_wanted(&estimate.quantity)) {
        return (estimate.quantity.clone(), estimate.unit.clone(), Some(estimate));
    }
    match numbers.quantities().find(|(quantity, _)| is_wanted(quantity)) {
        Some((quantity, unit)) => (quantity.to_owned(), unit.to_owned(), None),
        None => (wanted.unwrap_or("no quantity").to_owned(), "1".to_owned(), None),
    }
}

impl<'a> Chosen<'a> {
    /// Gathers what the options ask for.
    pub(super) fn new(options: &Options, finding: &'a Finding, numbers: &Numbers<'_>) -> Self {
        let (quantity, unit, estimate) = quantity_and_unit(options.quantity.as_deref(), finding, numbers);
        let own = numbers.quantities().find(|(name, _)| *name == quantity).map_or(unit.as_str(), |one| one.1);
        let converter = Converter::between(own, &unit).ok();
        let mut incomparable = 0;
        let mut series: Vec<Series> = Vec::new();
        let mut positions: HashMap<&str, usize> = HashMap::new();
        let is_wanted = |number: &Number<'_>| {
            options.instruments.as_ref().is_none_or(|all| all.iter().any(|one| one == number.instrument))
        };
        for number in numbers.of(&quantity).filter(is_wanted) {
            let value = converter.as_ref().map(|converter| converter.value(number.value));
            let Some(value) = value.filter(|value| value.is_finite()) else {
                incomparable += 1;
                continue;
            };
            let position = *positions.entry(number.instrument).or_insert_with(|| {
                series.push(Series::new(number.instrument));
                series.len() - 1
            });
            let one = &mut series[position];
            let of = if number.is_excluded { &mut one.excluded } else { &mut one.points };
            of.push(Point { time: number.time, value });
        }
        let manifest = |id: &str| finding.instruments.iter().position(|one| one.instrument == id);
        series.sort_by_cached_key(|one| manifest(&one.instrument).unwrap_or(usize::MAX));
        if series.len() > MAX_SERIES {
            // Instruments that violate a requirement, or differ from the others, must be among those that are drawn.
            let asked = finding.requirements.iter().filter(|asked| asked.quantity == quantity);
            let decided: HashMap<&str, Decision> = asked
                .flat_map(|asked| &asked.subjects)
                .map(|subject| (subject.subject.as_str(), subject.decision))
                .collect();
            let compared = estimate.into_iter().flat_map(|estimate| &estimate.contributions);
            let differs: HashSet<&str> =
                compared.filter(|one| !one.agrees).map(|one| one.instrument.as_str()).collect();
            series.sort_by_key(|one| {
                let id = one.instrument.as_str();
                Reverse((decided.get(id).copied(), differs.contains(id)))
            });
        }
        let left_out = series.len().saturating_sub(MAX_SERIES);
        series.truncate(MAX_SERIES);
        for one in &mut series {
            one.points.sort_by_key(|point| point.time);
            one.excluded.sort_by_key(|point| point.time);
        }
        Self { quantity, unit, series, left_out, incomparable, estimate, finding }
    }

    /// All points, including the excluded ones.
    pub(super) fn all_points(&self) -> impl Iterator<Item = Point> + Clone + '_ {
        self.series.iter().flat_map(|series| series.points.iter().chain(&series.excluded)).copied()
    }
}

/// One quantity against another.
#[derive(Debug)]
pub(super) struct Pairs {
    pub(super) x: String,
    pub(super) y: String,
    pub(super) x_unit: String,
    pub(super) y_unit: String,
    /// For each instrument that read both: the pairs of the same moment.
    pub(super) series: Vec<(String, Vec<(f64, f64)>)>,
}

impl Pairs {
    pub(super) fn new(x: &str, y: &str, options: &Options, finding: &Finding, numbers: &Numbers<'_>) -> Self {
        let of = |quantity: &str| {
            let options = Options { quantity: Some(quantity.to_owned()), ..options.clone() };
            Chosen::new(&options, finding, numbers)
        };
        let (of_x, of_y) = (of(x), of(y));
        let mut series = Vec::new();
        for one in &of_y.series {
            let Some(other) = of_x.series.iter().find(|other| other.instrument == one.instrument) else {
                continue;
            };
            let by_time: BTreeMap<i64, f64> =
                other.points.iter().map(|point| (point.time, point.value)).collect();
            let pairs: Vec<(f64, f64)> = one
                .points
                .iter()
                .filter_map(|point| by_time.get(&point.time).map(|x| (*x, point.value)))
                .collect();
            if !pairs.is_empty() {
                series.push((one.instrument.clone(), pairs));
            }
        }
        Self { x: x.to_owned(), y: y.to_owned(), x_unit: of_x.unit, y_unit: of_y.unit, series }
    }
}

/// At most [`MAX_POINTS`] points: the smallest and the largest of each of equal stretches, in their order, so that no
/// excursion is lost.
pub(super) fn thinned<T: Copy>(points: &[T], value: impl Fn(&T) -> f64) -> Vec<T> {
    if points.len() <= MAX_POINTS {
        return points.to_vec();
    }
    let stretch = points.len().div_ceil(MAX_POINTS / 2);
    let mut kept = Vec::with_capacity(MAX_POINTS);
    for part in points.chunks(stretch) {
        let compare = |a: &usize, b: &usize| value(&part[*a]).total_cmp(&value(&part[*b]));
        let least = (0..part.len()).min_by(compare).unwrap_or(0);
        let most = (0..part.len()).max_by(compare).unwrap_or(0);
        kept.push(part[least.min(most)]);
        if least != most {
            kept.push(part[least.max(most)]);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn thinning_keeps_the_extremes_and_the_order(values in prop::collection::vec(-1e6..1e6_f64, 1..6000)) {
            let points: Vec<(usize, f64)> = values.iter().copied().enumerate().collect();
            let kept = thinned(&points, |point| point.1);
            prop_assert!(kept.len() <= MAX_POINTS);
            prop_assert!(kept.is_sorted_by(|a, b| a.0 < b.0));
            let extremes = |points: &[(usize, f64)]| {
                let values = points.iter().map(|point| point.1);
                (values.clone().fold(f64::MAX, f64::min), values.fold(f64::MIN, f64::max))
            };
            prop_assert_eq!(extremes(&kept), extremes(&points));
        }
    }
}
