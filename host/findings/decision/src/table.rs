//! All readings of an inquiry in columns. Their order does not depend on which step finished first.
//!
//! A reading is identified by its row number. Text that repeats (quantities, units) is interned. Rarely used
//! data (attributes, values that are not numbers) stay in the input, and are looked up by the row's source
//! and position. The columns borrow times and values from the input, so the rows of a series take memory only
//! if they are converted or corrected.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::reading::{Observed, RECORD_FROM, RECORD_UNTIL, Reading, Series, Value};
use inquisitor_model::reserved::Reserved;
use inquisitor_model::subject::Instruments as _;
use inquisitor_statistics::column::Column;
use inquisitor_values::{InstrumentId, SubjectName, Timestamp};

use crate::duplicates::StandIns;

/// The maximum number of readings in one finding. This many readings take about 4 GB of memory. The
/// arithmetic could handle more.
pub const MAX_READINGS: usize = 50_000_000;

/// The largest permitted magnitude of a value or an uncertainty. With this limit, the sum of squared
/// differences over all readings cannot overflow an `f64`. No physical quantity comes close to the limit in
/// any unit.
pub const MAX_MAGNITUDE: f64 = 1e100;

/// The index of a reading in the table.
pub(crate) type Row = u32;

#[derive(Debug)]
pub(crate) struct Table<'a> {
    /// The instrument ids, in the order in which the plan first observes them. Instruments that the plan does
    /// not name come last.
    pub(crate) instruments: Vec<&'a str>,
    /// Readings that are omitted because another instrument read the same data. See [`crate::duplicates`].
    pub(crate) duplicates: StandIns<'a>,
    /// The first and last time of each record, keyed by instrument and quantity. There is an entry only if
    /// the instrument states these times. They may lie outside the time range of the readings.
    pub(crate) records: BTreeMap<(u32, u32), (Timestamp, Timestamp)>,
    /// For each instrument, whether it only reads a finished record instead of measuring when it is called.
    pub(crate) reads_record: Vec<bool>,
    /// Quantities in the order of their first reading.
    pub(crate) quantities: Vec<&'a str>,
    /// UCUM codes, as written.
    pub(crate) units: Vec<&'a str>,
    /// The observations that the finding uses, in plan order. Each comes with the index of its instrument in
    /// `instruments`.
    pub(crate) sources: Vec<(&'a Observed, u32)>,
    /// For each observation, the position of its step in the plan, or the number of steps if the plan lacks
    /// that step. The list is sorted.
    pub(crate) steps: Vec<usize>,
    /// For each observation, the index of its point in the plan.
    points: Vec<Option<usize>>,
    /// For each observation, the position of the first row of each of its series. Positions are counted
    /// within the observation.
    series_starts: Vec<Vec<u32>>,
    /// The rows of each instrument, in their order.
    rows_by_instrument: BTreeMap<&'a str, Vec<Range<Row>>>,
    /// For each row, the index of its observation in `sources`.
    pub(crate) source: Column<'a, u32>,
    /// For each row, its position in the observation minus its row number, with wrapping arithmetic. This
    /// difference is stored because, unlike the position, it is the same for all rows of a series.
    offset: Column<'a, u32>,
    /// The channels, each with the name of its subject.
    channels: Vec<(&'a str, SubjectName)>,
    /// For each row, the index of its channel in `channels`.
    channel: Column<'a, Option<u32>>,
    /// For each row, the index of its quantity in `quantities`.
    pub(crate) quantity: Column<'a, u32>,
    /// For each row, the index of its unit in `units`.
    pub(crate) unit: Column<'a, u32>,
    /// The value of each row in the reading's own unit, or NaN if the value is not a number.
    pub(crate) raw: Column<'a, f64>,
    /// The standard uncertainty of each row in the reading's own unit, or NaN if none is stated.
    pub(crate) raw_uncertainty: Column<'a, f64>,
    /// The confidence of each row.
    pub(crate) confidence: Column<'a, f64>,
    /// The time of each row.
    pub(crate) time: Column<'a, Timestamp>,
    /// For each row, whether its value is a number.
    pub(crate) numeric: Column<'a, bool>,
    /// The value of each row in the quantity's unit, or NaN if there is no such value. This column equals
    /// `raw` until the readings are judged.
    pub(crate) value: Column<'a, f64>,
    /// The standard uncertainty of each row in the quantity's unit, or NaN if it is unknown.
    pub(crate) uncertainty: Column<'a, f64>,
    /// For each row, the standard uncertainty of the error that its instrument shares with other instruments,
    /// in the quantity's unit. The column is empty if no calibration names a reference.
    pub(crate) shared: Column<'a, f64>,
}

/// The part of an observation that a row comes from: a single reading or a series.
pub(crate) enum Place<'a> {
    Single(&'a Reading),
    Of(&'a Series),
}

impl<'a> Table<'a> {
    /// Builds the table from the observations that the finding uses, in the order of the plan's steps.
    /// Observations of steps that the plan does not name are also included, and come last.
    pub(crate) fn new(plan: &'a Plan, observed: &'a [Observed]) -> Self {
        let duplicates = crate::duplicates::find(plan, observed);
        let mut instruments = instrument_order(plan, observed);
        let is_copy = |id: &&str| {
            let is_left_out = |quantity: &String| duplicates.contains_key(&(quantity.as_str(), *id));
            duplicates.keys().any(|(_, copy)| copy == id)
                && observed.iter().filter(|one| one.instrument == **id).all(|one| {
                    one.observation.readings.iter().all(|reading| is_left_out(&reading.quantity))
                        && one.observation.series.iter().all(|series| is_left_out(&series.quantity))
                })
        };
        instruments.retain(|id| !is_copy(id));
        let rank: BTreeMap<&str, u32> = instruments.iter().copied().zip(0..).collect();
        let steps: BTreeMap<&str, (usize, bool)> = plan
            .steps
            .iter()
            .enumerate()
            .map(|(i, step)| {
                let counts = matches!(step.action, Action::Observe { counts: true, .. });
                (step.name.as_str(), (i, counts))
            })
            .collect();
        let mut ordered: Vec<(usize, u32, &'a Observed)> = observed
            .iter()
            .filter_map(|one| {
                let (position, counts) =
                    steps.get(one.step.as_str()).copied().unwrap_or((plan.steps.len(), true));
                let rank = rank.get(one.instrument.as_str())?;
                counts.then_some((position, *rank, one))
            })
            .collect();
        ordered.sort_by(|a, b| (a.0, a.1, &a.2.step, a.2.time).cmp(&(b.0, b.1, &b.2.step, b.2.time)));

        let readers = plan.readers_of_the_source();
        let mut table = Self {
            reads_record: instruments.iter().map(|id| readers.contains(id)).collect(),
            instruments,
            duplicates,
            records: BTreeMap::new(),
            quantities: Vec::new(),
            units: Vec::new(),
            sources: ordered.iter().map(|(_, rank, one)| (*one, *rank)).collect(),
            steps: ordered.iter().map(|(step, ..)| *step).collect(),
            points: ordered.iter().map(|(step, ..)| plan.steps.get(*step)?.point).collect(),
            series_starts: Vec::new(),
            rows_by_instrument: BTreeMap::new(),
            source: Column::default(),
            offset: Column::default(),
            channels: Vec::new(),
            channel: Column::default(),
            quantity: Column::default(),
            unit: Column::default(),
            raw: Column::default(),
            raw_uncertainty: Column::default(),
            confidence: Column::default(),
            time: Column::default(),
            numeric: Column::default(),
            value: Column::default(),
            uncertainty: Column::default(),
            shared: Column::default(),
        };
        table.fill(plan);
        table
    }

    /// Returns the instrument whose readings of a quantity are used for `id`. That is `id` itself, unless
    /// `id` duplicates another instrument.
    pub(crate) fn witness<'b>(&self, quantity: &'b str, id: &'b str) -> &'b str
    where
        'a: 'b,
    {
        self.duplicates.get(&(quantity, id)).copied().unwrap_or(id)
    }

    fn fill(&mut self, plan: &Plan) {
        let mut channels = ChannelNames::default();
        let mut quantities = Names::default();
        let mut units = Names::default();
        for (source, (one, rank)) in (0..).zip(self.sources.clone()) {
            let first = self.rows().end;
            let mut position = 0;
            for reading in &one.observation.readings {
                if self.duplicates.contains_key(&(reading.quantity.as_str(), one.instrument.as_str())) {
                    position += 1;
                    continue;
                }
                let quantity = quantities.id(&reading.quantity);
                let unit = units.id(&reading.unit);
                self.widen_record((rank, quantity), &reading.attributes);
                let number = reading.value.as_f64();
                let confidence = reading.confidence;
                let is_number = number.is_some();
                let channel = channels.id(plan, &one.instrument, &reading.attributes);
                self.describe(&Run { source, position, channel, quantity, unit, is_number, confidence }, 1);
                self.raw.push(number.unwrap_or(f64::NAN));
                self.raw_uncertainty.push(reading.uncertainty.map_or(f64::NAN, stated));
                self.time.push(reading.time.unwrap_or(one.time));
                position += 1;
            }
            let mut starts = Vec::with_capacity(one.observation.series.len());
            for series in &one.observation.series {
                starts.push(position);
                let n = series.values.len();
                if self.duplicates.contains_key(&(series.quantity.as_str(), one.instrument.as_str())) {
                    position += u32::try_from(n).unwrap_or(u32::MAX);
                    continue;
                }
                let quantity = quantities.id(&series.quantity);
                let unit = units.id(&series.unit);
                self.widen_record((rank, quantity), &series.attributes);
                let confidence = series.confidence;
                let channel = channels.id(plan, &one.instrument, &series.attributes);
                self.describe(
                    &Run { source, position, channel, quantity, unit, is_number: true, confidence },
                    n,
                );
                self.push_numbers(series, one.time);
                position += u32::try_from(n).unwrap_or(u32::MAX);
            }
            self.series_starts.push(starts);
            let rows = first..self.rows().end;
            self.rows_by_instrument.entry(&one.instrument).or_default().push(rows);
        }
        self.channels = channels.list;
        self.quantities = quantities.list;
        self.units = units.list;
        self.value = self.raw.clone();
        self.uncertainty = self.raw_uncertainty.clone();
    }

    /// Extends the time range of a record if `attributes` state a range. `of` identifies the record by
    /// instrument and quantity.
    fn widen_record(&mut self, of: (u32, u32), attributes: &BTreeMap<String, Value>) {
        if let Some((from, until)) = record(attributes) {
            let known = self.records.entry(of).or_insert((from, until));
            *known = (known.0.min(from), known.1.max(until));
        }
    }

    /// Appends the fields that the next `rows` rows have in common.
    fn describe(&mut self, run: &Run, rows: usize) {
        self.offset.repeat(run.position.wrapping_sub(self.rows().end), rows);
        self.source.repeat(run.source, rows);
        self.channel.repeat(run.channel, rows);
        self.quantity.repeat(run.quantity, rows);
        self.unit.repeat(run.unit, rows);
        self.numeric.repeat(run.is_number, rows);
        self.confidence.repeat(run.confidence, rows);
    }

    /// Appends the values, times and uncertainties of a series. Values without a time get the time `called`.
    fn push_numbers(&mut self, series: &'a Series, called: Timestamp) {
        let n = series.values.len();
        self.raw.borrow(&series.values);
        let times = &series.times[..series.times.len().min(n)];
        self.time.borrow(times);
        self.time.repeat(called, n - times.len());
        let is_well_formed = (series.times.is_empty() || series.times.len() == n)
            && (series.uncertainties.len() <= 1 || series.uncertainties.len() == n);
        match series.uncertainties.as_slice() {
            // If the lists have unequal lengths, uncertainties cannot be matched to values. Store an infinite
            // uncertainty, so that the whole series is excluded when the readings are checked.
            _ if !is_well_formed => self.raw_uncertainty.repeat(f64::INFINITY, n),
            [] => self.raw_uncertainty.repeat(f64::NAN, n),
            [all] => self.raw_uncertainty.repeat(stated(*all), n),
            each if each.iter().any(|one| one.is_nan()) => {
                each.iter().for_each(|one| self.raw_uncertainty.push(stated(*one)));
            }
            each => self.raw_uncertainty.borrow(each),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.raw.len()
    }

    pub(crate) fn rows(&self) -> Range<Row> {
        // The number of rows is bounded by `MAX_READINGS`.
        0..Row::try_from(self.len()).unwrap_or(Row::MAX)
    }

    /// Iterates over the rows in runs. A run is a single reading or a whole series. The rows of a run differ
    /// only in time, value and uncertainty.
    pub(crate) fn runs(&self) -> impl Iterator<Item = Range<Row>> {
        self.runs_in(self.rows())
    }

    /// Iterates over the runs of one instrument.
    pub(crate) fn runs_of(&self, id: &str) -> impl Iterator<Item = Range<Row>> {
        self.rows_by_instrument.get(id).into_iter().flatten().flat_map(|rows| self.runs_in(rows.clone()))
    }

    fn runs_in(&self, Range { start, end }: Range<Row>) -> impl Iterator<Item = Range<Row>> {
        let run = move |first: Row| {
            (first < end).then(|| match self.place(first) {
                Place::Single(_) => first..first + 1,
                Place::Of(series) => first..first + series.values.len() as Row,
            })
        };
        std::iter::successors(run(start), move |last| run(last.end))
    }

    /// Returns the first row of each run. It represents the run in every field that the run's rows share.
    pub(crate) fn firsts(&self) -> impl Iterator<Item = Row> {
        self.runs().map(|run| run.start)
    }

    pub(crate) fn instrument(&self, row: Row) -> u32 {
        self.sources[self.source[row as usize] as usize].1
    }

    /// Returns the position in the plan of the step that gave a row.
    pub(crate) fn step(&self, row: Row) -> usize {
        self.steps[self.source[row as usize] as usize]
    }

    /// Returns the index in the plan of the point at which a row was read.
    pub(crate) fn point(&self, row: Row) -> Option<usize> {
        self.points[self.source[row as usize] as usize]
    }

    /// Whether an instrument gave numeric readings of more than one quantity.
    pub(crate) fn gives_several(&self, instrument: u32) -> bool {
        let mut own =
            self.firsts().filter(|row| self.instrument(*row) == instrument && self.numeric[*row as usize]);
        let first = own.next().map(|row| self.quantity[row as usize]);
        own.any(|row| Some(self.quantity[row as usize]) != first)
    }

    pub(crate) fn observed(&self, row: Row) -> &'a Observed {
        self.sources[self.source[row as usize] as usize].0
    }

    /// The position of a row in its observation: readings first, then the rows of each series.
    pub(crate) fn position(&self, row: Row) -> usize {
        row.wrapping_add(self.offset[row as usize]) as usize
    }

    /// Returns the reading or the series that a row comes from.
    pub(crate) fn place(&self, row: Row) -> Place<'a> {
        let observation = &self.observed(row).observation;
        let position = self.position(row);
        match observation.readings.get(position) {
            Some(reading) => Place::Single(reading),
            None => {
                let starts = &self.series_starts[self.source[row as usize] as usize];
                let series = starts.partition_point(|start| *start as usize <= position) - 1;
                Place::Of(&observation.series[series])
            }
        }
    }

    pub(crate) fn attributes(&self, row: Row) -> &'a BTreeMap<String, Value> {
        match self.place(row) {
            Place::Single(reading) => &reading.attributes,
            Place::Of(series) => &series.attributes,
        }
    }

    pub(crate) fn channel(&self, row: Row) -> Option<&'a str> {
        Some(self.channel_and_subject(row)?.0)
    }

    /// Returns a row's channel, and the name that it has as a subject.
    pub(crate) fn channel_and_subject(&self, row: Row) -> Option<(&'a str, &SubjectName)> {
        let (channel, subject) = &self.channels[self.channel[row as usize]? as usize];
        Some((channel, subject))
    }

    /// Returns the time that counts for a reading when silent instruments are detected. It is the reading's
    /// own time, but no later than the call that returned it, so that a clock that is ahead cannot hide a
    /// silence.
    pub(crate) fn heard(&self, row: Row) -> Timestamp {
        self.time[row as usize].min(self.observed(row).time)
    }

    /// Returns the time of each instrument's latest reading, in the order of `instruments`. An entry is
    /// `None` if the instrument gave no reading.
    pub(crate) fn latest(&self) -> Vec<Option<Timestamp>> {
        let mut latest = vec![None; self.instruments.len()];
        for run in self.runs() {
            let latest = &mut latest[self.instrument(run.start) as usize];
            let called = self.observed(run.start).time;
            let last = run.map(|row| self.time[row as usize]).max();
            *latest = (*latest).max(last.min(Some(called)));
        }
        latest
    }

    pub(crate) fn quantity_named(&self, name: &str) -> Option<u32> {
        (0..).zip(&self.quantities).find(|(_, quantity)| **quantity == name).map(|(id, _)| id)
    }
}

