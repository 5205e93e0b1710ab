//! Wording for users of the sensor forms, who have never seen the manifest of their watch.

use inquisitor_model::finding::RequirementFinding;
use inquisitor_values::{Parameter, Setting};

/// The label of the field for a sensor's accuracy.
pub const ACCURACY: &str = "Accuracy";
/// The label of the field for the longest silence of a sensor.
pub const SILENCE: &str = "Alarm after a silence of";

/// The label of the field that sets a parameter.
fn label(parameter: Parameter) -> Option<&'static str> {
    match parameter {
        Parameter::Accuracy => Some(ACCURACY),
        // One form field sets both limits, because losing data for some time is no worse than a silence of
        // the same length.
        Parameter::MaxGap | Parameter::MaxLoss => Some(SILENCE),
        _ => None,
    }
}

/// Formats a parameter for use in a sentence. Returns the label of its form field, or its name in plain words
/// if it has no field.
pub(crate) fn parameter(parameter: Parameter) -> String {
    match label(parameter) {
        Some(label) => format!("“{label}”"),
        None => parameter.name().replace('_', " "),
    }
}

/// Formats a setting for use in a sentence, after the word "write".
pub(crate) fn setting(setting: &Setting) -> String {
    filled_field(setting).unwrap_or_else(|| "a line for it in the watch's manifest".to_owned())
}

/// Tells the user of a sensor form how to apply a setting that would make a requirement decidable.
pub(crate) fn remedy(setting: &Setting, asked: &RequirementFinding) -> String {
    // The form's field for silences changes `max_loss` only if `max_loss` equals `max_gap`. If they differ,
    // the field changes only `max_gap`.
    let has_field_for_losses =
        asked.max_loss.is_some() && asked.records.iter().all(|record| record.max_gap == asked.max_loss);
    let field = match setting {
        Setting::SimpleAcceptance => Some(format!("leave {} empty", parameter(Parameter::Accuracy))),
        Setting::MaxLoss { .. } if !has_field_for_losses => None,
        _ => filled_field(setting),
    };
    field.unwrap_or_else(|| "have the watch's manifest changed".to_owned())
}

/// Returns the label of the setting's form field, followed by the value to enter. Returns `None` if the
/// setting has no field.
fn filled_field(setting: &Setting) -> Option<String> {
    let label = label(setting.parameter())?;
    Some(format!("“{label}” {}", setting.value()))
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::Cause;
    use inquisitor_model::finding::Finding;
    use inquisitor_values::{Setting, TimeSpan};
    use serde::de::DeserializeOwned;
    use serde_json::Value;

    use crate::audience::Audience;
    use crate::times::Times;
    use crate::wording::{self, Reader};

    fn cases<T: DeserializeOwned>(name: &str) -> T {
        let mut all: Value = serde_json::from_str(include_str!("wording/cases.json")).unwrap();
        if let Some(cases) = all[name].as_array_mut() {
            // Skip the cases in the legacy format, which is a plain sentence without structured fields.
            cases.retain(|case| case["code"] != "sentence");
        }
        serde_json::from_value(all[name].take()).unwrap()
    }

    /// Returns the text that `audience` sees for every kind of remark, every kind of advice, and each loss
    /// whose advice names a parameter.
    fn all_advice(audience: Audience) -> String {
        let mut finding: Finding = cases("Finding");
        finding.remarks_details = cases("Remark");
        finding.requirements[0].advice_details = cases("Remedy");
        let times = Times::of(&[], None);
        let reader = Reader::new(audience, &times);

        let mut lines = wording::remarks(&finding, reader);
        for (line, condition) in wording::advice(&finding, &finding.requirements[0], reader) {
            lines.push(format!("{line} {condition}"));
        }
        for cause in [Cause::NoRoom, Cause::QueueFull] {
            lines.push(crate::losses::cause(&cause, audience));
        }
        lines.join("\n")
    }

    #[test]
    fn the_field_for_silences_is_advised_for_a_loss_only_if_it_sets_both() {
        let mut asked = cases::<Finding>("Finding").requirements.remove(0);
        let setting = Setting::MaxLoss { length: TimeSpan::HOUR };
        asked.max_loss = None;
        assert_eq!(super::remedy(&setting, &asked), "have the watch's manifest changed");

        asked.max_loss = Some(TimeSpan::MINUTE);
        for record in &mut asked.records {
            record.max_gap = asked.max_loss;
        }
        assert_eq!(super::remedy(&setting, &asked), "“Alarm after a silence of” 1h");
    }

    #[test]
    fn the_reader_of_the_forms_sees_labels_and_no_syntax_of_manifests() {
        let for_manifest = all_advice(Audience::Manifest);
        let for_forms = all_advice(Audience::SensorForm);
        for syntax in ["max_gap", "max_loss", "null_values", "on_change", "{ ", "probeInterval", "max_queued"]
        {
            assert!(for_manifest.contains(syntax), "{syntax} is missing in:\n{for_manifest}");
            assert!(!for_forms.contains(syntax), "{syntax} is in:\n{for_forms}");
        }
        assert!(!for_forms.contains("--"), "{for_forms}");
        assert!(for_forms.contains("which “Alarm after a silence of” accepts"), "{for_forms}");
        assert!(for_forms.contains("2 changes, which the report lists"), "{for_forms}");
        assert!(for_forms.contains("leave “Accuracy” empty"), "{for_forms}");
    }
}
