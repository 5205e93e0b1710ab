//! Listens to a broker on behalf of the `mqtt` instrument. The instrument's parameters name the broker and
//! the topics, and its grants decide whether and how the host connects. `docs/reference/devices/mqtt.md`
//! describes the parameters. They have already been checked against the plugin's schema.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_manifest::spec::Parameters;
use inquisitor_net::networks::named;
use inquisitor_net::{Encryption, Grants, Trust};
use inquisitor_resources::threads::Threads;
use inquisitor_values::{Denial, Failure};
use serde::Deserialize;

use super::filter::unshared;
use super::values::{Entry, MAX_MESSAGE, Values};
use crate::context::Context;
use crate::failure::invalid;
use crate::shared::broker::{Endpoint, MAX_QUEUED, MAX_ROWS, Topics, WRONG_WILDCARD, is_filter};

/// The defaults for `window` and `timeout`.
const WINDOW: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(5);
/// The longest `window` or `timeout`.
const MAX_SECONDS: f64 = 86_400.0;
const MAX_ENTRIES: usize = 1000;

#[derive(Deserialize)]
struct Instrument {
    address: String,
    websocket: Option<String>,
    client_id: Option<String>,
    topics: Vec<Entry>,
    window: Option<f64>,
    stop_after: Option<u32>,
    user: Option<String>,
    password: Option<String>,
    keep_alive: Option<u16>,
    timeout: Option<f64>,
    max_queued_messages: Option<u32>,
}

/// Where an instrument's broker is.
struct Location {
    /// `host:port`.
    address: String,
    /// The path of the broker's WebSocket, if the host must use one.
    websocket: Option<String>,
}

/// Returns the broker and the topics of the instrument whose source is being read.
pub(super) fn of_step(context: &mut Context<'_>) -> Result<(Endpoint, Topics), Failure> {
    let inquiry = context.request.inquiry;
    let source = context.request.source;
    // Compare by pointer, because the sources of two instruments may be equal.
    let mut instruments = inquiry.plan.instruments.values();
    let instrument = instruments.find(|one| one.source.as_ref().is_some_and(|own| std::ptr::eq(own, source)));
    let instrument = instrument.ok_or_else(|| invalid("this source belongs to no instrument"))?;
    let parameters = context.secrets.parameters(&instrument.parameters);
    let (location, asked) = read(parameters.map_err(|error| wrong("/parameters", error))?)?;

    let granted = inquiry.plan.capabilities.and(&instrument.capabilities);
    let tls = granted.tls.iter().map(|trust| context.secrets.trust(trust)).collect::<Result<_, _>>();
    let grants = Grants {
        named: inquiry.bounds.addresses.clone().unwrap_or_else(|| named(granted.all_addresses())),
        tls: tls.map_err(|error| wrong("/capabilities/tcp", error))?,
        tcp: granted.tcp,
        networks: context.host.egress.networks().clone(),
        ..Grants::default()
    };
    Ok((endpoint(context.url().to_owned(), location, grants, &context.host.threads)?, asked))
}

/// Returns the broker and the topics for a call outside an inquiry. `grants` are the instrument's grants.
pub(super) fn of_call(
    url: &str,
    parameters: &Parameters,
    grants: Grants,
) -> Result<(Endpoint, Topics), Failure> {
    let (location, asked) = read(parameters.clone())?;
    Ok((endpoint(url.to_owned(), location, grants, &Threads::new(None))?, asked))
}

/// Returns the endpoint for a location, provided that the TCP grants include it.
fn endpoint(
    url: String,
    location: Location,
    mut grants: Grants,
    threads: &Threads,
) -> Result<Endpoint, Failure> {
    let address = location.address.as_str();
    let is_it = |granted: &str| normal(granted) == normal(address);
    // The instrument's TLS settings are in `tls`, but a connection that the host opens reads them from
    // `trust`. The lookup uses the address exactly as it is written in the grant.
    grants.trust = std::mem::take(&mut grants.tls);
    let tls = grants.trust.iter().map(Trust::to).find(|granted| is_it(granted));
    let granted = tls.or_else(|| grants.tcp.iter().map(String::as_str).find(|granted| is_it(granted)));
    Ok(Endpoint {
        url,
        authority: granted
            .ok_or_else(|| Failure::CapabilityDenied { asked: Denial::Tcp(address.to_string()) })?
            .to_owned(),
        websocket: location.websocket.map(|path| format!("ws://{address}{path}")),
        encryption: if tls.is_some() { Encryption::AtOnce } else { Encryption::None },
        grants,
        threads: threads.clone(),
    })
}

