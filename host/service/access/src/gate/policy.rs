//! Compares a plan with a tenant's policy, and lists all violations at once. This module does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

use inquisitor_folder::confine::AllowedBy;
use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument};
use inquisitor_manifest::spec::{
    Destination, FileGrant, Limits, NetworkProtocol, Parameters, Receiver, Route, Substrate,
};
use inquisitor_manifest::{secret, show_duration as duration, show_size as size};
use inquisitor_net::networks::is_reserved;
use inquisitor_net::policy::{allows_address, authority_matches, is_for_many_hosts, secret_entry};
use inquisitor_policy::{Policy, SECRET_PREFIX};
use inquisitor_values::TimeSpan;
use serde_json::Value;

use crate::obstacle::Obstacle;

/// Returns all of the plan's violations of the policy. The files of substrates and destinations are not
/// checked here. The engine checks them, because that requires access to the file system.
pub fn violations(plan: &Plan, policy: &Policy) -> Vec<Obstacle> {
    let mut found = Found::default();
    kind(plan, policy, &mut found);
    for instrument in plan.instruments.values() {
        plugin(instrument, policy, &mut found);
    }
    let asked = plan.asked();
    let allowed = &policy.capabilities;
    found.0.extend(Address::all(plan).iter().flat_map(|address| address.violations(policy)));
    for name in asked.serial.iter().filter(|name| !allowed.serial.contains(name)) {
        let asked = format!("the serial port `{name}`");
        found.add("capabilities.serial", &asked, &listed(&allowed.serial), by("--allow-serial", name));
    }
    device_writes(plan, &policy.device_writes, &mut found);
    for grant in &asked.files {
        folder(grant, &policy.capabilities.files, &mut found);
    }
    for (name, to) in secrets_of_the_host(plan) {
        secret_of_the_host(&name, to.as_deref(), policy, &mut found);
    }
    for (instrument, name) in secrets_of_plugins(plan) {
        let names = names_of(instrument);
        let given: BTreeSet<&String> =
            names.iter().filter_map(|name| policy.plugin_secrets.get(name)).flatten().collect();
        if !given.contains(&name) {
            let asked =
                format!("the secret `{name}` for the plugin `{}`, which could tell it", instrument.plugin);
            let allowed = format!(
                "{}; the host can add it to requests instead, as `headers` of `capabilities.http`",
                listed(given)
            );
            let given = format!("{}={name}", instrument.plugin);
            found.add("plugin_secrets", &asked, &allowed, by("--plugin-secrets", given));
        }
    }
    limits(&plan.limits, &policy.limits, &mut found);
    if let Some(most) = policy.rates.steps
        && plan.steps.len() > most as usize
    {
        let asked = format!("an inquiry of {} steps", plan.steps.len());
        found.add(
            "rates.steps",
            &asked,
            &format!("at most {most}"),
            by("--steps", plan.steps.len().to_string()),
        );
    }
    found.0
}

/// Returns an obstacle for each thing that the plan asks for and that the host's configuration forbids to all
/// tenants. Files are not checked here. `allows_secret` and `allows_host` consult the host's configuration.
pub fn beyond_the_host(
    plan: &Plan,
    allows_secret: impl Fn(&str) -> bool,
    allows_host: impl Fn(&str) -> bool,
) -> Vec<Obstacle> {
    let mut found = Found::default();
    for name in all_secrets(plan).filter(|name| !allows_secret(name)) {
        let message = format!("this host lets no manifest refer to the secret `{name}`");
        found.push("secrets", message, AllowedBy::Operator("--allow-secret", name));
    }
    let asked = plan.asked();
    for protocol in NetworkProtocol::ALL {
        let hosts =
            asked.addresses(protocol).iter().filter_map(|authority| Some(authority.rsplit_once(':')?.0));
        for host in hosts.filter(|host| !allows_host(host)) {
            let message = format!("this host lets no instrument reach the network of `{host}`");
            let address = host.trim_matches(['[', ']']).to_owned();
            found.push(protocol.field(), message, AllowedBy::Operator("--allow-network", address));
        }
    }
    for port in &asked.serial_devices {
        let name = &port.name;
        let message = format!(
            "only `inquisitor run` lets a manifest name a device; write `serial: [{name}]`, and have the operator start the host \
             with `--serial-port {port}`"
        );
        found.push("capabilities.serial", message, AllowedBy::Nobody);
    }
    found.0
}

