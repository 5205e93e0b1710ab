//! Writes the rows of one message as JSON lines, and a loss marker for each part that cannot be read.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use inquisitor_columns::notes::{self, Kept, Notes};
use inquisitor_model::cause::{Cause, CellProblem, Channel, Excerpt, RowFault, UnreadableRow};
use inquisitor_model::contact::ContactWords;
use inquisitor_model::loss::PossibleValues;
use serde_json::{Map, Value as Json};

use super::schema::{Declared, RECEIVED, Schema, topic_label};
use super::stated_units::{ExpectedUnit, conversion};
use super::{Decoded, MAX_BYTES, Message, Refused};
use crate::batch::ColumnType;
use crate::cell::Cell;
use crate::file::binary::to_base64;
use crate::file::cells::{self, ColumnState, Unreadable};
use crate::file::dialect::{Dialect, Notation, Syntax};
use crate::file::members::may_name_unit;
use crate::file::possible::Search;
use crate::file::record::Record;
use crate::file::time::rfc3339;
use crate::file::time::zone::Arrival;
use crate::file::value::Value;
use crate::lost::{Marker, Timeline};
use crate::parameters::shown;
use crate::units::Conversion;

/// The maximum size of a stored row in bytes.
const MAX_ROW_BYTES: usize = 64 << 10;
/// The number of bytes that rows must leave free, so that one loss marker with the longest reason always
/// fits.
const ROOM_FOR_MARKER: usize = 4 << 10;
/// The maximum number of reasons in [`Decoded::faults`].
const MAX_FAULTS: usize = 10;

type Labels = BTreeMap<String, String>;

/// The dialect and the per-column state for reading the records of a message.
pub(super) struct Reading<'a> {
    pub(super) dialect: &'a Dialect,
    /// For each declared column, the message's columns that may supply its value. See [`Schema::sources`].
    sources: &'a [Vec<usize>],
    states: Vec<ColumnState>,
    /// Whether the fields are stored as they are. The base64 of a binary message may spell one of the `null_values`.
    is_verbatim: bool,
}

impl<'a> Reading<'a> {
    pub(super) fn new(dialect: &'a Dialect, sources: &'a [Vec<usize>]) -> Self {
        Self {
            dialect,
            sources,
            states: vec![ColumnState::default(); dialect.columns.len()],
            is_verbatim: false,
        }
    }

    /// Lets the arrival of the message settle local times that the clocks show twice.
    pub(super) fn set_arrival(&mut self, arrival: Option<Arrival>) {
        self.states.fill(ColumnState::new(arrival));
    }

    /// Returns the ids and statuses of a record that are not declared as columns.
    fn notes(&self, record: &Record) -> Notes {
        if matches!(self.dialect.syntax, Syntax::Named { .. }) {
            return record.notes.clone();
        }
        let mut notes = Notes::default();
        for (field, column) in self.dialect.columns.iter().enumerate() {
            if !self.sources.iter().any(|sources| sources.contains(&field)) {
                notes.add(&column.info.name, || record.text(field).into_owned());
            }
        }
        notes
    }

    /// Reads records whose fields the host has written itself.
    pub(super) fn verbatim(dialect: &'a Dialect, sources: &'a [Vec<usize>]) -> Self {
        Self { is_verbatim: true, ..Self::new(dialect, sources) }
    }

