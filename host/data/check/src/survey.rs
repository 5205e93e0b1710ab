//! Summaries of the values in columns. The check uses them to decide whether a column of unknown meaning, or
//! an error code, could change the verdict.

use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_substrate::batch::{MAX_BATCH_ROWS, Selection, Source, SourceError};

use crate::cells::number;

/// How many differences between consecutive values are kept to find a column's usual step.
const MAX_STEPS: usize = 4096;

/// A summary of one column of numbers.
#[derive(Default)]
pub(crate) struct Survey {
    /// The least and the greatest value.
    pub(crate) range: Option<(f64, f64)>,
    /// Whether the values look like measurements: they are neither a flag of 0 and 1, nor one constant whole
    /// number.
    pub(crate) is_measured: bool,
    /// Whether a row has no value.
    pub(crate) has_holes: bool,
    last: f64,
    rises: bool,
    falls: bool,
    steps: Vec<f64>,
    longest_step: f64,
}

impl Survey {
    /// Reads all rows of these columns, and returns a summary of each column.
    pub(crate) fn of(source: &dyn Source, columns: &[&str]) -> Result<Vec<Self>, SourceError> {
        let mut all: Vec<Self> = columns.iter().map(|_| Self::default()).collect();
        if columns.is_empty() {
            return Ok(all);
        }
        let columns = columns.iter().map(|name| (*name).to_owned()).collect();
        let mut rows = source.open(&Selection { columns, ..Selection::default() })?;
        while let Some(batch) = rows.next(MAX_BATCH_ROWS)? {
            for (survey, column) in all.iter_mut().zip(&batch.columns) {
                for row in 0..batch.rows {
                    match number(column, row) {
                        Some(value) => survey.add(value),
                        None => survey.has_holes = true,
                    }
                }
            }
        }
        Ok(all)
    }

    fn add(&mut self, value: f64) {
        let (least, greatest) = self.range.unwrap_or((value, value));
        let (least, greatest) = (least.min(value), greatest.max(value));
        self.is_measured |= value.fract() != 0.0 || (least < greatest && (least, greatest) != (0.0, 1.0));
        if self.range.is_some() && value != self.last {
            *(if value > self.last { &mut self.rises } else { &mut self.falls }) = true;
            let step = (value - self.last).abs();
            self.longest_step = self.longest_step.max(step);
            self.steps.extend((self.steps.len() < MAX_STEPS).then_some(step));
        }
        (self.range, self.last) = (Some((least, greatest)), value);
    }

    /// Returns whether the column could be a clock with a gap: its values only rise or only fall, and their
    /// longest step is much longer than most steps.
    pub(crate) fn is_clock_with_gap(&self) -> bool {
        let shorter =
            self.steps.iter().filter(|step| INTERVALS_SEEN as f64 * **step < self.longest_step).count();
        self.rises != self.falls && self.steps.len() > 2 && 2 * shorter > self.steps.len()
    }
}