/// Returns the start and end of a record, if its instrument states them. The record may extend beyond its
/// readings, because the first and the last readings may be missing.
fn record(attributes: &BTreeMap<String, Value>) -> Option<(Timestamp, Timestamp)> {
    let time = |name: &str| match attributes.get(name)? {
        Value::Integer(time) => Some(*time),
        _ => None,
    };
    Some((Timestamp::from_nanos(time(RECORD_FROM)?), Timestamp::from_nanos(time(RECORD_UNTIL)?)))
}

/// Maps a stated NaN to infinity, because in the table NaN means that no uncertainty is stated. A reading
/// with an infinite uncertainty is excluded later.
fn stated(uncertainty: f64) -> f64 {
    if uncertainty.is_nan() { f64::INFINITY } else { uncertainty }
}

/// The fields that all rows of a run share. A run is a series, or a single reading with one row.
struct Run {
    source: u32,
    /// The position of the run's first row in its observation.
    position: u32,
    channel: Option<u32>,
    quantity: u32,
    unit: u32,
    is_number: bool,
    confidence: f64,
}

/// Interns names, and numbers them in the order of their first appearance.
#[derive(Default)]
struct Names<'a> {
    list: Vec<&'a str>,
    ids: BTreeMap<&'a str, u32>,
}

