//! Streams the events of an inquiry as server-sent events.
//!
//! Durable events are the inquiry's ledger entries. The field `id:` is the entry's position in the ledger,
//! and `event:` is its kind. Each durable event is sent once and in order, starting after `Last-Event-ID`, so
//! that a client can resume after an interruption. When the inquiry has ended, the host sends `end` and
//! closes the stream.
//!
//! Live events have no id. They are `log`, `progress`, and the results of the later rounds of a continuous
//! inquiry. These rounds have no ledger entries of their own, because one entry every few minutes covers them
//! all. A client that reads too slowly misses some live events.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use axum::response::sse::{Event as SseEvent, KeepAlive, Sse};
use axum::response::{IntoResponse as _, Response};
use futures::{Stream, stream};
use http::{HeaderMap, HeaderValue, header};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::events::{DurableEvent, EndEvent, EventValue, LogEvent, ProgressEvent};
use inquisitor_api_types::inquiries::{InquiryStatus, InquirySummary, RequirementState};
use inquisitor_app::App;
use inquisitor_app::hub::{LiveEvent, Watcher};
use inquisitor_app::queries::entry::{Entry, RECORDED, ROUNDS};
use inquisitor_app::queries::events::{self, Batch};
use inquisitor_app::queries::plan::from_plan;
use inquisitor_app::queries::{inquiries, readings};
use inquisitor_app::state::caches::Names;
use inquisitor_journal::events::Event;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::Observation;
use inquisitor_values::InquiryId;
use serde::Deserialize;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::watch;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::Query;
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

/// The number of an inquiry's ledger entries that are read in one batch.
const SLICE: usize = 200;
/// The maximum number of measured values in one event.
const MAX_VALUES: usize = 20;
/// Time between comments that keep the connection alive.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// How long a client waits before it reconnects.
const RECONNECT: Duration = Duration::from_secs(2);

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(events))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct EventsQuery {
    /// Begin after the event with this id. The header `Last-Event-ID` takes precedence.
    after: Option<u64>,
    /// If `false`, the stream closes after the existing entries. If the inquiry is still running, no `end`
    /// event is sent.
    follow: Option<bool>,
}

/// Stream the events of an inquiry.
///
/// Returns a stream of server-sent events. Each ledger entry of the inquiry is sent as a durable event: `id`
/// is its position in the ledger, `event` is its kind, and `data` is a `DurableEvent`.
///
/// Live events have no id:
///
/// - `log`, whose data is a `LogEvent`.
/// - `progress`, whose data is a `ProgressEvent`.
/// - Events of a continuous inquiry's later rounds, such as `step-recorded`. Their data has the fields of a
///   `DurableEvent`, except for `index`.
///
/// The last event is `end`, whose data is an `EndEvent`.
///
/// An idle stream sends a keep-alive comment every 15 s. To resume after an interruption, send the last id as
/// `Last-Event-ID` or `after`.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/events",
    tag = "inquiries",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("Last-Event-ID" = Option<u64>, Header, description = "Id of the last event that the client has."),
        EventsQuery,
    ),
    responses((status = 200, description = "The events.", content_type = "text/event-stream", body = String), OfSomething)
)]
async fn events(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<EventsQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let after = match last_event_id(&headers)? {
        Some(index) => Some(index),
        None => query.after,
    };
    let (_, _permit) = inquiries::look_up(&app, &principal, Action::InquiryRead, &id).await?;
    // Subscribe before the key is checked, so that no later revocation is missed.
    let registry = app.hub.registry_changes();
    let watcher = app.hub.watch(&id, principal.sees())?;
    let names = app.caches.step_names.get_or_read(&id, from_plan(&app, &id, |plan| names(&plan))).await?;
    let next = after.map_or(0, |index| index.saturating_add(1));
    let follow = query.follow.unwrap_or(true);
    let pending = VecDeque::new();
    let follower = Follower {
        app,
        principal,
        registry,
        id,
        watcher,
        names,
        next,
        follow,
        pending,
        state: FollowerState::Reading,
    };
    let keep_alive = KeepAlive::new().interval(KEEP_ALIVE).text("keep-alive");
    let mut response = Sse::new(follower.stream()).keep_alive(keep_alive).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Ask proxies not to buffer the response, because buffering would delay events.
    headers.insert(crate::listen::UNBUFFERED, HeaderValue::from_static("no"));
    Ok(response)
}

