//! Finds the position of the table in the first lines of a text, and its delimiter.
//!
//! Each delimiter is tried. The table is the run of similar lines that contains the most numbers and times,
//! extended upwards over all lines that look like its rows. The header is the best line of names just above
//! the table. A layout that explains far more lines than the others always wins.

mod header;
mod line;
mod rows;

use inquisitor_model::explanation::Explanation;
use inquisitor_values::Setting;

use self::line::Line;
pub(super) use self::line::{Head, split};
pub(super) use self::rows::FEWEST_ROWS;
use self::rows::{ENOUGH_ROWS, Reading};
use super::refusal::Refusal;
use crate::file::delimited::{Layout, mend_numbers};
use crate::file::limits::MAX_COLUMNS;
use crate::file::options::Options;
use crate::file::record::{Delimiter, Record};
use crate::file::shape::Shape;
use crate::file::supplied::Supplied;

/// The delimiters to try. If several fit equally well, the last of them wins. The comma comes first, and so
/// has the lowest priority, because it may be a decimal mark.
pub(super) const DELIMITERS: [u8; 4] = *b",|;\t";

pub(super) fn detect(
    head: &Head,
    options: &Options,
    assumptions: &mut Vec<Explanation>,
) -> Result<Layout, Refusal> {
    let stated = head.first().and_then(|(_, line)| stated_delimiter(line));
    let skipped = options.skip_rows.unwrap_or(u64::from(stated.is_some()));
    let below = &head[head.partition_point(|(number, _)| *number <= skipped)..];
    let read = |delimiter, mends| Reading::new(below, options, delimiter, mends);
    let mut best = match options.delimiter.or(stated) {
        Some(delimiter) => read(delimiter, false),
        None => most_complete(best_reading(below, options), below),
    };
    let splits_numbers = options.mark != Some(b'.') && !best.has_row_names() && best.splits_numbers();
    if splits_numbers {
        // A row such as `4,6,` is ambiguous: besides 4.6 with a decimal comma, it may be two whole numbers
        // followed by a trailing delimiter.
        let width = best.header.map_or(0, |header| best.lines[header].looks.len());
        let has_trailing_delimiter =
            best.rows().all(|row| row.record.filled() <= width && row.looks.len() <= width + 1);
        // Whole numbers are scattered among decimal ones. If they form one block, a probe was added or removed.
        let is_whole = Vec::from_iter(best.rows().map(|row| row.looks.len() == width));
        let has_two_blocks = is_whole.chunk_by(bool::eq).count() == 2
            && is_whole.chunk_by(bool::eq).all(|block| block.len() >= FEWEST_ROWS);
        if options.mark.is_none() && (has_trailing_delimiter || has_two_blocks) {
            let line = best.lines[best.first].record.line;
            let fact = format!(
                "line {line}: the rows have more fields than the header, and the comma may be both the delimiter and the \
                 decimal mark. Write "
            );
            let message = Explanation::from(fact)
                .then(Setting::DecimalComma)
                .then(" if it is, and ")
                .then(Setting::DecimalPoint)
                .then(" if the numbers are whole");
            return Err(Refusal::Question {
                choices: vec![Setting::DecimalComma, Setting::DecimalPoint],
                message,
            });
        }
        if options.mark.is_none() {
            assumptions.push(
                "The rows have more fields than the header; the comma is read as the decimal mark too."
                    .into(),
            );
        }
        best = read(Delimiter::COMMA, true);
    }
    best.into_layout(head, skipped, splits_numbers, assumptions)
}

