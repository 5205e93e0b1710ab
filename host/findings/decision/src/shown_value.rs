//! The number that Prometheus gets for one reading, from a scrape or by remote read.

use inquisitor_model::reading::{Value, is_overload};

use crate::axioms::is_possible;
use crate::calibration::Correction;

/// Returns the calibrated value of a number, or 0 or 1 for a boolean. Returns `None` for a text, and for a value such as
/// −999 °C, with which a device reports a broken sensor.
pub fn shown_value(value: &Value, quantity: &str, unit: &str, correction: &Correction<'_>) -> Option<f64> {
    if let Value::Boolean(is_true) = value {
        return Some(f64::from(u8::from(*is_true)));
    }
    let number = value.as_f64()?;
    if is_overload(number) {
        Some(number)
    } else if is_possible(quantity, unit, number) {
        Some(correction.apply(number))
    } else {
        None
    }
}
