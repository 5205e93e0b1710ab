//! The questions about a plan that concern procedures.
//!
//! A procedure is a one-time inquiry that changes the state of devices, or that tests one particular unit.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::Value;

use crate::placeholder::{self, InputValue};
use crate::plan::{ANY_QUANTITY, Action, Plan, PlannedStep};
use crate::spec::{Capabilities, Derived, Term, asked_quantities, named_quantities};

impl Plan {
    /// Returns whether the inquiry runs once, and has inputs, points, checks, a cleanup, a question for the operator
    /// or a step with `commands`.
    pub fn is_procedure(&self) -> bool {
        !self.is_continuous() && (self.declares_procedure() || self.steps.iter().any(has_commands))
    }

    /// Returns whether a broken limit can stop the inquiry, and gives a finding however the inquiry ends. That holds for
    /// a procedure, and for any other inquiry that runs once and talks to a device.
    pub fn is_test(&self) -> bool {
        let mut grants = self.instruments.values().map(|one| &one.capabilities).chain([&self.capabilities]);
        self.is_procedure() || (!self.is_continuous() && grants.any(Capabilities::may_connect))
    }

    /// Returns whether a step has limits of its own, or uses an earlier reading.
    pub fn has_checks(&self) -> bool {
        self.steps.iter().any(|step| !step.expect.is_empty() || !step.sends.is_empty())
    }

    /// Returns whether a step other than a cleanup tells a device to do something. A `diagnostic` step that asks for
    /// no value counts, because the host cannot see what a script does.
    pub fn sends_commands(&self, step: &PlannedStep) -> bool {
        let Action::Observe { counts, .. } = step.action else { return false };
        let only_sets = || {
            !counts
                && step.stable.is_none()
                && self.asked_quantities(step).is_empty()
                && self.declares_procedure()
        };
        !step.is_cleanup && (has_commands(step) || only_sets())
    }

    /// Returns the quantities that the parameters of a step ask for. A script names none.
    pub fn asked_quantities<'p>(&'p self, step: &'p PlannedStep) -> BTreeSet<&'p str> {
        let Action::Observe { instrument, parameters, .. } = &step.action else { return BTreeSet::new() };
        let planned = self.instruments.get(instrument);
        planned.map(|planned| asked_quantities(parameters, &planned.parameters)).unwrap_or_default()
    }

    /// Returns the name of the step that a term such as `zero.voltage` means, unless it means an instrument.
    pub fn step_of_term<'t>(&self, term: Term<'t>) -> Option<&'t str> {
        term.instrument.filter(|name| !self.instruments.contains_key(*name))
    }

    /// Returns the inputs that formulas can use. A quantity of the same name comes first.
    pub fn inputs_of_formulas(&self) -> impl Iterator<Item = &InputValue> {
        self.inputs.iter().filter(|input| {
            let name = input.name.as_str();
            input.value.is_number()
                && self.derived.iter().flat_map(Derived::words).any(|word| word == name)
                && self.derived.iter().all(|derived| derived.quantity != name)
                && self.steps.iter().all(|step| !self.quantities_of_step(step).contains(name))
        })
    }

    /// Returns whether the inquiry continues after an interruption. A procedure continues only if its manifest
    /// asks for that, because another unit may be connected by then.
    pub fn resumes(&self) -> bool {
        self.execution.resume.unwrap_or_else(|| !self.is_procedure())
    }

    /// Returns whether the inquiry holds its devices from its first step until it ends.
    pub fn holds_devices(&self) -> bool {
        self.execution.hold_devices.unwrap_or_else(|| self.is_procedure())
    }

    /// Returns whether the plan has a step that leaves a device safe.
    pub fn has_cleanup(&self) -> bool {
        self.steps.iter().any(|step| step.is_cleanup)
    }

    /// Returns whether later measurements rely on a step, because it sets a device, waits for a stable
    /// reading, or asks the operator to do something.
    ///
    /// In a manifest that declares a procedure, every `diagnostic` step counts as setting a device. The host
    /// cannot see what a script or another plugin does in such a step.
    pub fn sets_device(&self, step: &PlannedStep) -> bool {
        match step.action {
            Action::Ask { .. } => true,
            Action::Observe { counts, .. } if !step.is_cleanup => {
                has_commands(step) || step.stable.is_some() || (!counts && self.declares_procedure())
            }
            _ => false,
        }
    }

    /// Returns for each step the first marked step that it waits for, directly or through other steps.
    pub fn first_awaited(&self, is_marked: impl Fn(usize) -> bool) -> Vec<Option<usize>> {
        let mut marks: Vec<Option<usize>> = Vec::with_capacity(self.steps.len());
        for step in &self.steps {
            let mark = |&earlier: &usize| marks.get(earlier)?.or(is_marked(earlier).then_some(earlier));
            marks.push(step.after.iter().filter_map(mark).min());
        }
        marks
    }

    /// Returns the quantities that a step is meant to read. Its plugin declares them, or the manifest names them in
    /// the parameters of the step or its instrument.
    pub fn quantities_of_step<'p>(&'p self, step: &'p PlannedStep) -> BTreeSet<&'p str> {
        let Action::Observe { instrument, parameters, .. } = &step.action else { return BTreeSet::new() };
        let mut quantities = named_quantities(parameters);
        if let Some(planned) = self.instruments.get(instrument) {
            quantities.extend(named_quantities(&planned.parameters));
            quantities.extend(planned.quantities.iter().map(String::as_str));
        }
        quantities.remove(ANY_QUANTITY);
        quantities
    }

    fn declares_procedure(&self) -> bool {
        !self.inputs.is_empty()
            || !self.points.is_empty()
            || self.has_checks()
            || self.steps.iter().any(|step| step.is_cleanup || matches!(step.action, Action::Ask { .. }))
    }
}

impl PlannedStep {
    /// Returns the step's name without the number of its point.
    pub fn written_name(&self) -> &str {
        match self.name.rsplit_once('[') {
            Some((name, _)) if self.point.is_some() => name,
            _ => &self.name,
        }
    }

    /// Returns the step as its instrument gets it, with these values in place of the earlier readings.
    pub fn with_readings(&self, values: &[InputValue]) -> Cow<'_, Self> {
        let mut step = Cow::Borrowed(self);
        for name in self.sends.keys() {
            if let Action::Observe { parameters, .. } = &mut step.to_mut().action
                && let Some(parameter) = parameters.get_mut(name)
            {
                placeholder::fill_value(parameter, values);
            }
        }
        step
    }

    /// Returns whether the step runs at the end of an inquiry, as part of its analysis, reports or cleanup.
    pub fn is_final(&self) -> bool {
        self.is_cleanup || matches!(self.action, Action::Analyze | Action::Report | Action::Close)
    }
}

fn has_commands(step: &PlannedStep) -> bool {
    let Action::Observe { parameters, .. } = &step.action else { return false };
    parameters.get("commands").and_then(Value::as_array).is_some_and(|commands| !commands.is_empty())
}
