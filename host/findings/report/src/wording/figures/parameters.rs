//! The names of parameters, for use within sentences about figures.

use inquisitor_values::Parameter;

use crate::audience::Audience;
use crate::wording::reader::Reader;

/// Returns "calibration", formatted as a parameter name for manifest authors. Other readers have no such
/// parameter, so they get the plain word.
pub(super) fn calibration(reader: Reader<'_>) -> &'static str {
    if reader.audience == Audience::Manifest { "`calibration`" } else { "calibration" }
}

/// Formats the setting like `max_faulty = 1`, using the name by which the reader knows the parameter.
pub(super) fn max_faulty_is(count: usize, reader: Reader<'_>) -> String {
    if reader.audience == Audience::Manifest {
        return format!("{} = {count}", Parameter::MaxFaulty);
    }
    format!("{} = {count}", reader.parameter(Parameter::MaxFaulty))
}
