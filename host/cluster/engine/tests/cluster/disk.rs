//! Measures the disk space that a continuous inquiry takes permanently, on a simulated clock.

#![allow(clippy::print_stdout, reason = "it prints what it measured")]

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_engine::{Drive, Engine};
use inquisitor_executor::{ExecutorConfig, LocalExecutor};
use inquisitor_journal::events::Silent;
use inquisitor_journal::execution::{Assignment, Executor, Executors as _, Lost, Offer, OnMessage};
use inquisitor_journal::{Answer, AttemptStore as _, Command, Journal as _, LineageStore as _, StepResult};
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_runtime::{Runtime, RuntimeConfig};
use inquisitor_values::{Digest, InquiryId, TimeSpan, Timestamp};
use tokio::runtime::Handle;

use crate::bridge::{Bridge, Wiretap, on};
use crate::seasons::{START, drawn, time_at};
use crate::support::{open, submit};

/// Simulated sensors. Each answers a few milliseconds late, with a value that has one decimal place and 1 K
/// of noise.
struct Sensors;

#[async_trait]
impl Executor for Sensors {
    async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        let noise = drawn(assignment.step as u64, assignment.round.into(), 5_000_000);
        let time = time_at(assignment.round.into()) + TimeSpan::from_nanos(noise.unsigned_abs());
        let value = Value::Number((45 + noise % 10) as f64 / 10.0);
        let reading = Reading {
            quantity: "t".into(),
            value,
            unit: "Cel".into(),
            uncertainty: Some(0.3 / 3_f64.sqrt()),
            confidence: 1.0,
            time: None,
            attributes: Default::default(),
        };
        Ok(Answer::without_call(
            StepResult::Inline(Observation { readings: vec![reading], series: Vec::new() }),
            time,
            time,
        ))
    }
}

/// The blobs of all checkpoints that the verdict has ever had.
#[derive(Default)]
struct Checkpoints(Mutex<BTreeSet<Digest>>);

impl Wiretap for Checkpoints {
    fn is_answered(&self, command: &Command) -> bool {
        if let Command::Advance { checkpoint, .. } = command {
            self.0.lock().unwrap().extend(checkpoint.further_blobs.iter().cloned());
        }
        true
    }
}

impl Checkpoints {
    /// Returns their size, which is no lasting growth. A watch keeps about ten for a year. A sweep spares the others here,
    /// because they are only seconds old in real time.
    async fn bytes(&self, journal: &Bridge) -> u64 {
        let blobs = self.0.lock().unwrap().clone();
        let mut bytes = 0;
        for blob in &blobs {
            bytes += journal.blob(blob).await.unwrap().len() as u64;
        }
        bytes
    }
}

/// Returns three sizes in bytes: the ledger's rows, all rows, and the blobs.
async fn stored(journal: &Bridge, checkpoints: &Checkpoints) -> [u64; 3] {
    let member = journal.member.clone();
    // Sweep before measuring, because a sweep first flushes the in-memory rows to the file.
    let status = on(&journal.real, async move {
        member.sweep_blobs(Duration::from_secs(3600)).await.and(member.sizes().await).unwrap()
    })
    .await;
    [status.ledger_bytes, status.state_used_bytes, status.blob_bytes - checkpoints.bytes(journal).await]
}

/// Returns the bytes that a continuous inquiry with ten sensors adds on its second day, when its histories
/// are full.
async fn growth_of_a_day(real: &Handle) -> [u64; 3] {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let checkpoints = Arc::new(Checkpoints::default());
    let journal = Arc::new(Bridge {
        wiretap: Some(checkpoints.clone()),
        real: real.clone(),
        member: Arc::new(on(real, async move { open(&data).await }).await),
    });
    let others = String::from_iter(
        (1..10).map(|id| format!("  - {{ type: gone, id: s{id}, probeInterval: 1min }}\n")),
    );
    let questions = "requirements: [{ quantity: t, unit: Cel, min: 2, max: 8, of: each_instrument }]\nperiod: day\ntime_zone: UTC";
    let mut plan = inquisitor_testing::plan(", probeInterval: 1min", &(others + questions));
    let blob = journal.put_blob(b"manifest and component".to_vec()).await.unwrap();
    plan.instruments.values_mut().for_each(|instrument| instrument.digest.clone_from(&blob));
    let mut submission = submit("it", &blob, plan);
    if let Command::Submit { at, .. } = &mut submission {
        *at = START;
    }
    journal.propose(submission).await.unwrap();

    let runtime = Runtime::new(RuntimeConfig::new(folder.path().join("cache"))).unwrap();
    let config = ExecutorConfig { takes_steps: false, ..ExecutorConfig::new("a") };
    let start = tokio::time::Instant::now();
    let engine = Engine::simulated(
        journal.clone(),
        Arc::new(LocalExecutor::new(journal.clone(), runtime, Arc::default(), config)),
        move || START + start.elapsed().into(),
    );
    engine.pool().offer("sensors", Arc::new(Sensors), Offer { slots: 100, busy: 0 });
    let measure = async {
        tokio::time::sleep(Duration::from_secs(12 * 3600)).await;
        let before = stored(&journal, &checkpoints).await;
        tokio::time::sleep(Duration::from_secs(24 * 3600)).await;
        let after = stored(&journal, &checkpoints).await;
        assert_eq!(
            journal.periods(&InquiryId::new("it"), Timestamp::EPOCH..Timestamp::MAX, 1).await.unwrap()[0]
                .readings,
            14_400
        );
        [0, 1, 2].map(|part| after[part] - before[part])
    };
    let id = InquiryId::new("it");
    tokio::select! {
        ended = engine.drive(&id, Arc::new(Silent), Drive::continuous()) => panic!("{:?}", ended.map(|inquiry| inquiry.status)),
        grown = measure => grown,
    }
}

#[test]
#[ignore = "slow: simulates a day and a half of ten sensors"]
fn a_hundred_sensors_take_less_than_a_gigabyte_a_year() {
    let real = tokio::runtime::Runtime::new().unwrap();
    let paused =
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    let [ledger, rows, blobs] =
        paused.block_on(growth_of_a_day(real.handle())).map(|bytes| bytes * 10 * 365 / 1_000_000);
    println!(
        "ten such watches, in MB a year: {rows} of rows, including {ledger} of the ledger, and {blobs} of blobs"
    );
    // Count the rows twice, because the pages of the state file may be half empty.
    assert!(2 * rows + blobs < 1000);
}
