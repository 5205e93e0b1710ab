//! A role is limited to a set of entries. Each is the id of a manifest, or a selector of labels.

/// An entry that begins with this has a selector, as in `labels:region=north`.
pub const BY_LABELS: &str = "labels:";
