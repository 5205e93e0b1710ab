//! Calculates yield and Cpk.
//!
//! - An aborted run says nothing about its unit, so it counts in no yield.
//! - An undecided run counts as not passed.
//! - The first-pass yield uses the first finding of each unit. Everything else uses the latest finding, so that a
//!   retested unit counts once.

use std::collections::BTreeMap;

use inquisitor_api_types::units::{CheckStatistics, YieldReport};

use super::{Run, RunResult};

/// Numbers the attempts of each unit in `runs`, which are sorted oldest first, and returns their statistics.
pub(super) fn report(
    runs: &mut [Run],
    checks: Vec<CheckStatistics>,
    unit_input: Option<String>,
) -> YieldReport {
    let mut report = YieldReport { runs: runs.len(), checks, ..YieldReport::default() };
    let mut values = vec![Vec::new(); report.checks.len()];
    for mut positions in by_unit(runs, unit_input.as_deref()) {
        let all = positions.len();
        positions.retain(|position| runs[*position].result != RunResult::Aborted);
        report.aborted_runs += all - positions.len();
        let (Some(&first), Some(&latest)) = (positions.first(), positions.last()) else {
            report.untested += 1;
            continue;
        };
        for (earlier, position) in positions.into_iter().enumerate() {
            runs[position].attempt = Some(earlier + 1);
        }
        runs[latest].is_latest = true;
        report.units += 1;
        report.passed_first += usize::from(runs[first].result == RunResult::Pass);
        match runs[latest].result {
            RunResult::Pass => report.passed += 1,
            RunResult::Fail => report.failed += 1,
            RunResult::Undecided | RunResult::Aborted => report.undecided += 1,
        }
        for outcome in &runs[latest].outcomes {
            let check = &mut report.checks[outcome.check];
            check.units += 1;
            check.conforming += usize::from(outcome.conforms);
            values[outcome.check].extend(outcome.value);
        }
    }
    for (check, values) in report.checks.iter_mut().zip(&values) {
        describe(check, values);
    }
    report.first_pass_yield = share(report.passed_first, report.units);
    report.final_yield = share(report.passed, report.units);
    YieldReport { unit_input, ..report }
}

/// Returns the positions of each unit's runs. A run without a value for `unit_input` is a unit of its own.
fn by_unit(runs: &[Run], unit_input: Option<&str>) -> Vec<Vec<usize>> {
    let mut named: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    let mut units = Vec::new();
    for (position, run) in runs.iter().enumerate() {
        match unit_input.and_then(|name| run.inquiry.inputs.get(name)) {
            Some(name) if !name.is_empty() => named.entry(name).or_default().push(position),
            _ => units.push(vec![position]),
        }
    }
    units.extend(named.into_values());
    units
}

fn share(part: usize, whole: usize) -> Option<f64> {
    if whole == 0 { None } else { Some(part as f64 / whole as f64) }
}

/// Fills in the statistics of a check from the values of its units.
fn describe(check: &mut CheckStatistics, values: &[f64]) {
    check.share = share(check.conforming, check.units);
    check.values = values.len();
    let Some(&first) = values.first() else { return };
    // Summing the differences from the first value gives equal values a deviation of exactly 0.
    let count = values.len() as f64;
    let mean = first + values.iter().map(|value| value - first).sum::<f64>() / count;
    check.mean = Some(mean);
    if values.len() < 2 {
        return;
    }
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    let deviation = (squares / (count - 1.0)).sqrt();
    check.standard_deviation = Some(deviation);
    let margins = [check.min.map(|min| mean - min), check.max.map(|max| max - mean)];
    if deviation > 0.0 {
        check.cpk = margins.into_iter().flatten().reduce(f64::min).map(|margin| margin / (3.0 * deviation));
    }
}

#[cfg(test)]
pub(super) mod tests {
    use inquisitor_conductor::{Summary, SummaryStage};
    use inquisitor_policy::Origin;
    use inquisitor_values::{Digest, InquiryId, Timestamp};

    use super::super::checks::Outcome;
    use super::RunResult::{Aborted, Fail, Pass, Undecided};
    use super::*;

    pub(in super::super) fn run(serial: &str, result: RunResult, value: Option<f64>) -> Run {
        let inquiry = Summary {
            id: InquiryId::new("q"),
            sequence: 0,
            manifest: Digest::of(b""),
            manifest_digest: "cd".to_owned(),
            manifest_id: "supply".to_owned(),
            name: "Supply".to_owned(),
            tenant: "default".into(),
            kind: None,
            tags: Vec::new(),
            inputs: [("serial".to_owned(), serial.to_owned())].into(),
            origin: Origin::Local,
            continuous: false,
            submitted: Timestamp::EPOCH,
            cancel_requested: None,
            steps: 1,
            recorded: 1,
            missed: 0,
            queued: false,
            stage: SummaryStage::Running,
        };
        let mut outcomes = Vec::new();
        if result != Aborted {
            outcomes.push(Outcome { check: 0, value, conforms: result == Pass });
        }
        Run { inquiry, result, attempt: None, is_latest: false, outcomes }
    }

    pub(in super::super) fn check(min: Option<f64>, max: Option<f64>) -> CheckStatistics {
        CheckStatistics {
            name: "rail".to_owned(),
            unit: "V".to_owned(),
            min,
            max,
            ..CheckStatistics::default()
        }
    }

    #[test]
    fn a_retested_unit_counts_once_an_undecided_one_has_not_passed_and_an_abort_counts_nowhere() {
        let mut runs = [
            run("A", Aborted, None),
            run("A", Pass, Some(4.0)),
            run("B", Fail, Some(50.0)),
            run("B", Pass, Some(6.0)),
            run("B", Aborted, None),
            run("C", Undecided, None),
            run("D", Pass, Some(5.0)),
            run("D", Fail, Some(11.0)),
            run("E", Aborted, None),
        ];
        let found = report(&mut runs, vec![check(Some(0.0), Some(10.0))], Some("serial".to_owned()));
        assert_eq!((found.runs, found.aborted_runs, found.units, found.untested), (9, 3, 4, 1));
        assert_eq!((found.passed, found.failed, found.undecided, found.passed_first), (2, 1, 1, 2));
        assert_eq!((found.first_pass_yield, found.final_yield), (Some(0.5), Some(0.5)));
        let rail = &found.checks[0];
        assert_eq!((rail.units, rail.conforming, rail.values, rail.mean), (4, 2, 3, Some(7.0)));
        assert_eq!((runs[3].attempt, runs[3].is_latest, runs[4].attempt), (Some(2), true, None));

        assert_eq!(report(&mut runs, vec![check(None, None)], None).units, 6);
    }

    #[test]
    fn cpk_uses_the_nearer_limit_and_needs_values_that_vary() {
        let cpk = |min, max, values: &[f64]| {
            let mut check = check(min, max);
            describe(&mut check, values);
            check.cpk
        };
        // The mean is 5, and the sample standard deviation is 1.
        let values = [4.0, 5.0, 6.0];
        assert_eq!(cpk(Some(2.0), Some(11.0), &values), Some(1.0));
        assert_eq!(cpk(None, Some(11.0), &values), Some(2.0));
        assert_eq!(cpk(Some(8.0), None, &values), Some(-1.0));
        assert_eq!(cpk(None, None, &values), None);
        assert_eq!(cpk(Some(0.0), None, &[5.0]), None);
        assert_eq!(cpk(Some(0.0), None, &[0.1, 0.1, 0.1]), None);
    }
}
