//! The table of unit spellings that the host and the plugins share: `°C`, `psi` or `Volts`, each with its UCUM code.
//!
//! This crate only looks up spellings. Each caller prepares its text as the [`Place`] describes, and converts values itself.
//! [`Word`] reads the texts that stand in place of a number.

mod table;
#[cfg(test)]
mod tests;
mod words;

use std::ops::RangeInclusive;

pub use table::Place;
pub use words::{OVERLOAD, Word};

/// The UCUM code of degrees Celsius.
pub const CELSIUS: &str = "Cel";
/// The UCUM code of degrees Fahrenheit.
pub const FAHRENHEIT: &str = "[degF]";

/// Whether a UCUM code is that of degrees Celsius, degrees Fahrenheit or kelvins.
pub fn is_temperature(code: &str) -> bool {
    matches!(code, CELSIUS | FAHRENHEIT | "K")
}

/// The values that a temperature in °C or °F can have, or a relative humidity in percent. `None` for any other unit.
pub fn possible(code: &str, is_humidity: bool) -> Option<RangeInclusive<f64>> {
    // A converted value may lie slightly below absolute zero.
    let above = |zero: f64| Some(zero - 1e-6..=f64::INFINITY);
    match code {
        CELSIUS => above(-273.15),
        FAHRENHEIT => above(-459.67),
        // Good sensors read a little beyond the ends.
        "%" if is_humidity => Some(-5.0..=105.0),
        _ => None,
    }
}

/// Each spelling that a place understands, with its UCUM code.
pub fn spellings(place: Place) -> impl Iterator<Item = (&'static str, &'static str)> {
    let rows = table::SPELLINGS.iter().filter(move |(_, _, places)| places.contains(&place));
    rows.flat_map(|(code, spellings, _)| spellings.iter().map(move |spelling| (*spelling, *code)))
}

/// The UCUM code of a spelling. The case must match.
pub fn code_of(text: &str, place: Place) -> Option<&'static str> {
    spellings(place).find(|(spelling, _)| *spelling == text).map(|(_, code)| code)
}

/// Reads a text such as `23.5°C` or `1013 hPa`. Returns the number, and the UCUM code of a unit that the table knows.
pub fn number_with_unit(text: &str) -> Option<(f64, &'static str)> {
    let text = text.trim();
    let (number, unit) = text.split_at(text.find(|one: char| !"+-.0123456789".contains(one))?);
    let unit = unit.trim_start();
    let code = code_of(unit, Place::File)
        .or_else(|| code_of(&unit.to_lowercase(), Place::Device))
        .or(if unit == "%" { Some("%") } else { None })?;
    Some((number.parse().ok()?, code))
}

/// Whether a text is a spelling of this UCUM code. The case of ASCII letters does not matter.
pub fn spells(text: &str, code: &str, place: Place) -> bool {
    spellings(place).any(|(spelling, known)| known == code && spelling.eq_ignore_ascii_case(text))
}
