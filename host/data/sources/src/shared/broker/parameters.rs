//! A step's subscription settings, and the parameters of a `stream` source that define them.
//! `docs/reference/sources/stream.md` describes the parameters.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::message::conditions::Conditions;
use inquisitor_substrate::message::{Decoder, ExpectedUnit};
use inquisitor_substrate::parameters::{Reader, only};
use serde_json::Value;

use super::decode::{self, Decode, Noting};
use crate::context::CONNECT_TIMEOUT;

/// The parameters that only some protocols have, each with advice for the others.
const OF_SOME: [(&str, &str); 5] = [
    ("topics", "is for brokers; a WebSocket takes its first message as `subscribe`"),
    ("max_queued_messages", "is for brokers"),
    ("token", "is not a login of this protocol; write the token as `password`, with a `user`"),
    ("client_id", "is for MQTT"),
    ("subscribe", "is for a plain WebSocket; a broker takes `topics`"),
];
const OWN: [&str; 12] = [
    "subscribe",
    "client_id",
    "topics",
    "window",
    "rows",
    "user",
    "password",
    "token",
    "keep_alive",
    "max_queued_messages",
    "certificates",
    "identity",
];
const MAX_TOPICS: usize = 100;
pub(crate) const MAX_ROWS: u64 = 10_000_000;
/// The maximum size in bytes of a message, including its topic.
pub(crate) const MAX_MESSAGE: usize = 1 << 20;
/// The default for `window`.
const WINDOW: Duration = Duration::from_secs(10);
/// The default for `max_queued_messages`. It equals the default of Mosquitto, EMQX and HiveMQ.
pub(crate) const MAX_QUEUED: u64 = 1000;
/// The values that `keep_alive` may have, in seconds.
const KEEP_ALIVES: RangeInclusive<u16> = 3..=3600;
/// The keep-alive intervals to try in order, in seconds, if the manifest sets none. A broker may refuse the
/// longer intervals.
const USUAL_KEEP_ALIVES: [u16; 3] = [60, 30, 10];
const PING_TIMEOUT: Duration = Duration::from_secs(3);

/// The name that error messages use for the rows from a broker, in place of a file name.
pub(crate) const NAME: &str = "the messages";

pub(crate) const WRONG_WILDCARD: &str =
    "has a wildcard in a wrong place: `+` stands for a whole level, `#` for all that follow";

/// The settings of a step's subscription, such as its topics and how long to listen.
#[derive(Clone)]
pub(crate) struct Topics {
    /// MQTT topic filters (MQTT 3.1.1, 4.7), or NATS subjects.
    pub(crate) topics: Vec<String>,
    /// The messages that ask a WebSocket for its feed.
    pub(crate) subscribe: Vec<String>,
    /// How long to listen.
    pub(crate) window: Duration,
    /// Target row counts. Listening stops before the end of `window` once all of them are reached. The
    /// decoder decides which rows count towards which target.
    pub(crate) enough: Vec<u64>,
    pub(crate) decoder: Arc<dyn Decode>,
    /// `None` if the step may want every row.
    pub(crate) selection: Option<Selection>,
    /// Where the messages are kept among the recent ones, if anywhere.
    pub(crate) noting: Option<Noting>,
    /// Whether each round needs the retained messages again.
    pub(crate) rereads_retained: bool,
    /// The user name and the password. The password may be empty.
    pub(crate) user: Option<(String, String)>,
    /// A token for logging in without a user name.
    pub(crate) token: Option<String>,
    /// The MQTT client id that the manifest demands. Other clients may have used it, so it gets no persistent session:
    /// their old messages would pass for new ones.
    pub(crate) fixed_id: Option<String>,
    /// Whether to use a client id that is short enough for every MQTT broker.
    pub(crate) has_short_id: bool,
    /// The seconds after which a broker may drop a silent client. The host pings three times in each such
    /// interval.
    pub(crate) keep_alive: Option<u16>,
    /// How long the broker may take to accept the connection, and to answer the login or the subscription.
    pub(crate) timeout: Duration,
    pub(crate) ping_timeout: Duration,
    /// How many messages the broker queues for a client before it drops some.
    pub(crate) max_queued: u64,
    /// The size of the largest message that the host reads, in bytes.
    pub(crate) max_message: usize,
}

/// The rows that a step's instrument picks with `where`.
#[derive(Clone)]
pub(crate) struct Selection {
    /// The parameters that describe the rows, as JSON. Steps with the same form get the same labels from a message.
    pub(super) form: String,
    pub(super) decoder: Arc<Decoder>,
    pub(super) conditions: Conditions,
}

/// The TLS parameters of a source, in PEM format.
pub(super) struct Tls {
    /// Trusted certificates for verifying the broker.
    pub(super) certificates: Option<String>,
    /// The host's own certificate and private key, if the broker asks for them.
    pub(super) identity: Option<String>,
}

