//! Engines for tests, on a journal in memory.

#[path = "../../../sandbox/executor/src/testing.rs"]
mod sandbox;

use std::path::Path;
use std::sync::{Arc, LazyLock};

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_runtime::{Runtime, RuntimeConfig};
use inquisitor_testing::{EPOCH, MemoryJournal};
use inquisitor_values::InquiryId;

pub(crate) use self::sandbox::runtime;
use crate::engine::Engine;

/// Creates an engine on an in-memory journal. The engine's schedule follows Tokio's paused clock.
pub(crate) fn engine(cache: &Path) -> (Arc<MemoryJournal>, Engine) {
    engine_of(Runtime::new(RuntimeConfig::new(cache)).unwrap(), Arc::default(), Catalogue::default())
}

pub(crate) fn engine_of(
    runtime: Runtime,
    journal: Arc<MemoryJournal>,
    catalogue: Catalogue,
) -> (Arc<MemoryJournal>, Engine) {
    let executor =
        LocalExecutor::new(journal.clone(), runtime, Arc::new(catalogue), ExecutorConfig::new("test"));
    let start = tokio::time::Instant::now();
    (journal.clone(), Engine::simulated(journal, Arc::new(executor), move || EPOCH + start.elapsed().into()))
}

/// The id of the inquiry in tests that have only one.
pub(crate) static IT: LazyLock<InquiryId> = LazyLock::new(|| InquiryId::new("it"));
