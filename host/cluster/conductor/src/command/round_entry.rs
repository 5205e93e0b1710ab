//! Builds the gathered entry of a round in a block.
//!
//! The entry has the fields of any other `step-recorded` entry. Its three digests would take more room than the compressed
//! round, so it is stored nowhere. It is built again whenever a proof needs it, and so its bytes must never change.

use inquisitor_ledger::Entry;
use inquisitor_values::{Digest, InquiryId};
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;

use crate::command::entry::entry;
use crate::command::traces::StoredCall;
use crate::error::{ConductorError, Result};

/// The parts of a record's JSON that have digests of their own.
#[derive(Deserialize)]
struct Parts<'a> {
    #[serde(borrow)]
    result: ResultPart<'a>,
    transcript: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct ResultPart<'a> {
    #[serde(borrow)]
    inline: Option<&'a RawValue>,
    blob: Option<BlobPart>,
}

#[derive(Deserialize)]
struct BlobPart {
    digest: Digest,
}

/// Returns the canonical bytes of the entries for the calls of a block. The first of them has the number `first`.
pub(crate) fn round_entries(inquiry: &InquiryId, first: u64, calls: &[StoredCall]) -> Result<Vec<Vec<u8>>> {
    (first..).zip(calls).map(|(number, call)| Ok(round_entry(inquiry, number, call)?.to_bytes()?)).collect()
}

pub(crate) fn round_entry(inquiry: &InquiryId, number: u64, call: &StoredCall) -> Result<Entry> {
    let round = &call.round;
    let json = &round.record.json;
    let parts: Parts<'_> =
        serde_json::from_slice(json).map_err(|error| ConductorError::damaged("a record", error))?;
    let readings = match parts.result.inline {
        Some(readings) => Some(Digest::of(readings.get())),
        None => parts.result.blob.map(|blob| blob.digest),
    };
    let body = json!({
        "step": round.step,
        "round": round.round,
        "attempt": round.attempt,
        "term": round.term,
        "final": call.is_final,
        "outcome": round.outcome,
        "record": Digest::of(json),
        "readings": readings,
        "count": round.readings,
        "transcript": parts.transcript.map(attached_digest),
        "executor": round.executor,
    });
    Ok(entry("step-recorded", round.ended, Some(inquiry), number, body))
}

/// Returns the digest of an [attached](inquisitor_journal::Attached) value. In JSON, a string is the digest of its blob.
fn attached_digest(json: &RawValue) -> Digest {
    match json.get().strip_prefix('"') {
        Some(digest) => Digest::from_hex(digest.trim_end_matches('"')),
        None => Digest::of(json.get()),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Timestamp;

    use super::*;
    use crate::command::traces::{RecordBytes, SessionRole, StoredRound};

    #[test]
    fn the_entry_is_the_one_that_stored_ledgers_commit_to() {
        let json = r#"{"result":{"inline":{}},"transcript":"ab"}"#;
        let round = StoredRound {
            step: 1,
            round: 2,
            attempt: 3,
            term: 4,
            executor: "a".to_owned(),
            outcome: "completed".to_owned(),
            readings: Some(0),
            session: SessionRole::Alone,
            blobs: Vec::new(),
            ended: Timestamp::from_secs(5),
            record: RecordBytes { json: json.into(), private_state: Some(vec![1]) },
        };
        let readings = Digest::of("{}");
        let record = Digest::of(json);
        let expected = format!(
            concat!(
                r#"{{"body":{{"attempt":3,"count":0,"executor":"a","final":true,"outcome":"completed","#,
                r#""readings":"{}","record":"{}","round":2,"step":1,"term":4,"transcript":"ab"}},"#,
                r#""index":6,"inquiry":"q","kind":"step-recorded","time":"1970-01-01T00:00:05.000000000Z","v":1}}"#,
            ),
            readings, record,
        );
        let call = StoredCall { round, is_final: true, in_block: None, inbox_end: None };
        assert_eq!(round_entries(&"q".into(), 6, &[call]).unwrap(), [expected.into_bytes()]);
    }
}
