//! One attempt at a step: gather what it may use, call the instrument, keep what it brought.

mod request;

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use http::Request;
use inquisitor_findings::files::FileRead;
use inquisitor_findings::reading::Observation;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::rounds::Rounds;
use inquisitor_journal::text::bounded;
use inquisitor_journal::{
    Attached, DataFormat, Encoding, Failure, Inquiry, JournalError, MAX_ATTACHED_BYTES, MAX_BLOB_BYTES,
    MAX_INLINE_READINGS_BYTES, MAX_JSON_READINGS, StepRecord, StepResult, Transcript, Usage, encode_readings,
    now,
};
use inquisitor_manifest::line_and_rest;
use inquisitor_manifest::plan::{Action, PlannedInstrument, PlannedStep};
use inquisitor_manifest::spec::{self, Parameters};
use inquisitor_runtime::client::{self, Answer};
use inquisitor_runtime::request::{Grants, Limits, Report, SessionRequest};
use inquisitor_runtime::shares::Share;
use inquisitor_runtime::{Plugin, Session};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument as _;

use self::request::Prepared;
use crate::Engine;
use crate::breaker::{Use, left_alone};
use crate::data::Wanted;
use crate::error::EngineError;
use crate::idle::{self, Owner};
use crate::secrets::strike_out;
use crate::turns::InTurns;

/// An attempt may take this many times the limit of one call: it also opens and calibrates, and the host has work to do.
const ATTEMPT_CALLS: u32 = 3;

/// Longest interval between two rounds, in nanoseconds, for which an instrument stays connected. Many devices serve one client
/// at a time; one that is observed seldom should be free for others meanwhile.
const LONGEST_IDLE: u64 = 60_000_000_000;

/// What an attempt needs beside the inquiry.
pub(crate) struct Attempt<'a> {
    pub(crate) inquiry: &'a Inquiry,
    pub(crate) step: &'a PlannedStep,
    pub(crate) number: u32,
    /// Which observation of the step.
    pub(crate) round: u32,
    /// How many other hosts crashed while they ran the step.
    pub(crate) deaths: u32,
    /// State that the instrument kept in an earlier step.
    pub(crate) state: Option<Vec<u8>>,
    pub(crate) cancel: CancellationToken,
    pub(crate) observer: Arc<dyn Observer>,
}

/// What an instrument is called for.
struct Call<'a> {
    /// Its id in the manifest.
    instrument: &'a str,
    /// Those of the step; `None` for a self-test.
    parameters: Option<&'a Parameters>,
    /// Nanoseconds since the Unix epoch.
    started: i64,
}

/// What an attempt holds until its readings are stored.
#[derive(Default)]
struct Held {
    /// The readings occupy memory of this host too.
    memory: Option<Share>,
    /// As in [`StepRecord::data_written`], whether the instrument reads the data or not.
    data_written: Option<i64>,
    /// As in [`StepRecord::files`].
    files: Vec<FileRead>,
}

impl Engine {
    /// Run one attempt. The failure of the instrument is part of the record; an error means that the journal could not
    /// keep what the attempt brought.
    pub(crate) async fn attempt(&self, attempt: Attempt<'_>) -> Result<StepRecord, EngineError> {
        let started = now();
        let mut held = Held::default();
        let report = match &attempt.step.action {
            Action::SelfTest { instrument } => {
                Some(self.call(&attempt, instrument, None, started, &mut held).await)
            }
            Action::Observe { instrument, parameters, .. } => {
                Some(self.call(&attempt, instrument, Some(parameters), started, &mut held).await)
            }
            // These steps only mark in the ledger that their phase was reached: the finding is drawn from the complete record,
            // after the last step.
            Action::Analyze | Action::Report | Action::Close => None,
        };
        match report {
            None => {
                let nothing = StepResult::Inline(Observation::default());
                Ok(StepRecord::without_call(nothing, started, now()))
            }
            Some(report) => {
                let data_written = held.data_written.filter(|_| report.usage.rows > 0);
                let record = self.keep(attempt.inquiry, report, started).await?;
                Ok(StepRecord { data_written, files: held.files, ..record })
            }
        }
    }

