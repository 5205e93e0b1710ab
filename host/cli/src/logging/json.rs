//! Formats an event as one line of JSON. The fields of the enclosing spans are merged into the same object, so that a
//! search for `inquiry`, `step`, `tenant` or `request` finds the lines of every part of the host.
//!
//! The available libraries cannot write this format. tracing-subscriber nests the fields of spans,
//! json-subscriber repeats a key that both a span and the event have, and both leave out the causes of an
//! error.

use std::error::Error;
use std::fmt;

use serde::Serialize;
use serde_json::{Map, Number, Value};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::{FormatEvent, JsonFields, Writer};
use tracing_subscriber::fmt::{FmtContext, FormattedFields};
use tracing_subscriber::registry::{LookupSpan, Scope};

/// Keys that the fields of an event or a span cannot replace.
const RESERVED: [&str; 6] = ["timestamp", "level", "message", "target", "member", "namespace"];

/// The formatter for JSON lines. The fields of this struct appear on every line.
#[derive(Serialize)]
pub(super) struct JsonLines {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) member: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) namespace: Option<String>,
}

#[derive(Serialize)]
struct JsonRecord<'a> {
    timestamp: jiff::Timestamp,
    level: &'a str,
    message: String,
    target: &'a str,
    #[serde(flatten)]
    host: &'a JsonLines,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

impl<S: Subscriber + for<'a> LookupSpan<'a>> FormatEvent<S, JsonFields> for JsonLines {
    fn format_event(
        &self,
        context: &FmtContext<'_, S, JsonFields>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = JsonRecord {
            timestamp: jiff::Timestamp::now(),
            level: event.metadata().level().as_str(),
            message: String::new(),
            target: event.metadata().target(),
            host: self,
            fields: Map::new(),
        };
        // An inner span's fields replace those of the outer spans, and the event's fields replace both.
        for span in context.event_scope().into_iter().flat_map(Scope::from_root) {
            if let Some(formatted) = span.extensions().get::<FormattedFields<JsonFields>>() {
                line.fields.extend(serde_json::from_str::<Map<_, _>>(formatted).unwrap_or_default());
            }
        }
        event.record(&mut line);
        line.fields.retain(|name, _| !RESERVED.contains(&name.as_str()));
        writeln!(writer, "{}", serde_json::to_string(&line).map_err(|_| fmt::Error)?)
    }
}

impl JsonRecord<'_> {
    fn put(&mut self, field: &Field, value: impl Into<Value>) {
        match (field.name(), value.into()) {
            ("message", Value::String(text)) => self.message = text,
            (name, value) => drop(self.fields.insert(name.to_owned(), value)),
        }
    }
}

impl Visit for JsonRecord<'_> {
    fn record_f64(&mut self, field: &Field, value: f64) {
        // JSON has no NaN and no infinity, so they are written as text.
        self.put(field, Number::from_f64(value).map_or_else(|| value.to_string().into(), Value::Number));
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.put(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.put(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.put(field, value);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.put(field, value);
    }

    fn record_error(&mut self, field: &Field, value: &(dyn Error + 'static)) {
        let causes: Vec<_> = anyhow::Chain::new(value).map(ToString::to_string).collect();
        self.put(field, causes.join(": "));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.put(field, format!("{value:?}"));
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::sync::{Arc, Mutex};

    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    #[derive(Clone, Default)]
    struct Written(Arc<Mutex<Vec<u8>>>);

    impl Write for Written {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }

    fn lines(log: impl FnOnce()) -> Vec<Map<String, Value>> {
        let written = Written::default();
        let out = written.clone();
        let layer = tracing_subscriber::fmt::layer()
            .fmt_fields(JsonFields::new())
            .event_format(JsonLines { member: Some("inquisitor-0".into()), namespace: Some("lab".into()) })
            .with_writer(move || out.clone());
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), log);
        let text = String::from_utf8(written.0.lock().unwrap().clone()).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    #[test]
    fn a_line_has_the_fields_of_the_spans_around_it() {
        let lines = lines(|| {
            let inquiry = tracing::info_span!("inquiry", inquiry = "i1", tenant = "default");
            let _in_inquiry = inquiry.enter();
            let step =
                tracing::info_span!("step", step = "measure", attempt = 2, plugin = tracing::field::Empty);
            let _in_step = step.enter();
            step.record("plugin", "thermal-probe@1.0.0");
            tracing::warn!(wait_ms = 5, "an attempt failed");
        });
        let line = &lines[0];
        for (name, value) in [
            ("level", "WARN".into()),
            ("message", "an attempt failed".into()),
            ("inquiry", "i1".into()),
            ("tenant", "default".into()),
            ("step", "measure".into()),
            ("plugin", "thermal-probe@1.0.0".into()),
            ("attempt", Value::from(2)),
            ("wait_ms", Value::from(5)),
            ("member", "inquisitor-0".into()),
            ("namespace", "lab".into()),
        ] {
            assert_eq!(line.get(name), Some(&value), "{name} in {line:?}");
        }
        assert!(line["timestamp"].as_str().unwrap().ends_with('Z'));
    }

    #[test]
    fn what_a_stranger_says_makes_no_line_and_no_member_of_its_own() {
        let lines = lines(|| {
            tracing::info!(
                level = "fake",
                said = "a\n{\"level\":\"ERROR\"}",
                value = f64::NAN,
                "line\nbreak"
            );
        });
        assert_eq!(lines.len(), 1);
        assert_eq!(lines[0]["level"], "INFO");
        assert_eq!(lines[0]["message"], "line\nbreak");
        assert_eq!(lines[0]["value"], "NaN");
    }

    #[test]
    fn an_error_is_told_down_to_its_cause() {
        let lines = lines(|| {
            let error = anyhow::anyhow!("disk full").context("cannot write");
            let error: Box<dyn std::error::Error + Send + Sync> = error.into();
            tracing::error!(error = error.as_ref() as &dyn std::error::Error, "failed");
        });
        assert_eq!(lines[0]["error"], "cannot write: disk full");
    }
}
