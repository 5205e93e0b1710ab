//! The stored form of the readings of a block. Those with one description share their columns.

use std::collections::BTreeMap;

use inquisitor_codec::packed::{pack_values, unpack_values};
use inquisitor_model::reading::{Observation, Reading, Series, Value};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::BlockError;
use super::columns::{Budget, Column, Rising, Table};

/// The memory of a map of attributes that is not empty, beside its texts.
const ATTRIBUTES_BYTES: usize = 640;

#[derive(Serialize, Deserialize)]
pub(super) struct StoredReadings {
    descriptions: Vec<Description>,
    /// In the order of `descriptions`.
    columns: Vec<StoredColumns>,
    /// For each single reading and each series, its index in `descriptions`.
    description_of: Vec<usize>,
    /// For each of those, how many dates, numbers and uncertainties it has.
    lengths: Vec<[usize; 3]>,
    /// The values that are no numbers.
    others: Vec<Value>,
}

/// What the readings of one series have in common.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Description {
    quantity: String,
    unit: String,
    confidence: f64,
    attributes: BTreeMap<String, Value>,
}

#[derive(Serialize, Deserialize)]
struct StoredColumns {
    dates: Rising,
    numbers: Vec<u8>,
    uncertainties: Vec<u8>,
}

#[derive(Default)]
struct Columns {
    dates: Vec<Timestamp>,
    numbers: Vec<f64>,
    uncertainties: Vec<f64>,
}

pub(super) struct ReadingsWriter {
    descriptions: Table<Description>,
    columns: Vec<Columns>,
    description_of: Vec<usize>,
    lengths: Vec<[usize; 3]>,
    others: Vec<Value>,
}

impl ReadingsWriter {
    pub(super) fn new() -> Self {
        Self {
            descriptions: Table::new(),
            columns: Vec::new(),
            description_of: Vec::new(),
            lengths: Vec::new(),
            others: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, observation: Observation) -> Result<(), BlockError> {
        for Reading { quantity, value, unit, uncertainty, confidence, time, attributes } in
            observation.readings
        {
            let mut number = None;
            match value {
                Value::Number(value) => number = Some(value),
                other => self.others.push(other),
            }
            let description = Description { quantity, unit, confidence, attributes };
            self.push(description, time.as_slice(), number.as_slice(), uncertainty.as_slice())?;
        }
        for Series { quantity, unit, times, values, uncertainties, confidence, attributes } in
            observation.series
        {
            self.push(
                Description { quantity, unit, confidence, attributes },
                &times,
                &values,
                &uncertainties,
            )?;
        }
        Ok(())
    }

    fn push(
        &mut self,
        description: Description,
        dates: &[Timestamp],
        numbers: &[f64],
        uncertainties: &[f64],
    ) -> Result<(), BlockError> {
        let index = self.descriptions.index(description)?;
        self.description_of.push(index);
        self.lengths.push([dates.len(), numbers.len(), uncertainties.len()]);
        self.columns.resize_with(self.descriptions.values.len(), Columns::default);
        let columns = &mut self.columns[index];
        columns.dates.extend_from_slice(dates);
        columns.numbers.extend_from_slice(numbers);
        columns.uncertainties.extend_from_slice(uncertainties);
        Ok(())
    }

    pub(super) fn finish(self) -> StoredReadings {
        let pack = |columns: Columns| StoredColumns {
            dates: Rising::of(columns.dates),
            numbers: pack_values(&columns.numbers),
            uncertainties: pack_values(&columns.uncertainties),
        };
        StoredReadings {
            descriptions: self.descriptions.values,
            columns: self.columns.into_iter().map(pack).collect(),
            description_of: self.description_of,
            lengths: self.lengths,
            others: self.others,
        }
    }
}

pub(super) struct ReadingsReader {
    described: Vec<Described>,
    description_of: Column<usize>,
    lengths: Column<[usize; 3]>,
    others: Column<Value>,
}

/// The readings of one description that are still to be read.
struct Described {
    description: Description,
    /// The memory of one copy of the description.
    bytes: usize,
    dates: Column<Timestamp>,
    numbers: Column<f64>,
    uncertainties: Column<f64>,
}

impl StoredReadings {
    pub(super) fn reader(self) -> ReadingsReader {
        let unpack = |(description, columns): (Description, StoredColumns)| Described {
            bytes: description.bytes(),
            description,
            dates: columns.dates.unpack(),
            numbers: unpack_values(&columns.numbers).into(),
            uncertainties: unpack_values(&columns.uncertainties).into(),
        };
        ReadingsReader {
            described: self.descriptions.into_iter().zip(self.columns).map(unpack).collect(),
            description_of: self.description_of.into(),
            lengths: self.lengths.into(),
            others: self.others.into(),
        }
    }
}

impl Description {
    fn bytes(&self) -> usize {
        let mut bytes = size_of::<Series>() + self.quantity.len() + self.unit.len();
        for (name, value) in &self.attributes {
            bytes += name.len() + ATTRIBUTES_BYTES;
            bytes += match value {
                Value::Text(text) => text.len(),
                Value::Bytes(bytes) => bytes.len(),
                Value::Number(_) | Value::Integer(_) | Value::Boolean(_) => 0,
            };
        }
        bytes
    }
}

impl ReadingsReader {
    /// Returns the observation of the next round, which has so many single `readings` and `series`.
    pub(super) fn next(
        &mut self,
        readings: usize,
        series: usize,
        budget: &mut Budget,
    ) -> Result<Observation, BlockError> {
        let mut observation = Observation::default();
        // A vector would otherwise begin with room for four, and most rounds have one reading.
        observation.readings.reserve_exact(readings.min(1));
        for _ in 0..readings {
            let [dates, numbers, uncertainties] = self.lengths.next()?;
            let own = self.described.get_mut(self.description_of.next()?).ok_or(BlockError::Columns)?;
            budget.spend(own.bytes)?;
            let Description { quantity, unit, confidence, attributes } = own.description.clone();
            observation.readings.push(Reading {
                value: if numbers == 0 { self.others.next()? } else { Value::Number(own.numbers.next()?) },
                uncertainty: if uncertainties == 0 { None } else { Some(own.uncertainties.next()?) },
                time: if dates == 0 { None } else { Some(own.dates.next()?) },
                quantity,
                unit,
                confidence,
                attributes,
            });
        }
        for _ in 0..series {
            let [dates, numbers, uncertainties] = self.lengths.next()?;
            let own = self.described.get_mut(self.description_of.next()?).ok_or(BlockError::Columns)?;
            budget.spend(own.bytes)?;
            let Description { quantity, unit, confidence, attributes } = own.description.clone();
            observation.series.push(Series {
                times: own.dates.take(dates)?,
                values: own.numbers.take(numbers)?,
                uncertainties: own.uncertainties.take(uncertainties)?,
                quantity,
                unit,
                confidence,
                attributes,
            });
        }
        Ok(observation)
    }
}
