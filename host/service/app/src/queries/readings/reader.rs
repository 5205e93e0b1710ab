//! Reads the readings of an inquiry in order, and marks each reading with whether the finding uses it.

use std::collections::VecDeque;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_api_types::readings::{ReadingItem, ReadingUse, ValueType};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_codec::decode_readings;
use inquisitor_engine::{RecordedRounds, readings_in};
use inquisitor_journal::{AttemptStore as _, StepResult};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::reading::{Observation, Value};
use inquisitor_resources::shares::Share;
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp};

use super::exclusions::Exclusions;
use crate::state::{App, off_thread};

/// A filter that selects readings.
pub(super) struct Selection {
    pub(super) step: Option<String>,
    pub(super) instrument: Option<String>,
    pub(super) quantity: Option<String>,
    pub(super) since: Option<Timestamp>,
}

impl Selection {
    /// Returns whether a reading passes the filters on quantity and time. [`Parts`] has already filtered by
    /// step and instrument.
    pub(super) fn takes(&self, item: &ReadingItem) -> bool {
        self.quantity.as_ref().is_none_or(|asked| *asked == item.quantity)
            && self.since.is_none_or(|since| since <= item.time.0)
    }
}

/// The readings of one round of a step.
#[derive(Clone)]
pub(super) struct Part {
    pub(super) round: u32,
    step: Arc<str>,
    instrument: Arc<str>,
    counts: bool,
    started: Timestamp,
    pub(super) ended: Timestamp,
    pub(super) content: Content,
}

#[derive(Clone)]
pub(super) enum Content {
    Here(Observation),
    /// A blob, and the number of readings in it.
    Blob(Digest, usize),
}

/// A step whose readings may match the selection.
struct Observed {
    position: usize,
    step: Arc<str>,
    instrument: Arc<str>,
    counts: bool,
    rounds: RecordedRounds,
}

/// Yields, in order, each [`Part`] whose readings may match the selection. Each part is read on demand.
pub(super) struct Parts {
    steps: VecDeque<Observed>,
}

impl Parts {
    /// Creates a sequence of parts that begins at the step with the position `from`.
    pub(super) fn new(inquiry: &InquiryId, plan: &Plan, selection: &Selection, from: usize) -> Self {
        let is_other = |asked: &Option<String>, own: &str| asked.as_deref().is_some_and(|asked| asked != own);
        let steps = plan.steps.iter().enumerate().skip(from).filter_map(|(position, step)| {
            let Action::Observe { instrument, counts, .. } = &step.action else { return None };
            let is_wanted =
                !is_other(&selection.step, &step.name) && !is_other(&selection.instrument, instrument);
            is_wanted.then(|| Observed {
                position,
                step: step.name.as_str().into(),
                instrument: instrument.as_str().into(),
                counts: *counts,
                rounds: RecordedRounds::new(inquiry, position, 0),
            })
        });
        Self { steps: steps.collect() }
    }

    /// The position of the next step, and all its parts.
    pub(super) async fn next_step(&mut self, app: &App) -> Result<Option<(usize, Vec<Part>)>> {
        let Some(mut step) = self.steps.pop_front() else { return Ok(None) };
        let mut parts = Vec::new();
        while let Some(part) = step.next_part(app).await? {
            parts.push(part);
        }
        Ok(Some((step.position, parts)))
    }
}

impl Observed {
    /// Returns the step's next round that has readings.
    async fn next_part(&mut self, app: &App) -> Result<Option<Part>> {
        while let Some((round, record)) = self.rounds.next(app.conductor.as_ref()).await? {
            let content = match record.result {
                _ if !record.salvaged.is_empty() => {
                    let readings = readings_in(app.conductor.as_ref(), &self.step, &record).await?;
                    Content::Here(readings.unwrap_or_default())
                }
                StepResult::Inline(observation) => Content::Here(observation),
                StepResult::Blob { digest, readings, .. } => Content::Blob(digest, readings),
                StepResult::Failed(_) | StepResult::Skipped { .. } => continue,
            };
            return Ok(Some(Part {
                round,
                step: self.step.clone(),
                instrument: self.instrument.clone(),
                counts: self.counts,
                started: record.started,
                ended: record.ended,
                content,
            }));
        }
        Ok(None)
    }
}

