//! Finds an entry of a list by its id, wherever it stands in the list.

use inquisitor_sdk::{DeviceValue, Held};
use serde_json::Value as Json;

/// Returns the position for each `*` of `pointer` at which the entry has the value's ids.
///
/// # Errors
/// Unless exactly one entry fits.
pub(crate) fn find(document: &Json, pointer: &str, value: &DeviceValue) -> Result<Vec<String>, String> {
    if value.id_addresses().next().is_none() {
        return Ok(Vec::new());
    }
    value
        .select(all_positions(document, pointer), |positions, address| Ok(held(document, address, positions)))
}

/// Returns a field of the entry at these positions. Devices leave out empty fields, so a missing one counts as empty.
pub(crate) fn held(document: &Json, pointer: &str, positions: &[String]) -> Held {
    inquisitor_payload::find(document, &filled(pointer, positions)).cloned().unwrap_or_default()
}

/// Replaces each `*` of a pointer with its position.
pub(crate) fn filled(pointer: &str, positions: &[String]) -> String {
    positions
        .iter()
        .fold(pointer.to_owned(), |pointer, position| pointer.replacen("/*/", &format!("/{position}/"), 1))
}

fn all_positions(document: &Json, pointer: &str) -> Vec<Vec<String>> {
    let Some((list, rest)) = pointer.split_once("/*/") else { return vec![Vec::new()] };
    let entries: Vec<(String, &Json)> = match document.pointer(list) {
        Some(Json::Array(entries)) => (0_usize..).map(|index| index.to_string()).zip(entries).collect(),
        Some(Json::Object(entries)) => entries.keys().cloned().zip(entries.values()).collect(),
        _ => Vec::new(),
    };
    let mut all = Vec::new();
    for (position, entry) in entries {
        for mut positions in all_positions(entry, &format!("/{rest}")) {
            positions.insert(0, position.clone());
            all.push(positions);
        }
    }
    all
}
