//! Refuses to judge readings that a plugin makes up only because its data source was forgotten.

use super::compiler::Compiler;
use super::instruments::Resolved;
use super::questions::may_cover;
use crate::catalogue::PluginInfo;
use crate::diagnostic::{Code, quote};
use crate::spec::{Instrument, Manifest};

impl Compiler<'_> {
    pub(super) fn check_simulations(&mut self, resolved: &Resolved) {
        let manifest = self.manifest;
        for (index, (instrument, plugin)) in manifest.instruments.iter().zip(resolved).enumerate() {
            let Some(plugin) = plugin else { continue };
            let Some(simulation) = plugin.parameters_schema.simulation() else { continue };
            if manifest.source_of(instrument).is_some()
                || simulation.is_asked_for(&instrument.parameters)
                || !is_judged(manifest, instrument, plugin)
            {
                continue;
            }
            let message =
                format!("{} has no data source, so its readings would be made up", quote(&instrument.id));
            let help = format!(
                "give it a `source`, such as a logger's file; to simulate on purpose, set one of its parameters {}",
                simulation.parameters_in_words()
            );
            let at = self.field(&[Manifest::INSTRUMENTS]).and_then(|list| list.item(index));
            self.complain(at, &format!("instruments[{index}]"), Code::UnaskedSimulation, message, Some(help));
        }
    }
}

/// Returns whether the instrument's readings can decide a verdict.
fn is_judged(manifest: &Manifest, instrument: &Instrument, plugin: &PluginInfo) -> bool {
    let is_required =
        manifest.requirements.iter().any(|requirement| may_cover(manifest, requirement, instrument, plugin));
    let is_checked = manifest.protocol.steps().any(|step| {
        let calls_it = step.ask.is_none() && step.instrument.as_ref().is_none_or(|id| *id == instrument.id);
        calls_it && !step.expect.is_empty()
    });
    let is_believed = manifest
        .belief
        .as_ref()
        .is_some_and(|belief| plugin.quantities.iter().any(|quantity| quantity.name == belief.quantity));
    is_required || is_checked || is_believed
}
