//! Turns a number that a device holds into a reading: its quantity, unit, scale and accuracy.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::accuracy::Accuracy;
use crate::change::Change;
use crate::code::Held;
use crate::error::Error;
use crate::reading::Reading;

/// The number that stands for a value beyond a device's range. The table of units has it too, but a new project gets a
/// copy of this crate alone.
pub(crate) const OVERLOAD: f64 = 9.9e37;

/// A value as a device holds it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Raw {
    /// On or off.
    Boolean(bool),
    /// A number that moves in steps, such as a whole number or a number of tenths.
    Stepped {
        /// The number.
        value: f64,
        /// The size of a step.
        step: f64,
    },
    /// A whole number at an end of its type, such as 0xFFFF in 16 bits. See [`Raw::integer`].
    EndOfType(f64),
    /// A floating-point number of 32 bits.
    Single(f32),
    /// A floating-point number of 64 bits.
    Double(f64),
}

impl Raw {
    /// A whole number.
    pub fn whole(value: f64) -> Self {
        Self::Stepped { value, step: 1.0 }
    }

    /// A whole number of a type that has the range `lowest..=highest`. Devices send the ends of a type for a value that does
    /// not fit, or that they do not have. Zero is an ordinary value.
    pub fn integer<T: Into<i128>>(value: T, lowest: T, highest: T) -> Self {
        let value = value.into();
        if value != 0 && (value == lowest.into() || value == highest.into()) {
            Self::EndOfType(value as f64)
        } else {
            Self::whole(value as f64)
        }
    }

    /// The number `digits` × 10^`exponent`, without a binary rounding error of the multiplication.
    pub fn decimal(digits: i64, exponent: i32) -> Self {
        let times_power = |digits: i64| format!("{digits}e{exponent}").parse().unwrap_or(f64::NAN);
        Self::Stepped { value: times_power(digits), step: times_power(1) }
    }

    pub(crate) fn number(self) -> f64 {
        match self {
            Self::Boolean(is_on) => f64::from(is_on),
            Self::Stepped { value, .. } | Self::EndOfType(value) | Self::Double(value) => value,
            // The shortest decimal that gives the same 32 bits. Widening would turn 8.1 into 8.100000381469727.
            Self::Single(value) => value.to_string().parse().unwrap_or(f64::NAN),
        }
    }

    fn times_power_of_ten(self, exponent: i32) -> Self {
        // Moving the decimal point adds no rounding error. Infinity and NaN stay as they are.
        let moved = |number: f64| format!("{number}e{exponent}").parse().unwrap_or(number);
        match self {
            _ if exponent == 0 => self,
            Self::Stepped { value, step } => Self::Stepped { value: moved(value), step: moved(step) },
            _ => Self::Double(moved(self.number())),
        }
    }

    fn equals(self, number: f64) -> bool {
        match self {
            // 32 bits cannot hold a number as exactly as a manifest may write it.
            Self::Single(value) => value == number as f32,
            _ => self.number() == number,
        }
    }
}

impl From<Raw> for Held {
    fn from(raw: Raw) -> Self {
        let number = raw.number();
        match raw {
            Raw::Boolean(is_on) => is_on.into(),
            _ if number == (number as i64) as f64 => (number as i64).into(),
            // JSON would turn these into `Null`, which stands for an empty place.
            _ if !number.is_finite() => number.to_string().into(),
            _ => number.into(),
        }
    }
}

/// What a device says about the unit of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeviceUnit {
    /// The device names no unit.
    Unstated,
    /// The UCUM code of the device's unit.
    Ucum(&'static str),
    /// The device's name for a unit whose UCUM code the plugin does not know.
    Unknown(String),
}

/// The parameters that say what a device's value means. Flatten it into the parameters that select the value.
///
/// ```
/// # use inquisitor_sdk::{DeviceUnit, Meaning, Raw, Value};
/// let meaning: Meaning = serde_json::from_str(r#"{"quantity": "temperature", "unit": "Cel", "scale": 0.1}"#)?;
/// let reading = meaning.reading(Raw::whole(82.0), &DeviceUnit::Unstated)?;
/// assert_eq!(reading.value, Value::Number(8.2));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
pub struct Meaning {
    /// What the value is of, as `quantity: temperature`.
    #[schemars(regex(pattern = r"^[a-z][a-z0-9_]{0,63}$"))]
    pub quantity: String,
    /// UCUM code of the unit after scaling, as `unit: Cel`. Leave it out only if the device names its unit.
    #[schemars(length(min = 1))]
    #[schemars(extend("format" = "ucum"))]
    pub unit: Option<String>,
    /// The number is multiplied by this, as `scale: 0.1`.
    #[serde(default = "one")]
    pub scale: f64,
    /// Added after `scale`.
    #[serde(default)]
    pub offset: f64,
    /// Numbers, before scaling, by which the device says that it has no value, as `invalid: [-32768]`.
    #[serde(default)]
    #[schemars(length(max = 16))]
    pub invalid: Vec<f64>,
    /// Whether each number of the value's type is real, as in a bit field or a counter. Otherwise its ends are overloads.
    #[serde(default)]
    pub full_range: bool,
    /// The accuracy in the data sheet, after scaling, as `accuracy: 0.3`.
    pub accuracy: Option<Accuracy>,
}

