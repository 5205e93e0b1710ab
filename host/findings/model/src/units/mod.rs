//! Units: UCUM codes, and conversion of values, differences and uncertainties between them.
//!
//! The `ucum-units` crate provides the grammar and the table of units. This module adds the distinction
//! between converting a *value* (20 Cel is 293.15 K) and an *uncertainty* (0.5 Cel is 0.5 K). It also adds
//! converters, which are built once for a pair of units and then used for millions of readings.

mod currency;
mod curves;
mod energy;

use std::collections::BTreeMap;

use inquisitor_units::{Place, code_of};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::units::curves::{Scale, is_curved};

/// The maximum length of a UCUM code in bytes. The longest codes in use have about forty bytes. The limit
/// keeps a maliciously long code from being expensive to parse.
pub const MAX_UNIT_BYTES: usize = 128;

/// Why a code is not a valid unit, or why a value cannot be converted to another unit.
#[derive(Debug, Clone, PartialEq, Eq, Error, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum UnitError {
    /// The code is empty.
    #[error("the unit is empty; use `1` for a number without a unit")]
    Empty,
    /// The code is longer than a UCUM code can be.
    #[error("the unit has {bytes} bytes; a UCUM code has at most {MAX_UNIT_BYTES}")]
    TooLong {
        /// The length of the code in bytes.
        bytes: usize,
    },
    /// The unit is written in a common notation that differs from its UCUM code.
    #[error("`{unit}` is not a UCUM code: write `{spelling}`")]
    Misspelled {
        /// The unit as it was written.
        unit: String,
        /// The correct UCUM code of the unit.
        spelling: String,
    },
    /// UCUM does not know the code.
    #[error("`{unit}` is not a UCUM code: {message}")]
    Unknown {
        /// The code.
        unit: String,
        /// The message of the parser.
        message: String,
    },
    /// The units measure different things, or one of them cannot be converted at all.
    #[error("`{from}` cannot be converted to `{to}`")]
    NotComparable {
        /// Unit to convert from.
        from: String,
        /// Unit to convert to.
        to: String,
    },
}

/// Checks that values in the unit `from` can be converted to the unit `to`.
///
/// # Errors
/// If `from` or `to` is not a unit, or if they measure different things.
pub fn check_conversion(from: &str, to: &str) -> Result<(), UnitError> {
    Converter::between(from, to)?;
    Ok(())
}

/// Checks that `code` is a valid UCUM code, a unit of meters such as `kWh`, a currency, or a price in a currency.
///
/// # Errors
/// When the code is empty, longer than [`MAX_UNIT_BYTES`] or unknown to UCUM.
pub fn check_unit(code: &str) -> Result<(), UnitError> {
    if code.is_empty() {
        return Err(UnitError::Empty);
    }
    if code.len() > MAX_UNIT_BYTES {
        return Err(UnitError::TooLong { bytes: code.len() });
    }
    let Err(error) = ucum::validate(&currency::split(known_level(code).0).ucum) else { return Ok(()) };
    let unit = code.to_owned();
    match as_ucum(code) {
        Some(spelling) => Err(UnitError::Misspelled { unit, spelling }),
        None => Err(UnitError::Unknown { unit, message: error.to_string() }),
    }
}

/// UCUM has no level relative to a milliwatt. Returns a code that UCUM has, and the unit's reference in that code's reference.
fn known_level(code: &str) -> (&str, f64) {
    match code {
        "dBm" | "dB[mW]" => ("dB[W]", 1e-3),
        _ => (code, 1.0),
    }
}

/// Returns the dimensions and the scale of a unit, or `None` for a currency and for a code that is no unit.
pub fn analyze(code: &str) -> Option<ucum::Analysis> {
    let (known, reference) = known_level(code);
    let mut analysis = ucum::analyze(&energy::as_products(known)).ok()?;
    analysis.factor *= reference;
    Some(analysis)
}

/// Symbols that UCUM codes do not use, each with its replacement.
const SIGNS: [(&str, &str); 10] = [
    ("°C", "Cel"),
    ("\u{2103}", "Cel"),
    // The Greek omega and the ohm sign look alike but are different characters. The same is true of the Greek
    // mu and the micro sign.
    ("\u{3a9}", "Ohm"),
    ("\u{2126}", "Ohm"),
    ("\u{3bc}", "u"),
    ("\u{b5}", "u"),
    ("²", "2"),
    ("³", "3"),
    ("·", "."),
    ("^", ""),
];

