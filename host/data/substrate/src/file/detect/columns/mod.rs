//! Determines the columns of a table: their names, and the properties that the other detection steps find.

mod declared;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use inquisitor_columns::quantity_in;
use inquisitor_model::explanation::Explanation;
use inquisitor_values::Parameter;
use serde_json::Value as Json;

use super::clock::{Evidence, stated_date, stated_start};
use super::kinds::Seen;
use super::marks::{self, Marks};
use super::order::Votes;
use super::refusal::Refusal;
use super::sample::Sample;
use super::settings::Settings;
use super::times::{Search, Times};
use super::unit_words::{UnitWords, unit_row};
use super::{captions, logger, names, roles, units};
use crate::batch::{ColumnInfo, ColumnType, SourceError};
use crate::description::Description;
use crate::file::delimited::Layout;
use crate::file::dialect::{Column, Dialect, Numbers, Syntax};
use crate::file::options::Options;
use crate::file::origin::Origin;
use crate::file::points::MEASUREMENT;
use crate::file::record::Record;
use crate::file::supplied::{ELAPSED, Supplied};
use crate::file::time::written::Written;
use crate::file::time::{Clock, Format};
use crate::file::value::{Value, integer, other_mark};
use crate::guess::Guess;
use crate::hints::Hints;
use crate::parameters::{ExplainedProblem, nearest, position_of, shown};
use crate::unit_names::named;
use crate::units::Conversion;
use crate::words::words;

/// The maximum number of distinct units that are tracked in one column.
const MAX_UNITS: usize = 64;

/// The state of the columns during detection.
struct Table<'a> {
    options: &'a Options,
    origin: Origin,
    layout: Option<&'a Layout>,
    sample: Sample,
    numbers: Numbers,
    columns: Vec<Column>,
    join: Vec<usize>,
    hints: Hints,
}

/// What [`Table::survey`] has found.
struct Surveyed {
    votes: Votes,
    /// The columns that hold only 0 and 1.
    flags: Vec<usize>,
}

pub(super) fn dialect(
    mut syntax: Syntax,
    sample: Sample,
    settings: &Settings,
    options: &Options,
    origin: Origin,
    description: &mut Description,
) -> Result<Dialect, Refusal> {
    let (layout, mut names) = match &syntax {
        Syntax::Delimited(layout) => (Some(&**layout), column_names(layout, options)?),
        Syntax::Named { members, .. } => (None, members.names.clone()),
    };
    if let Some(layout) = layout.filter(|_| options.columns.is_none()) {
        description.captions = captions::of(&names, layout);
        description.hints.namesakes = captions::namesakes(&names, layout);
    }
    if layout.is_some_and(|layout| matches!(layout.supplied, Supplied::Elapsed { .. })) {
        names.push(ELAPSED.to_owned());
    }
    let header_units = units::of_header(&names, layout);
    let marks = match layout {
        Some(layout) => detect_marks(&sample, layout, &header_units, options, description),
        None => Marks { decimal: options.mark.unwrap_or(b'.'), has_thousands: false, open: Vec::new() },
    };
    let numbers = Numbers::new(marks.decimal, marks.has_thousands, &options.null_values);
    let hints = std::mem::take(&mut description.hints);
    let mut table =
        Table { options, origin, layout, sample, numbers, hints, columns: Vec::new(), join: Vec::new() };
    for (name, unit) in names.into_iter().zip(header_units) {
        table.add(name, unit);
    }
    if let Syntax::Named { members, .. } = &syntax {
        members.nested.iter().for_each(|column| table.columns[*column].is_nested = true);
        table.hints.left_out.clone_from(&members.left_out);
    }
    if origin == Origin::Finished && !options.is_message {
        table.find_unit_words(settings);
    }
    let times = table.find_times(description)?;
    if times.is_none() && origin == Origin::Finished {
        table.hints.elapsed = table.search().elapsed();
    }
    table.find_units(description);
    let Surveyed { votes, flags } = table.survey(times.as_ref(), &marks.open, description)?;
    if !options.is_message {
        table.note_stated_units();
    }
    table.declare_layout_units(description);
    table.declare_units(description);
    let time_column = times.as_ref().map(|times| times.columns[0]);
    table.find_case_sensitive_labels(time_column);
    let clock = match &times {
        Some(times) => table.clock(times, &votes, description)?,
        None => Clock::default(),
    };
    table.describe(time_column, description);
    if !options.is_message {
        table.describe_roles(&flags, settings.columns_beside, description);
    }
    table.hide_ignored();
    let Table { columns, join, numbers, hints, .. } = table;
    description.hints = hints;
    if let Syntax::Named { members, .. } = &mut syntax {
        let members = Arc::make_mut(members);
        members.values = values(&columns).collect();
        members.notes_units = options.is_message;
    }
    Ok(Dialect { syntax, columns, join, time_column, clock, numbers })
}