/// Returns the host and the port of an address in a normalized form.
fn normal(address: &str) -> (String, Option<u16>) {
    if let Ok(address) = address.parse::<SocketAddr>() {
        return (address.ip().to_canonical().to_string(), Some(address.port()));
    }
    let (host, port) = address.rsplit_once(':').unwrap_or((address, ""));
    (host.trim_end_matches('.').to_ascii_lowercase(), port.parse().ok())
}

/// Parses the parameters into the broker's address and the subscription settings.
fn read(parameters: Parameters) -> Result<(Location, Topics), Failure> {
    let own: Instrument = serde_json::from_value(parameters.into()).map_err(|error| wrong("", error))?;
    own.check()?;
    let seconds = |seconds: f64| Duration::from_secs_f64(seconds.clamp(0.0, MAX_SECONDS));
    let timeout = own.timeout.map_or(TIMEOUT, seconds);
    let mut known = HashSet::new();
    let filters = own.topics.iter().map(|entry| &entry.topic).filter(|filter| known.insert(*filter));
    let asked = Topics {
        topics: filters.cloned().collect(),
        window: own.window.map_or(WINDOW, seconds),
        enough: vec![own.stop_after.map_or(MAX_ROWS, u64::from); own.topics.len()],
        rereads_retained: own.topics.iter().any(|entry| entry.retained_is_current),
        selection: None,
        noting: None,
        decoder: Arc::new(Values(own.topics)),
        user: own.user.map(|user| (user, own.password.unwrap_or_default())),
        token: None,
        subscribe: Vec::new(),
        fixed_id: own.client_id,
        has_short_id: true,
        keep_alive: own.keep_alive.filter(|seconds| *seconds > 0),
        timeout,
        ping_timeout: timeout,
        max_queued: own.max_queued_messages.map_or(MAX_QUEUED, u64::from),
        max_message: MAX_MESSAGE,
    };
    Ok((Location { address: own.address, websocket: own.websocket }, asked))
}

impl Instrument {
    /// Checks the rules that the schema cannot express, and the limits that protect the host.
    fn check(&self) -> Result<(), Failure> {
        if self.password.is_some() && self.user.is_none() {
            return Err(wrong("/password", "needs a name too: write `user: …`"));
        }
        if !(1..=MAX_ENTRIES).contains(&self.topics.len()) {
            return Err(wrong("/topics", format!("must have 1 to {MAX_ENTRIES} entries")));
        }
        for (index, Entry { topic, .. }) in self.topics.iter().enumerate() {
            let pointer = format!("/topics/{index}/topic");
            let Some(filter) = unshared(topic) else {
                let message = "is no shared subscription: write `$share/GROUP/TOPIC` or `$queue/TOPIC`, without a wildcard in GROUP";
                return Err(wrong(&pointer, message));
            };
            if !is_filter(filter) {
                return Err(wrong(&pointer, WRONG_WILDCARD));
            }
            if self.stop_after.is_some() && topic.contains(['+', '#']) {
                let message = format!(
                    "would not wait for all topics of `{topic}`; list them one by one, or leave it out"
                );
                return Err(wrong("/stop_after", message));
            }
        }
        Ok(())
    }
}

fn wrong(pointer: &str, message: impl std::fmt::Display) -> Failure {
    Failure::InvalidParameters { pointer: pointer.to_owned(), message: message.to_string() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn wrong_topics_are_refused_before_the_host_connects() {
        for (topics, stop_after, expected) in [
            (&["a/b#", "#/a", "a+/b"][..], None, "wildcard in a wrong place"),
            (
                &["$share/g", "$share/g/", "$share//a", "$share/+/a", "$queue/"],
                None,
                "is no shared subscription",
            ),
            (&["tank/+"], Some(1), "list them one by one"),
        ] {
            for topic in topics {
                let topics = json!([{ "topic": topic, "unit": "m" }]);
                let parameters = json!({ "address": "a:1", "topics": topics, "stop_after": stop_after });
                let failure = read(parameters.as_object().unwrap().clone()).err().unwrap();
                assert!(failure.to_string().contains(expected), "{topic}: {failure}");
            }
        }
    }

    #[test]
    fn spellings_of_an_address_are_one_grant() {
        assert_eq!(normal("Broker.lab.:1883"), normal("broker.lab:1883"));
        assert_eq!(normal("[::ffff:10.0.0.9]:1883"), normal("10.0.0.9:1883"));
        assert_ne!(normal("broker.lab:1883"), normal("broker.lab:8883"));
    }
}
