//! Derives the columns (the parameter `types`) of `push` and `stream` sources from the parameters of the
//! instruments that read them.
//!
//! Such a source must know its columns before the first row arrives. A column that the manifest declares is
//! never changed.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::{Map, Value, json};

use super::compiler::MAX_PARAMETERS_MIB;
use crate::catalogue::{Catalogue, PluginInfo, PluginReference};
use crate::column_parameters::{Column, ColumnParameters, ColumnType};
use crate::edition::Edition;
use crate::plan::memory_of;
use crate::spec::{Instrument, Manifest, Parameters, Substrate};

/// The columns that every stream has, even if the manifest does not declare them.
const OF_EVERY_STREAM: [&str; 2] = ["topic", "received"];

/// The maximum number of fuzzy name comparisons between the columns that instruments name and the columns
/// that a source declares. A million comparisons take about a second.
const MAX_COMPARISONS: usize = 1_000_000;

/// The error for a manifest whose columns would take too much memory or time to derive.
pub(super) struct TooManyColumns;

/// Returns the manifest after adding to each source the columns that its instruments name. Identical sources
/// get the same columns.
pub(super) fn with_columns<'m>(
    manifest: &'m Manifest,
    catalogue: &dyn Catalogue,
    edition: Edition,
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
    let mut named: BTreeMap<usize, BTreeMap<String, ColumnType>> = BTreeMap::new();
    for instrument in &manifest.instruments {
        let own = instrument.source.as_ref().map(&mut group_of);
        groups_of_sources.extend(own);
        let Some((group, source)) = own.unwrap_or(shared).zip(manifest.source_of(instrument)) else {
            continue;
        };
        // The compiler reports a plugin that cannot be resolved.
        let Ok(reference) = instrument.kind.parse::<PluginReference>() else { continue };
        let Ok(plugin) = catalogue.resolve(&reference) else { continue };
        for Column { name, kind } in columns_of(instrument, &plugin, source, edition) {
            let known = named.entry(group).or_default().entry(name.to_owned()).or_insert(kind);
            *known = kind.max(*known);
        }
    }

    let mut manifest = manifest.clone();
    let own = manifest.instruments.iter_mut().filter_map(|one| one.source.as_mut());
    let mut added = BTreeMap::new();
    let mut comparisons = 0;
    let mut memory = 0;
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
    named: &BTreeMap<String, ColumnType>,
    comparisons: &mut usize,
) -> Result<Parameters, TooManyColumns> {
    let declared = declared(source);
    let mut present: Vec<&str> = declared.into_iter().flat_map(Map::keys).map(String::as_str).collect();
    if matches!(source, Substrate::Stream { .. }) {
        present.extend(OF_EVERY_STREAM);
    }
    let mut added = Parameters::new();
    for (name, needed) in named {
        if declared.is_some_and(|types| types.contains_key(name)) {
            continue;
        }
        *comparisons += present.len();
        if *comparisons > MAX_COMPARISONS {
            return Err(TooManyColumns);
        }
        if inquisitor_columns::named(&present, name).is_none() {
            added.insert(name.clone(), json!(needed));
        }
    }
    Ok(added)
}

/// Returns the columns that an instrument reads from a source, as far as its plugin declares them.
fn columns_of<'a>(
    instrument: &'a Instrument,
    plugin: &'a PluginInfo,
    source: &Substrate,
    edition: Edition,
) -> Vec<Column<'a>> {
    let has_types = declared(source).is_some();
    let own = plugin.parameters_schema.column_parameters();
    let Some(parameters) = own.or_else(|| undeclared_columns(&plugin.name, has_types, edition)) else {
        return Vec::new();
    };
    let quantity = plugin.quantities.first().map(|quantity| quantity.name.as_str());
    parameters.columns(&instrument.parameters, quantity, has_types)
}

/// The first builds of the built-in plugins do not declare their columns. Their bundles must compile as they always did, so
/// this table never changes. Only `table` added columns to a source that declares some.
fn undeclared_columns(plugin: &str, has_types: bool, edition: Edition) -> Option<&'static ColumnParameters> {
    static COLUMNS: LazyLock<BTreeMap<&str, ColumnParameters>> = LazyLock::new(|| {
        serde_json::from_str(include_str!("undeclared_columns.json")).expect("the tests read this file")
    });
    if edition == Edition::First && (!has_types || plugin == "table") { COLUMNS.get(plugin) } else { None }
}
