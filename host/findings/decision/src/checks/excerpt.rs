//! Applies the decision rule to a few steps of a procedure, as if they were a whole inquiry. Nothing that happens in
//! other steps can then change the decision.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::spec::{Parameters, Point, Requirement, Term};
use inquisitor_model::finding::{NoResult, PointFinding, RequirementFinding};
use inquisitor_model::loss::Losses;
use inquisitor_model::reading::{Observed, is_overload};
use inquisitor_values::TimeSpan;

use crate::formula::{check_formula, variable};
use crate::prepare::with_evidence;
use crate::requirements::{self, Carryover};

/// Stands in for the instrument of a question.
const OPERATOR: &str = "(operator)";

/// What all excerpts of a plan have in common.
pub(super) struct Excerpts {
    /// The plan without steps, points and requirements.
    blank: Plan,
    /// The measured terms and the derived quantities behind each derived quantity.
    names: BTreeMap<String, BTreeSet<String>>,
}

/// Some steps of a procedure, with their readings.
pub(super) struct Excerpt {
    plan: Plan,
    observed: Vec<Observed>,
}

/// The result of one requirement in an excerpt.
pub(super) struct Judgement {
    pub(super) finding: RequirementFinding,
    pub(super) point: Option<PointFinding>,
    pub(super) has_overload: bool,
    pub(super) has_exclusion: bool,
    /// Why the step cannot rely on a formula behind the quantity.
    pub(super) of_formula: Option<NoResult>,
}

impl Excerpts {
    pub(super) fn new(plan: &Plan) -> Self {
        let inputs = plan.inputs_of_formulas().cloned().collect();
        let mut blank = Plan {
            steps: Default::default(),
            points: Vec::new(),
            requirements: Vec::new(),
            inputs,
            ..plan.clone()
        };
        // The parameters would ask for readings that an excerpt leaves out. Equal ones would make instruments duplicates.
        for (id, instrument) in blank.instruments.iter_mut() {
            instrument.parameters = Parameters::from_iter([("id".to_owned(), id.as_str().into())]);
        }
        let mut names: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for derived in &plan.derived {
            let mut own = BTreeSet::new();
            for name in check_formula(&derived.expression).unwrap_or_default() {
                if variable(plan, &name).is_none() && blank.inputs.iter().all(|input| input.name != name) {
                    own.extend(names.get(&name).into_iter().flatten().cloned());
                    own.insert(name);
                }
            }
            names.insert(derived.quantity.clone(), own);
        }
        Self { blank, names }
    }

    /// Returns the measured terms that a quantity consists of.
    pub(super) fn terms<'t>(&'t self, quantity: &'t str) -> Vec<Term<'t>> {
        let Some(names) = self.names.get(quantity) else { return vec![Term::of(quantity)] };
        names.iter().filter(|name| !self.is_derived(name)).map(|name| Term::parse(name)).collect()
    }

    pub(super) fn is_derived(&self, quantity: &str) -> bool {
        self.names.contains_key(quantity)
    }

    /// Begins an excerpt in which `quantity` will be judged.
    pub(super) fn begin(&self, quantity: &str, point: Option<Point>) -> Excerpt {
        let mut plan = Plan { points: Vec::from_iter(point), ..self.blank.clone() };
        let used = self.names.get(quantity);
        plan.derived
            .retain(|one| one.quantity == quantity || used.is_some_and(|used| used.contains(&one.quantity)));
        Excerpt { plan, observed: Vec::new() }
    }
}

impl Excerpt {
    /// Adds a step after the others. Its readings count, whatever its type.
    pub(super) fn add(&mut self, step: &PlannedStep, is_at_point: bool, observed: Option<Observed>) {
        let instrument = step.action.instrument().unwrap_or(OPERATOR);
        self.observed.extend(observed.map(|observed| Observed { instrument: instrument.into(), ..observed }));
        let after = Vec::from_iter(self.plan.steps.len().checked_sub(1));
        self.plan.steps.push(PlannedStep {
            name: step.name.clone(),
            action: Action::Observe {
                instrument: instrument.into(),
                parameters: Parameters::new(),
                counts: true,
            },
            after,
            point: is_at_point.then_some(0),
            // As in the whole procedure, the time between two steps is not in question.
            wait: Some(TimeSpan::ZERO),
            ..PlannedStep::default()
        });
    }

    /// Lets the formula of `quantity` give its result in another unit.
    pub(super) fn derive_in(&mut self, quantity: &str, unit: &str) {
        for derived in self.plan.derived.iter_mut().filter(|derived| derived.quantity == quantity) {
            unit.clone_into(&mut derived.unit);
        }
    }

    /// Counts the readings without an accuracy as exact.
    pub(super) fn assume_exact(&mut self) {
        for observed in &mut self.observed {
            for reading in &mut observed.observation.readings {
                reading.uncertainty.get_or_insert(0.0);
            }
            for series in observed.observation.series.iter_mut().filter(|one| one.uncertainties.is_empty()) {
                series.uncertainties.push(0.0);
            }
        }
    }

    pub(super) fn instruments(&self) -> Vec<String> {
        self.observed.iter().map(|one| one.instrument.to_string()).collect()
    }

    pub(super) fn judge(&mut self, asked: Requirement, losses: &Losses) -> Judgement {
        self.plan.requirements = vec![asked];
        let mut carryover = Carryover::default();
        carryover.losses = losses.clone();
        let never = AtomicBool::new(false);
        with_evidence(&self.plan, &self.observed, &[], None, &carryover, &never, |evidence, _| {
            let (mut answers, _) = requirements::judge(evidence, &carryover);
            let finding = answers.findings.remove(0);
            let table = evidence.table;
            let is_used = |row: &usize| {
                finding
                    .records
                    .iter()
                    .any(|record| record.quantity == table.quantities[table.quantity[*row] as usize])
            };
            let excluded =
                Vec::from_iter(evidence.judged.excluded().map(|(row, _)| row as usize).filter(is_used));
            let mut formulas = evidence.pairing.formulas.converted.values().flatten();
            Judgement {
                of_formula: formulas.find_map(|converted| converted.doubt.clone()),
                point: evidence.pairing.points(answers.checks).pop(),
                has_overload: excluded.iter().any(|row| is_overload(table.raw[*row])),
                has_exclusion: !excluded.is_empty(),
                finding,
            }
        })
    }
}
