//! Phrases advice to match how the reader asked the question: as lines of a manifest, options of `check`, or
//! fields of a form.

use inquisitor_model::finding::{Finding, RequirementFinding};
use inquisitor_model::format;
use inquisitor_values::{Parameter, Setting};

use crate::scale::Scale;
use crate::sensor_form;
use crate::text::shell_word;
use crate::times::Times;

/// How the reader of a finding asked the question.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Audience {
    /// The reader wrote a manifest.
    #[default]
    Manifest,
    /// The reader used the options of `inquisitor check`.
    Flags,
    /// The reader used the form on the page "Check files".
    Form,
    /// The reader used the forms for sensors.
    SensorForm,
}

/// Each option of `check`, with the label of the corresponding form field.
#[rustfmt::skip]
const LABELS: &[(&str, &str)] = &[
    ("min", "Lowest value"), ("max", "Highest value"), ("unit", "Unit"), ("accuracy", "Accuracy"), ("limits", "Named limits"),
    ("max-mkt", "Highest MKT"),
    ("humidity-min", "Lowest humidity"), ("humidity-max", "Highest humidity"), ("humidity-accuracy", "Humidity tolerance"),
    ("humidity-column", "Humidity headings"),
    ("allow-per-excursion", "Longest excursion"), ("allow-in-total", "All excursions together"),
    ("allow-up-to", "Permitted up to"), ("allow-down-to", "Permitted down to"),
    ("from", "From"), ("until", "Until"), ("period", "Time to cover"), ("max-gap", "Longest gap"), ("max-loss", "Longest loss"),
    ("loggers", "Loggers"), ("sensor", "Sensors"), ("offset", "Calibration offset"), ("calibrated", "Calibration date"),
    ("stuck", "Stuck after"), ("on-change", "Changes only"), ("consensus", "Consensus"), ("max-faulty", "Faulty loggers"),
    ("column", "Columns"), ("ignore-column", "Ignored columns"), ("file-unit", "Scale of the files"), ("time-column", "Time column"),
    ("time-format", "Time format"), ("time-zone", "Time zone"), ("date-order", "Date order"), ("date", "Day of the first row"),
    ("null-value", "Missing readings"),
    ("layout", "Layout"), ("sheet", "Sheet"), ("skip", "Skipped files"), ("read", "Reader settings"),
    ("author", "Author"), ("shipment", "Shipment"), ("room", "Room"), ("product", "Product"), ("note", "Note"),
];

/// Returns the label of the form field that corresponds to an option of `check`.
pub fn label_of(option: &str) -> Option<&'static str> {
    LABELS.iter().find(|(name, _)| *name == option).map(|(_, label)| *label)
}

impl Audience {
    /// Returns the value of the report parameter `advice` that selects this audience.
    pub fn name(self) -> &'static str {
        match self {
            // The forms for sensors do not set this parameter.
            Self::Manifest | Self::SensorForm => "manifest",
            Self::Flags => "options",
            Self::Form => "form",
        }
    }

    /// Formats a setting for use in a sentence: `` `max_gap: 2h` ``, `--max-gap 2h` or `“Longest gap” 2h`.
    pub fn setting(self, setting: &Setting) -> String {
        if self == Self::SensorForm {
            return sensor_form::setting(setting);
        }
        self.option_for(setting).unwrap_or_else(|| format!("`{setting}`"))
    }

    /// Formats a parameter for use in a sentence: `` `max_gap` ``, `--max-gap` or `“Longest gap”`.
    pub fn parameter(self, parameter: Parameter) -> String {
        if self == Self::SensorForm {
            return sensor_form::parameter(parameter);
        }
        match option_of(parameter) {
            Some(_) if self == Self::Manifest => format!("`{parameter}`"),
            Some(READ) => format!("{} {parameter}=VALUE", self.option(READ)),
            Some(option) => self.option(option),
            None => format!("`{parameter}`"),
        }
    }

    /// Formats an option of `check` as `--min`, or as `“Lowest value”` for a user of the form. `option` is
    /// the name without its dashes.
    pub fn option(self, option: &str) -> String {
        match label_of(option) {
            Some(label) if self == Self::Form => format!("“{label}”"),
            _ => format!("--{option}"),
        }
    }

    /// Returns the options or form fields that correspond to a setting. Returns `None` if the reader wrote a
    /// manifest, or if the setting exists only in manifests.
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

    /// Returns advice for a user of `check` or of a form on how to apply `setting`. The setting would make
    /// the requirement `asked` decidable. Returns `None` if the reader should be shown the manifest line
    /// instead.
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
        if self == Self::SensorForm {
            return Some(sensor_form::remedy(setting, asked));
        }
        let is_beside = finding.requirements.len() > 1 && asked.quantity == "humidity";
        let accuracy = self.option(if is_beside { "humidity-accuracy" } else { "accuracy" });
        match setting {
            // If the files have no time zone, remove the trailing `Z`, because `check` then rejects a time
            // with a UTC offset.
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
}

/// The option of `check` that sets file parameters that have no option of their own.
const READ: &str = "read";

/// The option of `check` that sets a parameter.
fn option_of(parameter: Parameter) -> Option<&'static str> {
    match parameter {
        Parameter::TimeZone => Some("time-zone"),
        Parameter::Date => Some("date"),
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
        // `check` has no option that takes the value of these parameters as it is written in a manifest.
        Parameter::Accuracy
        | Parameter::Axioms
        | Parameter::Calibration
        | Parameter::Decision
        | Parameter::Falsification
        | Parameter::InTotal
        | Parameter::Of
        | Parameter::OnChange
        | Parameter::PerExcursion
        | Parameter::Time
        | Parameter::Types
        | Parameter::Unit
        | Parameter::Where => None,
    }
}

/// Returns the option of `check` that corresponds to a setting, without its dashes, and its values. The
/// option is repeated once for each value.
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

/// Converts an accuracy into the unit of the limits. The manifest takes an accuracy in the unit of the
/// readings, but `--accuracy` takes it in the unit of the limits.
fn in_unit_of_limits(asked: &RequirementFinding, accuracy: &str) -> Option<String> {
    asked.written_unit.as_ref()?;
    let exact = Scale::of_limits(asked).convert_difference(asked.max.or(asked.min)?, accuracy.parse().ok()?);
    // Round down to two digits, because a larger value might leave the requirement undecided.
    let step = 10_f64.powf(exact.log10().floor() - 1.0);
    Some(format::significant((exact / step + 1e-9).floor() * step, 2))
}

#[cfg(test)]
mod tests {
    use inquisitor_values::TimeSpan;

    use super::*;

    #[test]
    fn each_reader_gets_a_setting_in_their_own_terms() {
        let words = |setting: &Setting| {
            [Audience::Manifest, Audience::Flags, Audience::Form].map(|audience| audience.setting(setting))
        };
        assert_eq!(
            words(&Setting::MaxGap { length: TimeSpan::from_hours(2) }),
            ["`max_gap: 2h`", "--max-gap 2h", "“Longest gap” 2h"]
        );
        let texts = vec!["E04".to_owned(), "no data".to_owned()];
        assert_eq!(words(&Setting::NullValues { texts })[1], "--null-value E04 --null-value 'no data'");
        assert_eq!(words(&Setting::DecimalComma)[2], "“Reader settings” decimal=comma");
        assert_eq!(words(&Setting::Where), ["`where: { COLUMN: LABEL }`"; 3]);
    }
}