impl Topics {
    /// Parses the parameters of a `stream` source. `of_protocol` are the [parameters of its
    /// protocol](super::Protocol::PARAMETERS), and `instrument` is the one that reads it.
    ///
    /// # Errors
    /// Returns every problem in the parameters.
    pub(super) fn of_source(
        parameters: &Parameters,
        of_protocol: &[&str],
        instrument: Option<&PlannedInstrument>,
    ) -> Result<(Self, Tls), Vec<ParameterProblem>> {
        let own = only(parameters, &OWN);
        let mut reader = Reader::new(&own, "/parameters", &OWN);
        for (name, advice) in OF_SOME {
            if own.contains_key(name) && !of_protocol.contains(&name) {
                reader.problem(name, advice);
            }
        }
        if of_protocol.contains(&"topics") && reader.value("topics").is_none() {
            reader.problem("topics", "is what is listened to, as `[plant/+/level]`");
        }
        let topics = reader.names("topics", MAX_TOPICS).unwrap_or_default();
        for (position, _) in topics.iter().enumerate().filter(|(_, topic)| !is_filter(topic)) {
            reader.problem_at("topics", position, WRONG_WILDCARD);
        }
        let window = reader.duration("window").and_then(|window| u64::try_from(window).ok());
        let password = reader.text("password");
        let user = reader.text("user").map(|user| (user.to_owned(), password.unwrap_or_default().to_owned()));
        if password.is_some() && user.is_none() {
            reader.problem("password", "goes with `user`");
        }
        let token = reader.text("token").map(str::to_owned);
        if token.is_some() && user.is_some() {
            reader.problem("token", "replaces `user` and `password`, so leave those out");
        }
        let keep_alive =
            reader.duration("keep_alive").map(|time| u16::try_from(time / 1_000_000_000).unwrap_or(0));
        if keep_alive.is_some_and(|seconds| !KEEP_ALIVES.contains(&seconds)) {
            reader.problem("keep_alive", "must be between `3s` and `1h`");
        }
        let fixed_id = reader.text("client_id").map(str::to_owned);
        let rows = reader.whole("rows", 1..=MAX_ROWS).unwrap_or(MAX_ROWS);
        let max_queued = reader.whole("max_queued_messages", 1..=MAX_ROWS).unwrap_or(MAX_QUEUED);
        let tls = Tls {
            certificates: reader.text("certificates").map(str::to_owned),
            identity: reader.text("identity").map(str::to_owned),
        };
        let mut of_rows = parameters.clone();
        of_rows.retain(|name, _| !OWN.contains(&name.as_str()));
        let units = instrument.map(ExpectedUnit::of).unwrap_or_default();
        let form = serde_json::json!(of_rows).to_string();
        let decoder = match decode::of_source(of_rows) {
            Ok(decoder) if reader.problems.is_empty() => Arc::new(decoder.expecting(units.into())),
            decoder => return Err([reader.into_problems(), decoder.err().unwrap_or_default()].concat()),
        };
        let selection = instrument
            .filter(|instrument| instrument.only_reads_rows)
            .map(|instrument| Conditions::of(&instrument.parameters))
            .filter(|conditions| !conditions.0.is_empty())
            .map(|conditions| Selection { form, decoder: decoder.clone(), conditions });
        let asked = Self {
            selection,
            noting: None,
            topics,
            subscribe: own.get("subscribe").map(messages).unwrap_or_default(),
            fixed_id,
            window: window.map_or(WINDOW, Duration::from_nanos),
            enough: vec![rows],
            decoder,
            rereads_retained: false,
            user,
            token,
            has_short_id: false,
            keep_alive,
            timeout: CONNECT_TIMEOUT,
            ping_timeout: PING_TIMEOUT,
            max_queued,
            max_message: MAX_MESSAGE,
        };
        Ok((asked, tls))
    }

    /// Returns the keep-alive intervals to try in order, in seconds. The list is never empty.
    pub(crate) fn keep_alives(&self) -> &[u16] {
        self.keep_alive.as_ref().map_or(&USUAL_KEEP_ALIVES, std::slice::from_ref)
    }

    /// Returns the fixed client id, or builds one from a prefix of the hexadecimal string `digits`. If `has_short_id` is set, the id
    /// has 23 letters and digits, which every broker must accept (MQTT 3.1.1, 3.1.3.1).
    pub(crate) fn client_id(&self, digits: &str) -> String {
        if let Some(id) = &self.fixed_id {
            return id.clone();
        }
        if self.has_short_id { format!("inquisitor{digits:.13}") } else { format!("inquisitor-{digits:.32}") }
    }
}

/// Returns the messages in the parameter `subscribe`, which is one message or a list. A message that is no text is sent as JSON.
fn messages(subscribe: &Value) -> Vec<String> {
    let text = |message: &Value| message.as_str().map_or_else(|| message.to_string(), str::to_owned);
    match subscribe {
        Value::Array(list) => list.iter().map(text).collect(),
        one => vec![text(one)],
    }
}

/// Returns whether a filter is a shared subscription, whose messages the broker divides among its clients.
pub(super) fn is_shared(filter: &str) -> bool {
    filter.starts_with("$share/") || filter.starts_with("$queue/")
}

/// Whether a topic filter is valid (MQTT 3.1.1, 4.7.1).
pub(crate) fn is_filter(topic: &str) -> bool {
    let last = topic.split('/').count() - 1;
    topic.split('/').enumerate().all(|(index, level)| match level {
        "+" => true,
        "#" => index == last,
        level => !level.contains(['+', '#', '\0']),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn wrong_parameters_are_told() {
        let window = |parameters: Value| {
            Topics::of_source(parameters.as_object().unwrap(), &["topics"], None)
                .map(|(asked, _)| asked.window)
        };
        let right = json!({ "topics": ["plant/+/level"], "window": "2s", "types": { "level": "number" } });
        assert_eq!(window(right).unwrap(), Duration::from_secs(2));
        for (wrong, pointer) in [
            (json!({}), "/parameters/topics"),
            (json!({ "topics": ["a", "a/#/b"] }), "/parameters/topics/1"),
            (json!({ "topics": ["a"], "window": "0s" }), "/parameters/window"),
            (json!({ "topics": ["a"], "password": "x" }), "/parameters/password"),
            (json!({ "topics": ["a"], "subscribe": "x" }), "/parameters/subscribe"),
            (json!({ "topics": ["a"] }), "/parameters/types"),
            (json!({ "topics": ["a"], "types": { "a": "text" }, "topic": "b" }), "/parameters/topic"),
        ] {
            assert_eq!(window(wrong).unwrap_err()[0].pointer, pointer);
        }
    }
}
