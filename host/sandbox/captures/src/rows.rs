//! Stands in for the data source of a recorded call.

use std::sync::{Arc, OnceLock};

use inquisitor_net::conversation::Data;
use inquisitor_runtime::transcriber::{RecordedRows, RowsRead};
use inquisitor_substrate::batch::{
    Batch, Column, ColumnInfo, ColumnType, ColumnValues, Rows, Selection, Source, SourceError,
};
use serde::Deserialize as _;
use serde_json::Value;

pub(crate) struct PlayedSource {
    pub(crate) recorded: RecordedRows,
    /// Gets the first selection that the recording does not have.
    pub(crate) departure: Arc<OnceLock<String>>,
}

impl PlayedSource {
    /// Returns the reader for a selection, if `read` has its rows and all of its columns.
    fn reader(&self, asked: &RowsRead, read: &RowsRead) -> Option<Reader> {
        if asked.conditions != read.conditions || asked.from_row != read.from_row {
            return None;
        }
        let mut columns = Vec::new();
        for name in &asked.columns {
            let position = read.columns.iter().position(|recorded| recorded == name)?;
            // The type is unknown only if there was no row.
            let info = self.recorded.columns.iter().find(|info| info.name == *name);
            columns.push((position, info.map_or(ColumnType::Text, |info| info.kind)));
        }
        Some(Reader { columns, rows: read.rows.clone().into_iter(), next_row: read.from_row })
    }
}

impl Source for PlayedSource {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(self.recorded.columns.clone())
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        let asked = RowsRead::of(selection.clone(), &self.recorded.columns);
        let fitting = self.recorded.reads.iter().filter_map(|read| self.reader(&asked, read));
        // A plugin may look at the first rows before it reads them all.
        if let Some(reader) = fitting.max_by_key(|reader| reader.rows.len()) {
            return Ok(Box::new(reader));
        }
        let departure = self.departure.get_or_init(|| {
            format!(
                "the plugin selects rows with the columns {}, which are not in the recording",
                asked.columns.join(", ")
            )
        });
        Err(SourceError::Unavailable(departure.clone()))
    }

    fn may_block(&self) -> bool {
        false
    }
}

struct Reader {
    /// For each selected column, its position in a row and its type.
    columns: Vec<(usize, ColumnType)>,
    rows: std::vec::IntoIter<Vec<Value>>,
    next_row: u64,
}

impl Rows for Reader {
    fn next(&mut self, max_rows: usize) -> Result<Option<Batch>, SourceError> {
        let rows = Vec::from_iter(self.rows.by_ref().take(max_rows));
        if rows.is_empty() {
            return Ok(None);
        }
        let mut columns = Vec::new();
        for &(position, kind) in &self.columns {
            let cells = Vec::from_iter(rows.iter().map(|row| row.get(position).unwrap_or(&Value::Null)));
            columns.push(column(&cells, kind)?);
        }
        let batch = Batch { first_row: self.next_row, rows: rows.len(), columns };
        self.next_row = self.next_row.saturating_add(rows.len() as u64);
        Ok(Some(batch))
    }
}

fn column(cells: &[&Value], kind: ColumnType) -> Result<Column, SourceError> {
    let values = match kind {
        ColumnType::Number => {
            ColumnValues::Number(parsed(cells, |cell| cell.as_f64().or_else(|| cell.as_str()?.parse().ok()))?)
        }
        ColumnType::Integer => ColumnValues::Integer(parsed(cells, Value::as_i64)?),
        ColumnType::Text => ColumnValues::Text(parsed(cells, |cell| cell.as_str().map(str::to_owned))?),
        ColumnType::Boolean => ColumnValues::Boolean(parsed(cells, Value::as_bool)?),
        ColumnType::Bytes => {
            ColumnValues::Bytes(parsed(cells, |cell| Some(Data::deserialize(cell).ok()?.0))?)
        }
        ColumnType::Timestamp => ColumnValues::Timestamp(parsed(cells, |cell| {
            jiff::Timestamp::deserialize(cell).ok()?.as_nanosecond().try_into().ok()
        })?),
    };
    let mut present = vec![0; cells.len().div_ceil(8)];
    for (row, cell) in cells.iter().enumerate() {
        present[row / 8] |= u8::from(!cell.is_null()) << (row % 8);
    }
    Ok(Column { values, present: if cells.contains(&&Value::Null) { Some(present) } else { None } })
}

fn parsed<T: Default>(cells: &[&Value], parse: fn(&Value) -> Option<T>) -> Result<Vec<T>, SourceError> {
    let mut values = Vec::new();
    for cell in cells {
        match parse(cell) {
            Some(value) => values.push(value),
            None if cell.is_null() => values.push(T::default()),
            None => {
                return Err(SourceError::Malformed(
                    format!("{cell} does not have the type of its column").into(),
                ));
            }
        }
    }
    Ok(values)
}