fn last_event_id(headers: &HeaderMap) -> Result<Option<u64>> {
    let Some(value) = headers.get("last-event-id") else { return Ok(None) };
    let wrong = || {
        HttpError::bad_request(
            "the header Last-Event-ID is the `id` of an event of this stream, a whole number",
        )
    };
    match value.to_str().map_err(|_| wrong())?.trim() {
        "" => Ok(None),
        text => text.parse().map(Some).map_err(|_| wrong()),
    }
}

fn names(plan: &Plan) -> Arc<Names> {
    plan.steps.iter().map(|step| (step.name.clone(), step.action.instrument().map(str::to_owned))).collect()
}

struct Follower {
    app: Arc<App>,
    principal: Principal,
    /// Signals that keys may have been revoked.
    registry: watch::Receiver<u64>,
    id: InquiryId,
    watcher: Watcher,
    names: Arc<Names>,
    /// The position of the first ledger entry that the client has not received yet.
    next: u64,
    /// Whether to wait for further entries.
    follow: bool,
    /// Events that wait to be sent: at most one batch of ledger entries.
    pending: VecDeque<SseEvent>,
    state: FollowerState,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FollowerState {
    /// Reads the entries that exist already.
    Reading,
    /// Waits for further entries and live events.
    Following,
    /// Sends the pending events, then closes the stream.
    Ending,
}

impl Follower {
    fn stream(mut self) -> impl Stream<Item = Result<SseEvent, !>> {
        self.pending.push_back(SseEvent::default().retry(RECONNECT));
        stream::unfold(self, |mut follower| async move {
            let event = follower.next_event().await?;
            Some((Ok(event), follower))
        })
    }

    async fn next_event(&mut self) -> Option<SseEvent> {
        loop {
            if let Some(event) = self.pending.pop_front() {
                return Some(event);
            }
            match self.state {
                FollowerState::Reading => self.read().await,
                FollowerState::Following => self.follow().await,
                FollowerState::Ending => return None,
            }
        }
    }

    /// Reads the next batch of the inquiry's entries from the ledger.
    async fn read(&mut self) {
        if !self.app.gate.still_holds(&self.principal) {
            return self.lose_key();
        }
        let Batch { summary, entries } = match events::batch(&self.app, &self.id, self.next, SLICE).await {
            Ok(Some(batch)) => batch,
            Ok(None) => return self.state = FollowerState::Ending,
            Err(error) => {
                tracing::error!(
                    error = &error as &dyn std::error::Error,
                    inquiry = self.id.as_str(),
                    "a stream of events ends: the ledger cannot be read"
                );
                return self.state = FollowerState::Ending;
            }
        };
        let is_whole = entries.len() < SLICE;
        let mut has_ended = false;
        for (index, bytes) in entries {
            has_ended |= self.push_entry(index, &bytes);
        }
        match (summary.status, is_whole) {
            (_, false) => {}
            // The inquiry ended between the two reads, so read again.
            (InquiryStatus::Running, true) if has_ended => {}
            (InquiryStatus::Running, true) if !self.follow => self.state = FollowerState::Ending,
            (InquiryStatus::Running, true) => self.state = FollowerState::Following,
            (_, true) => self.end(summary),
        }
    }

