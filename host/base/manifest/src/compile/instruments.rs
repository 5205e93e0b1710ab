//! Resolves the plugin of each instrument, and checks that the manifest gives the plugin what it needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_values::serial_port::is_port_name;
use inquisitor_values::{InstrumentId, Parameter};
use serde_json::Value;

use super::compiler::Compiler;
use super::{broker, grants};
use crate::catalogue::{PluginInfo, PluginReference, ResolveError, WantedCapability};
use crate::diagnostic::{Code, Diagnostic, list, list_all, nearest, quote};
use crate::edition::Edition;
use crate::named_device::{NamedDevice, named_address};
use crate::plan::{ANY_QUANTITY, Plan, PlannedInstrument};
use crate::shape::TextRule;
use crate::spec::{
    Axiom, Capabilities, Falsification, Instrument, Limits, Manifest, Observe, Parameters, Substrate,
    WrittenBelief,
};
use crate::tree::At;

/// Stands in advice for an address that the manifest does not tell.
const ANY_ADDRESS: &str = "HOST:PORT";

/// The plugin of each instrument, in the manifest's order; `None` if it could not be resolved.
pub(super) type Resolved = Vec<Option<Arc<PluginInfo>>>;

impl<'a> Compiler<'a> {
    /// Resolves the plugin of every instrument, and checks that the memory limit is enough for it.
    pub(super) fn instruments(&mut self) -> Resolved {
        let manifest = self.manifest;
        let declared = self.field(&[Manifest::INSTRUMENTS]);
        let mut resolved = Resolved::with_capacity(manifest.instruments.len());
        let mut warned = BTreeSet::new();
        for (index, instrument) in manifest.instruments.iter().enumerate() {
            let at = declared.and_then(|list| list.item(index)).and_then(|at| at.get(Instrument::KIND));
            // If `kind` is not a valid plugin reference, the checker has already reported the mistake.
            let plugin = match instrument.kind.parse::<PluginReference>() {
                Err(_) => None,
                Ok(reference) => match self.catalogue.resolve(&reference) {
                    Ok(plugin) => Some(plugin),
                    Err(error) => {
                        self.unresolved(at, index, &error);
                        None
                    }
                },
            };
            if let Some(plugin) = &plugin {
                self.memory(at, index, plugin);
                self.capabilities(at, index, plugin, &mut warned);
            }
            resolved.push(plugin);
        }
        resolved
    }

    /// Builds the instruments of the plan, keyed by id. Instruments whose plugin was not resolved are left
    /// out.
    pub(super) fn planned(&self, resolved: &Resolved) -> BTreeMap<InstrumentId, PlannedInstrument> {
        let mut planned = BTreeMap::new();
        for (index, (instrument, plugin)) in self.manifest.instruments.iter().zip(resolved).enumerate() {
            let Some(plugin) = plugin else { continue };
            // Destructure every field, so that a new field cannot be forgotten here. The resolved plugin
            // replaces `kind` and `provider`. The `Member`s that this instrument expands to supply `id` and
            // `source`. The plan has `name`, `labels` and `counters` in maps of their own.
            let Instrument {
                parameters,
                probe_interval,
                calibrations,
                capabilities,
                kind: _,
                provider: _,
                id: _,
                name: _,
                labels: _,
                counters: _,
                targets: _,
                source: _,
            } = instrument;
            let script = plugin.parameters_schema.script();
            let granted = self.manifest.capabilities.and(capabilities);
            let broker = broker::source(plugin, parameters, &granted);
            let gets_messages = matches!(
                self.manifest.source_of(instrument),
                Some(Substrate::Push { .. } | Substrate::Stream { .. })
            );
            for member in &self.members[index] {
                let one = PlannedInstrument {
                    plugin: plugin.name.clone(),
                    version: plugin.version.clone(),
                    digest: plugin.digest.clone(),
                    source: broker.clone().or_else(|| member.source.clone()),
                    parameters: parameters.clone(),
                    signer: None,
                    script_line: script.and_then(|parameter| self.parsed.script_line(index, parameter)),
                    probe_interval: *probe_interval,
                    calibrations: calibrations.clone(),
                    quantities: plugin.quantities.iter().map(|quantity| quantity.name.clone()).collect(),
                    capabilities: capabilities.clone(),
                    only_reads_rows: gets_messages && plugin.parameters_schema.only_reads_rows(),
                    named_device: NamedDevice::find(&plugin.parameters_schema, parameters, &granted),
                };
                planned.insert(InstrumentId::new(&member.id), one);
            }
        }
        planned
    }

