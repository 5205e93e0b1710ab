//! The questions about a plan that concern procedures.
//!
//! A procedure is a one-time inquiry that changes the state of devices, or that tests one particular unit.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::plan::{ANY_QUANTITY, Action, Plan, PlannedStep};
use crate::spec::named_quantities;
use crate::spec::{Receiver, Route};

impl Plan {
    /// Returns whether the inquiry runs once, and has inputs, points, a cleanup, a question for the operator
    /// or a step with `commands`.
    pub fn is_procedure(&self) -> bool {
        !self.is_continuous() && (self.declares_procedure() || self.steps.iter().any(has_commands))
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
            || self.steps.iter().any(|step| step.is_cleanup || matches!(step.action, Action::Ask { .. }))
    }

    /// Returns whether a member that reads only data format 9 would refuse or misread the plan.
    pub fn needs_format_10(&self) -> bool {
        self.declares_procedure()
            || self.steps.iter().any(|step| step.wait.is_some() || step.stable.is_some())
            || self.derived.iter().any(crate::spec::Derived::needs_format_10)
            || self.execution.resume.is_some()
            || self.execution.hold_devices.is_some()
            || self.uses_certificates()
            || !self.names.is_empty()
            || !self.capabilities.udp.is_empty()
            || self.instruments.values().any(|instrument| !instrument.capabilities.udp.is_empty())
            || self.receivers().iter().filter_map(Route::inline).any(Receiver::needs_format_10)
            || self.requirements.iter().any(|asked| asked.agree_within().is_some())
    }
}

impl PlannedStep {
    /// Returns whether the step runs at the end of an inquiry, as part of its analysis, reports or cleanup.
    pub fn is_final(&self) -> bool {
        self.is_cleanup || matches!(self.action, Action::Analyze | Action::Report | Action::Close)
    }
}

fn has_commands(step: &PlannedStep) -> bool {
    let Action::Observe { parameters, .. } = &step.action else { return false };
    parameters.get("commands").and_then(Value::as_array).is_some_and(|commands| !commands.is_empty())
}
