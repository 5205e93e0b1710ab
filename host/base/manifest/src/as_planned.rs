//! Reads a stored manifest again, together with what its plan has taken from the host. `inquisitor verify` checks a bundle's
//! plan in this way, and a rollout changes nothing but a plugin.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_values::Digest;

use crate::catalogue::{PluginReference, Selector};
use crate::certificate::CertificateError;
use crate::parsed::{Parsed, parse_stored};
use crate::pattern::{folder_of, name_of};
use crate::plan::Plan;
use crate::spec::{Manifest, Substrate};

/// Parses a manifest, and gives it what its submission gave it: its edition, the names of its files, the values of its inputs,
/// its layouts and the data of its certificates. All of these come from the plan. Patterns also match the `new_paths`.
pub fn parse_as_planned(name: &str, text: &[u8], plan: &Plan, new_paths: &BTreeSet<String>) -> Parsed {
    let paths = &plan.paths() | new_paths;
    let names_in = |folder: &str| {
        paths.iter().filter(|path| folder_of(path) == folder).map(|path| name_of(path).to_owned()).collect()
    };
    let certificate = |path: &str| {
        let mut calibrations = plan.calibrations_from_files();
        let found = calibrations.find(|(file, calibration)| *file == path && calibration.origin.is_some());
        found.map(|(_, calibration)| calibration.clone()).ok_or(CertificateError::Foreign)
    };
    let inputs = plan.inputs.iter().map(|input| (input.name.clone(), input.text())).collect();
    let layouts = plan.layouts();
    parse_stored(name, text, plan.edition)
        .with_files(names_in)
        .with_certificates(certificate)
        .with_layouts(|name| layouts.get(name).cloned())
        .with_inputs(inputs)
}

impl Manifest {
    /// Returns the version or digest of each instrument whose `type` names one, by the instrument's id.
    pub fn named_versions(&self) -> BTreeMap<&str, Selector> {
        let mut named = BTreeMap::new();
        for instrument in &self.instruments {
            if let Ok(reference) = instrument.kind.parse::<PluginReference>()
                && reference.selector != Selector::Newest
            {
                named.insert(instrument.id.as_str(), reference.selector);
            }
        }
        named
    }
}

impl Plan {
    /// Returns the paths of the files that the plan reads.
    pub fn paths(&self) -> BTreeSet<String> {
        self.sources().flat_map(Substrate::files).map(|file| file.path).collect()
    }

    /// Returns the layouts that the plan has copied from the host, by name.
    pub fn layouts(&self) -> BTreeMap<String, serde_json::Value> {
        let mut layouts = BTreeMap::new();
        for layout in self.sources().filter_map(Substrate::layout) {
            if let Some(name) = layout["name"].as_str() {
                layouts.entry(name.to_owned()).or_insert_with(|| layout.clone());
            }
        }
        layouts
    }

    /// Returns the components of the instruments for which `manifest` names no version.
    pub fn unnamed_components(&self, manifest: &Manifest) -> BTreeSet<Digest> {
        let named = manifest.named_versions();
        let unnamed = self.instruments.iter().filter(|(id, _)| !named.contains_key(id.as_str()));
        unnamed.map(|(_, instrument)| instrument.digest.clone()).collect()
    }
}
