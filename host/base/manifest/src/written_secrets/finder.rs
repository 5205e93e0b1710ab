//! Visits the fields of a manifest that can hold a secret.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::{WrittenSecret, parts};
use crate::catalogue::{Catalogue, PluginInfo};
use crate::source::Span;
use crate::spec::{
    Alarms, HttpGrant, Instrument, Manifest, Network, Phase, Protocol, Receiver, Reporting, Step,
    WrittenMonitoring, WrittenSubstrate,
};
use crate::tree::At;
use crate::{placeholder, secret};

/// Parameters whose fields have the names of the user's columns. A column named `token` is no secret.
const ABOUT_COLUMNS: [&str; 5] = ["attributes", "columns", "types", "units", "where"];
/// The receivers for which whoever knows the path of the address can send or read the notices.
const WITH_SECRET_PATH: [&str; 3] = ["slack", "teams", "ntfy"];
/// The most alternatives of a schema that are looked at for one value. A plugin's schema is untrusted.
const MAX_SCHEMAS: usize = 64;

/// A text of the manifest that holds secrets.
pub(super) struct Field {
    pub(super) span: Span,
    /// The names of the fields that have this text. An alias gives it a further one.
    pub(super) keys: BTreeSet<String>,
    pub(super) value: String,
    /// In ascending order, without overlaps.
    pub(super) parts: Vec<Part>,
}

/// A secret within a field.
pub(super) struct Part {
    pub(super) range: Range<usize>,
    pub(super) secret: WrittenSecret,
}

/// Returns the fields with secrets, by their positions in the text.
pub(super) fn fields(body: At<'_>, catalogue: Option<&dyn Catalogue>) -> BTreeMap<usize, Field> {
    let mut finder = Finder::default();
    finder.grants(body.get(Manifest::CAPABILITIES));
    finder.connection(body.at(&[Manifest::SUBSTRATE, WrittenSubstrate::SOURCE]));
    let mut plugins = BTreeMap::new();
    for instrument in body.items_of(Manifest::INSTRUMENTS) {
        finder.grants(instrument.get(Instrument::CAPABILITIES));
        finder.connection(instrument.get(Instrument::SOURCE));
        let plugin = plugin_of(instrument, catalogue);
        if let Some(parameters) = instrument.get(Instrument::PARAMETERS) {
            let schemas = plugin.iter().map(|plugin| Schema::root(&plugin.parameters_schema)).collect();
            finder.parameters(parameters, "", server_of(parameters), schemas);
        }
        plugins.extend(plugin.map(|plugin| (plugin.digest.clone(), plugin)));
    }
    let phases = body.get(Manifest::PROTOCOL).into_iter().flat_map(|all| all.items_of(Protocol::PHASES));
    for step in phases.flat_map(|phase| phase.items_of(Phase::STEPS)) {
        if let Some(parameters) = step.get(Step::PARAMETERS) {
            // A step may run on every instrument.
            let schemas = plugins.values().map(|plugin| Schema::root(&plugin.step_parameters_schema));
            finder.parameters(parameters, "", server_of(parameters), schemas.collect());
        }
    }
    let routes = body.get(WrittenMonitoring::ALARMS).into_iter().flat_map(|all| all.items_of(Alarms::NOTIFY));
    for receiver in body.items_of(Manifest::NOTIFY).chain(routes) {
        finder.receiver(receiver);
    }
    for destination in
        body.get(Manifest::REPORTING).into_iter().flat_map(|all| all.items_of(Reporting::DESTINATIONS))
    {
        if let Some(parameters) = destination.entry("parameters") {
            finder.parameters(parameters, "", server_of(destination), Vec::new());
        }
    }
    finder.fields
}

fn plugin_of(instrument: At<'_>, catalogue: Option<&dyn Catalogue>) -> Option<Arc<PluginInfo>> {
    catalogue?.resolve(&instrument.get(Instrument::KIND)?.text()?.parse().ok()?).ok()
}

/// Returns the host and the port that an object names, as they are written.
fn server_of(object: At<'_>) -> &str {
    let address = ["to", "url", "address", "path"].into_iter().find_map(|key| object.entry(key)?.text());
    let address = address.unwrap_or_default();
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    rest.split(['/', '?', '#']).next().and_then(|server| server.rsplit('@').next()).unwrap_or_default()
}

#[derive(Default)]
struct Finder {
    fields: BTreeMap<usize, Field>,
}

impl Finder {
    fn grants(&mut self, capabilities: Option<At<'_>>) {
        for grant in capabilities.into_iter().flat_map(|all| all.items_of(Network::HTTP)) {
            for field in
                [HttpGrant::HEADERS, HttpGrant::PASSWORD].into_iter().filter_map(|key| grant.get(key))
            {
                self.parameters(field, field.key_text(), server_of(grant), Vec::new());
            }
        }
    }

    /// Searches a source, if it is read from a server. Files, generators and pushed rows have no login.
    fn connection(&mut self, source: Option<At<'_>>) {
        if let Some(source) = source.filter(|source| source.entry("url").is_some()) {
            self.parameters(source, "", server_of(source), Vec::new());
        }
    }

