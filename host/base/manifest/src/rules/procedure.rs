//! Checks the fields of procedures: inputs, questions for the operator, and waiting for stability.

use std::collections::BTreeMap;

use super::Rules;
use crate::declare::Declared;
use crate::diagnostic::{Code, quote};
use crate::input::whole_match;
use crate::path::{Key, Path};
use crate::placeholder::{self, InputValue};
use crate::spec::{
    Expectation, Input, MAX_POINTS, Manifest, Phase, Protocol, Stable, Step, WrittenExecution, points_of,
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
                points += points_of(&phase.name, &phase.for_each).len();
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

    pub(super) fn conflict(&mut self, at: At<'_>, path: &Path<'_>, message: String, help: &str) {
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

    pub(super) fn name_of_placeholder(&mut self, entry: At<'_>, path: &Path<'_>) {
        if !placeholder::is_name(entry.key_text()) {
            let message = format!("{} cannot be the name of an input or a variable", quote(entry.key_text()));
            self.conflict(entry, path, message, placeholder::NAME_RULE);
        }
    }

    fn input(&mut self, input: At<'_>, path: &Path<'_>) {
        self.name_of_placeholder(input, path);
        self.pattern(input, Input::PATTERN, path);
        self.range(input, Input::MIN, Input::MAX, path);
        if Input::read(input).is_some_and(|declared| !declared.is_number()) {
            for field in [Input::MIN, Input::MAX, Input::UNIT] {
                let Some(at) = input.get(field) else { continue };
                self.conflict(
                    at,
                    &path.field(field),
                    format!("only a number has `{field}`"),
                    "write `type: number`",
                );
            }
        }
    }

    fn expectation(&mut self, at: At<'_>, path: &Path<'_>) {
        self.range(at, Expectation::MIN, Expectation::MAX, path);
        self.pattern(at, Expectation::MATCHES, path);
        let has_limits = at.get(Expectation::MIN).or(at.get(Expectation::MAX)).is_some();
        let has_rule = has_limits || at.get(Expectation::DECISION).is_some();
        let has_value = at.get(Expectation::EQUALS).is_some();
        let has_unit = at.get(Expectation::UNIT).is_some();
        if at.get(Expectation::MATCHES).is_some() && (has_rule || has_value || has_unit) {
            self.conflict(
                at,
                path,
                "`matches` is for a text, and takes no other field".to_owned(),
                "leave the others out",
            );
        } else if has_value && has_rule {
            let message = "`equals` compares exactly, so it takes no limits and no decision rule".to_owned();
            self.conflict(at, path, message, "for a tolerance, write only `min` and `max`");
        }
    }

    fn answer(&mut self, at: At<'_>, path: &Path<'_>, step: &Step) {
        self.input(at, path);
        if step.ask.is_none() {
            self.conflict(at, path, "only a step with `ask` has an `answer`".to_owned(), "leave it out");
        }
        for field in [Input::DEFAULT, Input::DESCRIPTION] {
            let Some(other) = at.get(field) else { continue };
            self.conflict(
                other,
                &path.field(field),
                format!("an answer has no `{field}`"),
                "say it in `ask`",
            );
        }
    }

    fn pattern(&mut self, object: At<'_>, field: Key, path: &Path<'_>) {
        let compile = |pattern: &str| {
            let names = if field.name() == Expectation::MATCHES.name() {
                placeholder::find(pattern)
            } else {
                Vec::new()
            };
            let examples = Vec::from_iter(names.into_iter().map(|(_, name)| InputValue::new(name, "x")));
            whole_match(&placeholder::fill_text(pattern, &examples))
        };
        if let Some(at) = object.get(field)
            && let Some(Err(error)) = at.text().map(compile)
        {
            let message = "the pattern is not a regular expression that the host can use".to_owned();
            self.push(at, Code::InvalidExpression, &path.field(field), message, Some(error.to_string()));
        }
    }

    fn step_of_procedure(&mut self, at: At<'_>, path: &Path<'_>, phase: &Phase) {
        let Some(step) = Step::read(at) else { return };
        self.refuse_in_watch(at, Step::ASK, path);
        self.refuse_in_watch(at, Step::STABLE, path);
        self.refuse_in_watch(at, Step::EXPECT, path);
        let expect = path.field(Step::EXPECT);
        for expectation in at.get(Step::EXPECT).into_iter().flat_map(At::entries) {
            self.expectation(expectation, &expect.key(expectation.key_text()));
        }
        if let Some(answer) = at.get(Step::ANSWER) {
            self.answer(answer, &path.field(Step::ANSWER), &step);
        }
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
        let is_variable = |name: &&str| manifest.protocol.phases.iter().any(|phase| phase.has_variable(name));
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
        let mut names: Vec<&str> = step.parameters.values().flat_map(placeholder::names_in).collect();
        names.extend(step.expect.iter().flat_map(|(_, expectation)| expectation.names()));
        names.extend(step.ask.iter().flat_map(|ask| placeholder::find(ask)).map(|(_, name)| name));
        for name in names.into_iter().filter(|name| !phase.has_variable(name)) {
            if let Some(owner) = self.manifest.protocol.phases.iter().find(|other| other.has_variable(name)) {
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
        if step.repeatable == Some(false) {
            let message = "`stable` repeats the step, but it has `repeatable: false`".to_owned();
            self.conflict(at, path, message, "make two steps of it");
        }
        if stable.timeout <= stable.length {
            let message = "the step would time out before it can be stable".to_owned();
            self.conflict(at, path, message, "make `timeout` longer than `for`");
        }
    }
}
