//! Engines for tests, on a journal in memory.

use std::path::Path;
use std::sync::Arc;

use inquisitor_executor::catalogue::Catalogue;
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_runtime::{CompilerCommand, Runtime, RuntimeConfig, compile_child_if_requested};
use inquisitor_testing::{EPOCH, MemoryJournal};

use crate::clock::Clock;
use crate::engine::Engine;

/// The compiling child, when the test program is started as one.
#[test]
fn compile_child() {
    compile_child_if_requested();
}

pub(crate) fn runtime(cache: &Path) -> Runtime {
    let mut config = RuntimeConfig::new(cache);
    let arguments = ["testing::compile_child", "--exact", "--nocapture", "--test-threads=1"];
    config.compiler = CompilerCommand { program: None, arguments: arguments.map(Into::into).into() };
    Runtime::new(config).unwrap()
}

/// An engine on a journal in memory whose schedule follows the paused clock.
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
    let clock = Clock::Timer { epoch: EPOCH, start: tokio::time::Instant::now() };
    (journal.clone(), Engine::with_clock(journal, Arc::new(executor), None, clock))
}
