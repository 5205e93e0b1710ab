//! Implements the import `substrate`, which passes batches from the data source to the guest. Each column is
//! moved rather than copied.

use std::sync::Arc;

use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_substrate::batch::{
    Batch, ColumnInfo, ColumnType, ColumnValues, MAX_BATCH_ROWS, Scalar, Selection, Source, SourceError,
};
use inquisitor_values::Failure;
use wasmtime::component::{Linker, Resource};

use super::bindings::inquisitor::instrument::substrate::{self, SubstrateError};
use super::bindings::inquisitor::instrument::types::Value;
use super::reader::Reader;
use crate::ended::Ended;
use crate::guest::Guest;
use crate::linking::{Interface, async_functions};
use crate::rows_digest::digest_batch;
use crate::tape::{fields, variants};

/// The maximum number of columns, and of conditions, in one selection. The limit is needed because the guest
/// chooses these numbers. A real source has few columns.
const MAX_SELECTED: usize = 4_096;

/// Progress is reported only from this row on. Sources with fewer rows are read too quickly to need progress
/// reports.
const FIRST_REPORTED_ROW: u64 = 100_000;

/// A guest marks a selected column as one of [`Selection::labels`] by writing this before its name.
const LABEL_MARK: &str = "inquisitor:label:";

type HostResult<T> = wasmtime::Result<Result<T, SubstrateError>>;

fields!(substrate::ColumnInfo: name, type_, unit);
fields!(substrate::Batch: first_row, rows, columns);
fields!(substrate::Column: values, present);
variants!(substrate::ColumnType: Number, Integer, Text, Boolean, Bytes, Timestamp);
variants! {
    substrate::ColumnValues:
    Number(values), Integer(values), Text(values), Boolean(values), Bytes(values), Timestamp(values),
}
variants!(SubstrateError: None, NoSuchColumn(text), Unavailable(text), Malformed(text), LimitExceeded(text));

pub(super) fn link(linker: &mut Linker<Guest>) -> wasmtime::Result<()> {
    use substrate::{Host, HostRows};

    let mut rows = Interface::new(linker, "inquisitor:instrument/substrate@1.0.0", |guest| &guest.rows_tape)?;
    rows.resource("rows", <Guest as HostRows>::drop)?;
    async_functions!(rows, "", Host, |guest| guest, columns());
    async_functions!(rows, "[static]rows.", HostRows, |guest| guest, open(selection));
    async_functions!(rows, "[method]rows.", HostRows, |guest| guest, next(this, max_rows));
    Ok(())
}

/// Runs `work` on a blocking thread if `may_block` is true, and otherwise on the current thread.
async fn off_thread<T: Send + 'static>(
    may_block: bool,
    work: impl FnOnce() -> T + Send + 'static,
) -> wasmtime::Result<T> {
    if may_block {
        let done = spawn_blocking(work).await;
        // Any error here is a failure of the source and not of the guest.
        done.map_err(|error| {
            Ended(Failure::Host { message: format!("the data source failed: {error}") }).into()
        })
    } else {
        Ok(work())
    }
}

impl Guest {
    /// Reports how much of a long file has been read, unless the guest reports its own progress. An empty
    /// batch also triggers a report, because it means that the source skipped many rows.
    fn report_reading(&mut self, batch: &Batch) {
        if !self.reports_progress
            && (batch.rows == 0 || batch.first_row >= FIRST_REPORTED_ROW)
            && let Some(fraction) = self.substrate.as_ref().and_then(|source| source.progress())
        {
            self.report_progress(fraction, "reading rows");
        }
    }
}

impl substrate::Host for Guest {
    async fn columns(&mut self) -> HostResult<Vec<substrate::ColumnInfo>> {
        let Some(source) = self.substrate.clone() else { return Ok(Err(SubstrateError::None)) };
        let columns = off_thread(source.may_block(), move || source.columns()).await?;
        Ok(columns.map(|columns| columns.into_iter().map(column_info).collect()).map_err(source_error))
    }
}

impl substrate::HostRows for Guest {
    async fn open(&mut self, selection: substrate::Selection) -> HostResult<Resource<Reader>> {
        let Some(source) = self.substrate.clone() else { return Ok(Err(SubstrateError::None)) };
        if selection.columns.len() > MAX_SELECTED || selection.where_equal.len() > MAX_SELECTED {
            let message = format!("a selection has at most {MAX_SELECTED} columns and conditions");
            return Ok(Err(SubstrateError::LimitExceeded(message)));
        }
        let are_labels = selection.columns.iter().map(|name| name.starts_with(LABEL_MARK)).collect();
        let selection = Selection::from(selection);
        let may_block = source.may_block();
        let source: Arc<dyn Source> = source;
        match off_thread(may_block, move || source.open(&selection)).await? {
            Ok(rows) => Ok(Ok(self.table.push(Reader { rows: Some(rows), may_block, are_labels })?)),
            Err(error) => Ok(Err(source_error(error))),
        }
    }