/// Returns the remedy for a violation that an administrator can allow by passing this option and value to
/// `inquisitor tenant set`.
fn by(option: &'static str, value: impl Into<String>) -> AllowedBy {
    AllowedBy::Administrator(option, value.into())
}

#[derive(Default)]
struct Found(Vec<Obstacle>);

impl Found {
    fn add(&mut self, rule: &str, asked: &str, allowed: &str, allowed_by: AllowedBy) {
        self.push(rule, format!("asks for {asked}; allowed is {allowed}"), allowed_by);
    }

    fn push(&mut self, rule: &str, message: String, allowed_by: AllowedBy) {
        let obstacle = Obstacle { rule: rule.to_owned(), message, allowed_by };
        if !self.0.contains(&obstacle) {
            self.0.push(obstacle);
        }
    }
}

/// A message lists at most this many names.
const TOLD: usize = 10;

fn listed<'a>(allowed: impl IntoIterator<Item = &'a String>) -> String {
    let all: Vec<&String> = allowed.into_iter().collect();
    let told: Vec<String> = all.iter().take(TOLD).map(|name| format!("`{name}`")).collect();
    match all.len().saturating_sub(told.len()) {
        0 if told.is_empty() => "nothing".to_owned(),
        0 => told.join(", "),
        more => format!("{} and {more} more", told.join(", ")),
    }
}

fn device_writes(plan: &Plan, allowed: &[String], found: &mut Found) {
    for device in BTreeSet::from_iter(plan.steps.iter().flat_map(|step| plan.devices_written_by(step))) {
        let is_address = device.contains(':');
        if !allowed.iter().any(|entry| *entry == device || (is_address && authority_matches(entry, &device)))
        {
            let asked = format!("writing to the device `{device}`");
            found.add("device_writes", &asked, &listed(allowed), by("--device-writes", device));
        }
    }
}

fn kind(plan: &Plan, policy: &Policy, found: &mut Found) {
    let Some(kinds) = &policy.kinds else { return };
    match &plan.kind {
        Some(kind) if kinds.contains(kind) => {}
        Some(kind) => found.add("kinds", &format!("the type `{kind}`"), &listed(kinds), by("--kinds", kind)),
        None => found.add("kinds", "no type", &listed(kinds), AllowedBy::Nobody),
    }
}

fn plugin(instrument: &PlannedInstrument, policy: &Policy, found: &mut Found) {
    let Some(plugins) = &policy.plugins else { return };
    let PlannedInstrument { plugin, version, .. } = instrument;
    if !names_of(instrument).iter().any(|name| plugins.contains(name)) {
        let named = format!("{plugin}@{version}");
        found.add("plugins", &format!("the plugin `{named}`"), &listed(plugins), by("--plugins", named));
    }
}

/// Checks that the policy lets the host use the secret `name` and send it to the address `to`.
///
/// The recipient of a secret can read it, so a secret may go only to the addresses that its entry in the
/// policy's `secrets` names. If the entry names no address, the secret may go to the hosts that the policy's
/// capabilities name explicitly. An entry for many hosts does not count, because it could include the submitter's
/// own server.
fn secret_of_the_host(name: &str, to: Option<&str>, policy: &Policy, found: &mut Found) {
    let is_unnamed = to.is_some_and(|to| {
        let allowed = policy.capabilities.all_addresses();
        let matching: Vec<&String> = allowed.filter(|pattern| authority_matches(pattern, to)).collect();
        !matching.is_empty() && matching.iter().all(|pattern| is_for_many_hosts(pattern))
    });
    let allows = |entry: &String| match secret_entry(entry) {
        (other, _) if other != name => false,
        (_, Some(pattern)) => to.is_some_and(|to| authority_matches(pattern, to)),
        (_, None) => !is_unnamed,
    };
    if policy.secrets.iter().any(allows) {
        return;
    }
    let (asked, entry) = match to {
        Some(to) => (format!("the secret `{name}` to be sent to `{to}`"), format!("{name}@{to}")),
        None => (format!("the secret `{name}`"), name.to_owned()),
    };
    let note =
        if is_unnamed { "; `*` or a network among the capabilities lets no secret go anywhere" } else { "" };
    found.add("secrets", &asked, &format!("{}{note}", listed(&policy.secrets)), by("--secrets", entry));
}

