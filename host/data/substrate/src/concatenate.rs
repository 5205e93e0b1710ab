//! Concatenates the rows of several files into one source.

use std::sync::Arc;

use inquisitor_model::cause::Cause;
use inquisitor_model::explanation::{Explanation, Piece};
use inquisitor_model::legacy;
use inquisitor_values::Parameter;

use crate::batch::{
    Batch, Column, ColumnInfo, ColumnType, ColumnValues, Rows, Selection, Source, SourceError, is_status,
};
use crate::description::{Description, MAX_PLACEHOLDER_LINES, Skipped, Zone};
use crate::error::OpenError;
use crate::lost::{Marker, Markers};
use crate::parameters::{position_of, shown};
use crate::units::Conversion;

/// Returns one source with the rows of all `parts`. Each part has a name, which is used in messages.
///
/// Columns match by name, regardless of case. The time columns match whatever their names are. Values are converted to
/// the unit of the first part that states one. Reading a column fails if a part lacks it, or has it in a type or unit that
/// cannot be converted.
///
/// # Errors
/// When there are no parts, or if some parts have times with a time zone and others have times without one.
pub fn concatenate(parts: Vec<(String, Arc<dyn Source>)>) -> Result<Arc<dyn Source>, OpenError> {
    let malformed = |path: &str, message: Explanation| OpenError::Malformed {
        path: path.to_owned(),
        message,
        is_row: false,
    };
    let mut columns: Vec<ColumnInfo> = Vec::new();
    let mut time = None::<String>;
    let mut as_written = None;
    let mut placed = None;
    let mut all = Vec::with_capacity(parts.len());
    for (name, source) in parts {
        let own = source.columns().map_err(|error| malformed(&name, error.explanation()))?;
        let description = source.description().unwrap_or_default();
        match description.zone {
            Zone::NoTimes => {}
            Zone::AsWritten => as_written = Some(name.clone()),
            _ => placed = Some(name.clone()),
        }
        let mut names = Vec::with_capacity(own.len());
        for column in &own {
            let name = match description.time_column.as_ref() == Some(&column.name) {
                true => time.get_or_insert_with(|| column.name.clone()),
                false => &column.name,
            };
            // Two columns of the same part stay separate, even if their names differ only in case.
            let known = position_of(name, columns.iter().map(|column| column.name.as_str()))
                .filter(|known| !names.contains(&columns[*known].name));
            names.push(known.map_or(name, |known| &columns[known].name).clone());
            match known {
                Some(known) => widen(&mut columns[known], column),
                None => columns.push(ColumnInfo { name: name.clone(), ..column.clone() }),
            }
        }
        all.push(Part { name, source, columns: names.into_iter().zip(own).collect() });
    }
    if let (Some(as_written), Some(placed)) = (as_written, placed) {
        let message = format!("its times have no zone, and those of `{placed}` have one; give ");
        return Err(malformed(&as_written, Explanation::from(message).then(Parameter::TimeZone)));
    }
    if all.is_empty() {
        return Err(malformed("", "the list of files is empty".into()));
    }
    Ok(Arc::new(Concatenated { parts: all.into(), columns }))
}

/// Widens a column's type so that it also fits the same column of another part. Any other type takes
/// precedence over text, because an empty column is detected as text.
fn widen(column: &mut ColumnInfo, other: &ColumnInfo) {
    use ColumnType::{Integer, Number, Text};
    match (column.kind, other.kind) {
        (Text, kind) | (Integer, kind @ Number) => column.kind = kind,
        (Integer, Integer) if column.unit != other.unit => column.kind = Number,
        _ => {}
    }
    column.unit = column.unit.take().or_else(|| other.unit.clone());
}

struct Part {
    name: String,
    source: Arc<dyn Source>,
    /// The part's columns, each paired with the name that it has in the combined table.
    columns: Vec<(String, ColumnInfo)>,
}

impl Part {
    fn column(&self, name: &str) -> Result<&ColumnInfo, SourceError> {
        let found = self.columns.iter().find(|(whole, _)| whole == name).map(|(_, own)| own);
        found.ok_or_else(|| SourceError::Malformed(format!("there is no column {}", shown(name)).into()))
    }

    fn blame(&self, error: SourceError) -> SourceError {
        match error {
            SourceError::Malformed(message) => {
                SourceError::Malformed(message.after(format!("`{}`: ", self.name)))
            }
            SourceError::Unavailable(message) => {
                SourceError::Unavailable(format!("`{}`: {message}", self.name))
            }
            SourceError::NoSuchColumn(_) => error,
        }
    }
}

