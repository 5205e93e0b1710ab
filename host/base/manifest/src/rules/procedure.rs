//! Checks the fields of procedures: inputs, sweeps, questions for the operator, and waiting for stability.

use std::collections::BTreeMap;

use super::Rules;
use crate::declare::Declared;
use crate::diagnostic::{Code, quote};
use crate::input::whole_match;
use crate::path::{Key, Path};
use crate::placeholder;
use crate::spec::{
    Input, MAX_POINTS, Manifest, Phase, Protocol, ProtocolKind, Stable, Step, Sweep, WrittenExecution,
    points_of,
};
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn procedure(&mut self, body: At<'_>, path: &Path<'_>) {
        let inputs = path.field(Manifest::INPUTS);
        for input in body.get(Manifest::INPUTS).into_iter().flat_map(At::entries) {
            self.input(input, &inputs.key(input.key_text()));
        }
        if let Some(execution) = body.get(Manifest::EXECUTION) {
            let path = path.field(Manifest::EXECUTION);
            self.refuse_in_watch(execution, WrittenExecution::RESUME, &path);
            self.refuse_in_watch(execution, WrittenExecution::HOLD_DEVICES, &path);
        }
        self.variables_in_instruments(body, path);
        let Some(phases) = body.at(&[Manifest::PROTOCOL, Protocol::PHASES]) else { return };
        let path = path.field(Manifest::PROTOCOL);
        let path = path.field(Protocol::PHASES);
        let mut units = BTreeMap::new();
        let mut points = 0;
        for (index, (at, phase)) in phases.items().zip(&self.manifest.protocol.phases).enumerate() {
            let path = path.index(index);
            if let Some(for_each) = at.get(Phase::FOR_EACH) {
                self.refuse_in_watch(at, Phase::FOR_EACH, &path);
                let path = path.field(Phase::FOR_EACH);
                self.for_each(for_each, &path, &mut units);
                let before = points;
                points += points_of(&phase.for_each).len();
                if before <= MAX_POINTS && points > MAX_POINTS {
                    let message = format!("the manifest has more than {MAX_POINTS} points");
                    let help = "use fewer values, or let one step return a whole series".to_owned();
                    self.push(for_each, Code::PlanTooLarge, &path, message, Some(help));
                }
            }
            let path = path.field(Phase::STEPS);
            for (index, step) in at.items_of(Phase::STEPS).enumerate() {
                self.step_of_procedure(step, &path.index(index), phase);
            }
        }
    }

    fn conflict(&mut self, at: At<'_>, path: &Path<'_>, message: String, help: &str) {
        self.push(at, Code::Conflict, path, message, Some(help.to_owned()));
    }

    fn refuse_in_watch(&mut self, object: At<'_>, field: Key, path: &Path<'_>) {
        let is_watch = self.manifest.instruments.iter().any(|one| one.probe_interval.is_some());
        if is_watch && let Some(at) = object.get(field) {
            let message =
                format!("`{field}` is for inquiries that run once, and this one has a `probeInterval`");
            self.conflict(at, &path.field(field), message, "leave one of them out");
        }
    }

    fn name_of_placeholder(&mut self, entry: At<'_>, path: &Path<'_>) {
        if !placeholder::is_name(entry.key_text()) {
            let message = format!("{} cannot be the name of an input or a variable", quote(entry.key_text()));
            self.conflict(entry, path, message, placeholder::NAME_RULE);
        }
    }

    fn input(&mut self, input: At<'_>, path: &Path<'_>) {
        self.name_of_placeholder(input, path);
        if let Some(at) = input.get(Input::PATTERN)
            && let Some(Err(error)) = at.text().map(whole_match)
        {
            let message = "the pattern is not a regular expression that the host can use".to_owned();
            self.push(
                at,
                Code::InvalidExpression,
                &path.field(Input::PATTERN),
                message,
                Some(error.to_string()),
            );
        }
    }

    /// `units` has the unit of each variable of the earlier phases.
    fn for_each(&mut self, for_each: At<'_>, path: &Path<'_>, units: &mut BTreeMap<String, String>) {
        if self.manifest.protocol.kind != ProtocolKind::Sequential {
            let message = "`for_each` needs steps that run one after another".to_owned();
            self.conflict(for_each, path, message, "write `type: sequential` in `protocol`");
        }
        if for_each.is_map() && for_each.entries().len() == 0 {
            let help = "write one, such as `for_each: { setpoint: { values: [1, 2], unit: V } }`";
            self.conflict(for_each, path, "`for_each` has no variable".to_owned(), help);
        }
        for at in for_each.entries() {
            let name = at.key_text();
            let path = path.key(name);
            self.name_of_placeholder(at, &path);
            if self.manifest.inputs.iter().any(|(input, _)| input == name) {
                let message = format!("{} is both an input and a variable", quote(name));
                self.conflict(at, &path, message, "rename one of them");
            }
            let Some(sweep) = Sweep::read(at) else { continue };
            let unit = units.entry(name.to_owned()).or_insert_with(|| sweep.unit.clone());
            if *unit != sweep.unit {
                let message =
                    format!("the variable {} has the unit {} in an earlier phase", quote(name), quote(unit));
                self.conflict(at, &path, message, "use the same unit, or another name");
            }
            self.sweep(at, &sweep, &path);
        }
    }

    fn sweep(&mut self, at: At<'_>, sweep: &Sweep, path: &Path<'_>) {
        let range = [Sweep::FROM, Sweep::TO, Sweep::STEP].map(|field| at.get(field).is_some());
        let is_list = at.get(Sweep::VALUES).is_some();
        if (is_list && range.contains(&true)) || (range[0] && range.contains(&false)) {
            let message = "a variable takes either `values`, or all of `from`, `to` and `step`".to_owned();
            return self.push(at, Code::Conflict, path, message, None);
        }
        // A range that stopped short would leave its last value untested, and that is often the hardest one.
        let values = sweep.all();
        if let (Some(to), Some(last)) = (sweep.to, values.last())
            && values.len() <= MAX_POINTS
            && last.total_cmp(&(to + 0.0)).is_ne()
        {
            let message = format!("the steps end at {last}, and never reach {to}");
            self.conflict(at, path, message, "choose a `step` that fits, or list the `values`");
        }
    }

    fn step_of_procedure(&mut self, at: At<'_>, path: &Path<'_>, phase: &Phase) {
        let Some(step) = Step::read(at) else { return };
        self.refuse_in_watch(at, Step::ASK, path);
        self.refuse_in_watch(at, Step::STABLE, path);
        self.variables_in_scope(at, path, &step, phase);
        if step.ask.is_some() {
            for field in [Step::INSTRUMENT, Step::PARAMETERS, Step::STABLE] {
                if let Some(other) = at.get(field) {
                    let message =
                        format!("a step with `ask` calls no instrument, so it cannot have `{field}`");
                    self.conflict(other, &path.field(field), message, "make two steps of it");
                }
            }
        }
        if step.kind == "operator" && step.ask.is_none() {
            let message =
                "this `operator` step has no `ask`, so it observes instruments and asks nobody".to_owned();
            let help = "write the request, such as `ask: Connect the unit`".to_owned();
            self.push(at, Code::IgnoredField, path, message, Some(help));
        }
        if step.ask.is_some() && step.kind != "operator" {
            self.conflict(
                at,
                path,
                "only an `operator` step can have `ask`".to_owned(),
                "write `type: operator`",
            );
        }
        if !phase.for_each.is_empty() && step.is_final() {
            let message =
                format!("a `{}` step runs once at the end, so `for_each` cannot repeat it", step.kind);
            let help = "move it to a later phase; to send commands at each point, use `type: diagnostic`";
            self.conflict(at, path, message, help);
        }
        if let (Some(stable), Some(stable_at)) = (&step.stable, at.get(Step::STABLE)) {
            self.stable(stable_at, &path.field(Step::STABLE), stable, &step);
        }
    }

    /// Refuses the placeholder of a variable in an instrument's parameters, which are the same at all points. A
    /// script is exempt, because nothing in it is a placeholder.
    fn variables_in_instruments(&mut self, body: At<'_>, path: &Path<'_>) {
        let manifest = self.manifest;
        let is_variable = |name: &&str| {
            manifest
                .protocol
                .phases
                .iter()
                .flat_map(|phase| &phase.for_each)
                .any(|(variable, _)| variable == name)
        };
        let path = path.field(Manifest::INSTRUMENTS);
        for (index, (at, instrument)) in
            body.items_of(Manifest::INSTRUMENTS).zip(&manifest.instruments).enumerate()
        {
            let values = instrument.parameters.iter().filter(|(name, _)| *name != "script");
            if let Some(name) = values.flat_map(|(_, value)| placeholder::names_in(value)).find(is_variable) {
                let message = format!("the variable {} has a value only in a step", quote(name));
                self.conflict(at, &path.index(index), message, "move the parameter to the step");
            }
        }
    }

    /// Refuses the placeholder of a variable in a step of another phase, where the variable has no value.
    fn variables_in_scope(&mut self, at: At<'_>, path: &Path<'_>, step: &Step, phase: &Phase) {
        let has = |phase: &Phase, name: &str| phase.for_each.iter().any(|(variable, _)| variable == name);
        let mut names: Vec<&str> = step.parameters.values().flat_map(placeholder::names_in).collect();
        names.extend(step.ask.iter().flat_map(|ask| placeholder::find(ask)).map(|(_, name)| name));
        for name in names.into_iter().filter(|name| !has(phase, name)) {
            if let Some(owner) = self.manifest.protocol.phases.iter().find(|other| has(other, name)) {
                let message = format!(
                    "the variable {} has a value only in the phase {}",
                    quote(name),
                    quote(&owner.name)
                );
                return self.conflict(at, path, message, "move the step there, or write the value");
            }
        }
    }

    fn stable(&mut self, at: At<'_>, path: &Path<'_>, stable: &Stable, step: &Step) {
        if step.is_final() || step.kind == "calibration" {
            let message = format!("a `{}` step cannot wait for a stable reading", step.kind);
            self.conflict(at, path, message, "use `type: diagnostic` or `type: measurement`");
        }
        if step.at_most_once {
            let message = "`stable` repeats the step, but it has `repeatable: false`".to_owned();
            self.conflict(at, path, message, "make two steps of it");
        }
        if stable.timeout <= stable.length {
            let message = "the step would time out before it can be stable".to_owned();
            self.conflict(at, path, message, "make `timeout` longer than `for`");
        }
    }
}