/// Returns the UCUM code for a unit in everyday notation, or `None` if it is not recognised.
fn as_ucum(written: &str) -> Option<String> {
    let lower = written.trim().to_lowercase();
    let named = code_of(&lower, Place::Advice).map(str::to_owned);
    let code = named.unwrap_or_else(|| {
        SIGNS.iter().fold(written.trim().to_owned(), |code, (sign, plain)| code.replace(sign, plain))
    });
    ucum::validate(&code).is_ok().then_some(code)
}

/// Whether values in `from` can be converted to `to`. False if one of them is not a unit.
pub fn is_comparable(from: &str, to: &str) -> bool {
    Converter::between(from, to).is_ok()
}

/// Converts a value from the unit `from` to the unit `to`. The result is not finite if the value has no
/// equivalent, as with the logarithm of a negative number.
///
/// # Errors
/// If `from` or `to` is not a unit, or if they measure different things.
pub fn convert(value: f64, from: &str, to: &str) -> Result<f64, UnitError> {
    Ok(Converter::between(from, to)?.value(value))
}

/// Converts the standard uncertainty of `value` from the unit `from` to the unit `to`. Only the scale of the
/// units affects the result, not their zero points.
///
/// # Errors
/// If `from` or `to` is not a unit, or if they measure different things.
pub fn convert_uncertainty(value: f64, uncertainty: f64, from: &str, to: &str) -> Result<f64, UnitError> {
    Ok(Converter::between(from, to)?.uncertainty(value, uncertainty))
}

/// Converts values from one unit to another.
#[derive(Debug, Clone, PartialEq)]
pub struct Converter(Kind);

#[derive(Debug, Clone, PartialEq)]
enum Kind {
    /// Both units have the same code, so values pass unchanged, bit for bit.
    Same,
    /// `(from_factor · v + from_offset − to_offset) / to_factor`.
    Affine { from_factor: f64, from_offset: f64, to_factor: f64, to_offset: f64 },
    /// Logarithmic and trigonometric units.
    Curved { from: Scale, to: Scale },
}

impl Converter {
    /// Creates the converter for a pair of units. A code always converts to itself. This includes arbitrary
    /// units such as `[IU]`, which cannot be converted to any other unit.
    ///
    /// # Errors
    /// If `from` or `to` is not a unit, or if they measure different things.
    pub fn between(from: &str, to: &str) -> Result<Self, UnitError> {
        check_unit(from)?;
        if known_level(from) == known_level(to) {
            return Ok(Self(Kind::Same));
        }
        check_unit(to)?;
        let not_comparable = || UnitError::NotComparable { from: from.to_owned(), to: to.to_owned() };
        let (of_from, of_to) = (currency::split(from), currency::split(to));
        if of_from.currency != of_to.currency {
            return Err(not_comparable());
        }
        let a = analyze(&of_from.ucum).ok_or_else(not_comparable)?;
        let b = analyze(&of_to.ucum).ok_or_else(not_comparable)?;
        let (from, _) = known_level(&of_from.ucum);
        let (to, _) = known_level(&of_to.ucum);
        // Convert a test value to find out whether the `ucum` crate supports this pair of units.
        ucum::convert(1.0, from, to).map_err(|_| not_comparable())?;
        if is_curved(&a) || is_curved(&b) {
            let (from, to) = Scale::of(from, &a).zip(Scale::of(to, &b)).ok_or_else(not_comparable)?;
            return Ok(Self(Kind::Curved { from, to }));
        }
        Ok(Self(Kind::Affine {
            from_factor: a.factor,
            from_offset: a.offset,
            to_factor: b.factor,
            to_offset: b.offset,
        }))
    }

    /// Converts a value to the target unit. The result is not finite if the value has no equivalent in that
    /// unit.
    pub fn value(&self, value: f64) -> f64 {
        match &self.0 {
            Kind::Same => value,
            Kind::Affine { from_factor, from_offset, to_factor, to_offset } => {
                if from_offset == to_offset {
                    // If both units have the same zero point, divide the factors first. This loses less
                    // precision.
                    value * (from_factor / to_factor)
                } else {
                    (from_factor * value + from_offset - to_offset) / to_factor
                }
            }
            Kind::Curved { from, to } => to.value_of(from.to_base(value)),
        }
    }