struct Concatenated {
    parts: Arc<[Part]>,
    columns: Vec<ColumnInfo>,
}

impl Concatenated {
    fn column(&self, name: &str) -> Result<&ColumnInfo, SourceError> {
        let position = position_of(name, self.columns.iter().map(|column| column.name.as_str()));
        position
            .map(|position| &self.columns[position])
            .ok_or_else(|| SourceError::NoSuchColumn(name.to_owned()))
    }
}

impl Source for Concatenated {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(self.columns.clone())
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        let columns = match selection.columns.is_empty() {
            true => self.columns.clone(),
            false => {
                selection.columns.iter().map(|name| self.column(name).cloned()).collect::<Result<_, _>>()?
            }
        };
        let mut selection = selection.clone();
        for name in selection.where_equal.iter_mut().map(|(name, _)| name).chain(&mut selection.labels) {
            *name = self.column(name)?.name.clone();
        }
        let parts = self.parts.clone();
        Ok(Box::new(Chain {
            parts,
            columns,
            selection,
            part: 0,
            rows: None,
            before: 0,
            seen: 0,
            error: None,
        }))
    }

    fn lost(&self, written: i64) -> Vec<Marker> {
        let mut all = Markers::default();
        for Part { name, source, .. } in self.parts.iter() {
            for marker in source.lost(written) {
                all.add(Marker { cause: in_file(name, marker.cause), ..marker });
            }
        }
        all.into_vec()
    }

    fn description(&self) -> Option<Description> {
        let mut whole = self.parts().into_iter().map(named).reduce(merge)?;
        for read in &mut whole.columns_read {
            read.unit =
                self.column(&read.name).ok().and_then(|column| column.unit.clone()).or(read.unit.take());
        }
        Some(whole)
    }

    fn parts(&self) -> Vec<(String, Description)> {
        self.parts.iter().filter_map(|part| Some((part.name.clone(), part.source.description()?))).collect()
    }

    fn progress(&self) -> Option<f64> {
        let sum: f64 = self.parts.iter().filter_map(|part| part.source.progress()).sum();
        Some(sum / self.parts.len() as f64)
    }
}

/// Adds the file's name to the cause of a loss.
fn in_file(name: &str, cause: Cause) -> Cause {
    match cause {
        Cause::UnreadableRow(mut row) => {
            row.file = Some(name.to_owned());
            Cause::UnreadableRow(row)
        }
        // Any other cause comes from a loss marker that an earlier version stored in the file.
        other => Cause::Sentence { text: format!("`{name}`: {}", legacy::losses::sentence(&other)) },
    }
}

/// Returns a part's description, with the part's name in front of each assumption.
fn named((name, mut description): (String, Description)) -> Description {
    for assumption in &mut description.assumptions {
        *assumption = std::mem::take(assumption).after(format!("{name}: "));
    }
    description
}

/// Merges the descriptions of two parts. The result keeps the parameters on which both parts agree, and the
/// time zone of the first part.
fn merge(mut whole: Description, part: Description) -> Description {
    whole.parameters.retain(|name, value| part.parameters.get(name) == Some(value));
    whole.assumptions.extend(part.assumptions);
    if whole.time_column.is_none() {
        (whole.time_column, whole.zone) = (part.time_column, part.zone);
    }
    whole.rows += part.rows;
    let Skipped { preamble, units, blank, repeated_header, trailer } = part.skipped;
    whole.skipped.preamble += preamble;
    whole.skipped.units += units;
    whole.skipped.blank += blank;
    whole.skipped.repeated_header += repeated_header;
    whole.skipped.trailer += trailer;
    whole.period = whole.period.into_iter().chain(part.period).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    for read in part.columns_read {
        let Some(known) = position_of(&read.name, whole.columns_read.iter().map(|read| read.name.as_str()))
        else {
            whole.columns_read.push(read);
            continue;
        };
        let sum = &mut whole.columns_read[known];
        sum.values += read.values;
        sum.empty += read.empty;
        sum.placeholders += read.placeholders;
        sum.overloads += read.overloads;
        sum.placeholder_lines.extend(read.placeholder_lines);
        sum.placeholder_lines.truncate(MAX_PLACEHOLDER_LINES);
    }
    for label in part.labels {
        match whole.labels.iter_mut().find(|known| known.column == label.column && known.label == label.label)
        {
            Some(known) => known.rows += label.rows,
            None => whole.labels.push(label),
        }
    }
    whole
}

