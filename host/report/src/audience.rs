//! Advice in the terms in which the reader asked: lines of a manifest, options of `check`, or fields of the page "Check files".

use inquisitor_findings::finding::{Finding, RequirementFinding};
use inquisitor_findings::format;
use inquisitor_values::{Parameter, Setting};

use crate::text::shell_word;
use crate::times::Times;
use crate::wording::scale::Scale;

/// How the reader of a finding asked the question.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Audience {
    /// With a manifest.
    #[default]
    Manifest,
    /// With the options of `check`.
    Flags,
    /// With the form of the page "Check files".
    Form,
}

/// Each option of `check`, with the label of its field.
#[rustfmt::skip]
const LABELS: &[(&str, &str)] = &[
    ("min", "Lowest value"), ("max", "Highest value"), ("unit", "Unit"), ("accuracy", "Accuracy"), ("limits", "Named limits"),
    ("max-mkt", "Highest MKT"),
    ("humidity-min", "Lowest humidity"), ("humidity-max", "Highest humidity"), ("humidity-accuracy", "Humidity tolerance"),
    ("humidity-column", "Humidity headings"),
    ("allow-per-excursion", "Longest excursion"), ("allow-in-total", "All excursions together"),
    ("allow-up-to", "Permitted up to"), ("allow-down-to", "Permitted down to"),
    ("from", "From"), ("until", "Until"), ("max-gap", "Longest gap"), ("max-loss", "Longest loss"),
    ("loggers", "Loggers"), ("sensor", "Sensors"), ("offset", "Calibration offset"), ("calibrated", "Calibration date"),
    ("stuck", "Stuck after"), ("on-change", "Changes only"), ("consensus", "Consensus"), ("max-faulty", "Faulty loggers"),
    ("column", "Columns"), ("ignore-column", "Ignored columns"), ("file-unit", "Scale of the files"), ("time-column", "Time column"),
    ("time-format", "Time format"), ("time-zone", "Time zone"), ("date-order", "Date order"), ("null-value", "Missing readings"),
    ("sheet", "Sheet"), ("skip", "Skipped files"), ("read", "Reader settings"),
    ("author", "Author"), ("shipment", "Shipment"), ("room", "Room"), ("product", "Product"), ("note", "Note"),
];

/// The parameters of a manifest that have an option of their own.
#[rustfmt::skip]
const OPTIONS: &[(&str, &str)] = &[
    ("time_zone", "time-zone"), ("date_order", "date-order"), ("timestamp_format", "time-format"), ("sheet", "sheet"),
    ("null_values", "null-value"), ("units", "file-unit"), ("max_gap", "max-gap"), ("max_loss", "max-loss"), ("frozen", "stuck"),
    ("max_faulty", "max-faulty"), ("instruments", "sensor"), ("from", "from"), ("until", "until"),
];
/// The further parameters of a file. `--read` sets them.
const OF_READER: &[&str] =
    &["decimal", "delimiter", "has_header", "skip_rows", "unit_rows", "since", "join", "encoding"];
/// Parameters whose bare name is no advice that a user of `check` could follow.
const NEEDS_VALUE: &[&str] = &["null_values", "timestamp_format", "types", "where"];

/// The label of the field that stands for an option of `check`.
pub fn label_of(option: &str) -> Option<&'static str> {
    LABELS.iter().find(|(name, _)| *name == option).map(|(_, label)| *label)
}

impl Audience {
    /// A setting within a sentence: `` `max_gap: 2h` ``, `--max-gap 2h` or `“Longest gap” 2h`.
    pub fn setting(self, setting: &Setting) -> String {
        self.option_for(setting).unwrap_or_else(|| format!("`{setting}`"))
    }

    /// A parameter within a sentence: `` `max_gap` ``, `--max-gap` or `“Longest gap”`.
    pub fn parameter(self, parameter: Parameter) -> String {
        match option_of(parameter) {
            Some(_) if self == Self::Manifest => format!("`{parameter}`"),
            Some(READ) => format!("{} {parameter}=VALUE", self.option(READ)),
            Some(option) => self.option(option),
            None => format!("`{parameter}`"),
        }
    }

    /// An option of `check`, given without its dashes: `--min`, or `“Lowest value”` for the reader of the form.
    pub fn option(self, option: &str) -> String {
        match label_of(option) {
            Some(label) if self == Self::Form => format!("“{label}”"),
            _ => format!("--{option}"),
        }
    }