    /// Converts a standard uncertainty to the target unit. For logarithmic and trigonometric units, it
    /// converts both ends of `value ± uncertainty` and returns half their difference (GUM 5.1.3, note 2).
    pub fn uncertainty(&self, value: f64, uncertainty: f64) -> f64 {
        match &self.0 {
            Kind::Same => uncertainty,
            Kind::Affine { from_factor, to_factor, .. } => uncertainty * (from_factor / to_factor).abs(),
            Kind::Curved { .. } => {
                (self.value(value + uncertainty) - self.value(value - uncertainty)).abs() / 2.0
            }
        }
    }
}

/// A cache of converters, keyed by pair of units.
#[derive(Debug, Default)]
pub struct Converters<'a>(BTreeMap<(&'a str, &'a str), Result<Converter, UnitError>>);

impl<'a> Converters<'a> {
    /// Creates an empty cache.
    pub fn new() -> Self {
        Self::default()
    }

    /// The converter of a pair of units.
    ///
    /// # Errors
    /// If `from` or `to` is not a unit, or if they measure different things.
    pub fn get(&mut self, from: &'a str, to: &'a str) -> Result<&Converter, &UnitError> {
        self.0.entry((from, to)).or_insert_with(|| Converter::between(from, to)).as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn close(a: f64, b: f64) {
        assert!((a - b).abs() <= 1e-12 * b.abs().max(1.0), "{a} is not {b}");
    }

    #[test]
    fn a_value_moves_with_the_zero_point_and_an_uncertainty_does_not() {
        close(convert(20.0, "Cel", "K").unwrap(), 293.15);
        close(convert(20.0, "Cel", "[degF]").unwrap(), 68.0);
        close(convert_uncertainty(20.0, 0.5, "Cel", "K").unwrap(), 0.5);
        close(convert_uncertainty(20.0, 0.5, "Cel", "[degF]").unwrap(), 0.9);
    }

    #[test]
    fn scales_convert_exactly() {
        assert_eq!(convert(1.5, "km", "m").unwrap(), 1500.0);
        close(convert(1.0, "bar", "Pa").unwrap(), 100_000.0);
        close(convert(50.0, "%", "1").unwrap(), 0.5);
    }

    #[test]
    fn the_same_code_leaves_every_bit() {
        let odd = 0.1 + 0.2;
        assert_eq!(convert(odd, "Cel", "Cel").unwrap().to_bits(), odd.to_bits());
        assert_eq!(convert(odd, "[IU]", "[IU]").unwrap().to_bits(), odd.to_bits());
        assert!(!is_comparable("[IU]", "1"));
    }

    #[test]
    fn logarithmic_units_convert_with_their_slope() {
        // 10 dB is a factor of ten. At that point, the factor changes by ln(10)/10 of its value per dB.
        close(convert(10.0, "dB", "1").unwrap(), 10.0);
        let u = convert_uncertainty(10.0, 0.001, "dB", "1").unwrap();
        assert!((u - 0.001 * 10.0_f64.ln()).abs() < 1e-7, "{u}");
        assert!(convert(-1.0, "1", "dB").unwrap().is_nan());
    }

    #[test]
    fn what_people_write_leads_to_the_code() {
        let written = ["°C", " °C", "Volts", "kΩ", "µS/cm", "m³/h", "m/s^2", "ohm", "%RH"];
        let codes = ["Cel", "Cel", "V", "kOhm", "uS/cm", "m3/h", "m/s2", "Ohm", "%"];
        for (written, code) in written.into_iter().zip(codes) {
            assert_eq!(
                check_unit(written).unwrap_err(),
                UnitError::Misspelled { unit: written.to_owned(), spelling: code.to_owned() }
            );
        }
        for (name, _) in inquisitor_units::spellings(Place::Advice) {
            assert!(ucum::validate(name).is_ok() || as_ucum(name).is_some(), "{name}");
        }
    }

    #[test]
    fn wrong_codes_are_named() {
        assert_eq!(check_unit("Cel"), Ok(()));
        assert_eq!(check_unit("%"), Ok(()));
        assert_eq!(check_unit(""), Err(UnitError::Empty));
        assert!(matches!(check_unit("nonsense"), Err(UnitError::Unknown { unit, .. }) if unit == "nonsense"));
        assert_eq!(check_unit(&"m.".repeat(100)), Err(UnitError::TooLong { bytes: 200 }));
        assert_eq!(
            convert(1.0, "m", "s"),
            Err(UnitError::NotComparable { from: "m".to_owned(), to: "s".to_owned() })
        );
    }
}
