//! What surrounds the host of a site: its sensors, its receivers, its disk and the calendar.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
use inquisitor_executor::{NoRoom, Storage, Work};
use inquisitor_journal::execution::{Assignment, Executor, Lost, OnMessage};
use inquisitor_journal::{Answer, StepResult};
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_net::http::{Destination, Exchange, Transport};
use inquisitor_values::{Failure, InquiryId, TenantName, TimeSpan, Timestamp};
use tokio::time::Instant;

use crate::simulation::Environment;

/// Eight in the morning in UTC.
const START: Timestamp = Timestamp::from_secs(1_800_000_000);

/// What a sensor does in each round.
#[derive(Clone, Copy)]
pub(super) enum Sensor {
    /// It gives this temperature.
    Reads(f64),
    /// It gives a temperature within the limits, and dates it by a clock that is this far behind.
    ClockBehind(TimeSpan),
    Silent,
    /// The round fails with this message.
    Fails(&'static str),
}

/// A temperature within the limits.
pub(super) const FINE: Sensor = Sensor::Reads(5.0);

pub(super) struct Outside {
    start: Instant,
    /// The plan of each inquiry, which says what sensor a step reads.
    pub(super) plans: Mutex<BTreeMap<InquiryId, Plan>>,
    /// A sensor that is not listed is [`FINE`].
    pub(super) sensors: Mutex<BTreeMap<String, Sensor>>,
    /// The body of each accepted request, with the `host:port` of its receiver.
    pub(super) accepted: Mutex<Vec<(String, serde_json::Value)>>,
    /// Whether the receivers answer that they get too many requests, which blames no single notice.
    pub(super) receivers_are_busy: AtomicBool,
    pub(super) disk_is_full: AtomicBool,
}

impl Outside {
    pub(super) fn new() -> Self {
        Self {
            start: Instant::now(),
            plans: Mutex::default(),
            sensors: Mutex::default(),
            accepted: Mutex::default(),
            receivers_are_busy: AtomicBool::new(false),
            disk_is_full: AtomicBool::new(false),
        }
    }

    fn read(&self, sensor: &str) -> StepResult {
        match self.sensors.lock().unwrap().get(sensor).copied().unwrap_or(FINE) {
            Sensor::Reads(value) => temperature(value, self.calendar()),
            Sensor::ClockBehind(offset) => temperature(5.0, self.calendar() - offset),
            Sensor::Silent => StepResult::Inline(Observation::default()),
            Sensor::Fails(message) => StepResult::Failed(Failure::Failed { message: message.to_owned() }),
        }
    }
}

fn temperature(value: f64, time: Timestamp) -> StepResult {
    let reading = Reading {
        quantity: "temperature".into(),
        value: Value::Number(value),
        unit: "Cel".into(),
        uncertainty: Some(0.1),
        confidence: 1.0,
        time: Some(time),
        attributes: BTreeMap::new(),
    };
    StepResult::Inline(Observation { readings: vec![reading], series: Vec::new() })
}

impl Environment for Outside {
    fn calendar(&self) -> Timestamp {
        START + self.start.elapsed().into()
    }
}

#[async_trait]
impl Executor for Outside {
    async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        let plans = self.plans.lock().unwrap();
        let result = match &plans[&assignment.inquiry].steps[assignment.step].action {
            Action::Observe { instrument, .. } => self.read(instrument),
            _ => StepResult::Inline(Observation::default()),
        };
        Ok(Answer::without_call(result, self.calendar(), self.calendar()))
    }
}

impl Transport for Outside {
    fn send(&self, to: Destination, request: Request<Bytes>, _: usize) -> Exchange<'_> {
        let (status, answer) = if self.receivers_are_busy.load(Ordering::Relaxed) {
            (429, "")
        } else {
            let body: serde_json::Value = serde_json::from_slice(request.body()).unwrap();
            // Only ntfy's requests have a topic. The other answer is Slack's, and suits a webhook too.
            let receipt = if body.get("topic").is_some() { r#"{"event":"message"}"# } else { "ok" };
            self.accepted.lock().unwrap().push((to.authority, body));
            (200, receipt)
        };
        Box::pin(async move { Ok(Response::builder().status(status).body(answer.into()).unwrap()) })
    }
}

impl Storage for Outside {
    fn is_full(&self, _: Work) -> bool {
        self.disk_is_full.load(Ordering::Relaxed)
    }

    fn is_low(&self) -> bool {
        self.disk_is_full.load(Ordering::Relaxed)
    }

    fn admit(&self, _: &TenantName, _: u64, _: Work) -> Result<(), NoRoom> {
        Ok(())
    }
}
