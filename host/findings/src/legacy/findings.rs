//! Reads stored findings that have only sentences and no typed details.
//!
//! Earlier releases stored no details. When such a finding is read, each of its sentences is wrapped in a
//! detail of the variant `Sentence`, so that the rest of the code can always work with details. The same is
//! done for a list of details that contains an unknown code from a later release.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::advice::setting;
use crate::finding::{
    Advice, Finding, Reason, ReasonKind, Remark, Remedy, RequirementFinding, SubjectReason,
};

/// The maximum number of sentences about silence in a stored finding: one each for 20 silent instruments, and
/// one that counts the others.
const MAX_SILENCE_SENTENCES: usize = 21;

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // This calls the derived function, not the trait.
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for Finding {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // This calls the derived function, not the trait.
        let mut finding = Self::deserialize(deserializer)?;
        add_missing_details(&mut finding);
        Ok(finding)
    }
}

fn add_missing_details(finding: &mut Finding) {
    if finding.reasons_details.is_empty() {
        finding.reasons_details = classify_reasons(finding);
    }
    if finding.remarks_details.is_empty() {
        finding.remarks_details = remarks(&finding.remarks);
    }
    for asked in &mut finding.requirements {
        if asked.advice_details.is_empty() {
            asked.advice_details = asked.advice.iter().map(remedy).collect();
        }
        for subject in asked.subjects.iter_mut().filter(|subject| subject.reasons_details.is_empty()) {
            subject.reasons_details =
                subject.reasons.iter().map(|text| SubjectReason::Sentence { text: text.clone() }).collect();
        }
    }
}

/// Builds the details for remarks that were stored only as sentences.
pub fn remarks(sentences: &[String]) -> Vec<Remark> {
    sentences.iter().map(|text| Remark::Sentence { text: text.clone() }).collect()
}

/// Infers the kind of each stored reason from its position. Earlier releases listed silent instruments first,
/// then any missing readings, and then one answer for each requirement.
fn classify_reasons(finding: &Finding) -> Vec<Reason> {
    let silences = finding.silent.len().min(MAX_SILENCE_SENTENCES);
    let first_answer = finding
        .requirements
        .first()
        .and_then(|asked| finding.reasons.iter().position(|text| is_answer(asked, text)));
    let first_answer = first_answer.unwrap_or(silences);
    let answers = first_answer..first_answer + finding.requirements.len();
    let classify = |(position, text): (usize, &String)| {
        let kind = if answers.contains(&position) {
            ReasonKind::Requirement
        } else if position < silences {
            ReasonKind::Silence
        } else {
            kind_by_text(finding, text)
        };
        Reason::Sentence { text: text.clone(), kind }
    };
    finding.reasons.iter().enumerate().map(classify).collect()
}

fn is_answer(asked: &RequirementFinding, text: &str) -> bool {
    let quantity = &asked.quantity;
    let beginnings = [
        format!("{quantity} conforms to "),
        format!("{quantity} does not conform to "),
        format!("it is undecided whether {quantity} conformed to "),
    ];
    beginnings.iter().any(|beginning| text.starts_with(beginning))
}

fn kind_by_text(finding: &Finding, text: &String) -> ReasonKind {
    let is_advice =
        |asked: &RequirementFinding| text.starts_with(&format!("to settle {}, write `", asked.id));
    let is_estimate = |asked: &RequirementFinding| {
        text.starts_with(&format!("{} was ", asked.quantity))
            || text.starts_with(&format!("the course of {} ", asked.quantity))
    };
    if finding.requirements.iter().any(is_advice) {
        ReasonKind::Advice
    } else if finding.remarks.contains(text) {
        ReasonKind::Remark
    } else if finding.requirements.iter().any(is_estimate) {
        ReasonKind::RequiredEstimate
    } else if text.contains(" excluded by: ") && !text.contains("; it could not be evaluated: ") {
        ReasonKind::ExclusionCount
    } else {
        ReasonKind::Other
    }
}

fn remedy(advice: &Advice) -> Remedy {
    Remedy::Sentence {
        advice: advice.clone(),
        setting: setting(&advice.field, &advice.value),
        condition: without_place(&advice.condition).to_owned(),
    }
}

/// Removes the last clause from the condition of a piece of advice, if that clause only says where in the
/// manifest the suggested line belongs.
fn without_place(condition: &str) -> &str {
    match condition.rsplit_once(", ") {
        Some((rest, last))
            if ["in the ", "in each ", "under `"].iter().any(|start| last.starts_with(start)) =>
        {
            rest
        }
        _ => condition,
    }
}

/// Replaces each RFC 3339 time in a stored sentence with the result of `write`. Text in backticks is a line
/// for the user to copy, and is left unchanged.
pub fn replace_times(sentence: &str, write: impl Fn(Timestamp) -> String) -> String {
    let mut words = Vec::new();
    let mut is_quoted = false;
    for word in sentence.split(' ') {
        let is_in_line = is_quoted || word.contains('`');
        is_quoted ^= word.matches('`').count() % 2 == 1;
        let (bare, punctuation) = word.split_at(word.trim_end_matches([',', ';', ':', '.', ')']).len());
        if !is_in_line
            && bare.ends_with('Z')
            && let Some(time) = bare.parse().ok().and_then(Timestamp::from_jiff)
        {
            words.push(write(time) + punctuation);
        } else {
            words.push(word.to_owned());
        }
    }
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Setting;
    use serde_json::{Value, json};

    use super::*;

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
        assert_eq!(
            serde_json::from_value::<Finding>(later).unwrap(),
            serde_json::from_value(stored()).unwrap()
        );
    }

    #[test]
    fn times_are_replaced_except_in_lines_to_copy() {
        let sentence = "at 1970-01-01T00:01:00Z; write `from: 1970-01-01T00:01:00Z` in XYZ";
        assert_eq!(
            replace_times(sentence, |time| format!("second {}", time.as_secs())),
            "at second 60; write `from: 1970-01-01T00:01:00Z` in XYZ"
        );
    }
}
