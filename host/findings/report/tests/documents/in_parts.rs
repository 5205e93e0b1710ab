//! A range that is judged one sensor at a time gets the finding and the report that it gets at once.
//! `INQUISITOR_RANGES` sets the number of seeds in the slow tier.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::{Combined, Replaced};
use inquisitor_decision::{
    Carryover, DividedReadings, Division, Observations, conclude_in_parts, conclude_period,
};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{
    Artifact, ArtifactFormat, ArtifactKind, Axiom, Calendar, Monitoring, PeriodLength, Requirement, Subject,
};
use inquisitor_model::cause::Cause;
use inquisitor_model::finding::{Finding, NoEstimate};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Observed, Series, Value};
use inquisitor_model::reserved::{CHANNEL, IMPORTED};
use inquisitor_report::{ReportInput, render, word};
use inquisitor_values::Timestamp;
use serde_json::json;

use crate::common::{DAY, MINUTE, START, reading, violated};

static NEVER: AtomicBool = AtomicBool::new(false);
/// A sensor has one reading in each slot of half an hour. The range begins with the slot `LEAD_IN`.
const SLOTS: u64 = 90;
const LEAD_IN: u64 = 10;

fn slot(number: u64) -> Timestamp {
    START + number * 30 * MINUTE
}

struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }

    fn one_in(&mut self, cases: u64) -> bool {
        self.below(cases) == 0
    }
}

/// Turns the plan of a shipment into a watch, which may have periods, a consensus, edits and an import.
fn question(dice: &mut Dice, mut plan: Plan) -> Combined {
    plan.analysis = Default::default();
    for planned in plan.instruments.values_mut() {
        planned.probe_interval = Some(30 * MINUTE);
        if dice.one_in(2) {
            planned.calibrations.clear();
        }
    }
    if dice.one_in(2) {
        let calendar = Some(Calendar { length: PeriodLength::Day, time_zone: "UTC".into() });
        plan.monitoring = Some(Monitoring { remind: DAY, receivers: Vec::new(), calendar, time_zone: None });
    }
    if dice.one_in(3) {
        plan.falsification
            .axioms
            .push(Axiom::Frozen { quantity: "temperature".into(), longest: 300 * MINUTE });
    }
    let for_all = &mut plan.requirements[0];
    for_all.allow[0].in_total = Some(300 * MINUTE);
    if dice.one_in(2) {
        for_all.max_gap = None;
    }
    let for_all = for_all.clone();
    let of = |ids: &[&str]| Requirement {
        id: ids.concat(),
        instruments: ids.iter().map(|id| format!("logger-{id}")).collect(),
        ..for_all.clone()
    };
    match dice.below(4) {
        0 => plan.requirements = vec![of(&["d", "a"]), of(&["b"])],
        1 => plan.requirements.push(Requirement { of: Some(Subject::Consensus), ..of(&["a", "c"]) }),
        _ => {}
    }

    let mut replaced = Vec::new();
    for edit in 0..dice.below(3) {
        replaced.push(Replaced { plan: plan.clone(), until: slot(45 + 20 * edit) });
        match dice.below(3) {
            0 => plan.requirements[0].max = Some(9.0 + edit as f64),
            1 => plan.instruments.get_mut("logger-c").unwrap().probe_interval = Some((31 + edit) * MINUTE),
            _ => drop(plan.falsification.axioms.pop()),
        }
    }
    let mut question = if dice.one_in(2) {
        Combined::with_import(&plan, &replaced, &["logger-a"].into(), slot(35))
    } else {
        Combined::of(&plan, &replaced)
    };
    for asked in &mut question.plan.requirements {
        asked.from = asked.from.max(Some(slot(LEAD_IN)));
        asked.until = Some(asked.until.unwrap_or(Timestamp::MAX).min(slot(SLOTS)));
    }
    question
}

/// Makes up the temperatures of a probe, with one of the faults that real ones have.
fn temperatures(dice: &mut Dice) -> Series {
    let mut rows = Vec::from_iter((0..SLOTS).map(|at| (slot(at), 4.0 + dice.below(200) as f64 / 100.0)));
    let from = dice.below(SLOTS - 25) as usize;
    let stretch = from..from + 1 + dice.below(24) as usize;
    let mut unit = "Cel";
    let mut uncertainties = vec![0.1];
    match dice.below(24) {
        0..=2 => rows[stretch].iter_mut().for_each(|row| row.1 += 5.0),
        3 => rows[from..from + 25].iter_mut().for_each(|row| row.1 = 5.0),
        4 | 5 => drop(rows.drain(stretch)),
        6 => drop(rows.remove(from)),
        7 | 8 => rows[from].1 = [450.0, -127.0, 40.0, 2.05][dice.below(4) as usize],
        9 => rows = vec![rows[from]],
        10 => rows.clear(),
        11 => uncertainties.clear(),
        12 => {
            unit = "K";
            rows.iter_mut().for_each(|row| row.1 += 273.15);
        }
        _ => {}
    }
    let mut attributes = BTreeMap::from([(IMPORTED.to_owned(), Value::Boolean(dice.one_in(2)))]);
    if dice.one_in(5) {
        attributes.insert("inquisitor:offset".to_owned(), Value::Number(0.25));
    }
    let (times, values) = rows.into_iter().unzip();
    Series {
        quantity: "temperature".into(),
        unit: unit.into(),
        times,
        values,
        uncertainties,
        confidence: 1.0,
        attributes,
    }
}

