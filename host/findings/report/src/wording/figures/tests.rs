//! Snapshot tests of the sentences. `cases.json` has at least one case for each code, in the form in which a
//! finding stores it.

use std::collections::BTreeSet;
use std::fmt::{Debug, Write as _};

use inquisitor_model::finding::{
    BudgetSource, ExpressionError, FormulaError, NoInterval, OverdueCalibration, Source, TauSquaredBy,
    TestParameterError, TestRefusal,
};
use inquisitor_model::units::UnitError;
use inquisitor_values::Timestamp;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use strum::VariantNames;

use super::estimate::not_combined;
use super::*;
use crate::audience::Audience;
use crate::times::Times;
use crate::wording::tests::name_of;

/// Returns the sentence for each test case of type `T`, followed by the wording for other readers where it
/// differs.
fn sentences<T>(word: impl Fn(&T, Reader<'_>) -> String) -> String
where
    T: Serialize + DeserializeOwned + VariantNames + PartialEq + Debug,
{
    let all: Value = serde_json::from_str(include_str!("cases.json")).unwrap();
    let name = name_of::<T>();
    let times = Times::utc();
    let mut codes = BTreeSet::new();
    let mut text = format!("# {name}\n");
    for case in all[name].as_array().unwrap() {
        let detail: T =
            serde_json::from_value(case.clone()).unwrap_or_else(|error| panic!("{case}: {error}"));
        let stored = serde_json::to_string(&detail).unwrap();
        assert_eq!(serde_json::from_str::<T>(&stored).unwrap(), detail);

        let code = case["code"].as_str().unwrap();
        codes.insert(code.to_owned());
        writeln!(text, "{code}: {}", word(&detail, Reader::STORED)).unwrap();
        let for_manifest = word(&detail, Reader::new(Audience::Manifest, &times));
        for audience in [Audience::Flags, Audience::Form] {
            let sentence = word(&detail, Reader::new(audience, &times));
            if sentence != for_manifest {
                writeln!(text, "  {audience:?}: {sentence}").unwrap();
            }
        }
    }
    assert_eq!(
        codes,
        T::VARIANTS.iter().map(ToString::to_string).collect(),
        "cases.json needs a case for each code of {name}"
    );
    text
}

#[test]
fn estimates() {
    let lists = [
        sentences(no_estimate),
        sentences(not_combined),
        sentences(|why: &NoInterval, reader| no_interval(Some(*why), reader)),
        sentences(|by: &TauSquaredBy, _| tau_squared_by(*by).to_owned()),
        sentences(|source, _| budget_source(source)),
    ];
    insta::assert_snapshot!(lists.join("\n"));
}

#[test]
fn derived_quantities() {
    let lists = [
        sentences(no_result),
        sentences(|note, _| derived_note(note)),
        sentences(|error: &FormulaError, _| error.to_string()),
    ];
    insta::assert_snapshot!(lists.join("\n"));
}

#[test]
fn exclusions() {
    let lists = [
        sentences(rule),
        sentences(|error, _| evaluation_error(error)),
        sentences(|error: &ExpressionError, _| error.to_string()),
        sentences(|error: &UnitError, _| error.to_string()),
        sentences(not_applied),
    ];
    insta::assert_snapshot!(lists.join("\n"));
}

#[test]
fn beliefs() {
    let lists = [sentences(|invalid, _| invalid_belief(invalid)), sentences(withheld)];
    insta::assert_snapshot!(lists.join("\n"));
}

#[test]
fn statistical_tests() {
    let lists = [
        sentences(|conclusion, _| test_conclusion(conclusion)),
        sentences(|refusal, _| test_refusal(refusal)),
        sentences(|error: &TestParameterError, _| error.to_string()),
    ];
    insta::assert_snapshot!(lists.join("\n"));
}

#[test]
fn an_overdue_calibration() {
    let overdue = OverdueCalibration { instrument: "a".to_owned(), due: Timestamp::from_secs(1_772_409_600) };
    insta::assert_snapshot!(overdue_calibration(&overdue), @"the calibration of a was overdue: it was due on 2026-03-02");
}

/// Builds a finding that is empty except for the fields in `lists`.
fn finding_with(lists: &Value) -> Finding {
    let mut finding = json!({
        "verdict": "MEASURED", "reasons": [], "estimates": [], "undetermined": [], "exclusions": [],
        "exclusion_counts": [], "tests": [], "instruments": [], "observations": [],
    });
    for (name, list) in lists.as_object().unwrap() {
        finding[name] = list.clone();
    }
    serde_json::from_value(finding).unwrap()
}

fn exclusion(axiom: Option<usize>, rule: &str, rule_detail: &Value, error_detail: &Value) -> Value {
    json!({
        "instrument": "a", "step": "read", "index": 0, "quantity": "t", "unit": "Cel", "time": 0,
        "axiom": axiom, "rule": rule, "rule_detail": rule_detail, "error_detail": error_detail,
    })
}

#[test]
fn an_exclusion_gets_the_words_of_its_axiom_from_the_counts() {
    let count = |axiom: usize, expression: &str| {
        let detail = json!({ "code": "expression", "expression": expression });
        json!({ "instrument": "a", "axiom": axiom, "rule": "", "rule_detail": detail, "readings": 1 })
    };
    let mut finding = finding_with(&json!({
        "exclusion_counts": [count(0, "value > 0"), count(1, "value < 9")],
        "exclusions": [
            exclusion(Some(1), "", &Value::Null, &Value::Null),
            exclusion(Some(0), "", &Value::Null, &json!({ "code": "interpreter", "message": "No such key: x" })),
            exclusion(None, "", &json!({ "code": "some_confidence" }), &Value::Null),
        ],
    }));
    fill(&mut finding);
    let rules: Vec<&str> = finding.exclusions.iter().map(|exclusion| exclusion.rule.as_str()).collect();
    insta::assert_snapshot!(rules.join("\n"), @r"
    value < 9
    value > 0; could not be evaluated: No such key: x
    confidence above 0
    ");
}

#[test]
fn the_conclusion_of_a_refused_test_says_why() {
    let mut finding = finding_with(&json!({
        "tests": [{
            "test": "anova", "quantity": "t", "groups": [], "figures": [], "conclusion": "",
            "refused_detail": { "code": "no_groups" }, "conclusion_detail": { "code": "not_run" },
        }],
    }));
    fill(&mut finding);
    assert_eq!(finding.tests[0].refused, Some(test_refusal(&TestRefusal::NoGroups)));
    insta::assert_snapshot!(finding.tests[0].conclusion, @"anova was not run: no group has readings");
}

#[test]
fn a_negative_share_is_marked_as_subtracted() {
    let mut budget = [BudgetLine {
        source: String::new(),
        source_detail: Some(BudgetSource::Correlation),
        evaluation: Source::Other,
        standard_uncertainty: 0.1,
        degrees_of_freedom: None,
        share: -0.5,
    }];
    fill_budget(&mut budget);
    insta::assert_snapshot!(budget[0].source, @"correlation of the quantities (subtracted)");
}

#[test]
fn sentences_without_details_stay() {
    let stored = finding_with(&json!({
        "undetermined": [{ "quantity": "t", "reason": "as stored" }],
        "derived": [{ "quantity": "d", "unit": "1", "expression": "t", "refused": "as stored" }],
        "exclusion_counts": [{ "instrument": "a", "axiom": 0, "rule": "as stored", "readings": 1 }],
        "exclusions": [exclusion(Some(0), "as stored", &Value::Null, &Value::Null)],
        "tests": [{ "test": "anova", "quantity": "t", "groups": [], "figures": [], "conclusion": "as stored" }],
    }));
    let mut filled = stored.clone();
    fill(&mut filled);
    assert_eq!(filled, stored);
}