    /// Returns the name and the text of each field of a record that may hold a unit.
    fn unit_fields<'r>(&self, record: &'r Record) -> Cow<'r, [(String, String)]> {
        if matches!(self.dialect.syntax, Syntax::Named { .. }) {
            return Cow::Borrowed(&record.units);
        }
        let names = self.dialect.columns.iter().map(|column| &column.info.name).enumerate();
        let fields = names.filter(|(_, name)| may_name_unit(name));
        fields.map(|(field, name)| (name.clone(), record.text(field).into_owned())).collect()
    }

    /// Converts a cell to the JSON value that is stored for it. The value is `null` if the cell has no value.
    fn stored(
        &mut self,
        record: &Record,
        source: usize,
        target: &Declared,
    ) -> Result<(Json, Option<i64>), Unreadable> {
        if self.is_verbatim {
            return Ok((record.text(source).into(), None));
        }
        let info = &self.dialect.columns[source].info;
        let numbers = &self.dialect.numbers;
        // If the column has no declared unit, store the value as text together with its unit. The reader that
        // later reads the stored rows takes the unit from that text.
        let needs_unit = target.info.unit.is_none() && info.kind == ColumnType::Number;
        if needs_unit && matches!(numbers.value(record.trimmed(source)), Value::Number(_, Some(_))) {
            return Ok((record.text(source).replace(',', ".").into(), None));
        }
        Ok(match cells::read(self.dialect, source, record, &mut self.states[source])? {
            Cell::Absent => (Json::Null, None),
            _ if info.kind != target.info.kind => {
                return Err(Unreadable::Cell(Box::new(RowFault::Cell {
                    column: Excerpt::of(&info.name),
                    text: Excerpt::of(&record.text(source)),
                    problem: CellProblem::NoDate,
                })));
            }
            Cell::Number(number) if let Some(unit) = info.unit.as_ref().filter(|_| needs_unit) => {
                (format!("{number:?} {unit}").into(), None)
            }
            Cell::Number(number) => (number.into(), None),
            Cell::Integer(integer) => (integer.into(), None),
            Cell::Text(text) => (text.into(), None),
            Cell::Bytes(bytes) => (to_base64(&bytes).into(), None),
            Cell::Boolean(flag) => (flag.into(), None),
            Cell::Timestamp(time) => (rfc3339(time).into(), Some(time)),
        })
    }
}

/// The values that one record has for the columns that the manifest declares.
#[derive(Default)]
struct Row<'a> {
    members: Map<String, Json>,
    labels: Labels,
    time: Option<i64>,
    /// Whether any declared column has a time. Instruments may take their times from different columns.
    has_any_time: bool,
    /// The non-time columns that appear in the record, with or without a value.
    named: Vec<&'a Declared>,
    /// The cells that cannot be read, each with the reason.
    unreadable: Vec<(&'a Declared, RowFault)>,
    /// Whether one of the unreadable cells is the row's time.
    has_unreadable_time: bool,
}

/// The known details of an unreadable part of a message. See [`Marker`].
struct LostPart {
    fault: RowFault,
    labels: Labels,
    has_all_labels: bool,
    columns: Option<BTreeSet<String>>,
    values: BTreeMap<String, PossibleValues>,
}

impl LostPart {
    /// Creates a `LostPart` for data that may have included any column, and may have had more labels than
    /// `labels`.
    fn any(fault: RowFault, labels: Labels) -> Self {
        Self { fault, labels, has_all_labels: false, columns: None, values: BTreeMap::new() }
    }
}

pub(super) struct Collector<'a> {
    schema: &'a Schema,
    expected_units: &'a [ExpectedUnit],
    /// The columns that an instrument reads as a contact.
    contact_columns: BTreeSet<&'a str>,
    message: &'a Message<'a>,
    decoded: Decoded,
    timeline: Timeline,
    /// For each set of labels, the number of times that each value column has occurred in rows without a
    /// time. The labels identify the thing that a row describes.
    untimed: HashMap<Labels, HashMap<&'a str, i64>>,
    has_values: bool,
}

impl<'a> Collector<'a> {
    pub(super) fn new(
        schema: &'a Schema,
        expected_units: &'a [ExpectedUnit],
        message: &'a Message<'a>,
    ) -> Self {
        let (decoded, timeline, untimed) = Default::default();
        let contacts = expected_units.iter().filter(|one| ContactWords::of_unit(&one.unit).is_some());
        let contact_columns = contacts.map(|one| one.column.as_str()).collect();
        Self {
            schema,
            expected_units,
            contact_columns,
            message,
            decoded,
            timeline,
            untimed,
            has_values: false,
        }
    }

    /// Returns when the message arrived.
    pub(super) fn received(&self) -> i64 {
        self.message.received
    }

    /// Returns true if no row so far had a value for a declared column, and no row was unreadable.
    pub(super) fn lacks_values(&self) -> bool {
        !self.has_values && self.decoded.unreadable == 0
    }

