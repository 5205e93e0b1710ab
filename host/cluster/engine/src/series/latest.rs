//! Reads the latest readings of an inquiry, as many as a chart or a sparkline shows.

use std::collections::BTreeSet;
use std::ops::Range;

use inquisitor_decision::revisions::Combined;
use inquisitor_journal::lineage::{Chunks, Link};
use inquisitor_journal::{Journal, JournalError, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::{CLOCK_TOLERANCE, Observed};
use inquisitor_values::{InquiryId, Timestamp};

use super::reader::{SeriesReader, observed_for};
use super::revisions::Revisions;
use crate::commit::last_attempt;
use crate::error::EngineError;
use crate::records::{counts, outcome};

/// The readings from before this many edits are left out, because each edit has a plan to load.
const MAX_EDITS: usize = 10;

/// Limits on how much of a watch is read.
#[derive(Clone, Copy)]
pub struct Depth {
    /// The number of readings of each series.
    pub each: usize,
    /// The approximate number of readings of all series together.
    pub readings: usize,
}

/// Readings that have been found. They are not loaded yet, so that the caller can first reserve memory.
pub struct LatestReadings(Found);

enum Found {
    /// The record of each step of an inquiry that has no series, with the position of the step.
    Records(Vec<(usize, StepRecord)>),
    Series(Box<InSeries>),
}

struct InSeries {
    revisions: Revisions,
    reader: SeriesReader,
    times: Range<Timestamp>,
    instruments: BTreeSet<String>,
    each: usize,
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
        if plan.is_continuous() {
            let instruments =
                plan.instruments.keys().filter(|id| is_wanted(id)).map(ToString::to_string).collect();
            return Ok(Self(Found::Series(Box::new(
                InSeries::find(journal, id, plan, instruments, depth).await?,
            ))));
        }
        let mut records = Vec::new();
        for (position, step) in plan.steps.iter().enumerate() {
            if counts(step) && step.action.instrument().is_some_and(&is_wanted) {
                records.extend(last_attempt(journal, id, position).await?.map(|record| (position, record)));
            }
        }
        Ok(Self(Found::Records(records)))
    }

    /// Returns an upper bound on the number of readings.
    pub fn count(&self) -> usize {
        match &self.0 {
            Found::Records(records) => records.iter().map(|(_, record)| record.readings()).sum(),
            Found::Series(series) => {
                usize::try_from(series.reader.at_most(&series.times)).unwrap_or(usize::MAX)
            }
        }
    }

    /// Loads the readings. Damaged ones are left out, so that they cannot take down the page that reports them.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn read(self, journal: &dyn Journal, plan: &Plan) -> Result<Vec<Observed>, EngineError> {
        let records = match self.0 {
            Found::Series(series) => return series.read(journal, plan).await,
            Found::Records(records) => records,
        };
        let mut observed = Vec::new();
        for (position, record) in records {
            match outcome(journal, &plan.steps[position], &record).await {
                Err(EngineError::Journal(JournalError::Damaged { .. })) => {}
                read => observed.extend(read?),
            }
        }
        Ok(observed)
    }
}

impl InSeries {
    async fn find(
        journal: &dyn Journal,
        id: &InquiryId,
        plan: &Plan,
        instruments: BTreeSet<String>,
        depth: Depth,
    ) -> Result<Self, EngineError> {
        // A watch that was edited a moment ago goes on from the readings before the edit.
        let mut from = Timestamp::MAX;
        if let Link { takeover: Some(_), successor: None, .. } = journal.lineage(id).await?.0 {
            from = Timestamp::now() - plan.longest_interval() * plan.execution.history.into();
            from = from.max(before_last_edits(journal, id).await?);
        }
        let revisions = Revisions::of(journal, id, &(from..Timestamp::MAX)).await?;

        let all = Timestamp::MIN..Timestamp::MAX;
        let only = if instruments.len() == 1 { instruments.first().map(String::as_str) } else { None };
        let mut reader = SeriesReader::open(journal, &revisions, Chunks::Touching(all.clone()), only).await?;
        reader.retain_imports(|_| false);
        let end = revisions.newest.status.ended().map_or(Timestamp::MAX, |ended| ended + CLOCK_TOLERANCE);
        let times = reader.start_of_last(depth.readings as u64, end)..end;
        Ok(Self { revisions, reader, times, instruments, each: depth.each })
    }

    /// Readings under another calibration are left out.
    async fn read(self, journal: &dyn Journal, plan: &Plan) -> Result<Vec<Observed>, EngineError> {
        let Self { revisions, reader, times, instruments, each } = self;
        let (readings, _) = reader.read_sound(journal, times, u64::MAX).await?;
        let submitted = revisions.at(Timestamp::MIN).submitted..=revisions.newest.submitted;
        let latest = readings.of_inquiries(&submitted).latest(each);
        let mut observed = observed_for(latest, &Combined::of(plan, &revisions.replaced()));
        observed.retain(|one| instruments.contains(one.instrument.as_str()));
        Ok(observed)
    }
}

/// Returns when the inquiry began that lies [`MAX_EDITS`] edits before `id`, or the earliest time if there is none.
async fn before_last_edits(journal: &dyn Journal, id: &InquiryId) -> Result<Timestamp, JournalError> {
    let mut oldest = id.clone();
    for _ in 0..MAX_EDITS {
        let Some(replaced) = journal.replaced(&oldest).await? else { return Ok(Timestamp::MIN) };
        oldest = replaced;
    }
    Ok(journal.definition(&oldest).await?.map_or(Timestamp::MIN, |inquiry| inquiry.submitted))
}
