//! What a row says beside its values: which sensor it is from, whether that sensor is faulty, and how old it may be.
//! The instruments `table`, `thermal` and `humidity` share this, and the tests of `table` cover it.
//!
//! [`Labels::survey`] takes a first look at the rows, and decides whether any of that matters. If it does not, the values are
//! read without their labels. The survey uses the plugin's state to remember the sensors.

#![deny(missing_docs, unsafe_code)]

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_columns::labels::{IdField, Role, StatusField};
use inquisitor_columns::notes::{self, FAULTY, NOT_BEFORE, Notes};
use inquisitor_columns::quantity_in;
use inquisitor_columns::sensors::{FIRST_CHANNEL, Label, Sensors};
use inquisitor_sdk::{
    Batch, ColumnInfo, ColumnType, Context, Error, Selection, Series, SubstrateError, Value,
};

/// The column with the topic of a broker's message.
const TOPIC: &str = "topic";

/// What an instrument reads of the rows.
#[derive(Default)]
pub struct Reader<'a> {
    /// Each column of values, with its quantity. Further columns of a quantity are of the same sensor as the first.
    pub values: Vec<(&'a str, &'a str)>,
    /// The column of times.
    pub time: Option<&'a str>,
    /// The column of uncertainties.
    pub uncertainty: Option<&'a str>,
    /// The value that each of these columns must have.
    pub conditions: Vec<(&'a str, Value)>,
    /// The JSON Pointer of the parameter that sets `conditions`.
    pub conditions_at: &'a str,
    /// The column that the user has named as the id of the sensors.
    pub channel: Option<&'a str>,
    /// The columns and fields that the user has called mere labels.
    pub ignored: &'a [String],
    /// Whether the rows form a record over time, and are no separate items.
    pub is_record: bool,
}

/// The labels of the rows, for each column of values.
pub struct Labels<'a> {
    reader: Reader<'a>,
    /// In the order of [`Reader::values`].
    of_values: Vec<OfValue<'a>>,
    has_notes: bool,
    /// The sensors of each quantity. This is the plugin's state.
    sensors: BTreeMap<String, Sensors>,
    matter: bool,
}

struct OfValue<'a> {
    name: &'a str,
    quantity: &'a str,
    /// Whether the rows of this column show the sensors of its quantity.
    shows_sensors: bool,
    ids: Vec<(&'a ColumnInfo, IdField)>,
    statuses: Vec<(&'a ColumnInfo, StatusField)>,
}

/// What the labels of a row mean for one of its values.
#[derive(Default)]
pub struct Meaning<'a> {
    /// The channel, if the rows are of several sensors.
    pub channel: Option<Cow<'a, str>>,
    /// The status, if it reports a fault.
    pub fault: Option<String>,
    /// The earliest time that the value may be from, if that is not the time of its row.
    pub not_before: Option<i64>,
}

impl Meaning<'_> {
    /// Returns the attributes that say whether the reading is faulty, and how old it may be.
    pub fn marks(&self) -> impl Iterator<Item = (String, Value)> {
        let fault = self.fault.as_ref().map(|_| (FAULTY.to_owned(), true.into()));
        let not_before = self.not_before.map(|time| (NOT_BEFORE.to_owned(), time.into()));
        fault.into_iter().chain(not_before)
    }
}

impl<'a> Labels<'a> {
    /// Looks at the labels of all rows. `columns` are those of the substrate.
    ///
    /// # Errors
    /// If the sensors of one column measure different quantities, or the state is too large.
    pub fn survey(reader: Reader<'a>, columns: &'a [ColumnInfo], context: &Context) -> Result<Self, Error> {
        let has_ids = reader.channel.is_some() || (reader.is_record && !reader.has_units_by_row(columns));
        let has_notes = columns.iter().any(|column| column.name == notes::COLUMN);
        let mut of_values: Vec<OfValue<'a>> = Vec::new();
        for &(name, quantity) in &reader.values {
            let shows_sensors = has_ids && !of_values.iter().any(|earlier| earlier.quantity == quantity);
            let mut own = OfValue { name, quantity, shows_sensors, ids: Vec::new(), statuses: Vec::new() };
            for column in columns.iter().filter(|column| column.name != notes::COLUMN) {
                own.add(&reader, column, has_ids, has_notes);
            }
            of_values.push(own);
        }
        let state = context.load_state().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut labels =
            Self { reader, of_values, has_notes, sensors: state.unwrap_or_default(), matter: false };
        if labels.columns().next().is_some() {
            labels.follow_rows(context)?;
        }
        labels.matter |= labels.sensors.values().any(Sensors::are_several);
        Ok(labels)
    }

    /// Returns whether some row is faulty, was kept by a broker, or needs a channel.
    pub fn matter(&self) -> bool {
        self.matter
    }

