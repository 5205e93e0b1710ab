//! Writes the plan of a sequential procedure together with what its steps observed.

use inquisitor_decision::{Draft, conclude};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::spec::{Derived, Parameters, Point, Requirement, Variable};
use inquisitor_model::reading::{Observation, Observed, Reading, StepFailure, Value};
use inquisitor_values::{TimeSpan, Timestamp};

use super::{SECOND, START, fridge, plan, reading};

/// The standard uncertainty of every reading.
pub const U: f64 = 0.001;

pub struct Procedure {
    pub plan: Plan,
    pub observed: Vec<Observed>,
    pub failures: Vec<StepFailure>,
    /// The time that the next step takes.
    pub pace: TimeSpan,
    now: Timestamp,
    point: Option<usize>,
}

impl Procedure {
    /// Each instrument may measure anything, as a SCPI device may.
    pub fn new(ids: &[&str]) -> Self {
        let mut plan = plan(ids);
        plan.steps.clear();
        for instrument in plan.instruments.values_mut() {
            instrument.quantities = vec!["*".to_owned()];
        }
        Self { plan, observed: Vec::new(), failures: Vec::new(), pace: SECOND, now: START, point: None }
    }

    /// Begins the next point of a phase. Its variable is in volts.
    pub fn point(&mut self, phase: &str, variable: &str, value: f64) -> &mut Self {
        self.point = Some(self.plan.points.len());
        let variables = vec![Variable { name: variable.to_owned(), value, unit: "V".to_owned() }];
        self.plan.points.push(Point { phase: phase.to_owned(), variables, texts: Vec::new() });
        self
    }

    pub fn leave_points(&mut self) -> &mut Self {
        self.point = None;
        self
    }

    /// Adds a step that completes with this observation, or fails if there is none.
    pub fn step(
        &mut self,
        name: &str,
        id: &str,
        counts: bool,
        has_commands: bool,
        observation: Option<Observation>,
    ) -> &mut Self {
        let phase = self.point.map_or("other".to_owned(), |point| self.plan.points[point].phase.clone());
        let is_same = |step: &PlannedStep| step.phase == phase && step.name.starts_with(&format!("{name}["));
        let repeats = self.plan.steps.iter().position(is_same);
        let name = self.point.map_or(name.to_owned(), |point| format!("{name}[{}]", point + 1));
        let mut parameters = Parameters::new();
        if has_commands {
            parameters.insert("commands".to_owned(), serde_json::json!(["OUTP ON"]));
        }
        let after = Vec::from_iter(self.plan.steps.len().checked_sub(1));
        self.plan.steps.push(PlannedStep {
            name: name.clone(),
            phase,
            repeats,
            action: Action::Observe { instrument: id.into(), parameters, counts },
            after,
            point: self.point,
            ..PlannedStep::default()
        });
        let instrument = id.to_owned();
        match observation {
            Some(observation) => {
                self.observed.push(Observed {
                    instrument: instrument.into(),
                    step: name,
                    time: self.now,
                    observation,
                });
            }
            None => {
                self.failures.push(StepFailure {
                    instrument: instrument.into(),
                    step: name,
                    message: "no answer".to_owned(),
                });
            }
        }
        self.now += self.pace;
        self
    }

    /// Adds a diagnostic step that sends commands to `supply`.
    pub fn set(&mut self, name: &str, completes: bool) -> &mut Self {
        self.step(name, "supply", false, true, completes.then(Observation::default))
    }

    /// Adds a measurement in volts. It fails if there is no value.
    pub fn read(&mut self, name: &str, id: &str, quantity: &str, value: impl Into<Option<f64>>) -> &mut Self {
        self.step(name, id, true, false, value.into().map(|value| volts(quantity, &[value])))
    }

    pub fn derive(&mut self, quantity: &str, unit: &str, expression: &str) -> &mut Self {
        let [quantity, unit, expression] = [quantity, unit, expression].map(str::to_owned);
        self.plan.derived.push(Derived { quantity, unit, expression });
        self
    }

    pub fn require(&mut self, requirement: Requirement) -> &mut Self {
        self.plan.requirements.push(requirement);
        self
    }

    pub fn finding(&self) -> Draft {
        conclude(&self.plan, &self.observed, &self.failures)
    }
}

pub fn volts(quantity: &str, values: &[f64]) -> Observation {
    let one = |value: &f64| Reading { uncertainty: Some(U), ..reading(quantity, Value::Number(*value), "V") };
    Observation { readings: values.iter().map(one).collect(), series: Vec::new() }
}

/// A requirement on a quantity in its own unit.
pub fn between(quantity: &str, min: f64, max: f64) -> Requirement {
    Requirement {
        id: quantity.to_owned(),
        quantity: quantity.to_owned(),
        unit: None,
        min: Some(min),
        max: Some(max),
        of: None,
        ..fridge()
    }
}