    /// Call the instrument under the limits of the manifest and the host, and report the call to the observer.
    async fn call(
        &self,
        attempt: &Attempt<'_>,
        id: &str,
        parameters: Option<&Parameters>,
        started: i64,
        held: &mut Held,
    ) -> Report {
        let Some(instrument) = attempt.inquiry.plan.instruments.get(id) else {
            return failed(Failure::Host { message: format!("the plan has no instrument `{id}`") });
        };
        // Set when the call begins, so that the wait for a place does not count as the plugin's time.
        let mut called = None;
        let call = Call { instrument: id, parameters, started };
        let report = self.call_in_turn(attempt, instrument, call, held, &mut called).await;
        let report = report.unwrap_or_else(failed);
        attempt.observer.event(
            &attempt.inquiry.id,
            Event::Called {
                step: attempt.step.name.clone(),
                instrument: id.to_owned(),
                plugin: instrument.plugin.clone(),
                version: instrument.version.clone(),
                outcome: report.result.as_ref().map_or_else(Failure::name, |_| "completed"),
                took_ns: called.map_or(0, |called: Instant| nanoseconds(called.elapsed())),
                usage: report.usage,
                round: attempt.round,
                attempt: attempt.number,
            },
        );
        report
    }

    /// Call the instrument when it is its turn. An error means that it was never called: the circuit breaker does not count it.
    async fn call_in_turn(
        &self,
        attempt: &Attempt<'_>,
        instrument: &PlannedInstrument,
        call: Call<'_>,
        held: &mut Held,
        called: &mut Option<Instant>,
    ) -> Result<Report, Failure> {
        let inquiry = attempt.inquiry;
        let of = Use::new(&inquiry.bounds.tenant, instrument);
        let patience = self.attempt_limit(attempt, &self.limits(inquiry));
        self.wait_for_breaker(instrument, &of, patience).await?;
        // Fetch before taking a place: an API may be slow.
        let wanted = if call.parameters.is_some() { Wanted::Rows(attempt.round) } else { Wanted::Access };
        let source = inquiry.plan.source_of(instrument);
        let fetched =
            self.fetch(inquiry, source, (&attempt.step.name, attempt.deaths), wanted, patience).await?;
        let _room = match fetched {
            Some(_) => None,
            None => self.place_for_table(inquiry, source).await,
        };
        let _place = self.calls.wait(Some(&of.tenant), 1).await;
        let prepared = tokio::time::timeout(patience, self.prepare(attempt, instrument, call, fetched)).await;
        let prepared = prepared.map_err(|_| Failure::WallLimit { limit_ms: milliseconds(patience) })??;
        held.data_written = prepared.data_written();
        let mut report = self.call_prepared(attempt, instrument, &prepared, &mut held.memory, called).await;
        if let (Ok(observation), Some(data)) = (&report.result, &prepared.data) {
            held.files = data.files_read(observation);
            self.add_digests(inquiry, data, &mut held.files).await;
        }
        if let (Err(failure), Some(first)) = (&mut report.result, instrument.script_line) {
            in_manifest(failure, first);
        }
        let asked = &inquiry.plan.limits;
        let wall = attempt_timeout(inquiry).map(nanoseconds).or(asked.wall);
        let own = spec::Limits { wall, ..asked.clone() };
        let opened = self.breakers.record(&of, report.result.as_ref().err(), &own, Instant::now());
        if let Some(cool_down) = opened {
            tracing::warn!(
                plugin = instrument.plugin,
                tenant = of.tenant,
                inquiry = inquiry.id,
                seconds = cool_down.as_secs(),
                "a plugin failed too often in a row, and is left alone for a while"
            );
        }
        Ok(report)
    }

    /// Wait until the circuit breaker lets the plugin be called, so that the step does not fail for it; but no longer than an
    /// attempt may take.
    async fn wait_for_breaker(
        &self,
        instrument: &PlannedInstrument,
        of: &Use,
        patience: Duration,
    ) -> Result<(), Failure> {
        let began = tokio::time::Instant::now();
        while let Err(wait) = self.breakers.admit(of, Instant::now()) {
            if began.elapsed() + wait > patience {
                return Err(Failure::Unavailable {
                    message: left_alone(instrument, wait),
                    retry_after: Some(nanoseconds(wait)),
                });
            }
            tokio::time::sleep(wait).await;
        }
        Ok(())
    }