fn one() -> f64 {
    1.0
}

pub(crate) fn other_unit(own: &str, stated: &str) -> String {
    format!("is in {own}, but its `unit` is {stated}; leave `unit` out, and the host converts the readings")
}

impl Meaning {
    /// Checks what the schema cannot express. `pointer` is the place of these parameters, such as `/values/0`.
    ///
    /// # Errors
    /// If the accuracy is invalid, or a scaled value has no unit.
    pub fn check(&self, pointer: &str) -> Result<(), Error> {
        self.check_accuracy(pointer)?;
        if self.scale != 1.0 && self.unit.is_none() {
            let problem = "changes the unit; add the unit after scaling, as `unit: Cel`";
            return Err(Error::invalid(format!("{pointer}/scale"), problem));
        }
        Ok(())
    }

    pub(crate) fn check_accuracy(&self, pointer: &str) -> Result<(), Error> {
        let Some(accuracy) = self.accuracy else { return Ok(()) };
        accuracy.check().map_err(|problem| Error::invalid(format!("{pointer}/accuracy"), problem))
    }

    /// The reading of a value. Infinity and the ends of a type become overloads, which the host never counts as within limits.
    ///
    /// # Errors
    /// If the value is NaN or one of the `invalid` numbers, or its unit is in doubt. The message continues a sentence
    /// that begins with the value's name.
    pub fn reading(&self, raw: Raw, device_unit: &DeviceUnit) -> Result<Reading, String> {
        self.reading_in(self.unit_of(device_unit)?, raw, 0)
    }

    /// The reading of `raw` × 10^`exponent`, in a unit that is settled.
    pub(crate) fn reading_in(&self, unit: &str, raw: Raw, exponent: i32) -> Result<Reading, String> {
        if let Raw::Boolean(is_on) = raw {
            return Ok(Reading::of(self.quantity.as_str(), is_on).unit(unit));
        }
        let is_marked = self.invalid.iter().any(|mark| raw.equals(*mark));
        let (raw, is_at_end) = self.with_ends_as_infinity(raw);
        let raw = raw.times_power_of_ten(exponent);
        let scaled = self.scaled(raw.number());
        if scaled.is_nan() || is_marked {
            return Err("holds no value".to_owned());
        }
        let value = if scaled.is_infinite() { OVERLOAD.copysign(scaled) } else { scaled };
        let mut reading = Reading::of(self.quantity.as_str(), value)
            .unit(unit)
            .changed(Change::Gain(self.scale))
            .changed(Change::Offset(self.offset));
        reading.uncertainty = self.uncertainty(raw, value);
        // The end of a type may stand for no value at all, so it does not show that the range was exceeded.
        if value.abs() >= OVERLOAD
            && !is_at_end
            && let Some(range) = self.accuracy.and_then(|accuracy| accuracy.range())
        {
            reading = reading.beyond_range(range);
        }
        Ok(reading)
    }

    /// Returns the number to scale, and whether it stands for an end of its type.
    fn with_ends_as_infinity(&self, raw: Raw) -> (Raw, bool) {
        let end = match raw {
            Raw::EndOfType(value) if self.full_range => return (Raw::whole(value), false),
            _ if self.full_range => return (raw, false),
            Raw::EndOfType(value) => value,
            Raw::Single(value) if value.abs() == f32::MAX => value.into(),
            // A gateway may have widened the number.
            Raw::Double(value) if value.abs() == f64::MAX || value.abs() == f64::from(f32::MAX) => value,
            _ => return (raw, false),
        };
        (Raw::Double(f64::INFINITY.copysign(end)), true)
    }

    pub(crate) fn unit_of<'a>(&'a self, device_unit: &'a DeviceUnit) -> Result<&'a str, String> {
        match (self.unit.as_deref(), device_unit) {
            // Only a scale can turn the device's unit into another one.
            (Some(unit), DeviceUnit::Ucum(own)) if unit != *own && self.scale == 1.0 => {
                Err(other_unit(own, unit))
            }
            (Some(unit), _) => Ok(unit),
            (None, DeviceUnit::Ucum(own)) => Ok(own),
            (None, DeviceUnit::Unstated) => Ok("1"),
            (None, DeviceUnit::Unknown(name)) => Err(format!(
                "is in {name}, whose UCUM code the plugin does not know; write that code as `unit`"
            )),
        }
    }

    /// Applies `scale` and `offset`. The result is rounded to the decimal places of the exact result, because 82 × 0.1 is
    /// 8.200000000000001 in binary arithmetic, which would break a limit of 8.2.
    fn scaled(&self, held: f64) -> f64 {
        if self.scale == 1.0 && self.offset == 0.0 {
            return held;
        }
        let places = |number: f64| number.to_string().split_once('.').map_or(0, |(_, digits)| digits.len());
        let places = (places(held) + places(self.scale)).max(places(self.offset));
        let value = held * self.scale + self.offset;
        format!("{value:.places$}").parse().unwrap_or(value)
    }

