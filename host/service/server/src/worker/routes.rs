//! The routes of a worker. The worker answers health probes and metrics scrapes itself, and forwards all
//! other requests.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use http::header;
use inquisitor_api_types::status::Ready;
use inquisitor_app::metrics::{WorkerMetrics, gauge};
use inquisitor_executor::{LeaseWorker, LocalExecutor};
use tower::ServiceBuilder;

use super::proxy::Proxy;
use crate::api::ops::{answer_probe, answer_scrape, health};
use crate::listen;
use crate::problem::{HttpError, Result};

/// The state of a running worker.
pub(super) struct Worker {
    pub(super) proxy: Proxy,
    pub(super) executor: Arc<LocalExecutor>,
    pub(super) leased: Arc<LeaseWorker>,
    pub(super) metrics: WorkerMetrics,
}

impl Worker {
    /// Returns the reasons why this worker is not ready for requests. The list is empty if the worker is
    /// ready.
    pub(super) fn obstacles(&self) -> Vec<String> {
        if self.proxy.stopping.is_cancelled() {
            return vec!["stopping".to_owned()];
        }
        if self.ready_members() > 0 {
            return Vec::new();
        }
        std::iter::once("no member is ready".to_owned()).chain(self.proxy.members.problems()).collect()
    }

    fn ready_members(&self) -> usize {
        self.proxy.members.reached().iter().filter(|member| member.report.is_ready).count()
    }
}

pub(super) fn service(worker: Arc<Worker>) -> Router {
    let around_all = ServiceBuilder::new()
        .map_request(without_expect)
        .layer(from_fn(listen::outermost))
        .layer(from_fn(listen::linger))
        .layer(from_fn_with_state(worker.metrics.common.clone(), listen::panics));
    Router::new()
        .route("/health", get(health))
        .route("/ready", get(ready))
        .route("/metrics", get(metrics))
        .fallback(forward)
        .layer(around_all)
        .with_state(worker)
}

/// Removes the `Expect` header. The worker sends `100 Continue` itself, because it forwards the body at once.
fn without_expect(mut request: Request) -> Request {
    request.headers_mut().remove(header::EXPECT);
    request
}

async fn ready(State(worker): State<Arc<Worker>>) -> impl IntoResponse {
    answer_probe(Ready::unless(worker.obstacles()))
}

async fn metrics(State(worker): State<Arc<Worker>>) -> Result<Response> {
    let gauges = &worker.metrics.common.gauges;
    gauges.read_executor(&worker.executor);
    gauges.leased.set(gauge(worker.leased.running() as u64));
    worker.metrics.members_ready.set(gauge(worker.ready_members() as u64));
    Ok(answer_scrape(worker.metrics.text().map_err(|error| HttpError::internal(&error))?.into()))
}

async fn forward(State(worker): State<Arc<Worker>>, request: Request) -> Result<Response> {
    let forwarded = worker.proxy.forward(request).await;
    if forwarded.is_ok() { &worker.metrics.forwarded } else { &worker.metrics.failed }.inc();
    forwarded
}
