//! Parameters that a sentence about figures mentions in passing.

use inquisitor_values::Parameter;

use crate::audience::Audience;
use crate::wording::reader::Reader;

/// Only a manifest has a parameter of this name. Other readers get the ordinary word.
pub(super) fn calibration(reader: Reader<'_>) -> &'static str {
    if reader.audience == Audience::Manifest { "`calibration`" } else { "calibration" }
}

/// `max_faulty = 1`, or the same with the reader's name for the parameter.
pub(super) fn max_faulty_is(count: usize, reader: Reader<'_>) -> String {
    if reader.audience == Audience::Manifest {
        return format!("{} = {count}", Parameter::MaxFaulty);
    }
    format!("{} = {count}", reader.parameter(Parameter::MaxFaulty))
}
