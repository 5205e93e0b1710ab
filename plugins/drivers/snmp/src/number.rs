//! Reads the number in a text. SNMP has no type for fractions, so many probes send `4.5` or `4,5 °C`.

use inquisitor_sdk::{DeviceUnit, Raw};
use inquisitor_units::{Place, code_of, is_temperature};

/// A number, with what the agent says about its unit.
#[derive(Debug, PartialEq)]
pub(crate) struct Number {
    pub(crate) raw: Raw,
    pub(crate) unit: DeviceUnit,
}

impl Number {
    pub(crate) fn bare(raw: Raw) -> Self {
        Self { raw, unit: DeviceUnit::Unstated }
    }

    /// The whole text must be understood, because `Error 7` and `2 faults` are no readings.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if let Some(number) = single(text) {
            return Some(number);
        }
        // Storage devices state a temperature twice: `34 C/93 F` or `Centigrade:34 Fahrenheit:93`.
        let (first, second) = text.split_once('/').or_else(|| text.split_once(char::is_whitespace))?;
        let first = single(first.trim())?;
        let second = single(second.trim())?;
        let is_repeated = first.is_temperature() && second.is_temperature() && first.unit != second.unit;
        if is_repeated { Some(first) } else { None }
    }

    pub(crate) fn is_temperature(&self) -> bool {
        matches!(self.unit, DeviceUnit::Ucum(code) if is_temperature(code))
    }
}

/// Reads `4.5`, `4.5 C` or `Celsius: 4.5`.
fn single(text: &str) -> Option<Number> {
    if let Some(raw) = decimal(text) {
        return Some(Number::bare(raw));
    }
    if let Some((name, digits)) = text.split_once(':') {
        let number = with_unit(digits, name)?;
        // `C:` is a drive or a phase, and `min:` is no unit.
        return if name.len() > 1 && number.is_temperature() { Some(number) } else { None };
    }
    let (digits, name) =
        text.split_at(text.find(|letter| !matches!(letter, '0'..='9' | '+' | '-' | '.' | ','))?);
    with_unit(digits, name)
}

fn with_unit(digits: &str, name: &str) -> Option<Number> {
    let unit = match unit_code(name.trim())? {
        // `23°` is hardly an angle.
        "deg" => DeviceUnit::Unstated,
        code => DeviceUnit::Ucum(code),
    };
    Some(Number { raw: decimal(digits.trim())?, unit })
}

fn decimal(text: &str) -> Option<Raw> {
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        // Without a point, a text such as `12E4` is more likely a serial number.
        Some((mantissa, exponent)) if mantissa.contains('.') => (mantissa, exponent.parse::<i8>().ok()?),
        _ => (text, 0),
    };
    let (whole, fraction) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, ""));
    let may_be_thousands = mantissa.contains(',') && fraction.len() == 3;
    if may_be_thousands || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let digits = format!("{whole}{fraction}").parse().ok()?;
    Some(Raw::decimal(digits, i32::from(exponent) - i32::try_from(fraction.len()).ok()?))
}

/// The UCUM code of a unit as an agent spells it.
pub(crate) fn unit_code(name: &str) -> Option<&'static str> {
    if let Some(code) = code_of(name, Place::File) {
        return Some(code);
    }
    let name = name.to_lowercase();
    // In `512 K` or `2 G`, the letter is a size of memory.
    if matches!(name.as_str(), "k" | "m" | "g" | "t") {
        return None;
    }
    let folded = name.replace([' ', '.', '°', 'º'], "");
    let scale = ["degrees", "degree", "deg"].iter().find_map(|word| folded.strip_prefix(word));
    code_of(scale.unwrap_or(&folded), Place::FileFolded).or_else(|| {
        [Place::Device, Place::Prefixed, Place::Advice].into_iter().find_map(|place| code_of(&name, place))
    })
}
