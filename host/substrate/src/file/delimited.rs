//! The rows of delimited text: everything below the header that is not blank, a repeated header or a trailer.

use std::collections::VecDeque;
use std::sync::Arc;

use super::content::Input;
use super::limits::MAX_LINE_BYTES;
use super::lines::{Lines, malformed};
use super::record::{Delimiter, Record};
use super::shape::Shape;
use crate::batch::SourceError;
use crate::description::Skipped;

/// Bytes of a trailer. It is held in memory until the end of the file shows that no reading follows.
const MAX_TRAILER_BYTES: usize = 4 << 20;

/// Where the table lies in a text, and what its rows look like.
#[derive(Debug, Clone)]
pub(super) struct Layout {
    pub(super) delimiter: Delimiter,
    pub(super) comment: Option<u8>,
    /// Whether a comma is the delimiter and also, without quotes, the decimal mark.
    pub(super) splits_numbers: bool,
    /// Lines before the header, or before the first row if there is no header.
    pub(super) skip_rows: u64,
    pub(super) preamble: Vec<Record>,
    pub(super) header: Option<Record>,
    pub(super) unit_rows: Vec<Record>,
    /// The number of columns.
    pub(super) width: usize,
    pub(super) shape: Shape,
}

impl Layout {
    /// Whether a logger that restarted has written this line again.
    fn repeats(&self, record: &Record) -> bool {
        // In a single column of text, the header may be a value too.
        (self.width > 1 || self.shape.numeric().next().is_some())
            && self
                .header
                .iter()
                .chain(&self.unit_rows)
                .chain(&self.preamble)
                .any(|line| line.is_like(record))
    }
}

/// Makes one field of each two that are the halves of a number. False if three or more whole numbers follow each other
/// that cannot be paired.
pub(super) fn mend_numbers(record: &mut Record) -> bool {
    let is_digits = |text: &[u8]| !text.is_empty() && text.iter().all(u8::is_ascii_digit);
    let mut follows_pair = false;
    for field in 0..record.len() {
        let text = record.get(field);
        let is_whole = is_digits(text.strip_prefix(b"-").unwrap_or(text));
        let is_pair = is_whole && is_digits(record.get(field + 1));
        if is_pair {
            record.merge_with_next(field);
        } else if follows_pair && is_digits(text) {
            return false;
        }
        follows_pair = is_pair;
    }
    true
}

/// Reads rows of exactly as many fields as there are columns.
pub(super) struct Delimited {
    lines: Lines,
    layout: Arc<Layout>,
    /// Records that were read ahead and turned out not to be a trailer.
    ahead: VecDeque<Record>,
    /// Whether a blank line stands before the last record.
    is_apart: bool,
    pub(super) skipped: Skipped,
    /// The first record of the trailer.
    pub(super) trailer: Option<Record>,
}

impl Delimited {
    /// A reader before the first row.
    pub(super) fn new(input: Input, layout: &Arc<Layout>) -> Result<Self, SourceError> {
        let lines = Lines::after(input, layout.skip_rows)?;
        let skipped =
            Skipped { preamble: lines.number(), units: layout.unit_rows.len() as u64, ..Skipped::default() };
        let mut rows = Self {
            lines,
            layout: layout.clone(),
            ahead: VecDeque::new(),
            is_apart: false,
            skipped,
            trailer: None,
        };
        let mut record = Record::default();
        for expected in layout.header.iter().chain(&layout.unit_rows) {
            while rows.split(&mut record)? && record.filled() == 0 {
                rows.skipped.blank += 1;
            }
            if !record.is_like(expected) {
                return Err(SourceError::Malformed(
                    "the header has changed since the file was opened".to_owned(),
                ));
            }
        }
        Ok(rows)
    }

