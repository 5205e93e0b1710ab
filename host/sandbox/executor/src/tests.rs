//! End-to-end tests of one attempt, with a real component but without an engine or Raft.

use std::sync::Arc;

use inquisitor_attempts::events::Silent;
use inquisitor_attempts::{AttemptStore, StepResult};
use inquisitor_testing::{MemoryJournal, component};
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
substrate: { source: { type: synthetic, generator: temperature_simulator, parameters: { samples: 5 } } }
instruments: [{ type: plain, id: probe }]
"#;

#[tokio::test]
async fn an_attempt_needs_nothing_but_a_store() {
    let cache = tempfile::tempdir().unwrap();
    let (runtime, journal) = (runtime(cache.path()), Arc::new(MemoryJournal::default()));
    let planned = Catalogue::of(runtime.load(&component(0)).await.unwrap(), "plain.wasm".into());
    journal.submit(
        "it",
        "default",
        inquisitor_manifest::validate("it.yaml", MANIFEST, &planned).plan.unwrap(),
    );
    let inquiry = journal.get("it");
    // The plugin is not installed, so the executor has to get it from the store.
    journal.put_blob(component(0)).await.unwrap();
    let store: Arc<dyn AttemptStore> = journal.clone();
    let executor = LocalExecutor::new(store, runtime, Arc::default(), ExecutorConfig::new("worker"));

    let attempt = Attempt {
        inquiry: &inquiry,
        step: &inquiry.plan.steps[0],
        number: 1,
        round: 0,
        crashes: 0,
        state: None,
        is_counted: false,
        cancel: CancellationToken::new(),
        observer: Arc::new(Silent),
    };
    let record = executor.run(&attempt).await.unwrap();
    assert!(
        matches!(&record.result, StepResult::Inline(observation) if observation.len() == 1),
        "{record:?}"
    );
    assert_eq!(record.usage.rows, 5);
    assert_eq!(journal.count(""), 0, "an executor proposes no command");
}
