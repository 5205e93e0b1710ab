//! Divides a batch into runs: consecutive rows with the same labels. The rules for labels then run once for each run.

use std::borrow::Cow;
use std::ops::Range;

use inquisitor_sdk::{Batch, Cells, SubstrateError};

/// A batch, with its columns of labels.
pub struct Runs<'b> {
    batch: &'b Batch,
    columns: Vec<Column<'b>>,
    /// The row at which each run starts, and then the number of rows.
    bounds: Vec<usize>,
}

impl<'b> Runs<'b> {
    /// A change in a column begins a run, unless `is_irrelevant` returns true for its name.
    pub(crate) fn of(
        batch: &'b Batch,
        names: &[&str],
        is_irrelevant: impl Fn(&str) -> bool,
    ) -> Result<Self, SubstrateError> {
        let columns: Vec<_> = names.iter().map(|name| Column::of(batch, name)).collect::<Result<_, _>>()?;
        let mut relevant = Vec::from_iter(names.iter().zip(&columns));
        relevant.retain(|(name, column)| !matches!(column, Column::Constant(_)) && !is_irrelevant(name));
        let mut bounds = vec![0];
        if !relevant.is_empty() {
            bounds.extend(
                (1..batch.rows()).filter(|row| relevant.iter().any(|(_, column)| column.changes_at(*row))),
            );
        }
        bounds.push(batch.rows());
        Ok(Self { batch, columns, bounds })
    }

    /// Returns the batch.
    pub fn batch(&self) -> &'b Batch {
        self.batch
    }

    /// Returns the rows of each run.
    pub fn rows(&self) -> impl Iterator<Item = Range<usize>> {
        self.bounds.windows(2).map(|bounds| bounds[0]..bounds[1])
    }

    /// Returns the label of a row, unless it is missing. `column` is a position in the names of the labels.
    pub(crate) fn label(&self, column: usize, row: usize) -> Option<Cow<'_, str>> {
        match &self.columns[column] {
            Column::Constant(text) => trimmed(text),
            Column::Texts(cells) => trimmed(cells.get(row)?),
            Column::Integers(cells) => Some(cells.get(row)?.to_string().into()),
            Column::Booleans(cells) => Some(cells.get(row)?.to_string().into()),
        }
    }
}

fn trimmed(text: &str) -> Option<Cow<'_, str>> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(Cow::from)
}

enum Column<'b> {
    Constant(&'b str),
    Texts(Cells<'b, String>),
    Integers(Cells<'b, i64>),
    Booleans(Cells<'b, bool>),
}

impl<'b> Column<'b> {
    fn of(batch: &'b Batch, name: &str) -> Result<Self, SubstrateError> {
        if let Some(text) = batch.constant_label(name) {
            return Ok(Self::Constant(text));
        }
        let integers = batch.i64_column(name).map(Self::Integers);
        let booleans = batch.bool_column(name).map(Self::Booleans);
        integers.or(booleans).or_else(|_| batch.text_column(name).map(Self::Texts))
    }

    fn changes_at(&self, row: usize) -> bool {
        match self {
            Self::Constant(_) => false,
            Self::Texts(cells) => cells.get(row) != cells.get(row - 1),
            Self::Integers(cells) => cells.get(row) != cells.get(row - 1),
            Self::Booleans(cells) => cells.get(row) != cells.get(row - 1),
        }
    }
}