    fn attempt_limit(&self, attempt: &Attempt<'_>, limits: &Limits) -> Duration {
        attempt_timeout(attempt.inquiry).unwrap_or_else(|| limits.wall.saturating_mul(ATTEMPT_CALLS))
    }

    async fn call_prepared(
        &self,
        attempt: &Attempt<'_>,
        instrument: &PlannedInstrument,
        prepared: &Prepared,
        memory: &mut Option<Share>,
        called: &mut Option<Instant>,
    ) -> Report {
        // Load the plugin before taking memory for the call: compiling takes memory too.
        let plugin =
            match self.catalogue.plugin(&self.runtime, self.journal.as_ref(), &instrument.digest).await {
                Ok(plugin) => plugin,
                Err(message) => return failed(Failure::Host { message }),
            };
        let tenant = &attempt.inquiry.bounds.tenant;
        let _files = self.runtime.files().wait(Some(tenant), prepared.request.grants.files_at_most()).await;
        let limits = &prepared.request.limits;
        // The call may run twice here, so this is only for instruments that reach nothing outside the sandbox.
        if prepared.request.grants.is_empty() && !self.runtime.memory().has_plenty(tenant, weight(limits)) {
            let of = Use::new(tenant, instrument);
            if let Some(little) =
                self.first_run_memory.limits(&of, plugin.description().minimum_memory, limits)
            {
                let report = self.call_within(little, attempt, &plugin, prepared, memory, called).await;
                if !self.first_run_memory.wants_more(&of, &report) {
                    return report;
                }
                // Free the small share before waiting for the large one.
                *memory = None;
            }
        }
        self.call_within(limits.clone(), attempt, &plugin, prepared, memory, called).await
    }

    /// Call the instrument within these limits, when there is memory for them.
    async fn call_within(
        &self,
        limits: Limits,
        attempt: &Attempt<'_>,
        plugin: &Plugin,
        prepared: &Prepared,
        memory: &mut Option<Share>,
        called: &mut Option<Instant>,
    ) -> Report {
        let tenant = &attempt.inquiry.bounds.tenant;
        *memory = Some(self.runtime.memory().wait(Some(tenant), weight(&limits)).await);
        // One name for all rounds of the step: if one round crashes a host, so will the next.
        let name = [attempt.inquiry.id.as_str(), attempt.step.name.as_str()];
        let _running = match self.deaths.begin(tenant, &name, attempt.deaths).await {
            Ok(running) => running,
            Err(times) => {
                let plugin = &plugin.description().name;
                tracing::error!(step = attempt.step.name, plugin, times, "the host died while this step ran");
                return failed(Failure::HostDied { times });
            }
        };
        called.get_or_insert_with(Instant::now);
        let limit = self.attempt_limit(attempt, &limits);
        let request = SessionRequest { limits, ..prepared.request.clone() };
        let (plugin, parameters) = (plugin.clone(), prepared.step_parameters.clone());
        let next_round = next_round_begun(attempt);
        let owner = (attempt.inquiry.id.clone(), attempt.step.name.clone());
        let open = self.idle.take(&owner);
        let call = async move {
            match (&parameters, next_round) {
                (Some(parameters), Some(_)) => plugin.run_again(open, request, parameters).await,
                (Some(parameters), None) => (plugin.run(request, parameters).await, None),
                (None, _) => (plugin.self_test(request).await, None),
            }
        };
        let call = InTurns::new(&self.processors, tenant, call);
        let (mut report, open) = match tokio::time::timeout(limit, self.yielding(call)).await {
            Ok(Ok(done)) => done,
            Ok(Err(message)) => (failed(Failure::Host { message }), None),
            Err(_) => (failed(Failure::WallLimit { limit_ms: milliseconds(limit) }), None),
        };
        if let (Some(open), Some(until)) = (open, next_round) {
            self.keep_open(tenant, owner, open, &report.usage, until);
        }
        strike_out(&mut report, &prepared.secrets);
        report
    }

    /// Keep a session for the next round, if there is room for it.
    fn keep_open(&self, tenant: &str, owner: Owner, mut open: Session, used: &Usage, until: i64) {
        let memory = usize::try_from(used.peak_memory >> 10).unwrap_or(usize::MAX).saturating_add(idle::HELD);
        let memory = self.between_rounds.take(Some(tenant), memory, "KiB");
        let files = self.runtime.files().take(Some(tenant), open.connections(), "connections");
        if let (Ok(memory), Ok(files)) = (memory, files) {
            let wait = u64::try_from(until.saturating_sub(self.clock.now())).unwrap_or(0);
            let until = tokio::time::Instant::now() + Duration::from_nanos(wait);
            self.idle.keep(owner, open, [memory, files], until);
        }
    }