fn best_reading<'a>(lines: &Head, options: &'a Options) -> Reading<'a> {
    let read = |delimiter| Reading::new(lines, options, delimiter, false);
    let usual = options.usual_delimiter.unwrap_or(Delimiter::COMMA);
    let occurs = |byte: u8| lines.iter().any(|(_, line)| memchr::memchr(byte, line).is_some());
    let mut best = read(usual);
    // Try the semicolon even if the text has none. Splitting by it leaves each line whole, which is how a
    // single column of numbers with decimal commas is read.
    let may_be_single = occurs(b',') && best.header.is_none_or(|header| best.lines[header].looks.len() == 1);
    let others = DELIMITERS.into_iter().filter(|byte| occurs(*byte) || (*byte == b';' && may_be_single));
    // R puts quotes around names, and spaces between them.
    let has_quoted_names = lines.iter().any(|(_, line)| memchr::memmem::find(line, b"\" \"").is_some());
    let others = others
        .chain(if has_quoted_names { Some(b' ') } else { None })
        .filter(|byte| Some(*byte) != options.comment)
        .map(Delimiter::Byte)
        .filter(|other| *other != usual);
    for other in others.map(read) {
        if other.rank() > best.rank() || (other.rank() == best.rank() && other.shape.looks.len() > 1) {
            best = other;
        }
    }
    // Try whitespace last, because spaces also occur inside fields.
    if options.usual_delimiter.is_none() && best.shape.looks.len() <= 1 {
        let mut spaced = read(Delimiter::Whitespace);
        if !spaced.run.is_empty() && spaced.rank() > best.rank() {
            return spaced;
        }
        // Rows with times and numbers count as the table, even if they have no header.
        let has_readings = spaced.shape.time.is_some() && spaced.shape.numeric().next().is_some();
        if has_readings
            && best.shape.time.is_none()
            && options.has_header.is_none()
            && spaced.rows().count() > best.rows().count()
        {
            (spaced.header, spaced.first) = (None, spaced.first_row());
            return spaced;
        }
    }
    best
}

/// Replaces a reading whose table is only a neat part of the preamble.
fn most_complete<'a>(mut best: Reading<'a>, lines: &Head) -> Reading<'a> {
    let options = best.options;
    for delimiter in DELIMITERS.map(Delimiter::Byte).into_iter().rev().chain([Delimiter::Whitespace]) {
        let to_beat = (2 * best.explained()).max(FEWEST_ROWS - 1);
        if options.is_message || to_beat >= lines.len().min(ENOUGH_ROWS) {
            break;
        }
        let other = Reading::new(lines, options, delimiter, false);
        // Spaces also set a date apart in a line that has other delimiters.
        let has_columns = other.valued().count() > usize::from(delimiter == Delimiter::Whitespace);
        let has_more_rows = !best.is_table(&best.run) || other.explained() > best.rows().count();
        if other.explained() > to_beat && has_columns && has_more_rows {
            best = other;
        }
    }
    best
}

/// Returns the delimiter that a first line such as `sep=;` declares.
fn stated_delimiter(line: &[u8]) -> Option<Delimiter> {
    let rest = line.strip_prefix(b"\"").unwrap_or(line).strip_prefix(b"sep=")?;
    Delimiter::from_name(std::str::from_utf8(rest.get(..1)?).ok()?)
        .filter(|_| !rest.iter().any(u8::is_ascii_alphanumeric))
}

impl<'a> Reading<'a> {
    fn new(head: &Head, options: &'a Options, delimiter: Delimiter, mends_numbers: bool) -> Self {
        let mut reading = Self {
            options,
            delimiter,
            lines: Vec::new(),
            run: 0..0,
            shape: Shape::default(),
            header: None,
            first: 0,
        };
        reading.find_run(head, mends_numbers);
        reading.shape = reading.usual_looks();
        reading.find_header(reading.first_row());
        reading
    }

    /// Returns a rank for comparing delimiters, where greater is better. The criteria, in order: whether
    /// there is a table, whether its header fits its rows, whether it has times, and its number of values.
    fn rank(&self) -> (u8, bool, usize) {
        let names = self
            .header
            .map(|header| self.lines[header].looks.len() + usize::from(self.has_row_names()))
            .or(self.options.columns.as_ref().map(Vec::len));
        let fits =
            |names| 2 * self.rows().filter(|row| row.record.filled() > names).count() <= self.rows().count();
        let fit = match names {
            Some(names) if self.run.is_empty() => {
                let is_even = names > 1 && self.lines.iter().all(|line| line.looks.len() == names);
                return (if is_even { 3 } else { 0 }, false, 0);
            }
            Some(names) if fits(names) => 3,
            None if !self.run.is_empty() => 2,
            _ => u8::from(!self.run.is_empty()),
        };
        (fit, self.shape.time.is_some(), self.rows().map(Line::values).sum())
    }

