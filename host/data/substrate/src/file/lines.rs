//! Splits input into lines of bounded length, so that memory use does not grow with the file. A line ends
//! with LF, CRLF or CR.

use std::io::{self, BufRead, BufReader, ErrorKind};

use inquisitor_model::explanation::Explanation;

use super::content::Input;
use super::limits::{BUFFER_BYTES, MAX_LINE_BYTES};
use crate::batch::SourceError;

pub(super) struct Lines {
    input: BufReader<Input>,
    line: Vec<u8>,
    number: u64,
    /// Whether the last line ended with CR, so that a following LF belongs to it.
    ended_with_cr: bool,
    is_held: bool,
}

impl Lines {
    /// Skips the first `lines` lines and returns a reader for the rest. The maximum line length also applies
    /// to the skipped lines. Otherwise, skipping one line of a sparse file could mean reading more data than
    /// any disk holds.
    pub(super) fn after(input: Input, lines: u64) -> Result<Self, SourceError> {
        let input = BufReader::with_capacity(BUFFER_BYTES, input);
        let mut all = Self { input, line: Vec::new(), number: 0, ended_with_cr: false, is_held: false };
        while all.number < lines && all.advance()? {}
        Ok(all)
    }

    /// Skips the first `lines` lines. Returns the remaining input and the number of lines that were skipped.
    pub(super) fn skip(input: Input, lines: u64) -> Result<(Input, u64), SourceError> {
        if lines == 0 {
            return Ok((input, 0));
        }
        let Self { mut input, number, ended_with_cr, .. } = Self::after(input, lines)?;
        let has_lf =
            ended_with_cr && input.fill_buf().map_err(|error| unreadable(&error))?.starts_with(b"\n");
        input.consume(has_lf.into());
        Ok((Box::new(input), number))
    }

    /// Makes the next call of [`Self::advance`] keep the current line instead of reading a new one.
    pub(super) fn hold(&mut self) {
        self.is_held = true;
    }

    /// Advances to the next line. Returns false at the end of the input.
    #[inline]
    pub(super) fn advance(&mut self) -> Result<bool, SourceError> {
        if std::mem::take(&mut self.is_held) {
            return Ok(true);
        }
        self.line.clear();
        loop {
            let buffer = self.input.fill_buf().map_err(|error| unreadable(&error))?;
            let Some(first) = buffer.first() else {
                self.number += u64::from(!self.line.is_empty());
                return Ok(!self.line.is_empty());
            };
            let start = usize::from(std::mem::take(&mut self.ended_with_cr) && *first == b'\n');
            let end = memchr::memchr2(b'\n', b'\r', &buffer[start..]).map(|end| start + end);
            self.line.extend_from_slice(&buffer[start..end.unwrap_or(buffer.len())]);
            self.ended_with_cr = end.is_some_and(|end| buffer[end] == b'\r');
            let used = end.map_or(buffer.len(), |end| end + 1);
            self.input.consume(used);
            if self.line.len() > MAX_LINE_BYTES {
                return Err(malformed(self.number + 1, format!("longer than {MAX_LINE_BYTES} bytes")));
            }
            if end.is_some() {
                self.number += 1;
                return Ok(true);
            }
        }
    }

    /// A fast path that lets `read` parse the next line directly from the input buffer. If `read` succeeds,
    /// it must return the length of that line, including its LF. Returns whether a line was consumed.
    /// [`Self::line`] does not return a line that was consumed in this way.
    #[inline(always)]
    pub(super) fn advance_with(&mut self, read: impl FnOnce(&[u8]) -> Option<usize>) -> bool {
        let buffer = self.input.buffer();
        let start = usize::from(self.ended_with_cr && buffer.starts_with(b"\n"));
        if self.is_held || buffer.get(start) == Some(&0xef) {
            return false;
        }
        let Some(length) = read(&buffer[start..]) else { return false };
        self.input.consume(start + length);
        (self.number, self.ended_with_cr) = (self.number + 1, false);
        true
    }

    /// Returns the line without its line ending and without a byte order mark. Concatenated files have
    /// several such marks.
    pub(super) fn line(&self) -> &[u8] {
        match self.line.as_slice() {
            [0xef, 0xbb, 0xbf, rest @ ..] => rest,
            line => line,
        }
    }

    /// The line's number in the file, from 1.
    pub(super) fn number(&self) -> u64 {
        self.number
    }
}

/// Converts an I/O error. Corrupt compressed data count as malformed, because a retry would not help. Other
/// errors may be temporary.
pub(super) fn unreadable(error: &io::Error) -> SourceError {
    let message = format!("the file cannot be read: {error}");
    match error.kind() {
        ErrorKind::InvalidData | ErrorKind::InvalidInput => SourceError::Malformed(message.into()),
        _ => SourceError::Unavailable(message),
    }
}

pub(super) fn malformed(line: u64, what: impl Into<Explanation>) -> SourceError {
    SourceError::Malformed(what.into().after(format!("line {line}: ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_line_end_counts_once() {
        // The first CRLF is split across two reads.
        let text = format!("{}\r\nb\rc\n\r\nd", "a".repeat(BUFFER_BYTES - 1));
        let mut lines = Lines::after(Box::new(io::Cursor::new(text)), 1).unwrap();
        let mut all = Vec::new();
        while lines.advance().unwrap() {
            all.push(format!("{}:{}", lines.number(), String::from_utf8_lossy(lines.line())));
        }
        assert_eq!(all, ["2:b", "3:c", "4:", "5:d"]);
    }
}
