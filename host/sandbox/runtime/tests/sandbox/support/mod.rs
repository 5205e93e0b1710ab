//! Shared helpers of the sandbox tests: the guests, requests, and a runtime that compiles in a child process
//! of the test program.

#![allow(dead_code, missing_docs, clippy::unwrap_used)] // Each test program uses a part of it.

use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::call::LogLine;
use inquisitor_model::reading::{Observation, Value};
use inquisitor_runtime::request::{Facts, Limits, Listener, Report, SessionRequest};
use inquisitor_runtime::{CompilerCommand, Plugin, Runtime, RuntimeConfig, compile_child_if_requested};
use inquisitor_substrate::batch::{
    Batch, Column, ColumnInfo, ColumnType, ColumnValues, Rows, Selection, Source, SourceError,
};
use inquisitor_values::{Failure, InquiryId, Timestamp};
use serde_json::json;

/// The entry point of the compiler process. It does nothing unless the test program was started as that
/// process.
#[test]
fn compile_child() {
    compile_child_if_requested();
}

pub(crate) fn config(folder: &std::path::Path) -> RuntimeConfig {
    let mut config = RuntimeConfig::new(folder);
    config.compiler = CompilerCommand {
        program: None,
        arguments: ["support::compile_child", "--exact", "--nocapture", "--test-threads=1"]
            .map(Into::into)
            .into(),
    };
    config
}

/// Returns the runtime that all tests of a program share. Sharing is intended, because the result for one
/// guest must not depend on other guests. The compiled code stays on disk after the process exits, so a guest
/// is compiled only once even if each test has its own process.
pub(crate) fn runtime() -> Runtime {
    static SHARED: LazyLock<Runtime> = LazyLock::new(|| {
        Runtime::new(config(&PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("sandbox-cache"))).unwrap()
    });
    SHARED.clone()
}

