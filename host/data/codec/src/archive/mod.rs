//! An [`Archive`] holds the readings of a series or a period in columns. [`Archive::encode`] compresses them
//! without loss.

mod commitment;
mod encoding;

use std::collections::{BTreeMap, HashMap};

use std::ops::RangeInclusive;

use inquisitor_model::reading::{Observed, RECORD_FROM, RECORD_UNTIL, Reading, Series, Value};
use inquisitor_model::reserved::Reserved;
use inquisitor_model::series_key::SeriesKey;
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::commitment::Commitment;
pub use self::encoding::ArchiveError;

/// Damaged rounds are stored as failures of a step with this name, which earlier releases can read too.
const DAMAGED_ROUNDS: &str = "inquisitor:damaged";

/// The names of the attributes that give the time span of a round's rows. These attributes are not archived,
/// because they differ in each round and a period has its own span.
const OF_THE_ROUND: [&str; 2] = [RECORD_FROM, RECORD_UNTIL];
/// The limit up to which an `f64` represents every integer exactly.
const MAX_EXACT: u64 = 1 << 53;

/// The properties that all entries of a column share.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Shape {
    /// Id of the instrument.
    pub instrument: InstrumentId,
    /// Name of the step.
    pub step: String,
    /// Name of the quantity.
    pub quantity: String,
    /// The unit of the readings, as a UCUM code.
    pub unit: String,
    /// How much the instrument trusts the readings, from 0 to 1.
    pub confidence: f64,
    /// Further values that describe the readings.
    pub attributes: BTreeMap<String, Value>,
    /// Whether the source returns the same rows in many rounds. If so, equal entries count as one reading.
    is_read_again: bool,
    kind: Kind,
}

impl Shape {
    /// Returns the series that the readings belong to.
    pub fn series(&self) -> SeriesKey<'_> {
        let channel = Reserved(&self.attributes).channel();
        SeriesKey { instrument: &self.instrument, channel, quantity: &self.quantity }
    }

    /// Returns whether the readings were imported from an earlier system.
    pub fn is_imported(&self) -> bool {
        Reserved(&self.attributes).is_imported()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Kind {
    Numbers,
    /// Texts, truth values, bytes and very large integers.
    Others,
    /// The error messages of rounds that returned no readings.
    Failures,
}

/// Identifies the round that produced a reading. All fields are 0 in a chunk from before data format 9.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Provenance {
    /// The time at which the inquiry was submitted. This time distinguishes the inquiry from the other
    /// inquiries of the same watch.
    pub submitted: Timestamp,
    /// The number of the round.
    pub round: u32,
    /// The reading's index among the readings of its round.
    pub index: u32,
    /// Identifies a group of readings that were archived together, and therefore share one [`Commitment`].
    pub batch: u32,
}

/// The entries that share one shape. The shape's kind decides whether the values are in `numbers` or in
/// `others`. The other list is empty.
#[derive(Debug, Clone, PartialEq)]
struct Column {
    shape: Shape,
    times: Vec<Timestamp>,
    provenances: Vec<Provenance>,
    numbers: Vec<f64>,
    others: Vec<Value>,
    /// The uncertainty of each entry. Empty if the entries have no uncertainties.
    uncertainties: Vec<f64>,
}

impl Column {
    fn select(&self, rows: &[usize]) -> Self {
        fn pick<T: Clone>(all: &[T], rows: &[usize]) -> Vec<T> {
            rows.iter().filter_map(|row| all.get(*row).cloned()).collect()
        }
        Self {
            shape: self.shape.clone(),
            times: pick(&self.times, rows),
            provenances: pick(&self.provenances, rows),
            numbers: pick(&self.numbers, rows),
            others: pick(&self.others, rows),
            uncertainties: pick(&self.uncertainties, rows),
        }
    }

    fn value(&self, row: usize) -> Value {
        self.others.get(row).cloned().unwrap_or_else(|| Value::Number(self.numbers[row]))
    }

    /// Returns a key that is equal for columns that can be joined.
    fn key(&self) -> Vec<u8> {
        // Writing to memory does not fail.
        postcard::to_stdvec(&(&self.shape, self.uncertainties.is_empty())).unwrap_or_default()
    }

    /// Returns the row indexes sorted by time. Duplicates are removed if the source is read repeatedly.
    fn ordered_rows(&self) -> Vec<usize> {
        let mut rows: Vec<usize> = (0..self.times.len()).collect();
        if self.shape.is_read_again {
            rows.sort_by_key(|row| (self.times[*row], self.numbers.get(*row).map(|number| number.to_bits())));
            rows.dedup_by(|a, b| self.times[*a] == self.times[*b] && self.value(*a) == self.value(*b));
        } else {
            rows.sort_by_key(|row| self.times[*row]);
        }
        rows
    }
}