/// Reads the readings of one part, in order.
pub(super) struct Reader {
    part: Part,
    observation: Observation,
    index: usize,
    /// The index of the series that holds the next reading. `row` is the row in that series. Both apply only
    /// after all single readings have been returned.
    series: usize,
    row: usize,
    /// The memory that is reserved for readings that come from a blob.
    _memory: Option<Share>,
}

/// The number of readings that are processed before yielding to other tasks on the thread.
const AT_ONCE: usize = 1000;
/// The maximum number of readings that any release has stored as JSON.
const MAX_JSON_READINGS: usize = 1_000_000;
/// The number of parsed readings that fit in one MiB.
const IN_A_MIB: usize = 4000;
/// The number of readings that fit in one MiB if they are stored in columns. This includes the memory for the
/// blob that they are read from.
const COLUMNS_IN_A_MIB: usize = 20_000;

impl Reader {
    /// Loads the readings of a part. `tenant` is the key's tenant, or `None` for a key without a tenant.
    pub(super) async fn open(app: &App, mut part: Part, tenant: Option<&TenantName>) -> Result<Self> {
        let mut memory = None;
        let observation = match std::mem::replace(&mut part.content, Content::Here(Observation::default())) {
            Content::Here(observation) => observation,
            Content::Blob(digest, readings) => {
                let in_json = readings.min(MAX_JSON_READINGS);
                let mib = 1 + in_json / IN_A_MIB + (readings - in_json) / COLUMNS_IN_A_MIB;
                memory = Some(app.budgets.reading.wait(tenant.map(TenantName::as_str), mib).await);
                let bytes = app.conductor.blob(&digest).await?;
                let parsed = off_thread(move || decode_readings(&bytes)).await?;
                parsed.map_err(|message| AppError::internal(&std::io::Error::other(message)))?
            }
        };
        Ok(Self { part, observation, index: 0, series: 0, row: 0, _memory: memory })
    }

    /// Returns the quantities of the part's numeric readings.
    pub(super) fn quantities(&self) -> impl Iterator<Item = &String> {
        let Observation { readings, series } = &self.observation;
        readings
            .iter()
            .filter(|one| one.value.as_f64().is_some())
            .map(|one| &one.quantity)
            .chain(series.iter().map(|one| &one.quantity))
    }

    /// Returns the next reading. After every [`AT_ONCE`] readings, this first yields to the other tasks on
    /// the thread.
    pub(super) async fn next_in_turn(&mut self, exclusions: &Exclusions) -> Option<ReadingItem> {
        if self.index.is_multiple_of(AT_ONCE) {
            tokio::task::yield_now().await;
        }
        self.next(exclusions)
    }

    pub(super) fn next(&mut self, exclusions: &Exclusions) -> Option<ReadingItem> {
        let index = self.index;
        let (quantity, value, unit, uncertainty, confidence, time, attributes) = if let Some(one) =
            self.observation.readings.get(index)
        {
            let time = one.time.unwrap_or(self.part.started);
            (
                &one.quantity,
                json(&one.value),
                &one.unit,
                one.uncertainty,
                one.confidence,
                time,
                &one.attributes,
            )
        } else {
            let series = loop {
                let series = self.observation.series.get(self.series)?;
                if self.row < series.values.len() {
                    break series;
                }
                self.series += 1;
                self.row = 0;
            };
            let uncertainty = match series.uncertainties.as_slice() {
                [all] => Some(*all),
                each => each.get(self.row).copied(),
            };
            let time = series.times.get(self.row).copied().unwrap_or(self.part.started);
            let value = (serde_json::Value::from(*series.values.get(self.row)?), ValueType::Number);
            self.row += 1;
            (&series.quantity, value, &series.unit, uncertainty, series.confidence, time, &series.attributes)
        };
        self.index += 1;
        let mut item = ReadingItem {
            step: self.part.step.to_string(),
            instrument: self.part.instrument.to_string(),
            round: self.part.round,
            index,
            quantity: quantity.clone(),
            value: value.0,
            value_type: value.1,
            unit: unit.clone(),
            uncertainty,
            confidence,
            time: Rfc3339(time),
            attributes: attributes.iter().map(|(name, value)| (name.clone(), json(value).0)).collect(),
            used: ReadingUse::NotCounted,
            exclusion: None,
        };
        if self.part.counts {
            exclusions.mark(&mut item, self.part.ended);
        }
        Some(item)
    }
}

