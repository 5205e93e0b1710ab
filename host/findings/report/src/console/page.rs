//! Lines for a terminal: wrapped, in columns, and coloured if asked for.

use std::fmt::Write as _;

use anstyle::{AnsiColor, Style};
use inquisitor_model::format::counted_as;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::text::printable;

/// The maximum width of a name in columns. Longer names are truncated.
const MAX_NAME: usize = 32;
/// The maximum number of lines in one section. The rest are only counted. The reports have them all.
pub(super) const MAX_LINES: usize = 12;
/// Columns by which the lines of a section are indented.
pub(super) const INDENT: usize = 2;

pub(super) const PLAIN: Style = Style::new();
pub(super) const BOLD: Style = Style::new().bold();
pub(super) const DIM: Style = Style::new().dimmed();
pub(super) const GOOD: Style = AnsiColor::Green.on_default();
pub(super) const DOUBTFUL: Style = AnsiColor::Yellow.on_default();
pub(super) const BAD: Style = AnsiColor::Red.on_default();

/// The terminal output that is being built.
pub(super) struct Page {
    pub(super) text: String,
    pub(super) width: usize,
    pub(super) color: bool,
}

/// A piece of a line in one style.
pub(super) type Piece = (Style, String);

pub(super) fn plain(text: impl Into<String>) -> Piece {
    (PLAIN, text.into())
}

impl Page {
    pub(super) fn new(width: usize, color: bool) -> Self {
        Self { text: String::new(), width, color }
    }

    /// Writes a line of pieces after an indent. Text that does not fit wraps onto lines that are indented by
    /// `hang`.
    pub(super) fn line(&mut self, indent: usize, hang: usize, pieces: &[Piece]) {
        self.text.push_str(&" ".repeat(indent));
        let mut column = indent;
        // `blanks` is the number of spaces before the next word. `is_empty` is true while the line has no
        // word.
        let (mut blanks, mut is_empty) = (0, true);
        for (style, piece) in pieces {
            // Successive words of one style share one escape sequence.
            let mut run = String::new();
            for part in piece.split_inclusive(' ') {
                let word = part.trim_end_matches(' ');
                if !word.is_empty() {
                    let word_width = word.width();
                    let fits = is_empty || column + blanks + word_width <= self.width;
                    if fits && !run.is_empty() {
                        run.push_str(&" ".repeat(blanks));
                        column += blanks;
                    } else {
                        self.styled(*style, &std::mem::take(&mut run));
                        let (line_break, gap) = if fits { ("", blanks) } else { ("\n", hang) };
                        self.text.push_str(line_break);
                        self.text.push_str(&" ".repeat(gap));
                        column = if fits { column + gap } else { gap };
                    }
                    run.push_str(word);
                    column += word_width;
                    (blanks, is_empty) = (0, false);
                }
                blanks += part.len() - word.len();
            }
            self.styled(*style, &run);
        }
        self.text.push('\n');
    }

    /// Writes a line without wrapping it, however long it is.
    pub(super) fn unbroken_line(&mut self, pieces: &[Piece]) {
        for (style, piece) in pieces {
            self.styled(*style, piece);
        }
        self.text.push('\n');
    }

    fn styled(&mut self, style: Style, text: &str) {
        if self.color && style != PLAIN && !text.is_empty() {
            // Writing to a string cannot fail.
            let _ = write!(self.text, "{style}{text}{style:#}");
        } else {
            self.text.push_str(text);
        }
    }

    pub(super) fn section(&mut self, name: &str, note: &str) {
        self.text.push('\n');
        self.line(0, INDENT, &[(BOLD, name.to_owned()), (DIM, format!("  {note}"))]);
    }

    /// Writes at most [`MAX_LINES`] rows with their pieces aligned in columns. A row may have fewer pieces
    /// than others. Text that does not fit wraps beneath the last column. `one` and `many` are the singular
    /// and plural noun for counting the omitted rows.
    pub(super) fn columns(&mut self, rows: &[Vec<Piece>], one: &str, many: &str) {
        let shown = &rows[..rows.len().min(MAX_LINES)];
        let most = shown.iter().map(Vec::len).max().unwrap_or(0);
        let width = |column: usize| {
            let cells = shown.iter().filter(|row| column + 1 < row.len()).map(|row| row[column].1.width());
            cells.max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..most).map(width).collect();
        for row in shown {
            let last = row.len().saturating_sub(1);
            let before: usize = widths[..last].iter().map(|width| width + 2).sum();
            // If the last column starts beyond the middle of the page, it is too narrow to wrap text in. A
            // long cell then gets a line of its own.
            let hang = INDENT + if before > self.width / 2 { INDENT } else { before };
            let padded = row.iter().enumerate().map(|(column, (style, text))| {
                let blanks =
                    if column < last { widths[column] + 2 - text.width().min(widths[column]) } else { 0 };
                (*style, format!("{text}{}", " ".repeat(blanks)))
            });
            let padded: Vec<Piece> = padded.collect();
            let is_cut = row.last().is_some_and(|(_, text)| INDENT + before + text.width() > self.width);
            if is_cut && before > self.width / 2 {
                let ends = |column: usize| {
                    INDENT + widths[..=column].iter().map(|width| width + 2).sum::<usize>() - 2
                };
                let rest = (1..last).find(|column| ends(*column) > self.width).unwrap_or(last);
                self.line(INDENT, hang, &padded[..rest]);
                self.line(hang, hang, &padded[rest..]);
            } else {
                self.line(INDENT, hang, &padded);
            }
        }
        self.rest(rows.len(), one, many);
    }

    /// Writes a line that states how many lines of a section were omitted, if any were.
    pub(super) fn rest(&mut self, total: usize, one: &str, many: &str) {
        if total > MAX_LINES {
            let more = counted_as(total - MAX_LINES, one, many);
            self.line(INDENT, INDENT, &[(DIM, format!("and {more} more"))]);
        }
    }
}

/// Returns `text` in printable form, truncated to [`MAX_NAME`] columns.
pub(super) fn name(text: &str) -> String {
    let text = printable(text);
    if text.width() <= MAX_NAME {
        return text.into_owned();
    }
    let mut cut = String::new();
    let mut columns = 0;
    for c in text.chars() {
        columns += c.width().unwrap_or(0);
        if columns >= MAX_NAME {
            break;
        }
        cut.push(c);
    }
    cut + "…"
}