    /// Returns the selection for reading the values. It has the labels only if they matter.
    pub fn selection(&self) -> Selection {
        self.reader.selection(self.columns().filter(|_| self.matter))
    }

    /// Returns what a row's labels mean for its value in the column at `position` of [`Reader::values`].
    ///
    /// # Errors
    /// If the batch is not of [`Self::selection`].
    pub fn meaning(
        &self,
        position: usize,
        batch: &Batch,
        row: usize,
        time: Option<i64>,
    ) -> Result<Meaning<'_>, SubstrateError> {
        let Some(own) = self.of_values.get(position).filter(|_| self.matter) else {
            return Ok(Meaning::default());
        };
        let notes = self.notes(batch, row)?;
        let labels = own.labels(&self.reader, batch, row, &notes)?;
        Ok(Meaning {
            channel: self.sensors.get(own.quantity).and_then(|sensors| sensors.channel(&labels)),
            fault: own.fault(&self.reader, batch, row, &notes)?,
            not_before: time.and_then(|time| notes.not_before(time)),
        })
    }

    /// Returns `template` with the attributes of a channel.
    pub fn of_channel(&self, template: &Series, channel: &str) -> Series {
        let series = template.clone().channel(channel, 0);
        match self.sensors.get(&template.quantity).and_then(Sensors::successor) {
            Some(first) => series.attribute(FIRST_CHANNEL, first),
            None => series,
        }
    }

    /// Returns `template` with all attributes that a row's labels give its reading.
    pub fn of_row(&self, template: &Series, meaning: &Meaning<'_>) -> Series {
        let mut series = match &meaning.channel {
            Some(channel) => self.of_channel(template, channel),
            None => template.clone(),
        };
        series.attributes.extend(meaning.marks());
        series
    }

    /// The columns from which the labels are read.
    fn columns(&self) -> impl Iterator<Item = &str> {
        let ids = self.of_values.iter().flat_map(|own| own.ids.iter().map(|(column, _)| *column));
        let statuses = self.of_values.iter().flat_map(|own| own.statuses.iter().map(|(column, _)| *column));
        let notes = if self.has_notes { Some(notes::COLUMN) } else { None };
        ids.chain(statuses).map(|column| column.name.as_str()).chain(notes)
    }

    fn follow_rows(&mut self, context: &Context) -> Result<(), Error> {
        let now = if self.reader.time.is_none() { context.now() } else { 0 };
        loop {
            // The reader of the values meets the same error, and knows what it means for them.
            let _ = self.note_rows(now, context);
            let mut has_split = false;
            for sensors in self.sensors.values_mut() {
                has_split |= sensors.split();
            }
            if !has_split {
                break;
            }
        }
        self.refuse_other_quantities()?;
        self.store(context)
    }

    /// `now` stands in for the times of rows that have none.
    fn note_rows(&mut self, now: i64, context: &Context) -> Result<(), SubstrateError> {
        let selection = self.reader.selection(self.columns());
        for batch in context.substrate().rows(&selection)? {
            if context.cancelled() {
                break;
            }
            let batch = batch?;
            let times = self.reader.time.map(|name| batch.time_column(name)).transpose()?;
            for row in 0..batch.rows() {
                let Some(time) = times.as_ref().map_or(Some(&now), |times| times.get(row)) else { continue };
                let notes = self.notes(&batch, row)?;
                for own in &self.of_values {
                    let Some(value) = batch.value(own.name, row)? else { continue };
                    self.matter |=
                        notes.kept.is_some() || own.fault(&self.reader, &batch, row, &notes)?.is_some();
                    if own.shows_sensors {
                        let mut labels = own.labels(&self.reader, &batch, row, &notes)?;
                        if labels.iter().any(|label| matches!(label.field.role, Role::Gateway | Role::Host)) {
                            labels.extend(self.reader.selected_ids(own.name));
                        }
                        let sensors = self.sensors.entry(own.quantity.to_owned()).or_default();
                        sensors.note(&labels, *time, value.as_f64());
                    }
                }
            }
        }
        Ok(())
    }

    /// In a table in long form, the labels may name quantities. Their values must not pass for one quantity.
    fn refuse_other_quantities(&self) -> Result<(), Error> {
        // A failed round would lose the messages, and with them any bad news.
        if self.has_notes || self.reader.channel.is_some() {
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

    fn notes(&self, batch: &Batch, row: usize) -> Result<Notes, SubstrateError> {
        if !self.has_notes {
            return Ok(Notes::default());
        }
        Ok(batch.text_column(notes::COLUMN)?.get(row).map(|cell| Notes::read(cell)).unwrap_or_default())
    }
}

impl<'a> OfValue<'a> {
    /// Adds a column if it may hold an id or a status.
    fn add(&mut self, reader: &Reader<'_>, column: &'a ColumnInfo, has_ids: bool, has_notes: bool) {
        if reader.channel == Some(&column.name) {
            self.ids.push((column, IdField::NAMED));
            return;
        }
        if !reader.is_free(&column.name) {
            return;
        }
        let is_text = column.kind == ColumnType::Text;
        let is_whole = column.kind == ColumnType::Integer && column.unit.is_none();
        let may_report = |status: &StatusField| {
            is_text || column.kind == ColumnType::Boolean || (is_whole && status.is_column_of_codes())
        };
        if let Some(status) = StatusField::of(&column.name, self.name).filter(may_report) {
            self.statuses.push((column, status));
        } else if has_ids && (is_text || is_whole) {
            let field = self.id_field(reader, &column.name, has_notes && column.name == TOPIC);
            self.ids.extend(field.map(|field| (column, field)));
        }
    }

    fn id_field(&self, reader: &Reader<'_>, name: &str, is_of_message: bool) -> Option<IdField> {
        if reader.channel.is_some() {
            return None;
        }
        let field = IdField::of(name, self.name)?;
        // With a condition, the user has said what the sensor is. Its device may then be replaced.
        Some(if is_of_message && reader.conditions.is_empty() { field.in_message() } else { field })
    }

    fn labels<'r>(
        &'r self,
        reader: &Reader<'_>,
        batch: &Batch,
        row: usize,
        notes: &'r Notes,
    ) -> Result<Vec<Label<'r>>, SubstrateError> {
        let mut labels = Vec::new();
        for (column, field) in &self.ids {
            if let Some(text) = batch.value(&column.name, row)?.as_ref().and_then(label_of) {
                labels.push(Label { name: &column.name, field: *field, text: text.into() });
            }
        }
        for (name, text) in notes.fields.iter().filter(|(name, _)| reader.is_free(name)) {
            if let Some(field) = self.id_field(reader, name, true) {
                labels.push(Label { name, field, text: text.into() });
            }
        }
        Ok(labels)
    }

    /// Returns the status of a row, if it reports a fault.
    fn fault(
        &self,
        reader: &Reader<'_>,
        batch: &Batch,
        row: usize,
        notes: &Notes,
    ) -> Result<Option<String>, SubstrateError> {
        for (column, status) in &self.statuses {
            if let Some(text) = batch.value(&column.name, row)?.as_ref().and_then(label_of)
                && status.reports_fault(&text)
            {
                return Ok(Some(text));
            }
        }
        Ok(notes.fault(self.name, |name| reader.is_free(name)).map(str::to_owned))
    }
}

