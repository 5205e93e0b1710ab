//! Stores a plugin's name and version in a custom section, so that a host can read them before it spends a
//! minute on compilation.
//!
//! The label is only a hint. The host uses it only to reject a plugin early, and relies on the plugin's own
//! description for everything else.

use wasmparser::{Parser, Payload};

const SECTION: &str = "inquisitor-label";

/// Appends the label to a component, unless the section's length would not fit in one byte.
pub fn append(component: &mut Vec<u8>, name: &str, version: &str) {
    let text = format!("{SECTION}{name}@{version}");
    if let Ok(length @ ..0x80) = u8::try_from(text.len() + 1) {
        component.extend([0, length, SECTION.len() as u8].into_iter().chain(text.bytes()));
    }
}

/// Returns the name and the version from a label that is the last section of a component.
pub fn read(component: &[u8]) -> Option<(&str, &str)> {
    Parser::new(0).parse_all(component).map_while(Result::ok).find_map(|payload| match payload {
        Payload::CustomSection(section)
            if section.name() == SECTION && section.range().end == component.len() =>
        {
            str::from_utf8(section.data()).ok()?.split_once('@')
        }
        _ => None,
    })
}
