//! Finds the places at which the value of an entry and its neighbours may be.

use std::collections::BTreeMap;

use inquisitor_sdk::Error;

use crate::parameters::{Kind, Register, Rows};
use crate::place::{Mistake, Place};

/// The place of a value, and those of its neighbours by their addresses.
pub(crate) struct Row {
    pub(crate) value: Place,
    pub(crate) neighbours: BTreeMap<String, Place>,
}

/// Returns the rows of an entry: one, unless it has `rows`. `further` has the addresses that a profile adds.
///
/// # Errors
/// If the entry is invalid. `pointer` is its place in the parameters.
pub(crate) fn find(
    register: &Register,
    further: &[&str],
    max_registers: Option<u16>,
    pointer: &str,
) -> Result<Vec<Row>, Error> {
    let invalid = |field: &str, problem: &str| Error::invalid(format!("{pointer}/{field}"), problem);
    let Register { table, at, kind, word_order, byte_order, bit, rows, ref value } = *register;
    value.check_with_unit(pointer)?;
    if table.is_of_bits() && value.meaning().accuracy.is_some() {
        return Err(invalid("table", "holds single bits, which have no `accuracy`"));
    }
    if bit.is_some() && !value.meaning().invalid.is_empty() {
        return Err(invalid("invalid", "cannot apply to a single bit; name a `status` instead"));
    }
    let Rows { count, step } = rows.unwrap_or(Rows { count: 1, step: 1 });
    if count == 0 || step == 0 {
        return Err(invalid("rows", "needs a `count` and a `step` of at least 1"));
    }
    let mut found = Vec::new();
    for row in 0..u32::from(count) {
        let at = u16::try_from(u32::from(at) + row * u32::from(step))
            .map_err(|_| invalid("rows", "reaches beyond 65535, the last register"))?;
        let place = Place { table, at, kind, word_order, byte_order, bit };
        place.check(max_registers).map_err(|Mistake { field, problem }| invalid(field, problem))?;
        let mut neighbours = BTreeMap::new();
        for address in value.neighbours().chain(further.iter().copied()) {
            let kind = if value.exponent_at() == Some(address) { Kind::Int16 } else { Kind::Uint16 };
            let neighbour = place
                .neighbour(address, kind, max_registers)
                .map_err(|problem| Error::invalid(pointer, problem))?;
            neighbours.insert(address.to_owned(), neighbour);
        }
        found.push(Row { value: place, neighbours });
    }
    Ok(found)
}
