//! The stored form of a block: postcard, compressed with Zstandard.
//!
//! The descriptions of the rounds come first, then the single readings, then the columns. The rounds of a block are much
//! alike, so each part compresses well. Decoding gives back exactly what was encoded.

use std::cell::RefCell;
use std::collections::BTreeMap;

use inquisitor_codec::decompress;
use inquisitor_codec::packed::{pack_times, pack_values, unpack_series};
use inquisitor_model::reading::{Observation, Observed, Reading, Series, Value};
use inquisitor_values::{InstrumentId, Timestamp};
use serde::{Deserialize, Serialize};
use zstd::bulk::Compressor;

use crate::block::{Block, Delivery, Origin, Round};

/// No block is larger when it is decompressed. The limit keeps damaged bytes from exhausting the memory.
const MAX_BYTES: usize = 2 << 30;

/// Why a block cannot be encoded or decoded.
#[derive(Debug, thiserror::Error)]
pub enum BlockError {
    /// The compressed bytes are malformed.
    #[error("a block's compression: {0}")]
    Compression(#[from] std::io::Error),
    /// The structure is malformed.
    #[error("a block's structure: {0}")]
    Structure(#[from] postcard::Error),
    /// The losses of a round are malformed.
    #[error("a block's losses: {0}")]
    Losses(#[from] serde_json::Error),
}

#[derive(Default, Serialize, Deserialize)]
struct StoredBlock {
    rounds: Vec<StoredRound>,
    readings: Vec<StoredReading>,
    columns: Vec<StoredColumn>,
}

#[derive(Serialize, Deserialize)]
struct StoredRound {
    instrument: InstrumentId,
    step: String,
    number: u32,
    origin: Origin,
    started: Timestamp,
    /// The next three times are nanoseconds after `started`, which takes less room.
    ended: i64,
    previous_due: i64,
    date: i64,
    delivery: Option<Delivery>,
    is_backlog: bool,
    failure: Option<String>,
    has_rejected_rows: bool,
    is_cut_off: bool,
    /// JSON, because the causes of losses gain fields. Empty if there is no loss.
    losses: Vec<u8>,
    /// How many of the block's single readings belong to this round.
    readings: usize,
    /// How many of the block's columns belong to this round.
    columns: usize,
}

/// What the readings of one series have in common.
#[derive(Serialize, Deserialize)]
struct Description {
    quantity: String,
    unit: String,
    confidence: f64,
    attributes: BTreeMap<String, Value>,
}

#[derive(Serialize, Deserialize)]
struct StoredReading {
    description: Description,
    date: Option<Timestamp>,
    value: Value,
    uncertainty: Option<f64>,
}

#[derive(Serialize, Deserialize)]
struct StoredColumn {
    description: Description,
    /// The [packed](inquisitor_codec::packed) dates and values.
    packed: [Vec<u8>; 2],
    uncertainties: Vec<f64>,
}

impl Block {
    /// Returns the stored form.
    ///
    /// # Errors
    /// If the memory for compressing is lacking.
    pub fn encode(self) -> Result<Vec<u8>, BlockError> {
        thread_local! {
            /// Creating a compressor takes longer than compressing a small block.
            static COMPRESSOR: RefCell<Compressor<'static>> = RefCell::default();
        }
        let mut stored = StoredBlock::default();
        for round in self.rounds {
            stored.add(round)?;
        }
        let bytes = postcard::to_stdvec(&stored)?;
        Ok(COMPRESSOR.with_borrow_mut(|compressor| compressor.compress(&bytes))?)
    }

    /// Reads the result of [`Self::encode`].
    ///
    /// # Errors
    /// If the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, BlockError> {
        let stored: StoredBlock = postcard::from_bytes(&decompress(bytes, MAX_BYTES)?)?;
        let mut readings = stored.readings.into_iter().map(Reading::from);
        let mut columns = stored.columns.into_iter().map(Series::from);
        let mut rounds = Vec::new();
        for round in stored.rounds {
            let observation = Observation {
                readings: readings.by_ref().take(round.readings).collect(),
                series: columns.by_ref().take(round.columns).collect(),
            };
            rounds.push(round.with(observation)?);
        }
        Ok(Self { rounds })
    }
}

impl StoredBlock {
    fn add(&mut self, round: Round) -> Result<(), BlockError> {
        let Observed { instrument, step, time, observation } = round.observed;
        let offset = |time: Timestamp| time.as_nanos().wrapping_sub(round.started.as_nanos());
        self.rounds.push(StoredRound {
            instrument,
            step,
            number: round.number,
            origin: round.origin,
            started: round.started,
            ended: offset(round.ended),
            previous_due: offset(round.previous_due),
            date: offset(time),
            delivery: round.delivery,
            is_backlog: round.is_backlog,
            failure: round.failure,
            has_rejected_rows: round.has_rejected_rows,
            is_cut_off: round.is_cut_off,
            losses: if round.losses.is_empty() { Vec::new() } else { serde_json::to_vec(&round.losses)? },
            readings: observation.readings.len(),
            columns: observation.series.len(),
        });
        self.readings.extend(observation.readings.into_iter().map(StoredReading::from));
        self.columns.extend(observation.series.into_iter().map(StoredColumn::from));
        Ok(())
    }
}

impl StoredRound {
    fn with(self, observation: Observation) -> Result<Round, BlockError> {
        let at = |offset: i64| Timestamp::from_nanos(self.started.as_nanos().wrapping_add(offset));
        Ok(Round {
            observed: Observed {
                instrument: self.instrument,
                step: self.step,
                time: at(self.date),
                observation,
            },
            number: self.number,
            origin: self.origin,
            started: self.started,
            ended: at(self.ended),
            previous_due: at(self.previous_due),
            delivery: self.delivery,
            is_backlog: self.is_backlog,
            failure: self.failure,
            has_rejected_rows: self.has_rejected_rows,
            is_cut_off: self.is_cut_off,
            losses: if self.losses.is_empty() { Vec::new() } else { serde_json::from_slice(&self.losses)? },
        })
    }
}

impl From<Reading> for StoredReading {
    fn from(reading: Reading) -> Self {
        let Reading { quantity, value, unit, uncertainty, confidence, time, attributes } = reading;
        Self {
            description: Description { quantity, unit, confidence, attributes },
            date: time,
            value,
            uncertainty,
        }
    }
}

impl From<StoredReading> for Reading {
    fn from(stored: StoredReading) -> Self {
        let StoredReading { description, date, value, uncertainty } = stored;
        let Description { quantity, unit, confidence, attributes } = description;
        Self { quantity, value, unit, uncertainty, confidence, time: date, attributes }
    }
}

impl From<Series> for StoredColumn {
    fn from(series: Series) -> Self {
        let Series { quantity, unit, times, values, uncertainties, confidence, attributes } = series;
        Self {
            description: Description { quantity, unit, confidence, attributes },
            packed: [pack_times(&times), pack_values(&values)],
            uncertainties,
        }
    }
}

impl From<StoredColumn> for Series {
    fn from(stored: StoredColumn) -> Self {
        let StoredColumn { description, packed, uncertainties } = stored;
        let Description { quantity, unit, confidence, attributes } = description;
        let mut series = Self {
            quantity,
            unit,
            times: Vec::new(),
            values: Vec::new(),
            uncertainties,
            confidence,
            attributes,
        };
        unpack_series(std::slice::from_mut(&mut series), &[packed]);
        series
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::Cause;
    use inquisitor_model::loss::{Loss, Part};
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::testing::{at, delivery};

    fn round() -> impl Strategy<Value = Round> {
        let rows = prop::collection::vec((0..1_000_000_i64, -1e9..1e9), 0..20);
        (rows, any::<[i64; 3]>(), prop::option::of(".*")).prop_map(
            |(rows, [started, ended, due], failure)| {
                let mut round = delivery(Origin::Pushed, 7, &rows);
                round.started = Timestamp::from_nanos(started);
                round.ended = Timestamp::from_nanos(ended);
                round.previous_due = Timestamp::from_nanos(due);
                if let Some(message) = &failure {
                    round.losses.push(Loss::new(Part::Round, at(1), at(2), Cause::Damaged));
                    round.observed.observation.readings.push(Reading {
                        quantity: "status".to_owned(),
                        value: Value::Text(message.clone()),
                        unit: "1".to_owned(),
                        uncertainty: None,
                        confidence: 0.5,
                        time: None,
                        attributes: [("code".to_owned(), Value::Integer(started))].into(),
                    });
                }
                Round { failure, ..round }
            },
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_block_is_read_as_it_was_written(rounds in prop::collection::vec(round(), 0..5)) {
            let block = Block { rounds };
            prop_assert_eq!(Block::decode(&block.clone().encode().unwrap()).unwrap(), block);
        }

        #[test]
        fn a_block_that_is_cut_is_refused(round in round(), cut in 1..20_usize) {
            let bytes = Block { rounds: vec![round] }.encode().unwrap();
            prop_assert!(Block::decode(&bytes[..bytes.len() - cut]).is_err());
        }
    }
}
