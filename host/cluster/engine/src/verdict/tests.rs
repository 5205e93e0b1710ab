//! A checkpoint saves work, and changes no result.

#[path = "../../../../findings/decision/tests/decision/common/mod.rs"]
mod common;

use inquisitor_codec::archive::Provenance;
use inquisitor_decision::revisions::Combined;
use inquisitor_manifest::spec::{Allowance, Requirement, Subject};
use inquisitor_model::finding::Verdict::{Falsified, Inconclusive, Verified};
use inquisitor_model::reading::Series;
use inquisitor_values::json::Json as _;

use self::common::{SECOND, START, cold_chain, fridge, noise, of_series, plan, shifted_by, temperatures};
use super::*;
use crate::periods::judge::{judge, question};

const SECONDS: i64 = 150;

static NEVER: AtomicBool = AtomicBool::new(false);

/// A reading with the seconds of its date and of its arrival.
#[derive(Clone, Copy)]
struct Row {
    instrument: &'static str,
    date: i64,
    arrival: i64,
    value: f64,
}

fn watch(ids: &[&str], asked: Requirement) -> Plan {
    let mut plan = plan(ids);
    plan.requirements = vec![asked];
    plan.execution.history = 10;
    plan.instruments.values_mut().for_each(|instrument| instrument.probe_interval = Some(SECOND));
    plan
}

/// Returns one value a second, which arrives at once.
fn steady(instrument: &'static str) -> Vec<Row> {
    let value = |second: i64| 5.0 + 0.03 * libm::sin(second as f64 + f64::from(instrument.as_bytes()[0]));
    (0..SECONDS)
        .map(|second| Row { instrument, date: second, arrival: second, value: value(second) })
        .collect()
}

fn series(rows: &[Row], now: i64) -> Archive {
    let mut archive = Archive::default();
    for row in rows.iter().filter(|row| row.arrival <= now && !row.value.is_nan()) {
        let column = Series { times: vec![shifted_by(START, row.date)], ..temperatures(&[row.value], 0.1) };
        archive.add_round(of_series(row.instrument, column), Provenance::default(), false);
    }
    archive.filtered(|_| true)
}

fn circumstances(verdict: &Verdict, second: i64) -> Circumstances {
    let clock = Clock { since: START, now: shifted_by(START, second), has_ended: second == SECONDS - 1 };
    let mut unread = Carryover::default();
    unread.joined.clone_from(&verdict.joined);
    Circumstances { clock, unread, failures: Vec::new(), pauses: Vec::new() }
}

/// Follows the rows as a driver does, with a finding every `step` seconds. Returns the last finding, and the number of
/// checkpoints that were made.
fn follow(plan: &Plan, mut verdict: Verdict, rows: &[Row], step: i64) -> (Finding, usize) {
    let mut blobs = BTreeMap::<Digest, Vec<u8>>::new();
    for second in 0..SECONDS {
        for row in rows.iter().filter(|row| row.arrival == second && row.date >= 0) {
            verdict.rewind(shifted_by(START, row.date));
        }
        let last = verdict.checkpoints.last().map(|(_, blob)| Checkpoint::from_json(&blobs[blob]).unwrap());
        let checkpoint = last.unwrap_or_default();
        let readings = series(rows, second).filtered(|time| Some(time) >= checkpoint.continues_from(plan));
        let circumstances = circumstances(&verdict, second);
        if circumstances.clock.has_ended {
            return (
                checkpoint.conclude(plan, &circumstances, readings, None, &NEVER).unwrap().0,
                blobs.len(),
            );
        }
        if second % step == step - 1
            && let Some(until) = checkpoint.next_end(plan, &readings, circumstances.clock.now)
        {
            let covered = readings.filtered(|time| time < until);
            let json =
                checkpoint.advance(plan, &circumstances, covered, until, &NEVER).unwrap().to_json().unwrap();
            verdict.add(until, Digest::of(&json));
            blobs.insert(Digest::of(&json), json);
        }
    }
    unreachable!("the last second ends the watch")
}

fn new_verdict() -> Verdict {
    Verdict::new(START, Checkpoint::default())
}