    /// Waits for the next event.
    async fn follow(&mut self) {
        let closed = self.app.hub.closed();
        let expires = self.app.gate.expires_in(&self.principal);
        tokio::select! {
            biased;
            () = closed.cancelled() => {
                self.pending.push_back(SseEvent::default().comment("the host is stopping; come again"));
                self.state = FollowerState::Ending;
            }
            // `changed` fails only when the host is stopping, which the `closed` branch handles.
            _ = self.registry.changed() => if !self.app.gate.still_holds(&self.principal) {
                self.lose_key();
            },
            () = lapse(expires) => self.lose_key(),
            entry = self.watcher.entries.recv() => match entry {
                // The client already has this entry, or claims to have it. Still check whether the entry ends
                // the inquiry: the client must see the end even if its `Last-Event-ID` is beyond the end of
                // the ledger.
                Ok(entry) if entry.index < self.next => {
                    if parse(entry.index, &entry.bytes).is_some_and(|parsed| parsed.is_end()) {
                        self.state = FollowerState::Reading;
                    }
                }
                Ok(entry) => {
                    if self.push_entry(entry.index, &entry.bytes) {
                        // Return to the `Reading` state, which fetches the summary that the `end` event
                        // needs.
                        self.state = FollowerState::Reading;
                    }
                }
                Err(RecvError::Lagged(_)) => self.state = FollowerState::Reading,
                Err(RecvError::Closed) => self.state = FollowerState::Ending,
            },
            live = self.watcher.live.recv() => {
                let event = match live.map(|live| live.what) {
                    Ok(LiveEvent::Said(event)) => live_event(&event),
                    Ok(LiveEvent::Round(bytes)) => parse(0, &bytes).and_then(|parsed| self.event(parsed, None)),
                    // Some live events were lost. Continue with the next event.
                    Err(_) => None,
                };
                self.pending.extend(event);
            }
        }
    }

    /// Queues a ledger entry for the client. Returns whether the entry ends the inquiry.
    fn push_entry(&mut self, index: u64, bytes: &[u8]) -> bool {
        self.next = index + 1;
        let Some(parsed) = parse(index, bytes) else { return false };
        let is_end = parsed.is_end();
        let event = self.event(parsed, Some(index));
        self.pending.extend(event);
        is_end
    }

    /// Builds the event for an entry. `index` is `None` for a live event, which has no position in the
    /// ledger.
    fn event(&self, parsed: Entry, index: Option<u64>) -> Option<SseEvent> {
        let event = match index {
            Some(index) => SseEvent::default().id(index.to_string()),
            None => SseEvent::default(),
        };
        let event = event.event(&parsed.kind);
        let values = self.values(&parsed);
        event.json_data(DurableEvent { index, values, ..durable(parsed, &self.names) }).ok()
    }

    /// Returns the last value of each quantity from the attempt that this ledger entry records.
    fn values(&self, parsed: &Entry) -> Vec<EventValue> {
        match events::observation(&self.app, &self.id, parsed) {
            Ok(Some(observation)) => last_values(&observation),
            Ok(None) => Vec::new(),
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::error!(
                    error,
                    inquiry = self.id.as_str(),
                    "an event lacks its values: the record cannot be read"
                );
                Vec::new()
            }
        }
    }

    fn lose_key(&mut self) {
        self.pending.push_back(SseEvent::default().comment("the key was revoked or has expired"));
        self.state = FollowerState::Ending;
    }

    fn end(&mut self, inquiry: InquirySummary) {
        if let Ok(event) = SseEvent::default().event("end").json_data(EndEvent { inquiry }) {
            self.pending.push_back(event);
        }
        self.state = FollowerState::Ending;
    }
}

/// Sleeps for `after`, the time until the client's key expires. Sleeps forever if the key never expires.
async fn lapse(after: Option<Duration>) {
    match after {
        Some(after) => tokio::time::sleep(after).await,
        None => std::future::pending().await,
    }
}

/// Parses a ledger entry. If that fails, logs the error and returns `None`.
fn parse(index: u64, bytes: &[u8]) -> Option<Entry> {
    serde_json::from_slice(bytes)
        .inspect_err(|error| {
            let error = error as &dyn std::error::Error;
            tracing::error!(error, index, "a ledger entry cannot be read");
        })
        .ok()
}