    fn uncertainty(&self, raw: Raw, value: f64) -> Option<f64> {
        let stated = self.accuracy?.uncertainty(value)?;
        match raw {
            // Such a number is off by up to half a step, however good the sensor is (GUM F.2.2.1).
            Raw::Stepped { step, .. } if stated > 0.0 => {
                Some(stated.max((step * self.scale).abs() / 12.0_f64.sqrt()))
            }
            _ => Some(stated),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::Value;

    fn meaning(mut fields: serde_json::Value) -> Meaning {
        fields["quantity"] = "temperature".into();
        serde_json::from_value(fields).unwrap()
    }

    #[test]
    fn numbers_keep_their_decimals() {
        for (raw, fields, expected) in [
            (Raw::Single(8.1), json!({}), 8.1),
            (Raw::decimal(82, -1), json!({}), 8.2),
            (Raw::decimal(-12, 3), json!({}), -12_000.0),
            (Raw::whole(482.0), json!({ "scale": 0.1, "offset": -40 }), 8.2),
            (Raw::Double(f64::INFINITY), json!({ "scale": -1 }), -OVERLOAD),
        ] {
            let reading = meaning(fields).reading(raw, &DeviceUnit::Unstated).unwrap();
            assert_eq!(reading.value, Value::Number(expected), "{raw:?}");
        }
    }

    #[test]
    fn a_mark_for_no_value_is_no_reading() {
        let marked = meaning(json!({ "invalid": [-999.9, -32768] }));
        for raw in [Raw::Single(-999.9), Raw::whole(-32768.0), Raw::Double(f64::NAN)] {
            assert_eq!(marked.reading(raw, &DeviceUnit::Unstated).unwrap_err(), "holds no value");
        }
    }

    #[test]
    fn an_end_of_a_type_is_an_overload_unless_the_manifest_knows_better() {
        let unsigned = |value| Raw::integer(value, 0, u16::MAX);
        let signed = |value| Raw::integer(value, i16::MIN, i16::MAX);
        for (raw, fields, expected) in [
            (unsigned(0xffff), json!({ "scale": 0.1 }), Some(OVERLOAD)),
            (signed(i16::MIN), json!({}), Some(-OVERLOAD)),
            (signed(i16::MAX), json!({ "scale": -1 }), Some(-OVERLOAD)),
            (Raw::Single(f32::MIN), json!({ "scale": 0.001 }), Some(-OVERLOAD)),
            (Raw::Double(f64::MAX), json!({}), Some(OVERLOAD)),
            (unsigned(0), json!({}), Some(0.0)),
            (unsigned(0x8000), json!({}), Some(32768.0)),
            (signed(-1), json!({}), Some(-1.0)),
            (unsigned(0xffff), json!({ "full_range": true, "scale": 0.1 }), Some(6553.5)),
            (unsigned(0xffff), json!({ "invalid": [65535] }), None),
        ] {
            let reading = meaning(fields.clone()).reading(raw, &DeviceUnit::Unstated).ok();
            assert_eq!(reading.and_then(|reading| reading.value.as_f64()), expected, "{raw:?} {fields}");
        }
        let with_range = meaning(json!({ "accuracy": { "absolute": 1, "range": 100 } }));
        assert_eq!(with_range.reading(unsigned(0xffff), &DeviceUnit::Unstated).unwrap().attributes, []);
    }

    #[test]
    fn a_unit_in_doubt_is_never_guessed() {
        let fahrenheit = DeviceUnit::Ucum("[degF]");
        let therms = DeviceUnit::Unknown("therms".to_owned());
        for (fields, device_unit, expected) in [
            (json!({}), &fahrenheit, Some("[degF]")),
            (json!({}), &DeviceUnit::Unstated, Some("1")),
            (json!({}), &therms, None),
            (json!({ "unit": "J" }), &therms, Some("J")),
            (json!({ "unit": "Cel" }), &fahrenheit, None),
            (json!({ "unit": "Cel", "offset": -0.3 }), &fahrenheit, None),
            (json!({ "unit": "Cel", "scale": 6.25 }), &DeviceUnit::Ucum("mA"), Some("Cel")),
        ] {
            let reading = meaning(fields.clone()).reading(Raw::Double(4.0), device_unit).ok();
            assert_eq!(reading.map(|reading| reading.unit).as_deref(), expected, "{fields}");
        }
        assert!(meaning(json!({ "scale": 0.1 })).check("/values/0").is_err());
    }

    #[test]
    fn the_size_of_a_step_bounds_the_uncertainty() {
        let accurate = meaning(json!({ "accuracy": 0.001 }));
        let uncertainty = |raw| accurate.reading(raw, &DeviceUnit::Unstated).unwrap().uncertainty.unwrap();
        assert_eq!(uncertainty(Raw::decimal(45, -1)), 0.1 / 12.0_f64.sqrt());
        assert!(uncertainty(Raw::Double(4.5)) < 0.001);
    }
}