/// A value as clients see it.
pub fn json(value: &Value) -> (serde_json::Value, ValueType) {
    match value {
        Value::Number(number) => ((*number).into(), ValueType::Number),
        Value::Integer(integer) => ((*integer).into(), ValueType::Integer),
        Value::Text(text) => (text.clone().into(), ValueType::Text),
        Value::Boolean(truth) => ((*truth).into(), ValueType::Boolean),
        Value::Bytes(bytes) => (hex::encode(bytes).into(), ValueType::Bytes),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::collections::BTreeMap;

    use inquisitor_model::reading::{Reading, Series};

    use super::*;

    fn reading(quantity: &str, value: Value, time: Option<Timestamp>) -> Reading {
        let quantity = quantity.to_owned();
        let unit = "1".to_owned();
        Reading {
            quantity,
            value,
            unit,
            uncertainty: None,
            confidence: 1.0,
            time,
            attributes: BTreeMap::new(),
        }
    }

    pub(crate) fn reader(observation: Observation) -> Reader {
        let part = Part {
            round: 0,
            step: "measure".into(),
            instrument: "probe".into(),
            counts: true,
            started: Timestamp::from_nanos(10),
            ended: Timestamp::from_nanos(20),
            content: Content::Here(Observation::default()),
        };
        Reader { part, observation, index: 0, series: 0, row: 0, _memory: None }
    }

    pub(crate) fn observation() -> Observation {
        let series = |values: &[f64], times: &[Timestamp]| Series {
            quantity: "t".into(),
            unit: "Cel".into(),
            times: times.to_vec(),
            values: values.to_vec(),
            uncertainties: vec![0.5],
            confidence: 0.9,
            attributes: BTreeMap::new(),
        };
        Observation {
            readings: vec![
                reading("tag", Value::Text("=1+1,\"x\"".into()), None),
                reading("n", Value::Integer(3), Some(Timestamp::from_nanos(5))),
            ],
            series: vec![
                series(&[], &[]),
                series(&[1.5, -2.0], &[7, 8].map(Timestamp::from_nanos)),
                series(&[4.0], &[]),
            ],
        }
    }

    pub(crate) fn exclusions() -> Exclusions {
        Exclusions::with_one("measure", 3, Timestamp::from_nanos(8))
    }

    #[test]
    fn readings_come_in_the_order_in_which_findings_count_them() {
        let mut reader = reader(observation());
        let items: Vec<ReadingItem> = std::iter::from_fn(|| reader.next(&exclusions())).collect();
        let told: Vec<(usize, String, ReadingUse)> =
            items.iter().map(|item| (item.index, item.value.to_string(), item.used)).collect();
        assert_eq!(
            told,
            [
                (0, r#""=1+1,\"x\"""#.to_owned(), ReadingUse::Used),
                (1, "3".to_owned(), ReadingUse::Used),
                (2, "1.5".to_owned(), ReadingUse::Used),
                (3, "-2.0".to_owned(), ReadingUse::Excluded),
                (4, "4.0".to_owned(), ReadingUse::Used),
            ]
        );
        assert_eq!(items[4].time, Rfc3339(Timestamp::from_nanos(10)));
        assert_eq!(items[3].uncertainty, Some(0.5));
    }
}
