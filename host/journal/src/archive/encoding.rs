//! The stored form of an archive: one Zstandard frame with a list of columns in postcard.
//!
//! Times are stored as changes of their distance, and decimal numbers as differences of integers. For a logger, both are small
//! numbers that repeat. This is a part of data format 7.

use inquisitor_findings::reading::Value;
use serde::{Deserialize, Serialize};

use super::{Archive, Column, MAX_EXACT, Shape};
use crate::recording::decompress;

/// The most bytes of an archive before compression. Three million readings take some 30 MB.
const MAX_PACKED_BYTES: usize = 1 << 30;

const LEVEL: i32 = 9;
/// The most decimal places with which a number is stored as an integer.
const MAX_PLACES: u8 = 9;

/// Why an archive cannot be written or read.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The bytes are no Zstandard frame.
    #[error(transparent)]
    Compression(#[from] std::io::Error),
    /// The frame holds no list of columns.
    #[error(transparent)]
    Columns(#[from] postcard::Error),
    /// A column has more or fewer values than times.
    #[error("the lists of a column differ in length")]
    Lengths,
}

#[derive(Serialize, Deserialize)]
struct Packed {
    shape: Shape,
    /// All times are multiples of this many nanoseconds.
    tick: i64,
    /// Second differences of the times, in ticks.
    times: Vec<i64>,
    numbers: Numbers,
    others: Vec<Value>,
    uncertainties: Numbers,
}

#[derive(Serialize, Deserialize)]
enum Numbers {
    /// Differences of the numbers, in units of the last decimal place.
    Decimal {
        places: u8,
        steps: Vec<i64>,
    },
    Binary(Vec<f64>),
}

impl Numbers {
    fn pack(numbers: &[f64]) -> Self {
        let decimal = |places: u8| {
            let scale = 10_f64.powi(places.into());
            let exact = |number: &f64| {
                let integer = (number * scale).round() as i64;
                let is_exact = integer.unsigned_abs() <= MAX_EXACT && integer as f64 / scale == *number;
                is_exact.then_some(integer)
            };
            let integers = numbers.iter().map(exact).collect::<Option<Vec<i64>>>()?;
            Some(Self::Decimal { places, steps: differences(integers) })
        };
        (0..=MAX_PLACES).find_map(decimal).unwrap_or_else(|| Self::Binary(numbers.to_vec()))
    }

    fn unpack(self) -> Vec<f64> {
        match self {
            Self::Decimal { places, steps } => {
                let scale = 10_f64.powi(places.into());
                sums(steps).into_iter().map(|integer| integer as f64 / scale).collect()
            }
            Self::Binary(numbers) => numbers,
        }
    }
}

fn differences(mut numbers: Vec<i64>) -> Vec<i64> {
    let mut previous = 0;
    numbers
        .iter_mut()
        .for_each(|number| *number = number.wrapping_sub(std::mem::replace(&mut previous, *number)));
    numbers
}

fn sums(mut steps: Vec<i64>) -> Vec<i64> {
    let mut sum = 0_i64;
    for step in &mut steps {
        sum = sum.wrapping_add(*step);
        *step = sum;
    }
    steps
}

impl Archive {
    /// The compressed bytes.
    ///
    /// # Errors
    /// Only if there is no memory.
    pub fn encode(&self) -> Result<Vec<u8>, ArchiveError> {
        let pack = |column: &Column| {
            let divides = |tick: &i64| column.times.iter().all(|time| time % tick == 0);
            let tick = [1_000_000_000, 1_000_000, 1_000].into_iter().find(divides).unwrap_or(1);
            Packed {
                shape: column.shape.clone(),
                tick,
                times: differences(differences(column.times.iter().map(|time| time / tick).collect())),
                numbers: Numbers::pack(&column.numbers),
                others: column.others.clone(),
                uncertainties: Numbers::pack(&column.uncertainties),
            }
        };
        let packed: Vec<Packed> = self.columns.iter().map(pack).collect();
        Ok(zstd::bulk::compress(&postcard::to_stdvec(&packed)?, LEVEL)?)
    }

    /// The archive in these bytes.
    ///
    /// # Errors
    /// If the bytes are not from [`Self::encode`].
    pub fn decode(bytes: &[u8]) -> Result<Self, ArchiveError> {
        let mut archive = Self::default();
        for packed in postcard::from_bytes::<Vec<Packed>>(&decompress(bytes, MAX_PACKED_BYTES)?)? {
            let Packed { shape, tick, times, numbers, others, uncertainties } = packed;
            let times: Vec<i64> = sums(sums(times)).into_iter().map(|time| time.wrapping_mul(tick)).collect();
            let (numbers, uncertainties) = (numbers.unpack(), uncertainties.unpack());
            if numbers.len().max(others.len()) != times.len()
                || ![0, times.len()].contains(&uncertainties.len())
            {
                return Err(ArchiveError::Lengths);
            }
            archive.add(Column { shape, times, numbers, others, uncertainties });
        }
        Ok(archive)
    }
}
