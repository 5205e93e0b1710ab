//! Measures how often the 95 % interval contains the true value, by simulation with fixed seeds.

use std::fmt::Write as _;

use inquisitor_decision::conclude;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Calibration, CalibrationPoint};

use crate::common::{normal, of_series, plan, temperatures};

const TRIALS: u64 = 500;
const TRUTH: f64 = 20.0;
/// The maximum fraction of all trials whose interval may miss the true value. It applies to cases in which
/// most trials get no interval.
const MOST_MISSED: f64 = 0.06;
/// The standard uncertainty in kelvin that each instrument states for its systematic error.
const STATED: f64 = 0.1;

/// An additional fault of the simulated instruments.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Trouble {
    /// No further problem: only scatter, and the systematic error that the instruments state.
    None,
    /// The instruments differ, and state no accuracy.
    Differences,
    /// The instruments' real errors are twice as large as they state. With only two instruments, this cannot
    /// be detected if they happen to agree.
    FalseStatements,
    /// All instruments were calibrated against the same reference, and share its error.
    SharedReference,
    /// Each reading depends on the one before (lag-1 correlation 0.9).
    Memory,
    /// Like `Memory`, but the instruments state no accuracy.
    MemoryAlone,
}

impl Trouble {
    const ALL: [(Self, &str); 6] = [
        (Self::None, "correct accuracy"),
        (Self::Differences, "no stated accuracy"),
        (Self::SharedReference, "shared reference"),
        (Self::Memory, "autocorrelation"),
        (Self::MemoryAlone, "autocorrelation, no stated accuracy"),
        (Self::FalseStatements, "understated errors"),
    ];
}

fn calibrated(ids: &[&str]) -> Plan {
    let mut plan = plan(ids);
    for instrument in plan.instruments.values_mut() {
        let point = CalibrationPoint {
            at: TRUTH,
            correction: 0.0,
            expanded_uncertainty: 2.0 * STATED,
            coverage_factor: 2.0,
        };
        let shared = Some("bath".to_owned());
        instrument.calibrations.push(Calibration { points: vec![point], shared, ..Calibration::default() });
    }
    plan
}

/// Simulates one trial, and returns whether the interval contains the true value. Returns `None` if the
/// finding states no interval.
fn covers(plan: &Plan, ids: &[&str], readings: usize, trouble: Trouble, seed: u64) -> Option<bool> {
    let mut random = normal(seed);
    let mut draw = move || random.next().unwrap_or_default();
    let shared = if trouble == Trouble::SharedReference { STATED * draw() } else { 0.0 };
    let states_nothing = matches!(trouble, Trouble::Differences | Trouble::MemoryAlone);
    let observations: Vec<_> = ids
        .iter()
        .map(|id| {
            let differ = matches!(trouble, Trouble::Differences | Trouble::FalseStatements);
            let difference = if differ { 2.0 * STATED * draw() } else { 0.0 };
            let own = difference + STATED * draw();
            // If there is only one instrument and it states no accuracy, give it no systematic error, because
            // no method could detect that error.
            let error = TRUTH + shared + if states_nothing && ids.len() == 1 { 0.0 } else { own };
            let memory =
                if matches!(trouble, Trouble::Memory | Trouble::MemoryAlone) { 0.9_f64 } else { 0.0 };
            let mut state = draw();
            let values: Vec<f64> = (0..readings)
                .map(|_| {
                    state = memory * state + (1.0 - memory * memory).sqrt() * draw();
                    error + if readings > 1 { 0.2 * state } else { 0.0 }
                })
                .collect();
            of_series(id, temperatures(&values, if states_nothing { f64::NAN } else { STATED }))
        })
        .collect();
    let estimate = conclude(plan, &observations, &[]).estimates.first()?.clone();
    estimate.expanded_uncertainty.map(|expanded| (estimate.value - TRUTH).abs() <= expanded)
}

/// Returns the rows of the manual's coverage table for one kind of fault.
fn rows(trouble: Trouble, name: &str, lengths: &[usize]) -> String {
    let ids = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];
    let mut rows = String::new();
    for count in [1, 2, 3, 5, 10] {
        let ids = &ids[..count];
        let plan = if trouble == Trouble::SharedReference { calibrated(ids) } else { plan(ids) };
        write!(rows, "| {name} | {count} |").unwrap();
        for &readings in lengths {
            let outcomes: Vec<bool> =
                (0..TRIALS).filter_map(|seed| covers(&plan, ids, readings, trouble, seed)).collect();
            let stated = outcomes.len() as f64;
            let missed = outcomes.iter().filter(|held| !**held).count() as f64;
            let covered = 1.0 - missed / stated;
            let withheld = 1.0 - stated / TRIALS as f64;
            assert!(
                trouble == Trouble::FalseStatements
                    || covered >= 0.93
                    || missed <= MOST_MISSED * TRIALS as f64,
                "{name}, {count} instruments, {readings} readings: {covered} of {stated}"
            );
            match withheld {
                0.0 => write!(rows, " {:.1} % |", 100.0 * covered).unwrap(),
                1.0 => rows.push_str(" none stated |"),
                _ => {
                    write!(rows, " {:.1} % ({:.0} % withheld) |", 100.0 * covered, 100.0 * withheld).unwrap();
                }
            }
        }
        rows.push('\n');
    }
    rows
}

fn table(lengths: &[usize]) -> String {
    std::thread::scope(|scope| {
        let all = Trouble::ALL.map(|(trouble, name)| scope.spawn(move || rows(trouble, name, lengths)));
        all.map(|rows| rows.join().unwrap()).concat()
    })
}

#[test]
fn an_interval_of_95_percent_holds_the_truth_that_often_for_ten_readings() {
    table(&[10]);
}

#[test]
#[ignore = "slow: simulates thousands of records"]
fn an_interval_of_95_percent_holds_the_truth_that_often() {
    table(&[1, 10, 100]);
}

#[test]
#[ignore = "slow: computes for minutes"]
fn the_interval_holds_the_truth_in_long_records_too() {
    let rows = table(&[1, 10, 100, 1000]);
    let head = "| scenario | instruments | 1 reading | 10 | 100 | 1,000 |\n|---|--:|--:|--:|--:|--:|\n";
    // The last digits depend on the machine's cosine, so the table is written but not compared.
    crate::common::manual::write_table("docs/design/statistics.md", "coverage", &format!("{head}{rows}"));
}