/// Returns a cell as a label, unless it is empty.
fn label_of(cell: &Value) -> Option<String> {
    match cell {
        Value::Text(text) if !text.trim().is_empty() => Some(text.trim().to_owned()),
        Value::Integer(number) => Some(number.to_string()),
        Value::Number(number) => Some(number.to_string()),
        Value::Boolean(is_set) => Some(is_set.to_string()),
        _ => None,
    }
}

impl Reader<'_> {
    /// Returns the ids that the conditions select. They decide whether a gateway matters, like the ids in a row.
    fn selected_ids(&self, value: &str) -> impl Iterator<Item = Label<'_>> {
        self.conditions.iter().filter_map(move |(name, wanted)| {
            Some(Label { name, field: IdField::of(name, value)?, text: label_of(wanted)?.into() })
        })
    }

    fn is_value(&self, name: &str) -> bool {
        self.values.iter().any(|(column, _)| *column == name)
    }

    /// Returns whether the instrument's parameters say nothing about a column or a field.
    fn is_free(&self, name: &str) -> bool {
        !self.is_value(name)
            && self.uncertainty != Some(name)
            && !self.conditions.iter().any(|(column, _)| *column == name)
            && !self.ignored.iter().any(|ignored| ignored.eq_ignore_ascii_case(name))
    }

    /// Returns whether a column states units that differ from row to row. The host checks those only for a selection
    /// without labels.
    fn has_units_by_row(&self, columns: &[ColumnInfo]) -> bool {
        let names_units = |column: &ColumnInfo| {
            let name = column.name.to_lowercase();
            column.kind == ColumnType::Text
                && self.is_free(&column.name)
                && ["unit", "uom", "einheit"].iter().any(|word| name.contains(word))
                && IdField::of(&column.name, "").is_none()
        };
        columns.iter().any(|column| self.is_value(&column.name) && column.unit.is_none())
            && columns.iter().any(names_units)
    }

    fn selection<'n>(&'n self, labels: impl Iterator<Item = &'n str>) -> Selection {
        let values = self.values.iter().map(|(column, _)| *column);
        let mut names = Vec::new();
        for name in values.chain(self.time).chain(self.uncertainty).chain(labels) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        let mut selection = Selection::columns(names);
        for (column, wanted) in &self.conditions {
            selection = selection.where_equal(*column, wanted.clone());
        }
        selection
    }
}