    /// Returns the value of a column that comes from the broker's topic instead of the message body.
    fn of_topic(&self, column: &Declared) -> Option<&'a str> {
        topic_label(self.message.topic?, &column.info.name)
    }

    fn row(&self, record: &Record, reading: &mut Reading<'_>) -> Row<'a> {
        let mut row = Row::default();
        for (position, (column, sources)) in self.schema.columns.iter().zip(reading.sources).enumerate() {
            let name = &column.info.name;
            let is_time = self.schema.time == Some(position);
            let stored = match self.of_topic(column) {
                Some(text) => Ok((text.into(), None)),
                None if name == RECEIVED && self.message.topic.is_some() => continue,
                None => {
                    if column.info.kind != ColumnType::Timestamp
                        && sources.iter().any(|source| record.is_named(*source))
                    {
                        row.named.push(column);
                    }
                    let Some(source) = sources.iter().find(|source| !record.get(**source).is_empty()) else {
                        continue;
                    };
                    reading.stored(record, *source, column)
                }
            };
            match stored {
                Ok((Json::Null, _)) => {}
                Ok((value, time)) => {
                    let label = value.as_str().filter(|_| column.info.kind == ColumnType::Text);
                    row.labels.extend(label.map(|label| (name.clone(), label.to_owned())));
                    row.time = row.time.or(time.filter(|_| is_time));
                    row.has_any_time |= time.is_some();
                    row.members.insert(name.clone(), value);
                }
                Err(why) => {
                    row.has_unreadable_time |= is_time;
                    row.unreadable.push((column, why.into_fault()));
                }
            }
        }
        for (column, sources) in self.schema.columns.iter().zip(reading.sources) {
            if self.contact_columns.contains(column.info.name.as_str())
                && let Some(&source) = sources.iter().find(|source| !record.get(**source).is_empty())
                && record.why_unreadable(source).is_none()
                && !reading.dialect.numbers.is_null(record.trimmed(source))
            {
                self.read_contact(&mut row, column, &record.text(source));
            }
        }
        let unit_fields = reading.unit_fields(record);
        if !unit_fields.is_empty() {
            let is_json =
                matches!(reading.dialect.syntax, Syntax::Named { notation: Notation::Json { .. }, .. });
            let values = row.named.iter().filter(|column| column.is_value).count();
            // A declared field such as `unit` may name a machine.
            let are_labels = unit_fields.iter().any(|(name, _)| row.labels.contains_key(name));
            let is_only_value = is_json && values == 1 && !record.has_other_numbers && !are_labels;
            for column in self.schema.columns.iter().filter(|column| column.is_value) {
                self.apply_stated_unit(&mut row, column, &unit_fields, is_only_value);
            }
        }
        row
    }

    /// Returns the units of the instruments that may read this column of a row.
    fn units_of_readers(&self, row: &Row<'a>, column: &str) -> BTreeSet<&'a str> {
        let label = |name: &str| {
            // Only a text is a label. A column of another type rules no instrument out.
            let is_text =
                |column: &Declared| column.info.name == name && column.info.kind == ColumnType::Text;
            match row.labels.get(name) {
                Some(label) => Some(label.as_str()),
                None if self.schema.columns.iter().any(is_text) => Some(""),
                None => None,
            }
        };
        let readers =
            self.expected_units.iter().filter(|one| one.column == column && one.conditions.may_hold(label));
        readers.map(|one| one.unit.as_str()).collect()
    }

    /// Stores the number of a contact's word. A word that names no state is lost. The column may also hold the numbers
    /// of other devices, which stay as they are.
    fn read_contact(&self, row: &mut Row<'a>, column: &'a Declared, word: &str) {
        let name = &column.info.name;
        let units = self.units_of_readers(row, name);
        let words = units.iter().find_map(|unit| ContactWords::of_unit(unit));
        // The word of a contact that nobody watches is no mistake of its sender.
        if words.is_some() || units.is_empty() {
            row.unreadable.retain(|(other, _)| !std::ptr::eq(*other, column));
        }
        let Some(words) = words else { return };
        let message = match words.number(word) {
            Some(number) if units.len() == 1 => {
                row.members.insert(name.clone(), number.into());
                return;
            }
            Some(_) => format!("several instruments read the contact {} with different units", shown(name)),
            None => format!(
                "the contact {} says {}, which is neither {} nor {}",
                shown(name),
                shown(word),
                shown(words.zero),
                shown(words.one)
            ),
        };
        row.members.remove(name);
        row.unreadable.push((column, RowFault::Refused { message }));
    }

    /// Converts a value whose unit another field of its row states. The value is lost if that is not possible.
    fn apply_stated_unit(
        &self,
        row: &mut Row<'a>,
        column: &'a Declared,
        fields: &[(String, String)],
        is_only_value: bool,
    ) {
        let name = &column.info.name;
        let Some(value) = row.members.get(name).and_then(Json::as_f64) else { return };

        let expected: BTreeSet<&str> = match &column.info.unit {
            Some(declared) => BTreeSet::from([declared.as_str()]),
            None => self.units_of_readers(row, name),
        };
        let mut conversions = expected.iter().map(|unit| conversion(name, unit, fields, is_only_value));
        let Some(mut first) = conversions.next() else { return };
        // The row is stored once, so it cannot serve instruments that expect different units.
        if conversions.any(|other| other != first) {
            first = Err(CellProblem::UnexpectedUnit);
        }
        match first {
            Ok(conversion) if conversion == Conversion::NONE => {}
            Ok(conversion) => drop(row.members.insert(name.clone(), conversion.apply(value).into())),
            Err(problem) => {
                row.members.remove(name);
                let text = Excerpt::of(&value.to_string());
                row.unreadable.push((column, RowFault::Cell { column: Excerpt::of(name), text, problem }));
            }
        }
    }

    /// Adds a record to the output as a row, or as a loss marker if it cannot be read.
    pub(super) fn take(&mut self, record: &Record, reading: &mut Reading<'_>) -> Result<(), Refused> {
        let mut row = self.row(record, reading);
        // The time is capped at the arrival time. A loss in the future would lie outside the period that a
        // requirement judges.
        let time = row.time.map(|time| time.min(self.message.received));
        time.into_iter().for_each(|time| self.timeline.pass(time));
        let lost_part = |fault: &RowFault, columns: &mut dyn Iterator<Item = &Declared>| LostPart {
            fault: fault.clone(),
            labels: row.labels.clone(),
            has_all_labels: true,
            columns: Some(columns.map(|column| column.info.name.clone()).collect()),
            values: BTreeMap::new(),
        };
        if let Some(fault) = &record.fault {
            let lost = LostPart {
                fault: fault.why.clone(),
                labels: row.labels.clone(),
                has_all_labels: fault.has_all_labels,
                columns: fault.columns.clone(),
                values: BTreeMap::new(),
            };
            self.mark(Some(record), lost, time);
            return Ok(());
        }
        if row.named.is_empty() {
            self.decoded.ignored += 1;
            return Ok(());
        }
        let is_read =
            |column: &&Declared| !row.unreadable.iter().any(|(other, _)| std::ptr::eq(*other, *column));
        let values = || row.named.iter().copied().filter(|column| column.is_value).filter(is_read);
        let mut lost = row.unreadable.first().map(|(_, why)| match row.has_unreadable_time {
            true => lost_part(why, &mut row.named.iter().copied()),
            false => lost_part(why, &mut row.unreadable.iter().map(|(column, _)| *column)),
        });
        if let Some(lost) = &mut lost {
            lost.values = self.lost_values(&row, record, reading);
        }
        let has_value = values().next().is_some() && !row.has_unreadable_time;
        let is_counted = has_value || lost.is_none();
        let mut arrival = self.message.received;
        let mut notes = reading.notes(record);
        notes.kept = self.message.kept_since.map(|from| Kept { from, until: arrival });
        if row.time.is_none() && has_value {
            // If a column repeats in rows without a time, each repetition gets a distinct time, so that
            // alarms and limits see every value.
            let mut labels = row.labels.clone();
            labels.extend(notes.fields.clone());
            let seen = self.untimed.entry(labels).or_default();
            let count = |column: &'a Declared| {
                *seen.entry(&column.info.name).and_modify(|count| *count += 1).or_insert(0)
            };
            let repetitions = values().map(count).max().unwrap_or(0);
            arrival = arrival.saturating_add(repetitions);
            if let Some(column) = self
                .schema
                .columns
                .iter()
                .find(|column| column.is_own_time && repetitions > 0 && !row.has_any_time)
            {
                let why = RowFault::RepeatedWithoutTime { time_column: column.info.name.clone() };
                lost = Some(lost_part(&why, &mut row.named.iter().copied().filter(|column| column.is_value)));
            }
        }
        for column in
            self.schema.columns.iter().filter(|column| column.is_own_time || column.info.name == RECEIVED)
        {
            row.members.entry(&column.info.name).or_insert_with(|| rfc3339(arrival).into());
        }
        row.members.extend(notes.to_cell().map(|cell| (notes::COLUMN.to_owned(), cell.into())));
        let line = format!("{}\n", Json::Object(std::mem::take(&mut row.members)));
        if line.len() > MAX_ROW_BYTES {
            lost = Some(LostPart::any(RowFault::TooLarge { max_bytes: MAX_ROW_BYTES }, Labels::new()));
        } else if !row.has_unreadable_time {
            self.decoded.lines.push_str(&line);
            self.decoded.rows += usize::from(is_counted);
            self.has_values |= has_value;
        }
        if let Some(lost) = lost {
            self.mark(Some(record), lost, time);
        }
        // JSON repeats the column names in every row, so a table may exceed the size limit once it is
        // converted.
        if self.decoded.lines.len() > MAX_BYTES - ROOM_FOR_MARKER { Err(Refused::TooLarge) } else { Ok(()) }
    }

    /// Returns the numbers that the lost cells of a row could stand for. A row without a readable time loses all its cells.
    fn lost_values(
        &self,
        row: &Row<'a>,
        record: &Record,
        reading: &Reading<'_>,
    ) -> BTreeMap<String, PossibleValues> {
        let mut lost = BTreeMap::new();
        for (column, sources) in self.schema.columns.iter().zip(reading.sources) {
            let name = &column.info.name;
            let is_unreadable = row.unreadable.iter().any(|(other, _)| std::ptr::eq(*other, column));
            if !column.is_value || !(is_unreadable || row.has_unreadable_time) {
                continue;
            }
            let mut values = PossibleValues::default();
            // A stored number is already converted from the unit that its row states.
            if let Some(number) = row.members.get(name).and_then(Json::as_f64) {
                values.add(number, column.info.unit.as_deref());
            } else {
                let mut search = Search::new(reading.dialect, sources);
                sources.iter().for_each(|source| search.add_cell(*source, record.trimmed(*source)));
                values = search.finish();
            }
            if !values.is_empty() {
                lost.insert(name.clone(), values);
            }
        }
        lost
    }

    /// Adds a marker that reports the whole message, or the rest of it, as lost.
    pub(super) fn lose(&mut self, fault: RowFault) {
        let label = |column: &Declared| Some((column.info.name.clone(), self.of_topic(column)?.to_owned()));
        let labels = self.schema.columns.iter().filter_map(label).collect();
        self.mark(None, LostPart::any(fault, labels), None);
    }

    fn mark(&mut self, record: Option<&Record>, lost: LostPart, time: Option<i64>) {
        let LostPart { fault, labels, has_all_labels, columns, values } = lost;
        // Most messages from a broker have only one row, so the reason need not state its position.
        let is_alone =
            |record: &&Record| self.message.topic.is_some() && record.line <= 1 && record.item.is_none();
        let place = record.filter(|record| !is_alone(record)).map(Record::place);
        let row = UnreadableRow { place, ..UnreadableRow::new(fault) };
        self.decoded.unreadable += 1;
        if self.decoded.faults.len() < MAX_FAULTS {
            self.decoded.faults.push(row.clone().into());
        }
        let channel = match self.message.topic {
            Some(topic) => Channel::Broker { topic: Excerpt::of(topic) },
            None => Channel::Push,
        };
        let mut cause = Cause::from(UnreadableRow { channel: Some(channel), ..row });
        cause.shorten();
        let marker = Marker { labels, has_all_labels, columns, values, ..Marker::new(cause) };
        self.timeline.add(marker, time.map(|time| (time, time)));
    }

    /// Appends the loss markers after the rows, and returns the result.
    pub(super) fn finish(mut self) -> Decoded {
        let markers = std::mem::take(&mut *self.timeline.finish()).at(self.message.received);
        let room = MAX_BYTES.saturating_sub(self.decoded.lines.len());
        self.decoded.lines.push_str(&markers.into_lines(room));
        self.decoded
    }
}
