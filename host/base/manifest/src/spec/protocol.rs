//! The order of work: phases and their steps.

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use super::expectation::{ANSWER, Expectation, MAX_CHECKS};
use super::inputs::Input;
use super::sweep::{MAX_VARIABLES, Stable, Sweep};
use super::{MAX_STEPS, Parameters};
use crate::declare::{
    Declared, Others, TextRule, ValueKind, Words, declared, duration, entries_of, list, list_of,
    text_or_object,
};

/// The phases and steps to run, and their order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Protocol {
    /// How phases and steps are ordered.
    #[field(name = "type", placeholder = ProtocolKind::Hybrid)]
    #[serde(rename = "type")]
    pub kind: ProtocolKind,
    /// The phases. Each is a plain name, or an object with a name and steps.
    #[field(value = list_of(phase(), 1..=MAX_STEPS), placeholder)]
    pub phases: Vec<Phase>,
}

impl Protocol {
    /// Returns the steps of all phases, in the order in which they are written.
    pub(crate) fn steps(&self) -> impl Iterator<Item = &Step> {
        self.phases.iter().flat_map(|phase| phase.steps.iter().flatten())
    }

    /// Returns the default protocol, for a manifest that does not declare one.
    pub(super) fn observe_once() -> Self {
        Self { kind: ProtocolKind::Hybrid, phases: vec![Phase::named("execution".to_owned())] }
    }
}

/// How phases and steps are ordered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "protocol type")]
#[serde(rename_all = "snake_case")]
pub enum ProtocolKind {
    /// Phases in order, steps in order.
    Sequential,
    /// All steps at once, except where `depends_on` orders them.
    Parallel,
    /// Only `depends_on` orders the steps.
    Dag,
    /// Phases in order. The steps of a phase run at once, except where `depends_on` orders them.
    Hybrid,
}

/// A phase with steps.
///
/// A manifest may also give a phase as a plain name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Phase {
    /// The phase's name.
    #[field(value = TextRule::Name, placeholder)]
    pub name: String,
    /// Repeats the phase for each value of a variable, or for each combination of two variables. `{{name}}` in a
    /// step's parameters stands for the value.
    #[field(value = entries_of(declared(), MAX_VARIABLES), default, after = steps)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub for_each: Vec<(String, Sweep)>,
    /// The steps of the phase.
    ///
    /// `None` for a phase that is given as a plain name. The name then determines what the phase does.
    #[field(value = list(1..=MAX_STEPS).map(Some), placeholder = Some(Vec::new()))]
    pub steps: Option<Vec<Step>>,
}

impl Phase {
    /// Returns the name of each variable, and its unit unless it is a text.
    pub(crate) fn variables(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        self.for_each.iter().flat_map(|(name, sweep)| sweep.variables(name))
    }

    pub(crate) fn has_variable(&self, name: &str) -> bool {
        self.variables().any(|(variable, _)| variable == name)
    }

    /// A phase that is given as a plain name.
    pub(crate) fn named(name: String) -> Self {
        Self { name, for_each: Vec::new(), steps: None }
    }
}

/// The value kind for an item of `phases`. An invalid item becomes a phase with an empty name, so that the
/// indices of the parsed phases match those in the text.
fn phase() -> impl ValueKind<Value = Phase> {
    text_or_object(TextRule::Name, Phase::named, "a name, or an object with name and steps")
        .or_placeholder(|| Phase::named(String::new()))
}

const STEP_KINDS: Words = Words {
    what: "step type",
    known: &["measurement", "diagnostic", "calibration", "analysis", "reporting", "cleanup", "operator"],
    others: Others::RefusedStepType,
};

/// A step of a phase.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Step {
    /// The step's name, which is unique in the manifest.
    #[field(value = TextRule::Name, placeholder)]
    pub name: String,
    /// What the step is for.
    #[field(name = "type", value = STEP_KINDS, placeholder = "measurement".to_owned())]
    #[serde(rename = "type")]
    pub kind: String,
    /// The id of the instrument to use. By default, the step runs on every instrument.
    #[field(value = TextRule::Name)]
    pub instrument: Option<String>,
    /// Parameters of the step, checked by the plugin's schema.
    #[field(default)]
    pub parameters: Parameters,
    /// The names of the steps that must finish before this step starts.
    #[field(value = list_of(TextRule::Name, 0..=MAX_STEPS), default)]
    pub depends_on: Vec<String>,
    /// Whether a failure of this step ends the inquiry. The default is false.
    #[field(default)]
    pub break_on_failure: bool,
    /// Whether the step may run again after an attempt failed or was lost with its host. The default is false for a step
    /// with `commands` that runs once, and true for all others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeatable: Option<bool>,
    /// How long to wait before the step begins, such as the settling time of a supply.
    #[field(value = duration())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<TimeSpan>,
    /// Repeats the step until a quantity is stable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stable: Option<Stable>,
    /// What an `operator` step asks the operator to do. The inquiry waits for the answer.
    #[field(value = TextRule::Name)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ask: Option<String>,
    /// The value that the operator gives in reply to `ask`. By default, its type follows from `expect`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<Input>,
    /// The limits for the step's readings, by quantity. They are judged as soon as the step ends.
    #[field(value = entries_of(declared(), MAX_CHECKS), default)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expect: Vec<(String, Expectation)>,
}

impl Step {
    pub(crate) fn stops_on_failure(&self) -> bool {
        self.break_on_failure || self.expect.iter().any(|(_, expectation)| expectation.is_of_bench())
    }

    /// Returns the value that the operator is asked for, if the step needs more than a confirmation.
    pub(crate) fn asked_value(&self) -> Option<Input> {
        self.ask.as_ref()?;
        let expected =
            self.expect.iter().find(|(quantity, _)| quantity == ANSWER).map(|(_, one)| one.answer());
        let Some(declared) = self.answer.clone() else { return expected };
        Some(Input { unit: declared.unit.or(expected.and_then(|answer| answer.unit)), ..declared })
    }

    /// Returns whether the step runs at the end of the inquiry, after all steps that measure.
    pub(crate) fn is_final(&self) -> bool {
        match self.kind.as_str() {
            "analysis" => self.instrument.is_none(),
            "reporting" | "cleanup" => true,
            _ => false,
        }
    }
}