/// Reads one part after the other.
struct Chain {
    parts: Arc<[Part]>,
    columns: Vec<ColumnInfo>,
    selection: Selection,
    part: usize,
    rows: Option<Box<dyn Rows>>,
    /// The number of rows in the parts before the current one.
    before: u64,
    /// The number of rows in the current part, up to the end of the last batch read.
    seen: u64,
    /// The first error. Every further call returns it again.
    error: Option<SourceError>,
}

impl Chain {
    /// Returns whether `part` has no such label. Ids of another type count as missing.
    fn lacks_label(&self, part: &Part, wanted: &ColumnInfo) -> bool {
        self.selection.labels.contains(&wanted.name)
            && !part.column(&wanted.name).is_ok_and(|own| own.kind == wanted.kind || is_status(&wanted.name))
    }

    /// Returns the selection in the names of `part`.
    fn selection_in(&self, part: &Part) -> Result<Selection, SourceError> {
        let from_row = self.selection.from_row.saturating_sub(self.before);
        let mut selection = Selection { from_row, ..Selection::default() };
        for wanted in self.columns.iter().filter(|wanted| !self.lacks_label(part, wanted)) {
            let name = &part.column(&wanted.name)?.name;
            selection.columns.push(name.clone());
            if self.selection.labels.contains(&wanted.name) {
                selection.labels.push(name.clone());
            }
        }
        for (name, value) in &self.selection.where_equal {
            selection.where_equal.push((part.column(name)?.name.clone(), value.clone()));
        }
        Ok(selection)
    }

    /// Returns the next batch of `part`, or `None` at the end of that part.
    fn next_of(&mut self, part: &Part, max_rows: usize) -> Result<Option<Batch>, SourceError> {
        let rows = match &mut self.rows {
            Some(rows) => rows,
            None => self.rows.insert(part.source.open(&self.selection_in(part)?)?),
        };
        let Some(mut batch) = rows.next(max_rows)? else { return Ok(None) };
        let mut own = std::mem::take(&mut batch.columns).into_iter();
        for wanted in &self.columns {
            if self.lacks_label(part, wanted) {
                batch.columns.push(Column::absent(wanted.kind, batch.rows));
            } else if let Some(mut column) = own.next() {
                adapt(&mut column, batch.rows, part.column(&wanted.name)?, wanted)?;
                batch.columns.push(column);
            }
        }
        self.seen = self.seen.max(batch.first_row + batch.rows as u64);
        batch.first_row += self.before;
        Ok(Some(batch))
    }
}

impl Rows for Chain {
    fn next(&mut self, max_rows: usize) -> Result<Option<Batch>, SourceError> {
        if let Some(error) = &self.error {
            return Err(error.clone());
        }
        let parts = self.parts.clone();
        while let Some(part) = parts.get(self.part) {
            match self.next_of(part, max_rows) {
                Ok(Some(batch)) => return Ok(Some(batch)),
                Ok(None) => {}
                Err(error) => {
                    return Err(self.error.insert(part.blame(error)).clone());
                }
            }
            self.before += part.source.description().map_or(self.seen, |description| description.rows);
            (self.part, self.rows, self.seen) = (self.part + 1, None, 0);
        }
        Ok(None)
    }
}

/// Converts a part's column to the type and the unit that the column has in the combined table.
fn adapt(column: &mut Column, rows: usize, own: &ColumnInfo, wanted: &ColumnInfo) -> Result<(), SourceError> {
    let refuse =
        |why: Explanation| Err(SourceError::Malformed(why.after(format!("column {} ", shown(&own.name)))));
    if column.present.as_ref().is_some_and(|present| present.iter().all(|byte| *byte == 0)) {
        *column = Column::absent(wanted.kind, rows);
        return Ok(());
    }
    match (&column.values, wanted.kind) {
        (ColumnValues::Integer(integers), ColumnType::Number) => {
            column.values = ColumnValues::Number(integers.iter().map(|integer| *integer as f64).collect());
        }
        _ if own.kind == wanted.kind => {}
        _ => {
            let advice = Piece::ForManifest("; declare it in `types`".to_owned());
            return refuse(Explanation::from("has another type than in the other files").then(advice));
        }
    }
    if let (ColumnValues::Number(values), Some(to)) = (&mut column.values, &wanted.unit) {
        let Some(from) = &own.unit else {
            return refuse(format!("states no unit, and is in `{to}` in another file").into());
        };
        let Some(conversion) = Conversion::between(from, to) else {
            return refuse(format!("is in `{from}`, and in `{to}` in another file").into());
        };
        values.iter_mut().for_each(|value| *value = conversion.apply(*value));
    }
    Ok(())
}
