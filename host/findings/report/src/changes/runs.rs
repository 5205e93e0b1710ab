//! Iterates over readings and tracks their minimum and maximum values.

use std::borrow::Cow;
use std::collections::BTreeMap;

use inquisitor_model::format;
use inquisitor_model::reading::{Observed, Value, is_overload};
use inquisitor_model::series_key::SeriesKey;

/// The number of significant digits shown. More would only show rounding errors.
const DIGITS: u8 = 8;

/// A series, or a single reading.
pub(super) struct Run<'a> {
    /// The series of the instrument as a whole, because a report names no channels here.
    pub(super) series: SeriesKey<'a>,
    pub(super) unit: &'a str,
    pub(super) attributes: &'a BTreeMap<String, Value>,
    /// The numeric values. Empty for a reading that is not a number.
    pub(super) values: Cow<'a, [f64]>,
}

pub(super) fn runs(observed: &[Observed]) -> impl Iterator<Item = Run<'_>> {
    observed.iter().flat_map(|Observed { instrument, observation, .. }| {
        let single = observation.readings.iter().map(|one| Run {
            series: SeriesKey::whole(instrument, &one.quantity),
            unit: &one.unit,
            attributes: &one.attributes,
            values: Cow::from_iter(one.value.as_f64()),
        });
        single.chain(observation.series.iter().map(|one| Run {
            series: SeriesKey::whole(instrument, &one.quantity),
            unit: &one.unit,
            attributes: &one.attributes,
            values: Cow::from(&one.values),
        }))
    })
}

#[derive(Clone, Copy, Default)]
pub(super) struct Extremes {
    pub(super) count: usize,
    pub(super) range: Option<(f64, f64)>,
}

impl Extremes {
    pub(super) fn add(&mut self, value: f64) {
        self.count += 1;
        self.range = Some(
            self.range.map_or((value, value), |(least, greatest)| (least.min(value), greatest.max(value))),
        );
    }

    pub(super) fn in_words(self, unit: &str) -> String {
        self.to_digits(DIGITS, unit)
    }

    pub(super) fn to_digits(self, digits: u8, unit: &str) -> String {
        let Some((least, greatest)) = self.range else { return "no number".to_owned() };
        let [least, greatest] = [least, greatest].map(|value| {
            if is_overload(value) { "overload".to_owned() } else { format::significant(value, digits) }
        });
        format::with_unit(&if least == greatest { least } else { format!("{least} to {greatest}") }, unit)
    }
}

/// Returns the minimum and maximum values for each combination of instrument, quantity and unit.
pub(super) fn extremes<'a>(
    runs: impl Iterator<Item = Run<'a>>,
) -> BTreeMap<(SeriesKey<'a>, &'a str), Extremes> {
    let mut all: BTreeMap<_, Extremes> = BTreeMap::new();
    for run in runs.filter(|run| !run.values.is_empty()) {
        let known = all.entry((run.series, run.unit)).or_default();
        run.values.iter().for_each(|value| known.add(*value));
    }
    all
}

/// Returns one line for each instrument, quantity and unit, with the minimum and maximum value. These are the
/// values before the host corrected or excluded any.
pub fn ranges(observed: &[Observed]) -> Vec<String> {
    let line = |((series, unit), found): ((SeriesKey<'_>, &str), Extremes)| {
        format!("{}: {} {}", series.instrument, series.quantity, found.in_words(unit))
    };
    extremes(runs(observed)).into_iter().map(line).collect()
}