/// One reading of an archive.
#[derive(Debug, Clone, PartialEq)]
pub struct Entry<'a> {
    /// The properties that the reading shares with its column, such as the instrument and the quantity.
    pub shape: &'a Shape,
    /// The time of the reading, in nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// The round that produced the reading.
    pub provenance: Provenance,
    /// The value as the instrument gave it.
    pub value: Value,
    /// The standard uncertainty of the value, if the instrument stated one.
    pub uncertainty: Option<f64>,
}

/// A collection of timestamped readings and failed rounds, stored in columns.
#[derive(Debug, Clone, Default)]
pub struct Archive {
    columns: Vec<Column>,
    /// Maps each [`Column::key`] to the index of its column in `columns`.
    positions: HashMap<Vec<u8>, usize>,
}

impl Archive {
    /// Adds the readings of a round. A reading without a time gets the round's time, truncated to
    /// milliseconds. `first` is the provenance of the first reading. `is_read_again` says whether the source
    /// returns the same rows in many rounds.
    pub fn add_round(&mut self, observed: Observed, first: Provenance, is_read_again: bool) {
        let mut all = (first.index..).map(|index| Provenance { index, ..first });
        let Observed { instrument, step, time, observation } = observed;
        let called = to_millisecond(time);
        let shape = |kind, quantity, unit, confidence, mut attributes: BTreeMap<String, Value>| {
            attributes.retain(|name, _| !OF_THE_ROUND.contains(&name.as_str()));
            let instrument = instrument.clone();
            let step = step.clone();
            Shape { instrument, step, quantity, unit, confidence, attributes, is_read_again, kind }
        };
        for Reading { quantity, value, unit, uncertainty, confidence, time, attributes } in
            observation.readings
        {
            let is_exact = !matches!(value, Value::Integer(integer) if integer.unsigned_abs() > MAX_EXACT);
            let (kind, numbers, others) = match value.as_f64().filter(|_| is_exact) {
                Some(number) => (Kind::Numbers, vec![number], Vec::new()),
                None => (Kind::Others, Vec::new(), vec![value]),
            };
            let shape = shape(kind, quantity, unit, confidence, attributes);
            let times = vec![time.unwrap_or(called)];
            let provenances = Vec::from_iter(all.next());
            self.add(Column {
                shape,
                times,
                provenances,
                numbers,
                others,
                uncertainties: Vec::from_iter(uncertainty),
            });
        }
        for Series { quantity, unit, mut times, values, mut uncertainties, confidence, attributes } in
            observation.series
        {
            times.resize(values.len(), called);
            if let Some(&first) = uncertainties.first() {
                uncertainties.resize(values.len(), first);
            }
            let shape = shape(Kind::Numbers, quantity, unit, confidence, attributes);
            let provenances = all.by_ref().take(values.len()).collect();
            self.add(Column {
                shape,
                times,
                provenances,
                numbers: values,
                others: Vec::new(),
                uncertainties,
            });
        }
    }

    /// Records a failed round, which produced no readings.
    pub fn add_failure(&mut self, instrument: &str, step: &str, time: Timestamp, message: String) {
        let shape = Shape {
            instrument: instrument.into(),
            step: step.to_owned(),
            quantity: String::new(),
            unit: String::new(),
            confidence: 0.0,
            attributes: BTreeMap::new(),
            is_read_again: false,
            kind: Kind::Failures,
        };
        let times = vec![to_millisecond(time)];
        let others = vec![Value::Text(message)];
        self.add(Column {
            shape,
            times,
            provenances: vec![Provenance::default()],
            numbers: Vec::new(),
            others,
            uncertainties: Vec::new(),
        });
    }

    /// Adds all entries of another archive.
    pub fn extend(&mut self, other: Self) {
        other.columns.into_iter().for_each(|column| self.add(column));
    }

    fn add(&mut self, column: Column) {
        if column.times.is_empty() {
            return;
        }
        let position = *self.positions.entry(column.key()).or_insert(self.columns.len());
        let Some(known) = self.columns.get_mut(position) else { return self.columns.push(column) };
        known.times.extend(column.times);
        known.provenances.extend(column.provenances);
        known.numbers.extend(column.numbers);
        known.others.extend(column.others);
        known.uncertainties.extend(column.uncertainties);
    }

