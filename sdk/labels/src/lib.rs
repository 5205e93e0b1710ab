//! What a row says beside its values: which sensor it is from, whether that sensor is faulty, and how old it may be.
//! The instruments `table`, `thermal` and `humidity` share this, and the tests of `table` cover it.
//!
//! An instrument reads its rows inside of [`Labels::read`], and asks [`Labels::note`] what each run of rows means. If the
//! rows turn out to be of several sensors, it reads them again. The plugin's state remembers the sensors.

#![deny(missing_docs, unsafe_code)]

mod fields;
mod reader;
mod runs;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use inquisitor_columns::notes::{self, FAULTY, Kept, NOT_BEFORE, Notes};
use inquisitor_columns::quantity_in;
use inquisitor_columns::sensors::{FIRST_CHANNEL, Row, Sensors};
use inquisitor_sdk::{Batch, ColumnInfo, Context, Error, Selection, Series, SubstrateError, Value};

use crate::fields::{Fields, position_in};
pub use crate::reader::Reader;
pub use crate::runs::Runs;

/// The labels of the rows, for each column of values.
pub struct Labels<'a> {
    reader: Reader<'a>,
    /// The columns that hold labels.
    names: Vec<&'a str>,
    /// The position of the host's notes in `names`.
    notes: Option<usize>,
    /// In the order of [`Reader::values`].
    fields: Vec<Fields<'a>>,
    /// The sensors of each quantity. This is the plugin's state.
    sensors: BTreeMap<String, Sensors>,
    /// The time of rows that have none.
    now: i64,
    /// The rows of the latest run. They are kept to reuse their memory.
    rows: Vec<Row>,
}

/// What the labels of a run mean for one column of values.
pub struct Meaning<'a> {
    /// The channel, if the rows are of several sensors.
    pub channel: Option<Cow<'a, str>>,
    /// The status, if it reports a fault.
    pub fault: Option<String>,
    /// The channel of the earlier readings without one, if this call has found a second sensor.
    first_channel: Option<&'a str>,
    kept: Option<Kept>,
}

/// What sets a reading apart from the others of its channel.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Marks {
    is_faulty: bool,
    /// The earliest time that the value may be from, if that is not the time of its row.
    not_before: Option<i64>,
}

impl Meaning<'_> {
    /// Returns whether some readings of the run may have marks.
    pub fn has_marks(&self) -> bool {
        self.fault.is_some() || self.kept.is_some()
    }

    /// Returns the marks of the reading that has this time.
    pub fn marks(&self, time: Option<i64>) -> Marks {
        let not_before = self.kept.zip(time).and_then(|(kept, time)| kept.not_before(time));
        Marks { is_faulty: self.fault.is_some(), not_before }
    }

    /// Returns `template` with the attributes of the channel.
    pub fn of_channel(&self, template: &Series) -> Series {
        let Some(channel) = &self.channel else { return template.clone() };
        let series = template.clone().channel(&**channel, 0);
        match self.first_channel {
            Some(first) => series.attribute(FIRST_CHANNEL, first),
            None => series,
        }
    }
}

impl Marks {
    /// Returns the marks as the attributes of a reading.
    pub fn attributes(self) -> impl Iterator<Item = (String, Value)> {
        let fault = self.is_faulty.then(|| (FAULTY.to_owned(), true.into()));
        let not_before = self.not_before.map(|time| (NOT_BEFORE.to_owned(), time.into()));
        fault.into_iter().chain(not_before)
    }
}

impl<'a> Labels<'a> {
    /// Returns what `read_rows` makes of the rows, which must [note](Self::note) all of them. `read_rows` is called again
    /// whenever it has shown that one record is of several sensors. `columns` are those of the substrate.
    ///
    /// # Errors
    /// Those of `read_rows`. Also if the sensors of one column measure different quantities, or the state is too large.
    pub fn read<T>(
        reader: Reader<'a>,
        columns: &'a [ColumnInfo],
        context: &Context,
        mut read_rows: impl FnMut(&mut Self) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let mut labels = Self::new(reader, columns, context);
        if labels.names.is_empty() {
            return read_rows(&mut labels);
        }
        if labels.reader.time.is_none() {
            labels.now = context.now();
        }
        loop {
            let result = read_rows(&mut labels)?;
            let mut has_split = false;
            for sensors in labels.sensors.values_mut() {
                has_split |= sensors.split();
            }
            if !has_split {
                labels.refuse_other_quantities()?;
                labels.store(context)?;
                return Ok(result);
            }
        }
    }