/// A component that `cargo xtask plugins` built.
pub(crate) fn guest(name: &str) -> Vec<u8> {
    let target = std::env::var_os("CARGO_TARGET_DIR")
        .map_or_else(|| PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../target"), PathBuf::from);
    let path = target.join("test-components").join(format!("{name}.wasm"));
    std::fs::read(&path)
        .unwrap_or_else(|error| panic!("run `cargo xtask plugins` first: {}: {error}", path.display()))
}

/// Returns the component with an additional core module, which is instantiated with it. This is for guests
/// that can only be written as WebAssembly text. A component is a sequence of sections, so this appends two:
/// the module and an instance of it.
pub(crate) fn with_core_module(component: &[u8], module: &str) -> Vec<u8> {
    fn number(bytes: &mut Vec<u8>, mut value: usize) {
        loop {
            let byte = u8::try_from(value & 0x7f).unwrap();
            value >>= 7;
            bytes.push(if value == 0 { byte } else { byte | 0x80 });
            if value == 0 {
                return;
            }
        }
    }
    fn section(bytes: &mut Vec<u8>, id: u8, content: &[u8]) {
        bytes.push(id);
        number(bytes, content.len());
        bytes.extend_from_slice(content);
    }
    let mut depth = 0;
    let mut modules = 0;
    for payload in wasmparser::Parser::new(0).parse_all(component) {
        match payload.unwrap() {
            wasmparser::Payload::Version { .. } => depth += 1,
            wasmparser::Payload::End(_) => depth -= 1,
            wasmparser::Payload::ModuleSection { .. } if depth == 1 => modules += 1,
            _ => {}
        }
    }
    let mut bytes = component.to_vec();
    section(&mut bytes, 1, &wat::parse_str(module).unwrap());
    let mut instance = vec![1, 0];
    number(&mut instance, modules);
    instance.push(0);
    section(&mut bytes, 2, &instance);
    bytes
}

pub(crate) async fn hostile() -> Plugin {
    runtime().load(&guest("hostile")).await.unwrap()
}

pub(crate) async fn plain() -> Plugin {
    runtime().load(&guest("plain")).await.unwrap()
}

pub(crate) fn parameters(value: serde_json::Value) -> Parameters {
    match value {
        serde_json::Value::Object(parameters) => parameters,
        other => panic!("{other} is no object"),
    }
}

/// Returns a request with no grants, the default limits, and more time than a busy machine needs.
pub(crate) fn request() -> SessionRequest {
    SessionRequest {
        parameters: Parameters::new(),
        facts: Facts {
            inquiry: InquiryId::new("inquiry"),
            step: "step".to_owned(),
            instrument: "instrument".to_owned(),
            attempt: 1,
            started: Timestamp::EPOCH,
            ..Facts::default()
        },
        limits: Limits { wall: Duration::from_secs(120), ..Limits::default() },
        ..SessionRequest::default()
    }
}

/// Runs a step of the hostile guest, and then checks that a step of the plain guest still works.
pub(crate) async fn misbehave(request: SessionRequest, step: serde_json::Value) -> Report {
    let report = hostile().await.run(request, &parameters(step)).await;
    assert_well().await;
    report
}

/// Runs a step of the hostile guest and returns its failure.
pub(crate) async fn failure(request: SessionRequest, step: serde_json::Value) -> Failure {
    misbehave(request, step).await.result.expect_err("the guest should have failed")
}

pub(crate) async fn assert_well() {
    let report = plain().await.run(request(), &parameters(json!({}))).await;
    assert_eq!(report.result.map(|observation| number(&observation)), Ok(0.5), "the next session must work");
}

/// Returns the numeric value of the observation's only reading.
pub(crate) fn number(observation: &Observation) -> f64 {
    assert_eq!(observation.readings.len(), 1);
    observation.readings[0].value.as_f64().unwrap()
}

/// The text of the only reading.
pub(crate) fn text(observation: &Observation) -> String {
    match &observation.readings[0].value {
        Value::Text(text) => text.clone(),
        other => panic!("{other:?} is no text"),
    }
}

/// Rows in memory: one column of the numbers `0, 1, 2, …`.
pub(crate) struct Numbers {
    pub(crate) rows: usize,
    pub(crate) blocking: bool,
}

struct NumberRows {
    at: usize,
    end: usize,
}

impl Source for Numbers {
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError> {
        Ok(vec![ColumnInfo { name: "n".to_owned(), kind: ColumnType::Number, unit: None }])
    }

    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError> {
        if let Some(name) = selection.columns.iter().find(|name| *name != "n") {
            return Err(SourceError::NoSuchColumn(name.clone()));
        }
        Ok(Box::new(NumberRows { at: usize::try_from(selection.from_row).unwrap(), end: self.rows }))
    }

    fn may_block(&self) -> bool {
        self.blocking
    }
}

impl Rows for NumberRows {
    fn next(&mut self, max_rows: usize) -> Result<Option<Batch>, SourceError> {
        let rows = max_rows.min(self.end - self.at);
        if rows == 0 {
            return Ok(None);
        }
        #[allow(clippy::cast_precision_loss)]
        let values = (self.at..self.at + rows).map(|value| value as f64).collect();
        let columns = vec![Column { values: ColumnValues::Number(values), present: None }];
        let batch = Batch { first_row: self.at as u64, rows, columns };
        self.at += rows;
        Ok(Some(batch))
    }
}

/// Collects the log lines and progress reports of a session.
#[derive(Default)]
pub(crate) struct Recorder {
    pub(crate) lines: Mutex<Vec<String>>,
    pub(crate) progress: Mutex<Vec<f64>>,
}

impl Listener for Recorder {
    fn log(&self, line: &LogLine) {
        self.lines.lock().unwrap().push(line.message.clone());
    }

    fn progress(&self, fraction: f64, _: &str) {
        self.progress.lock().unwrap().push(fraction);
    }
}

pub(crate) fn recorder() -> Arc<Recorder> {
    Arc::default()
}
