//! The earlier versions of instruments and requirements, in a plan that merges the revisions of a manifest.

use std::collections::BTreeMap;

/// The id that the manifest declares for each earlier version, by the name of that version.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EarlierVersions {
    /// The versions of instruments.
    pub instruments: BTreeMap<String, String>,
    /// The versions of requirements.
    pub requirements: BTreeMap<String, String>,
}

impl EarlierVersions {
    /// Returns the declared id of any version of an instrument.
    pub fn instrument<'n>(&'n self, name: &'n str) -> &'n str {
        self.instruments.get(name).map_or(name, String::as_str)
    }

    /// Returns the declared id of any version of a requirement.
    pub fn requirement<'n>(&'n self, name: &'n str) -> &'n str {
        self.requirements.get(name).map_or(name, String::as_str)
    }
}
