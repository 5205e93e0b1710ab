//! The field `labels` of a manifest and of an instrument.

use inquisitor_values::labels::{Labels, MAX_LABELS};

use crate::declare::{ValueKind, map_of, scalar_as_text};

/// `rules/labels.rs` checks the names and the values.
pub(super) fn labels() -> impl ValueKind<Value = Labels> {
    map_of(scalar_as_text(), MAX_LABELS).map(Labels)
}