    /// The options or fields that stand for a setting. `None` if the reader wrote a manifest, or if only a manifest has the setting.
    pub(crate) fn option_for(self, setting: &Setting) -> Option<String> {
        if self == Self::Manifest {
            return None;
        }
        let (option, values) = as_option(setting)?;
        let option = self.option(option);
        let each: Vec<String> =
            values.iter().map(|value| format!("{option} {}", shell_word(value))).collect();
        Some(each.join(" "))
    }

    /// What a user of `check` or of its form does for a setting that would settle the requirement `asked`. `None` means that the
    /// reader gets the manifest's line.
    pub fn remedy(
        self,
        setting: &Setting,
        finding: &Finding,
        asked: &RequirementFinding,
        times: &Times,
    ) -> Option<String> {
        if self == Self::Manifest {
            return None;
        }
        let is_beside = finding.requirements.len() > 1 && asked.quantity == "humidity";
        let accuracy = self.option(if is_beside { "humidity-accuracy" } else { "accuracy" });
        match setting {
            // `check` refuses an offset for files that have no zone.
            Setting::From { .. } | Setting::Until { .. } if times.is_as_written() => {
                Some(format!("{} {}", self.option(setting.field()), setting.value().trim_end_matches('Z')))
            }
            Setting::Accuracy { .. } => {
                let value = setting.value();
                Some(format!("{accuracy} {}", in_unit_of_limits(asked, &value).unwrap_or(value)))
            }
            Setting::SimpleAcceptance => Some(format!("leave out {accuracy}")),
            Setting::OnChange => Some(self.option("on-change")),
            Setting::OfEachInstrument => Some(format!("leave out {}", self.option("consensus"))),
            Setting::BoundAxiom { .. } => Some(format!("leave out {}", self.option("stuck"))),
            _ => self.option_for(setting),
        }
    }

    /// A sentence with the reader's own terms in place of each `parameter` and each --option. Stored findings and the errors
    /// of plugins are text, so backticks are all that marks a parameter. A last clause that the reader cannot follow is left out.
    pub fn words(self, sentence: &str) -> String {
        if self == Self::Manifest {
            return sentence.to_owned();
        }
        let needs_value =
            |clause: &str| clause.split('`').skip(1).step_by(2).any(|name| NEEDS_VALUE.contains(&name));
        let (mut rest, end) = match sentence.rsplit_once("; ") {
            Some((fact, clause)) if needs_value(clause) => {
                (fact, if clause.ends_with('.') { "." } else { "" })
            }
            _ => (sentence, ""),
        };
        let mut text = String::new();
        while let Some((before, quoted, after)) = rest
            .split_once('`')
            .and_then(|(before, rest)| rest.split_once('`').map(|(quoted, after)| (before, quoted, after)))
        {
            text = text + before + &option_for(quoted).unwrap_or_else(|| format!("`{quoted}`"));
            rest = after;
        }
        self.named(&(text + rest + end))
    }

    /// A text with the label of its field in place of each option, if the reader has filled in the form.
    fn named(self, text: &str) -> String {
        let word = |word: &str| {
            let (option, rest) = word.split_at(word.trim_end_matches([',', ';', ':', '.']).len());
            let label = option.strip_prefix("--").and_then(label_of).filter(|_| self == Self::Form);
            label.map_or_else(|| word.to_owned(), |label| format!("“{label}”{rest}"))
        };
        text.split(' ').map(word).collect::<Vec<_>>().join(" ")
    }
}

/// The option of `check` that sets any further parameter of a file.
const READ: &str = "read";

/// The option of `check` that sets a parameter.
fn option_of(parameter: Parameter) -> Option<&'static str> {
    match parameter {
        Parameter::TimeZone => Some("time-zone"),
        Parameter::DateOrder => Some("date-order"),
        Parameter::TimestampFormat => Some("time-format"),
        Parameter::Sheet => Some("sheet"),
        Parameter::NullValues => Some("null-value"),
        Parameter::Units => Some("file-unit"),
        Parameter::MaxGap => Some("max-gap"),
        Parameter::MaxLoss => Some("max-loss"),
        Parameter::Frozen => Some("stuck"),
        Parameter::MaxFaulty => Some("max-faulty"),
        Parameter::Instruments => Some("sensor"),
        Parameter::From => Some("from"),
        Parameter::Until => Some("until"),
        Parameter::Decimal
        | Parameter::Delimiter
        | Parameter::HasHeader
        | Parameter::SkipRows
        | Parameter::UnitRows
        | Parameter::Since
        | Parameter::Join
        | Parameter::Encoding => Some(READ),
        _ => None,
    }
}