    async fn next(
        &mut self,
        reader: Resource<Reader>,
        max_rows: u32,
    ) -> HostResult<Option<substrate::Batch>> {
        let place = self.table.get_mut(&reader)?;
        let may_block = place.may_block;
        let Some(mut rows) = place.rows.take() else {
            return Ok(Err(SubstrateError::Unavailable("the reader failed before".to_owned())));
        };
        let max_rows = usize::try_from(max_rows).unwrap_or(usize::MAX).clamp(1, MAX_BATCH_ROWS);
        let batch = loop {
            let batch;
            (rows, batch) = off_thread(may_block, move || {
                let batch = rows.next(max_rows);
                (rows, batch)
            })
            .await?;
            if let Ok(Some(batch)) = &batch {
                self.report_reading(batch);
            }
            if !matches!(&batch, Ok(Some(batch)) if batch.rows == 0) {
                break batch;
            }
            // The source may scan for a long time before it finds a row. Yield, so that other tasks on this
            // thread can run and the call's time limit can be enforced.
            tokio::task::yield_now().await;
        };
        let place = self.table.get_mut(&reader)?;
        place.rows = Some(rows);
        match batch {
            Ok(None) => Ok(Ok(None)),
            Ok(Some(mut batch)) => {
                digest_batch(self.rows_digest.get_or_insert_default(), &batch);
                shorten_labels(&mut batch, &place.are_labels);
                self.meter.rows += batch.rows as u64;
                Ok(Ok(Some(wit_batch(batch))))
            }
            Err(error) => Ok(Err(source_error(error))),
        }
    }

    fn drop(&mut self, reader: Resource<Reader>) -> wasmtime::Result<()> {
        self.table.delete(reader)?;
        Ok(())
    }
}

impl From<substrate::Selection> for Selection {
    fn from(selection: substrate::Selection) -> Self {
        let mut columns = selection.columns;
        let mut labels = Vec::new();
        for name in &mut columns {
            if let Some(label) = name.strip_prefix(LABEL_MARK) {
                *name = label.to_owned();
                labels.push(name.clone());
            }
        }
        Self {
            columns,
            labels,
            where_equal: selection
                .where_equal
                .into_iter()
                .map(|(name, value)| (name, scalar(value)))
                .collect(),
            from_row: selection.from_row,
        }
    }
}

fn scalar(value: Value) -> Scalar {
    match value {
        Value::Number(number) => Scalar::Number(number),
        Value::Integer(integer) => Scalar::Integer(integer),
        Value::Text(text) => Scalar::Text(text),
        Value::Boolean(boolean) => Scalar::Boolean(boolean),
        Value::Bytes(bytes) => Scalar::Bytes(bytes),
    }
}

fn source_error(error: SourceError) -> SubstrateError {
    match error {
        SourceError::NoSuchColumn(name) => SubstrateError::NoSuchColumn(name),
        SourceError::Unavailable(message) => SubstrateError::Unavailable(message),
        SourceError::Malformed(message) => SubstrateError::Malformed(message.to_string()),
    }
}

fn column_info(info: ColumnInfo) -> substrate::ColumnInfo {
    let kind = match info.kind {
        ColumnType::Number => substrate::ColumnType::Number,
        ColumnType::Integer => substrate::ColumnType::Integer,
        ColumnType::Text => substrate::ColumnType::Text,
        ColumnType::Boolean => substrate::ColumnType::Boolean,
        ColumnType::Bytes => substrate::ColumnType::Bytes,
        ColumnType::Timestamp => substrate::ColumnType::Timestamp,
    };
    substrate::ColumnInfo { name: info.name, type_: kind, unit: info.unit }
}

/// Keeps one text of each label that is the same in all rows. Each text costs a call of the guest's allocator, which takes
/// longer than the rest of its row.
fn shorten_labels(batch: &mut Batch, are_labels: &[bool]) {
    for (column, is_label) in batch.columns.iter_mut().zip(are_labels) {
        if *is_label
            && let ColumnValues::Text(texts) = &mut column.values
            && texts.iter().all(|text| *text == texts[0])
        {
            texts.truncate(1);
        }
    }
}

fn wit_batch(batch: Batch) -> substrate::Batch {
    let column = |column: inquisitor_substrate::batch::Column| substrate::Column {
        values: match column.values {
            ColumnValues::Number(values) => substrate::ColumnValues::Number(values),
            ColumnValues::Integer(values) => substrate::ColumnValues::Integer(values),
            ColumnValues::Text(values) => substrate::ColumnValues::Text(values),
            ColumnValues::Boolean(values) => substrate::ColumnValues::Boolean(values),
            ColumnValues::Bytes(values) => substrate::ColumnValues::Bytes(values),
            ColumnValues::Timestamp(values) => substrate::ColumnValues::Timestamp(values),
        },
        present: column.present,
    };
    substrate::Batch {
        first_row: batch.first_row,
        rows: u32::try_from(batch.rows).unwrap_or(u32::MAX),
        columns: batch.columns.into_iter().map(column).collect(),
    }
}

#[test]
fn only_a_constant_label_is_shortened() {
    let column = |texts: &[&str]| inquisitor_substrate::batch::Column {
        values: ColumnValues::Text(texts.iter().map(ToString::to_string).collect()),
        present: None,
    };
    let columns = vec![column(&["a", "a"]), column(&["a", "b"]), column(&["a", "a"])];
    let mut batch = Batch { first_row: 0, rows: 2, columns };
    shorten_labels(&mut batch, &[true, true, false]);
    assert_eq!(batch.columns, [column(&["a"]), column(&["a", "b"]), column(&["a", "a"])]);
}