    pub(super) fn lacking_parameters(&self, resolved: &Resolved) -> BTreeMap<String, Vec<Parameter>> {
        const ADVISED: [Parameter; 4] =
            [Parameter::Accuracy, Parameter::OnChange, Parameter::Time, Parameter::Where];
        let mut by_plugin = BTreeMap::new();
        if self.manifest.requirements.is_empty() || self.parsed.edition() == Edition::First {
            return by_plugin;
        }
        for plugin in resolved.iter().flatten() {
            by_plugin.entry(plugin.name.clone()).or_insert_with(|| {
                Vec::from_iter(
                    ADVISED.into_iter().filter(|advised| plugin.parameters_schema.lacks(advised.name())),
                )
            });
        }
        by_plugin.retain(|_, lacking| !lacking.is_empty());
        by_plugin
    }

    fn unresolved(&mut self, at: Option<At<'a>>, index: usize, error: &ResolveError) {
        let (code, mut help) = match error {
            ResolveError::NotInstalled { name, .. } if name == "python" => (
                Code::PluginNotInstalled,
                "run `inquisitor plugin install python` on the machine that runs the inquiry".to_owned(),
            ),
            ResolveError::NotInstalled { nearest, .. } if nearest.is_empty() => {
                (Code::PluginNotInstalled, "install the plugin, or name one that is installed".to_owned())
            }
            ResolveError::NotInstalled { nearest, .. } => (
                Code::PluginNotInstalled,
                format!("did you mean {}?", list(nearest.iter().map(String::as_str))),
            ),
            ResolveError::NotLoaded { .. } => (
                Code::PluginNotLoaded,
                "the host compiles it the first time; ask again in a minute".to_owned(),
            ),
            ResolveError::Ambiguous { candidates, .. } => {
                (Code::AmbiguousPlugin, format!("say which: {}", list(candidates.iter().map(String::as_str))))
            }
            ResolveError::WrongVersion { installed, .. } => {
                let versions = list_all(installed.iter().map(String::as_str));
                (Code::PluginVersionNotInstalled, format!("installed: {versions}"))
            }
        };
        let parameters = &self.manifest.instruments[index].parameters;
        if parameters.values().any(|value| value.as_str().is_some_and(|text| text.contains('\n'))) {
            help.push_str("; until then nobody checks its script");
        }
        self.complain(at, &format!("instruments[{index}].type"), code, error.to_string(), Some(help));
    }

    fn memory(&mut self, at: Option<At<'a>>, index: usize, plugin: &PluginInfo) {
        let Some(limit) = self.manifest.limits.memory.filter(|limit| *limit < plugin.minimum_memory) else {
            return;
        };
        let message = format!(
            "the plugin {} needs {} bytes of memory, limits.memory allows {limit}",
            quote(&plugin.name),
            plugin.minimum_memory
        );
        let Some(limit_at) = self.field(&[Manifest::LIMITS, Limits::MEMORY]) else { return };
        let path = self.path("limits.memory");
        let source = self.parsed.source();
        let mut found = Diagnostic::new(source, Code::NotEnoughMemory, limit_at.span(), path, message)
            .help(format!("allow at least {}", say_size(plugin.minimum_memory)));
        if let Some(at) = at {
            found = found.related(source, at.span(), format!("instruments[{index}] is of this plugin"));
        }
        self.diagnostics.push(found);
    }

