//! Reads the latest readings of an inquiry, as many as a chart or a sparkline shows. Where the inquiry has too few,
//! they continue from before its edit.

use std::collections::BTreeSet;

use inquisitor_decision::revisions::Combined;
use inquisitor_journal::lineage::{Chunks, Link};
use inquisitor_journal::{Journal, JournalError, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::Observed;
use inquisitor_values::{InquiryId, Timestamp};

use super::reader::{SeriesReader, observed_for};
use super::revisions::Revisions;
use crate::error::EngineError;
use crate::records::counts;
use crate::records::outcome;

/// Limits on how much is read. The last round of each step is always read completely.
#[derive(Clone, Copy)]
pub struct Depth {
    /// The number of rounds to read, summed over all steps.
    pub rounds: usize,
    /// The number of readings to read, summed over all steps.
    pub readings: usize,
}

/// Readings that have been found. Large rounds are not loaded yet, so that the caller can first reserve memory.
pub struct LatestReadings {
    before_edit: Vec<Observed>,
    /// Each record with the position of its step. The records of a step are in their order.
    records: Vec<(usize, StepRecord)>,
}

impl LatestReadings {
    /// Finds the readings of the instruments that `is_wanted` selects. `plan` is that of the inquiry `id`.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn find(
        journal: &dyn Journal,
        id: &InquiryId,
        plan: &Plan,
        is_wanted: impl Fn(&str) -> bool,
        depth: Depth,
    ) -> Result<Self, EngineError> {
        let mut steps = Vec::new();
        for (position, step) in plan.steps.iter().enumerate().filter(|(_, step)| counts(step)) {
            steps.extend(step.action.instrument().filter(|id| is_wanted(id)).map(|id| (position, id)));
        }
        let mut records = Vec::new();
        let mut lacking = BTreeSet::new();
        for &(position, instrument) in &steps {
            let wanted = depth.rounds.div_ceil(steps.len());
            let latest = journal.latest_records(id, position, wanted).await?;
            if latest.len() < wanted.min(plan.execution.history as usize) {
                lacking.insert(instrument);
            }
            let first = records.len();
            let mut readings = 0;
            for record in latest.into_iter().filter(StepRecord::has_observation) {
                readings += record.readings();
                if readings > depth.readings / steps.len() && records.len() > first {
                    break;
                }
                records.push((position, record));
            }
            records[first..].reverse();
        }
        Ok(Self { before_edit: before_the_edit(journal, id, plan, &lacking).await?, records })
    }

    /// Returns the number of readings.
    pub fn count(&self) -> usize {
        let in_series: usize = self.before_edit.iter().map(|one| one.observation.len()).sum();
        let in_records: usize = self.records.iter().map(|(_, record)| record.readings()).sum();
        in_series + in_records
    }

    /// Loads the readings. A damaged round is left out, so that it cannot take down the page that reports it.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn read(self, journal: &dyn Journal, plan: &Plan) -> Result<Vec<Observed>, EngineError> {
        let mut observed = self.before_edit;
        for (position, record) in self.records {
            match outcome(journal, &plan.steps[position], &record).await {
                Err(EngineError::Journal(JournalError::Damaged { .. })) => {}
                read => observed.extend(read?),
            }
        }
        Ok(observed)
    }
}

/// Returns the latest readings of these instruments from before a running inquiry took over, as far back as its history
/// can reach. Readings under another calibration are left out.
async fn before_the_edit(
    journal: &dyn Journal,
    id: &InquiryId,
    plan: &Plan,
    instruments: &BTreeSet<&str>,
) -> Result<Vec<Observed>, EngineError> {
    let is_running_edit =
        matches!(journal.lineage(id).await?.0, Link { takeover: Some(_), successor: None, .. });
    if instruments.is_empty() || !is_running_edit {
        return Ok(Vec::new());
    }
    let from = Timestamp::now() - plan.longest_interval() * plan.execution.history.into();
    let mut revisions = Revisions::of(journal, id, &(from..Timestamp::MAX)).await?;
    let question = Combined::of(plan, &revisions.replaced());
    let times = from..revisions.newest.submitted;
    if !revisions.drop_newest() {
        return Ok(Vec::new());
    }

    let reader = SeriesReader::open(journal, &revisions, Chunks::Touching(times.clone()), None).await?;
    let latest = reader.latest_window(&times);
    // A damaged chunk leaves a gap in the chart.
    let (readings, _) = reader.read_sound(journal, latest, u64::MAX).await?;
    let mut observed = observed_for(readings, &question);
    observed.retain(|one| instruments.contains(one.instrument.as_str()));
    Ok(observed)
}
