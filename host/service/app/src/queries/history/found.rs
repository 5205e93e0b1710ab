//! Collects the readings that a query selects, and turns them into series.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_codec::archive::{Archive, Entry};
use inquisitor_conductor::Summary;
use inquisitor_decision::shown_value;
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_journal::present_values::WatchValues;
use inquisitor_values::TimeSpan;

use super::held;
use super::packed::PackedMessage;
use super::protocol::{Label, Sample, TimeSeries};
use super::selection::Selection;
use super::watch::{Key, Watch};
use crate::queries::readings::{Corrections, Stored, correction_of};
use crate::state::{App, off_thread};

/// The maximum number of samples in a response. Each takes about 8 bytes in compressed form.
pub(super) const MAX_SAMPLES: usize = 12_000_000;
/// The maximum number of samples of one series. Each takes about 50 bytes while that series is written.
const MAX_OF_A_SERIES: usize = 2_000_000;
/// The number of a series' readings that are compressed together.
const READINGS_OF_A_BLOCK: usize = 1024;

fn too_many() -> AppError {
    AppError::invalid(format!(
        "the query has more than {MAX_SAMPLES} samples, or more than {MAX_OF_A_SERIES} in one series; choose a shorter range, or select an `inquiry` and an `instrument`"
    ))
}

/// A watch whose readings are being read.
struct Reading {
    watch: Watch,
    revisions: Revisions,
    corrections: Corrections,
    series: BTreeMap<Key, Series>,
}

#[derive(Default)]
struct Series {
    /// A [`TimeSeries`] with the readings that were found before those in `pending`.
    packed: PackedMessage,
    pending: TimeSeries,
    readings: usize,
    max_gap: TimeSpan,
}

impl Series {
    fn push(&mut self, reading: Sample) -> Result<()> {
        self.readings += 1;
        if self.readings > MAX_OF_A_SERIES {
            return Err(too_many());
        }
        self.pending.samples.push(reading);
        if self.pending.samples.len() == READINGS_OF_A_BLOCK {
            self.packed.merge(&self.pending)?;
            self.pending.samples.clear();
        }
        Ok(())
    }

    fn into_readings(self) -> Result<Vec<Sample>> {
        let mut readings = self.packed.unpack::<TimeSeries>()?.samples;
        readings.extend(self.pending.samples);
        Ok(readings)
    }
}

/// The readings that were found so far.
pub(super) struct Found {
    selection: Arc<Selection>,
    series: BTreeMap<Vec<Label>, Series>,
    /// The number of further readings that fit into the response.
    room: usize,
}

impl Found {
    pub(super) fn new(selection: Arc<Selection>, room: usize) -> Self {
        Self { selection, series: BTreeMap::new(), room }
    }

    /// Adds the readings of an inquiry and its predecessors.
    pub(super) async fn add_watch(
        mut self,
        app: &App,
        principal: &Principal,
        newest: &Summary,
        present: Option<&WatchValues>,
    ) -> Result<Self> {
        let watch = Watch::load(app, newest, present).await?;
        // A reading from before the range may still be the last value at its start.
        let times = self.selection.start - watch.longest_gap()..self.selection.end + TimeSpan::from_millis(1);
        let store = app.conductor.as_ref();
        let revisions = Revisions::of(store, &newest.id, &times).await?;
        let instrument = self.selection.only("instrument").map(|subject| watch.instrument_of(subject));
        let mut reader =
            SeriesReader::open(store, &revisions, Chunks::Touching(times.clone()), instrument).await?;
        reader.retain_imports(|id| self.selection.passes("instrument", id));
        let stored = Stored::new(reader, revisions.clone(), times);
        let mut reading =
            Reading { watch, revisions, corrections: Corrections::default(), series: BTreeMap::new() };
        for window in stored.windows() {
            let window = window.read(app, principal, &mut reading.corrections).await?;
            let add = move || self.add_window(&mut reading, window.readings()).map(|()| (self, reading));
            (self, reading) = off_thread(add).await??;
        }
        for (key, mut series) in reading.series {
            let labels = reading.watch.labels(&key);
            if !self.selection.passes_series(&labels) {
                continue;
            }
            // An instrument may have named its only channel for a part of the range.
            if let Some(other) = self.series.remove(&labels) {
                other.into_readings()?.into_iter().try_for_each(|sample| series.push(sample))?;
            }
            series.max_gap = reading.watch.max_gap(&key.instrument);
            self.series.insert(labels, series);
        }
        Ok(self)
    }

    fn add_window(&mut self, reading: &mut Reading, readings: &Archive) -> Result<()> {
        let entries = Vec::from_iter(readings.entries());
        for run in entries.chunk_by(|one, next| std::ptr::eq(one.shape, next.shape)) {
            self.add_run(reading, run)?;
        }
        Ok(())
    }

    /// Adds readings that have the same series and unit.
    fn add_run(&mut self, reading: &mut Reading, run: &[Entry<'_>]) -> Result<()> {
        let shape = run[0].shape;
        let (key, converter) = reading.watch.key_of(shape);
        if !reading.series.contains_key(&key) {
            let passes = |is_one_of_several| {
                self.selection.passes_series(&reading.watch.labels_as(&key, is_one_of_several))
            };
            if !passes(false) && !passes(true) {
                return Ok(());
            }
        }
        let series = reading.series.entry(key).or_default();
        for entry in run {
            let correction = correction_of(entry, &reading.revisions, &reading.corrections);
            let Some(value) = shown_value(&entry.value, &shape.quantity, &shape.unit, &correction) else {
                continue;
            };
            let value = converter.as_ref().map_or(value, |converter| converter.value(value));
            self.room = self.room.checked_sub(1).ok_or_else(too_many)?;
            series.push(Sample { value, time: entry.time.as_millis() })?;
        }
        Ok(())
    }

    /// Returns the result of the query and the number of its samples, which is at most `room`.
    pub(super) fn into_result(self, room: usize) -> Result<(PackedMessage, usize)> {
        let times = self.selection.start.as_millis()..=self.selection.end.as_millis();
        let mut result = PackedMessage::default();
        let mut total = 0;
        for (labels, series) in self.series {
            let max_gap = i64::try_from(series.max_gap.as_millis()).unwrap_or(i64::MAX);
            let limit = MAX_OF_A_SERIES.min(room - total);
            let samples =
                held::samples(series.into_readings()?, max_gap, times.clone(), limit).ok_or_else(too_many)?;
            total += samples.len();
            if !samples.is_empty() {
                let mut packed = PackedMessage::default();
                packed.merge(&TimeSeries { labels, samples })?;
                result.push(packed)?;
            }
        }
        Ok((result, total))
    }
}
