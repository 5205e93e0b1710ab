//! Gives a `stream` source to an instrument whose own parameters name an MQTT broker, so that the host
//! subscribes on the instrument's behalf.
//!
//! A keyword in the plugin's schema turns this on. Checking the plugin's name would not be enough, because
//! earlier components of the `mqtt` plugin connect to the broker themselves.

use crate::catalogue::PluginInfo;
use crate::spec::{Capabilities, OF_INSTRUMENT, Parameters, Substrate};

/// The keyword in a plugin's parameter schema with which the plugin asks for a `stream` source.
/// `docs/reference/contract.md` describes it.
const KEYWORD: &str = "x-inquisitor-source";

/// Returns the `stream` source for an instrument, if its plugin asks for one. The source is only a marker and
/// has no copy of the credentials. Policies therefore treat the secrets as given to the plugin, not to a
/// source.
pub(super) fn source(
    plugin: &PluginInfo,
    parameters: &Parameters,
    granted: &Capabilities,
) -> Option<Substrate> {
    plugin.parameters_schema.get(KEYWORD).filter(|protocol| *protocol == "mqtt")?;
    let address = parameters.get("address")?.as_str()?;
    let is_encrypted = granted.tls.iter().any(|trust| trust.to.eq_ignore_ascii_case(address));
    Some(Substrate::Stream {
        url: format!("{}://{address}", if is_encrypted { "mqtts" } else { "mqtt" }),
        parameters: Parameters::from_iter([(OF_INSTRUMENT.to_owned(), true.into())]),
    })
}
