//! The fields that later data formats have appended to a submission.

use std::collections::BTreeMap;

use inquisitor_journal::lineage::{Succession, SuccessionKind, Takeover};
use inquisitor_values::default_at_end;
use serde::{Deserialize, Serialize};

/// A submission that uses none of these fields ends before them, and any other ends after the last that it uses.
#[derive(Debug, Clone, PartialEq, Default, Deserialize)]
#[serde(from = "StoredAdditions")]
pub(crate) struct Additions {
    pub(crate) succession: Option<Succession>,
    /// The text of each input's value, by name.
    pub(crate) inputs: BTreeMap<String, String>,
}

impl Additions {
    pub(super) fn is_empty(&self) -> bool {
        self.succession.is_none() && self.inputs.is_empty()
    }
}

/// The fields in the order in which they were appended.
#[derive(Deserialize)]
struct StoredAdditions {
    #[serde(deserialize_with = "default_at_end")]
    earlier: Option<Takeover>,
    /// This field exists since data format 10.
    #[serde(deserialize_with = "default_at_end")]
    inputs: BTreeMap<String, String>,
    /// This field exists since data format 11.
    #[serde(deserialize_with = "default_at_end")]
    kind: SuccessionKind,
}

impl From<StoredAdditions> for Additions {
    fn from(stored: StoredAdditions) -> Self {
        Self { succession: Succession::from_stored(stored.earlier, stored.kind), inputs: stored.inputs }
    }
}

impl Serialize for Additions {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let earlier = self.succession.as_ref().map(Succession::earlier);
        let kind = self.succession.as_ref().map(Succession::kind).unwrap_or_default();
        // postcard writes a tuple as it writes a struct.
        if kind != SuccessionKind::Takeover {
            (earlier, &self.inputs, kind).serialize(serializer)
        } else if self.inputs.is_empty() {
            earlier.serialize(serializer)
        } else {
            (earlier, &self.inputs).serialize(serializer)
        }
    }
}