/// Returns records with stretches that are warm, missing or late.
fn situation(seed: u64, ids: &[&'static str]) -> Vec<Row> {
    let mut numbers = noise(seed).map(|number| (number.abs() * 1e6) as usize);
    let mut below = |end: usize| numbers.next().unwrap() % end;
    let mut all = Vec::new();
    for id in ids {
        let mut rows = steady(id);
        for _ in 0..below(3) {
            let start = 1 + below(130);
            let value = [11.0, 11.0, f64::NAN][below(3)];
            rows[start..=start + below(9)].iter_mut().for_each(|row| row.value = value);
        }
        for _ in 0..below(4) {
            let start = below(130);
            let arrival = (start + 12 + below(120)).min(SECONDS as usize - 1) as i64;
            rows[start..=start + below(12)].iter_mut().for_each(|row| row.arrival = arrival);
        }
        all.extend(rows);
    }
    all
}

#[test]
fn checkpoints_and_the_order_of_arrival_change_no_figure_of_the_range() {
    let mut verdicts = Vec::new();
    for seed in 0..36 {
        let (ids, of) = [
            (&["a"][..], None),
            (&["a", "b"], Some(Subject::EachInstrument)),
            (&["a", "b", "c"], Some(Subject::Consensus)),
        ][seed as usize % 3];
        let rows = situation(seed, ids);
        let allowance =
            Allowance { per_excursion: Some(6 * SECOND), in_total: Some(9 * SECOND), ..Allowance::default() };
        let plan =
            watch(ids, Requirement { allow: vec![allowance], max_gap: Some(4 * SECOND), of, ..fridge() });
        let (running, checkpoints) = follow(&plan, new_verdict(), &rows, 7);
        assert!(checkpoints > 2, "seed {seed}");

        let span = START..shifted_by(START, SECONDS - 1) + TimeSpan::NANOSECOND;
        let all = series(&rows, SECONDS);
        let question = question(Combined::of(&plan, &[]), &span);
        let range =
            judge(&question, &span, all.clone(), &all, Archive::default(), &Carryover::default(), &NEVER)
                .unwrap();
        let [of_running, of_range] = [&running, &*range.draft].map(|finding| {
            let subjects = finding.requirements[0].subjects.iter();
            let figures = subjects.map(|one| {
                (one.decision, one.readings, one.assessed, one.gaps.clone(), one.excursions.clone())
            });
            (finding.verdict, Vec::from_iter(figures))
        });
        assert_eq!(of_running, of_range, "seed {seed}");
        verdicts.push(running.verdict);
    }
    for verdict in [Verified, Falsified, Inconclusive] {
        assert!(verdicts.contains(&verdict), "{verdict:?}");
    }
}

#[test]
fn checkpoints_change_no_verdict_of_a_belief() {
    let plan = Plan { requirements: Vec::new(), belief: Some(cold_chain()), ..watch(&["a"], fridge()) };
    for (value, expected) in [(5.0, Verified), (20.0, Falsified), (f64::NAN, Inconclusive)] {
        let mut rows = steady("a");
        rows[30..38].iter_mut().for_each(|row| row.value = value);
        for step in [SECONDS + 1, 40, 7] {
            let (finding, _) = follow(&plan, new_verdict(), &rows, step);
            assert_eq!(finding.verdict, expected, "{value}, every {step} s: {:?}", finding.reasons);
        }
    }
}

#[test]
fn a_new_file_is_judged_from_its_first_row_in_the_verdict() {
    let plan = watch(
        &["a", "b"],
        Requirement { of: Some(Subject::EachInstrument), max_gap: Some(30 * SECOND), ..fridge() },
    );
    let mut verdict = new_verdict();
    verdict.joined.insert("b".to_owned(), shifted_by(START, 140));
    for (first, expected) in
        [((141, 5.0), Verified), ((120, 5.0), Verified), ((120, 20.0), Falsified), ((-10, 20.0), Verified)]
    {
        let mut rows = steady("a");
        rows.extend([first, (142, 5.0)].map(|(date, value)| Row {
            instrument: "b",
            date,
            arrival: 142,
            value,
        }));
        let (finding, _) = follow(&plan, verdict.clone(), &rows, 7);
        assert_eq!(finding.verdict, expected, "{first:?}: {:?}", finding.reasons);
    }
}

#[test]
fn a_year_needs_few_checkpoints_and_a_late_reading_goes_back_in_proportion_to_its_age() {
    let hour = TimeSpan::from_mins(60);
    let mut verdict = Verdict::new(Timestamp::EPOCH, Checkpoint::default());
    let mut now = Timestamp::EPOCH;
    for _ in 0..365 * 24 {
        now += hour;
        verdict.add(now, Digest::default());
        assert!(verdict.checkpoints.len() <= 12);
    }
    for age in [1, 2, 5, 24, 100, 1000] {
        let mut rewound = verdict.clone();
        assert!(rewound.rewind(now - hour * age));
        let (last, _) = rewound.checkpoints.last().unwrap();
        assert!((hour * age..=hour * age * THINNING).contains(&now.since(*last)), "{age} h");
    }
    assert!(!verdict.rewind(now));
}
