//! Turns the report of a call into its answer. Small data stay in the answer, and large data go to blobs.

use inquisitor_attempts::{
    Answer, Attached, AttemptStore, Inquiry, KeptState, MAX_ATTACHED_BYTES, Salvaged, StepResult, Trace,
};
use inquisitor_codec::{Encoding, MAX_INLINE_READINGS_BYTES, encode_readings, is_surely_inline};
use inquisitor_model::reading::Observation;
use inquisitor_runtime::request::Report;
use inquisitor_values::text::bounded;
use inquisitor_values::{Failure, MAX_BLOB_BYTES, Timestamp};

use crate::attempt::AttemptError;
use crate::disk::{Disk, Work};
use crate::recording::Captured;

/// Where an instrument's state is stored, if it is small.
#[derive(Clone, Copy, Default)]
pub(crate) enum StatePlace {
    /// In the record, so that a bundle shows it.
    Record,
    /// Beside the record, in the block of a round after the first.
    Block,
    #[default]
    Blob,
}

/// Stores the blobs of a report and returns its answer. The call counts as failed if the tenant has no room left.
pub(crate) async fn answer(
    store: &dyn AttemptStore,
    disk: &Disk,
    inquiry: &Inquiry,
    report: Report,
    captured: Option<Captured>,
    state_place: StatePlace,
    (attempt, started): (u32, Timestamp),
) -> Result<Answer, AttemptError> {
    // The readings of a poll are encoded only as a part of their block.
    let readings = match report.readings() {
        Some(observation) if !is_surely_inline(observation) => {
            encode_readings(observation, Encoding::of(observation.len()))
        }
        _ => Some(Vec::new()),
    };
    let Report { result, salvaged, usage, logs, transcript, state, denials, .. } = report;
    // If the readings cannot be stored, nothing else is stored either. The log lines and the transcript are
    // useless without the readings.
    let not_kept = |failure| {
        let trace =
            Trace { usage, denials: denials.clone(), started, ended: Timestamp::now(), ..Trace::default() };
        Ok(Answer { result: StepResult::Failed(failure), salvaged: Vec::new(), trace })
    };
    let Some(readings) = readings else {
        let what = "bytes of stored readings".to_owned();
        let limit = MAX_BLOB_BYTES as u64;
        return not_kept(Failure::ResultLimit { what, limit, asked: limit + 1 });
    };
    let log_lines = encode("log lines", &logs)?;
    let transcribed = encode("transcript", &transcript)?;
    let bytes = readings.len() + log_lines.len() + transcribed.len() + state.as_ref().map_or(0, Vec::len);
    let bytes = bytes + captured.as_ref().map_or(0, Captured::bytes);
    let work = Work::of(inquiry);
    disk.wait_for_room(work).await;
    if let Err(no_room) = disk.admit(&inquiry.bounds.tenant, bytes as u64, work) {
        return not_kept(Failure::Unavailable { message: no_room.to_string(), retry_after: None });
    }
    let mut kept = Vec::new();
    let result = match result {
        Ok(observation) => keep_readings(store, inquiry, observation, readings).await?,
        Err(mut failure) => {
            if let Some(observation) = salvaged {
                let readings = keep_readings(store, inquiry, observation, readings).await?;
                kept.push(Salvaged { attempt, started, readings });
            }
            // Limit the length of each text, because it may contain a server's response of any size.
            for text in failure.texts() {
                *text = bounded(std::mem::take(text));
            }
            StepResult::Failed(failure)
        }
    };
    let trace = Trace {
        usage,
        logs: if logs.is_empty() { None } else { Some(attach(store, logs, log_lines).await?) },
        transcript: Some(attach(store, transcript, transcribed).await?),
        recording: match captured {
            None => None,
            Some(captured) => Some(captured.store(store).await?),
        },
        state: match state {
            None => None,
            Some(state) => Some(keep_state(store, state, state_place).await?),
        },
        denials,
        started,
        ended: Timestamp::now(),
        ..Trace::default()
    };
    Ok(Answer { result, salvaged: kept, trace })
}

/// `encoded` is the stored form of the observation. It is empty if the observation is surely small enough for its record.
async fn keep_readings(
    store: &dyn AttemptStore,
    inquiry: &Inquiry,
    observation: Observation,
    encoded: Vec<u8>,
) -> Result<StepResult, AttemptError> {
    let readings = observation.len();
    if Encoding::of(readings) == Encoding::Json && encoded.len() <= MAX_INLINE_READINGS_BYTES {
        return Ok(StepResult::Inline(observation));
    }
    let memory = observation.memory_under(&inquiry.plan);
    drop(observation);
    Ok(StepResult::Blob { digest: store.put_blob(encoded).await?, readings, memory })
}

async fn keep_state(
    store: &dyn AttemptStore,
    state: Vec<u8>,
    place: StatePlace,
) -> Result<KeptState, AttemptError> {
    let is_small = state.len() <= MAX_ATTACHED_BYTES;
    Ok(match place {
        StatePlace::Record if is_small => KeptState::Inline(state),
        StatePlace::Block if is_small => KeptState::Private(state),
        _ => KeptState::Blob(store.put_blob(state).await?),
    })
}

async fn attach<T>(store: &dyn AttemptStore, value: T, json: Vec<u8>) -> Result<Attached<T>, AttemptError> {
    if json.len() <= MAX_ATTACHED_BYTES {
        return Ok(Attached::Inline(value));
    }
    Ok(Attached::Blob(store.put_blob(json).await?))
}

fn encode<T: serde::Serialize>(what: &'static str, value: &T) -> Result<Vec<u8>, AttemptError> {
    serde_json::to_vec(value).map_err(|source| AttemptError::Encode { what, source })
}

#[cfg(test)]
mod tests {
    use inquisitor_codec::decode_readings;
    use inquisitor_testing::{MemoryJournal, plan};
    use inquisitor_values::InquiryId;

    use super::*;

    #[tokio::test]
    async fn many_readings_are_stored_in_a_blob() {
        let journal = MemoryJournal::default();
        journal.submit("it", "default", plan("", ""));
        let inquiry = journal.inquiry(&InquiryId::new("it")).await.unwrap().unwrap();
        let mut observation =
            decode_readings(br#"{"series":[{"quantity":"t","unit":"K","values":[],"confidence":1}]}"#)
                .unwrap();
        observation.series[0].values = vec![4.5; 2_000];
        let report = Report { result: Ok(observation.clone()), ..Report::failed(Failure::Cancelled) };

        let kept =
            answer(&journal, &Disk(None), &inquiry, report, None, StatePlace::Blob, (1, Timestamp::EPOCH))
                .await
                .unwrap()
                .result;
        let StepResult::Blob { digest, .. } = kept else { panic!("{kept:?}") };
        assert!(decode_readings(&journal.blob(&digest).await.unwrap()).unwrap() == observation);
    }
}