    fn new(reader: Reader<'a>, columns: &'a [ColumnInfo], context: &Context) -> Self {
        let state = context.load_state().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut sensors: BTreeMap<String, Sensors> = state.unwrap_or_default();
        let mut names = Vec::new();
        let mut fields = Vec::new();
        for &(value, quantity) in &reader.values {
            fields.push(Fields::find(value, &reader, columns, &mut names));
            sensors.entry(quantity.to_owned()).or_default();
        }
        let has_notes = columns.iter().any(|column| column.name == notes::COLUMN);
        let notes = has_notes.then(|| position_in(&mut names, notes::COLUMN));
        Self { reader, names, notes, fields, sensors, now: 0, rows: Vec::new() }
    }

    /// Returns the selection of the values with their labels.
    pub fn selection(&self) -> Selection {
        self.reader.selection(&self.names)
    }

    /// Divides a batch into runs.
    ///
    /// # Errors
    /// If the batch is not of [`Self::selection`].
    pub fn runs<'b>(&self, batch: &'b Batch) -> Result<Runs<'b>, SubstrateError> {
        Runs::of(batch, &self.names, |name| self.sensors.values().all(|sensors| sensors.numbers_rows(name)))
    }

    /// Notes the rows of a run, and returns what their labels mean for the column at `position` of [`Reader::values`].
    ///
    /// # Errors
    /// If the batch is not of [`Self::selection`].
    pub fn note(
        &mut self,
        position: usize,
        runs: &Runs<'_>,
        rows: Range<usize>,
    ) -> Result<Meaning<'_>, SubstrateError> {
        let (value, quantity) = self.reader.values[position];
        let cell = self.notes.and_then(|column| runs.label(column, rows.start));
        let notes = cell.map(|cell| Notes::read(&cell)).unwrap_or_default();
        let fault = self.fields[position].fault(&self.reader, runs, rows.start, &notes);
        let mut meaning = Meaning { channel: None, fault, first_channel: None, kept: notes.kept };

        let is_first_of_quantity = self.reader.values[..position].iter().all(|(_, other)| *other != quantity);
        self.rows.clear();
        if is_first_of_quantity && (self.fields[position].has_ids() || self.notes.is_some()) {
            self.collect_rows(value, runs.batch(), rows.clone())?;
        }
        let ids = self.fields[position].ids(&self.reader, runs, rows.start, &notes);
        if let Some(sensors) = self.sensors.get_mut(quantity) {
            sensors.note(&ids, &self.rows);
            meaning.channel = sensors.channel(&ids);
            meaning.first_channel = sensors.successor();
        }
        Ok(meaning)
    }

    /// Collects the rows that have a time and a value.
    fn collect_rows(&mut self, value: &str, batch: &Batch, rows: Range<usize>) -> Result<(), SubstrateError> {
        let times = self.reader.time.map(|name| batch.time_column(name)).transpose()?;
        for row in rows {
            let time = times.as_ref().map_or(Some(&self.now), |times| times.get(row));
            if let Some((&time, value)) = time.zip(batch.value(value, row)?) {
                self.rows.push(Row { time, value: value.as_f64() });
            }
        }
        Ok(())
    }

    /// In a table in long form, the labels may name quantities. Their values must not pass for one quantity.
    fn refuse_other_quantities(&self) -> Result<(), Error> {
        // A failed round would lose the messages, and with them any bad news.
        if self.notes.is_some() || self.reader.channel.is_some() {
            return Ok(());
        }
        for sensors in self.sensors.values() {
            let quantities: BTreeSet<&str> = sensors.channels().filter_map(quantity_in).collect();
            if quantities.len() > 1 {
                let quantities = Vec::from_iter(quantities).join(" and ");
                let message = format!("the rows hold {quantities}; choose the rows of one quantity");
                return Err(Error::invalid(self.reader.conditions_at, message));
            }
        }
        Ok(())
    }

    fn store(&mut self, context: &Context) -> Result<(), Error> {
        self.sensors.retain(|_, sensors| !sensors.is_empty());
        if self.sensors.is_empty() || context.store_state(&serde_json::to_vec(&self.sensors)?).is_ok() {
            return Ok(());
        }
        self.sensors.values_mut().for_each(Sensors::keep_only_splits);
        context.store_state(&serde_json::to_vec(&self.sensors)?)
    }
}
