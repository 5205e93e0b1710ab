//! Encodes the records of the rounds of a block.
//!
//! The proposer writes each record as JSON once, and compresses the rounds of a block together. The log and the state of
//! every member hold those same bytes.

use bytes::Bytes;
use inquisitor_journal::FinishedRound;
use inquisitor_journal::recording::SessionUse;
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use crate::command::facts::{blob_digests, number, outcome, record_json};
use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result};
use crate::storage::compression::{compress, decompress};
use crate::storage::encoding::{decode, encode};

/// A block as the log stores it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Block {
    /// When the last of the rounds ended.
    pub(crate) ended: Timestamp,
    /// A compressed list of [`StoredRound`], in the order of the steps.
    pub(crate) rounds: Bytes,
}

/// A round as its block stores it. The fields beside the record let members apply the round without decoding its record.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct StoredRound {
    pub(crate) step: u32,
    pub(crate) round: u32,
    pub(crate) attempt: u32,
    /// The term of the step's lease.
    pub(crate) term: u64,
    pub(crate) executor: String,
    /// `completed`, `skipped`, or the name of the failure.
    pub(crate) outcome: String,
    /// The number of readings, or `None` if the round did not complete.
    pub(crate) readings: Option<u64>,
    pub(crate) session: SessionRole,
    /// All blobs that the record names.
    pub(crate) blobs: Vec<RawDigest>,
    pub(crate) ended: Timestamp,
    pub(crate) record: RecordBytes,
}

/// The part that a round has in its instrument's session, as far as it matters for a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum SessionRole {
    /// The round needs no other round, and no other round needs it.
    Alone,
    Opens,
    Continues,
}

impl SessionRole {
    pub(crate) fn of(session: Option<SessionUse>) -> Self {
        match session {
            None | Some(SessionUse::Once) => Self::Alone,
            Some(SessionUse::Opens) => Self::Opens,
            Some(SessionUse::Continues(_)) => Self::Continues,
        }
    }
}

/// A record in its stored form.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct RecordBytes {
    /// The JSON that the ledger commits to, and that a bundle shows.
    pub(crate) json: Bytes,
    /// The instrument's state, if it was left out of the JSON.
    pub(crate) private_state: Option<Vec<u8>>,
}

impl Block {
    pub(crate) fn encode(mut rounds: Vec<FinishedRound>) -> Result<Self> {
        rounds.sort_by_key(|one| one.step);
        let has_each_step_once = rounds.is_sorted_by(|one, next| one.step < next.step);
        if rounds.is_empty() || !has_each_step_once || rounds.iter().any(|one| one.round == 0) {
            let problem = "a block has a round, at most one of each step, and no first round";
            return Err(ConductorError::Command(problem.to_owned()));
        }
        let rounds = rounds.into_iter().map(StoredRound::of).collect::<Result<Vec<_>>>()?;
        let ended = rounds.iter().map(|round| round.ended).max().unwrap_or_default();
        Ok(Self { ended, rounds: compress(&encode(&rounds)?)?.into() })
    }
}

impl StoredRound {
    fn of(finished: FinishedRound) -> Result<Self> {
        let FinishedRound { step, round, token, executor, mut record } = finished;
        let private_state = record.take_private_state();
        let readings =
            if record.result.is_completed() { Some(record.result.readings() as u64) } else { None };
        Ok(Self {
            step: number("step", step)?,
            round,
            attempt: token.attempt,
            term: token.term,
            executor,
            outcome: outcome(&record.result).to_owned(),
            readings,
            session: SessionRole::of(record.session()),
            blobs: blob_digests(&record)?,
            ended: record.ended,
            record: RecordBytes { json: record_json(&record)?, private_state },
        })
    }

    /// Decodes [`Block::rounds`].
    pub(crate) fn decode_all(rounds: &[u8]) -> Result<Vec<Self>> {
        decode("a block", &decompress(rounds)?)
    }
}
