//! What released builds of the built-in plugins do without declaring it.
//!
//! Stored plans and bundles keep those builds, and must run and compile as they always did. So nothing here ever
//! changes. A new build declares its properties in its schema, like any other plugin.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::{Value, json};

use crate::column_parameters::ColumnParameters;

static COLUMNS: LazyLock<BTreeMap<&str, ColumnParameters>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("released_plugins.json")).expect("the tests read this file")
});

/// Stands in for the keyword `x-inquisitor-columns`. Only `table` adds columns to a source that declares some.
pub(crate) fn column_parameters(plugin: &str, has_types: bool) -> Option<&'static ColumnParameters> {
    if has_types && plugin != "table" { None } else { COLUMNS.get(plugin) }
}

/// Stands in for the keyword `x-inquisitor-only-reads-rows`.
pub(crate) fn only_reads_rows(plugin: &str) -> bool {
    plugin == "table"
}

/// Stands in for a schema with the keyword `x-inquisitor-turns`. Without turns, `modbus` gets other instruments' values.
pub(crate) fn turns(plugin: &str) -> Option<&'static Value> {
    static MODBUS: LazyLock<Value> = LazyLock::new(|| {
        json!({ "properties": {
            "address": { "x-inquisitor-turns": "device" },
            "device": { "x-inquisitor-turns": "unit", "default": 1 },
        } })
    });
    if plugin == "modbus" { Some(&MODBUS) } else { None }
}
