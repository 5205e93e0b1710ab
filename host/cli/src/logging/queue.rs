//! Writes the log on a thread of its own, so that a paused console or a stuck log driver cannot stop a host.
//!
//! While the output keeps up, a caller waits for its line, so that a crash loses none. Once the output is behind, lines are
//! queued, and dropped if the queue is full. The queue of tracing-appender never waits, and is not bounded in bytes.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_app::metrics::DROPPED_LOG_LINES;
use parking_lot::{Condvar, Mutex};

/// The most bytes of lines that wait to be written.
const MAX_BYTES: usize = 1 << 20;
/// Nobody waits for the output after it has been busy for this long.
const PATIENCE: Duration = Duration::from_millis(50);
/// How long the program waits at its end for the queued lines.
const LAST_PATIENCE: Duration = Duration::from_secs(1);

/// The queue of the log. Each write is one line.
#[derive(Clone, Default)]
pub(super) struct LineQueue(Arc<Shared>);

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    lines: VecDeque<Vec<u8>>,
    bytes: usize,
    /// Since when there have been lines that are not written yet.
    busy_since: Option<Instant>,
    /// The number of dropped lines that the log has not told of yet.
    dropped: u64,
}

impl LineQueue {
    /// Starts the thread that writes to `output`. That thread calls `tell` with the number of dropped lines when it has
    /// caught up.
    pub(super) fn start(
        output: impl io::Write + Send + 'static,
        tell: impl Fn(u64) + Send + 'static,
    ) -> io::Result<Self> {
        let queue = Self::default();
        let shared = queue.0.clone();
        std::thread::Builder::new().name("log".to_owned()).spawn(move || shared.write_lines(output, tell))?;
        Ok(queue)
    }

    /// Waits a moment until the queued lines are written.
    pub(super) fn drain(&self) {
        let mut state = self.0.state.lock();
        self.0.changed.wait_while_for(&mut state, |state| state.busy_since.is_some(), LAST_PATIENCE);
    }
}

impl Shared {
    fn write_lines(&self, mut output: impl io::Write, tell: impl Fn(u64)) {
        loop {
            let mut state = self.state.lock();
            if let Some(line) = state.lines.pop_front() {
                state.bytes -= line.len();
                drop(state);
                // There is nowhere to report that the output is closed.
                let _ = output.write_all(&line);
            } else if state.dropped > 0 {
                let dropped = std::mem::take(&mut state.dropped);
                drop(state);
                tell(dropped);
            } else {
                state.busy_since = None;
                self.changed.notify_all();
                self.changed.wait_while(&mut state, |state| state.busy_since.is_none());
            }
        }
    }
}

impl io::Write for LineQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut state = self.0.state.lock();
        if state.bytes + line.len() > MAX_BYTES {
            state.dropped += 1;
            DROPPED_LOG_LINES.inc();
        } else {
            state.bytes += line.len();
            state.lines.push_back(line.to_vec());
        }
        let since = *state.busy_since.get_or_insert_with(Instant::now);
        self.0.changed.notify_all();
        self.0.changed.wait_while_until(
            &mut state,
            |state| state.busy_since == Some(since),
            since + PATIENCE,
        );
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn lines_that_nobody_reads_are_dropped_and_counted() {
        const LINES: u64 = 4000;
        let (reader, writer) = io::pipe().unwrap();
        let (tell, told) = channel();
        let mut queue = LineQueue::start(writer, move |dropped| tell.send(dropped).unwrap()).unwrap();
        for number in 0..LINES {
            queue.write_all(format!("{number:01000}\n").as_bytes()).unwrap();
        }
        let dropped = DROPPED_LOG_LINES.get();
        assert!(dropped > 0);
        let mut lines = BufReader::new(reader).lines().map(|line| line.unwrap().parse::<u64>().unwrap());
        assert!(lines.by_ref().take((LINES - dropped) as usize).is_sorted());
        assert_eq!(told.recv().unwrap(), dropped);
    }
}
