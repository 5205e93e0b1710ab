//! Summaries of the values in columns.

use inquisitor_decision::INTERVALS_SEEN;
use inquisitor_substrate::batch::{ColumnValues, MAX_BATCH_ROWS, Selection, Source, SourceError};

use crate::cells::{is_present, number};

/// How many differences between consecutive values are kept to find a column's usual step.
const MAX_STEPS: usize = 4096;

/// A summary of one column of numbers or times.
#[derive(Default)]
pub(crate) struct Survey {
    /// The least and the greatest number.
    pub(crate) range: Option<(f64, f64)>,
    /// The earliest and the latest time.
    pub(crate) period: Option<(i64, i64)>,
    last: f64,
    rises: bool,
    falls: bool,
    steps: Vec<f64>,
    longest_step: f64,
}

impl Survey {
    /// Extends the range and the period to include those of another file, whose numbers `convert` brings to this unit.
    pub(crate) fn cover(&mut self, other: &Self, convert: impl Fn(f64) -> f64) {
        if let Some((least, greatest)) = other.range {
            self.add(convert(least));
            self.add(convert(greatest));
        }
        if let Some((first, last)) = other.period {
            self.add_time(first);
            self.add_time(last);
        }
    }

    /// Reads all rows of these columns, and returns a summary of each column.
    pub(crate) fn of(source: &dyn Source, columns: &[&str]) -> Result<Vec<Self>, SourceError> {
        let mut all: Vec<Self> = columns.iter().map(|_| Self::default()).collect();
        if columns.is_empty() {
            return Ok(all);
        }
        let columns = columns.iter().map(|name| (*name).to_owned()).collect();
        let mut rows = source.open(&Selection { columns, ..Selection::default() })?;
        loop {
            let batch = match rows.next(MAX_BATCH_ROWS) {
                Ok(Some(batch)) => batch,
                // The run reports the rest of a malformed file as a loss.
                Ok(None) | Err(SourceError::Malformed(_)) => return Ok(all),
                Err(error) => return Err(error),
            };
            for (survey, column) in all.iter_mut().zip(&batch.columns) {
                for row in (0..batch.rows).filter(|row| is_present(column, *row)) {
                    match (&column.values, number(column, row)) {
                        (ColumnValues::Timestamp(times), _) => survey.add_time(times[row]),
                        (_, Some(value)) => survey.add(value),
                        _ => {}
                    }
                }
            }
        }
    }

    fn add_time(&mut self, time: i64) {
        let (first, last) = self.period.unwrap_or((time, time));
        self.period = Some((first.min(time), last.max(time)));
    }

    fn add(&mut self, value: f64) {
        if self.range.is_some() && value != self.last {
            self.rises |= value > self.last;
            self.falls |= value < self.last;
            let step = (value - self.last).abs();
            self.longest_step = self.longest_step.max(step);
            if self.steps.len() < MAX_STEPS {
                self.steps.push(step);
            }
        }
        let (least, greatest) = self.range.unwrap_or((value, value));
        self.range = Some((least.min(value), greatest.max(value)));
        self.last = value;
    }

    /// Returns whether the values only rise or only fall.
    pub(crate) fn is_monotonic(&self) -> bool {
        self.rises != self.falls && self.steps.len() > 2
    }

    /// Returns whether most steps are equal, as those of a clock are.
    pub(crate) fn is_even(&self) -> bool {
        let is_like_first = |step: &&f64| (**step - self.steps[0]).abs() <= 1e-6 * self.steps[0];
        10 * self.steps.iter().filter(is_like_first).count() >= 9 * self.steps.len()
    }

    /// Returns whether the longest step is much longer than most steps.
    pub(crate) fn has_gap(&self) -> bool {
        let shorter =
            self.steps.iter().filter(|step| INTERVALS_SEEN as f64 * **step < self.longest_step).count();
        2 * shorter > self.steps.len()
    }
}
