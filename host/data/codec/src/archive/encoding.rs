//! The stored form of an archive: lists of columns, encoded with postcard and compressed into Zstandard
//! frames. There is one frame for each instrument, so that a reader can skip the other instruments. An archive of
//! data format 7 or 8 is a single frame without provenances.
//!
//! Times are stored as second differences, and decimal numbers as differences of integers. For a logger, both
//! are small numbers that repeat.

use std::collections::BTreeMap;

use inquisitor_model::reading::Value;
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Archive, Column, Provenance, Shape};
use crate::compression::decompress;
use crate::packed::{decimals, from_decimals};

/// The maximum size of an archive before compression. Three million readings take about 30 MB.
const MAX_PACKED_BYTES: usize = 1 << 30;

/// The first bytes of an archive in data format 9. They differ from the first bytes of a Zstandard frame.
const MAGIC: &[u8] = b"inq9";

const LEVEL: i32 = 9;

/// Why an archive cannot be written or read.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The bytes are not a Zstandard frame.
    #[error(transparent)]
    Compression(#[from] std::io::Error),
    /// The compressed frame does not contain a valid list of columns.
    #[error(transparent)]
    Columns(#[from] postcard::Error),
    /// A column's number of values differs from its number of times.
    #[error("the lists of a column differ in length")]
    Lengths,
}

#[derive(Serialize, Deserialize)]
struct Packed {
    shape: Shape,
    /// All times are multiples of this many nanoseconds.
    tick: i64,
    /// The times in ticks, encoded as second differences (delta of delta).
    times: Vec<i64>,
    numbers: Numbers,
    others: Vec<Value>,
    uncertainties: Numbers,
}

#[derive(Serialize, Deserialize)]
enum Numbers {
    /// The differences between consecutive numbers, as integers in units of the last decimal place.
    Decimal {
        places: u8,
        steps: Vec<i64>,
    },
    Binary(Vec<f64>),
}

impl Numbers {
    fn pack(numbers: &[f64]) -> Self {
        // Adding zero turns -0.0, which has no decimal form, into 0.0.
        match decimals(&Vec::from_iter(numbers.iter().map(|number| number + 0.0))) {
            Some((places, integers)) => Self::Decimal { places, steps: differences(integers) },
            None => Self::Binary(numbers.to_vec()),
        }
    }

    fn unpack(self) -> Vec<f64> {
        match self {
            Self::Decimal { places, steps } => from_decimals(places, sums(steps)),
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

/// A column as data format 9 stores it: the packed column, and three delta-encoded lists for the fields of
/// each entry's [`Provenance`]. The batch and the round share one integer, with the batch in the upper 32
/// bits.
type Traced = (Packed, [Vec<i64>; 3]);

fn pack(column: &Column) -> Traced {
    let divides = |tick: &i64| column.times.iter().all(|time| time.as_nanos() % tick == 0);
    let tick = [1_000_000_000, 1_000_000, 1_000].into_iter().find(divides).unwrap_or(1);
    let packed = Packed {
        shape: column.shape.clone(),
        tick,
        times: differences(differences(column.times.iter().map(|time| time.as_nanos() / tick).collect())),
        numbers: Numbers::pack(&column.numbers),
        others: column.others.clone(),
        uncertainties: Numbers::pack(&column.uncertainties),
    };
    let field = |of: fn(&Provenance) -> i64| differences(column.provenances.iter().map(of).collect());
    (
        packed,
        [
            field(|one| one.submitted.as_nanos()),
            field(|one| i64::from(one.batch) << 32 | i64::from(one.round)),
            field(|one| one.index.into()),
        ],
    )
}

fn unpack((packed, provenances): Traced) -> Result<Column, ArchiveError> {
    let Packed { shape, tick, times, numbers, others, uncertainties } = packed;
    let ticks = sums(sums(times)).into_iter();
    let times: Vec<Timestamp> = ticks.map(|ticks| Timestamp::from_nanos(ticks.wrapping_mul(tick))).collect();
    let numbers = numbers.unpack();
    let uncertainties = uncertainties.unpack();
    if numbers.len().max(others.len()) != times.len() || ![0, times.len()].contains(&uncertainties.len()) {
        return Err(ArchiveError::Lengths);
    }
    let [submitted, rounds, indexes] = provenances.map(|field| sums(field).into_iter());
    let provenance = |((submitted, round), index): ((_, i64), _)| Provenance {
        submitted: Timestamp::from_nanos(submitted),
        batch: (round >> 32) as u32,
        round: round as u32,
        index: index as u32,
    };
    let mut provenances: Vec<Provenance> = submitted.zip(rounds).zip(indexes).map(provenance).collect();
    provenances.resize(times.len(), Provenance::default());
    Ok(Column { shape, times, provenances, numbers, others, uncertainties })
}

impl Archive {
    /// Encodes and compresses the archive.
    ///
    /// # Errors
    /// Fails only if memory runs out.
    pub fn encode(&self) -> Result<Vec<u8>, ArchiveError> {
        let mut zstd = zstd::bulk::Compressor::new(LEVEL)?;
        let mut instruments: BTreeMap<&str, Vec<&Column>> = BTreeMap::new();
        self.columns
            .iter()
            .for_each(|column| instruments.entry(&column.shape.instrument).or_default().push(column));
        let mut frames = Vec::new();
        for (id, columns) in instruments {
            frames.push((
                id,
                zstd.compress(&postcard::to_stdvec(&Vec::from_iter(columns.into_iter().map(pack)))?)?,
            ));
        }
        Ok(postcard::to_extend(&frames, MAGIC.to_vec())?)
    }

    /// Decodes an archive. If `instrument` is given, returns only the entries of that instrument.
    ///
    /// # Errors
    /// If the bytes are not from [`Self::encode`].
    pub fn decode(bytes: &[u8], instrument: Option<&str>) -> Result<Self, ArchiveError> {
        let mut archive = Self::default();
        let mut room = MAX_PACKED_BYTES;
        let Some(frames) = bytes.strip_prefix(MAGIC) else {
            for packed in postcard::from_bytes::<Vec<Packed>>(&decompress(bytes, room)?)? {
                archive.add(unpack((packed, Default::default()))?);
            }
            return Ok(archive.of_instrument(instrument));
        };
        let frames: Vec<(&str, &[u8])> = postcard::from_bytes(frames)?;
        for (_, frame) in frames.into_iter().filter(|(id, _)| instrument.is_none_or(|wanted| wanted == *id)) {
            let columns = decompress(frame, room)?;
            room = room.saturating_sub(columns.len());
            for column in postcard::from_bytes::<Vec<Traced>>(&columns)? {
                archive.add(unpack(column)?);
            }
        }
        Ok(archive)
    }
}

/// Returns the bytes that data format 7 has for an archive, so that a test can read them.
#[cfg(test)]
pub(super) fn as_in_format_7(archive: &Archive) -> Vec<u8> {
    let packed: Vec<Packed> = archive.columns.iter().map(|column| pack(column).0).collect();
    zstd::bulk::compress(&postcard::to_stdvec(&packed).unwrap(), LEVEL).unwrap()
}