/// The option of `check` that stands for a setting, without its dashes, and the values with each of which it is given once.
pub fn as_option(setting: &Setting) -> Option<(&'static str, Vec<String>)> {
    let values = match setting {
        Setting::FrozenAxiom { length, .. } => return as_option(&Setting::Frozen { length: *length }),
        Setting::TextColumn { column } | Setting::NumberColumn { column } => {
            return Some(("ignore-column", vec![column.clone()]));
        }
        Setting::NullValues { texts } | Setting::Instruments { ids: texts } => texts.clone(),
        Setting::NullNumber { number } => vec![number.to_string()],
        Setting::TimeZone { zone: Some(text) }
        | Setting::TimestampFormat { format: text }
        | Setting::Sheet { name: text } => vec![text.clone()],
        _ => vec![setting.value()],
    };
    match option_of(setting.parameter())? {
        READ => Some((READ, vec![format!("{}={}", setting.field(), setting.value())])),
        option => Some((option, values)),
    }
}

/// The option of `check` for a parameter, or for a line such as `max_gap: 2h`.
fn option_for(line: &str) -> Option<String> {
    // Of an axiom, only the last member has an option.
    let line = line
        .strip_prefix("falsification: { axioms: [{ quantity: ")
        .and_then(|axiom| axiom.strip_suffix(" }] }")?.split_once(", "))
        .map_or(line, |(_, last)| last);
    let (name, value) = line.split_once(": ").map_or((line, None), |(name, value)| (name, Some(value)));
    let text = |value: &str| shell_word(&serde_json::from_str(value).unwrap_or_else(|_| value.to_owned()));
    if name == "types" {
        let (column, _) = value?.strip_prefix("{ ")?.rsplit_once(": ")?;
        return Some(format!("--ignore-column {}", text(column)));
    }
    if OF_READER.contains(&name) {
        return Some(format!("--read {}", shell_word(&format!("{name}={}", value.unwrap_or("VALUE")))));
    }
    let (_, option) = OPTIONS.iter().find(|(parameter, _)| *parameter == name)?;
    let Some(value) = value else { return Some(format!("--{option}")) };
    let values = match serde_json::from_str::<Vec<serde_json::Value>>(value) {
        Ok(items) => items.iter().map(|item| text(&item.to_string())).collect(),
        Err(_) => vec![text(value)],
    };
    Some(Vec::from_iter(values.iter().map(|value| format!("--{option} {value}"))).join(" "))
}

/// The manifest takes an accuracy in the unit of the readings, and `--accuracy` in that of the limits.
fn in_unit_of_limits(asked: &RequirementFinding, accuracy: &str) -> Option<String> {
    asked.written_unit.as_ref()?;
    let exact = Scale::of(asked).convert_difference(asked.max.or(asked.min)?, accuracy.parse().ok()?);
    // Rounded down to two digits, because a wider accuracy may settle nothing.
    let step = 10_f64.powf(exact.log10().floor() - 1.0);
    Some(format::significant((exact / step + 1e-9).floor() * step, 2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_of_check_gets_options_in_place_of_parameters() {
        for (sentence, expected) in [
            ("The first is \"a; b\"; if it is missing, add it to `null_values`.", "The first is \"a; b\"."),
            ("it has no offset; write `time_zone: \"+01:00\"`", "it has no offset; write --time-zone +01:00"),
            ("it is torn; `timestamp_format` takes a pattern, as `%d`", "it is torn"),
            ("write `decimal: comma`", "write --read decimal=comma"),
            ("write `types: { \"Log time\": text }`", "write --ignore-column 'Log time'"),
            ("write `null_values: [-127]`", "write --null-value -127"),
            (
                "write `falsification: { axioms: [{ quantity: temperature, frozen: 1h }] }`",
                "write --stuck 1h",
            ),
            ("there is no file `a.csv`, only a `", "there is no file `a.csv`, only a `"),
        ] {
            assert_eq!(Audience::Flags.words(sentence), expected);
        }
        assert_eq!(
            Audience::Form.words("write `max_gap: 2h`, or leave out --min."),
            "write “Longest gap” 2h, or leave out “Lowest value”."
        );
    }
}