fn sensors(dice: &mut Dice, plan: &Plan) -> BTreeMap<String, Vec<Series>> {
    let copied = temperatures(dice);
    let mut all = BTreeMap::new();
    for id in plan.instruments.keys() {
        let mut series = vec![temperatures(dice)];
        match dice.below(6) {
            0 | 1 => series = vec![copied.clone()],
            2 => series.push(Series { quantity: "battery".into(), unit: "V".into(), ..temperatures(dice) }),
            3 => {
                series.push(temperatures(dice));
                for (one, channel) in series.iter_mut().zip(["top", "bottom"]) {
                    one.attributes.insert(CHANNEL.to_owned(), Value::Text(channel.into()));
                }
            }
            _ => {}
        }
        all.insert(id.to_string(), series);
    }
    all
}

/// Returns the observations of each sensor from this time on, with one for each version of its instrument.
fn observations(
    question: &Combined,
    sensors: &BTreeMap<String, Vec<Series>>,
    start: Timestamp,
) -> BTreeMap<String, Vec<Observed>> {
    let mut all = BTreeMap::new();
    for (id, whole) in sensors {
        let earlier =
            question.renamed.iter().filter(|(own, ..)| own == id).map(|(_, until, name)| (name, *until));
        let mut from = start;
        let mut versions = Vec::new();
        for (name, until) in earlier.chain([(id, slot(SLOTS))]) {
            let mut series = whole.clone();
            for one in &mut series {
                let rows = one.times.iter().copied().zip(one.values.iter().copied());
                (one.times, one.values) = rows.filter(|(time, _)| (from..until).contains(time)).unzip();
            }
            series.retain(|one| !one.values.is_empty());
            if !series.is_empty() {
                let readings =
                    ["shut", "open", "shut"].map(|door| reading("door", Value::Text(door.into()), "1", None));
                let observation = Observation { readings: readings.into(), series };
                versions.push(Observed {
                    instrument: name.as_str().into(),
                    step: format!("observe-{id}"),
                    time: until,
                    observation,
                });
            }
            from = until;
        }
        all.insert(id.clone(), versions);
    }
    all
}

/// Returns the finding without the estimates of the quantities `apart`, and without the reasons that refer to estimates.
fn comparable(finding: &Finding, apart: &[&String]) -> serde_json::Value {
    let mut finding = finding.clone();
    finding.estimates.retain(|one| !apart.contains(&&one.quantity));
    finding.undetermined.retain(|one| !apart.contains(&&one.quantity));
    finding.reasons.clear();
    finding
        .reasons_details
        .retain(|reason| json!(reason)["estimate"].is_null() && json!(reason)["code"] != "undetermined");
    json!(finding)
}

#[test]
fn a_range_in_parts_has_the_finding_and_the_report_of_the_whole() {
    compare(20);
}

#[test]
#[ignore = "slow: judges sixty ranges twice"]
fn many_ranges_in_parts_are_judged_as_at_once() {
    compare(std::env::var("INQUISITOR_RANGES").map_or(60, |count| count.parse().unwrap()));
}

fn compare(seeds: u64) {
    let case = violated();
    let mut verdicts = BTreeSet::new();
    for seed in 0..seeds {
        let dice = &mut Dice(seed);
        let question = question(dice, case.plan.clone());
        let sensors = sensors(dice, &case.plan);
        let mut unread = Carryover::default();
        if dice.one_in(5) {
            unread.losses.add("logger-b", Loss::new(Part::Round, slot(70), slot(72), Cause::Damaged));
        }
        let division = Division::of(&question).packed(|_| 1, 1 + dice.below(2));
        assert!(division.parts().len() > 1, "seed {seed}");
        let [(own, own_in_parts), (longer, longer_in_parts)] = [slot(LEAD_IN), START].map(|start| {
            let all = observations(&question, &sensors, start);
            let whole = Vec::from_iter(all.values().flatten().cloned());
            (whole, DividedReadings::new(division.clone(), move |sensor| all[sensor].clone()))
        });

        let at_once = word(conclude_period(&NEVER, &question, &own, &longer, &unread).unwrap());
        let in_parts =
            word(conclude_in_parts(&NEVER, &question, &own_in_parts, &longer_in_parts, &unread).unwrap());
        let apart =
            in_parts.undetermined.iter().filter(|one| one.reason_detail == Some(NoEstimate::JudgedApart));
        let apart = Vec::from_iter(apart.map(|one| &one.quantity));
        assert_eq!(comparable(&in_parts, &apart), comparable(&at_once, &apart), "seed {seed}");
        verdicts.insert(format!("{:?}", at_once.verdict));

        // A PDF has all readings attached, but is slow to write.
        let format = if seed % 20 == 0 { ArtifactFormat::Pdf } else { ArtifactFormat::Html };
        let artifact =
            Artifact { kind: ArtifactKind::ComplianceReport, format, parameters: Default::default() };
        let plan = &question.plan;
        let input = ReportInput { plan, edits: &question.edits, finding: &in_parts, ..case.input() };
        let [whole, divided] =
            [Observations::Whole(own), Observations::Divided(own_in_parts)].map(|readings| {
                render(&artifact, &input, &Numbers::of_observations(plan, &readings, &NEVER)).unwrap()
            });
        assert!(whole == divided, "seed {seed}: the reports differ");
    }
    assert_eq!(verdicts.len(), 3, "{verdicts:?}");
}

#[test]
fn an_axiom_that_may_compare_instruments_keeps_them_together_even_after_an_edit_has_removed_it() {
    let mut plan = violated().plan;
    plan.instruments.values_mut().for_each(|planned| planned.probe_interval = Some(MINUTE));
    let parts = |earlier: Plan| {
        Division::of(&Combined::of(&plan, &[Replaced { plan: earlier, until: START }])).parts().len()
    };
    assert_eq!(parts(plan.clone()), 4);
    let mut earlier = plan.clone();
    earlier.falsification.axioms.push(Axiom::Expression { expression: "value > 0".into() });
    assert_eq!(parts(earlier), 1);
}
