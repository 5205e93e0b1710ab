//! Compares the unit that a device writes beside a number with the unit in the manifest.
//!
//! The manifest's unit decides what an ambiguous spelling means: `F` is a farad for `nF`, and a degree for `[degF]`.

use std::collections::BTreeMap;

use inquisitor_units::{Place, spells};

/// UCUM codes that take a prefix.
#[rustfmt::skip]
const METRIC: &[&str] = &[
    "V", "A", "Ohm", "W", "Hz", "s", "g", "Pa", "bar", "L", "l", "C", "N.m",
    "S/cm", "F", "H", "N", "S", "T", "K", "m",
];

/// Converts a number that the device wrote with the unit `written` into `unit`. `spellings` holds the manifest's UCUM
/// codes for the device's own spellings.
///
/// # Errors
/// Unless `written` is empty, a spelling of `unit`, or differs from it only by an unambiguous decimal prefix. The
/// message continues a sentence that shows the answer.
pub fn convert(
    value: f64,
    written: &str,
    unit: &str,
    spellings: &BTreeMap<String, String>,
) -> Result<f64, String> {
    let written = written.trim_matches(|c: char| c.is_whitespace() || c.is_control());
    let power = match spellings.get(written) {
        Some(code) if code == unit => Some(0),
        Some(code) => METRIC.iter().find_map(|base| Some(power_in(code, base)? - power_in(unit, base)?)),
        None if written.is_empty() => Some(0),
        None => power_between(written, unit),
    };
    match power {
        // Division rounds correctly, whereas 0.001 is not exact.
        Some(power) if power < 0 => Ok(value / 10_f64.powi(-power)),
        Some(power) => Ok(value * 10_f64.powi(power)),
        None => {
            let written: String = written.chars().take(40).collect();
            Err(format!(
                "whose unit `{written}` is not known to be {unit} or a decimal multiple of it; correct `unit` or the device's \
                 setting, or state its UCUM code as `units: {{ \"{written}\": CODE }}`"
            ))
        }
    }
}

/// The power of ten by which the unit `written` is larger than `unit`.
fn power_between(written: &str, unit: &str) -> Option<i32> {
    let is_name = !unit.starts_with(|first: char| first.is_ascii_digit());
    if (is_name && written == unit) || spells(written, unit, Place::Device) {
        return Some(0);
    }
    METRIC.iter().find_map(|base| {
        let wanted = power_in(unit, base)?;
        let is_base = |text: &str| text == *base || spells(text, base, Place::Prefixed);
        if is_base(written) {
            return Some(-wanted);
        }
        let (prefix, rest) = written.split_at(written.chars().next()?.len_utf8());
        let is_usually_mega = matches!(*base, "Ohm" | "Hz" | "Pa");
        let power = match prefix {
            _ if !is_base(rest) => return None,
            "K" => 3,
            "U" | "\u{b5}" | "\u{3bc}" => -6,
            // A device that has only capitals writes millivolts as `MV`, and megohms as `MOHM`.
            "M" if !is_usually_mega || wanted < 0 => return None,
            "m" if is_usually_mega && !rest.contains(char::is_uppercase) => return None,
            prefix => power_of(prefix)?,
        };
        Some(power - wanted)
    })
}

/// The power of ten of a UCUM code, if the code is `base` with or without a prefix.
fn power_in(code: &str, base: &str) -> Option<i32> {
    power_of(code.strip_suffix(base)?)
}

fn power_of(prefix: &str) -> Option<i32> {
    let powers = [
        ("p", -12),
        ("n", -9),
        ("u", -6),
        ("m", -3),
        ("c", -2),
        ("", 0),
        ("h", 2),
        ("k", 3),
        ("M", 6),
        ("G", 9),
    ];
    powers.into_iter().find(|(known, _)| *known == prefix).map(|(_, power)| power)
}
