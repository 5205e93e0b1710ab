//! Finds the gateway, broker or device that a sensor depends on. This module does no I/O.

use std::fmt;

use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::{Capabilities, Substrate};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::InquiryId;
use serde::{Deserialize, Serialize};

/// Something whose failure silences several sensors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutageCause {
    /// No host was monitoring.
    Host,
    /// The senders that push to this lineage. The host cannot tell them apart.
    Gateway(InquiryId),
    /// The broker at this `host:port`.
    Broker(String),
    /// The API or database at this `host:port`.
    Server(String),
    /// The file with this path.
    File(String),
    /// The polled device at this `host:port` or serial port.
    Device(String),
    /// The site with this name. This variant exists since data format 12.
    Site(String),
    /// The instrument with this id in this lineage, whose address is unknown. It may have several channels.
    Instrument(InquiryId, String),
}

impl OutageCause {
    /// A consensus or a derived quantity has a cause only if all instruments have the same.
    pub(super) fn of_subject(plan: &Plan, lineage: &InquiryId, subject: &str) -> Option<Self> {
        if let Some(site) = &plan.site {
            return Some(Self::Site(site.clone()));
        }
        let id = plan.instrument_of(subject);
        if let Some(instrument) = plan.instruments.get(id) {
            return Some(Self::of_instrument(plan, lineage, id, instrument));
        }
        let mut all = plan.instruments.iter().map(|(id, one)| Self::of_instrument(plan, lineage, id, one));
        let first = all.next()?;
        if all.all(|other| other == first) { Some(first) } else { None }
    }

    fn of_instrument(plan: &Plan, lineage: &InquiryId, id: &str, instrument: &PlannedInstrument) -> Self {
        let shared = match (device_address(plan, instrument), plan.source_of(instrument)) {
            (_, Some(source)) if source.is_of_instrument() => source.authority().map(Self::Broker),
            (Some(address), _) => Some(Self::Device(address)),
            (None, Some(Substrate::Push { .. })) => Some(Self::Gateway(lineage.clone())),
            (None, Some(Substrate::File { path, .. })) => Some(Self::File(path.clone())),
            (None, Some(source @ Substrate::Stream { .. })) => source.authority().map(Self::Broker),
            (None, source) => source.and_then(Substrate::authority).map(Self::Server),
        };
        shared.unwrap_or_else(|| Self::Instrument(lineage.clone(), id.to_owned()))
    }
}

/// Returns the granted address that an instrument's parameters name, or else its only own grant. A grant has no secret.
fn device_address(plan: &Plan, instrument: &PlannedInstrument) -> Option<String> {
    let own = addresses(&instrument.capabilities);
    let shared = addresses(&plan.capabilities);
    for text in instrument.parameters.values().filter_map(serde_json::Value::as_str) {
        let named = authority_of_url(text).unwrap_or_else(|| text.to_owned());
        if own.contains(&&named) || shared.contains(&&named) {
            return Some(named);
        }
    }
    match own[..] {
        [only] if !only.contains('*') => Some(only.clone()),
        _ => None,
    }
}

fn addresses(granted: &Capabilities) -> Vec<&String> {
    [&granted.tcp, &granted.udp, &granted.serial, &granted.http].into_iter().flatten().collect()
}

fn authority_of_url(text: &str) -> Option<String> {
    let url = url::Url::parse(text).ok()?;
    Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?))
}

impl fmt::Display for OutageCause {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Host => write!(formatter, "the host"),
            Self::Gateway(_) => write!(formatter, "the gateway"),
            Self::Broker(address) => write!(formatter, "the broker {address}"),
            Self::Server(address) => write!(formatter, "the server {address}"),
            Self::File(path) => write!(formatter, "the file {path}"),
            Self::Device(address) => write!(formatter, "the device {address}"),
            Self::Site(name) => write!(formatter, "the site {name}"),
            Self::Instrument(_, id) => write!(formatter, "the instrument {id}"),
        }
    }
}
