//! Tests that a finding is worded for each audience, whether or not it was stored with structured details.

use inquisitor_manifest::spec::{ArtifactFormat, ArtifactKind, time_zone_named};
use inquisitor_model::files::Zone;
use inquisitor_model::finding::Finding;
use inquisitor_report::wording::{self, Reader};
use inquisitor_report::{Audience, Overview, Times};

use crate::common::{
    Case, believed, fridge, good, hello_world, interrupted, logger, measured, silent, undecided, violated,
    without_details,
};

fn cases() -> [Case; 10] {
    let near_the_limit = logger(&[4.0, 7.9, 5.0], Zone::AsWritten, |_| ());
    [
        good(),
        violated(),
        undecided(),
        measured(),
        believed(),
        hello_world(),
        silent(),
        fridge(),
        interrupted(),
        near_the_limit,
    ]
}

/// Renders three views of a case: the page for a manifest author, the page for a user of the form, and the
/// compliance report, which shows the most reasons.
fn shown(case: &Case) -> [String; 3] {
    let times = Times::of(&case.steps, time_zone_named("Asia/Tokyo"));
    let page = |audience| format!("{:#?}", Overview::of(&case.input().summary(), audience, &times));
    let report = case.text(ArtifactKind::ComplianceReport, ArtifactFormat::Markdown);
    // An inquiry that is submitted with the form always has a requirement, so skip the form user's page for
    // cases without one.
    let form = if case.finding.requirements.is_empty() { String::new() } else { page(Audience::Form) };
    [page(Audience::Manifest), form, report]
}

#[test]
fn a_finding_without_details_is_shown_like_one_with_details() {
    for mut case in cases() {
        let with_details = shown(&case);
        case.finding =
            serde_json::from_value(without_details(serde_json::to_value(&case.finding).unwrap())).unwrap();
        assert_eq!(shown(&case), with_details);
    }
}

#[test]
fn a_finding_is_shown_from_its_details_and_not_from_its_sentences() {
    for mut case in cases() {
        let before = shown(&case);
        case.finding.reasons.fill("reworded".to_owned());
        case.finding.remarks.fill("reworded".to_owned());
        for asked in &mut case.finding.requirements {
            asked.advice.clear();
            for subject in &mut asked.subjects {
                subject.reasons.clear();
                subject.summary = None;
            }
        }
        assert_eq!(shown(&case), before);
    }
}

#[test]
fn a_stored_finding_has_a_sentence_for_each_detail() {
    for Case { finding, .. } in cases() {
        assert_eq!(finding.reasons.len(), finding.reasons_details.len());
        assert_eq!(finding.remarks.len(), finding.remarks_details.len());
        assert!(finding.reasons.iter().all(|reason| !reason.is_empty()), "{:?}", finding.reasons);
        let stored = serde_json::to_string(&finding).unwrap();
        assert_eq!(serde_json::from_str::<Finding>(&stored).unwrap(), finding);
    }
}

#[test]
fn the_user_of_the_form_never_reads_the_name_of_a_parameter() {
    let case = interrupted();
    assert!(case.finding.reasons.concat().contains("max_gap"));
    let times = Times::of(&case.steps, None);
    let reasons = wording::reasons(&case.finding, Reader::new(Audience::Form, &times)).join("\n");
    let page = format!("{:?}", Overview::of(&case.input().summary(), Audience::Form, &times));
    for text in [reasons, page] {
        assert!(text.contains("“Longest gap”") && !text.contains("max_gap") && !text.contains('`'), "{text}");
    }
}
