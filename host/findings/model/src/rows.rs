//! Lists, drops and dates anew the rows of an observation.

use std::collections::BTreeMap;

use crate::reading::{Observation, Observed, Reading, Series, Value};
use crate::reserved::Reserved;
use inquisitor_values::Timestamp;

/// The bits of a number, or a hash of any other value.
pub type ValueBits = u64;

/// Tells apart the sensors of one instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sensor<'r> {
    quantity: &'r str,
    /// Empty if the row names no channel.
    channel: &'r str,
}

impl<'r> Sensor<'r> {
    fn of(quantity: &'r str, attributes: &'r BTreeMap<String, Value>) -> Self {
        Self { quantity, channel: Reserved(attributes).channel().unwrap_or_default() }
    }
}

/// The sensor, the date and the value of a row.
pub type DatedRow<'r> = (Sensor<'r>, Timestamp, ValueBits);

/// Returns the FNV hash, which is the same on every machine.
fn hash<'b>(bytes: impl IntoIterator<Item = &'b u8>) -> u64 {
    bytes
        .into_iter()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}

fn bits_of(reading: &Reading) -> ValueBits {
    match &reading.value {
        Value::Number(number) => number.to_bits(),
        Value::Integer(integer) => integer.cast_unsigned(),
        Value::Boolean(truth) => u64::from(*truth),
        Value::Text(text) => hash(text.as_bytes()),
        Value::Bytes(bytes) => hash(bytes),
    }
}

/// Returns each row that has a date of its own.
pub fn dated_rows(round: &Observed) -> impl Iterator<Item = DatedRow<'_>> {
    let Observation { readings, series } = &round.observation;
    let single = readings
        .iter()
        .filter_map(|one| Some((Sensor::of(&one.quantity, &one.attributes), one.time?, bits_of(one))));
    let of_series = series.iter().flat_map(|one| {
        let sensor = Sensor::of(&one.quantity, &one.attributes);
        one.times.iter().zip(&one.values).map(move |(date, value)| (sensor, *date, value.to_bits()))
    });
    single.chain(of_series)
}

/// Gives each dated row the date that `new_date` returns for it, and drops the row if that is `None`.
pub fn map_rows<'o>(
    observation: &'o Observation,
    new_date: impl Fn(Sensor<'o>, Timestamp, ValueBits) -> Option<Timestamp>,
) -> Observation {
    let mut mapped = Observation::default();
    for reading in &observation.readings {
        let sensor = Sensor::of(&reading.quantity, &reading.attributes);
        let time = reading.time.map(|date| new_date(sensor, date, bits_of(reading)));
        if time != Some(None) {
            mapped.readings.push(Reading { time: time.flatten(), ..reading.clone() });
        }
    }
    for series in &observation.series {
        if series.times.len() < series.values.len() {
            mapped.series.push(series.clone());
            continue;
        }
        let is_uncertain_by_row = series.uncertainties.len() > 1;
        let mut kept = Series {
            quantity: series.quantity.clone(),
            unit: series.unit.clone(),
            times: Vec::new(),
            values: Vec::new(),
            uncertainties: if is_uncertain_by_row { Vec::new() } else { series.uncertainties.clone() },
            confidence: series.confidence,
            attributes: series.attributes.clone(),
        };
        let sensor = Sensor::of(&series.quantity, &series.attributes);
        for (row, (date, value)) in series.times.iter().zip(&series.values).enumerate() {
            let Some(time) = new_date(sensor, *date, value.to_bits()) else { continue };
            kept.times.push(time);
            kept.values.push(*value);
            if is_uncertain_by_row {
                kept.uncertainties.extend(series.uncertainties.get(row));
            }
        }
        if !kept.values.is_empty() {
            mapped.series.push(kept);
        }
    }
    mapped
}

/// Returns the round with other rows.
pub fn with_rows(round: &Observed, observation: Observation) -> Observed {
    Observed { instrument: round.instrument.clone(), step: round.step.clone(), time: round.time, observation }
}
