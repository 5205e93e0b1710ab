//! Encodes the traces that are stored beside a block of the log.
//!
//! The proposer writes each trace as JSON once, and compresses those of a block together. The Raft log and the state of
//! every member hold those same bytes.

use bytes::Bytes;
use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::log::TracedCall;
use inquisitor_journal::recording::SessionUse;
use inquisitor_journal::{Answer, InboxEnd, KeptState, StepResult};
use inquisitor_values::{Digest, Timestamp, impl_json};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::command::facts::{checked_json, number, outcome};
use crate::command::parts::{RawDigest, digest};
use crate::error::{ConductorError, Result};
use crate::storage::compression::{compress, decompress};
use crate::storage::encoding::{decode, encode};

/// The first byte of [`Traces::rounds`] since data format 13. Before, it began like any compressed row.
const HAS_CALLS: u8 = 0;

/// The traces of one block.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Traces {
    /// When the last of the rounds ended.
    pub(crate) ended: Timestamp,
    /// A compressed list of [`StoredCall`], in the order of the steps.
    pub(crate) rounds: Bytes,
}

/// A [`TracedCall`] in its stored form.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct StoredCall {
    pub(crate) round: StoredRound,
    pub(crate) is_final: bool,
    pub(crate) in_block: Option<usize>,
    pub(crate) inbox_end: Option<InboxEnd>,
}

/// The part of a call that data format 12 had. The fields beside the record let members apply the round without decoding its record.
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

/// The JSON of a trace. The ledger commits to these bytes, and a bundle shows them.
#[derive(Serialize, Deserialize)]
struct ShownCall {
    /// With `in_block`, its result names the block by its digest, as if that were a blob.
    #[serde(flatten)]
    answer: Answer,
    /// As in [`TracedCall`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    in_block: Option<usize>,
}

impl_json!(ShownCall);

impl Traces {
    /// Encodes the calls whose readings are in `block`.
    pub(crate) fn encode(mut calls: Vec<TracedCall>, block: Option<&Chunk>) -> Result<Self> {
        calls.sort_by_key(|one| one.step);
        let has_each_step_once = calls.is_sorted_by(|one, next| one.step < next.step);
        if !has_each_step_once || !calls.iter().map(|one| one.round == 0).all_equal() {
            let problem = "a block has at most one call of each step, and only first rounds or none";
            return Err(ConductorError::Command(problem.to_owned()));
        }
        let inline = block.and_then(|block| block.inline().ok()).map(Digest::of);
        let calls = calls
            .into_iter()
            .map(|call| StoredCall::of(call, inline.as_ref()))
            .collect::<Result<Vec<_>>>()?;
        let ended = calls.iter().map(|call| call.round.ended).max().unwrap_or_default();
        Ok(Self { ended, rounds: [&[HAS_CALLS], compress(&encode(&calls)?)?.as_slice()].concat().into() })
    }
}

impl StoredCall {
    /// `block` is the digest of the block, if that is inline.
    fn of(call: TracedCall, block: Option<&Digest>) -> Result<Self> {
        let blobs = call.answer.blobs().map(|blob| digest(blob)).collect::<Result<_>>()?;
        let TracedCall { step, round, token, executor, is_final, mut answer, in_block } = call;
        let private_state = KeptState::take_private(&mut answer.trace.state);
        let inbox_end = answer.trace.inbox_end.take();
        let readings =
            if answer.result.is_completed() { Some(answer.result.readings() as u64) } else { None };
        // A first round is stored by itself, and a blob may be on another member when the trace is read.
        let in_block = in_block.filter(|_| round > 0 && block.is_some());
        if let Some(block) = in_block.and(block) {
            answer.result =
                StepResult::Blob { digest: block.clone(), readings: answer.result.readings(), memory: 0 };
        }
        let shown = ShownCall { answer, in_block };
        let json = checked_json(&shown, &shown.answer.result, &shown.answer.trace.files)?;
        let answer = shown.answer;
        let round = StoredRound {
            step: number("step", step)?,
            round,
            attempt: token.attempt,
            term: token.term,
            executor,
            outcome: outcome(&answer.result).to_owned(),
            readings,
            session: SessionRole::of(answer.trace.session()),
            blobs,
            ended: answer.trace.ended,
            record: RecordBytes { json, private_state },
        };
        Ok(Self { round, is_final, in_block, inbox_end })
    }

    /// Decodes [`Traces::rounds`].
    pub(crate) fn decode_all(stored: &[u8]) -> Result<Vec<Self>> {
        if let Some((&HAS_CALLS, calls)) = stored.split_first() {
            return decode("the traces of a block", &decompress(calls)?);
        }
        let rounds: Vec<StoredRound> = decode("a block", &decompress(stored)?)?;
        Ok(rounds
            .into_iter()
            .map(|round| Self { round, is_final: true, in_block: None, inbox_end: None })
            .collect())
    }
}
