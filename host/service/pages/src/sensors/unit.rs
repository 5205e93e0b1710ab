//! The field of the sensor forms that asks for a value's unit.

use inquisitor_server::problem::{HttpError, Result};

use crate::form::{Field, Form};

pub(super) fn unit_field() -> Field {
    Field::new("unit", "Unit", "In which the sensor sends, such as °C, °F or %").required(true)
}

/// Returns the UCUM code of the unit that was typed.
pub(super) fn typed_unit(form: &Form) -> Result<String> {
    inquisitor_substrate::ucum_of(form.get("unit")).ok_or_else(|| {
        HttpError::bad_request("`unit` is not known; write one such as °C, %, hPa or ppm, or 1 for none")
    })
}
