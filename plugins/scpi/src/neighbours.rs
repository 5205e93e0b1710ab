//! Reads the id, status, unit and scale of a query's value.

use std::collections::BTreeMap;

use inquisitor_sdk::{Context, Error, Held, Raw};

use crate::answer::{self, Neighbours};
use crate::meter::Meter;
use crate::parameters::{Address, Query};

/// Asks for the neighbours that are not in `own_answer`. Each query is sent once, because reading may clear a status.
pub(crate) fn read<'a>(
    query: &'a Query,
    own_answer: &str,
    meter: &mut Meter,
    context: &Context,
) -> Result<Neighbours<'a>, Error> {
    let mut answers = BTreeMap::new();
    let mut neighbours = Neighbours::new();
    for text in query.value.neighbours() {
        let Some(Address { ask, field }) = Address::parse(text) else { continue };
        if !ask.is_empty() && !answers.contains_key(ask) {
            answers.insert(ask, meter.ask(ask, context)?);
        }
        let answer = answers.get(ask).map_or(own_answer, String::as_str);
        let found = match field {
            Some(field) => answer::fields(answer).nth(field.get() - 1),
            None => Some(answer),
        };
        neighbours.extend(found.map(|found| (text, held(found.trim()))));
    }
    Ok(neighbours)
}

/// Devices write 0 as `+0` or `0.0E+00`. Digits without any sign stay a text, because they may be a serial number.
fn held(text: &str) -> Held {
    match text.parse() {
        Ok(number) if text.contains(['+', '-']) => Raw::Double(number).into(),
        _ => text.trim_matches('"').into(),
    }
}
