//! The values that a submission gives to the inputs of its manifest.

use std::collections::BTreeMap;

use inquisitor_manifest::Parsed;

/// The values for the inputs of a manifest. Each map has the text of a value for each name.
#[derive(Clone)]
pub enum Inputs {
    /// The values that a client gave. An input that has neither a value nor a default is a mistake.
    Given(BTreeMap<String, String>),
    /// No values are known yet, because the manifest is only checked. Its plan cannot be submitted if an input
    /// has no default.
    Unknown,
}

impl Default for Inputs {
    fn default() -> Self {
        Self::Given(BTreeMap::new())
    }
}

impl Inputs {
    /// Returns the values for a check that submits nothing. Such a check needs either all values or none.
    pub fn for_check(given: BTreeMap<String, String>) -> Self {
        if given.is_empty() { Self::Unknown } else { Self::Given(given) }
    }

    pub(super) fn give_to(&self, parsed: Parsed) -> Parsed {
        match self {
            Self::Given(given) => parsed.with_inputs(given.clone()),
            Self::Unknown => parsed.allow_missing_inputs(),
        }
    }
}
