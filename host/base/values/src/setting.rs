//! Parameter values that advice can suggest to a user. Advice stores them as structured data, so that each
//! interface can present them in its own terms.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::time_span::{TimeSpan, show_duration};
use crate::timestamp::Timestamp;

/// A parameter with a value. It displays as its line in a manifest, such as `max_gap: 2h`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Setting {
    /// The accuracy of an instrument.
    Accuracy {
        /// The accuracy, in the unit of the readings. If it is missing, the user has to look it up.
        value: Option<f64>,
    },
    /// The decision rule that compares the readings directly with the limits, without their uncertainty.
    SimpleAcceptance,
    /// How long each excursion may last.
    PerExcursion {
        /// The duration, in nanoseconds.
        length: TimeSpan,
    },
    /// How long all excursions together may last.
    InTotal {
        /// The duration, in nanoseconds.
        length: TimeSpan,
    },
    /// The longest accepted gap between readings.
    MaxGap {
        /// The duration, in nanoseconds.
        length: TimeSpan,
    },
    /// The longest accepted loss of data.
    MaxLoss {
        /// The duration, in nanoseconds.
        length: TimeSpan,
    },
    /// The start of the period to evaluate.
    From {
        /// The time, in nanoseconds since the Unix epoch.
        time: Timestamp,
    },
    /// The end of the period to evaluate.
    Until {
        /// The time, in nanoseconds since the Unix epoch.
        time: Timestamp,
    },
    /// The requirement applies to each instrument separately.
    OfEachInstrument,
    /// The requirement applies to the consensus of the instruments.
    OfConsensus,
    /// The instruments that a requirement applies to.
    Instruments {
        /// The ids of the instruments.
        ids: Vec<String>,
    },
    /// The maximum number of instruments that may be faulty.
    MaxFaulty {
        /// The number of instruments.
        count: u64,
    },
    /// The time limit of an existing axiom that detects frozen sensors.
    Frozen {
        /// How long a value may stay the same, in nanoseconds.
        length: TimeSpan,
    },
    /// A new axiom that detects frozen sensors.
    FrozenAxiom {
        /// The quantity that the axiom applies to.
        quantity: String,
        /// How long a value may stay the same, in nanoseconds.
        length: TimeSpan,
    },
    /// A new axiom with one bound.
    BoundAxiom {
        /// The quantity that the axiom applies to.
        quantity: String,
        /// The UCUM code of the bound's unit.
        unit: String,
        /// The bound.
        bound: f64,
        /// Whether it is an upper bound.
        is_upper: bool,
    },
    /// The unit of an instrument or of a requirement's limits.
    Unit {
        /// A UCUM code.
        unit: String,
    },
    /// The sensor writes a row only when its value changes.
    OnChange,
    /// The rows of the table are independent items that have no times.
    NoTime,
    /// A filter that selects rows by a label. The user has to supply the label.
    Where,
    /// The texts that stand for a missing reading.
    NullValues {
        /// The texts as they appear in the cells.
        texts: Vec<String>,
    },
    /// A number that stands for a missing reading.
    NullNumber {
        /// The number.
        number: f64,
    },
    /// The zone of times without an offset.
    TimeZone {
        /// A name such as `Europe/Berlin`, or an offset. If it is missing, the user has to name the zone.
        zone: Option<String>,
    },
    /// The order of day, month and year.
    DateOrder {
        /// `dmy`, `mdy` or `ymd`.
        order: String,
    },
    /// How times are written.
    TimestampFormat {
        /// A name such as `epoch_s`, or a pattern.
        format: String,
    },
    /// The moment from which times are counted.
    Since {
        /// The start time, in nanoseconds since the Unix epoch. If it is missing, the user has to supply it.
        time: Option<Timestamp>,
    },
    /// The columns that are joined to form the time. The user has to name the columns.
    Join,
    /// The decimal mark is a comma.
    DecimalComma,
    /// The decimal mark is a point.
    DecimalPoint,
    /// The table has no header, so its first line is a data row.
    NoHeader,
    /// The sheet of a workbook that is read.
    Sheet {
        /// The name of the sheet.
        name: String,
    },
    /// Reads a column as text instead of as times.
    TextColumn {
        /// The name of the column.
        column: String,
    },
    /// Reads a column as numbers instead of as times.
    NumberColumn {
        /// The name of the column.
        column: String,
    },
}