    /// Run work on the threads of low priority, if there are any.
    ///
    /// # Errors
    /// Why the work was broken off.
    pub(crate) async fn yielding<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, String> {
        let Some(threads) = &self.config.yielding else { return Ok(work.await) };
        let work = AbortOnDropHandle::new(threads.spawn(work.in_current_span()));
        work.await.map_err(|error| format!("the work was broken off: {error}"))
    }

    /// Send a request of the host's own, on the threads of low priority: an answer may keep a thread busy for long.
    ///
    /// # Errors
    /// Why there is no answer.
    pub(crate) async fn send(
        &self,
        grants: Grants,
        request: Request<Bytes>,
        wait: Duration,
    ) -> Result<Answer, Failure> {
        let sent = self.yielding(client::send(grants, request, wait)).await;
        sent.unwrap_or_else(|message| Err(Failure::Host { message }))
    }

    /// Make the record of an attempt: small data lie in the record, large data in blobs. If the tenant has no room left, or
    /// a member could not read the readings, the attempt has failed.
    async fn keep(&self, inquiry: &Inquiry, report: Report, started: i64) -> Result<StepRecord, EngineError> {
        let Report { result, usage, logs, transcript, state, denials, .. } = report;
        // Nothing is stored then: log lines and transcript are of no use without the readings.
        let not_kept = |failure| {
            let record = StepRecord::without_call(StepResult::Failed(failure), started, now());
            Ok(StepRecord { usage, denials: denials.clone(), ..record })
        };
        let count = result.as_ref().map_or(0, Observation::len);
        let encoding = Encoding::of(count, self.journal.format());
        let readings = match &result {
            Ok(observation) => encode_readings(observation, encoding),
            Err(_) => Some(Vec::new()),
        };
        let Some(readings) = readings else {
            let (what, limit) = ("bytes of stored readings".to_owned(), MAX_BLOB_BYTES as u64);
            return not_kept(Failure::ResultLimit { what, limit, asked: limit + 1 });
        };
        let (log_lines, transcribed) = (encode("log lines", &logs)?, encode("transcript", &transcript)?);
        let bytes = readings.len() + log_lines.len() + transcribed.len() + state.as_ref().map_or(0, Vec::len);
        self.wait_for_disk().await;
        if let Some(storage) = &self.config.storage
            && let Err(message) = storage.admit(&inquiry.bounds.tenant, bytes as u64)
        {
            return not_kept(Failure::Unavailable { message, retry_after: None });
        }
        if encoding == Encoding::Columns {
            match self.journal.use_format(DataFormat::V3).await {
                Err(JournalError::TooEarly(why)) => {
                    let message =
                        format!("more than {MAX_JSON_READINGS} readings cannot be stored yet: {why}");
                    return not_kept(Failure::Failed { message });
                }
                switched => switched?,
            }
        }
        let result = match result {
            Err(mut failure) => {
                // The text may be a server's answer, of any length.
                for text in failure.texts() {
                    *text = bounded(std::mem::take(text));
                }
                StepResult::Failed(failure)
            }
            Ok(observation) if readings.len() <= MAX_INLINE_READINGS_BYTES => StepResult::Inline(observation),
            Ok(observation) => {
                // A finding from JSON may be drawn by an earlier version, which needs more memory.
                let memory = match encoding {
                    Encoding::Columns => observation.memory_under(&inquiry.plan),
                    Encoding::Json => observation.memory(),
                };
                drop(observation);
                StepResult::Blob { digest: self.journal.put_blob(readings).await?, readings: count, memory }
            }
        };
        Ok(StepRecord {
            result,
            usage,
            logs: if logs.is_empty() { None } else { Some(self.attach(logs, log_lines).await?) },
            transcript: Some(self.attach(transcript, transcribed).await?),
            state: match state {
                None => None,
                Some(state) => Some(self.journal.put_blob(state).await?),
            },
            memory: None,
            data_written: None,
            files: Vec::new(),
            denials,
            started,
            ended: now(),
        })
    }

