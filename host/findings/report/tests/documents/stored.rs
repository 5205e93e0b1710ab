//! Findings and losses as earlier releases stored them.
//!
//! These tests are not in the `decision` crate, because that crate is compiled with optimizations even for
//! tests, and the code that deserializes a finding is slow to optimize.

use inquisitor_model::cause::Cause;
use inquisitor_model::finding::legacy::replace_times;
use inquisitor_model::finding::{Finding, Reason, ReasonKind, Remedy};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::{Setting, Timestamp};
use serde_json::{Value, json};

const REMARK: &str = "b reads the same data as a, so they count as one witness";
const CONDITION: &str = "if so many instruments may be wrong";

/// A finding as an earlier release stored it.
fn stored() -> Value {
    json!({
        "verdict": "INCONCLUSIVE",
        "reasons": [
            "no reading of a for 40 s",
            "the kept rounds have no reading",
            "it is undecided whether temperature conformed to 2 to 8 °C at a: no usable reading (guard band 0.47 K)",
            "to settle storage, write `max_faulty: 1` if so many instruments may be wrong, under `arbitration`",
            "temperature was determined by 1 instrument: 5.00 ± 0.57 °C (95 %, k = 1.96)",
            "the course of temperature lists the extremes of equal stretches, 10000 of 999998 moments",
            "humidity was determined by 1 instrument: 40.0 ± 2.0 % (95 %, k = 1.96)",
            "1 reading of 61 excluded by: temperature within [-40, 60] °C (axiom 1)",
            "2 readings of 61 excluded by: channel == 1 (axiom 2); it could not be evaluated: No such key: channel",
            REMARK,
        ],
        "remarks": [REMARK],
        "requirements": [{
            "id": "storage", "quantity": "temperature", "unit": "Cel", "min": 2.0, "max": 8.0, "from": 0, "until": 1, "risk": 0.05,
            "decision": "undecided",
            "subjects": [{
                "subject": "a", "decision": "undecided", "reasons": ["no usable reading"], "probability": null, "guard_band": null,
                "latest": null, "least": null, "greatest": null, "assessed": 0, "unassessed": 1, "out_of_range": 0, "gaps": [],
                "gap_count": 0, "excursions": [], "excursion_count": 0, "contradicting": 0,
            }],
            "advice": [{ "field": "max_faulty", "value": "1", "condition": format!("{CONDITION}, under `arbitration`") }],
        }],
        "silent": [{ "instrument": "a", "since": 0 }],
        "estimates": [], "undetermined": [], "exclusions": [], "exclusion_counts": [], "belief": null, "tests": [], "instruments": [],
        "observations": [],
    })
}

fn kinds(stored: Value) -> Vec<ReasonKind> {
    let finding: Finding = serde_json::from_value(stored).unwrap();
    let kind = |reason: &Reason| match reason {
        Reason::Sentence { kind, .. } => *kind,
        typed => panic!("{typed:?}"),
    };
    finding.reasons_details.iter().map(kind).collect()
}

#[test]
fn stored_reasons_are_classified() {
    use ReasonKind::{Advice, ExclusionCount, Other, Remark, RequiredEstimate, Requirement, Silence};
    assert_eq!(
        kinds(stored()),
        [
            Silence,
            Other,
            Requirement,
            Advice,
            RequiredEstimate,
            RequiredEstimate,
            Other,
            ExclusionCount,
            Other,
            Remark
        ]
    );
}

#[test]
fn stored_advice_gets_its_setting() {
    let finding: Finding = serde_json::from_value(stored()).unwrap();
    let [Remedy::Sentence { setting, condition, .. }] = finding.requirements[0].advice_details.as_slice()
    else {
        panic!("{finding:?}")
    };
    assert_eq!(*setting, Some(Setting::MaxFaulty { count: 1 }));
    assert_eq!(condition, CONDITION);
}

#[test]
fn a_stored_finding_is_written_as_it_was() {
    let finding: Finding = serde_json::from_value(stored()).unwrap();
    assert_eq!(serde_json::to_value(&finding).unwrap(), stored());
}

#[test]
fn a_list_with_an_unknown_code_is_read_as_its_sentences() {
    let mut later = stored();
    later["reasons_details"] =
        json!([{ "code": "no_reading" }, { "code": "of_a_later_release", "count": 2 }]);
    later["remarks_details"] = json!([{ "code": "of_a_later_release" }]);
    later["requirements"][0]["subjects"][0]["reasons_details"] =
        json!([{ "code": "unjudged", "cause": { "code": "later" } }]);
    assert_eq!(serde_json::from_value::<Finding>(later).unwrap(), serde_json::from_value(stored()).unwrap());
}

#[test]
fn times_are_replaced_except_in_lines_to_copy() {
    let sentence = "at 1970-01-01T00:01:00Z; write `from: 1970-01-01T00:01:00Z` in XYZ";
    assert_eq!(
        replace_times(sentence, |time| format!("second {}", time.as_secs())),
        "at second 60; write `from: 1970-01-01T00:01:00Z` in XYZ"
    );
}

#[test]
fn a_loss_is_stored_with_its_sentence_and_read_with_or_without_its_fields() {
    let loss = Loss::new(
        Part::Window,
        Timestamp::from_nanos(1),
        Timestamp::from_nanos(2),
        Cause::Burst { max_queued: 9 },
    );
    let mut stored = json!(loss);
    assert_eq!(stored["why_detail"], json!({ "code": "burst", "max_queued": 9 }));
    assert_eq!(serde_json::from_value::<Loss>(stored.clone()).unwrap(), loss);

    // A cluster member of an older version drops `why_detail`.
    stored.as_object_mut().unwrap().remove("why_detail");
    let old = serde_json::from_value::<Loss>(stored.clone()).unwrap();
    assert!(old != loss && old.is_same_as(&loss));
    assert_eq!(json!(old), stored);
}
