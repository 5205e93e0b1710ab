//! The results of a run as JUnit XML, which CI systems read.

use std::fmt::{self, Write as _};

use inquisitor_manifest::spec::InputValue;
use inquisitor_model::finding::{Decision, Finding, PointCheck, PointFinding, RequirementFinding, Verdict};
use inquisitor_model::format;
use inquisitor_values::{InquiryId, TimeSpan};

use crate::points::{self, numbers};
use crate::text::escape_html;
use crate::wording::{self, Reader, Scale, answer};
use crate::{StepOutcome, failed_cleanups};

/// The input of a JUnit file.
#[derive(Debug, Clone, Copy)]
pub struct Junit<'a> {
    /// Id of the inquiry.
    pub inquiry: &'a InquiryId,
    /// The manifest's name.
    pub name: &'a str,
    /// The values of the inputs.
    pub inputs: &'a [InputValue],
    /// The finding, or the reason why the inquiry has none.
    pub result: Result<&'a Finding, &'a str>,
    /// How each step ended, in the plan's order.
    pub steps: &'a [StepOutcome],
    /// How long the inquiry took, if that is known.
    pub duration: Option<TimeSpan>,
}

struct TestCase {
    /// The group that CI systems show the case in, such as the id of a requirement.
    group: String,
    name: String,
    outcome: Outcome,
    message: String,
}

/// How a test case ended. The text is the `type` of the failure or the error.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Passed,
    Failure(&'static str),
    Error(&'static str),
}

impl From<Decision> for Outcome {
    fn from(decision: Decision) -> Self {
        match decision {
            Decision::Conforms => Self::Passed,
            // An undecided case is not `skipped`, because CI systems let a skipped case pass.
            Decision::Undecided | Decision::DoesNotConform => Self::Failure(decision.name()),
        }
    }
}

impl Junit<'_> {
    /// Returns the XML document.
    pub fn xml(&self) -> String {
        let mut xml = String::new();
        // Writing to a string cannot fail.
        let _ = self.write(&mut xml);
        xml
    }

    fn cases(&self) -> Vec<TestCase> {
        let mut cases = Vec::new();
        let failed = self.steps.iter().filter(|step| step.is_failed_cleanup());
        for (step, message) in failed.zip(failed_cleanups(self.steps)) {
            let outcome = Outcome::Error("cleanup failed");
            cases.push(TestCase { group: "cleanup".to_owned(), name: step.step.clone(), outcome, message });
        }
        match self.result {
            Ok(finding) => cases.extend(cases_of_finding(finding)),
            Err(reason) => cases.push(verdict_case(Outcome::Error("aborted"), reason.to_owned())),
        }
        cases
    }

    fn write(&self, xml: &mut String) -> fmt::Result {
        let cases = self.cases();
        let failures = cases.iter().filter(|case| matches!(case.outcome, Outcome::Failure(_))).count();
        let errors = cases.iter().filter(|case| matches!(case.outcome, Outcome::Error(_))).count();
        let name = escape(self.name);
        let mut totals =
            format!(r#"name="{name}" tests="{}" failures="{failures}" errors="{errors}""#, cases.len());
        if let Some(duration) = self.duration {
            write!(totals, r#" time="{:.3}""#, duration.as_nanos_f64() / 1e9)?;
        }
        writeln!(xml, r#"<?xml version="1.0" encoding="UTF-8"?>"#)?;
        writeln!(xml, "<testsuites {totals}>\n  <testsuite {totals} skipped=\"0\">\n    <properties>")?;
        for (name, value) in self.properties() {
            writeln!(xml, r#"      <property name="{}" value="{}"/>"#, escape(name), escape(&value))?;
        }
        writeln!(xml, "    </properties>")?;
        for case in &cases {
            let group = escape(&case.group);
            writeln!(xml, r#"    <testcase classname="{name}.{group}" name="{}">"#, escape(&case.name))?;
            let message = escape(&case.message);
            let (element, attributes) = match case.outcome {
                Outcome::Passed => ("system-out", String::new()),
                Outcome::Failure(kind) => ("failure", format!(r#" type="{kind}" message="{message}""#)),
                Outcome::Error(kind) => ("error", format!(r#" type="{kind}" message="{message}""#)),
            };
            writeln!(xml, "      <{element}{attributes}>{message}</{element}>\n    </testcase>")?;
        }
        writeln!(xml, "  </testsuite>\n</testsuites>")
    }

    fn properties(&self) -> Vec<(&str, String)> {
        let mut properties: Vec<(&str, String)> =
            self.inputs.iter().map(|input| (input.name.as_str(), input.text())).collect();
        properties.push(("inquisitor.inquiry", self.inquiry.as_str().to_owned()));
        if let Ok(finding) = self.result {
            properties.push(("inquisitor.verdict", finding.verdict.to_string()));
        }
        properties
    }
}

fn cases_of_finding(finding: &Finding) -> Vec<TestCase> {
    let mut cases = Vec::new();
    for asked in &finding.requirements {
        let scale = Scale::of(asked);
        let mut worst_point = None;
        for (point, check) in points::checks(finding, asked) {
            cases.push(point_case(asked, &scale, point, check));
            worst_point = worst_point.max(Some(check.decision));
        }
        // A requirement can be worse than all of its points, for example because data were lost.
        if worst_point < Some(asked.decision) {
            cases.push(TestCase {
                group: asked.id.clone(),
                name: asked.id.clone(),
                outcome: asked.decision.into(),
                message: answer::short(asked, Reader::STORED),
            });
        }
    }
    // A verdict can be worse than all requirements, for example because of a belief.
    let outcome = match finding.verdict {
        Verdict::Verified | Verdict::Measured => Outcome::Passed,
        Verdict::Inconclusive => Decision::Undecided.into(),
        Verdict::Falsified => Decision::DoesNotConform.into(),
    };
    if cases.iter().all(|case| case.outcome != outcome) {
        let reasons = wording::reasons(finding, Reader::STORED);
        cases.push(verdict_case(outcome, format!("{}: {}", finding.verdict, reasons.join("; "))));
    }
    cases
}

fn point_case(
    asked: &RequirementFinding,
    scale: &Scale,
    point: &PointFinding,
    check: &PointCheck,
) -> TestCase {
    let place = if asked.subjects.len() > 1 { format!(" at {}", check.subject) } else { String::new() };
    let mut message = match numbers::judged(check, scale) {
        Some(value) => format!("{} is {}", asked.quantity, format::with_unit(&value, scale.unit())),
        None => format!("{} has no value", asked.quantity),
    };
    if check.min.or(check.max).is_some() {
        let limits = format::with_unit(&numbers::limits(check, scale), scale.unit());
        message = format!("{message}, and must be {limits}");
    }
    TestCase {
        group: asked.id.clone(),
        name: format!("{}{place}, {}", asked.id, wording::point(point.number, &point.variables)),
        outcome: check.decision.into(),
        message: format!("{}: {message}", check.decision.name()),
    }
}

fn verdict_case(outcome: Outcome, message: String) -> TestCase {
    TestCase { group: "inquiry".to_owned(), name: "verdict".to_owned(), outcome, message }
}

/// Escapes a text for XML, which forbids two characters that HTML allows.
fn escape(text: &str) -> String {
    escape_html(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}
