//! Counting requests.

use std::sync::Arc;
use std::time::Instant;

use prometheus::{HistogramVec, IntCounterVec, IntGauge};

use super::families::Families;

/// The status label for requests whose client disconnected before the response.
const CLIENT_GONE: u16 = 499;

/// Histogram buckets for request durations, in seconds. They range from a simple read to a submission that
/// waits until a majority of the members has written it to disk.
const BUCKETS: [f64; 13] = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0, 30.0];

/// The metrics of requests.
pub struct Http {
    requests: IntCounterVec,
    durations: HistogramVec,
    in_flight: IntGauge,
}

impl Http {
    pub(super) fn new(add: &Families<'_>) -> Result<Self, prometheus::Error> {
        Ok(Self {
            requests: add.counters(
                "inquisitor_http_requests_total",
                "Requests that were answered, by route, method and status; 499 where the client did not wait.",
                &["route", "method", "status"],
            )?,
            durations: add.histograms(
                "inquisitor_http_request_duration_seconds",
                "Time from the headers of a request to the headers of its answer.",
                &["route", "method"],
                &BUCKETS,
            )?,
            in_flight: add.gauge(
                "inquisitor_http_requests_in_flight",
                "Requests that wait for the headers of their answer.",
            )?,
        })
    }
}

/// A request in progress. The request is counted when this value is dropped, so it is counted even if the
/// client disconnects.
pub struct PendingRequest {
    metrics: Arc<Http>,
    route: String,
    method: &'static str,
    began: Instant,
    status: Option<u16>,
}

impl PendingRequest {
    /// Begins to count a request. `route` is the pattern of its path.
    pub fn begin(metrics: Arc<Http>, route: String, method: &'static str) -> Self {
        metrics.in_flight.inc();
        Self { metrics, route, method, began: Instant::now(), status: None }
    }

    /// Counts the request under the status of its response.
    pub fn answered(mut self, status: u16) {
        self.status = Some(status);
    }
}

impl Drop for PendingRequest {
    fn drop(&mut self) {
        let http = &self.metrics;
        http.in_flight.dec();
        let status = self.status.unwrap_or(CLIENT_GONE).to_string();
        http.requests.with_label_values(&[self.route.as_str(), self.method, &status]).inc();
        http.durations
            .with_label_values(&[self.route.as_str(), self.method])
            .observe(self.began.elapsed().as_secs_f64());
    }
}
