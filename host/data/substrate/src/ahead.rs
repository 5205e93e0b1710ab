//! Parses the next batch of a long file on another thread, while the instrument processes the current batch.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread::Builder;
use std::time::Duration;

use crate::batch::{Batch, Column, ColumnValues, Rows, SourceError};

/// The number of rows after which reading ahead begins. A consumer that has read this many rows will probably
/// read all of them. If the consumer stops earlier, the batch that was read ahead also counts as read.
const AFTER_ROWS: usize = 100_000;

type Next = Result<Option<Batch>, SourceError>;

/// Rows that are read one batch ahead.
pub(crate) struct ReadAhead {
    /// The underlying rows. `None` once they have moved to the thread.
    rows: Option<Box<dyn Rows>>,
    taken: usize,
    /// Whether any reader of this source has started a read-ahead thread. Only one reader may do so.
    has_thread: Arc<AtomicBool>,
    /// The channel on which the thread sends batches, and a channel that closes when the thread has dropped
    /// its reader.
    thread: Option<(Receiver<Next>, Receiver<()>)>,
    /// The remainder of a batch that had more rows than the reader asked for.
    rest: Option<Batch>,
}

impl ReadAhead {
    /// Wraps `rows`, which must have no filter conditions, so that the rows of a batch are consecutive.
    pub(crate) fn new(rows: Box<dyn Rows>, has_thread: Arc<AtomicBool>) -> Self {
        Self { rows: Some(rows), has_thread, taken: 0, thread: None, rest: None }
    }

    fn read(&mut self, max_rows: usize) -> Next {
        if let Some(mut rows) =
            self.rows.take_if(|_| self.taken >= AFTER_ROWS && !self.has_thread.swap(true, Ordering::Relaxed))
        {
            let ((sender, batches), (running, ended)) = (sync_channel(0), sync_channel(0));
            let thread = Builder::new().name("read-ahead".into()).spawn(move || {
                while sender.send(rows.next(max_rows)).is_ok() {}
                drop((rows, running));
            });
            self.thread = thread.ok().map(|_| (batches, ended));
        }
        if let Some(rows) = &mut self.rows {
            return rows.next(max_rows);
        }
        let next = self.thread.as_ref().and_then(|(batches, _)| batches.recv().ok());
        next.unwrap_or_else(|| {
            Err(SourceError::Unavailable("the thread that reads the rows has failed".to_owned()))
        })
    }
}

impl Rows for ReadAhead {
    fn next(&mut self, max_rows: usize) -> Next {
        let Some(mut batch) = self.rest.take().map_or_else(|| self.read(max_rows), |rest| Ok(Some(rest)))?
        else {
            return Ok(None);
        };
        self.rest = (batch.rows > max_rows).then(|| split_off(&mut batch, max_rows));
        self.taken += batch.rows;
        Ok(Some(batch))
    }
}

impl Drop for ReadAhead {
    /// Waits for the thread to finish its current batch, because a source's losses are complete only after
    /// the thread has dropped its reader. If the thread takes much longer than a batch should, the wait is
    /// abandoned, and the thread ends together with its source.
    fn drop(&mut self) {
        if let Some((batches, ended)) = self.thread.take() {
            drop(batches);
            let _ = ended.recv_timeout(Duration::from_secs(1));
        }
    }
}

/// Keeps the first `at` rows in `batch`, and returns the remaining rows as a new batch.
fn split_off(batch: &mut Batch, at: usize) -> Batch {
    let rows = std::mem::replace(&mut batch.rows, at);
    let bits = |all: &[u8], rows: std::ops::Range<usize>| {
        let mut own = vec![0; rows.len().div_ceil(8)];
        rows.enumerate().for_each(|(to, from)| own[to / 8] |= (all[from / 8] >> (from % 8) & 1) << (to % 8));
        own
    };
    let rest = |column: &mut Column| Column {
        values: match &mut column.values {
            ColumnValues::Number(values) => ColumnValues::Number(values.split_off(at)),
            ColumnValues::Integer(values) => ColumnValues::Integer(values.split_off(at)),
            ColumnValues::Text(values) => ColumnValues::Text(values.split_off(at)),
            ColumnValues::Boolean(values) => ColumnValues::Boolean(values.split_off(at)),
            ColumnValues::Bytes(values) => ColumnValues::Bytes(values.split_off(at)),
            ColumnValues::Timestamp(values) => ColumnValues::Timestamp(values.split_off(at)),
        },
        present: column.present.take().map(|all| {
            column.present = Some(bits(&all, 0..at));
            bits(&all, at..rows)
        }),
    };
    Batch {
        first_row: batch.first_row + at as u64,
        rows: rows - at,
        columns: batch.columns.iter_mut().map(rest).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A test reader in which each row holds its own row number. Every third value is absent.
    struct Numbers(std::ops::Range<i64>);

    impl Rows for Numbers {
        fn next(&mut self, max_rows: usize) -> Next {
            let (first_row, values) = (self.0.start as u64, Vec::from_iter(self.0.by_ref().take(max_rows)));
            let byte =
                |eight: &[i64]| eight.iter().rfold(0, |byte, value| byte << 1 | u8::from(value % 3 > 0));
            let (rows, present) = (values.len(), Some(values.chunks(8).map(byte).collect()));
            Ok((rows > 0).then(|| Batch {
                first_row,
                rows,
                columns: vec![Column { values: ColumnValues::Integer(values), present }],
            }))
        }
    }

    #[test]
    fn all_rows_come_in_order_and_no_batch_is_larger_than_asked() {
        let (mut ahead, mut plain) =
            (ReadAhead::new(Box::new(Numbers(0..150_000)), Arc::default()), Numbers(0..150_000));
        for most in [10_000; 12].into_iter().chain([333, 20_000].into_iter().cycle()) {
            let Some(batch) = ahead.next(most).unwrap() else { break };
            assert!(batch.rows <= most);
            assert_eq!(plain.next(batch.rows).unwrap(), Some(batch));
        }
        assert!(plain.0.is_empty() && ahead.thread.is_some());
    }
}
