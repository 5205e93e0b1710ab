//! The stored form of a block: columns in postcard, compressed with Zstandard. Decoding gives back exactly what was encoded.
//!
//! What rounds or readings have in common is stored once, in a table. Everything else is a column of numbers. So the same
//! form suits the few rounds of one tick, and the hours of rounds that a site sends at once.

mod columns;
mod readings;
mod rounds;

use std::cell::RefCell;

use inquisitor_codec::decompress;
use zstd::bulk::Compressor;

use self::columns::Budget;
use self::rounds::StoredRounds;
use crate::block::Block;

/// No block takes more memory. The limit keeps damaged bytes from exhausting it.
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
    /// The columns do not fit each other.
    #[error("a block's columns differ in length")]
    Columns,
    /// The rounds would take more memory than is allowed.
    #[error("a block is too large when it is decoded")]
    TooLarge,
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
        let bytes = postcard::to_stdvec(&StoredRounds::of(self.rounds)?)?;
        Ok(COMPRESSOR.with_borrow_mut(|compressor| compressor.compress(&bytes))?)
    }

    /// Reads the result of [`Self::encode`].
    ///
    /// # Errors
    /// If the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> Result<Self, BlockError> {
        Self::unpack(&decompress(bytes, MAX_BYTES)?, MAX_BYTES)
    }

    /// Like [`Self::decode`], for bytes from another host.
    ///
    /// # Errors
    /// Also if decoding would take more than about `max_memory` bytes.
    pub fn decode_within(bytes: &[u8], max_memory: usize) -> Result<Self, BlockError> {
        /// One stored byte may become this many in the tables and columns, before any round is built.
        const GROWTH: usize = 32;
        Self::unpack(&decompress(bytes, max_memory / GROWTH)?, max_memory)
    }

    fn unpack(plain: &[u8], max_memory: usize) -> Result<Self, BlockError> {
        let stored: StoredRounds = postcard::from_bytes(plain)?;
        Ok(Self { rounds: stored.into_rounds(&mut Budget(max_memory))? })
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::Cause;
    use inquisitor_model::loss::{Loss, Part};
    use inquisitor_model::reading::{Reading, Value};
    use inquisitor_values::Timestamp;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::block::{Origin, Round, Trouble};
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
                    round.trouble = Some(Box::new(Trouble { failure: None, warning: Some(message.clone()) }));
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
                if let Some((second, value)) = rows.first() {
                    round.observed.observation.readings.push(Reading {
                        quantity: "level".to_owned(),
                        value: Value::Number(*value),
                        unit: "m".to_owned(),
                        uncertainty: if due % 2 == 0 { Some(value.abs()) } else { None },
                        confidence: 1.0,
                        time: if ended % 2 == 0 { Some(at(*second)) } else { None },
                        attributes: Default::default(),
                    });
                }
                Round { failure, ..round }
            },
        )
    }

    #[test]
    fn few_bytes_that_stand_for_very_many_readings_are_refused() {
        let mut round = delivery(Origin::Pushed, 7, &[(1, 1.0)]);
        round.observed.observation.series[0].quantity = "q".repeat(10_000);
        let bytes = Block { rounds: vec![round; 200] }.encode().unwrap();
        assert!(bytes.len() < 1000 && Block::decode_within(&bytes, 4 << 20).is_ok());
        assert!(matches!(Block::decode_within(&bytes, 1 << 20), Err(BlockError::TooLarge)));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_block_is_read_as_it_was_written(rounds in prop::collection::vec(round(), 0..5)) {
            let block = Block { rounds };
            prop_assert_eq!(Block::decode(&block.clone().encode().unwrap()).unwrap(), block);
        }

        #[test]
        fn no_changed_byte_causes_a_panic(round in round(), place: prop::sample::Index, byte: u8) {
            let mut plain = decompress(&Block { rounds: vec![round] }.encode().unwrap(), MAX_BYTES).unwrap();
            *place.get_mut(&mut plain) = byte;
            if let Ok(block) = Block::decode_within(&zstd::bulk::compress(&plain, 0).unwrap(), 1 << 20) {
                prop_assert!(block.readings() < 1000);
            }
        }

        #[test]
        fn a_block_that_is_cut_is_refused(round in round(), cut in 1..20_usize) {
            let bytes = Block { rounds: vec![round] }.encode().unwrap();
            prop_assert!(Block::decode(&bytes[..bytes.len() - cut]).is_err());
        }
    }
}
