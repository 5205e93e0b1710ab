//! Recovers typed advice from sentences that were stored as plain text. In these sentences, backticks are the
//! only sign that a word is a parameter.

use inquisitor_values::{Parameter, Setting, TimeSpan, Timestamp};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use crate::explanation::{Explanation, Piece};

/// The parameters for which advice must include a value, because the parameter's name alone would not help a
/// user of `inquisitor check`.
const NEEDS_VALUE: [&str; 4] = ["null_values", "timestamp_format", "types", "where"];

/// Parses a stored sentence into an explanation with typed advice. The result displays as the same sentence.
pub fn parse(sentence: &str) -> Explanation {
    let Some((fact, clause)) = sentence.rsplit_once("; ") else { return parse_backticks(sentence) };
    let mut quoted = clause.split('`').skip(1).step_by(2);
    if !quoted.any(|name| NEEDS_VALUE.contains(&name)) {
        return parse_backticks(sentence);
    }
    let (clause, end) = match clause.strip_suffix('.') {
        Some(clause) => (clause, "."),
        None => (clause, ""),
    };
    parse_backticks(fact).then(Piece::ForManifest(format!("; {clause}"))).then(end)
}

fn parse_backticks(sentence: &str) -> Explanation {
    let mut explanation = Explanation::default();
    let mut rest = sentence;
    while let Some((before, opened)) = rest.split_once('`')
        && let Some((quoted, after)) = opened.split_once('`')
    {
        let piece = match quoted.split_once(": ") {
            Some((field, value)) => setting(field, value).map(Piece::Setting),
            None => Parameter::from_name(quoted).map(Piece::Parameter),
        };
        let piece = piece.unwrap_or_else(|| Piece::Text(format!("`{quoted}`")));
        explanation = explanation.then(before).then(piece);
        rest = after;
    }
    explanation.then(rest)
}

/// Parses a stored line such as `max_gap: 2h` into a setting. Returns `None` if no release wrote such a line.
pub fn setting(field: &str, value: &str) -> Option<Setting> {
    let setting = match Parameter::from_name(field)? {
        Parameter::Accuracy => Setting::Accuracy { value: value.parse().ok() },
        Parameter::Decision => Setting::SimpleAcceptance,
        Parameter::PerExcursion => Setting::PerExcursion { length: length(value)? },
        Parameter::InTotal => Setting::InTotal { length: length(value)? },
        Parameter::MaxGap => Setting::MaxGap { length: length(value)? },
        Parameter::MaxLoss => Setting::MaxLoss { length: length(value)? },
        Parameter::Frozen => Setting::Frozen { length: length(value)? },
        Parameter::From => Setting::From { time: time(value)? },
        Parameter::Until => Setting::Until { time: time(value)? },
        Parameter::Since => Setting::Since { time: time(value) },
        Parameter::Of if value == "consensus" => Setting::OfConsensus,
        Parameter::Of => Setting::OfEachInstrument,
        Parameter::Instruments => Setting::Instruments { ids: serde_json::from_str(value).ok()? },
        Parameter::MaxFaulty => Setting::MaxFaulty { count: value.parse().ok()? },
        Parameter::Falsification => frozen_axiom(value)?,
        Parameter::Axioms => bound_axiom(value)?,
        Parameter::Unit => Setting::Unit { unit: value.to_owned() },
        Parameter::OnChange => Setting::OnChange,
        Parameter::Time => Setting::NoTime,
        Parameter::Where => Setting::Where,
        Parameter::NullValues => match serde_json::from_str(value) {
            Ok(texts) => Setting::NullValues { texts },
            Err(_) => Setting::NullNumber { number: value.trim_matches(['[', ']']).parse().ok()? },
        },
        Parameter::TimeZone if value == "AREA/CITY" => Setting::TimeZone { zone: None },
        Parameter::TimeZone => Setting::TimeZone { zone: Some(unquoted(value)) },
        Parameter::DateOrder => Setting::DateOrder { order: unquoted(value) },
        Parameter::TimestampFormat => Setting::TimestampFormat { format: unquoted(value) },
        Parameter::Join => Setting::Join,
        Parameter::Decimal if value == "comma" => Setting::DecimalComma,
        Parameter::Decimal => Setting::DecimalPoint,
        Parameter::HasHeader => Setting::NoHeader,
        Parameter::Types => match value.strip_prefix("{ ")?.rsplit_once(": ")? {
            (column, "text }") => Setting::TextColumn { column: unquoted(column) },
            (column, _) => Setting::NumberColumn { column: unquoted(column) },
        },
        _ => return None,
    };
    // The match above only guesses the setting. The guess is right if formatting it gives the original value.
    if setting.value() == value { Some(setting) } else { None }
}

fn length(value: &str) -> Option<TimeSpan> {
    inquisitor_manifest::duration(value)
}

