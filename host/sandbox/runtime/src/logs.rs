//! A guest's log lines and standard streams. They are truncated, escaped, counted and limited in size.

use std::sync::Arc;

use inquisitor_model::call::{LogLevel, LogLine};
use inquisitor_values::text::escape;
use parking_lot::{Mutex, MutexGuard};

use crate::request::Listener;

/// The maximum length of a log line's text, in bytes.
pub(crate) const MAX_LINE: usize = 8 << 10;
/// The maximum number of attributes of a log line, as specified in the plugin contract.
pub(crate) const MAX_ATTRIBUTES: usize = 32;
/// The maximum length of an attribute's name or value, in bytes.
const MAX_ATTRIBUTE: usize = 1 << 10;
/// The bytes that are charged for each line in addition to its text, so that the number of empty lines is
/// limited too.
const LINE_OVERHEAD: u64 = 64;

/// The lines of one session. Shared with the guest's standard streams.
#[derive(Clone)]
pub(crate) struct Logs(Arc<Mutex<Book>>);

struct Book {
    lines: Vec<LogLine>,
    left: u64,
    dropped: u64,
    listener: Option<Arc<dyn Listener>>,
}

impl Logs {
    pub(crate) fn new(listener: Option<Arc<dyn Listener>>) -> Self {
        Self(Arc::new(Mutex::new(Book { lines: Vec::new(), left: 0, dropped: 0, listener })))
    }

    /// Prepares the log for the session's next step. Replaces the listener and resets the count of dropped
    /// lines.
    pub(crate) fn resume(&self, listener: Option<Arc<dyn Listener>>) {
        let mut book = self.book();
        (book.listener, book.dropped) = (listener, 0);
    }

    /// Resets the log limit at the start of a call. The call may log up to `bytes` bytes.
    pub(crate) fn begin(&self, bytes: u64) {
        self.book().left = bytes;
    }

    /// Adds a log line. `message` may have any length and content, because it is truncated and escaped here.
    pub(crate) fn line(&self, level: LogLevel, message: &str, attributes: Vec<(String, String)>) {
        let mut book = self.book();
        if book.left == 0 {
            book.dropped += 1;
            return;
        }
        let line = LogLine { level, message: escape(message, MAX_LINE), attributes };
        let attributes: usize = line.attributes.iter().map(|(name, value)| name.len() + value.len()).sum();
        let bytes = (line.message.len() + attributes) as u64 + LINE_OVERHEAD;
        if bytes > book.left {
            // Drop all later lines too, so that there is no gap between the lines that are kept.
            book.left = 0;
            book.dropped += 1;
            return;
        }
        book.left -= bytes;
        if let Some(listener) = &book.listener {
            listener.log(&line);
        }
        book.lines.push(line);
    }

    /// Returns whether the log limit is reached, so that further lines are dropped and only counted.
    pub(crate) fn is_full(&self) -> bool {
        self.book().left == 0
    }

    /// Returns the last line if its level is error. An instrument logs such a line before it traps.
    pub(crate) fn last_words(&self) -> Option<String> {
        self.book().lines.last().filter(|line| line.level == LogLevel::Error).map(|line| line.message.clone())
    }

    pub(crate) fn dropped(&self) -> u64 {
        self.book().dropped
    }

    /// Removes and returns all lines.
    pub(crate) fn take(&self) -> Vec<LogLine> {
        std::mem::take(&mut self.book().lines)
    }

    fn book(&self) -> MutexGuard<'_, Book> {
        self.0.lock()
    }
}

/// Truncates and escapes the name and the value of an attribute.
pub(crate) fn attribute(name: &str, value: &str) -> (String, String) {
    (escape(name, MAX_ATTRIBUTE), escape(value, MAX_ATTRIBUTE))
}

/// Bytes of a standard stream, split into lines.
pub(crate) struct Lines {
    logs: Logs,
    level: LogLevel,
    rest: Vec<u8>,
}

impl Lines {
    pub(crate) fn new(logs: Logs, level: LogLevel) -> Self {
        Self { logs, level, rest: Vec::new() }
    }

    /// Appends bytes and logs each line that they complete. A line that is too long is truncated.
    pub(crate) fn write(&mut self, mut bytes: &[u8]) {
        while let Some(end) = bytes.iter().position(|byte| *byte == b'\n') {
            let (line, after) = bytes.split_at(end);
            self.push(line);
            self.end();
            bytes = &after[1..];
        }
        self.push(bytes);
    }

    fn push(&mut self, bytes: &[u8]) {
        let room = (MAX_LINE + 1).saturating_sub(self.rest.len());
        self.rest.extend_from_slice(&bytes[..bytes.len().min(room)]);
    }

    fn end(&mut self) {
        self.logs.line(self.level, &String::from_utf8_lossy(&self.rest), Vec::new());
        self.rest.clear();
    }
}

impl Drop for Lines {
    fn drop(&mut self) {
        if !self.rest.is_empty() {
            self.end();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages(logs: &Logs) -> Vec<String> {
        logs.take().into_iter().map(|line| line.message).collect()
    }

    #[test]
    fn lines_are_split_wherever_the_writes_are() {
        let logs = Logs::new(None);
        logs.begin(1 << 20);
        let mut lines = Lines::new(logs.clone(), LogLevel::Info);
        for part in ["one\ntw", "o\r", "\n\nth", "ree"] {
            lines.write(part.as_bytes());
        }
        drop(lines);
        assert_eq!(messages(&logs), ["one", "two", "", "three"]);
    }

    #[test]
    fn a_line_without_end_is_cut_and_held_in_bounds() {
        let logs = Logs::new(None);
        logs.begin(1 << 20);
        let mut lines = Lines::new(logs.clone(), LogLevel::Info);
        for _ in 0..100 {
            lines.write(&[b'x'; 4096]);
            assert!(lines.rest.len() <= MAX_LINE + 1);
        }
        drop(lines);
        let message = messages(&logs).remove(0);
        assert_eq!(message.len(), MAX_LINE + '…'.len_utf8());
    }

    #[test]
    fn what_is_over_the_limit_is_counted() {
        let logs = Logs::new(None);
        logs.begin(200);
        for _ in 0..10 {
            logs.line(LogLevel::Info, "0123456789", Vec::new());
        }
        assert_eq!(logs.take().len(), 2);
        assert_eq!(logs.dropped(), 8);
        logs.begin(200);
        logs.line(LogLevel::Info, "the next call", Vec::new());
        assert_eq!(logs.take().len(), 1);
    }
}