/// Converts a ledger entry into a durable event, and adds the step and instrument names from the plan.
fn durable(parsed: Entry, names: &Names) -> DurableEvent {
    let Entry { kind, time, body, .. } = parsed;
    let (step, instrument) = match body.step.and_then(|position| names.get(position)) {
        Some((step, instrument)) => (Some(step.clone()), instrument.clone()),
        None => (None, None),
    };
    DurableEvent {
        index: None,
        time,
        step,
        position: body.step,
        instrument,
        round: body.round,
        attempt: body.attempt,
        executor: body.executor,
        outcome: body.outcome,
        is_final: body.is_final,
        readings: if kind == RECORDED { body.count } else { None },
        stands_for: if kind == ROUNDS { body.count } else { None },
        values: Vec::new(),
        verdict: body.verdict,
        finding: body.finding,
        reason: body.reason,
        action: body.action,
        allowed: body.allowed,
        alarm: body.alarm,
        pause: body.pause,
        period: body.period,
        predecessor: body.predecessor.map(String::from),
        successor: body.successor.map(String::from),
    }
}

/// The last value of each quantity.
fn last_values(observation: &Observation) -> Vec<EventValue> {
    let single = observation.readings.iter().map(|reading| EventValue {
        quantity: reading.quantity.clone(),
        value: readings::json(&reading.value).0,
        unit: reading.unit.clone(),
        uncertainty: reading.uncertainty,
    });
    let of_series = observation.series.iter().filter_map(|series| {
        Some(EventValue {
            quantity: series.quantity.clone(),
            value: (*series.values.last()?).into(),
            unit: series.unit.clone(),
            uncertainty: series.uncertainties.last().copied(),
        })
    });
    let mut values: Vec<EventValue> = Vec::new();
    for value in single.chain(of_series) {
        match values.iter().position(|known| known.quantity == value.quantity) {
            Some(known) => values[known] = value,
            None if values.len() < MAX_VALUES => values.push(value),
            None => {}
        }
    }
    values
}

fn live_event(event: &Event) -> Option<SseEvent> {
    match event {
        Event::StepLog { step, line } => {
            let data = LogEvent { step: step.clone(), line: line.clone() };
            SseEvent::default().event("log").json_data(data).ok()
        }
        Event::StepProgress { step, fraction, message } => {
            let data = ProgressEvent { step: step.clone(), fraction: *fraction, message: message.clone() };
            SseEvent::default().event("progress").json_data(data).ok()
        }
        Event::StateChanged(state) => {
            SseEvent::default().event("state").json_data(RequirementState::from(state.clone())).ok()
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_becomes_an_event_with_names() {
        let bytes = br#"{"body":{"attempt":2,"count":3,"final":true,"outcome":"completed","round":0,"step":1,"record":"ab"},"index":9,"inquiry":"i","kind":"step-recorded","time":"t","v":1}"#;
        let names = [("one".to_owned(), None), ("two".to_owned(), Some("probe".to_owned()))];
        let event = durable(serde_json::from_slice(bytes).unwrap(), &names);
        insta::assert_snapshot!(serde_json::to_string(&event).unwrap(), @r#"{"time":"t","step":"two","position":1,"instrument":"probe","round":0,"attempt":2,"outcome":"completed","final":true,"readings":3}"#);
        let decision = br#"{"body":{"action":"inquiry.submit","allowed":true,"count":1},"index":9,"inquiry":"i","kind":"access-decided","time":"t","v":1}"#;
        assert_eq!(durable(serde_json::from_slice(decision).unwrap(), &names).readings, None);
        let beyond = br#"{"body":{"step":7},"index":9,"inquiry":"i","kind":"step-leased","time":"t","v":1}"#;
        assert_eq!(durable(serde_json::from_slice(beyond).unwrap(), &names).step, None);
    }

    #[test]
    fn the_last_event_is_a_number_or_not_there() {
        let of = |value: &str| {
            let name = http::HeaderName::from_static("last-event-id");
            last_event_id(&HeaderMap::from_iter([(name, value.as_bytes().try_into().unwrap())]))
        };
        assert_eq!(last_event_id(&HeaderMap::new()).unwrap(), None);
        assert_eq!(of("").unwrap(), None);
        assert_eq!(of("12").unwrap(), Some(12));
        assert_eq!(of("x").unwrap_err().status(), 400);
        assert_eq!(of("-1").unwrap_err().status(), 400);
        assert_eq!(of("99999999999999999999999").unwrap_err().status(), 400);
        assert_eq!(of("ä").unwrap_err().status(), 400);
    }
}
