//! Reads stored findings that have only sentences and no typed details.
//!
//! Earlier releases stored no details. When such a finding is read, each of its sentences is wrapped in a
//! detail of the variant `Sentence`, so that the rest of the code can always work with details. The same is
//! done for a list of details that contains an unknown code from a later release.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::explanation::legacy::setting;
use crate::finding::{
    Advice, Finding, Reason, ReasonKind, Remark, Remedy, RequirementFinding, SubjectReason,
};

/// The maximum number of sentences about silence in a stored finding: one each for 20 silent instruments, and
/// one that counts the others.
const MAX_SILENCE_SENTENCES: usize = 21;

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // This is not recursive. It calls the inherent function that `#[serde(remote = "Self")]` derives.
        Self::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for Finding {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // This is not recursive. It calls the inherent function that `#[serde(remote = "Self")]` derives.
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
