//! Tests that replaying a step from its tape gives the same result and accesses nothing outside the sandbox.

use std::sync::Arc;

use inquisitor_net::Grants;
use inquisitor_runtime::request::{Limits, Report, SessionRequest};
use inquisitor_runtime::{Entropy, Purpose, Tape};
use inquisitor_values::Failure;
use serde_json::{Value, json};

use crate::outside::{files, granted, server, tcp};
use crate::support::{Numbers, misbehave, number, parameters, plain, request, runtime};

async fn recorded(request: SessionRequest, step: &Value) -> (Report, Vec<u8>) {
    let tape = Tape::recording(1 << 20);
    let request = SessionRequest { tape: tape.clone(), seed: Some([1; 32]), ..request };
    (misbehave(request, step.clone()).await, tape.take().unwrap())
}

/// Returns a request that replays `tape` and has no grants.
fn replay(tape: Vec<u8>) -> SessionRequest {
    SessionRequest { tape: Tape::playing(tape), seed: Some([1; 32]), ..request() }
}

#[tokio::test(flavor = "multi_thread")]
async fn clocks_randomness_network_and_files_are_replayed_without_a_grant() {
    let device = server("pong").await.to_string();
    let web =
        server("HTTP/1.1 200 OK\r\ncontent-length: 5\r\nconnection: close\r\n\r\nhello").await.to_string();
    let http = Grants { http: vec![web.clone()], named: vec![web.clone()], ..Grants::default() };
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("data.txt");
    std::fs::write(&file, "content").unwrap();
    for (live, step) in [
        (request(), json!({"behaviour": "clocks", "count": 20})),
        (request(), json!({"behaviour": "random"})),
        (request(), json!({"behaviour": "stdout", "count": 3})),
        (request(), json!({"behaviour": "tcp-survive", "target": device})),
        (tcp(&device), json!({"behaviour": "tcp", "target": device})),
        (tcp("localhost:80"), json!({"behaviour": "lookup", "target": "localhost"})),
        (granted(http), json!({"behaviour": "http", "target": web})),
        (files(folder.path(), true), json!({"behaviour": "read-file", "target": file})),
    ] {
        let (live, tape) = recorded(live, &step).await;
        assert!(live.result.is_ok(), "{step}: {:?}", live.result);
        assert_eq!(misbehave(replay(tape), step.clone()).await.result, live.result, "{step}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_writes_no_file_even_if_it_may() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("new.txt");
    let step = json!({"behaviour": "write-file", "target": file});
    let (live, tape) = recorded(files(folder.path(), false), &step).await;
    std::fs::remove_file(&file).unwrap();
    let request = SessionRequest { tape: Tape::playing(tape), ..files(folder.path(), false) };
    assert_eq!(misbehave(request, step).await.result, live.result);
    assert!(!file.exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_has_the_limits_of_the_recorded_step() {
    let step = json!({"behaviour": "memory-recover"});
    let small = SessionRequest { limits: Limits::default().within(8 << 20), ..request() };
    let (live, tape) = recorded(small, &step).await;
    let replayed = misbehave(replay(tape), step).await;
    assert_eq!((replayed.result, replayed.usage.peak_memory), (live.result, live.usage.peak_memory));
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_on_the_tape_need_no_source() {
    let tape = Tape::recording(1 << 20);
    let step = parameters(json!({}));
    let substrate = Arc::new(Numbers { rows: 1000, blocking: false });
    let live =
        SessionRequest { tape: tape.clone(), tapes_rows: true, substrate: Some(substrate), ..request() };
    assert_eq!(number(&plain().await.run(live, &step).await.result.unwrap()), 499_500.5);
    let again = SessionRequest { tapes_rows: true, ..replay(tape.take().unwrap()) };
    assert_eq!(number(&plain().await.run(again, &step).await.result.unwrap()), 499_500.5);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_component_that_asks_for_more_than_was_recorded_is_stopped() {
    let (_, tape) = recorded(request(), &json!({"behaviour": "clocks", "count": 2})).await;
    let failed = misbehave(replay(tape), json!({"behaviour": "clocks", "count": 3})).await.result;
    let is_told = |message: &str| message.ends_with("is `now`, and the recording has ended");
    assert!(matches!(&failed, Err(Failure::Host { message }) if is_told(message)), "{failed:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_step_goes_on_when_its_tape_is_full() {
    let tape = Tape::recording(1000);
    let request = SessionRequest { tape: tape.clone(), ..request() };
    assert!(misbehave(request, json!({"behaviour": "clocks", "count": 1000})).await.result.is_ok());
    assert!(tape.take().is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_round_is_replayed_with_its_mark_only_if_it_ran_with_it() {
    let thermal =
        runtime().load(include_bytes!("../../../../../plugins/built/thermal-probe.wasm")).await.unwrap();
    let run_without_rows = async |purpose, tape| {
        let mut request = SessionRequest {
            parameters: parameters(json!({ "column": "n", "unit": "Cel" })),
            substrate: Some(Arc::new(Numbers { rows: 0, blocking: false })),
            tape,
            ..request()
        };
        request.facts.purpose = purpose;
        thermal.run(request, &parameters(json!({}))).await.result
    };
    // A member of an earlier release calls a round as it calls a step that runs once.
    for (purpose, completes) in [(Purpose::Round, true), (Purpose::Once, false)] {
        let tape = Tape::recording(1 << 20);
        let live = run_without_rows(purpose, tape.clone()).await;
        assert_eq!(live.is_ok(), completes, "{live:?}");
        assert_eq!(run_without_rows(Purpose::Round, Tape::playing(tape.take().unwrap())).await, live);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn entropy_is_fresh_and_is_replayed_unless_it_protects_a_secret() {
    let step = json!({"behaviour": "random"});
    for (entropy, is_replayed) in [(Entropy::Fresh, true), (Entropy::Unrecorded, false)] {
        let (first, tape) = recorded(SessionRequest { entropy, ..request() }, &step).await;
        let (second, other_tape) = recorded(SessionRequest { entropy, ..request() }, &step).await;
        assert_ne!(first.result, second.result);
        assert_eq!(tape != other_tape, is_replayed);
        let replayed =
            misbehave(SessionRequest { entropy, ..replay(tape) }, step.clone()).await.result.unwrap();
        assert_eq!(Ok(replayed) == first.result, is_replayed);
    }
    // Earlier releases took the bytes of every call from the seed.
    let (earlier, tape) = recorded(request(), &step).await;
    assert_eq!(
        misbehave(SessionRequest { entropy: Entropy::Fresh, ..replay(tape) }, step).await.result,
        earlier.result
    );
}
