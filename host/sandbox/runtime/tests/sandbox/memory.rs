//! A session takes as much of the host's memory as it uses, and a shortage changes no result.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_resources::memory::MemoryPool;
use inquisitor_resources::reservation::Reservation;
use inquisitor_runtime::request::SessionRequest;
use inquisitor_runtime::{Plugin, Tape, reserve};
use inquisitor_values::Failure;
use serde_json::json;

use crate::support::{
    Numbers, failure, guest, hostile, parameters, plain, request, runtime, with_core_module,
};

const MIB: usize = 1 << 20;

/// Returns a request with the smallest reservation that a call of the plugin can begin with.
async fn reserved(pool: &MemoryPool, plugin: &Plugin, request: SessionRequest) -> SessionRequest {
    let reservation = reserve(pool, "tenant", plugin.description().minimum_memory, &request.limits).await;
    SessionRequest { reservation, ..request }
}

async fn until_it_has_waited(reservation: &Reservation, time: Duration) {
    while reservation.waited() <= time {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test]
async fn a_call_that_grows_waits_for_memory_even_beyond_its_time_limit() {
    let wall = Duration::from_secs(5);
    let pool = MemoryPool::new(1600);
    let taken = pool.wait(None, pool.whole()).await;
    let plugin = hostile().await;
    let mut request = reserved(&pool, &plugin, request()).await;
    request.limits.wall = wall;
    let reservation = request.reservation.clone();
    let step = parameters(json!({ "behaviour": "huge-series", "count": 900_000 }));
    let release = async {
        until_it_has_waited(&reservation, wall).await;
        drop(taken);
    };
    let (report, ()) = tokio::join!(plugin.run(request, &step), release);
    assert_eq!(report.result.map(|observation| observation.len()), Ok(900_000));
    assert!(Duration::from(report.usage.wall) < wall);
}

#[tokio::test]
async fn a_small_guest_whose_tape_grows_waits_for_memory_too() {
    let pool = MemoryPool::new(1600);
    let taken = pool.wait(None, pool.whole()).await;
    let plugin = plain().await;
    let tape = Tape::recording(32 * MIB);
    let substrate = Arc::new(Numbers { rows: 2_000_000, blocking: false });
    let request =
        SessionRequest { substrate: Some(substrate), tape: tape.clone(), tapes_rows: true, ..request() };
    let request = reserved(&pool, &plugin, request).await;
    let reservation = request.reservation.clone();
    let release = async {
        until_it_has_waited(&reservation, Duration::ZERO).await;
        drop(taken);
    };
    let step = parameters(json!({}));
    let (report, ()) = tokio::join!(plugin.run(request, &step), release);
    assert!(report.result.is_ok());
    assert!(report.usage.peak_memory < 2 << 20);
    assert!(tape.take().unwrap().len() > 12 * MIB);
}

#[tokio::test]
async fn a_small_guest_cannot_return_a_large_result() {
    let failure = failure(request(), json!({ "behaviour": "one-text-often", "count": 400 })).await;
    assert!(matches!(failure, Failure::ResultLimit { limit, .. } if limit < 8 << 20), "{failure}");
}

#[tokio::test]
async fn a_memory_that_cannot_be_measured_counts_in_full() {
    let component = with_core_module(&guest("hostile"), "(module (memory 160))");
    let mut session = runtime().load(&component).await.unwrap().open(request()).await.unwrap();
    assert!(session.kept_bytes() > 10 * MIB);
}

#[tokio::test]
async fn an_open_session_counts_the_pages_that_it_has_written() {
    let plugin = hostile().await;
    let mut session = plugin.open(request()).await.unwrap();
    assert!(session.kept_bytes() < MIB / 4, "{}", session.kept_bytes());

    let step = parameters(json!({ "behaviour": "huge-series", "count": 900_000 }));
    session.observe("step", &step).await.unwrap();
    assert!(session.kept_bytes() > 900_000 * size_of::<f64>());
}
