//! Collects the readings that a query selects, and turns them into series.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_codec::archive::{Archive, Entry};
use inquisitor_conductor::Summary;
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_model::finding::Finding;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::units::Converter;
use inquisitor_values::json::Json as _;
use inquisitor_values::{TenantName, TimeSpan};

use super::held;
use super::protocol::{Label, Sample, TimeSeries};
use super::selection::Selection;
use crate::queries::board::shortest_gaps;
use crate::queries::inquiries::latest_finding;
use crate::queries::measurements::READING_NAME;
use crate::queries::readings::{Corrections, Stored, corrected};
use crate::state::{App, off_thread};

/// The maximum number of samples in a response. Each takes about 50 bytes while the response is built.
pub(super) const MAX_SAMPLES: usize = 2_000_000;

fn too_many() -> AppError {
    AppError::invalid(format!(
        "the query has more than {MAX_SAMPLES} samples; choose a shorter range, or select an `inquiry` and an `instrument`"
    ))
}

/// What the latest finding of a watch says about its series.
#[derive(Default)]
struct Known {
    /// The unit in which `/v1/metrics` has each quantity.
    units: HashMap<String, String>,
    max_gaps: HashMap<String, TimeSpan>,
}

impl Known {
    async fn of(app: &App, watch: &Summary) -> Result<Self> {
        let Some(stored) = latest_finding(app, &watch.id).await? else { return Ok(Self::default()) };
        let finding = off_thread(move || Finding::from_json(&stored.json)).await?;
        let finding = finding.map_err(|error| AppError::internal(&error))?;
        let latest = finding.instruments.iter().flat_map(|one| &one.latest);
        Ok(Self {
            units: latest.map(|one| (one.quantity.clone(), one.unit.clone())).collect(),
            max_gaps: shortest_gaps(&finding).into_iter().map(|(id, gap)| (id.to_owned(), gap)).collect(),
        })
    }
}

/// A watch whose readings are being read.
struct Watch {
    manifest_id: String,
    known: Known,
    revisions: Revisions,
    corrections: Corrections,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Labels {
    inquiry: String,
    instrument: String,
    quantity: String,
    unit: String,
}

#[derive(Default)]
struct Series {
    readings: Vec<Sample>,
    max_gap: TimeSpan,
}

/// The readings that were found so far.
pub(super) struct Found {
    selection: Arc<Selection>,
    series: BTreeMap<Labels, Series>,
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
    ) -> Result<Self> {
        let known = Known::of(app, newest).await?;
        // A reading from before the range may still be the last value at its start.
        let lead = known.max_gaps.values().copied().max().unwrap_or(TimeSpan::ZERO);
        let times = self.selection.start - lead..self.selection.end + TimeSpan::from_millis(1);
        let store = app.conductor.as_ref();
        let revisions = Revisions::of(store, &newest.id, &times).await?;
        let instrument = self.selection.only("instrument");
        let reader =
            SeriesReader::open(store, &revisions, Chunks::Touching(times.clone()), instrument).await?;
        let stored = Stored { reader, revisions: revisions.clone(), times };
        let mut watch = Watch {
            manifest_id: newest.manifest_id.clone(),
            known,
            revisions,
            corrections: Corrections::default(),
        };
        for times in stored.windows() {
            let window = stored.read(app, principal, times, &mut watch.corrections).await?;
            let add = move || self.add_window(&watch, window.readings()).map(|()| (self, watch));
            (self, watch) = off_thread(add).await??;
        }
        Ok(self)
    }

    fn add_window(&mut self, watch: &Watch, readings: &Archive) -> Result<()> {
        let entries = Vec::from_iter(readings.entries());
        for run in entries.chunk_by(|one, next| std::ptr::eq(one.shape, next.shape)) {
            let series = run[0].shape.series();
            self.add_run(watch, series.instrument.to_string(), run)?;
            if let Some(channel) = series.channel {
                let name = watch.revisions.newest.plan.channel_name(series.instrument, channel);
                self.add_run(watch, name.into(), run)?;
            }
        }
        Ok(())
    }

    /// Adds readings that have the same instrument, quantity and unit.
    fn add_run(&mut self, watch: &Watch, instrument: String, run: &[Entry<'_>]) -> Result<()> {
        let shape = run[0].shape;
        let usual_unit = watch.known.units.get(&shape.quantity);
        let converter = usual_unit.and_then(|unit| Converter::between(&shape.unit, unit).ok());
        let labels = Labels {
            inquiry: watch.manifest_id.clone(),
            instrument,
            quantity: shape.quantity.clone(),
            unit: usual_unit.filter(|_| converter.is_some()).unwrap_or(&shape.unit).clone(),
        };
        let own =
            [("instrument", &labels.instrument), ("quantity", &labels.quantity), ("unit", &labels.unit)];
        if !own.iter().all(|(label, value)| self.selection.passes(label, value)) {
            return Ok(());
        }
        let series = self.series.entry(labels).or_default();
        series.max_gap =
            watch.known.max_gaps.get(shape.instrument.as_str()).copied().unwrap_or(series.max_gap);
        for entry in run {
            let Some(value) = corrected(entry, &watch.revisions, &watch.corrections) else { continue };
            let value = converter.as_ref().map_or(value, |converter| converter.value(value));
            self.room = self.room.checked_sub(1).ok_or_else(too_many)?;
            series.readings.push(Sample { value, time: entry.time.as_millis() });
        }
        Ok(())
    }

    /// Returns the series, which may have `room` samples together.
    pub(super) fn into_series(self, tenant: &TenantName, mut room: usize) -> Result<Vec<TimeSeries>> {
        let times = self.selection.start.as_millis()..=self.selection.end.as_millis();
        let mut all = Vec::new();
        for (Labels { inquiry, instrument, quantity, unit }, Series { readings, max_gap }) in self.series {
            let max_gap = i64::try_from(max_gap.as_millis()).unwrap_or(i64::MAX);
            let samples = held::samples(readings, max_gap, times.clone(), room).ok_or_else(too_many)?;
            room -= samples.len();
            let labels = [
                ("__name__", READING_NAME.to_owned()),
                ("inquiry", inquiry),
                ("instrument", instrument),
                ("quantity", quantity),
                ("tenant", tenant.to_string()),
                ("unit", unit),
            ];
            if !samples.is_empty() {
                let labels = labels.map(|(name, value)| Label { name: name.to_owned(), value }).into();
                all.push(TimeSeries { labels, samples });
            }
        }
        Ok(all)
    }
}
