//! Formats the figures of a requirement for people. Values are shown in the unit in which the limits were
//! written, rounded to the digits that matter.

use inquisitor_model::finding::{Extreme, RequirementFinding};
use inquisitor_model::format::{significant, with_uncertainty, with_unit};
use inquisitor_model::units::Converter;

/// The number of significant digits that reproduces a limit as it was written. Further digits would be
/// rounding noise from unit conversion.
const LIMIT_DIGITS: u8 = 12;
/// A value with at most this many significant digits is shown in full, as the instrument reported it.
const READING_DIGITS: u8 = 10;
/// The largest rounding error that is allowed when a calculated value is formatted, as a fraction of the
/// value's distance from a limit.
const ROUNDED: f64 = 0.1;

/// Writes values of a requirement's quantity. All arguments are in [`RequirementFinding::unit`].
#[derive(Debug)]
pub struct Scale {
    unit: String,
    converter: Option<Converter>,
    /// The limits and the bounds of the allowances, converted to `unit`.
    limits: Vec<f64>,
    /// The number of decimal places needed to show the extreme values of all subjects.
    places: usize,
}

impl Scale {
    /// Creates the formatter for the values of a requirement. This looks at all subjects, so call it once for all of them.
    pub fn of(finding: &RequirementFinding) -> Self {
        let mut scale = Self::of_limits(finding);
        let extremes =
            finding.subjects.iter().flat_map(|subject| [subject.least, subject.greatest]).flatten();
        let places = |one: Extreme| {
            let uncertainty =
                one.expanded_uncertainty.map(|expanded| scale.convert_difference(one.value, expanded));
            places(scale.convert(one.value), uncertainty, &scale.limits)
        };
        scale.places = extremes.map(places).max().unwrap_or(0);
        scale
    }

    /// Like [`Self::of`], for limits, differences and the unit. Readings would not get the same decimal places.
    pub fn of_limits(finding: &RequirementFinding) -> Self {
        // Use the unit in which the limits were written only if converting to it preserves the order of
        // values. Otherwise "above" would mean "below".
        let written = finding.written_unit.as_ref().and_then(|written| {
            let converter = Converter::between(&finding.unit, written).ok()?;
            (converter.value(2.0) > converter.value(1.0)).then_some((written, converter))
        });
        let (unit, converter) = written.unzip();
        let mut scale =
            Self { unit: unit.unwrap_or(&finding.unit).clone(), converter, limits: Vec::new(), places: 0 };
        let bounds = finding.allowances.iter().flat_map(|one| [one.up_to, one.down_to]);
        scale.limits =
            bounds.chain([finding.min, finding.max]).flatten().map(|one| scale.convert(one)).collect();
        scale
    }

    /// Returns the UCUM code of the unit in which this scale formats values.
    pub fn unit(&self) -> &str {
        &self.unit
    }

    /// Converts a value to [`Self::unit`].
    pub fn convert(&self, value: f64) -> f64 {
        self.converter.as_ref().map_or(value, |converter| converter.value(value))
    }

    /// Converts `difference` to [`Self::unit`]. `difference` is an uncertainty or a guard band at the value
    /// `at`.
    pub fn convert_difference(&self, at: f64, difference: f64) -> f64 {
        self.converter.as_ref().map_or(difference, |converter| converter.uncertainty(at, difference))
    }

    /// A reading without its unit, such as `13.0`.
    pub fn number(&self, value: f64) -> String {
        let value = self.convert(value);
        fixed(value, self.places.max(places(value, None, &self.limits)))
    }

    /// A reading, such as `13.0 °C`.
    pub fn value(&self, value: f64) -> String {
        with_unit(&self.number(value), &self.unit)
    }

    /// A mean without its unit. It has one more decimal place than the readings.
    pub fn mean(&self, value: f64) -> String {
        fixed(self.convert(value), self.places + 1)
    }

    /// Formats a calculated value with enough digits to distinguish it from `limit`.
    pub fn beside(&self, value: f64, limit: f64) -> String {
        let value = self.convert(value);
        with_unit(&significant(value, digits_beside(value, &[self.convert(limit)])), &self.unit)
    }

    /// Two readings, such as `2.9 to 6.0 °C`.
    pub fn range(&self, least: f64, greatest: f64) -> String {
        if least == greatest {
            self.value(least)
        } else {
            format!("{} to {}", self.number(least), self.value(greatest))
        }
    }

    /// Formats a limit without its unit, with the digits that the user originally wrote.
    pub fn limit_number(&self, limit: f64) -> String {
        let limit = self.convert(limit);
        // Converting zero between temperature scales leaves a small rounding error.
        let is_zero = limit.abs() < 1e-10 && matches!(self.unit.as_str(), "Cel" | "[degF]");
        if is_zero { "0".to_owned() } else { significant(limit, LIMIT_DIGITS) }
    }

    /// A limit, such as `8 °C`.
    pub fn limit(&self, limit: f64) -> String {
        with_unit(&self.limit_number(limit), &self.unit)
    }

    /// Formats an uncertainty or a guard band at the value `at` with two significant digits, such as
    /// `0.47 K`.
    pub fn difference(&self, at: f64, difference: f64) -> String {
        with_unit(&significant(self.convert_difference(at, difference), 2), difference_unit(&self.unit))
    }
}

/// Returns the unit for differences between values in the unit `code`. This is kelvin for degrees Celsius,
/// and `code` itself otherwise.
pub fn difference_unit(code: &str) -> &str {
    if code == "Cel" { "K" } else { code }
}

/// Returns the number of decimal places with which to show `value`. A value that an instrument reported keeps
/// its own decimal places. A calculated value gets as many as its uncertainty has, and at least enough to
/// distinguish it from the limits.
fn places(value: f64, uncertainty: Option<f64>, limits: &[f64]) -> usize {
    let decimals =
        |text: String| text.split_once('.').filter(|_| !text.contains('e')).map_or(0, |(_, rest)| rest.len());
    let as_read = significant(value, READING_DIGITS);
    if as_read == significant(value, LIMIT_DIGITS) {
        return decimals(as_read);
    }
    let of_uncertainty =
        uncertainty.filter(|one| *one > 0.0).map_or(0, |one| decimals(with_uncertainty(value, one).0));
    decimals(significant(value, digits_beside(value, limits))).max(of_uncertainty)
}

/// Returns how many significant digits `value` needs so that its distance from each limit remains visible
/// after rounding. Limits that equal the value are ignored. The result is at least three.
fn digits_beside(value: f64, limits: &[f64]) -> u8 {
    let rounded = |value: f64, digits: u8| significant(value, digits).parse().unwrap_or(value);
    let is_true = |digits: &u8| {
        let error: f64 = (rounded(value, *digits) - value).abs();
        limits.iter().all(|limit| {
            let limit = rounded(*limit, LIMIT_DIGITS);
            limit == rounded(value, LIMIT_DIGITS) || error <= ROUNDED * (value - limit).abs()
        })
    };
    (3..LIMIT_DIGITS).find(is_true).unwrap_or(LIMIT_DIGITS)
}

fn fixed(value: f64, places: usize) -> String {
    if value != 0.0 && !(1e-6..1e12).contains(&value.abs()) {
        return significant(value, READING_DIGITS);
    }
    // Adding zero removes the sign of -0.
    format!("{:.places$}", value + 0.0)
}
