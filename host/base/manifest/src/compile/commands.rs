//! Checks where a manifest has commands: a watch writes to no device, and a cleanup does more than read.

use serde_json::Value;

use super::compiler::{Compiler, WrittenStep};
use super::instruments::Resolved;
use super::work::Work;
use crate::diagnostic::{Code, quote};
use crate::edition::Edition;
use crate::plan::{Action, Plan, PlannedStep};
use crate::spec::{Parameters, Step};

impl Plan {
    /// Returns the addresses and serial ports at which the policy must allow a step to write.
    pub fn devices_written_by(&self, step: &PlannedStep) -> Vec<String> {
        match &step.action {
            Action::Observe { parameters, .. } if may_have_commands(parameters) => {
                self.named_device(step).map(|device| device.writes_to).unwrap_or_default()
            }
            _ => Vec::new(),
        }
    }
}

impl Compiler<'_> {
    /// Returns whether a step may run again after an attempt failed or was lost. A command such as a dose may have had its
    /// effect by then, so it is repeated only if the manifest asks for that in some way.
    pub(super) fn is_repeatable(&self, step: &Step) -> bool {
        if let Some(stated) = step.repeatable {
            return stated;
        }
        if !may_have_commands(&step.parameters) || self.parsed.edition() == Edition::First {
            return true;
        }
        let mut called = self
            .manifest
            .instruments
            .iter()
            .filter(|instrument| step.instrument.as_ref().is_none_or(|id| *id == instrument.id));
        let runs_in_each_round = called.all(|instrument| instrument.probe_interval.is_some());
        step.stable.is_some() || runs_in_each_round
    }

    pub(super) fn check_commands(&mut self, resolved: &Resolved) {
        let manifest = self.manifest;
        let is_watch = manifest.instruments.iter().any(|instrument| instrument.probe_interval.is_some());
        let mut writers = Vec::new();
        let mut never_cleaned_up = Vec::new();
        for (instrument, plugin) in manifest.instruments.iter().zip(resolved) {
            let Some(plugin) = plugin else { continue };
            if plugin.parameters_schema[crate::named_device::WRITES] == true {
                writers.push(instrument.id.as_str());
            }
            if plugin.step_parameters_schema["properties"].get("commands").is_some() {
                never_cleaned_up.push(instrument.id.as_str());
            }
        }
        for step in manifest.protocol.steps() {
            if Work::of_step(step) == Work::Cleanup && !only_reads(step) {
                never_cleaned_up.retain(|id| step.instrument.as_deref() != Some(id));
            }
        }
        let sets_devices = manifest.protocol.steps().any(|step| may_have_commands(&step.parameters));
        // `note_ignored` refuses an empty cleanup in the other procedures.
        let is_procedure_by_commands = sets_devices && !is_watch && !self.is_one_time_procedure();
        for WrittenStep { step, at, path, .. } in self.written_steps() {
            let calls =
                |ids: &[&str]| step.instrument.as_deref().map_or(!ids.is_empty(), |id| ids.contains(&id));
            let is_empty_cleanup = match Work::of_step(step) {
                Work::Cleanup => !is_watch && calls(&never_cleaned_up),
                Work::Close => is_procedure_by_commands && step.instrument.is_some(),
                _ => false,
            };
            let (problem, help) = if is_watch && may_have_commands(&step.parameters) && calls(&writers) {
                (
                    "writes to a device, which a watch must not do",
                    "move the step into a manifest without `probeInterval`",
                )
            } else if is_empty_cleanup {
                (
                    "is a cleanup that sends no command to its device",
                    "give it `parameters` with the `commands` that leave the device safe",
                )
            } else {
                continue;
            };
            let message = format!("the step {} {problem}", quote(&step.name));
            self.complain(Some(at), &path, Code::Conflict, message, Some(help.to_owned()));
        }
    }
}

/// A secret may stand for the whole list.
fn may_have_commands(parameters: &Parameters) -> bool {
    parameters.get("commands").is_some_and(|commands| !commands.as_array().is_some_and(Vec::is_empty))
}

fn only_reads(step: &Step) -> bool {
    // A compound query such as `OUTP OFF;*OPC?` has a command in it.
    let is_compound = |query: &Value| query["ask"].as_str().is_some_and(|ask| ask.contains(';'));
    step.parameters.iter().all(|(name, value)| match name.as_str() {
        "commands" => !may_have_commands(&step.parameters),
        "queries" => !value.as_array().into_iter().flatten().any(is_compound),
        "list" | "profile" => true,
        _ => false,
    })
}