fn time(value: &str) -> Option<Timestamp> {
    Timestamp::from_jiff(value.parse().ok()?)
}

fn unquoted(value: &str) -> String {
    serde_json::from_str(value).unwrap_or_else(|_| value.to_owned())
}

fn frozen_axiom(value: &str) -> Option<Setting> {
    let members = value.strip_prefix("{ axioms: [{ quantity: ")?.strip_suffix(" }] }")?;
    let (quantity, frozen) = members.rsplit_once(", frozen: ")?;
    Some(Setting::FrozenAxiom { quantity: quantity.to_owned(), length: length(frozen)? })
}

fn bound_axiom(value: &str) -> Option<Setting> {
    let members = value.strip_prefix("[{ quantity: ")?.strip_suffix(" }]")?;
    let (quantity, rest) = members.split_once(", unit: ")?;
    let (unit, rest) = rest.rsplit_once(", ")?;
    let (side, bound) = rest.split_once(": ")?;
    Some(Setting::BoundAxiom {
        quantity: unquoted(quantity),
        unit: unquoted(unit),
        bound: bound.parse().ok()?,
        is_upper: side == "max",
    })
}

/// The JSON form of the assumptions about a file.
#[derive(Serialize, Deserialize)]
struct StoredAssumptions {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    assumptions: Vec<String>,
    /// Each sentence of `assumptions`, split into its typed pieces. Present only if at least one sentence has
    /// advice. If a later version wrote pieces that this version cannot read, the plain sentences are used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    assumptions_details: Option<Value>,
}

pub(crate) fn serialize_assumptions<S: Serializer>(
    all: &[Explanation],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut assumptions_details = None;
    if all.iter().any(Explanation::has_advice) {
        assumptions_details = serde_json::to_value(all).ok();
    }
    let assumptions = all.iter().map(Explanation::to_string).collect();
    StoredAssumptions { assumptions, assumptions_details }.serialize(serializer)
}

pub(crate) fn deserialize_assumptions<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Explanation>, D::Error> {
    let stored = StoredAssumptions::deserialize(deserializer)?;
    if let Some(details) = stored.assumptions_details
        && let Ok(all) = serde_json::from_value(details)
    {
        return Ok(all);
    }
    Ok(stored.assumptions.iter().map(|sentence| parse(sentence)).collect())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn every_line_that_releases_wrote_is_a_setting() {
        for line in [
            "accuracy: 0.25",
            "accuracy: VALUE",
            "decision: { rule: simple_acceptance }",
            "per_excursion: 30min",
            "in_total: 2h",
            "max_gap: 3d",
            "max_loss: 1s",
            "frozen: 1500ms",
            "from: 2026-03-02T08:00:00Z",
            "until: 2026-03-02T08:00:00.25Z",
            "since: TIME",
            "of: each_instrument",
            r#"instruments: ["a", "b"]"#,
            "max_faulty: 1",
            "falsification: { axioms: [{ quantity: temperature, frozen: 1h }] }",
            r#"axioms: [{ quantity: "t", unit: "Cel", max: 9.5 }]"#,
            "on_change: true",
            "time: false",
            "where: { COLUMN: LABEL }",
            r#"null_values: ["E04","ERR"]"#,
            "null_values: [-127]",
            "time_zone: AREA/CITY",
            r#"time_zone: "+01:00""#,
            "date_order: dmy",
            "timestamp_format: epoch_s",
            "decimal: comma",
            "has_header: false",
            r#"types: { "Log time": text }"#,
        ] {
            let (field, value) = line.split_once(": ").unwrap();
            assert_eq!(setting(field, value).map(|setting| setting.to_string()).as_deref(), Some(line));
        }
        assert_eq!(setting("on_change", "false"), None);
    }

    #[test]
    fn assumptions_keep_their_advice_with_and_without_their_pieces() {
        let sentence = "Line 1 is taken as the header; `has_header: false` reads it as a row.";
        let old = deserialize_assumptions(json!({ "assumptions": [sentence] })).unwrap();
        assert!(old[0].pieces().contains(&Piece::Setting(Setting::NoHeader)));

        let new = serialize_assumptions(&old, serde_json::value::Serializer).unwrap();
        assert_eq!(new["assumptions"], json!([sentence]));
        assert_eq!(deserialize_assumptions(new).unwrap(), old);

        let later = json!({ "assumptions": [sentence], "assumptions_details": [[{ "new": 1 }]] });
        assert_eq!(deserialize_assumptions(later).unwrap(), old);
    }

    proptest! {
        #[test]
        fn parsing_changes_no_word(sentence in "(`|; |: |\\.|types|max_gap|2h|120min|ä| ){0,12}") {
            prop_assert_eq!(parse(&sentence).to_string(), sentence);
        }
    }
}
