//! Computes the finding of a long range one part at a time, and joins the results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{NoEstimate, Undetermined};
use inquisitor_values::TimeSpan;

use crate::conclude::{Figures, assemble, carryover_of_period, estimate_each, judge_period};
use crate::division::DividedReadings;
use crate::draft::Draft;
use crate::estimate::Meaning;
use crate::inventory::Inventory;
use crate::part::Part;
use crate::prepare::with_evidence;
use crate::requirements::{self, Answer, Answers, Carryover, Evidence};
use crate::revisions::Combined;
use crate::table::Table;
use crate::trace::traces_by;

/// Returns the finding that [`conclude_period`](crate::conclude_period) gives for the same readings, except that a
/// quantity has no estimate if several parts have readings of it. Returns `None` if `stop` was set.
pub fn conclude_in_parts(
    stop: &AtomicBool,
    question: &Combined,
    own: &DividedReadings,
    with_lead_in: &DividedReadings,
    carryover: &Carryover,
) -> Option<Draft> {
    let plan = &question.plan;
    let carryover = carryover_of_period(question, carryover);
    let pass = Pass { plan, carryover: &carryover, stop };

    let mut answers = JoinedAnswers::default();
    pass.each_part(with_lead_in, |number, carryover| {
        answers.add(judge_period(stop, question, &with_lead_in.load(plan, number), carryover));
    })?;
    let answered = answers.finish(plan).findings;

    let draft = with_evidence(plan, &own.outline, &[], None, &carryover, stop, |outline, _| {
        let figures = pass.figures(own, outline)?;
        Some(assemble(outline, figures, &[], &carryover, &mut Carryover::default(), Some(answered)))
    });
    if stop.load(Ordering::Relaxed) { None } else { draft }
}

/// A pass over all parts.
struct Pass<'a> {
    plan: &'a Plan,
    carryover: &'a Carryover,
    stop: &'a AtomicBool,
}

impl Pass<'_> {
    /// Calls `visit` with the number of each part, and a carryover that limits the judge to that part.
    fn each_part(&self, readings: &DividedReadings, mut visit: impl FnMut(usize, &Carryover)) -> Option<()> {
        let shortest = self.shortest_intervals(readings);
        let mut carryover = self.carryover.clone();
        for number in 0..readings.part_count() {
            if self.stop.load(Ordering::Relaxed) {
                return None;
            }
            carryover.part =
                Some(Part { shortest_intervals: shortest.clone(), ..readings.part(self.plan, number) });
            visit(number, &carryover);
        }
        Some(())
    }

    /// Finds [`Part::shortest_intervals`] for the quantities that need a default `max_gap`.
    fn shortest_intervals(&self, readings: &DividedReadings) -> BTreeMap<String, TimeSpan> {
        let Self { plan, carryover, stop } = *self;
        let without_max_gap = plan.requirements.iter().filter(|asked| asked.max_gap.is_none());
        let quantities = BTreeSet::from_iter(without_max_gap.map(|asked| &asked.quantity));
        let mut shortest = BTreeMap::new();
        for number in 0..readings.part_count() {
            if quantities.is_empty() || stop.load(Ordering::Relaxed) {
                break;
            }
            let part = readings.part(plan, number);
            with_evidence(plan, &readings.load(plan, number), &[], None, carryover, stop, |evidence, _| {
                for &quantity in &quantities {
                    if let Some(own) = shortest_interval(evidence, &part, quantity) {
                        let known = shortest.entry(quantity.clone()).or_insert(own);
                        *known = own.min(*known);
                    }
                }
            });
        }
        shortest
    }

    fn figures(&self, readings: &DividedReadings, outline: &Evidence<'_, '_>) -> Option<Figures> {
        let Self { plan, stop, .. } = *self;
        let parts_of = parts_of_quantities(plan, readings, outline.table);
        let mut answers = JoinedAnswers::default();
        let mut inventory = Inventory::default();
        let mut estimated = Vec::new();
        let mut undetermined = Vec::new();
        self.each_part(readings, |number, carryover| {
            with_evidence(
                plan,
                &readings.load(plan, number),
                &[],
                None,
                carryover,
                stop,
                |evidence, exclusions| {
                    answers.add(requirements::judge_subjects(evidence, carryover).0);
                    inventory.join(Inventory::of(evidence, &exclusions), outline);
                    let is_own = |quantity: &str| {
                        parts_of.get(quantity).is_some_and(|parts| parts.iter().eq([&number]))
                    };
                    let (found, refused) = estimate_each(evidence, Meaning::Record, None, is_own);
                    estimated.extend(found);
                    undetermined.extend(refused);
                },
            );
        })?;
        let table = outline.table;
        for (quantity, unit) in table.quantities.iter().zip(outline.units) {
            let is_categorical =
                unit.is_none() && inventory.observations.iter().any(|one| one.quantity == *quantity);
            if !is_categorical && parts_of.get(quantity).is_some_and(|parts| parts.len() > 1) {
                undetermined.push(Undetermined::new(quantity, NoEstimate::JudgedApart));
            }
        }
        estimated.sort_by_key(|one| table.quantity_named(&one.estimate.quantity));
        undetermined.sort_by_key(|one| table.quantity_named(&one.quantity));
        Some(Figures {
            estimated,
            undetermined,
            inventory,
            answers: answers.finish(plan),
            checks: Vec::new(),
        })
    }
}

fn shortest_interval(evidence: &Evidence<'_, '_>, part: &Part, quantity: &str) -> Option<TimeSpan> {
    let Evidence { table, judged, channels, .. } = *evidence;
    let mut traces = traces_by(table, table.runs(), judged, table.quantity_named(quantity)?, |row| {
        channels.subject_of(table, row)
    });
    traces.retain(|(_, trace)| part.has(table.instruments[trace.instrument as usize]));
    traces.iter().filter_map(|(_, trace)| trace.sampling_interval).min()
}

/// Returns the numbers of the parts that have readings of each quantity.
fn parts_of_quantities<'a>(
    plan: &Plan,
    readings: &DividedReadings,
    outline: &Table<'a>,
) -> BTreeMap<&'a str, BTreeSet<usize>> {
    let mut parts: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
    for row in outline.firsts() {
        let quantity = outline.quantities[outline.quantity[row as usize] as usize];
        parts.entry(quantity).or_default().extend(readings.part_of(plan, &outline.observed(row).instrument));
    }
    parts
}

/// The answers of the parts so far, by the id of their requirement.
#[derive(Default)]
struct JoinedAnswers(BTreeMap<String, Answer>);

impl JoinedAnswers {
    fn add(&mut self, answers: Vec<Answer>) {
        for answer in answers {
            if let Some(known) = self.0.get_mut(&answer.finding.id) {
                known.join(answer);
            } else {
                self.0.insert(answer.finding.id.clone(), answer);
            }
        }
    }

    fn finish(mut self, plan: &Plan) -> Answers {
        let answers = plan
            .requirements
            .iter()
            .map(|asked| self.0.remove(&asked.id).expect("each requirement is in a part"));
        Answers::of(plan, answers.collect())
    }
}
