//! The wording of the rules that exclude readings, and of remarks on axioms and calibrations.

use inquisitor_manifest::spec::{Axiom, Center};
use inquisitor_model::finding::{EvaluationError, NotApplied, OverdueCalibration, Rule};
use inquisitor_model::format::{self, duration, plain};
use inquisitor_values::{Parameter, Setting};

use crate::audience::Audience;
use crate::wording::reader::Reader;

/// An axiom in words, such as `temperature within [-273.15, 100] °C`.
pub fn axiom(axiom: &Axiom) -> String {
    // The text of an axiom is the same for every reader. Only advice depends on the reader, and only the
    // host's built-in rules include advice.
    rule(&Rule::from(axiom), Reader::STORED)
}

/// Describes the condition that a reading must meet under `rule`.
pub fn rule(rule: &Rule, reader: Reader<'_>) -> String {
    match rule {
        Rule::Bounds { quantity, unit, min, max } => {
            let demand = match (min, max) {
                (Some(min), Some(max)) => format!("within [{}, {}]", plain(*min), plain(*max)),
                (Some(min), None) => format!("at least {}", plain(*min)),
                (None, Some(max)) => format!("at most {}", plain(*max)),
                (None, None) => "is a number".to_owned(),
            };
            format!("{quantity} {}", with_unit(&demand, unit.as_deref()))
        }
        Rule::Rate { quantity, unit, max_rate, per } => format!(
            "{quantity} changes by at most {} in {}",
            with_unit(&plain(*max_rate), unit.as_deref()),
            duration(*per)
        ),
        Rule::Agreement { quantity, unit, agree_within, of } => {
            let distance = with_unit(&plain(*agree_within), unit.as_deref());
            let center = match of {
                Center::Median => "median",
                Center::Mean => "mean",
            };
            format!("{quantity} within {distance} of the instruments' {center}")
        }
        Rule::Frozen { quantity, longest } => {
            format!("{quantity} changes at least once in {}", duration(*longest))
        }
        Rule::Expression { expression } => expression.clone(),
        Rule::FiniteValue { max_magnitude } => {
            format!("value is finite, at most {} in magnitude", plain(*max_magnitude))
        }
        Rule::ValidUncertainty => {
            "uncertainty is finite and zero or more, lists of a series are of one length".to_owned()
        }
        Rule::ValidConfidence => "confidence within [0, 1]".to_owned(),
        Rule::NoOverload => "the instrument is not overloaded (9.9E37)".to_owned(),
        Rule::PossibleTemperature => "a temperature lies above absolute zero".to_owned(),
        Rule::NoErrorCode => {
            "a code for a broken probe passes no one-sided limit (if the value is true, state both limits)"
                .to_owned()
        }
        Rule::PossibleHumidity => "a relative humidity lies between 0 and 100 %".to_owned(),
        Rule::NotInFuture => "a reading is not of the future".to_owned(),
        Rule::HasUnit { unit } => format!("a reading has a unit; if it is {unit}, {}", naming(unit, reader)),
        Rule::ConvertsToDeclaredUnit { unit } => {
            format!("unit is a UCUM code that converts to {unit}, which the manifest names")
        }
        Rule::ValidUnit => "unit is a UCUM code that fits the quantity".to_owned(),
        Rule::ConvertsToQuantityUnit { quantity, unit } => {
            format!("{quantity} has a unit that converts to {unit}")
        }
        Rule::ExpressibleInUnit { unit } => format!("value can be expressed in {unit}"),
        Rule::MinimumConfidence { minimum } => format!("confidence at least {}", plain(*minimum)),
        Rule::SomeConfidence => "confidence above 0".to_owned(),
    }
}

fn with_unit(text: &str, unit: Option<&str>) -> String {
    match unit {
        Some(unit) => format::with_unit(text, unit),
        None => text.to_owned(),
    }
}

/// Tells the reader how to specify the unit of the readings. Users of `check` cannot configure instruments,
/// so they specify the unit of their files instead.
fn naming(unit: &str, reader: Reader<'_>) -> String {
    if reader.audience == Audience::Manifest {
        let setting = Setting::Unit { unit: unit.to_owned() };
        return format!("write {} in the instrument's parameters", reader.setting(&setting));
    }
    format!("say so with {}", reader.parameter(Parameter::Units))
}

/// Why a rule could not be evaluated for a reading.
pub fn evaluation_error(error: &EvaluationError) -> String {
    match error {
        EvaluationError::NoCounterpart => "the value has no counterpart in the axiom's unit".to_owned(),
        EvaluationError::InvalidUnit { error } => error.to_string(),
        EvaluationError::OtherUnit { unit } => format!("it is in `{unit}`"),
        EvaluationError::InvalidExpression { error } => error.to_string(),
        EvaluationError::NotBoolean { result_type } => format!("it gives a {result_type}, not true or false"),
        EvaluationError::TooManySteps { limit } => {
            format!("it takes more than {limit} steps for one reading")
        }
        EvaluationError::StepsUsedUp { limit } => {
            format!("the expressions of a finding may take {limit} steps together, and these were taken")
        }
        EvaluationError::Interpreter { message } => message.clone(),
        EvaluationError::Other => "one of many other errors".to_owned(),
    }
}

/// Returns the sentence stating that an axiom or a calibration could not be applied as written.
pub fn not_applied(note: &NotApplied, reader: Reader<'_>) -> String {
    match note {
        NotApplied::AxiomWithoutReadings { axiom, quantity } => {
            format!("axiom {} speaks of {quantity}, of which there is no reading", axiom.saturating_add(1))
        }
        NotApplied::ExpressionWithoutReadings { axiom, quantity } => format!(
            "axiom {} names {quantity}, of which there is no reading, so it was applied to nothing",
            axiom.saturating_add(1)
        ),
        NotApplied::CalibrationWithoutQuantity { instrument, quantity } => {
            let fact = format!(
                "the calibration of {instrument} was not applied to {quantity}: {instrument} measures \
                 several quantities"
            );
            // Only a manifest can name the quantity of a calibration.
            if reader.audience != Audience::Manifest {
                return fact;
            }
            format!("{fact}, so write under `calibration` which `quantity` it is of")
        }
        NotApplied::CertificateWithoutReadings { instrument, quantity } => format!(
            "the certificate of {instrument} was not applied: it is for {quantity}, which {instrument} did not read"
        ),
        NotApplied::CalibrationInWrongUnit { instrument, quantity, error } => {
            format!("the calibration of {instrument} was not applied to {quantity}: {error}")
        }
    }
}

/// Returns the sentence stating that a calibration was overdue.
pub fn overdue_calibration(overdue: &OverdueCalibration) -> String {
    let due = format::date(overdue.due);
    format!("the calibration of {} was overdue: it was due on {due}", overdue.instrument)
}