    /// Returns the entries whose time passes the filter, sorted by time. A row that was read repeatedly
    /// appears once.
    #[must_use]
    pub fn filtered(&self, keeps: impl Fn(Timestamp) -> bool) -> Self {
        let mut kept = Self::default();
        for column in &self.columns {
            if column.times.is_sorted_by(|a, b| a < b) && column.times.iter().all(|time| keeps(*time)) {
                kept.add(column.clone());
                continue;
            }
            let mut rows = column.ordered_rows();
            rows.retain(|row| keeps(column.times[*row]));
            kept.add(column.select(&rows));
        }
        kept
    }

    /// Returns the entries that are not in `earlier`. The columns of `earlier` must be sorted by time.
    #[must_use]
    pub fn without(&self, earlier: &Self) -> Self {
        let mut new = Self::default();
        for column in &self.columns {
            let known = earlier.positions.get(&column.key()).map(|position| &earlier.columns[*position]);
            let is_known = |row: usize, known: &Column| {
                let time = column.times[row];
                let moment = known.times.partition_point(|own| *own < time)
                    ..known.times.partition_point(|own| *own <= time);
                moment.into_iter().any(|own| known.value(own) == column.value(row))
            };
            let rows =
                (0..column.times.len()).filter(|row| !known.is_some_and(|known| is_known(*row, known)));
            new.add(column.select(&rows.collect::<Vec<_>>()));
        }
        new
    }

    /// Returns the entries that the inquiries have stored which were submitted at these times, and those of unknown
    /// provenance. The columns get a fixed order, which does not depend on the chunks that they came in.
    #[must_use]
    pub fn of_inquiries(&self, submitted: &RangeInclusive<Timestamp>) -> Self {
        let is_wanted = |of: &Provenance| {
            of.submitted == Provenance::default().submitted || submitted.contains(&of.submitted)
        };
        let mut columns = Vec::from_iter(self.of_readings().filter(|column| !column.shape.is_imported()));
        columns.sort_by_cached_key(|column| column.key());
        let mut kept = Self::default();
        for column in columns {
            let rows = (0..column.times.len()).filter(|row| is_wanted(&column.provenances[*row]));
            kept.add(column.select(&Vec::from_iter(rows)));
        }
        kept
    }

    /// Returns the last `count` readings of each series, and any others at their times.
    #[must_use]
    pub fn latest(&self, count: usize) -> Self {
        let mut times: BTreeMap<SeriesKey<'_>, Vec<Timestamp>> = BTreeMap::new();
        for (shape, own) in self.columns() {
            times.entry(shape.series()).or_default().extend(own);
        }
        for own in times.values_mut() {
            own.sort_unstable();
        }
        let mut kept = Self::default();
        for column in self.of_readings() {
            let own = &times[&column.shape.series()];
            let from = own.get(own.len().saturating_sub(count));
            let rows =
                (0..column.times.len()).filter(|row| from.is_some_and(|from| column.times[*row] >= *from));
            kept.add(column.select(&Vec::from_iter(rows)));
        }
        kept
    }

    /// Returns the times of all entries, sorted.
    pub fn times(&self) -> Vec<Timestamp> {
        let mut times: Vec<Timestamp> =
            self.columns.iter().flat_map(|column| &column.times).copied().collect();
        times.sort_unstable();
        times
    }

    /// Returns the entries of one instrument, or all entries if `id` is `None`.
    #[must_use]
    pub fn of_instrument(&self, id: Option<&str>) -> Self {
        let mut own = Self::default();
        self.columns
            .iter()
            .filter(|column| id.is_none_or(|id| column.shape.instrument == id))
            .for_each(|column| own.add(column.clone()));
        own
    }

    /// Leaves out the entries of the instruments that are not wanted.
    #[must_use]
    pub fn of_instruments(self, is_wanted: impl Fn(&str) -> bool) -> Self {
        let mut kept = Self::default();
        for column in self.columns.into_iter().filter(|column| is_wanted(&column.shape.instrument)) {
            kept.add(column);
        }
        kept
    }

    /// Reassigns earlier entries to other instruments. With `(id, until, name)`, the entries of `id` before the time `until`
    /// belong to `name`. The oldest comes first.
    #[must_use]
    pub fn renamed(self, renames: &[(String, Timestamp, String)]) -> Self {
        let mut by_id: HashMap<&str, Vec<(Timestamp, &str)>> = HashMap::new();
        for (id, until, name) in renames {
            by_id.entry(id).or_default().push((*until, name));
        }
        let mut renamed = Self::default();
        for mut column in self.columns {
            for (until, name) in by_id.get(column.shape.instrument.as_str()).into_iter().flatten() {
                let (before, after): (Vec<usize>, Vec<usize>) =
                    (0..column.times.len()).partition(|row| column.times[*row] < *until);
                if before.is_empty() {
                    continue;
                }
                let mut earlier = column.select(&before);
                earlier.shape.instrument = (*name).into();
                renamed.add(earlier);
                column = column.select(&after);
            }
            renamed.add(column);
        }
        renamed
    }

