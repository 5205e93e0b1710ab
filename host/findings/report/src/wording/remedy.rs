//! Advice on undecided requirements: the setting that would allow a decision, and the condition under which
//! that setting is appropriate.

use inquisitor_model::finding::{Advice, Finding, Remedy, RequirementFinding, Side};
use inquisitor_model::format::elapsed;
use inquisitor_values::Setting;

use super::reader::Reader;
use crate::audience::Audience;

/// Returns the advice on a requirement as pairs: the line or option that the reader should write, and the
/// condition under which it is appropriate.
pub fn advice(finding: &Finding, asked: &RequirementFinding, reader: Reader<'_>) -> Vec<(String, String)> {
    let line_and_condition = |remedy: &Remedy| {
        for_check(finding, asked, remedy, reader).unwrap_or_else(|| {
            let Advice { field, value, condition } = for_manifest(remedy);
            (format!("{field}: {value}"), condition)
        })
    };
    asked.advice_details.iter().map(line_and_condition).collect()
}

/// Formats a piece of advice as a sentence for the finding's list of reasons.
pub(super) fn sentence(
    finding: &Finding,
    asked: &RequirementFinding,
    remedy: &Remedy,
    reader: Reader<'_>,
) -> String {
    if let Some((option, condition)) = for_check(finding, asked, remedy, reader) {
        return format!("to settle {}: {option} {condition}", asked.id);
    }
    let Advice { field, value, condition } = for_manifest(remedy);
    format!("to settle {}, write `{field}: {value}` {condition}", asked.id)
}

/// Returns the advice as a manifest line. Where needed, the condition also states where in the manifest the
/// line belongs.
pub(super) fn for_manifest(remedy: &Remedy) -> Advice {
    if let Remedy::Sentence { advice, .. } = remedy {
        return advice.clone();
    }
    let (field, value) =
        setting(remedy).map(|setting| (setting.field().to_owned(), setting.value())).unwrap_or_default();
    let condition = match place(remedy) {
        Some(place) => format!("{}, {place}", condition(remedy)),
        None => condition(remedy),
    };
    Advice { field, value, condition }
}

/// Returns the advice as an option of `check` or a form field, together with its condition. Returns `None` if
/// the reader should be shown the manifest line instead.
fn for_check(
    finding: &Finding,
    asked: &RequirementFinding,
    remedy: &Remedy,
    reader: Reader<'_>,
) -> Option<(String, String)> {
    let setting = setting(remedy)?;
    let option = reader.audience.remedy(&setting, finding, asked, reader.times?)?;
    let condition = match setting {
        // For a user of `check`, `--stuck` is the only option that can exclude a reading that may be correct.
        // The advice is therefore to omit `--stuck`, so the condition describes a stuck value.
        Setting::BoundAxiom { .. } if reader.audience != Audience::SensorForm => {
            "if the value that did not change was true".to_owned()
        }
        _ => condition(remedy),
    };
    Some((option, condition))
}

/// Returns the setting that `remedy` recommends. Returns `None` for advice that was stored as text and whose
/// line cannot be parsed.
fn setting(remedy: &Remedy) -> Option<Setting> {
    Some(match remedy.clone() {
        Remedy::StateAccuracy { widest } => Setting::Accuracy { value: widest },
        Remedy::SimpleAcceptance => Setting::SimpleAcceptance,
        Remedy::AllowPerExcursion { duration } => Setting::PerExcursion { length: duration },
        Remedy::AllowInTotal { duration } => Setting::InTotal { length: duration },
        Remedy::AcceptLoss { max_loss } | Remedy::AcceptUnreadableRows { max_loss } => {
            Setting::MaxLoss { length: max_loss }
        }
        Remedy::DeclareNullValues { values } => Setting::NullValues { texts: values },
        Remedy::AcceptGap { max_gap, .. } => Setting::MaxGap { length: max_gap },
        Remedy::OnChange => Setting::OnChange,
        Remedy::StateTimeZone => Setting::TimeZone { zone: None },
        Remedy::BeginLater { from } | Remedy::BeginWithRecord { from } => Setting::From { time: from },
        Remedy::EndEarlier { until } | Remedy::EndWithRecord { until } => Setting::Until { time: until },
        Remedy::ListInstruments { instruments } => Setting::Instruments { ids: instruments },
        Remedy::JudgeEachInstrument => Setting::OfEachInstrument,
        Remedy::TolerateFaulty { max_faulty } => Setting::MaxFaulty { count: max_faulty as u64 },
        Remedy::IgnoreTimes => Setting::NoTime,
        Remedy::SelectRows => Setting::Where,
        Remedy::LengthenFrozen { frozen } => Setting::Frozen { length: frozen },
        Remedy::AddBounds { quantity, unit, side, bound } => {
            Setting::BoundAxiom { quantity, unit, bound, is_upper: side == Side::Upper }
        }
        Remedy::Sentence { setting, .. } => setting?,
    })
}

