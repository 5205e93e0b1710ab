//! Finds instruments that read several values under the name of one quantity.
//!
//! One quantity of one instrument is one series. If two freezers share a series, each good reading of one ends the other's
//! excursion and silence.

use std::collections::BTreeSet;

use serde_json::Value;

use super::compiler::Compiler;
use crate::catalogue::PluginInfo;
use crate::diagnostic::{Code, quote};
use crate::spec::{Instrument, Manifest, Parameters};

/// The keyword in a plugin's parameter schema that forbids a shared quantity. `docs/reference/contract.md` describes it.
const KEYWORD: &str = "x-inquisitor-distinct-quantities";

impl Compiler<'_> {
    /// Reports the first quantity that two entries of one list have. Without the keyword, this is a warning for a watched
    /// instrument, because the entries may be two views of one sensor, such as its minimum and its maximum.
    pub(super) fn shared_quantities(&mut self, index: usize, plugin: &PluginInfo) {
        let instrument = &self.manifest.instruments[index];
        let code = if plugin.parameters_schema.get(KEYWORD) == Some(&Value::Bool(true)) {
            Code::InvalidParameter
        } else if instrument.probe_interval.is_some() {
            Code::SharedQuantity
        } else {
            return;
        };
        let Some((list, position, quantity)) = repeated(&instrument.parameters) else { return };
        let at = self.field(&[Manifest::INSTRUMENTS]).and_then(|instruments| {
            instruments
                .item(index)?
                .get(Instrument::PARAMETERS)?
                .entry(list)?
                .item(position)?
                .entry("quantity")
        });
        let message = format!(
            "an earlier entry has the quantity {} too, so one sensor's good readings would hide the other's alarms",
            quote(quantity)
        );
        let help =
            format!("give each sensor its own instrument, or its own quantity, such as `{quantity}_2`");
        let path = format!("instruments[{index}].parameters.{list}[{position}].quantity");
        self.complain(at, &path, code, message, Some(help));
    }
}

/// Returns the list, the position and the quantity of the first entry that repeats a quantity.
fn repeated(parameters: &Parameters) -> Option<(&str, usize, &str)> {
    for (list, entries) in parameters {
        let mut seen = BTreeSet::new();
        for (position, entry) in entries.as_array().into_iter().flatten().enumerate() {
            if let Some(quantity) = entry["quantity"].as_str()
                && !seen.insert(quantity)
            {
                return Some((list, position, quantity));
            }
        }
    }
    None
}