    /// Returns the times of the earliest and the latest entry, or `None` if the archive is empty.
    pub fn span(&self) -> Option<(Timestamp, Timestamp)> {
        let times = || self.columns.iter().flat_map(|column| &column.times).copied();
        times().min().zip(times().max())
    }

    /// Returns the shapes of the numeric columns.
    pub fn numeric(&self) -> impl Iterator<Item = &Shape> {
        self.columns.iter().map(|column| &column.shape).filter(|shape| shape.kind == Kind::Numbers)
    }

    /// Returns whether the archive has neither readings nor failed rounds.
    pub fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    /// Returns the number of readings in the archive.
    pub fn readings(&self) -> usize {
        self.of_readings().map(|column| column.times.len()).sum()
    }

    fn of_readings(&self) -> impl Iterator<Item = &Column> {
        self.columns.iter().filter(|column| column.shape.kind != Kind::Failures)
    }

    /// Returns the shape and the times of each column of readings.
    pub fn columns(&self) -> impl Iterator<Item = (&Shape, &[Timestamp])> {
        self.of_readings().map(|column| (&column.shape, column.times.as_slice()))
    }

    /// All readings, column by column.
    pub fn entries(&self) -> impl Iterator<Item = Entry<'_>> {
        self.of_readings().flat_map(|column| {
            column.times.iter().enumerate().map(|(row, time)| Entry {
                shape: &column.shape,
                time: *time,
                provenance: column.provenances[row],
                value: column.value(row),
                uncertainty: column.uncertainties.get(row).copied(),
            })
        })
    }

    /// Notes that the readings of a round were damaged before they could be archived.
    pub fn add_damage(&mut self, instrument: &str, from: Timestamp, until: Timestamp) {
        for time in [from, until] {
            self.add_failure(instrument, DAMAGED_ROUNDS, time, String::new());
        }
    }

    /// Returns each instrument that has damaged rounds, with the first and the last time of those rounds.
    pub fn damage(&self) -> impl Iterator<Item = (&str, Timestamp, Timestamp)> {
        let damaged = self.columns.iter().filter(|column| column.shape.step == DAMAGED_ROUNDS);
        damaged.filter_map(|column| {
            Some((&*column.shape.instrument, *column.times.iter().min()?, *column.times.iter().max()?))
        })
    }

    /// Returns an item for each step that has failed rounds. The item holds the step's name, the number of
    /// failed rounds, and the message of the last failure.
    pub fn failures(&self) -> impl Iterator<Item = (&str, usize, &str)> {
        self.columns.iter().filter_map(|column| match (column.shape.kind, column.others.last()?) {
            (Kind::Failures, Value::Text(last)) => {
                Some((column.shape.step.as_str(), column.times.len(), last.as_str()))
            }
            _ => None,
        })
    }

    /// Converts the archive into one [`Observed`] for each step. Failed rounds are left out.
    pub fn into_observed(self) -> Vec<Observed> {
        let mut steps: BTreeMap<(InstrumentId, String), Observed> = BTreeMap::new();
        for Column { shape, times, numbers, others, mut uncertainties, .. } in self.columns {
            let Shape { instrument, step, quantity, unit, confidence, attributes, kind, .. } = shape;
            if kind == Kind::Failures {
                continue;
            }
            let observed = steps.entry((instrument.clone(), step.clone())).or_insert_with(|| Observed {
                instrument,
                step,
                time: Timestamp::MIN,
                observation: Default::default(),
            });
            observed.time = times.iter().copied().fold(observed.time, Timestamp::max);
            observed.observation.readings.extend(others.into_iter().enumerate().map(|(row, value)| {
                Reading {
                    quantity: quantity.clone(),
                    value,
                    unit: unit.clone(),
                    uncertainty: uncertainties.get(row).copied(),
                    confidence,
                    time: Some(times[row]),
                    attributes: attributes.clone(),
                }
            }));
            if kind == Kind::Numbers {
                if uncertainties.windows(2).all(|pair| pair[0] == pair[1]) {
                    uncertainties.truncate(1);
                }
                let series =
                    Series { quantity, unit, times, values: numbers, uncertainties, confidence, attributes };
                observed.observation.series.push(series);
            }
        }
        steps.into_values().collect()
    }
}

/// Truncates a time to milliseconds. The nanoseconds of a round's start are noise, and would take more space
/// than the reading itself.
fn to_millisecond(time: Timestamp) -> Timestamp {
    time.round_down(TimeSpan::MILLISECOND)
}

#[cfg(test)]
mod tests;
