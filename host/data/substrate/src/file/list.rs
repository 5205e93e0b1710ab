//! Reads a list that a person has made in a spreadsheet. Each cell stays text, and a damaged row fails the whole list.

use std::collections::BTreeSet;
use std::sync::Arc;

use inquisitor_model::cause::Cause;
use inquisitor_values::Timestamp;

use super::content::Content;
use super::delimited::Delimited;
use super::detect::{self, refusal::Refusal};
use super::lines::malformed;
use super::record::Record;
use super::time::written::{DAY, Date, DateOrder, Written};

/// The most text that a list may have. A compressed file could otherwise fill the memory.
const MAX_BYTES: usize = 16 << 20;

/// A table of texts.
pub struct List {
    /// The name of each column, which may be empty.
    pub headings: Vec<String>,
    /// The rows that are not blank.
    pub rows: Vec<Row>,
}

/// One row of a [`List`].
pub struct Row {
    /// The line in which the row begins, from 1.
    pub line: u64,
    /// The text in each column, without surrounding space.
    pub cells: Vec<String>,
}

/// Why a list cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct UnreadableList(String);

/// Reads the list whose header has some of these `headings`.
///
/// # Errors
/// If the file has no such header, or a row does not fit it.
pub fn read(file: &[u8], headings: &[&str]) -> Result<List, UnreadableList> {
    read_rows(Content::of(file), headings).map_err(|refusal| UnreadableList(refusal.to_string()))
}

fn read_rows(mut content: Content, headings: &[&str]) -> Result<List, Refusal> {
    let layout = Arc::new(detect::list(&mut content, headings)?);
    let texts = |record: &Record| Vec::from_iter((0..layout.width).map(|field| text_of(record.get(field))));
    let mut reader = Delimited::new(content.open(), &layout)?;
    let mut record = Record::default();
    let mut rows = Vec::new();
    let mut bytes = 0;
    while reader.read(&mut record)? {
        if let Some(fault) = record.fault.take() {
            return Err(malformed(record.line, Cause::from(fault.why)).into());
        }
        bytes += record.size() + layout.width * size_of::<String>();
        if bytes > MAX_BYTES {
            return Err(malformed(record.line, "the list is too long").into());
        }
        rows.push(Row { line: record.line, cells: texts(&record) });
    }
    Ok(List { headings: layout.header.iter().flat_map(texts).collect(), rows })
}

/// The detection of the encoding skips a last line without a line break, so that line may still be in Windows-1252.
fn text_of(cell: &[u8]) -> String {
    let encoding = if str::from_utf8(cell).is_ok() { encoding_rs::UTF_8 } else { encoding_rs::WINDOWS_1252 };
    encoding.decode_without_bom_handling(cell).0.trim().to_owned()
}

/// Reads dates that were written together, so that `6/30/2035` tells what `6/7/2035` means.
pub struct DateReader {
    /// The orders that fit all of the dates.
    orders: Vec<DateOrder>,
}

impl DateReader {
    /// Learns the order of day and month from these texts.
    pub fn of<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut orders = DateOrder::ALL.to_vec();
        for date in texts.into_iter().filter_map(scan) {
            orders.retain(|order| date.days(Some(*order)).is_some());
        }
        // If no order fits all dates, each date must be clear by itself.
        Self { orders: if orders.is_empty() { DateOrder::ALL.to_vec() } else { orders } }
    }

    /// Returns the start in UTC of each day that a text may mean.
    pub fn meanings(&self, text: &str) -> Vec<Timestamp> {
        let Some(date) = scan(text) else { return Vec::new() };
        let is_day_first = date.is_dotted() && self.orders.contains(&DateOrder::Dmy);
        let orders = if is_day_first { &[DateOrder::Dmy] } else { &self.orders[..] };
        let days: BTreeSet<i64> = orders.iter().filter_map(|order| date.days(Some(*order))).collect();
        days.into_iter().filter_map(|days| days.checked_mul(DAY)).map(Timestamp::from_nanos).collect()
    }
}

/// A spreadsheet may write midnight after a date.
fn scan(text: &str) -> Option<Date> {
    let written = Written::scan(text.as_bytes())?;
    if written.clock.unwrap_or(0) == 0 && written.offset.is_none() { written.date } else { None }
}
