//! Finds the advice in stored sentences, in which only backticks mark a parameter.

use inquisitor_values::{Parameter, Setting, TimeSpan, Timestamp};

/// The setting of a stored line such as `max_gap: 2h`. `None` if no release wrote such a line.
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
    // The arms above only guess. The guess is right if it is written as the same line.
    if setting.value() == value { Some(setting) } else { None }
}

fn length(value: &str) -> Option<TimeSpan> {
    inquisitor_manifest::duration(value).map(TimeSpan::from_nanos)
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