/// Returns the three names by which a policy can refer to a plugin.
fn names_of(instrument: &PlannedInstrument) -> [String; 3] {
    let PlannedInstrument { plugin, version, digest, .. } = instrument;
    [plugin.clone(), format!("{plugin}@{version}"), format!("sha256:{digest}")]
}

/// Returns obstacles for plugins that the tenant uploaded under the name of a plugin that all tenants share.
/// A name in the policy refers to the shared plugin, so the policy must allow the tenant's own plugin by its
/// digest. `is_borrowed` returns whether an instrument uses such a plugin.
pub fn borrowed_names(
    plan: &Plan,
    policy: &Policy,
    is_borrowed: impl Fn(&PlannedInstrument) -> bool,
) -> Vec<Obstacle> {
    let mut found = Found::default();
    let secrets = secrets_of_plugins(plan);
    for instrument in plan.instruments.values().filter(|instrument| is_borrowed(instrument)) {
        let [name, version, digest] = names_of(instrument);
        let asked = format!(
            "the plugin `{version}` that the tenant uploaded under a name which everybody has a plugin by"
        );
        let allowed = format!("the one that everybody has, or `{digest}` where the policy names it");
        let by_name_alone =
            |allows: &dyn Fn(&String) -> bool| (allows(&name) || allows(&version)) && !allows(&digest);
        if by_name_alone(&|named| policy.plugins.as_ref().is_some_and(|plugins| plugins.contains(named))) {
            found.add("plugins", &asked, &allowed, by("--plugins", &digest));
        }
        for (_, secret) in secrets.iter().filter(|(of, _)| std::ptr::eq(*of, instrument)) {
            if by_name_alone(&|named| {
                policy.plugin_secrets.get(named).is_some_and(|given| given.contains(secret))
            }) {
                let asked = format!("the secret `{secret}` for {asked}");
                found.add(
                    "plugin_secrets",
                    &asked,
                    &allowed,
                    by("--plugin-secrets", format!("{digest}={secret}")),
                );
            }
        }
    }
    found.0
}

/// A server that the host or an instrument connects to.
#[derive(Clone, PartialEq, Eq)]
pub struct Address {
    /// `host:port`.
    pub authority: String,
    /// The capability that connecting needs.
    pub protocol: NetworkProtocol,
}

impl Address {
    /// Returns the servers that a receiver sends to.
    pub fn of_receiver(receiver: &Receiver) -> Vec<Self> {
        receiver
            .servers()
            .map(|(authority, is_of_http)| Self {
                authority,
                protocol: NetworkProtocol::of_server(is_of_http),
            })
            .collect()
    }

    /// Returns the servers that a plan wants to connect to, without duplicates.
    pub fn all(plan: &Plan) -> Vec<Self> {
        let asked = plan.asked();
        let mut seen = BTreeSet::new();
        let mut all = Vec::new();
        for protocol in NetworkProtocol::ALL {
            for authority in asked.addresses(protocol) {
                if seen.insert((protocol, authority)) {
                    all.push(Self { authority: authority.clone(), protocol });
                }
            }
        }
        all
    }

    /// Returns the policy rules that connecting to this address would violate. The list is empty if the
    /// address is allowed.
    pub fn violations(&self, policy: &Policy) -> Vec<Obstacle> {
        let authority = &self.authority;
        let mut found = Found::default();
        let allowed = policy.capabilities.addresses(self.protocol);
        let option = match self.protocol {
            NetworkProtocol::Http => "--allow-http",
            NetworkProtocol::Tcp => "--allow-tcp",
            NetworkProtocol::Udp => "--allow-udp",
        };
        if !allows_address(policy, authority, self.protocol) {
            let of_host = authority.rsplit_once(':').is_some_and(|(host, _)| is_reserved(host));
            let note =
                if of_host { "; `*` and networks do not stand for the host's own addresses" } else { "" };
            found.add(
                self.protocol.field(),
                &format!("`{authority}`"),
                &format!("{}{note}", listed(allowed)),
                by(option, authority),
            );
        }
        found.0
    }
}

