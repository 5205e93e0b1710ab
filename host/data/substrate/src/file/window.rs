//! A bounded view of the input, for formats in which a line break does not necessarily end a row.

use std::io::Read as _;

use super::content::Input;
use super::limits::MAX_LINE_BYTES;
use super::lines::{Lines, malformed, unreadable};
use crate::batch::SourceError;

pub(super) struct Window {
    input: Input,
    bytes: Vec<u8>,
    /// Where the bytes that are not yet consumed begin.
    start: usize,
    has_more: bool,
    /// The line at which the view begins, from 1.
    pub(super) line: u64,
    /// The number of bytes on that line that come before the view.
    pub(super) column: usize,
}

impl Window {
    /// Creates a view that begins after the first `lines` lines of the input.
    pub(super) fn after(input: Input, lines: u64) -> Result<Self, SourceError> {
        let (input, skipped) = Lines::skip(input, lines)?;
        Ok(Self { input, bytes: Vec::new(), start: 0, has_more: true, line: skipped + 1, column: 0 })
    }

    /// Skips byte order marks and the bytes for which `is_skipped` is true, refilling the buffer as needed.
    /// Returns `false` at the end of the input.
    pub(super) fn skip(&mut self, is_skipped: impl Fn(u8) -> bool) -> Result<bool, SourceError> {
        loop {
            self.fill()?;
            let mark = self.rest().starts_with(b"\xef\xbb\xbf").then_some(3);
            match mark.unwrap_or_else(|| self.rest().iter().take_while(|byte| is_skipped(**byte)).count()) {
                0 => return Ok(!self.rest().is_empty()),
                skipped => self.consume(skipped),
            }
        }
    }

    fn fill(&mut self) -> Result<(), SourceError> {
        if self.has_more && self.bytes.len() - self.start <= MAX_LINE_BYTES {
            self.bytes.drain(..std::mem::take(&mut self.start));
            let wanted = 2 * MAX_LINE_BYTES - self.bytes.len();
            let read = self.input.by_ref().take(wanted as u64).read_to_end(&mut self.bytes);
            self.has_more = read.map_err(|error| unreadable(&error))? == wanted;
        }
        Ok(())
    }

    /// Returns the unconsumed bytes, up to the maximum length of a row.
    pub(super) fn rest(&self) -> &[u8] {
        let rest = &self.bytes[self.start..];
        &rest[..rest.len().min(MAX_LINE_BYTES)]
    }

    /// Returns the last `length` bytes that were consumed. They are kept only until the next call of [`Self::skip`].
    pub(super) fn consumed(&self, length: usize) -> &[u8] {
        &self.bytes[self.start - length..self.start]
    }

    /// Returns an error if more input follows [`Self::rest`]. This is called when a row does not end within
    /// `rest`, so any further input means that the row is too long.
    pub(super) fn check_end(&self) -> Result<(), SourceError> {
        match self.bytes.len() - self.start > MAX_LINE_BYTES {
            true => Err(malformed(self.line, format!("longer than {MAX_LINE_BYTES} bytes"))),
            false => Ok(()),
        }
    }

    pub(super) fn consume(&mut self, bytes: usize) {
        let rest = &self.bytes[self.start..];
        self.column += bytes;
        for end in memchr::memchr2_iter(b'\n', b'\r', &rest[..bytes]) {
            self.line += u64::from(!rest[end..].starts_with(b"\r\n"));
            self.column = bytes - end - 1;
        }
        self.start += bytes;
    }
}
