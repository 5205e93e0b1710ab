//! The body of a manifest, which is the same in the native form and in the Kubernetes form.

use std::collections::BTreeMap;

use inquisitor_values::Labels;
use serde::{Deserialize, Serialize};

use super::MAX_INSTRUMENTS;
use super::access::{Capabilities, Limits};
use super::arbitration::{Arbitration, WrittenArbitration};
use super::axioms::Falsification;
use super::belief::{Belief, WrittenBelief};
use super::execution::{Execution, PreflightCheck, Validation, WrittenExecution};
use super::grants::WrittenCapabilities;
use super::inputs::{Input, MAX_INPUTS};
use super::instruments::Instrument;
use super::labels::labels;
use super::monitoring::{Monitoring, WrittenMonitoring};
use super::protocol::Protocol;
use super::reports::{Analysis, Reporting};
use super::requirements::{Derived, MAX_DERIVED, MAX_REQUIREMENTS, Requirement};
use super::sources::{Notice, Substrate, WrittenSubstrate};
use super::targets::Targets;
use crate::declare::{Declared, TextRule, converted, declared, entries_of, list, list_of};

/// The maximum number of tags in a manifest. The number is limited because every list of inquiries shows the
/// tags.
const MAX_TAGS: usize = 64;
/// The maximum number of addresses that are notified of a verdict.
const MAX_NOTICES: usize = 8;

/// What an inquiry asks for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Manifest {
    /// Version of the schema, `1.0` or `1.0.0`.
    #[field(value = TextRule::Version, default = "1.0.0".to_owned())]
    pub version: String,
    /// An id that is unique among the tenant's manifests. The default is derived from the digest of the text.
    ///
    /// `defaults.rs` fills in the default.
    #[field(value = TextRule::Name, default)]
    pub id: String,
    /// The display name. The default is the id, or else the ids of the instruments.
    ///
    /// `defaults.rs` fills in the default.
    #[field(value = TextRule::Name, default)]
    pub name: String,
    /// The tenant that owns the inquiry. The default is the tenant of the key that submits it.
    #[field(value = TextRule::Name)]
    pub tenant: Option<String>,
    /// The type of inquiry, such as `COMPLIANCE`. A tenant's policy can restrict the types.
    #[field(value = TextRule::Name)]
    pub kind: Option<String>,
    /// The site that reads the instruments. By default, the host reads them itself.
    #[field(value = TextRule::Name)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// The sites that each run this manifest: `all`, a list of names, or a selector such as `region=north`. `{{address}}` stands
    /// for a site's value or label `address`.
    #[field(default)]
    #[serde(skip)]
    pub sites: Targets,
    /// Your own words for the inquiry, such as `region: north`. They select it in lists, and are on its metrics.
    #[field(value = labels(), default)]
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// Author, time, description, tags.
    #[field(default)]
    pub metadata: Metadata,
    /// Values that are given when the inquiry starts, such as a serial number. `{{name}}` in a parameter stands
    /// for the value.
    #[field(value = entries_of(declared(), MAX_INPUTS), default)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inputs: Vec<(String, Input)>,
    /// The steps to run, and their order. By default, each instrument is observed once.
    #[field(default = Protocol::observe_once())]
    pub protocol: Protocol,
    /// Where the data come from, unless an instrument has its own `source`.
    #[field(value = converted(WrittenSubstrate::into_source))]
    pub substrate: Option<Substrate>,
    /// The instruments that take the readings.
    #[field(value = list(1..=MAX_INSTRUMENTS), placeholder)]
    pub instruments: Vec<Instrument>,
    /// Concurrency, retries, time limits.
    #[field(value = converted(WrittenExecution::into_execution), default)]
    pub execution: Execution,
    /// Checks before the first step.
    #[field(name = "validation", value = converted(Validation::into_checks), default)]
    pub preflight: Vec<PreflightCheck>,
    /// Axioms that readings must satisfy.
    #[field(default)]
    pub falsification: Falsification,
    /// How readings are combined.
    #[field(value = converted(WrittenArbitration::into_arbitration), default)]
    pub arbitration: Arbitration,
    /// The limits that the quantities must stay within. The verdict says whether they did.
    #[field(value = list(0..=MAX_REQUIREMENTS), default)]
    pub requirements: Vec<Requirement>,
    /// Quantities that are calculated from others, with their uncertainty.
    #[field(value = list(0..=MAX_DERIVED), default)]
    pub derived: Vec<Derived>,
    /// A model that gives the probability of the system's state over time.
    #[field(value = converted(WrittenBelief::into_belief))]
    pub belief: Option<Belief>,
    /// Statistical tests and charts.
    #[field(default)]
    pub analysis: Analysis,
    /// Artifacts to write.
    #[field(default)]
    pub reporting: Reporting,
    /// The addresses that are notified of the verdict.
    #[field(value = list(0..=MAX_NOTICES), default)]
    pub notify: Vec<Notice>,
    /// Alarms and periods, if the manifest asks for either.
    #[field(flatten = WrittenMonitoring)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<Monitoring>,
    /// Limits of each call of an instrument.
    #[field(default)]
    pub limits: Limits,
    /// Access that the instruments get.
    #[field(value = converted(WrittenCapabilities::into_capabilities), default)]
    pub capabilities: Capabilities,
}

impl Manifest {
    /// Returns the source that an instrument reads. This is its own source, or else the manifest's default
    /// source (`substrate`).
    pub fn source_of<'a>(&'a self, instrument: &'a Instrument) -> Option<&'a Substrate> {
        instrument.source.as_ref().or(self.substrate.as_ref())
    }

    /// Returns all data sources as the manifest declares them: first the substrate, then each instrument's
    /// own source.
    pub fn sources(&self) -> impl Iterator<Item = &Substrate> {
        self.substrate.iter().chain(self.instruments.iter().filter_map(|one| one.source.as_ref()))
    }
}

/// The author and the purpose of the manifest.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, Declared)]
pub struct Metadata {
    /// Author.
    ///
    /// Empty if the manifest names none.
    #[field(value = TextRule::Name, default)]
    pub author: String,
    /// Time of creation, RFC 3339.
    #[field(value = TextRule::Time)]
    pub created: Option<String>,
    /// What the inquiry is for.
    #[field(value = TextRule::Any)]
    pub description: Option<String>,
    /// Tags for search.
    #[field(value = list_of(TextRule::Name, 0..=MAX_TAGS), default)]
    pub tags: Vec<String>,
    /// The labels of a manifest in the Kubernetes form.
    #[field(skip)]
    pub labels: BTreeMap<String, String>,
}
