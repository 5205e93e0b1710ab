//! Reads a unit by its name, such as `Volt`, `milliamps` or `Amp DC`, in a place where only a unit can stand.

use inquisitor_units::{Place, code_of};

use crate::units::spelled;

/// The decimal prefixes by symbol and by name, each with its UCUM code.
#[rustfmt::skip]
const PREFIXES: [(&str, &str); 17] = [
    ("", ""), ("pico", "p"), ("nano", "n"), ("micro", "u"), ("milli", "m"), ("kilo", "k"), ("mega", "M"), ("giga", "G"),
    ("p", "p"), ("n", "n"), ("u", "u"), ("µ", "u"), ("μ", "u"), ("m", "m"), ("k", "k"), ("M", "M"), ("G", "G"),
];

/// The combinations of a prefix and a unit that instruments use.
#[rustfmt::skip]
const PREFIXED: &[&str] = &[
    "nV", "uV", "mV", "V", "kV", "pA", "nA", "uA", "mA", "A", "kA", "nW", "uW", "mW", "W", "kW", "MW", "uOhm", "mOhm", "Ohm",
    "kOhm", "MOhm", "GOhm", "Hz", "kHz", "MHz", "GHz", "ns", "us", "ms", "s", "ug", "mg", "g", "kg", "Pa", "kPa", "MPa",
    "mbar", "bar", "um", "mm", "m", "km", "uL", "mL", "L", "mN", "N", "kN", "A.h", "mA.h", "uA.h", "mW.h", "MW.h",
];

/// Names in the singular that the table of spellings lacks.
#[rustfmt::skip]
const NAMES: [(&str, &str); 17] = [
    ("second", "s"), ("minute", "min"), ("pascal", "Pa"), ("meter", "m"), ("metre", "m"), ("liter", "L"), ("litre", "L"),
    ("newton", "N"), ("feet", "[ft_i]"), ("ft", "[ft_i]"), ("inch", "[in_i]"), ("lb", "[lb_av]"), ("pound", "[lb_av]"),
    ("oz", "[oz_av]"), ("ounce", "[oz_av]"), ("dbm", "dB[mW]"), ("ah", "A.h"),
];

/// Returns the UCUM code of a unit's symbol or name.
pub(crate) fn named(text: &str) -> Option<&'static str> {
    const LONGEST: usize = 24;
    let text = text.trim().trim_matches(['(', '[', ']', ')', ' ']);
    if text.len() > LONGEST {
        return None;
    }
    let text = ["DC", "AC", "dc", "ac", "RMS", "rms"]
        .iter()
        .find_map(|kind| {
            text.strip_suffix(kind).or(text.strip_prefix(kind).filter(|rest| rest.ends_with(['V', 'A'])))
        })
        .map_or(text, str::trim);
    let with_prefix = |(written, prefix): (&str, &str)| {
        let (start, rest) = text.split_at_checked(written.len())?;
        // The case of a symbol tells milli from mega.
        if start != written && (written.len() <= 2 || !start.eq_ignore_ascii_case(written)) {
            return None;
        }
        let code = format!("{prefix}{}", code_of(rest, Place::File).or_else(|| by_name(rest))?);
        PREFIXED.iter().copied().find(|known| *known == code)
    };
    spelled(text).or_else(|| by_name(text)).or_else(|| PREFIXES.into_iter().find_map(with_prefix))
}

fn by_name(text: &str) -> Option<&'static str> {
    let lower = text.to_lowercase();
    [lower.as_str(), lower.trim_end_matches('s')].into_iter().find_map(|name| {
        let own = NAMES.iter().find(|(known, _)| *known == name).map(|(_, code)| *code);
        // Shorter texts are symbols, whose case matters.
        let shared =
            || code_of(name, Place::Advice).or(code_of(name, Place::Prefixed)).filter(|_| name.len() > 2);
        own.or_else(shared)
    })
}

/// Returns the UCUM codes that a symbol may stand for if its case is lost, such as `mW` and `MW` for `mw`.
pub(crate) fn in_any_case(symbol: &str) -> impl Iterator<Item = &'static str> {
    PREFIXED.iter().copied().filter(move |code| code.eq_ignore_ascii_case(symbol))
}

/// Also reads a quotient of units, such as `mS/cm`. Other UCUM codes are too often words.
pub(crate) fn named_or_quotient(text: &str) -> Option<String> {
    let code = text
        .trim_matches(['(', '[', ']', ')', ' '])
        .replace(['µ', 'μ'], "u")
        .replace('²', "2")
        .replace('³', "3");
    let is_quotient = code.len() > "A/B".len()
        && code.contains('/')
        && code.starts_with(char::is_alphabetic)
        && ucum::validate(&code).is_ok();
    named(text).map(str::to_owned).or(if is_quotient { Some(code) } else { None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_is_read_by_its_name_and_its_prefix() {
        let texts = ["Volt", "Amp DC", "Milliamps", "mVDC", "(µA)", "MOhm", "mOhm", "mBar", "Second", "lbs"];
        let codes = ["V", "A", "mA", "mV", "uA", "MOhm", "mOhm", "mbar", "s", "[lb_av]"];
        assert_eq!(texts.map(named), codes.map(Some));
        assert_eq!(["MV", "door", "DC", "nm", ""].map(named), [None; 5]);
    }
}
