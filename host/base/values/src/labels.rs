//! Labels are the user's own words for a watch or an instrument, such as `region: north`. They select and group, and are no
//! identity.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The maximum number of labels of a watch or an instrument.
pub const MAX_LABELS: usize = 16;
/// The label that has the name of a watch's site.
pub const SITE_LABEL: &str = "site";

/// The maximum length of a name or a value, in characters. Kubernetes has the same.
const MAX_LENGTH: usize = 63;

/// The labels that the host or Prometheus puts on a time series. One series cannot have a label twice.
const RESERVED: [&str; 19] = [
    "decision",
    "inquiry",
    "inquiry_id",
    "instance",
    "instrument",
    "job",
    "kind",
    "le",
    "limit",
    "name",
    "quantile",
    "quantity",
    "requirement",
    "state",
    "status",
    "subject",
    "tenant",
    "unit",
    "verdict",
];
/// The label that has a reading which is a text.
pub const TEXT_LABEL: &str = "text";

/// Values by name.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Labels(pub BTreeMap<String, String>);

/// Why a label cannot have this name or this value. The message continues a sentence about the label.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LabelError {
    /// Prometheus or a selector could not use the name.
    #[error("needs a name of up to {MAX_LENGTH} letters, digits and `_` that begins with a letter")]
    InvalidName,
    /// The metrics use the name already.
    #[error("has the name of a label of the metrics; choose another one, such as `device_{0}`")]
    ReservedName(String),
    /// A selector could not name the value.
    #[error(
        "needs a value of 1 to {MAX_LENGTH} characters, without `,`, `=`, `!`, `~`, `\"`, parentheses, or a space at its ends"
    )]
    InvalidValue,
}

impl Labels {
    /// Returns whether there is no label.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the value of a label.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Returns each name and value, in the order of the names.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns these labels, and those of `inherited` that have other names.
    #[must_use]
    pub fn inheriting(&self, inherited: &Self) -> Self {
        let mut all = inherited.clone();
        all.0.extend(self.0.clone());
        all
    }

    /// Checks that Prometheus and selectors can use a label.
    ///
    /// # Errors
    /// If they cannot.
    pub fn check(name: &str, value: &str) -> Result<(), LabelError> {
        if !is_name(name) {
            return Err(LabelError::InvalidName);
        }
        if RESERVED.contains(&name) || name == TEXT_LABEL {
            return Err(LabelError::ReservedName(name.to_owned()));
        }
        if is_value(value) { Ok(()) } else { Err(LabelError::InvalidValue) }
    }
}

/// Writes the labels as `floor=2, region=north`, which is also a selector for them.
impl std::fmt::Display for Labels {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let pairs = Vec::from_iter(self.iter().map(|(name, value)| format!("{name}={value}")));
        formatter.write_str(&pairs.join(", "))
    }
}

pub(crate) fn is_name(name: &str) -> bool {
    name.len() <= MAX_LENGTH
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

pub(crate) fn is_value(value: &str) -> bool {
    (1..=MAX_LENGTH).contains(&value.chars().count())
        && value.trim() == value
        && !value.contains(|letter: char| letter.is_control() || ",=!()\"~".contains(letter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_must_suit_prometheus_and_selectors() {
        assert_eq!(Labels::check("room_2", "Kühlraum 2/B"), Ok(()));
        for name in ["", "2nd", "app.kubernetes.io/name", "cost-centre", "__name__"] {
            assert_eq!(Labels::check(name, "a"), Err(LabelError::InvalidName), "{name}");
        }
        assert_eq!(Labels::check("unit", "a"), Err(LabelError::ReservedName("unit".to_owned())));
        for value in ["", " a", "a,b", "a=b", "(a)", "a\nb", &"a".repeat(64)] {
            assert_eq!(Labels::check("room", value), Err(LabelError::InvalidValue), "{value}");
        }
    }
}