fn condition(remedy: &Remedy) -> String {
    let condition = match remedy {
        Remedy::StateAccuracy { widest: Some(_) } => {
            "if the data sheet states that or better (write its value)"
        }
        Remedy::StateAccuracy { widest: None } => "if the data sheet states one",
        Remedy::SimpleAcceptance => "if your procedure takes the readings as shown",
        Remedy::AllowPerExcursion { .. } => "if each excursion may last that long",
        Remedy::AllowInTotal { .. } => "if all excursions together may last that long",
        Remedy::AcceptLoss { max_loss } => {
            &format!("if your procedure accepts a loss of {}", elapsed(*max_loss))
        }
        Remedy::AcceptUnreadableRows { .. } => "if your procedure accepts unreadable rows or messages",
        Remedy::DeclareNullValues { values } if values.len() == 1 => {
            "if this text stands for a missing reading"
        }
        Remedy::DeclareNullValues { .. } => "if each of these texts stands for a missing reading",
        Remedy::AcceptGap { gap, .. } => {
            &format!("if your procedure accepts {} without a reading", elapsed(*gap))
        }
        Remedy::OnChange => "if the sensor writes a row only when its value changes",
        Remedy::StateTimeZone => "if the logger's clock follows summer time",
        Remedy::BeginLater { .. } => "if the period may begin when all records have begun",
        Remedy::EndEarlier { .. } => "if the period may end with the first record that ends",
        Remedy::BeginWithRecord { .. } | Remedy::EndWithRecord { .. } => {
            "if you meant the time that was recorded"
        }
        Remedy::ListInstruments { .. } => "if the requirement is meant for these alone",
        Remedy::JudgeEachInstrument => "if the instruments stand at different places",
        Remedy::TolerateFaulty { .. } => "if so many instruments may be wrong",
        Remedy::IgnoreTimes => "if the rows are separate things",
        Remedy::SelectRows => "if the file holds several loggers",
        Remedy::LengthenFrozen { .. } => "if a sound sensor can show one value for that long",
        Remedy::AddBounds { .. } => {
            "if such a value is impossible; if it is possible, remove the axiom that excluded it"
        }
        Remedy::Sentence { condition, .. } => condition,
    };
    condition.to_owned()
}

/// Describes where in the manifest the recommended line belongs. Returns `None` if that needs no explanation.
fn place(remedy: &Remedy) -> Option<&'static str> {
    match remedy {
        Remedy::StateAccuracy { widest: Some(_) } | Remedy::SelectRows => {
            Some("in the instrument's parameters")
        }
        Remedy::StateAccuracy { widest: None } => Some("in each instrument's parameters"),
        Remedy::AllowPerExcursion { .. } | Remedy::AllowInTotal { .. } => Some("in place of `for`"),
        Remedy::DeclareNullValues { .. } | Remedy::StateTimeZone => Some("in the source's parameters"),
        Remedy::OnChange | Remedy::IgnoreTimes => Some("in the parameters of `table`"),
        Remedy::TolerateFaulty { .. } => Some("under `arbitration`"),
        Remedy::LengthenFrozen { .. } => Some("in the axiom"),
        _ => None,
    }
}
