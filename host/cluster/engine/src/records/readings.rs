//! Gives the readings of a round, which may come from several of its attempts.

use std::collections::BTreeSet;

use inquisitor_codec::decode_readings;
use inquisitor_codec::{Encoding, encode_readings, is_surely_inline};
use inquisitor_journal::{Journal, Salvaged, StepRecord, StepResult};
use inquisitor_model::reading::{Observation, Reading};
use inquisitor_values::Timestamp;

use crate::error::EngineError;

/// Loads the readings of a record of the step with this name. Returns `None` if the round has no observation.
///
/// # Errors
/// If readings are in a blob that is missing or damaged.
pub async fn readings_in(
    journal: &dyn Journal,
    step: &str,
    record: &StepRecord,
) -> Result<Option<Observation>, EngineError> {
    readings_of(journal, step, &record.salvaged, &record.result).await
}

/// Like [`readings_in`], for the parts of a record or of an answer.
pub(crate) async fn readings_of(
    journal: &dyn Journal,
    step: &str,
    failed: &[Salvaged],
    result: &StepResult,
) -> Result<Option<Observation>, EngineError> {
    let mut salvaged = Vec::new();
    for attempt in failed {
        salvaged.push((attempt.started, load(journal, step, &attempt.readings).await?.unwrap_or_default()));
    }
    Ok(join_attempts(salvaged, load(journal, step, result).await?))
}

async fn load(
    journal: &dyn Journal,
    step: &str,
    result: &StepResult,
) -> Result<Option<Observation>, EngineError> {
    match result {
        StepResult::Failed(_) | StepResult::Skipped { .. } => Ok(None),
        StepResult::Inline(observation) => Ok(Some(observation.clone())),
        StepResult::Blob { digest, .. } => {
            let bytes = journal.blob(digest).await?;
            decode_readings(&bytes).map(Some).map_err(|error| EngineError::Corrupt {
                digest: digest.to_string(),
                step: step.to_owned(),
                message: error.to_string(),
            })
        }
    }
}

/// Joins the readings of a round's failed attempts, each with its start, and those of its result.
///
/// A salvaged reading without a time gets that of its attempt. Otherwise it would be averaged with the retry's reading, as a
/// repeated measurement. A dated reading that a later attempt has fetched again counts once.
pub fn join_attempts(
    salvaged: Vec<(Timestamp, Observation)>,
    last: Option<Observation>,
) -> Option<Observation> {
    if salvaged.is_empty() {
        return last;
    }
    let mut all = last.unwrap_or_default();
    for (started, mut earlier) in salvaged.into_iter().rev() {
        let later = BTreeSet::from_iter(all.readings.iter().filter_map(identity));
        earlier
            .readings
            .retain(|reading| identity(reading).is_none_or(|identity| !later.contains(&identity)));
        earlier.series.retain(|series| series.times.is_empty() || !all.series.contains(series));
        for reading in &mut earlier.readings {
            reading.time.get_or_insert(started);
        }
        for series in &mut earlier.series {
            series.times.resize(series.values.len(), started);
        }
        earlier.readings.append(&mut all.readings);
        earlier.series.append(&mut all.series);
        all = earlier;
    }
    Some(all)
}

/// Returns bytes that are equal for equal readings, if the reading has a time of its own.
fn identity(reading: &Reading) -> Option<Vec<u8>> {
    reading.time?;
    serde_json::to_vec(reading).ok()
}

/// Returns the result of a call that has given these readings. Many readings become a blob.
pub(crate) async fn stored_result(
    journal: &dyn Journal,
    observation: Observation,
) -> Result<StepResult, EngineError> {
    if is_surely_inline(&observation) {
        return Ok(StepResult::Inline(observation));
    }
    let readings = observation.len();
    let memory = observation.memory();
    let encoded = encode_readings(&observation, Encoding::of(readings));
    let bytes = encoded
        .ok_or_else(|| EngineError::Defect { message: "the readings of a round are too large".to_owned() })?;
    Ok(StepResult::Blob { digest: journal.put_blob(bytes).await?, readings, memory })
}

#[cfg(test)]
mod tests {
    use inquisitor_model::reading::Value;

    use super::*;

    fn volts(readings: &[(f64, Option<i64>)]) -> Observation {
        let reading = |&(value, seconds): &(f64, Option<i64>)| Reading {
            quantity: "voltage".to_owned(),
            value: Value::Number(value),
            unit: "V".to_owned(),
            uncertainty: None,
            confidence: 1.0,
            time: seconds.map(Timestamp::from_secs),
            attributes: Default::default(),
        };
        Observation { readings: readings.iter().map(reading).collect(), series: Vec::new() }
    }

    #[test]
    fn each_attempt_dates_its_readings_and_a_dated_one_counts_once() {
        let salvaged = vec![
            (Timestamp::from_secs(10), volts(&[(4.0, Some(1)), (9.2, None)])),
            (Timestamp::from_secs(11), volts(&[(4.0, Some(1)), (5.0, None)])),
        ];
        assert_eq!(
            join_attempts(salvaged, Some(volts(&[(5.0, None)]))),
            Some(volts(&[(9.2, Some(10)), (4.0, Some(1)), (5.0, Some(11)), (5.0, None)]))
        );
        assert_eq!(join_attempts(Vec::new(), None), None);
    }
}
