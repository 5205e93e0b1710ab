//! Finds an entry of a list by its id, wherever it stands in the list.

use std::collections::BTreeMap;

use serde_json::Value as Json;

/// Returns the position for each `*` of `pointer` at which all conditions hold.
///
/// # Errors
/// Unless exactly one entry fits.
pub(crate) fn find(
    document: &Json,
    pointer: &str,
    conditions: &BTreeMap<String, String>,
) -> Result<Vec<String>, String> {
    if conditions.is_empty() {
        return Ok(Vec::new());
    }
    let mut found = all_positions(document, pointer);
    found.retain(|positions| {
        conditions.iter().all(|(place, id)| has_id(document.pointer(&filled(place, positions)), id))
    });
    let wanted =
        Vec::from_iter(conditions.iter().map(|(place, id)| format!("`{id}` at `{place}`"))).join(" and ");
    match found.len() {
        1 => Ok(found.remove(0)),
        0 => Err(format!("no entry has {wanted}")),
        count => Err(format!("{count} entries have {wanted}; add a field that tells them apart to `where`")),
    }
}

/// Replaces each `*` of a pointer with its position.
pub(crate) fn filled(pointer: &str, positions: &[String]) -> String {
    positions
        .iter()
        .fold(pointer.to_owned(), |pointer, position| pointer.replacen("/*/", &format!("/{position}/"), 1))
}

fn has_id(value: Option<&Json>, id: &str) -> bool {
    match value {
        Some(Json::String(text)) => text.trim() == id.trim(),
        None | Some(Json::Null) => id.is_empty(),
        Some(other) => id.parse::<Json>().is_ok_and(|id| id == *other),
    }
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
