//! The one thread that writes the log's file.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Weak;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;

use openraft::storage::LogFlushed;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::error::{ConductorError, Result, chain};
use crate::log::tables::{ENTRIES, FACTS, PURGED};
use crate::raft::TypeConfig;
use crate::storage::blocking::panicked;
use crate::storage::database::{Commit, Store};

/// The most operations in one transaction. There are usually few, because openraft waits for each of its
/// operations. The limit bounds the time until the first one is durable.
const MAX_OPS: usize = 256;

type Done = oneshot::Sender<Result<(), String>>;

pub(crate) enum Op {
    /// Append encoded entries, each with its index. If `done` is `None`, openraft does not wait for the
    /// write. Code that needs the entries on disk then waits until their index is durable.
    Append { rows: Vec<(u64, Vec<u8>)>, done: Option<LogFlushed<TypeConfig>> },
    /// Store a named value. If `done` is `None`, no caller waits, and the value is written together with the
    /// next operation.
    Fact { name: &'static str, value: Vec<u8>, done: Option<Done> },
    /// Remove the entries with index `from` and above.
    Truncate { from: u64, done: Done },
    /// Remove entries up to and including `upto`, and store the purged position.
    Purge { upto: u64, value: Vec<u8>, done: Done },
    /// Write all pending operations and stop the thread.
    Stop,
}

impl Op {
    fn waits(&self) -> bool {
        !matches!(self, Self::Fact { done: None, .. } | Self::Stop)
    }
}

/// The log that owns the writer thread. It provides the file, and is notified of the result of each write.
pub(crate) trait Owner: Send + Sync + 'static {
    /// The file to write.
    fn store(&self) -> &Store;
    /// Called by the writer thread when entries below `next` are on disk.
    fn flushed(&self, next: u64);
    /// Called by the writer thread when something cannot be written.
    fn failed(&self, problem: String);
}

pub(crate) struct Writer {
    ops: Sender<Op>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

impl Writer {
    /// Starts the writer thread. The thread accesses `shared` only once there is something to write.
    pub(crate) fn start(shared: Weak<impl Owner>) -> Self {
        let (ops, queue) = channel();
        let thread = std::thread::Builder::new().name("raft-log".into()).spawn(move || {
            // redb may panic on a damaged file. Report the panic, because a leader with followers does not
            // wait for its appends and would not notice it.
            if let Err(panic) = catch_unwind(AssertUnwindSafe(|| run(&shared, &queue)))
                && let Some(shared) = shared.upgrade()
            {
                shared.failed(chain(&panicked(&*panic)));
            }
        });
        let thread = thread
            .inspect_err(|error| tracing::error!(%error, "the log's writer thread cannot be started"))
            .ok();
        Self { ops, thread: Mutex::new(thread) }
    }

    pub(crate) fn send(&self, op: Op) -> Result<()> {
        self.ops.send(op).map_err(|_| ConductorError::Closed)
    }

    /// Stops the thread after all queued operations are written.
    pub(crate) fn stop(&self) {
        let thread = self.thread.lock().take();
        if let Some(thread) = thread {
            // An error from either call means that the thread has already ended.
            let _ = self.ops.send(Op::Stop);
            let _ = thread.join();
        }
    }
}

fn run(shared: &Weak<impl Owner>, queue: &Receiver<Op>) {
    let mut waiting: Vec<Op> = Vec::new();
    loop {
        // Values that no caller waits for stay in `waiting` until something else is written or the thread
        // ends.
        let Ok(op) = queue.recv() else { break };
        let mut stop = matches!(op, Op::Stop);
        let mut needed = op.waits();
        waiting.push(op);
        while waiting.len() < MAX_OPS
            && let Ok(op) = queue.try_recv()
        {
            stop |= matches!(op, Op::Stop);
            needed |= op.waits();
            waiting.push(op);
        }
        if needed || stop || waiting.len() >= MAX_OPS {
            let Some(shared) = shared.upgrade() else { break };
            write(&*shared, std::mem::take(&mut waiting));
        }
        if stop {
            break;
        }
    }
}

/// Writes operations in one durable transaction, then notifies the waiting callers.
fn write(shared: &impl Owner, ops: Vec<Op>) {
    let result = transaction(shared, &ops);
    if let Err(error) = &result {
        tracing::error!(error = chain(error), "the log cannot be written; this member stops");
        shared.failed(chain(error));
    }
    for op in ops {
        let answer = match &result {
            Ok(()) => Ok(()),
            Err(error) => Err(chain(error)),
        };
        match op {
            Op::Append { rows, done } => {
                if let (Ok(()), Some((last, _))) = (&answer, rows.last()) {
                    shared.flushed(last + 1);
                }
                if let Some(done) = done {
                    done.log_io_completed(answer.map_err(std::io::Error::other));
                }
            }
            Op::Fact { done: Some(done), .. } | Op::Truncate { done, .. } | Op::Purge { done, .. } => {
                // The caller may have stopped waiting.
                let _ = done.send(answer);
            }
            Op::Fact { done: None, .. } | Op::Stop => {}
        }
    }
}

fn transaction(shared: &impl Owner, ops: &[Op]) -> Result<()> {
    let store = shared.store();
    store.write(Commit::Durable, |transaction| {
        let mut entries = transaction.open_table(ENTRIES).map_err(store.error())?;
        let mut facts = transaction.open_table(FACTS).map_err(store.error())?;
        for op in ops {
            match op {
                Op::Append { rows, .. } => {
                    for (index, bytes) in rows {
                        entries.insert(index, bytes.as_slice()).map_err(store.error())?;
                    }
                }
                Op::Fact { name, value, .. } => {
                    facts.insert(*name, value.as_slice()).map_err(store.error())?;
                }
                Op::Truncate { from, .. } => {
                    entries.retain_in(*from.., |_, _| false).map_err(store.error())?;
                }
                Op::Purge { upto, value, .. } => {
                    entries.retain_in(..=*upto, |_, _| false).map_err(store.error())?;
                    facts.insert(PURGED, value.as_slice()).map_err(store.error())?;
                }
                Op::Stop => {}
            }
        }
        Ok(())
    })
}
