//! A takeover that asks the same question, as for a new build of a plugin, changes no result.

use inquisitor_decision::{Carryover, Clock, Draft, conclude_running};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Requirement, Subject};
use inquisitor_model::finding::Verdict;
use inquisitor_model::reading::{Observed, Series};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::common::{
    SECOND, START, cold_chain, fridge, noise, of_series, over_a_file, plan, shifted_by, temperatures, why,
};

const HISTORY: usize = 20;
const ROUNDS: i64 = 90;

fn watch(ids: &[&str], is_file: bool, asked: &Requirement) -> Plan {
    let mut plan = if is_file { over_a_file(ids) } else { plan(ids) };
    plan.requirements = vec![asked.clone()];
    plan.execution.history = HISTORY as u32;
    plan.instruments.values_mut().for_each(|instrument| instrument.probe_interval = Some(SECOND));
    plan
}

fn rows(id: &str, now: Timestamp, readings: &[(i64, f64)]) -> Observed {
    let (times, values): (_, Vec<f64>) =
        readings.iter().map(|(second, value)| (shifted_by(START, *second), *value)).unzip();
    Observed { time: now, ..of_series(id, Series { times, ..temperatures(&values, 0.1) }) }
}

/// Watches one value a second, of which NaN is a missing one. A successor takes over before each of the `takeovers`.
fn run(plan: &Plan, values: &[f64], takeovers: &[i64]) -> Draft {
    let readings: Vec<(i64, f64)> =
        (0..).zip(values.iter().copied()).filter(|(_, value)| !value.is_nan()).collect();
    let mut memory = Carryover::default();
    let mut kept = Vec::new();
    let mut since = START;
    let mut last = None;
    for second in 0..ROUNDS {
        let now = shifted_by(START, second);
        let mut first_row = second;
        if takeovers.contains(&second) {
            let at = now - TimeSpan::NANOSECOND;
            let clock = Clock { since, now: at + plan.settling(), has_ended: false };
            memory = conclude_running(plan, &kept, &[], clock, &memory).1.continued(plan, plan, since, at);
            kept.clear();
            since = at;
            if plan.substrate.is_some() {
                // The successor reads the file from its start.
                first_row = 0;
            }
        }
        let new =
            Vec::from_iter(readings.iter().copied().filter(|(time, _)| (first_row..=second).contains(time)));
        if !new.is_empty() {
            kept.push(rows("a", now, &new));
        }
        kept.drain(..kept.len().saturating_sub(HISTORY));
        let clock = Clock { since, now, has_ended: second == ROUNDS - 1 };
        let (finding, next) = conclude_running(plan, &kept, &[], clock, &memory);
        memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
        last = Some(finding);
    }
    last.unwrap()
}

/// Returns a record with up to two stretches that are warm or missing, and the seconds of three takeovers.
fn situation(seed: u64) -> (Vec<f64>, Vec<i64>) {
    let mut numbers = noise(seed).map(|number| (number.abs() * 1e6) as usize);
    let mut below = |end: usize| numbers.next().unwrap() % end;
    let mut values: Vec<f64> = (0..ROUNDS).map(|second| 5.0 + 0.03 * (second as f64).sin()).collect();
    for _ in 0..below(3) {
        let start = 1 + below(75);
        let length = 1 + below(9);
        values[start..start + length].fill([11.0, 11.0, f64::NAN][below(3)]);
    }
    (values, vec![1 + below(88) as i64, 1 + below(88) as i64, 1 + below(88) as i64])
}

#[test]
fn takeovers_change_no_figure_of_a_requirement() {
    let mut verdicts = Vec::new();
    for seed in 0..60 {
        let (values, takeovers) = situation(seed);
        let allowance =
            Allowance { per_excursion: Some(6 * SECOND), in_total: Some(9 * SECOND), ..Allowance::default() };
        let from = (seed % 3 == 0).then_some(START);
        let asked = Requirement { allow: vec![allowance], max_gap: Some(4 * SECOND), from, ..fridge() };
        let plan = watch(&["a"], seed % 2 == 0, &asked);
        let whole = run(&plan, &values, &[]);
        let continued = run(&plan, &values, &takeovers);
        assert_eq!(continued.verdict, whole.verdict, "seed {seed}: {}", why(&continued));
        let [whole_figures, figures] = [&whole, &continued].map(|finding| {
            let requirement = &finding.requirements[0];
            let subject = &requirement.subjects[0];
            (
                requirement.from,
                subject.from,
                subject.readings,
                subject.assessed,
                subject.gaps.clone(),
                subject.excursions.clone(),
            )
        });
        assert_eq!(figures, whole_figures, "seed {seed}");
        verdicts.push(whole.verdict);
    }
    for verdict in [Verdict::Verified, Verdict::Falsified, Verdict::Inconclusive] {
        assert!(verdicts.contains(&verdict), "{verdict:?}");
    }
}

#[test]
fn takeovers_change_no_verdict_of_a_belief() {
    let plan =
        Plan { requirements: Vec::new(), belief: Some(cold_chain()), ..watch(&["a"], false, &fridge()) };
    for (value, expected) in
        [(5.0, Verdict::Verified), (20.0, Verdict::Falsified), (f64::NAN, Verdict::Inconclusive)]
    {
        let mut values: Vec<f64> = (0..ROUNDS).map(|second| 5.0 + 0.03 * (second as f64).sin()).collect();
        values[30..38].fill(value);
        for takeovers in [&[][..], &[40], &[33, 70]] {
            let finding = run(&plan, &values, takeovers);
            assert_eq!(finding.verdict, expected, "{value}, {takeovers:?}: {}", why(&finding));
        }
    }
}

#[test]
fn a_new_file_is_judged_from_its_first_row_in_the_verdict() {
    let asked = Requirement { of: Some(Subject::EachInstrument), max_gap: Some(30 * SECOND), ..fridge() };
    let before = watch(&["a"], true, &asked);
    let mut after = watch(&["a", "b"], true, &asked);
    after.instruments.get_mut("b").unwrap().parameters.insert("file".into(), "b".into());
    let at = shifted_by(START, 100);
    let now = shifted_by(START, 101);
    let of_a = Vec::from_iter((0..=100).map(|second| (second, 5.0)));
    let clock = Clock { since: START, now: at + before.settling(), has_ended: false };
    let (_, memory) = conclude_running(&before, &[rows("a", at, &of_a)], &[], clock, &Carryover::default());
    let memory = memory.continued(&before, &after, START, at);
    for (of_b, expected) in [
        (&[(101, 5.0)][..], Verdict::Verified),
        (&[(90, 5.0), (101, 5.0)], Verdict::Verified),
        (&[(90, 20.0), (101, 5.0)], Verdict::Falsified),
        (&[(-10, 20.0), (101, 5.0)], Verdict::Verified),
    ] {
        let observed = [rows("a", now, &of_a), rows("b", now, of_b)];
        let (finding, _) =
            conclude_running(&after, &observed, &[], Clock { since: at, now, has_ended: false }, &memory);
        assert_eq!(finding.verdict, expected, "{of_b:?}: {}", why(&finding));
    }
}