    /// Warns once about each capability that a plugin requests but is not granted. The plugin runs without
    /// it, but not as its author intended.
    fn capabilities(
        &mut self,
        at: Option<At<'a>>,
        index: usize,
        plugin: &PluginInfo,
        warned: &mut BTreeSet<String>,
    ) {
        let instrument = &self.manifest.instruments[index];
        let asked = self.manifest.capabilities.and(&instrument.capabilities);
        for wanted in &plugin.capabilities {
            for (what, line) in missing(wanted, &asked, &instrument.parameters) {
                let address = named_address(&plugin.parameters_schema, &instrument.parameters);
                let lacks_port =
                    |address: &&str| line.contains(ANY_ADDRESS) && !address.contains([':', '$', '{']);
                if let Some(address) = address.filter(lacks_port) {
                    let message = format!(
                        "the address {} of {} has no port, so it is not granted",
                        quote(address),
                        quote(&instrument.id)
                    );
                    let help = format!("write `{address}:PORT`");
                    self.complain(
                        at,
                        &format!("instruments[{index}].type"),
                        Code::CapabilityNotAsked,
                        message,
                        Some(help),
                    );
                    continue;
                }
                let message = format!(
                    "the plugin {} would like {what}, which the manifest does not ask for",
                    quote(&plugin.name)
                );
                if !warned.insert(message.clone()) {
                    continue;
                }
                let path = format!("instruments[{index}].type");
                let help = format!("add `{line}`, if the plugin shall have it");
                self.complain(at, &path, Code::CapabilityNotAsked, message, Some(help));
            }
        }
    }

    /// Warn of quantities that axioms or belief use but no instrument measures.
    pub(super) fn check_quantities(&mut self, resolved: &Resolved) {
        // If an instrument is unresolved, we cannot know what it would have measured.
        if resolved.is_empty() || resolved.iter().any(Option::is_none) {
            return;
        }
        let measured: BTreeSet<&str> = resolved
            .iter()
            .flatten()
            .flat_map(|plugin| &plugin.quantities)
            .map(|quantity| quantity.name.as_str())
            .collect();
        if measured.contains(ANY_QUANTITY) {
            return; // The parameters of an instrument decide what it measures.
        }
        for (index, axiom) in self.items(&[Manifest::FALSIFICATION, Falsification::AXIOMS]).enumerate() {
            if let Some(at) = axiom.get(Axiom::QUANTITY) {
                self.quantity(at, &format!("falsification.axioms[{index}].quantity"), &measured);
            }
        }
        if let Some(at) = self.field(&[Manifest::BELIEF, WrittenBelief::OBSERVE, Observe::QUANTITY]) {
            self.quantity(at, "belief.observe.quantity", &measured);
        }
    }

    /// Warns of counters that their instrument does not measure.
    pub(super) fn check_counters(&mut self, resolved: &Resolved) {
        let manifest = self.manifest;
        let written = self.items(&[Manifest::INSTRUMENTS]);
        for (index, ((instrument, plugin), at)) in
            manifest.instruments.iter().zip(resolved).zip(written).enumerate()
        {
            let Some(plugin) = plugin.as_ref().filter(|_| !instrument.counters.is_empty()) else { continue };
            let known =
                Vec::from_iter(self.known_quantities(instrument, plugin).into_iter().map(str::to_owned));
            if known.is_empty() {
                continue;
            }
            let known = BTreeSet::from_iter(known.iter().map(String::as_str));
            for (position, counter) in at.items_of(Instrument::COUNTERS).enumerate() {
                self.quantity(counter, &format!("instruments[{index}].counters[{position}]"), &known);
            }
        }
    }

    /// Warns about each instrument that reads the same data as another instrument. This happens, for example,
    /// if the author copied a line and did not change its column.
    pub(super) fn duplicates(&mut self, plan: &Plan) {
        let declared = self.field(&[Manifest::INSTRUMENTS]);
        for (copy, first) in plan.duplicates() {
            let index = self.manifest.instruments.iter().position(|instrument| instrument.id == copy);
            let Some(index) = index else { continue };
            let at = declared.and_then(|list| list.item(index));
            let message = format!(
                "{} reads the same data as {}, so they count as one witness",
                quote(copy),
                quote(first)
            );
            let help = "give each its own column or selection, or remove one".to_owned();
            self.complain(
                at,
                &format!("instruments[{index}]"),
                Code::DuplicateInstrument,
                message,
                Some(help),
            );
        }
    }

    fn quantity(&mut self, at: At<'a>, path: &str, measured: &BTreeSet<&str>) {
        let Some(name) = at.text().filter(|name| !measured.contains(name)) else { return };
        let message = format!("no declared instrument measures {}", quote(name));
        if self.diagnostics.are_many() {
            return self.complain(Some(at), path, Code::UnmeasuredQuantity, message, None);
        }
        let help = match nearest(name, measured.iter().copied()) {
            Some(near) => format!("did you mean {}?", quote(near)),
            None => format!("measured: {}", list_all(measured.iter().copied())),
        };
        self.complain(Some(at), path, Code::UnmeasuredQuantity, message, Some(help));
    }
}