/// Returns the names of the saved secrets that the plan uses. They are recognized by their prefix,
/// `SECRET_PREFIX`.
pub fn saved_secrets_of(plan: &Plan) -> BTreeSet<String> {
    all_secrets(plan).filter(|name| name.starts_with(SECRET_PREFIX)).collect()
}

/// Returns the servers that a secret could reach through the instruments that get it: those that the instruments may
/// connect to, and those of their sources.
pub fn servers_of_secret(plan: &Plan, secret: &str) -> BTreeSet<String> {
    uses_of_secrets(plan).remove(secret).unwrap_or_default().through_plugins
}

/// Who gets a secret.
#[derive(Default)]
pub struct SecretUse {
    /// The servers to which the host sends it.
    pub servers: BTreeSet<String>,
    /// The names of the plugins that are given it.
    pub plugins: BTreeSet<String>,
    /// The servers that it could reach through those plugins.
    pub through_plugins: BTreeSet<String>,
}

/// Returns who gets each secret of a plan, by the secret's name.
pub fn uses_of_secrets(plan: &Plan) -> BTreeMap<String, SecretUse> {
    let mut uses: BTreeMap<String, SecretUse> = BTreeMap::new();
    for (name, to) in secrets_of_the_host(plan) {
        uses.entry(name).or_default().servers.extend(to);
    }
    for (instrument, name) in secrets_of_plugins(plan) {
        let used = uses.entry(name).or_default();
        used.plugins.insert(instrument.plugin.clone());
        used.through_plugins.extend(instrument.capabilities.all_addresses().cloned());
        used.through_plugins.extend(plan.capabilities.all_addresses().cloned());
        used.through_plugins.extend(plan.source_of(instrument).and_then(Substrate::authority));
    }
    uses
}

fn all_secrets(plan: &Plan) -> impl Iterator<Item = String> {
    let given = secrets_of_plugins(plan).into_iter().map(|(_, name)| name);
    secrets_of_the_host(plan).into_iter().map(|(name, _)| name).chain(given)
}

fn folder(grant: &FileGrant, allowed: &[FileGrant], found: &mut Found) {
    let covers = |rule: &FileGrant| is_below(&rule.path, &grant.path) && (grant.read_only || !rule.read_only);
    if allowed.iter().any(covers) {
        return;
    }
    let words =
        |grant: &FileGrant| format!("{}{}", grant.path, if grant.read_only { "" } else { " to write" });
    let told: Vec<String> = allowed.iter().map(words).collect();
    let allowed_by = match Path::new(&grant.path).has_root() && !leads_upwards(&grant.path) {
        true if grant.read_only => by("--allow-read", &grant.path),
        true => by("--allow-write", &grant.path),
        false => AllowedBy::Nobody,
    };
    found.add("capabilities.files", &format!("`{}`", words(grant)), &listed(&told), allowed_by);
}

/// Whether `path` is `folder` or lies in it. Only names are compared, and a path with `..` never matches.
fn is_below(folder: &str, path: &str) -> bool {
    !leads_upwards(path) && Path::new(path).starts_with(folder)
}

fn leads_upwards(path: &str) -> bool {
    Path::new(path).components().any(|component| component == Component::ParentDir)
}

/// Names of the secrets that a plan gives to plugins, each with its instrument.
fn secrets_of_plugins(plan: &Plan) -> Vec<(&PlannedInstrument, String)> {
    let of_sessions = plan.instruments.values().map(|instrument| (instrument, &instrument.parameters));
    let of_steps = plan.steps.iter().filter_map(|step| match &step.action {
        Action::Observe { instrument, parameters, .. } => {
            Some((plan.instruments.get(instrument)?, parameters))
        }
        _ => None,
    });
    let names = |(instrument, parameters)| {
        secret::names_in(parameters).into_iter().map(move |name| (instrument, name))
    };
    // A data source's parameters may appear in its rows, so secrets in those parameters count as given to
    // each instrument that reads the source.
    let of_source = |source: &Substrate| match source {
        // A submitter can craft a query, a topic or a pointer so that the secrets in it appear in the rows or
        // in an error message.
        Substrate::Api { parameters, .. }
        | Substrate::Database { parameters, .. }
        | Substrate::Stream { parameters, .. } => {
            let mut parameters = parameters.clone();
            parameters.retain(|name, _| !HOST_ONLY.contains(&name.as_str()));
            secret::names_in(&parameters)
        }
        other => secret::names_in(other.parameters()),
    };
    let of_substrate = plan.substrate.as_ref().map(of_source).unwrap_or_default();
    let given = plan.instruments.values().flat_map(|instrument| {
        let names = instrument.source.as_ref().map_or_else(|| of_substrate.clone(), of_source);
        names.into_iter().map(move |name| (instrument, name))
    });
    of_sessions.chain(of_steps).flat_map(names).chain(given).collect()
}