/// Detects the marks of delimited text, and records them in the description.
fn detect_marks(
    sample: &Sample,
    layout: &Layout,
    units: &[Option<&str>],
    options: &Options,
    description: &mut Description,
) -> Marks {
    let given = if layout.splits_numbers { options.mark.or(Some(b',')) } else { options.mark };
    let mut marks = marks::detect(sample, layout.delimiter, units, given);
    // One message is too little evidence.
    marks.has_thousands = options.has_thousands || (marks.has_thousands && !options.is_message);
    description.parameters.insert("decimal".to_owned(), marks::name(marks.decimal).into());
    if marks.has_thousands {
        let separator = marks::name(other_mark(marks.decimal));
        if description.parameters.insert("thousands".to_owned(), separator.into()).is_none() {
            description.assumptions.push(format!("The {separator} in numbers separates thousands.").into());
        }
    }
    marks
}

/// Returns the indexes of the columns with measured values, which hold numbers, booleans or bytes. If
/// there are none, returns the text columns instead, except for the one named [`MEASUREMENT`].
pub(in crate::file) fn values(columns: &[Column]) -> impl Iterator<Item = usize> {
    let is_value = |column: &Column| {
        is_numeric(column) || matches!(column.info.kind, ColumnType::Boolean | ColumnType::Bytes)
    };
    let has_values = columns.iter().any(is_value);
    (0..columns.len()).filter(move |column| {
        let ColumnInfo { name, kind, .. } = &columns[*column].info;
        is_value(&columns[*column]) || (!has_values && *kind == ColumnType::Text && name != MEASUREMENT)
    })
}

/// Returns the column names from the `columns` parameter or from the header. An empty name is replaced by one
/// like `column 3`, and a repeated name is numbered, as in `Temp (2)`.
fn column_names(layout: &Layout, options: &Options) -> Result<Vec<String>, Refusal> {
    match (&options.columns, &layout.header) {
        (Some(columns), _) if columns.len() == layout.width => Ok(columns.clone()),
        (Some(columns), _) => Err(Refusal::malformed(format!(
            "`columns` names {} columns and the header {}",
            columns.len(),
            layout.width
        ))),
        (None, header) => {
            let mut written: Vec<String> = (0..layout.width).map(|column| layout.heading(column)).collect();
            let channels: Vec<String> = layout.preamble.iter().filter_map(channel).collect();
            if let Some(first) = layout.width.checked_sub(channels.len()).filter(|_| header.is_none()) {
                written.splice(first.., channels);
            }
            let mut taken: HashSet<String> = written.iter().cloned().collect();
            let name = |(column, name): (usize, &String)| match name.as_str() {
                "" => unused(&format!("column {}", column + 1), &mut taken),
                name if written[..column].iter().any(|other| other == name) => unused(name, &mut taken),
                name => name.to_owned(),
            };
            Ok(written.iter().enumerate().map(name).collect())
        }
    }
}

/// Extracts the channel name from a preamble line whose fields are, for example, `Channel 1:` and
/// `Temperature (°C)`. The channels correspond to the last columns of the table.
fn channel(line: &Record) -> Option<String> {
    let is_key = |field: &usize| line.text(*field).ends_with(':') && words(&line.text(*field)) == ["channel"];
    let key = (0..line.filled().saturating_sub(1)).find(is_key)?;
    Some(line.text(key + 1).into_owned())
}