    /// Reads the next row; false at the end.
    pub(super) fn read(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        match self.ahead.pop_front() {
            Some(ahead) => *record = ahead,
            None => match self.next(record, false)? {
                None => return Ok(false),
                Some(true) if self.is_trailer(record)? => return Ok(false),
                Some(_) => {}
            },
        }
        let width = self.layout.width;
        if self.layout.splits_numbers {
            let fields = record.len();
            if !mend_numbers(record) || (record.len() < fields && record.len() != width) {
                let why = "the comma is both the delimiter and the decimal mark, and the fields of this row cannot be told \
                           apart; export the file with another delimiter";
                return Err(malformed(record.line, why));
            }
        }
        if record.len() != width {
            if record.filled() > width {
                return Err(self.too_wide(record));
            }
            record.resize(width);
        }
        Ok(true)
    }

    fn too_wide(&self, record: &Record) -> SourceError {
        let (fields, width) = (record.filled(), self.layout.width);
        let mut mended = record.clone();
        let hint = if self.layout.delimiter == Delimiter::COMMA
            && (!mend_numbers(&mut mended) || mended.len() < record.len())
        {
            "; if the comma is the decimal mark too, export the file with another delimiter"
        } else {
            ""
        };
        let last = crate::parameters::shown(&record.text(fields - 1));
        malformed(
            record.line,
            format_args!("{fields} fields where there are {width} columns; the last is {last}{hint}"),
        )
    }

    /// Reads on after a remark. It begins the trailer if only remarks follow. Otherwise all are rows, and reading their cells
    /// says what is wrong with them.
    fn is_trailer(&mut self, first: &Record) -> Result<bool, SourceError> {
        let (before, mut bytes) = (self.skipped, 0);
        let mut record = Record::default();
        while let Some(is_remark) = self.next(&mut record, true)? {
            bytes += record.size() + size_of::<Record>();
            self.ahead.push_back(record.clone());
            if !is_remark || bytes > MAX_TRAILER_BYTES {
                return Ok(false);
            }
        }
        self.ahead.clear();
        self.skipped = Skipped { trailer: self.lines.number() + 1 - first.line, ..before };
        self.trailer = Some(first.clone());
        Ok(true)
    }

    /// Reads the next record that is neither blank nor repeated, and says whether it is a remark. `None` at the end.
    fn next(&mut self, record: &mut Record, follows_remark: bool) -> Result<Option<bool>, SourceError> {
        self.is_apart = follows_remark;
        while self.split(record)? {
            if self.layout.shape.is_plain_row(record) {
                return Ok(Some(false));
            } else if record.filled() == 0 {
                self.skipped.blank += 1;
                self.is_apart = true;
            } else if self.layout.repeats(record) {
                self.skipped.repeated_header += 1;
            } else {
                let is_remark = self.layout.shape.is_remark(record, self.is_apart);
                if !(is_remark && record.get(0).starts_with(b"# ")) {
                    return Ok(Some(is_remark));
                }
                self.skipped.blank += 1;
            }
        }
        Ok(None)
    }

    /// Reads the next record; false at the end. A comment is an empty record.
    #[inline]
    fn split(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        let Layout { delimiter, comment, .. } = *self.layout;
        record.clear();
        if !self.lines.advance()? {
            return Ok(false);
        }
        record.line = self.lines.number();
        let mut is_open =
            !is_comment(self.lines.line(), delimiter, comment) && record.split(self.lines.line(), delimiter);
        while is_open {
            if record.size() > MAX_LINE_BYTES || !self.lines.advance()? {
                return Err(malformed(record.line, "a quote is opened and not closed"));
            }
            is_open = record.split_more(self.lines.line(), delimiter);
        }
        Ok(true)
    }
}

#[inline]
pub(super) fn is_comment(line: &[u8], delimiter: Delimiter, comment: Option<u8>) -> bool {
    let line = if delimiter == Delimiter::Whitespace { line.trim_ascii_start() } else { line };
    comment.is_some() && line.first() == comment.as_ref()
}