impl<'a> Names<'a> {
    fn id(&mut self, name: &'a str) -> u32 {
        if let Some(id) = self.ids.get(name) {
            return *id;
        }
        let id = u32::try_from(self.list.len()).unwrap_or(u32::MAX);
        self.list.push(name);
        self.ids.insert(name, id);
        id
    }
}

/// Interns channels, so that the name of each one's subject is made only once.
#[derive(Default)]
struct ChannelNames<'a> {
    list: Vec<(&'a str, SubjectName)>,
    /// By instrument and channel.
    ids: HashMap<(&'a str, &'a str), u32>,
}

impl<'a> ChannelNames<'a> {
    fn id(
        &mut self,
        plan: &Plan,
        instrument: &'a str,
        attributes: &'a BTreeMap<String, Value>,
    ) -> Option<u32> {
        let channel = Reserved(attributes).channel()?;
        let id = self.ids.entry((instrument, channel)).or_insert_with(|| {
            self.list.push((channel, plan.channel_name(instrument, channel)));
            u32::try_from(self.list.len() - 1).unwrap_or(u32::MAX)
        });
        Some(*id)
    }
}

/// Returns the instrument ids in the table's order. The instruments that the plan observes come first, in the
/// order of their first step. The plan's other instruments follow, sorted by id. Instruments that appear only
/// in the observations come last.
fn instrument_order<'a>(plan: &'a Plan, observed: &'a [Observed]) -> Vec<&'a str> {
    let observing = plan.steps.iter().filter_map(|step| match &step.action {
        Action::Observe { instrument, .. } => Some(instrument.as_str()),
        _ => None,
    });
    let declared = plan.instruments.keys().map(InstrumentId::as_str);
    let mut others: Vec<&str> = observed.iter().map(|one| one.instrument.as_str()).collect();
    // The operator's answers have no instrument.
    others.retain(|id| !id.is_empty());
    others.sort_unstable();
    let mut names = Names::default();
    for name in observing.chain(declared).chain(others) {
        names.id(name);
    }
    names.list
}