fn unused(name: &str, taken: &mut HashSet<String>) -> String {
    let mut candidate = name.to_owned();
    let mut number = 1;
    while !taken.insert(candidate.clone()) {
        number += 1;
        candidate = format!("{name} ({number})");
    }
    candidate
}

fn is_numeric(column: &Column) -> bool {
    matches!(column.info.kind, ColumnType::Number | ColumnType::Integer)
}

impl Table<'_> {
    fn position(&self, name: &str) -> Option<usize> {
        position_of(name, self.columns.iter().map(|column| column.info.name.as_str()))
    }

    fn names(&self) -> Vec<&str> {
        self.columns.iter().map(|column| column.info.name.as_str()).collect()
    }

    /// Adds a column with the type and the unit that its first cells suggest.
    fn add(&mut self, name: String, unit: Option<&str>) {
        let seen = Seen::of(&self.sample, self.columns.len(), &self.numbers);
        let info =
            ColumnInfo { name, kind: seen.kind(unit.is_some()), unit: unit.or(seen.unit).map(str::to_owned) };
        self.columns.push(Column {
            info,
            is_declared: false,
            unit_column: None,
            ignores_case: self.origin != Origin::Live,
            is_nested: false,
            possible: f64::NEG_INFINITY..=f64::INFINITY,
        });
    }

    fn add_joined(&mut self, parts: Vec<usize>, name: &str) {
        self.sample.rows.iter_mut().for_each(|row| row.push_joined(&parts));
        self.join = parts;
        let name = unused(name, &mut self.names().into_iter().map(str::to_owned).collect());
        self.add(name, None);
    }

    /// Joins the detected parts of a time, if there are any.
    fn join_parts(&mut self, parts: Vec<usize>, description: &mut Description) {
        if parts.is_empty() {
            return;
        }
        let join: Vec<String> = parts.iter().map(|part| self.columns[*part].info.name.clone()).collect();
        self.add_joined(parts, &join.join(" "));
        description.parameters.insert("join".to_owned(), join.into());
    }

    /// Applies the types from the `types` parameter and from the layout to the columns that exist so far.
    fn declare_types(&mut self, description: &mut Description) {
        for (name, kind) in &self.options.types {
            // In a message, a `Time` column that holds only the time of day is just one part of the declared
            // `time` column, so it does not get the declared type.
            let is_clock = |text: &[u8]| {
                text.contains(&b':') && Written::scan(text).is_some_and(|time| time.date.is_none())
            };
            let is_part = |column: usize| {
                self.options.is_message
                    && *kind == ColumnType::Timestamp
                    && self.sample.cells(column).next().is_some_and(is_clock)
            };
            if let Some(column) = self.position(name).filter(|column| !is_part(*column)) {
                (self.columns[column].info.kind, self.columns[column].is_declared) = (*kind, true);
            }
        }
        if let Some(applied) = &mut description.layout {
            self.declare_roles(applied);
        }
    }

    fn search(&self) -> Search<'_> {
        let Self { sample, columns, numbers, origin, .. } = self;
        Search {
            sample,
            columns,
            options: &self.options.times,
            hints: &self.hints,
            numbers,
            origin: *origin,
            has_joined: !self.join.is_empty(),
            has_date: self.options.times.date.is_some()
                || self.layout.is_some_and(|layout| stated_date(&layout.preamble).is_some()),
            is_nested: false,
            // A message already has its arrival time, so the search for a time column is stricter than in a
            // file: the column needs a suitable name.
            needs_name: self.options.is_message,
        }
    }

    fn find_times(&mut self, description: &mut Description) -> Result<Option<Times>, Refusal> {
        self.declare_types(description);
        if self.options.is_message
            && self.options.types.iter().all(|(_, kind)| *kind != ColumnType::Timestamp)
        {
            return Ok(None);
        }
        let may_lack_year = self.search().may_lack_year();
        if let Some(join) = &self.options.join {
            let position = |name: &String| {
                let message = || {
                    let fact =
                        format!(" names {}, and the columns are {}", shown(name), self.names().join(", "));
                    Explanation::from(Parameter::Join).then(fact)
                };
                self.position(name).ok_or_else(|| Refusal::malformed(message()))
            };
            self.add_joined(join.iter().map(position).collect::<Result<_, _>>()?, &join.join(" "));
        } else {
            self.join_parts(self.search().parts(), description);
        }
        // Columns such as `Year`, `Month` and `Day` have a date only together.
        let may_lack_year = may_lack_year && (self.join.is_empty() || self.options.join.is_some());
        if may_lack_year {
            self.join_parts(self.search().parts_without_year(), description);
        }
        self.declare_types(description);
        if !self.options.is_message {
            self.check_names()?;
        }
        let has_start = self.layout.is_some_and(|layout| stated_start(&layout.preamble).is_some());
        let search = self.search();
        let mut times = if may_lack_year { search.times_without_year()? } else { None };
        if times.is_none() {
            times = search.times(has_start, &mut description.assumptions)?;
        }
        let times = times.or_else(|| {
            let nested = Search { is_nested: true, needs_name: true, ..search };
            nested.times(has_start, &mut description.assumptions).ok()?
        });
        let others = times.as_ref().map(|times| search.rivals(times.columns[0])).unwrap_or_default();
        if !others.is_empty() {
            description.guesses.push(Guess::TimeColumn { others });
        }
        for column in times.iter().flat_map(|times| &times.columns) {
            self.columns[*column].info.kind = ColumnType::Timestamp;
        }
        match (&times, self.options.times.parameter) {
            (None, Some(parameter)) if !self.sample.rows.is_empty() && !self.options.is_message => {
                Err(Refusal::Parameters(vec![ExplainedProblem {
                    pointer: format!("/parameters/{parameter}"),
                    message: format!(
                        "no column has times in this format. The columns are: {}. Declare the time column in `types` as `timestamp`; the error \
                     then shows the first value that does not fit",
                        self.names().join(", ")).into(),
}]))
            }
            (None, None) if !self.join.is_empty() => {
                // The joined column is not used as a time after all, so undo the join.
                description.parameters.remove("join");
                self.columns.pop();
                self.join.clear();
                Ok(None)
            }
            _ => Ok(times),
        }
    }

    /// Checks that every column named in `types` and `units` exists.
    fn check_names(&self) -> Result<(), Refusal> {
        let Options { types, units, .. } = self.options;
        let named = types
            .iter()
            .map(|(name, _)| ("types", name))
            .chain(units.iter().map(|(name, _)| ("units", name)));
        let problem = |(parameter, name): (&str, &String)| {
            let hint = nearest(name, &self.names())
                .map(|near| format!("; did you mean {}?", shown(near)))
                .unwrap_or_default();
            ExplainedProblem {
                pointer: format!("/parameters/{parameter}/{}", name.replace('~', "~0").replace('/', "~1")),
                message: format!("the file has no column {}{hint}", shown(name)).into(),
            }
        };
        let problems: Vec<_> = named.filter(|(_, name)| self.position(name).is_none()).map(problem).collect();
        if problems.is_empty() { Ok(()) } else { Err(Refusal::Parameters(problems)) }
    }

    /// Whether a column holds values: it is numeric, is not a row counter, and is not a part of the time.
    fn is_value(&self, column: usize) -> bool {
        let mut counts = self.sample.cells(column).map(integer);
        let first = counts.next().flatten().filter(|_| self.sample.rows.len() > 2);
        let is_index =
            first.is_some_and(|first| counts.zip(1..).all(|(count, step)| count == first.checked_add(step)));
        is_numeric(&self.columns[column]) && !is_index && !self.join.contains(&column)
    }

    fn find_unit_words(&mut self, settings: &Settings) {
        let values =
            Vec::from_iter((settings.columns_beside..self.columns.len()).filter(|at| self.is_value(*at)));
        let axis = values.first().copied().filter(|first| values.len() > 1 && self.search().rises(*first));
        let search = UnitWords {
            columns: &self.columns,
            sample: &self.sample,
            unit_row: self.layout.and_then(unit_row),
            settings,
            values: &values,
            axis,
        };
        for &column in values.iter().filter(|at| self.columns[**at].info.unit.is_none()) {
            let name = self.columns[column].info.name.clone();
            match search.of(column) {
                Some(Ok(code)) => self.hints.units.insert(name, code),
                Some(Err(word)) => self.hints.unknown_units.insert(name, word),
                None => continue,
            };
        }
    }

    /// Adds the units that are given in a unit column or in the preamble.
    fn find_units(&mut self, description: &mut Description) {
        self.columns
            .iter_mut()
            .filter(|column| !is_numeric(column))
            .for_each(|column| column.info.unit = None);
        let values: Vec<usize> = (0..self.columns.len()).filter(|column| self.is_value(*column)).collect();
        for (column, units) in
            units::unit_columns(&self.sample, &self.columns, |column| values.contains(&column))
        {
            // For live data, ignore the unit column if the manifest declares this value column. Otherwise the
            // first pushed rows could change how later rows are read.
            let is_fixed = self.origin == Origin::Live && self.columns[column].is_declared;
            self.columns[column].unit_column = (!is_fixed).then_some(units);
            self.hints.units.remove(&self.columns[column].info.name);
        }
        let Some(preamble) = self.layout.map(|layout| &layout.preamble) else { return };
        let stated = units::stated_in(preamble);
        let Some(unit) = stated.or_else(|| units::mentioned_in(preamble)) else { return };
        for column in &values {
            let Column { info, unit_column, .. } = &mut self.columns[*column];
            let is_generic = values.len() == 1 && names::is_generic(&info.name);
            let is_flag = self.sample.cells(*column).all(|text| matches!(text, b"0" | b"1"));
            let listed = description.layout.as_ref().and_then(|applied| applied.layout.column(&info.name));
            // A unit that the preamble merely mentions is a guess, which a layout overrules.
            if stated.is_none() && listed.is_some_and(|own| own.unit.is_some()) {
                continue;
            }
            let is_listed = listed.is_some_and(|own| own.quantity.as_deref() == Some("temperature"));
            if info.unit.is_none()
                && !(is_flag && stated.is_none())
                && unit_column.is_none()
                && self.hints.units.get(&info.name).is_none_or(|own| own == unit)
                && (is_generic || is_listed || names::is_temperature(&info.name))
            {
                info.unit = Some(unit.to_owned());
                if stated.is_none() {
                    description.guesses.push(Guess::Unit { column: info.name.clone() });
                }
                description
                    .assumptions
                    .push(format!("The unit of {} is taken from the preamble.", shown(&info.name)).into());
            }
        }
    }

    /// Determines the properties that the sampled rows leave undecided: the order of day and month in dates,
    /// whether integer columns contain only integers, and whether all units in a unit column are of one kind.
    /// Reads further rows only while one of these is undecided. Also notes the guesses about the `open_marks`.
    fn survey(
        &mut self,
        times: Option<&Times>,
        open_marks: &[u8],
        description: &mut Description,
    ) -> Result<Surveyed, Refusal> {
        let is_whole = |column: &usize| {
            self.columns[*column].info.kind == ColumnType::Integer && !self.columns[*column].is_declared
        };
        let mut whole: Vec<usize> =
            (0..self.columns.len()).filter(is_whole).filter(|column| self.is_value(*column)).collect();
        let has_units = |column: usize| Some((column, self.columns[column].unit_column?, Vec::new()));
        let mut with_units: Vec<(usize, usize, Vec<Vec<u8>>)> =
            (0..self.columns.len()).filter_map(has_units).collect();
        // For live data, do not detect the date order of a column that the manifest declares. Otherwise the
        // first rows of a round could change how later rows are read.
        let is_open = |column: &&usize| {
            self.origin != Origin::Live || self.options.is_message || !self.columns[**column].is_declared
        };
        let dated =
            times.filter(|times| times.format == Format::Written && self.options.times.order.is_none());
        let dated = dated.and_then(|times| times.columns.first().filter(is_open)).copied();
        let is_joined = !self.join.is_empty() && dated == Some(self.columns.len() - 1);
        let mut votes = Votes::default();
        let mut fractional = Vec::new();
        let mut flags = whole.clone();
        let mut guesses = BTreeMap::new();
        let numeric: Vec<usize> =
            (0..self.columns.len()).filter(|at| is_numeric(&self.columns[*at])).collect();
        let mut see = |row: &Record, is_sampled: bool| {
            if let Some(column) = dated.filter(|_| is_sampled || votes.is_open()) {
                votes.see(row.trimmed(column), is_joined, row.line);
            }
            for column in if is_sampled { &numeric } else { &whole } {
                if let Entry::Vacant(first) = guesses.entry(*column)
                    && let Some(guess) =
                        marks::guess(open_marks, &self.columns[*column].info.name, row.trimmed(*column))
                {
                    first.insert(guess);
                }
            }
            flags.retain(|column| matches!(row.trimmed(*column), b"" | b"0" | b"1"));
            whole.retain(|column| {
                let text = row.trimmed(*column);
                let stays = integer(text).is_some()
                    || !matches!(self.numbers.value(text), Value::Number(..) | Value::Overload(_));
                fractional.extend((!stays).then_some(*column));
                stays
            });
            for (_, units, seen) in &mut with_units {
                let text = row.trimmed(*units);
                if !text.is_empty() && seen.len() < MAX_UNITS && !seen.iter().any(|known| known == text) {
                    seen.push(text.to_vec());
                }
            }
            votes.is_open() || !whole.is_empty() || !with_units.is_empty()
        };
        let mut reads_on = self.sample.rows.iter().fold(false, |_, row| see(row, true));
        let mut record = Record::default();
        while reads_on && let Some(rest) = &mut self.sample.rest {
            reads_on = match rest.read(&mut record, &self.join) {
                Ok(is_there) => is_there && see(&record, false),
                // Stop here. The error is reported when the file is read, after the good rows.
                Err(SourceError::Malformed(_)) => false,
                Err(error) => return Err(error.into()),
            };
        }
        for (column, _, seen) in with_units {
            let units: Vec<Option<&str>> =
                seen.iter().map(|text| named(&String::from_utf8_lossy(text))).collect();
            let first = units.first().copied().flatten();
            let converts = |unit: &Option<&str>| {
                unit.zip(first).and_then(|(from, to)| Conversion::between(from, to)).is_some()
            };
            let Column { info, is_declared, .. } = &mut self.columns[column];
            info.unit = info.unit.take().or(first.filter(|_| units.iter().all(converts)).map(str::to_owned));
            fractional.extend((units.len() > 1 && !*is_declared).then_some(column));
        }
        fractional.into_iter().for_each(|column| self.columns[column].info.kind = ColumnType::Number);
        description.guesses.extend(guesses.into_values());
        Ok(Surveyed { votes, flags })
    }

    /// Applies the declared units, which override those in the header. Then sets each column's range of
    /// possible values from its unit.
    fn declare_units(&mut self, description: &mut Description) {
        for (name, unit) in &self.options.units {
            if let Some(column) = self.position(name) {
                let Column { info, unit_column, .. } = &mut self.columns[column];
                let is_unstated = info.unit.replace(unit.clone()).is_none()
                    && unit_column.is_none()
                    && self.hints.units.get(&info.name) != Some(unit);
                description.given_units.extend(is_unstated.then(|| info.name.clone()));
            }
        }
        for Column { info, possible, .. } in &mut self.columns {
            let is_humidity = quantity_in(&info.name) == Some("humidity");
            if let Some(range) =
                info.unit.as_deref().and_then(|unit| inquisitor_units::possible(unit, is_humidity))
            {
                *possible = range;
            }
        }
    }

    /// Makes a label column case-sensitive if two rows with the same time have labels that differ only in
    /// case. Such labels must be two different sensors.
    fn find_case_sensitive_labels(&mut self, time: Option<usize>) {
        let Some(time) = time else { return };
        for (position, column) in
            self.columns.iter_mut().enumerate().filter(|(_, column)| column.info.kind == ColumnType::Text)
        {
            let mut spellings = HashMap::new();
            column.ignores_case &= self.sample.rows.iter().all(|row| {
                let label = row.trimmed(position);
                *spellings.entry((row.trimmed(time), row.text(position).to_lowercase())).or_insert(label)
                    == label
            });
        }
    }

    fn clock(&self, times: &Times, votes: &Votes, description: &mut Description) -> Result<Clock, Refusal> {
        let Self { sample, layout, origin, .. } = self;
        let (options, Column { info, is_declared, .. }) =
            (&self.options.times, &self.columns[times.columns[0]]);
        let below = layout.iter().flat_map(|layout| &layout.unit_rows).map(|row| row.text(times.columns[0]));
        let stated = names::date_order(&info.name)
            .or_else(|| below.into_iter().find_map(|text| names::date_order(&text)));
        let preferred = declared::date_order(description);
        let order = votes
            .decide(
                &format!("column {}", shown(&info.name)),
                stated.or(preferred),
                &mut description.assumptions,
            )?
            .or(options.order);
        Evidence {
            times,
            name: &info.name,
            sample,
            layout: *layout,
            options,
            origin: *origin,
            is_declared: *is_declared,
            preferred_order: preferred,
        }
        .clock(order, description)
    }

    /// Adds each column's role to the description, with other details from the header that help a user.
    fn describe_roles(&self, flags: &[usize], columns_beside: usize, description: &mut Description) {
        let search = self.search();
        let names = self.names();
        let is_time = |column: usize| {
            self.columns[column].info.kind == ColumnType::Timestamp
                || self.join.contains(&column)
                || search.has_times(column)
                || search.is_too_fine(column)
        };
        let Self { sample, numbers, hints, .. } = self;
        let mut columns = self.columns.clone();
        for Column { info, .. } in columns.iter_mut().filter(|column| column.info.unit.is_none()) {
            info.unit = hints.units.get(&info.name).cloned();
        }
        let evidence = roles::Evidence { sample, columns: &columns, columns_beside, numbers, flags };
        description.roles = evidence.roles(&description.captions, is_time);
        let without_unit = (0..names.len()).filter(|column| columns[*column].info.unit.is_none());
        let strange =
            |column: usize| Some((names[column].to_owned(), units::strange(column, &names, self.layout)?));
        description.strange_units = without_unit.filter_map(strange).collect();
        description.logger =
            logger::find(self.layout.map_or(&[], |layout| &layout.preamble), &names, &self.sample);
    }

    /// Records the time columns and the units in the description's parameters.
    fn describe(&self, time_column: Option<usize>, description: &mut Description) {
        description.time_column = time_column.map(|column| self.columns[column].info.name.clone());
        let mut write = |parameter: &str, name: &str, value: &str| {
            let all = description.parameters.entry(parameter).or_insert(Json::Null);
            let is_given = all.as_object().is_some_and(|all| {
                position_of(name, all.keys().map(String::as_str).collect::<Vec<_>>().into_iter()).is_some()
            });
            if !is_given {
                all[name] = value.into();
            }
        };
        let search = self.search();
        for (position, Column { info, .. }) in self.columns.iter().enumerate() {
            match info.kind {
                ColumnType::Timestamp => write("types", &info.name, "timestamp"),
                // Declare this column as text. Otherwise, with `time_zone` set, it would be detected as a
                // second time column.
                ColumnType::Text if time_column.is_some() && search.has_local_times(position) => {
                    write("types", &info.name, "text");
                }
                _ => {}
            }
            if let Some(unit) = &info.unit {
                write("units", &info.name, unit);
            }
        }
    }
}