/// Declares [`Parameter`] with the name that each variant has in a manifest.
macro_rules! parameters {
    ($($variant:ident = $name:literal,)*) => {
        /// A parameter of a manifest that advice can name. It displays as its name.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub enum Parameter {
            $(#[doc = concat!("`", $name, "`")] $variant,)*
        }

        impl Parameter {
            /// The name in a manifest.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// The parameter that has this name in a manifest.
            pub fn from_name(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

parameters! {
    Accuracy = "accuracy",
    Axioms = "axioms",
    Calibration = "calibration",
    Date = "date",
    DateOrder = "date_order",
    Decimal = "decimal",
    Decision = "decision",
    Delimiter = "delimiter",
    Encoding = "encoding",
    Falsification = "falsification",
    From = "from",
    Frozen = "frozen",
    HasHeader = "has_header",
    InTotal = "in_total",
    Instruments = "instruments",
    Join = "join",
    MaxFaulty = "max_faulty",
    MaxGap = "max_gap",
    MaxLoss = "max_loss",
    NullValues = "null_values",
    Of = "of",
    OnChange = "on_change",
    PerExcursion = "per_excursion",
    Sheet = "sheet",
    Since = "since",
    SkipRows = "skip_rows",
    Time = "time",
    TimeZone = "time_zone",
    TimestampFormat = "timestamp_format",
    Types = "types",
    Unit = "unit",
    UnitRows = "unit_rows",
    Units = "units",
    Until = "until",
    Where = "where",
}

impl fmt::Display for Parameter {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

impl Setting {
    /// The parameter that is set.
    pub fn parameter(&self) -> Parameter {
        match self {
            Self::Accuracy { .. } => Parameter::Accuracy,
            Self::SimpleAcceptance => Parameter::Decision,
            Self::PerExcursion { .. } => Parameter::PerExcursion,
            Self::InTotal { .. } => Parameter::InTotal,
            Self::MaxGap { .. } => Parameter::MaxGap,
            Self::MaxLoss { .. } => Parameter::MaxLoss,
            Self::From { .. } => Parameter::From,
            Self::Until { .. } => Parameter::Until,
            Self::OfEachInstrument | Self::OfConsensus => Parameter::Of,
            Self::Instruments { .. } => Parameter::Instruments,
            Self::MaxFaulty { .. } => Parameter::MaxFaulty,
            Self::Frozen { .. } => Parameter::Frozen,
            Self::FrozenAxiom { .. } => Parameter::Falsification,
            Self::BoundAxiom { .. } => Parameter::Axioms,
            Self::Unit { .. } => Parameter::Unit,
            Self::OnChange => Parameter::OnChange,
            Self::NoTime => Parameter::Time,
            Self::Where => Parameter::Where,
            Self::NullValues { .. } | Self::NullNumber { .. } => Parameter::NullValues,
            Self::TimeZone { .. } => Parameter::TimeZone,
            Self::DateOrder { .. } => Parameter::DateOrder,
            Self::TimestampFormat { .. } => Parameter::TimestampFormat,
            Self::Since { .. } => Parameter::Since,
            Self::Join => Parameter::Join,
            Self::DecimalComma | Self::DecimalPoint => Parameter::Decimal,
            Self::NoHeader => Parameter::HasHeader,
            Self::Sheet { .. } => Parameter::Sheet,
            Self::TextColumn { .. } | Self::NumberColumn { .. } => Parameter::Types,
        }
    }

    /// The name of the parameter in a manifest, such as `max_gap`.
    pub fn field(&self) -> &'static str {
        self.parameter().name()
    }

    /// Returns the setting's value as YAML, such as `2h`. A word in capitals is a placeholder for a value
    /// that the user has to supply.
    pub fn value(&self) -> String {
        match self {
            Self::Accuracy { value: Some(value) } => number(*value),
            Self::Accuracy { value: None } => "VALUE".to_owned(),
            Self::SimpleAcceptance => "{ rule: simple_acceptance }".to_owned(),
            Self::PerExcursion { length }
            | Self::InTotal { length }
            | Self::MaxGap { length }
            | Self::MaxLoss { length }
            | Self::Frozen { length } => show_duration(*length),
            Self::From { time } | Self::Until { time } | Self::Since { time: Some(time) } => moment(*time),
            Self::Since { time: None } => "TIME".to_owned(),
            Self::OfEachInstrument => "each_instrument".to_owned(),
            Self::OfConsensus => "consensus".to_owned(),
            Self::Instruments { ids } => {
                let ids: Vec<String> = ids.iter().map(|id| quoted(id)).collect();
                format!("[{}]", ids.join(", "))
            }
            Self::MaxFaulty { count } => count.to_string(),
            Self::FrozenAxiom { quantity, length } => {
                format!("{{ axioms: [{{ quantity: {quantity}, frozen: {} }}] }}", show_duration(*length))
            }
            Self::BoundAxiom { quantity, unit, bound, is_upper } => {
                let side = if *is_upper { "max" } else { "min" };
                let quantity = quoted(quantity);
                let unit = quoted(unit);
                format!("[{{ quantity: {quantity}, unit: {unit}, {side}: {} }}]", number(*bound))
            }
            Self::Unit { unit } => unit.clone(),
            Self::OnChange => "true".to_owned(),
            Self::NoTime | Self::NoHeader => "false".to_owned(),
            Self::Where => "{ COLUMN: LABEL }".to_owned(),
            Self::NullValues { texts } => serde_json::Value::from(texts.as_slice()).to_string(),
            Self::NullNumber { number } => format!("[{number}]"),
            Self::TimeZone { zone: Some(text) } | Self::TimestampFormat { format: text } => scalar(text),
            Self::TimeZone { zone: None } => "AREA/CITY".to_owned(),
            Self::DateOrder { order } => scalar(order),
            Self::Sheet { name } => quoted(name),
            Self::Join => "[DATE, TIME]".to_owned(),
            Self::DecimalComma => "comma".to_owned(),
            Self::DecimalPoint => "point".to_owned(),
            Self::TextColumn { column } => format!("{{ {}: text }}", quoted(column)),
            Self::NumberColumn { column } => format!("{{ {}: number }}", quoted(column)),
        }
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.field(), self.value())
    }
}

/// Formats a text as a YAML scalar. A plain name is left unchanged. Any other text is quoted, because YAML
/// might parse it as a number or a directive.
fn scalar(text: &str) -> String {
    let is_name = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '_' | '/'));
    if is_name { text.to_owned() } else { quoted(text) }
}

/// Puts a text in double quotes for YAML. It uses JSON's escaping, because a JSON string is valid YAML.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Formats a number with at most six significant digits.
fn number(value: f64) -> String {
    let rounded: f64 = format!("{value:.5e}").parse().unwrap_or(value);
    if rounded == 0.0 {
        "0".to_owned()
    } else if rounded.is_finite() && !(1e-6..1e15).contains(&rounded.abs()) {
        format!("{rounded:e}")
    } else {
        rounded.to_string()
    }
}

/// Formats a time as RFC 3339 in UTC, rounded down to the millisecond.
fn moment(time: Timestamp) -> String {
    time.round_down(TimeSpan::MILLISECOND).to_jiff().to_string()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn setting(json: serde_json::Value) -> Setting {
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn a_setting_displays_as_its_line_in_a_manifest() {
        for (json, line) in [
            (json!({ "code": "max_gap", "length": 7_200_000_000_000_u64 }), "max_gap: 2h"),
            (json!({ "code": "max_loss", "length": 90_000_000_000_u64 }), "max_loss: 90s"),
            (json!({ "code": "from", "time": 1_500_000_999 }), "from: 1970-01-01T00:00:01.5Z"),
            (json!({ "code": "accuracy", "value": 0.1 + 0.2 }), "accuracy: 0.3"),
            (json!({ "code": "accuracy" }), "accuracy: VALUE"),
            (json!({ "code": "null_values", "texts": ["E04", "a\"b"] }), r#"null_values: ["E04","a\"b"]"#),
            (json!({ "code": "time_zone", "zone": "+01:00" }), "time_zone: \"+01:00\""),
            (json!({ "code": "time_zone", "zone": "Europe/Berlin" }), "time_zone: Europe/Berlin"),
        ] {
            assert_eq!(setting(json).to_string(), line);
        }
    }

    #[test]
    fn a_name_is_quoted_as_yaml_reads_it() {
        let sheet = Setting::Sheet { name: "Raum\u{a0}\"1\"".to_owned() };
        assert_eq!(sheet.to_string(), "sheet: \"Raum\u{a0}\\\"1\\\"\"");
    }
}
