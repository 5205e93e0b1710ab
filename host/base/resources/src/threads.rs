//! Runs tenants' work at low priority, so that consensus and the API stay responsive.

use std::num::NonZero;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::runtime::Handle;
use tokio::task::JoinError;
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument as _;

use crate::blocking::Blocking;
use crate::shares::Shares;
use crate::turns::InTurns;

/// The threads for tenants' work. Clones share the same threads.
#[derive(Clone)]
pub struct Threads {
    low_priority: Option<Handle>,
    processors: Shares,
}

/// Work panicked, or its threads were shut down.
#[derive(Debug, thiserror::Error)]
#[error("the work was broken off: {0}")]
pub struct Interrupted(JoinError);

impl Threads {
    /// Creates the threads. If `low_priority` is `None`, work runs on the caller's runtime.
    pub fn new(low_priority: Option<Handle>) -> Self {
        let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
        Self { low_priority, processors: Shares::new(processors) }
    }

    /// The number of processors.
    pub fn processors(&self) -> usize {
        self.processors.whole()
    }

    /// The runtime on which to spawn tasks.
    pub fn handle(&self) -> Handle {
        self.low_priority.clone().unwrap_or_else(Handle::current)
    }

    /// Runs `work` to completion. Dropping the returned future cancels the work.
    ///
    /// # Errors
    /// If the work did not finish.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Interrupted> {
        let Some(threads) = &self.low_priority else { return Ok(work.await) };
        AbortOnDropHandle::new(threads.spawn(work.in_current_span())).await.map_err(Interrupted)
    }

    /// Starts blocking work. The work cannot be cancelled from outside, so long-running work should check the
    /// flag of a [`StopOnDrop`].
    pub fn spawn_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Blocking<T> {
        Blocking::on(&self.handle(), work)
    }

    /// Wraps `work` so that other tenants get a turn on the processor each time the work yields.
    pub fn in_turns<W: Future>(&self, tenant: &str, work: W) -> impl Future<Output = W::Output> + use<W> {
        InTurns::new(&self.processors, tenant, work)
    }
}

/// Sets a flag when it is dropped. Blocking work checks the flag to learn that its result is no longer needed.
#[derive(Default)]
pub struct StopOnDrop(Arc<AtomicBool>);

impl StopOnDrop {
    /// Returns the flag that the blocking work should check.
    pub fn flag(&self) -> Arc<AtomicBool> {
        self.0.clone()
    }
}

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
