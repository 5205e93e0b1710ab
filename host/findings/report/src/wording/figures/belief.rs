//! The sentences that explain why a belief could not be computed or reached no decision.

use inquisitor_model::finding::{DissentingReading, InvalidBelief, Withheld};
use inquisitor_model::format::{significant, with_unit};
use inquisitor_values::{Parameter, Setting};

use super::estimate::too_few_instruments;
use super::parameters::calibration;
use crate::wording::reader::Reader;
use crate::wording::{lost, unjudged};

/// Why the model of a belief cannot be used.
pub fn invalid_belief(invalid: &InvalidBelief) -> String {
    match invalid {
        InvalidBelief::StateCount { states, limit } => {
            format!("belief has {states} states; 1 to {limit} are possible")
        }
        InvalidBelief::NotProbabilities { state } => {
            format!("the transitions from {state} are not all probabilities")
        }
        InvalidBelief::LeavingAboveOne { state, sum } => {
            format!("the probabilities to leave {state} add up to {sum}, which is more than 1")
        }
        InvalidBelief::RangeInWrongUnit { state, error } => format!("the range of state {state}: {error}"),
        InvalidBelief::RangeWithoutCounterpart { state, unit } => {
            format!("the range of state {state} cannot be expressed in {unit}")
        }
    }
}

/// Explains why the belief does not decide on any state, even if one state is very probable.
pub fn withheld(why: &Withheld, reader: Reader<'_>) -> String {
    match why {
        Withheld::NoAccuracy { quantity } => format!(
            "nothing bounds how wrong {quantity} is: give its instruments an accuracy, or a {}",
            calibration(reader)
        ),
        Withheld::TooFewInstruments(too_few) => too_few_instruments(too_few, reader),
        Withheld::Silent { instruments } => silent_instruments(instruments, reader),
        Withheld::Unjudged { cause } => unjudged::cause(cause, reader),
        Withheld::Lost { instrument, lost, max_loss } => {
            let fact = format!("{instrument} did not read {}", lost::data(lost, reader));
            let Some(length) = *max_loss else { return fact };
            let setting = reader.setting(&Setting::MaxLoss { length });
            format!("{fact}; if your procedure accepts that, write {setting} in the belief")
        }
        Withheld::Dissent { readings, instruments, all_contradicted, max_faulty, unit } => {
            let dissent = dissent(readings, *instruments, unit, reader);
            if *all_contradicted {
                format!("{dissent}, and {}", outvoting_limit(*max_faulty, reader))
            } else {
                format!("{dissent}, and too few other instruments contradict this at the same time")
            }
        }
        Withheld::ExcludedMayBeTrue { time, value, unit } => format!(
            "an axiom excluded {} at {}, but it may be true: no second instrument contradicts it",
            with_unit(&significant(*value, 4), unit),
            reader.time(*time)
        ),
    }
}

/// Returns the sentence stating that more instruments gave no usable reading than `max_faulty` allows.
fn silent_instruments(instruments: &[String], reader: Reader<'_>) -> String {
    let max_faulty = reader.parameter(Parameter::MaxFaulty);
    format!("{} gave no usable reading; {max_faulty} says how many may fail", instruments.join(", "))
}

/// Lists the dissenting `readings`, followed by the number of further dissenting instruments that are not
/// listed.
fn dissent(readings: &[DissentingReading], instruments: usize, unit: &str, reader: Reader<'_>) -> String {
    let mut named = Vec::with_capacity(readings.len());
    for reading in readings {
        let value = with_unit(&significant(reading.value, 4), unit);
        named.push(format!("{} read {value} at {}", reading.instrument, reader.time(reading.time)));
    }
    let named = named.join(", ");
    match instruments.saturating_sub(readings.len()) {
        0 => named,
        more => format!("{named} ({more} more likewise)"),
    }
}

fn outvoting_limit(max_faulty: usize, reader: Reader<'_>) -> String {
    let parameter = reader.parameter(Parameter::MaxFaulty);
    match max_faulty {
        0 => "no instrument may be outvoted".to_owned(),
        1 => format!("only one instrument may be outvoted ({parameter})"),
        _ => format!("only {max_faulty} instruments may be outvoted ({parameter})"),
    }
}