    /// Returns whether the rows are wider than the header only because of decimal commas inside their
    /// numbers.
    fn splits_numbers(&self) -> bool {
        let Some(header) = self.header.filter(|_| self.delimiter == Delimiter::COMMA) else { return false };
        let width = self.lines[header].looks.len();
        let has_mark = |row: &Line| {
            self.shape.numeric().any(|column| row.record.get(column).iter().any(|byte| b".,".contains(byte)))
        };
        let fits_mended = |row: &&Line| {
            let mut mended = row.record.clone();
            (width + 1..=2 * width).contains(&mended.len())
                && mend_numbers(&mut mended)
                && mended.len() == width
        };
        let fitting = self.rows().filter(fits_mended).count();
        !self.rows().any(has_mark) && fitting > 1 && 2 * fitting > self.rows().count()
    }

    fn into_layout(
        self,
        head: &Head,
        skipped: u64,
        splits_numbers: bool,
        assumptions: &mut Vec<Explanation>,
    ) -> Result<Layout, Refusal> {
        let Options { columns, skip_rows, has_header, comment, .. } = self.options;
        let header = self.header.map(|header| self.without_comment_sign(&self.lines[header].record));
        let top = self.lines.get(self.header.unwrap_or(self.first)).map(|line| line.record.line);
        let skip_rows = skip_rows.or(top.map(|line| line - 1)).unwrap_or(skipped);
        let has_row_names = self.has_row_names();
        let width = match (&header, columns) {
            (Some(header), _) if has_row_names => header.len() + 1,
            // Ignore empty header fields at the end unless the rows fill them, because many programs end each
            // line with a delimiter.
            (Some(header), _) => header.filled().max(self.filled().min(header.len())),
            (None, Some(columns)) => columns.len(),
            (None, None) if self.lines.is_empty() => {
                return Err(Refusal::malformed("the file is empty; a header was expected"));
            }
            (None, None) => {
                self.lines[self.first..].iter().map(|line| line.record.filled()).max().unwrap_or(0)
            }
        };
        if width > MAX_COLUMNS {
            let line = top.unwrap_or(1);
            return Err(Refusal::Row(
                format!("line {line}: {width} columns; at most {MAX_COLUMNS} are read").into(),
            ));
        }
        if has_header.is_none() && self.header.is_some_and(|header| self.run.contains(&header)) {
            let line = top.unwrap_or(1);
            let fact = Explanation::from(format!("Line {line} is taken as the header; "));
            assumptions.push(fact.then(Setting::NoHeader).then(" reads it as a row."));
        }
        let above = &head[..head.partition_point(|(number, _)| *number < top.unwrap_or(0))];
        let preamble = (0..above.len()).map(|line| split(&above[line..=line], self.delimiter).0);
        let header_lines = self.header.map_or(0..0, |header| header..self.first);
        let header_lines = Vec::from_iter(self.lines[header_lines].iter().map(|line| line.record.clone()));
        let in_columns = |row: Record| match &header {
            Some(header) if self.delimiter == Delimiter::Whitespace && row.len() != header.len() => {
                row.aligned_with(header)
            }
            _ => row,
        };
        let unit_rows =
            header_lines.iter().skip(1).map(|row| in_columns(self.without_comment_sign(row))).collect();
        let mut lengths: Vec<usize> = self.rows().map(|row| row.looks.len().min(width)).collect();
        lengths.sort_unstable();
        // Find the usual row length: at least four fifths of the rows have `full` fields or more.
        let full = lengths.get((lengths.len() + 1) / 5).copied().filter(|_| !self.options.is_sheet);
        Ok(Layout {
            full: full.unwrap_or(0),
            delimiter: self.delimiter,
            comment: *comment,
            splits_numbers,
            skip_rows,
            preamble: preamble.filter(|record| record.filled() > 0).collect(),
            header,
            has_row_names,
            header_lines,
            unit_rows,
            width,
            supplied: Supplied::Nothing,
            shape: self.shape,
        })
    }
}

/// Joins the fields of a preamble line with spaces.
pub(super) fn spaced(line: &Record) -> String {
    (0..line.filled()).map(|field| line.text(field)).collect::<Vec<_>>().join(" ")
}
