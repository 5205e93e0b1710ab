//! Reads the substrate from the host, one batch at a time.

use std::rc::Rc;

use crate::host::{BatchSource, Host};
use crate::substrate::{Batch, Column, ColumnInfo, Selection, SubstrateError};

/// Default of [`Rows::batch_rows`]. Large enough to make the cost of a call negligible, small enough (128 KiB for a
/// column of numbers) to stay in the cache.
pub const DEFAULT_BATCH_ROWS: u32 = 16_384;

/// The substrate of the inquiry. Comes from [`crate::Context::substrate`].
pub struct Substrate<'a> {
    host: &'a dyn Host,
}

impl<'a> Substrate<'a> {
    pub(crate) fn new(host: &'a dyn Host) -> Self {
        Self { host }
    }

    /// The columns in the source's order; `None` if the inquiry has no substrate. For instruments that also work without one.
    ///
    /// # Errors
    /// If there is a substrate but it cannot be read.
    pub fn columns_if_any(&self) -> Result<Option<Vec<ColumnInfo>>, SubstrateError> {
        match self.host.columns() {
            Ok(columns) => Ok(Some(columns)),
            Err(SubstrateError::None) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The columns in the source's order.
    ///
    /// # Errors
    /// If there is no substrate, or it cannot be read.
    pub fn columns(&self) -> Result<Vec<ColumnInfo>, SubstrateError> {
        self.host.columns()
    }

    /// Start reading. Each reader reads the source from its beginning.
    ///
    /// # Errors
    /// If there is no substrate, it cannot be read, or it lacks a selected column.
    pub fn rows(&self, selection: &Selection) -> Result<Rows, SubstrateError> {
        let names: Vec<String> = if selection.columns.is_empty() {
            self.host.columns()?.into_iter().map(|column| column.name).collect()
        } else {
            selection.columns.clone()
        };
        Ok(Rows { source: self.host.rows(selection)?, names: names.into(), batch_rows: DEFAULT_BATCH_ROWS })
    }
}

/// A reader with its position: an iterator of batches. It ends after an error.
pub struct Rows {
    source: Box<dyn BatchSource>,
    names: Rc<[String]>,
    batch_rows: u32,
}

impl Rows {
    /// Request this many rows at a time, at least 1. The host may return fewer.
    #[must_use]
    pub fn batch_rows(mut self, rows: u32) -> Self {
        self.batch_rows = rows.max(1);
        self
    }
}

impl Iterator for Rows {
    type Item = Result<Batch, SubstrateError>;

    fn next(&mut self) -> Option<Self::Item> {
        match self.source.next(self.batch_rows) {
            Ok(batch) => {
                let (first_row, rows, columns) = batch?;
                Some(Ok(Batch { first_row, rows, names: Rc::clone(&self.names), columns }))
            }
            Err(error) => {
                self.source = Box::new(Ended);
                Some(Err(error))
            }
        }
    }
}

/// A reader at its end.
struct Ended;

impl BatchSource for Ended {
    fn next(&mut self, _max_rows: u32) -> Result<Option<(u64, usize, Vec<Column>)>, SubstrateError> {
        Ok(None)
    }
}
