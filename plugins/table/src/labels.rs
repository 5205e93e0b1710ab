//! What a row says beside its values: which sensor it is from, whether that sensor is faulty, and how old it may be.
//!
//! A first look at the rows decides whether any of that matters. If it does not, the values are read without their labels.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_columns::labels::{IdField, StatusField};
use inquisitor_columns::notes::{self, Notes};
use inquisitor_columns::quantity_in;
use inquisitor_columns::sensors::{Label, Sensors};
use inquisitor_sdk::{Batch, ColumnInfo, ColumnType, Context, Error, SubstrateError};

use crate::parameters::{Plan, ValueColumn};

/// The column with the topic of a broker's message.
const TOPIC: &str = "topic";

/// The labels of the rows, for each column of values.
pub(crate) struct Labels<'p> {
    plan: &'p Plan<'p>,
    /// In the order of [`Plan::values`].
    of_values: Vec<OfValue<'p>>,
    has_notes: bool,
    /// Whether different ids become channels.
    has_ids: bool,
    /// The sensors of each quantity. This is the plugin's state.
    sensors: BTreeMap<String, Sensors>,
    /// Whether some row is faulty, was kept by a broker, or needs a channel.
    pub(crate) matter: bool,
}

struct OfValue<'p> {
    value: &'p ValueColumn,
    ids: Vec<(&'p ColumnInfo, IdField)>,
    statuses: Vec<(&'p ColumnInfo, StatusField)>,
}

/// What the labels of a row mean for one of its values.
#[derive(Default)]
pub(crate) struct Meaning<'a> {
    pub(crate) channel: Option<Cow<'a, str>>,
    /// The status, if it reports a fault.
    pub(crate) fault: Option<String>,
    /// The earliest time that the value may be from, if that is not the time of its row.
    pub(crate) not_before: Option<i64>,
}

impl<'p> Labels<'p> {
    /// Looks at the labels of all rows. `is_round` is true in a watch, where rows without times form a record too.
    pub(crate) fn survey(
        plan: &'p Plan<'p>,
        columns: &'p [ColumnInfo],
        is_round: bool,
        context: &Context,
    ) -> Result<Self, Error> {
        let is_record = plan.time.is_some() || (is_round && !plan.has_separate_items);
        let has_ids = plan.channel.is_some() || (is_record && !has_units_by_row(plan, columns));
        let has_notes = columns.iter().any(|column| column.name == notes::COLUMN);
        let of_values =
            plan.values.iter().map(|value| OfValue::new(plan, columns, value, has_ids, has_notes));
        let state = context.load_state().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut labels = Self {
            plan,
            of_values: of_values.collect(),
            has_notes,
            has_ids,
            sensors: state.unwrap_or_default(),
            matter: false,
        };
        if labels.columns().next().is_some() {
            labels.follow_rows(context)?;
        }
        labels.matter |= labels.sensors.values().any(Sensors::are_several);
        Ok(labels)
    }

    /// The columns from which the labels are read.
    pub(crate) fn columns(&self) -> impl Iterator<Item = &str> {
        let ids = self.of_values.iter().flat_map(|own| own.ids.iter().map(|(column, _)| *column));
        let statuses = self.of_values.iter().flat_map(|own| own.statuses.iter().map(|(column, _)| *column));
        let notes = if self.has_notes { Some(notes::COLUMN) } else { None };
        ids.chain(statuses).map(|column| column.name.as_str()).chain(notes)
    }

    fn follow_rows(&mut self, context: &Context) -> Result<(), Error> {
        let now = if self.plan.time.is_none() { context.now() } else { 0 };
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
        let selection = self.plan.selection(self.columns());
        for batch in context.substrate().rows(&selection)? {
            if context.cancelled() {
                break;
            }
            let batch = batch?;
            let times = self.plan.time.as_deref().map(|name| batch.time_column(name)).transpose()?;
            for row in 0..batch.rows() {
                let Some(time) = times.as_ref().map_or(Some(&now), |times| times.get(row)) else { continue };
                let notes = self.notes(&batch, row)?;
                for own in &self.of_values {
                    if batch.value(&own.value.name, row)?.is_none() {
                        continue;
                    }
                    self.matter |=
                        notes.kept.is_some() || own.fault(self.plan, &batch, row, &notes)?.is_some();
                    // The extremes of a sensor have the labels of its main column.
                    if self.has_ids && !own.value.is_extreme {
                        let labels = own.labels(self.plan, &batch, row, &notes)?;
                        self.sensors.entry(own.value.quantity.clone()).or_default().note(&labels, *time);
                    }
                }
            }
        }
        Ok(())
    }

