//! End-to-end tests of one attempt, with a real component but without an engine or Raft.

use std::path::Path;
use std::sync::Arc;

use inquisitor_attempts::events::Silent;
use inquisitor_attempts::{AttemptStore, Inquiry, StepResult};
use inquisitor_testing::{MemoryJournal, component};
use inquisitor_values::Timestamp;
use tokio_util::sync::CancellationToken;

use crate::attempt::Attempt;
use crate::catalogue::Catalogue;
use crate::config::ExecutorConfig;
use crate::executor::LocalExecutor;
use crate::testing::runtime;

const MANIFEST: &str = r#"
version: "1.0"
id: it
name: It
metadata: { author: Tests }
protocol:
  type: sequential
  phases:
    - name: execution
      steps: [{ name: read, type: measurement, instrument: probe }]
instruments: [{ type: plain, id: probe }]
"#;
const ROWS: &str = "substrate: { source: { type: synthetic, generator: temperature_simulator, parameters: { samples: 5 } } }";

async fn executor(cache: &Path, manifest: &str) -> (LocalExecutor, Arc<MemoryJournal>) {
    let runtime = runtime(cache);
    let journal = Arc::new(MemoryJournal::default());
    let planned = Catalogue::of(runtime.load(&component(0)).await.unwrap(), "plain.wasm".into());
    journal.submit(
        "it",
        "default",
        inquisitor_manifest::validate("it.yaml", manifest, &planned).plan.unwrap(),
    );
    // The plugin is not installed, so the executor has to get it from the store.
    journal.put_blob(component(0)).await.unwrap();
    let store: Arc<dyn AttemptStore> = journal.clone();
    (LocalExecutor::new(store, runtime, Arc::default(), ExecutorConfig::new("worker")), journal)
}

fn attempt(inquiry: &Inquiry) -> Attempt<'_> {
    Attempt {
        inquiry,
        step: &inquiry.plan.steps[0],
        number: 1,
        round: 0,
        crashes: 0,
        state: None,
        is_counted: true,
        cancel: CancellationToken::new(),
        observer: Arc::new(Silent),
        on_waiting: None,
    }
}

#[tokio::test]
async fn an_attempt_needs_nothing_but_a_store() {
    let cache = tempfile::tempdir().unwrap();
    let (executor, journal) = executor(cache.path(), &format!("{MANIFEST}{ROWS}")).await;
    let record = executor.run(&attempt(&journal.get("it"))).await.unwrap();
    assert!(
        matches!(&record.result, StepResult::Inline(observation) if observation.len() == 1),
        "{record:?}"
    );
    assert_eq!(record.trace.usage.rows, 5);
    assert_eq!(journal.count(""), 0, "an executor proposes no command");
}

#[tokio::test]
async fn a_poll_starts_when_it_has_its_slot() {
    let cache = tempfile::tempdir().unwrap();
    let (executor, journal) = executor(cache.path(), MANIFEST).await;
    let all_slots = executor.call_slots().wait(None, usize::MAX).await;
    let free = async {
        while executor.call_slots().waiting() == 0 {
            tokio::task::yield_now().await;
        }
        let freed = Timestamp::now();
        drop(all_slots);
        freed
    };
    let inquiry = journal.get("it");
    let attempt = attempt(&inquiry);
    let (record, freed) = tokio::join!(executor.run(&attempt), free);
    assert!(record.unwrap().trace.started >= freed);
}
