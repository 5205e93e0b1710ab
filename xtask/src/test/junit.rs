//! Runs nextest or pytest, and reads the time of each test from its JUnit report.

use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

use crate::parts::{self, TestTime, TestTimes};
use crate::process::run;

/// Run a pytest command, and note the times of its tests for the current part.
pub(super) fn run_pytest(pytest: &mut Command) -> anyhow::Result<()> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let report = folder.path().join("junit.xml");
    run_with_report(pytest.arg(format!("--junit-xml={}", report.display())), &report)
}

/// Run a nextest command with these options for the test executables, and note the times of its tests for the current part.
pub(super) fn run_nextest(nextest: &mut Command, options: &[String]) -> anyhow::Result<()> {
    // nextest takes the report's path only from a configuration file. Runs that overlap need a path each.
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let report = folder.path().join("junit.xml");
    let configuration = folder.path().join("nextest.toml");
    std::fs::write(&configuration, format!("[profile.default.junit]\npath = '{}'\n", report.display()))?;
    nextest.arg(format!("--tool-config-file=xtask:{}", configuration.display()));
    run_with_report(nextest.arg("--").args(options), &report)
}

fn run_with_report(runner: &mut Command, report: &Path) -> anyhow::Result<()> {
    let result = run(runner);
    // A runner that was killed leaves no report, or half of one.
    let tests = std::fs::read_to_string(report).ok().and_then(|report| parse(&report));
    parts::note_tests(match tests {
        Some(tests) => TestTimes::Measured(tests),
        None => TestTimes::Unknown("the test runner left no report with times"),
    });
    result
}

/// The tests of a report; `None` if it is malformed.
fn parse(report: &str) -> Option<Vec<TestTime>> {
    let document = roxmltree::Document::parse(report).ok()?;
    let mut tests = Vec::new();
    for case in document.descendants().filter(|node| node.has_tag_name("testcase")) {
        if case.children().any(|child| child.has_tag_name("skipped")) {
            continue;
        }
        tests.push(TestTime {
            name: format!("{} {}", case.attribute("classname")?, case.attribute("name")?),
            seconds: case.attribute("time")?.parse().ok()?,
        });
    }
    Some(tests)
}

#[cfg(test)]
mod tests {
    use super::*;

    const REPORT: &str = r#"<?xml version="1.0" encoding="utf-8"?>
        <testsuites><testsuite name="pytest" time="9.0">
            <testcase classname="test_chart" name="test_zoom[a&lt;b]" time="1.5"/>
            <testcase classname="test_chart" name="test_keys" time="0.0"><skipped message="no curl"/></testcase>
            <testcase classname="test_lab" name="test_mail" time="7.25"><failure>timed out</failure></testcase>
        </testsuite></testsuites>"#;

    #[test]
    fn a_report_gives_the_times_of_the_tests_that_ran() {
        let expected = [
            TestTime { name: "test_chart test_zoom[a<b]".to_owned(), seconds: 1.5 },
            TestTime { name: "test_lab test_mail".to_owned(), seconds: 7.25 },
        ];
        assert_eq!(parse(REPORT).unwrap(), expected);
    }

    #[test]
    fn half_a_report_gives_no_times() {
        assert_eq!(parse(&REPORT[..REPORT.len() / 2]), None);
    }
}