    /// In a table in long form, the labels may name quantities. Their values must not pass for one quantity.
    fn refuse_other_quantities(&self) -> Result<(), Error> {
        // A failed round would lose the messages, and with them any bad news.
        if self.has_notes || self.plan.channel.is_some() {
            return Ok(());
        }
        for sensors in self.sensors.values() {
            let quantities: BTreeSet<&str> = sensors.channels().filter_map(quantity_in).collect();
            if quantities.len() > 1 {
                let quantities = Vec::from_iter(quantities).join(" and ");
                let message = format!("the rows hold {quantities}; choose the rows of one quantity");
                return Err(Error::invalid("/where", message));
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

    /// Returns what a row's labels mean for its value in the column at `position` of [`Plan::values`].
    pub(crate) fn meaning(
        &self,
        position: usize,
        batch: &Batch,
        row: usize,
        time: Option<i64>,
    ) -> Result<Meaning<'_>, SubstrateError> {
        if !self.matter {
            return Ok(Meaning::default());
        }
        let own = &self.of_values[position];
        let notes = self.notes(batch, row)?;
        let labels = own.labels(self.plan, batch, row, &notes)?;
        Ok(Meaning {
            channel: self.sensors.get(&own.value.quantity).and_then(|sensors| sensors.channel(&labels)),
            fault: own.fault(self.plan, batch, row, &notes)?,
            not_before: time.and_then(|time| notes.not_before(time)),
        })
    }

    /// See [`Sensors::successor`].
    pub(crate) fn successor(&self, quantity: &str) -> Option<&str> {
        self.sensors.get(quantity)?.successor()
    }
}

impl<'p> OfValue<'p> {
    fn new(
        plan: &Plan<'_>,
        columns: &'p [ColumnInfo],
        value: &'p ValueColumn,
        has_ids: bool,
        has_notes: bool,
    ) -> Self {
        let mut own = Self { value, ids: Vec::new(), statuses: Vec::new() };
        for column in columns.iter().filter(|column| column.name != notes::COLUMN) {
            let is_text = column.kind == ColumnType::Text;
            if plan.channel.as_ref() == Some(&column.name) {
                own.ids.push((column, IdField::NAMED));
                continue;
            }
            if !plan.is_free(&column.name) {
                continue;
            }
            if let Some(status) = StatusField::of(&column.name, &value.name).filter(|_| is_text) {
                own.statuses.push((column, status));
            } else if has_ids && (is_text || (column.kind == ColumnType::Integer && column.unit.is_none())) {
                let is_of_message = has_notes && column.name == TOPIC;
                own.ids.extend(own.id_field(plan, &column.name, is_of_message).map(|field| (column, field)));
            }
        }
        own
    }

    fn id_field(&self, plan: &Plan<'_>, name: &str, is_of_message: bool) -> Option<IdField> {
        if plan.channel.is_some() {
            return None;
        }
        let field = IdField::of(name, &self.value.name)?;
        // With `where`, the user has said what the sensor is. Its device may then be replaced.
        Some(if is_of_message && plan.conditions.is_empty() { field.in_message() } else { field })
    }

    fn labels<'a>(
        &'a self,
        plan: &Plan<'_>,
        batch: &Batch,
        row: usize,
        notes: &'a Notes,
    ) -> Result<Vec<Label<'a>>, SubstrateError> {
        let mut labels = Vec::new();
        for (column, field) in &self.ids {
            let text = match column.kind {
                ColumnType::Integer => batch.i64_column(&column.name)?.get(row).map(i64::to_string),
                _ => batch.text_column(&column.name)?.get(row).map(|text| text.trim().to_owned()),
            };
            if let Some(text) = text.filter(|text| !text.is_empty()) {
                labels.push(Label { name: &column.name, field: *field, text: text.into() });
            }
        }
        for (name, text) in notes.fields.iter().filter(|(name, _)| plan.is_free(name)) {
            if let Some(field) = self.id_field(plan, name, true) {
                labels.push(Label { name, field, text: text.into() });
            }
        }
        Ok(labels)
    }

    /// Returns the status of a row, if it reports a fault.
    fn fault(
        &self,
        plan: &Plan<'_>,
        batch: &Batch,
        row: usize,
        notes: &Notes,
    ) -> Result<Option<String>, SubstrateError> {
        for (column, status) in &self.statuses {
            if let Some(text) = batch.text_column(&column.name)?.get(row)
                && status.reports_fault(text)
            {
                return Ok(Some(text.trim().to_owned()));
            }
        }
        Ok(notes.fault(&self.value.name, |name| plan.is_free(name)).map(str::to_owned))
    }
}

/// Returns whether a column states units that differ from row to row. The host checks those only for a reader without labels.
fn has_units_by_row(plan: &Plan<'_>, columns: &[ColumnInfo]) -> bool {
    let is_value = |column: &ColumnInfo| plan.values.iter().any(|value| value.name == column.name);
    let names_units = |column: &ColumnInfo| {
        let name = column.name.to_lowercase();
        column.kind == ColumnType::Text
            && plan.is_free(&column.name)
            && ["unit", "uom", "einheit"].iter().any(|word| name.contains(word))
    };
    columns.iter().any(|column| is_value(column) && column.unit.is_none()) && columns.iter().any(names_units)
}