/// Returns each capability that a plugin requests but is not granted, with the manifest line that would grant
/// it.
fn missing(
    wanted: &WantedCapability,
    asked: &Capabilities,
    parameters: &Parameters,
) -> Vec<(String, String)> {
    let below = |path: &str, grant: &str| {
        let rest = path.strip_prefix(grant.trim_end_matches('/'));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    let network = |field: &str, protocol: &str, wanted: &str, asked: &[String], named: Vec<String>| {
        let wanted = match wanted {
            "*" if named.is_empty() && !asked.is_empty() => Vec::new(),
            "*" if named.is_empty() => {
                let line = format!("capabilities: {{ {field}: [\"{ANY_ADDRESS}\"] }}");
                return vec![(format!("{protocol} to hosts of its choice"), line)];
            }
            "*" => named,
            wanted => vec![wanted.to_owned()],
        };
        let refused = |wanted: &String| !asked.iter().any(|asked| asked.eq_ignore_ascii_case(wanted));
        let say = |wanted: String| {
            let line = format!("capabilities: {{ {field}: [\"{wanted}\"] }}");
            (format!("{protocol} to {}", quote(&wanted)), line)
        };
        wanted.into_iter().filter(refused).map(say).collect()
    };
    let file = |path: &str, more: &str| format!("capabilities: {{ files: [{{ path: {path}{more} }}] }}");
    match wanted {
        WantedCapability::Http(wanted) => network("http", "HTTP", wanted, &asked.http, servers(parameters)),
        WantedCapability::Tcp(wanted) => {
            // An address refers to a granted serial port if its host part is the serial port's name. The port
            // number is ignored.
            let is_serial = |address: &String| {
                address.rsplit_once(':').is_some_and(|(host, _)| asked.serial.iter().any(|name| name == host))
            };
            if is_serial(wanted) {
                return Vec::new();
            }
            let mut named = devices(parameters);
            named.retain(|address| !is_serial(address));
            // The built-in plugins take the name of a serial port as their `address`.
            let port = parameters.get("address").and_then(Value::as_str).filter(|text| is_port_name(text));
            match port {
                Some(port)
                    if wanted == "*"
                        && asked.tcp.is_empty()
                        && !asked.serial.iter().any(|name| name == port) =>
                {
                    let line = format!("capabilities: {{ serial: [{port}] }}");
                    vec![(format!("the serial port {}", quote(port)), line)]
                }
                _ => network("tcp", "TCP", wanted, &[&asked.tcp[..], &asked.serial].concat(), named),
            }
        }
        WantedCapability::ReadFiles(path) if !asked.files.iter().any(|grant| below(path, &grant.path)) => {
            vec![(format!("to read {}", quote(path)), file(path, ""))]
        }
        WantedCapability::WriteFiles(path)
            if !asked.files.iter().any(|grant| !grant.read_only && below(path, &grant.path)) =>
        {
            vec![(format!("to write {}", quote(path)), file(path, ", read_only: false"))]
        }
        _ => Vec::new(),
    }
}

/// Returns the parameter values of the form `host:port`. If a plugin's parameters determine where it
/// connects, these values are taken as its addresses.
fn devices(parameters: &Parameters) -> Vec<String> {
    let texts = parameters.values().filter_map(Value::as_str);
    texts.filter(|text| TextRule::Authority.check(text).is_ok()).map(str::to_owned).collect()
}

/// Returns the `host:port` of each parameter that is an HTTP or HTTPS URL.
fn servers(parameters: &Parameters) -> Vec<String> {
    parameters.values().filter_map(Value::as_str).filter_map(grants::server_of_url).collect()
}

/// Formats a size in the manifest's notation. Sizes from 1 MiB on are rounded up to whole MiB.
fn say_size(bytes: u64) -> String {
    const MEBIBYTE: u64 = 1 << 20;
    if bytes < MEBIBYTE { format!("{bytes}") } else { format!("{}MiB", bytes.div_ceil(MEBIBYTE)) }
}
