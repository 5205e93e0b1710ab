//! Writes the runs and the statistics of a procedure as CSV (RFC 4180).

use std::collections::{BTreeSet, HashSet};

use inquisitor_api_types::time::Rfc3339;
use inquisitor_api_types::units::YieldReport;
use inquisitor_model::format::plain;
use inquisitor_report::csv::cell;

use super::{Run, Units};

/// The maximum number of columns for inputs. Each version of a manifest may have other inputs.
const MAX_INPUT_COLUMNS: usize = 64;

impl Units {
    /// Returns a line for each run, with its inputs, its result and its value at each check.
    pub fn runs_csv(&self) -> String {
        runs(&self.runs, &self.report)
    }

    /// Returns two lines for the yields of whole units, and a line for each check.
    pub fn yield_csv(&self) -> String {
        statistics(&self.report)
    }
}

fn runs(runs: &[Run], report: &YieldReport) -> String {
    let mut inputs = BTreeSet::new();
    for name in runs.iter().rev().flat_map(|run| run.inquiry.inputs.keys()) {
        if inputs.len() < MAX_INPUT_COLUMNS {
            inputs.insert(name);
        }
    }
    let mut header = Vec::from(["inquiry", "submitted", "result", "attempt", "latest"].map(str::to_owned));
    header.extend(inputs.iter().map(|name| (*name).clone()));
    header.extend(report.checks.iter().map(|check| format!("{} [{}]", check.name, check.unit)));
    let mut sheet = String::new();
    add_line(&mut sheet, &distinct(header));
    for run in runs {
        let mut line = vec![
            run.inquiry.id.to_string(),
            Rfc3339(run.inquiry.submitted).to_string(),
            <&str>::from(run.result).to_owned(),
            run.attempt.map(|attempt| attempt.to_string()).unwrap_or_default(),
            run.is_latest.to_string(),
        ];
        line.extend(inputs.iter().map(|name| run.inquiry.inputs.get(*name).cloned().unwrap_or_default()));
        let first_check = line.len();
        line.resize(first_check + report.checks.len(), String::new());
        for outcome in &run.outcomes {
            line[first_check + outcome.check] = number(outcome.value);
        }
        add_line(&mut sheet, &line);
    }
    sheet
}

/// Appends the column's number to each name that an earlier column has.
fn distinct(mut names: Vec<String>) -> Vec<String> {
    let mut taken = HashSet::new();
    for (position, name) in names.iter_mut().enumerate() {
        if !taken.insert(name.clone()) {
            *name = format!("{name} #{}", position + 1);
        }
    }
    names
}

fn statistics(report: &YieldReport) -> String {
    let header = [
        "name",
        "units",
        "conforming",
        "yield",
        "requirement",
        "subject",
        "point",
        "unit",
        "min",
        "max",
        "values",
        "mean",
        "standard_deviation",
        "cpk",
    ];
    let mut sheet = String::new();
    add_line(&mut sheet, &header.map(str::to_owned));
    for (name, passed, share) in [
        ("first-pass yield", report.passed_first, report.first_pass_yield),
        ("final yield", report.passed, report.final_yield),
    ] {
        let mut line = vec![name.to_owned(), report.units.to_string(), passed.to_string(), number(share)];
        line.resize(header.len(), String::new());
        add_line(&mut sheet, &line);
    }
    for check in &report.checks {
        let line = [
            check.name.clone(),
            check.units.to_string(),
            check.conforming.to_string(),
            number(check.share),
            check.requirement.clone(),
            check.subject.clone(),
            check.point.map(|point| point.to_string()).unwrap_or_default(),
            check.unit.clone(),
            number(check.min),
            number(check.max),
            check.values.to_string(),
            number(check.mean),
            number(check.standard_deviation),
            number(check.cpk),
        ];
        add_line(&mut sheet, &line);
    }
    sheet
}

fn number(value: Option<f64>) -> String {
    value.map(plain).unwrap_or_default()
}

fn add_line(sheet: &mut String, cells: &[String]) {
    sheet.push_str(&Vec::from_iter(cells.iter().map(|text| cell(text))).join(","));
    sheet.push_str("\r\n");
}

#[cfg(test)]
mod tests {
    use super::super::RunResult::{Aborted, Fail, Pass};
    use super::super::statistics::report;
    use super::super::statistics::tests::{check, run};
    use super::*;

    #[test]
    fn the_sheets_have_each_run_and_each_check_and_no_formula() {
        let mut all = [
            run("=1+1,x", Pass, Some(4.0)),
            run("B", Fail, Some(-50.0)),
            run("B", Pass, Some(6.0)),
            run("C", Aborted, None),
            run("C", Pass, Some(5.0)),
        ];
        let checks = vec![check(Some(2.0), Some(10.0)), check(None, Some(9.0))];
        let report = report(&mut all, checks, Some("serial".to_owned()));
        let sheets = format!("{}\n{}", runs(&all, &report), statistics(&report));
        insta::assert_snapshot!(sheets.replace("\r\n", "\n"));
    }
}
