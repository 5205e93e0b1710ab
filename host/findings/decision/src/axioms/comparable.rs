//! Selects the readings that a rate axiom or an agreement axiom compares with each other.

use inquisitor_model::finding::EvaluationError;
use inquisitor_model::units::Converter;

use crate::exclusions::Judged;
use crate::groups::{Group, group};
use crate::table::Table;

/// Returns the numeric readings of a quantity that are not excluded yet, grouped by instrument. Also returns
/// the converter from the quantity's unit to the axiom's unit. Readings that cannot be expressed in the
/// axiom's unit are excluded.
pub(super) fn comparable(
    table: &Table<'_>,
    units: &[Option<&str>],
    quantity: &str,
    unit: Option<&str>,
    rule: u32,
    judged: &mut Judged,
) -> Option<(Vec<Group>, Converter)> {
    let quantity = table.quantity_named(quantity)?;
    let own = units[quantity as usize]?;
    let mut groups = group(table, |row| {
        table.numeric[row as usize] && table.quantity[row as usize] == quantity && judged.survives(row)
    });
    match Converter::between(own, unit.unwrap_or(own)) {
        Ok(converter) => {
            for group in &mut groups {
                group.rows.retain(|row| {
                    let converts = !converter.value(table.value[*row as usize]).is_nan();
                    if !converts {
                        judged.exclude_unevaluated(*row, rule, &EvaluationError::NoCounterpart);
                    }
                    converts
                });
            }
            groups.retain(|group| !group.rows.is_empty());
            Some((groups, converter))
        }
        Err(error) => {
            let error = EvaluationError::InvalidUnit { error };
            for row in groups.iter().flat_map(|group| &group.rows) {
                judged.exclude_unevaluated(*row, rule, &error);
            }
            None
        }
    }
}