/// Parameters with which the host logs in at an API, a database or a broker. No instrument sees them.
const HOST_ONLY: [&str; 3] = ["headers", "password", "identity"];

/// Returns the secrets of a plan that only the host uses and no plugin sees. Each secret comes with the
/// `host:port` that it is used for, if there is one.
fn secrets_of_the_host(plan: &Plan) -> BTreeSet<(String, Option<String>)> {
    let mut all = BTreeSet::new();
    let mut add = |names: BTreeSet<String>, to: Option<String>| {
        all.extend(names.into_iter().map(|name| (name, to.clone())));
    };
    let asked = plan.asked();
    for added in &asked.headers {
        add(added.texts().flat_map(|value| names_in_text(value)).collect(), Some(added.to.clone()));
    }
    for trust in asked.trust.iter().chain(&asked.tls) {
        add(names_in_text(trust.identity.as_deref().unwrap_or_default()), Some(trust.to.clone()));
    }
    for source in plan.sources() {
        let names = match source {
            Substrate::Api { url, parameters } => &names_in_text(url) | &secret::names_in(parameters),
            Substrate::Database { url, parameters } | Substrate::Stream { url, parameters } => HOST_ONLY
                .iter()
                .filter_map(|name| parameters.get(*name)?.as_str())
                .chain([url.as_str()])
                .flat_map(names_in_text)
                .collect(),
            other => {
                let of_host = other.files().into_iter().filter(|file| file.sent.is_none());
                of_host.flat_map(|file| names_in_text(&file.path)).collect()
            }
        };
        add(names, source.authority());
    }
    for notice in &plan.notify {
        add(names_in_text(&notice.url), notice.authority());
        add(names_in_text(notice.secret.as_deref().unwrap_or_default()), notice.authority());
    }
    for receiver in plan.receivers().iter().filter_map(Route::inline) {
        let mut receiver = receiver.clone();
        // A client secret goes to the server that issues tokens, and not to the mail server.
        if let Some(issuer) = receiver.token_authority() {
            add(names_in_text(&receiver.secret.take().unwrap_or_default()), Some(issuer));
        }
        add(receiver.secret_texts().flat_map(|text| names_in_text(text)).collect(), receiver.authority());
    }
    for artifact in &plan.reporting.artifacts {
        add(secret::names_in(&artifact.parameters), None);
    }
    for destination in &plan.reporting.destinations {
        let (Destination::File { path, parameters } | Destination::S3 { path, parameters }) = destination;
        add(&names_in_text(path) | &secret::names_in(parameters), destination.authority());
    }
    all
}

fn names_in_text(text: &str) -> BTreeSet<String> {
    secret::names_in(&Parameters::from_iter([(String::new(), Value::from(text))]))
}

/// Checks that no limit in the manifest exceeds the policy's limit. If the manifest sets no limit, the
/// policy's limit applies.
fn limits(asked: &Limits, allowed: &Limits, found: &mut Found) {
    let wall = |nanoseconds| duration(TimeSpan::from_nanos(nanoseconds));
    let checks: [(&str, _, _, _, &dyn Fn(u64) -> String); 3] = [
        ("limits.memory", "--memory", asked.memory, allowed.memory, &size),
        ("limits.fuel", "--fuel", asked.fuel, allowed.fuel, &|fuel| fuel.to_string()),
        (
            "limits.wall",
            "--wall",
            asked.wall.map(TimeSpan::as_nanos),
            allowed.wall.map(TimeSpan::as_nanos),
            &wall,
        ),
    ];
    for (rule, option, asked, allowed, words) in checks {
        if let (Some(asked), Some(allowed)) = (asked, allowed)
            && asked > allowed
        {
            let asked = words(asked);
            found.add(rule, &asked, &format!("at most {}", words(allowed)), by(option, &asked));
        }
    }
}

#[cfg(test)]
mod tests;
