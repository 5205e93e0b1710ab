//! Implements the imports `context`, `state` and `types`. They give the guest the inquiry's facts, logging,
//! progress reports, cancellation and stored state.

use std::time::{Duration, Instant};

use inquisitor_model::call::LogLevel;
use inquisitor_values::Timestamp;

use super::bindings::inquisitor::instrument::{context, state, types};
use crate::guest::Guest;
use crate::logs::{self, MAX_ATTRIBUTES};

/// The minimum time between two progress reports. A report that comes sooner is dropped, unless it reports
/// completion.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum length of a progress message, in bytes.
const MAX_PROGRESS_MESSAGE: usize = 256;

impl Guest {
    pub(super) fn report_progress(&mut self, fraction: f64, message: &str) {
        let Some(listener) = &self.listener else { return };
        let fraction = if fraction.is_nan() { 0.0 } else { fraction.clamp(0.0, 1.0) };
        let now = Instant::now();
        let too_fast = self.last_progress.is_some_and(|last| now.duration_since(last) < PROGRESS_INTERVAL);
        if too_fast && fraction < 1.0 {
            return;
        }
        self.last_progress = Some(now);
        listener.progress(fraction, &inquisitor_values::text::escape(message, MAX_PROGRESS_MESSAGE));
    }
}

impl types::Host for Guest {}

impl context::Host for Guest {
    fn current(&mut self) -> wasmtime::Result<context::Facts> {
        let left = self.meter.time_limit.saturating_duration_since(self.now());
        let deadline = self
            .tape
            .answer("current", || (Timestamp::now() - self.calendar_lag + left.into()).as_nanos())?;
        Ok(context::Facts {
            inquiry: self.facts.inquiry.to_string(),
            step: self.facts.step.clone(),
            instrument: self.facts.instrument.clone(),
            attempt: self.facts.attempt,
            started: self.facts.started.as_nanos(),
            deadline: Some(deadline),
        })
    }

    fn log(
        &mut self,
        level: context::Level,
        message: String,
        attributes: Vec<types::Attribute>,
    ) -> wasmtime::Result<()> {
        let level = match level {
            context::Level::Trace => LogLevel::Trace,
            context::Level::Debug => LogLevel::Debug,
            context::Level::Info => LogLevel::Info,
            context::Level::Warn => LogLevel::Warn,
            context::Level::Error => LogLevel::Error,
        };
        // If the log is full, the line is dropped and only counted, so skip converting its attributes.
        let attributes = if self.logs.is_full() {
            Vec::new()
        } else {
            let shown = attributes.iter().take(MAX_ATTRIBUTES);
            shown.map(|attribute| logs::attribute(&attribute.name, &text(&attribute.value))).collect()
        };
        // Rust breaks the line between the place of a panic and its message, and the log would escape that.
        let message = if level == LogLevel::Error { message.replacen(":\n", ": ", 1) } else { message };
        self.logs.line(level, &message, attributes);
        Ok(())
    }

    fn progress(&mut self, fraction: f64, message: String) -> wasmtime::Result<()> {
        // Reset the rate limit, so that an earlier progress report by the host does not suppress the guest's
        // first report.
        if !std::mem::replace(&mut self.reports_progress, true) {
            self.last_progress = None;
        }
        self.report_progress(fraction, &message);
        Ok(())
    }

    fn cancelled(&mut self) -> wasmtime::Result<bool> {
        Ok(self.tape.answer("cancelled", || self.cancel.is_cancelled())?)
    }
}

/// Formats a value as human-readable text.
fn text(value: &types::Value) -> String {
    match value {
        types::Value::Number(number) => number.to_string(),
        types::Value::Integer(integer) => integer.to_string(),
        types::Value::Text(text) => text.clone(),
        types::Value::Boolean(boolean) => boolean.to_string(),
        types::Value::Bytes(bytes) => format!("{} bytes", bytes.len()),
    }
}

impl state::Host for Guest {
    fn load(&mut self) -> wasmtime::Result<Option<Vec<u8>>> {
        Ok(self.state.clone())
    }

    fn store(&mut self, bytes: Vec<u8>) -> wasmtime::Result<Result<(), state::StateError>> {
        if bytes.len() as u64 > self.limits.state_bytes {
            return Ok(Err(state::StateError::TooLarge(self.limits.state_bytes)));
        }
        self.state = Some(bytes);
        self.stored = true;
        Ok(Ok(()))
    }
}