    /// Searches an entry of `notify` or of `alarms.notify`.
    fn receiver(&mut self, receiver: At<'_>) {
        let server = server_of(receiver);
        if let Some(field) = receiver.get(Receiver::URL)
            && let Some(url) = field.text()
        {
            let kind = receiver.get(Receiver::KIND).and_then(At::text).unwrap_or_default();
            let login = parts::password_in_url(url);
            let mut ranges = Vec::from_iter(login.clone());
            match parts::path_of(url).filter(|_| WITH_SECRET_PATH.contains(&kind)) {
                Some(path) if !secret::text_has_secret(&url[path.clone()]) => ranges.push(path),
                _ => ranges.extend(parts::tokens_in_path(url).into_iter().chain(parts::within(url))),
            }
            // The host decodes the login of a receiver's address before it resolves references.
            if let Some(field) = self.add(field, field.key_text(), server, ranges)
                && let Some(part) = field.parts.first_mut().filter(|part| Some(&part.range) == login.as_ref())
            {
                part.secret.text =
                    percent_decode_str(&url[part.range.clone()]).decode_utf8_lossy().into_owned();
            }
        }
        let others = [Receiver::SECRET, Receiver::PASSWORD, Receiver::HEADERS, Receiver::BODY];
        for field in others.into_iter().filter_map(|key| receiver.get(key)) {
            self.parameters(field, field.key_text(), server, Vec::new());
        }
    }

    /// Searches a value in its depth. `key` is the name of its field, or of the list that it is in.
    fn parameters(&mut self, at: At<'_>, key: &str, server: &str, schemas: Vec<Schema<'_>>) {
        let schemas = alternatives(schemas);
        if let Some(text) = at.text() {
            let is_marked = schemas.iter().any(|schema| secret::is_marked(schema.own));
            let is_choice = schemas.iter().any(|schema| schema.own.get("enum").is_some());
            let is_secret = is_marked || (!is_choice && parts::is_secret_field(key, text));
            let ranges =
                if is_secret { Vec::from_iter(parts::whole(key, text)) } else { parts::within(text) };
            self.add(at, key, server, ranges);
        }
        for item in at.items() {
            let schemas = schemas.iter().filter_map(|schema| schema.child(&schema.own["items"]));
            self.parameters(item, key, server, schemas.collect());
        }
        for entry in at.entries().filter(|entry| !ABOUT_COLUMNS.contains(&entry.key_text())) {
            let name = entry.key_text();
            match entry.text() {
                Some(text) if key == "headers" && parts::is_secret_header(name, text) => {
                    self.add(entry, name, server, vec![parts::after_scheme(text)]);
                }
                _ => {
                    let schemas = schemas.iter().filter_map(|schema| schema.property(name));
                    self.parameters(entry, name, server, schemas.collect());
                }
            }
        }
    }

    /// Notes that these ranges of a text are secret, unless they are filled in later. Returns the last field that got one.
    fn add(
        &mut self,
        at: At<'_>,
        key: &str,
        server: &str,
        mut ranges: Vec<Range<usize>>,
    ) -> Option<&mut Field> {
        ranges.sort_by_key(|range| range.start);
        let mut last = None;
        for (origin, range) in ranges.into_iter().flat_map(|range| at.origins(range)) {
            let value = origin.written()?;
            let written = &value[range.clone()];
            let is_filled_in =
                secret::text_has_secret(written) || !placeholder::names_in(&Value::from(written)).is_empty();
            if written.is_empty() || is_filled_in {
                continue;
            }
            let span = origin.whole_span();
            let new = Field { span, keys: BTreeSet::new(), value: value.to_owned(), parts: Vec::new() };
            let field = self.fields.entry(span.start).or_insert(new);
            field.keys.insert(key.to_owned());
            last = Some(span.start);
            if field.parts.iter().any(|part| part.range.start < range.end && range.start < part.range.end) {
                continue;
            }
            let unescaped = secret::resolve_text(written, &mut |_| None);
            let text = unescaped.map_or_else(|_| written.to_owned(), |resolved| resolved.value);
            field.parts.push(Part { range, secret: WrittenSecret { text, server: server.to_owned() } });
            field.parts.sort_by_key(|part| part.range.start);
        }
        self.fields.get_mut(&last?)
    }
}

/// A part of a plugin's JSON Schema.
#[derive(Clone, Copy)]
struct Schema<'a> {
    root: &'a Value,
    own: &'a Value,
}

impl<'a> Schema<'a> {
    fn root(root: &'a Value) -> Self {
        Self { root, own: root }
    }

    fn child(self, own: &'a Value) -> Option<Self> {
        if own.is_object() { Some(Self { own, ..self }) } else { None }
    }

    fn property(self, name: &str) -> Option<Self> {
        self.child(self.own["properties"].get(name).unwrap_or(&self.own["additionalProperties"]))
    }
}

/// Adds the schemas that these refer to, or that they combine.
fn alternatives(mut schemas: Vec<Schema<'_>>) -> Vec<Schema<'_>> {
    let mut next = 0;
    while let Some(&schema) = schemas.get(next).filter(|_| schemas.len() < MAX_SCHEMAS) {
        let referred = schema.own["$ref"].as_str().and_then(|to| schema.root.pointer(to.strip_prefix('#')?));
        let combined = ["allOf", "anyOf", "oneOf"].into_iter().filter_map(|key| schema.own[key].as_array());
        let all = referred.into_iter().chain(combined.flatten()).take(MAX_SCHEMAS);
        schemas.extend(all.filter_map(|own| schema.child(own)));
        next += 1;
    }
    schemas
}