    async fn attach<T>(&self, value: T, json: Vec<u8>) -> Result<Attached<T>, EngineError> {
        if json.len() <= MAX_ATTACHED_BYTES {
            return Ok(Attached::Inline(value));
        }
        Ok(Attached::Blob(self.journal.put_blob(json).await?))
    }
}

fn encode<T: serde::Serialize>(what: &'static str, value: &T) -> Result<Vec<u8>, EngineError> {
    serde_json::to_vec(value).map_err(|source| EngineError::Encode { what, source })
}

/// MiB that are reserved for a call: its limits for memory and results, and what the host itself holds for it.
fn weight(limits: &Limits) -> usize {
    const HELD: u64 = 2 << 20;
    let bytes = limits.memory.saturating_add(limits.result_bytes).saturating_add(HELD);
    usize::try_from(bytes >> 20).unwrap_or(usize::MAX)
}

/// A report of an attempt that did not get as far as the instrument.
pub(crate) fn failed(failure: Failure) -> Report {
    Report {
        result: Err(failure),
        logs: Vec::new(),
        usage: Usage::default(),
        transcript: Transcript::default(),
        state: None,
        denials: Vec::new(),
        outgrew_memory: false,
    }
}

/// Turn the line number of a script that begins at line `first` into that of the manifest.
fn in_manifest(failure: &mut Failure, first: usize) {
    let (Failure::Failed { message }
    | Failure::Unavailable { message, .. }
    | Failure::InvalidParameters { message, .. }) = failure
    else {
        return;
    };
    if let Some((line, rest)) = line_and_rest(message) {
        *message = format!("line {}: {rest}", first.saturating_add(line - 1));
    }
}

/// When the next round of the step has either begun or is missed, in nanoseconds since the Unix epoch. `None` if there is no
/// next round, or the interval is longer than [`LONGEST_IDLE`].
fn next_round_begun(attempt: &Attempt<'_>) -> Option<i64> {
    let interval = attempt.inquiry.plan.probe_interval(attempt.step)?;
    if interval > LONGEST_IDLE {
        return None;
    }
    let rounds = Rounds { anchor: attempt.inquiry.submitted, interval };
    Some(rounds.start(attempt.round.saturating_add(2)))
}

fn attempt_timeout(inquiry: &Inquiry) -> Option<Duration> {
    inquiry.plan.execution.attempt_timeout.map(Duration::from_secs)
}

fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use inquisitor_journal::{AttemptStore as _, decode_readings};

    use super::*;
    use crate::testing::{engine, plan};

    #[tokio::test]
    async fn readings_in_columns_are_stored_only_when_all_members_read_them() {
        let cache = tempfile::tempdir().unwrap();
        let (journal, engine) = engine(cache.path());
        journal.submit("it", "default", plan("", ""));
        let inquiry = journal.inquiry("it").await.unwrap().unwrap();
        let mut observation =
            decode_readings(br#"{"series":[{"quantity":"t","unit":"K","values":[],"confidence":1}]}"#)
                .unwrap();
        observation.series[0].values = vec![4.5; MAX_JSON_READINGS + 1];
        let report = Report { result: Ok(observation.clone()), ..failed(Failure::Cancelled) };

        *journal.old_member.lock().unwrap() = Some("east".to_owned());
        let refused = engine.keep(&inquiry, report.clone(), 0).await.unwrap().result;
        assert!(
            matches!(&refused, StepResult::Failed(why) if why.to_string().contains("`east`")),
            "{refused:?}"
        );

        *journal.old_member.lock().unwrap() = None;
        let kept = engine.keep(&inquiry, report, 0).await.unwrap().result;
        let StepResult::Blob { digest, .. } = kept else { panic!("{kept:?}") };
        assert!(decode_readings(&journal.blob(&digest).await.unwrap()).unwrap() == observation);
    }

    #[test]
    fn a_line_of_a_script_is_told_as_that_of_the_manifest() {
        let told = |message: &str| {
            let mut failure = Failure::Failed { message: message.to_owned() };
            in_manifest(&mut failure, 12);
            failure.to_string()
        };
        assert_eq!(told("line 3: ValueError: line 1: x"), "failed: line 14: ValueError: line 1: x");
        assert_eq!(told("line 0: x"), "failed: line 0: x");
        assert_eq!(told("no line"), "failed: no line");
    }
}
