//! The same rules for an instrument's substrate, with errors that point to its parameters.

use inquisitor_sdk::{ColumnInfo, ColumnType, Error};
use inquisitor_units::is_temperature;

use crate::{Fit, Unit, best, fit, names_sensors};

/// The column called `name`. Case, spaces and a unit after the name are ignored if only one column fits.
///
/// # Errors
/// An invalid parameter at `pointer`, with the names of all columns.
pub fn named<'c>(columns: &'c [ColumnInfo], name: &str, pointer: &str) -> Result<&'c ColumnInfo, Error> {
    let names: Vec<&str> = columns.iter().map(|column| column.name.as_str()).collect();
    crate::named(&names, name).map(|at| &columns[at]).ok_or_else(|| {
        Error::invalid(pointer, format!("the substrate has no column `{name}`; it has {}", names.join(", ")))
    })
}

/// The column that measures `quantity`: the one with exactly this name, or else the numeric column that fits best by
/// its name and unit. `unit` is the UCUM code in which the quantity is usually given.
///
/// # Errors
/// An invalid parameter at `pointer`, if no column fits or several do.
pub fn measuring<'c>(
    columns: &'c [ColumnInfo],
    quantity: &str,
    unit: &str,
    pointer: &str,
) -> Result<&'c ColumnInfo, Error> {
    if let Some(exact) = columns.iter().find(|column| column.name == quantity) {
        return Ok(exact);
    }
    let is_numeric = |column: &&ColumnInfo| matches!(column.kind, ColumnType::Number | ColumnType::Integer);
    let numeric: Vec<&ColumnInfo> = columns.iter().filter(is_numeric).collect();
    let fit_of = |column: &&ColumnInfo| {
        let stated = match column.unit.as_deref() {
            None => Unit::Unknown,
            Some(own) if own == unit || are_temperatures(own, unit) => Unit::Fits,
            Some(_) => Unit::Differs,
        };
        fit(&column.name, stated, Some(quantity))
    };
    let fits: Vec<Fit> = numeric.iter().map(fit_of).collect();
    // In long form, a column such as `state` holds the values of every sensor, whatever it measures.
    let is_long = columns.iter().any(|column| column.kind == ColumnType::Text && names_sensors(&column.name));
    match best(&fits).as_slice() {
        [] => named(columns, quantity, pointer),
        [only] if is_long && fits[*only] != Fit::Stated => {
            let name = &numeric[*only].name;
            let message = format!(
                "`{name}` may hold values of several sensors; name it as `column`, and choose a `sensor`"
            );
            Err(Error::invalid(pointer, message))
        }
        [only] => Ok(numeric[*only]),
        several => {
            let names: Vec<String> = several.iter().map(|at| format!("`{}`", numeric[*at].name)).collect();
            let message =
                format!("several columns may hold the {quantity}, so name one: {}", names.join(", "));
            Err(Error::invalid(pointer, message))
        }
    }
}

/// The unit of a column's values: `given`, or else the one that the source states.
///
/// # Errors
/// An invalid parameter `/unit`, if `given` and the source name different scales of one quantity.
pub fn unit_or<'a>(column: &'a ColumnInfo, given: Option<&'a str>) -> Result<Option<&'a str>, Error> {
    match (given, column.unit.as_deref()) {
        (Some(given), Some(stated)) if given != stated && are_scales_of_one_quantity(given, stated) => {
            let name = &column.name;
            let message = format!(
                "the source says that column `{name}` is in `{stated}`, and `unit` says `{given}`; leave out the wrong one: \
                 values are converted where they are compared"
            );
            Err(Error::invalid("/unit", message))
        }
        (given, stated) => Ok(given.or(stated)),
    }
}

/// A value such as 5 is plausible in volts and in millivolts, and on each scale of temperature, so a wrong scale would go unnoticed.
fn are_scales_of_one_quantity(first: &str, second: &str) -> bool {
    let has_same_base = bases(first).iter().any(|base| bases(second).contains(base));
    has_same_base || are_temperatures(first, second)
}

fn are_temperatures(first: &str, second: &str) -> bool {
    is_temperature(first) && is_temperature(second)
}

/// Returns a code as it is, and without a letter that may be a prefix.
fn bases(code: &str) -> [&str; 2] {
    let without_prefix = code.strip_prefix(['p', 'n', 'u', 'm', 'c', 'd', 'h', 'k', 'M', 'G']);
    [code, without_prefix.filter(|base| !base.is_empty()).unwrap_or(code)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_cannot_relabel_another_scale_of_the_same_quantity() {
        for (given, stated) in
            [("mV", "V"), ("g", "kg"), ("bar", "mbar"), ("hPa", "kPa"), ("mm", "m"), ("Cel", "K")]
        {
            assert!(are_scales_of_one_quantity(given, stated), "{given} for {stated}");
        }
        for (given, stated) in [("%", "1"), ("Cel", "V"), ("m", "h"), ("L", "l")] {
            assert!(!are_scales_of_one_quantity(given, stated), "{given} for {stated}");
        }
    }
}
