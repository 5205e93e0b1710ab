//! Derives the columns (the parameter `types`) of `push` and `stream` sources from the parameters of the
//! instruments that read them.
//!
//! Such a source must know its columns before the first row arrives. A column that the manifest declares is
//! never changed.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::compiler::MAX_PARAMETERS_MIB;
use crate::catalogue::{Catalogue, PluginReference};
use crate::plan::memory_of;
use crate::spec::{Instrument, Manifest, Parameters, Substrate};

/// The columns that every stream has, even if the manifest does not declare them.
const OF_EVERY_STREAM: [&str; 2] = ["topic", "received"];

/// The maximum number of fuzzy name comparisons between the columns that instruments name and the columns
/// that a source declares. A million comparisons take about a second.
const MAX_COMPARISONS: usize = 1_000_000;

/// The type of a column. If instruments need different types for one column, the variant that is declared
/// later in this enum wins. `Text` has the lowest priority, because a `where` filter can compare values of
/// any type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
enum Type {
    Text,
    Boolean,
    Number,
    Timestamp,
}

/// The error for a manifest whose columns would take too much memory or time to derive.
pub(super) struct TooManyColumns;

/// Returns the manifest after adding to each source the columns that its instruments name. Identical sources
/// get the same columns.
pub(super) fn with_columns<'m>(
    manifest: &'m Manifest,
    catalogue: &dyn Catalogue,
) -> Result<Cow<'m, Manifest>, TooManyColumns> {
    if !manifest.sources().any(Substrate::is_read_once) {
        return Ok(Cow::Borrowed(manifest));
    }
    let mut groups = BTreeMap::new();
    let mut group_of = |source: &Substrate| {
        let next = groups.len();
        source.is_read_once().then(|| *groups.entry(json!(source).to_string()).or_insert(next))
    };
    let shared = manifest.substrate.as_ref().and_then(&mut group_of);
    let mut groups_of_sources: Vec<_> = manifest.substrate.iter().map(|_| shared).collect();
    let mut named: BTreeMap<usize, BTreeMap<&str, Type>> = BTreeMap::new();
    for instrument in &manifest.instruments {
        let own = instrument.source.as_ref().map(&mut group_of);
        groups_of_sources.extend(own);
        let Some((group, source)) = own.unwrap_or(shared).zip(manifest.source_of(instrument)) else {
            continue;
        };
        for (name, needed) in columns_of(instrument, declared(source).is_some(), catalogue) {
            let known = named.entry(group).or_default().entry(name).or_insert(needed);
            *known = needed.max(*known);
        }
    }

    let mut manifest = manifest.clone();
    let own = manifest.instruments.iter_mut().filter_map(|one| one.source.as_mut());
    let (mut added, mut comparisons, mut memory) = (BTreeMap::new(), 0, 0);
    for (source, group) in manifest.substrate.iter_mut().chain(own).zip(groups_of_sources) {
        let Some((group, named)) = group.and_then(|group| named.get_key_value(&group)) else { continue };
        if !added.contains_key(group) {
            added.insert(group, undeclared(source, named, &mut comparisons)?);
        }
        let added = &added[group];
        memory += memory_of(json!(added).to_string().as_bytes());
        if memory >> 20 > MAX_PARAMETERS_MIB {
            return Err(TooManyColumns);
        }
        // If `types` is not a map, skip it here. The source's own check reports that mistake.
        if let Substrate::Push { parameters } | Substrate::Stream { parameters, .. } = source
            && let Value::Object(types) = parameters.entry("types").or_insert_with(|| json!({}))
        {
            types.extend(added.clone());
        }
    }
    Ok(Cow::Owned(manifest))
}

/// The columns that the manifest declares, if there are any.
fn declared(source: &Substrate) -> Option<&Parameters> {
    source.parameters().get("types")?.as_object().filter(|types| !types.is_empty())
}

/// Returns the columns in `named` that the source would lack if it had only the columns that the manifest
/// declares.
fn undeclared(
    source: &Substrate,
    named: &BTreeMap<&str, Type>,
    comparisons: &mut usize,
) -> Result<Parameters, TooManyColumns> {
    let declared = declared(source);
    let mut present: Vec<&str> = declared.into_iter().flat_map(Map::keys).map(String::as_str).collect();
    if matches!(source, Substrate::Stream { .. }) {
        present.extend(OF_EVERY_STREAM);
    }
    let mut added = Parameters::new();
    for (name, needed) in named {
        if declared.is_some_and(|types| types.contains_key(*name)) {
            continue;
        }
        *comparisons += present.len();
        if *comparisons > MAX_COMPARISONS {
            return Err(TooManyColumns);
        }
        if inquisitor_columns::named(&present, name).is_none() {
            added.insert((*name).to_owned(), json!(needed));
        }
    }
    Ok(added)
}

/// Returns the columns that an instrument of a built-in plugin reads.
///
/// If the source declares columns (`has_declared`), this returns only the columns that a `table` instrument
/// names in its parameters. Other plugins then choose their columns among the declared ones. A `table`
/// without the parameter `time` chooses its time column in the same way.
fn columns_of<'m>(
    instrument: &'m Instrument,
    has_declared: bool,
    catalogue: &dyn Catalogue,
) -> Vec<(&'m str, Type)> {
    let Ok(reference) = instrument.kind.parse::<PluginReference>() else { return Vec::new() };
    let plugin = catalogue.resolve(&reference).map_or(reference.name, |plugin| plugin.name.clone());
    let parameter = |key: &str| instrument.parameters.get(key).filter(|value| !value.is_null());
    let text = |key: &str| parameter(key).and_then(Value::as_str);
    let column = |key: &str, default: &'m str, needed: Type| (text(key).unwrap_or(default), needed);
    let probe = |quantity: &'m str| {
        let sensor = parameter("sensor").map(|_| column("sensor_column", "sensor", Type::Text));
        [column("column", quantity, Type::Number)].into_iter().chain(sensor).collect()
    };
    let mut columns: Vec<_> = match plugin.as_str() {
        "table" => {
            let several =
                ["value", "extremes"].into_iter().filter_map(|key| parameter(key)?.as_array()).flatten();
            let numbers = several.filter_map(Value::as_str).chain(text("value")).chain(text("uncertainty"));
            let conditions = parameter("where").and_then(Value::as_object).into_iter().flatten();
            let conditions = conditions.map(|(name, wanted)| {
                (name.as_str(), if wanted.is_boolean() { Type::Boolean } else { Type::Text })
            });
            numbers.map(|name| (name, Type::Number)).chain(conditions).collect()
        }
        _ if has_declared || text("source") == Some("simulated") => return Vec::new(),
        "thermal-probe" => probe("temperature"),
        "humidity-sensor" => probe("humidity"),
        "rfid-reader" => vec![column("tag", "tag", Type::Text), column("rssi", "rssi", Type::Number)],
        "echo" => return vec![column("column", "message", Type::Text)],
        _ => return Vec::new(),
    };
    // Skip names that refer to a secret, because the secret's value is not known yet.
    columns.retain(|(name, _)| !name.contains("${"));
    let time = match parameter("time") {
        None if !has_declared && !columns.is_empty() => Some("time"),
        time => time.and_then(Value::as_str).filter(|name| !name.contains("${")),
    };
    columns.extend(time.map(|name| (name, Type::Timestamp)));
    columns
}
