//! Lets an instrument ask for the address in its parameters, so that a manifest names a device once. The tenant's policy
//! decides about these grants as about written ones.

use std::borrow::Cow;

use crate::catalogue::{Catalogue, PluginInfo, WantedCapability};
use crate::diagnostic::{Code, Diagnostic, Diagnostics};
use crate::edition::Edition;
use crate::named_device::{named_address, socket_address};
use crate::parsed::Parsed;
use crate::shape::TextRule;
use crate::spec::{Capabilities, Instrument, Manifest, NetworkProtocol};
use crate::tree::At;

/// With this keyword in its schema, a plugin would like UDP to the address in its parameters. The contract's type of
/// capabilities has no case for that.
const UDP_KEYWORD: &str = "x-inquisitor-udp";

pub(super) fn fill(
    manifest: &mut Cow<'_, Manifest>,
    parsed: &Parsed,
    catalogue: &dyn Catalogue,
    diagnostics: &mut Diagnostics,
) {
    if parsed.edition() == Edition::First {
        return;
    }
    let mut lacks_address = |owner: Option<At<'_>>, path: &str, help: &str| {
        let span =
            owner.and_then(|owner| owner.get(Instrument::CAPABILITIES)).map(At::span).unwrap_or_default();
        let found = Diagnostic::new(
            parsed.source(),
            Code::MissingField,
            span,
            parsed.path_of(path),
            "a grant has no `to`",
        );
        diagnostics.push(found.help(help));
    };
    if has_blank(&manifest.capabilities) && !parsed.diagnostics.has_errors() {
        lacks_address(
            parsed.body(),
            "capabilities",
            "add `to: HOST:PORT`, or move the grant to its instrument",
        );
    }
    for index in 0..manifest.instruments.len() {
        let instrument = &manifest.instruments[index];
        let Some(plugin) = instrument.kind.parse().ok().and_then(|kind| catalogue.resolve(&kind).ok()) else {
            continue;
        };
        let completed = completed(instrument, &plugin, &manifest.capabilities);
        if has_blank(&completed) && !parsed.diagnostics.has_errors() {
            let at = parsed.body().and_then(|body| body.get(Manifest::INSTRUMENTS)?.item(index));
            let help =
                "add `to: HOST:PORT`, or write the host and the port in the parameter `address` or `url`";
            lacks_address(at, &format!("instruments[{index}].capabilities"), help);
        }
        if completed != instrument.capabilities {
            manifest.to_mut().instruments[index].capabilities = completed;
        }
    }
}

fn has_blank(capabilities: &Capabilities) -> bool {
    capabilities.all_addresses().any(String::is_empty)
}

/// Returns an instrument's own capabilities with the address that its parameters name. `shared` are those of the manifest.
fn completed(instrument: &Instrument, plugin: &PluginInfo, shared: &Capabilities) -> Capabilities {
    let mut own = instrument.capabilities.clone();
    let Some(named) = named_address(&plugin.parameters_schema, &instrument.parameters) else { return own };
    let server = server_of_url(named);
    let address = server.clone().unwrap_or_else(|| socket_address(named).to_owned());
    if TextRule::Authority.check(&address).is_err() {
        return own;
    }

    let addresses = own.http.iter_mut().chain(&mut own.tcp).chain(&mut own.exclusive);
    let of_headers = own.headers.iter_mut().map(|headers| &mut headers.to);
    let of_certificates = own.trust.iter_mut().chain(&mut own.tls).map(|trust| &mut trust.to);
    for blank in addresses.chain(of_headers).chain(of_certificates).filter(|to| to.is_empty()) {
        blank.clone_from(&address);
    }

    // A written grant is a fence around the parameters, which may come from an input. Nothing is added to it.
    let asked = shared.and(&own);
    if let Some(protocol) = wanted_protocol(plugin, server.is_some())
        && asked.addresses(protocol).is_empty()
        && asked.serial.is_empty()
    {
        own.add_address(protocol, address);
    }
    own
}

/// Returns the protocol with which a plugin would like to reach hosts of its choice.
fn wanted_protocol(plugin: &PluginInfo, is_http_url: bool) -> Option<NetworkProtocol> {
    let would_like =
        |protocol: fn(String) -> WantedCapability| plugin.capabilities.contains(&protocol("*".to_owned()));
    if plugin.parameters_schema[UDP_KEYWORD] == true {
        Some(NetworkProtocol::Udp)
    } else if would_like(WantedCapability::Http) && is_http_url {
        Some(NetworkProtocol::Http)
    } else if would_like(WantedCapability::Tcp) {
        Some(NetworkProtocol::Tcp)
    } else {
        None
    }
}

/// Returns the `host:port` of an HTTP or HTTPS URL.
pub(super) fn server_of_url(url: &str) -> Option<String> {
    let (port, rest) = match url.strip_prefix("https://") {
        Some(rest) => (443, rest),
        None => (80, url.strip_prefix("http://")?),
    };
    let authority = rest.split(['/', '?', '#']).next().unwrap_or(rest);
    let has_port = TextRule::Authority.check(authority).is_ok();
    Some(if has_port { authority.to_owned() } else { format!("{authority}:{port}") })
}
