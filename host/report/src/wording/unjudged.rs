//! The sentences about data that were not evaluated.

use inquisitor_findings::finding::Unjudged;
use inquisitor_findings::format::elapsed;
use inquisitor_values::Parameter;

use super::reader::Reader;

/// Returns the sentence that states which data were not evaluated, and why.
pub(crate) fn cause(cause: &Unjudged, reader: Reader<'_>) -> String {
    match cause {
        Unjudged::Dropped { instrument } => format!(
            "data for {instrument} were dropped before they were judged: a round failed on them, or they came faster than a history can \
             hold them"
        ),
        Unjudged::RowsWaiting { instrument } => {
            format!("{instrument} could not read all rows that came for it")
        }
        Unjudged::ClockAhead { instrument, ahead, tolerance } => format!(
            "the clock of {instrument} is {} ahead, more than the {} that are tolerated, so its latest readings are not judged yet",
            elapsed(*ahead),
            elapsed(*tolerance)
        ),
        Unjudged::StepFailed { step } => {
            format!("the step {step} failed, so nobody knows what it would have read")
        }
        Unjudged::IncomparableReading { instrument, quantity } => {
            format!(
                "{instrument} gave a reading of {quantity} that is no number, or whose unit does not convert"
            )
        }
        Unjudged::NoTimesForGaps => {
            format!(
                "its rows have no times, so {} cannot be checked; leave it out",
                reader.parameter(Parameter::MaxGap)
            )
        }
        Unjudged::NoTimesForFormula => {
            "its rows have no times, so nothing tells which values belong together; add a column of times"
                .to_owned()
        }
        Unjudged::LateReadings { moments } => {
            format!("a reading near or beyond the limits came after that time had been judged ({moments})")
        }
        Unjudged::EarlyReading { at } => {
            format!(
                "a reading near or beyond the limits came before its time, {}: is a clock ahead?",
                reader.time(*at)
            )
        }
        Unjudged::BackdatedReading { at } => format!(
            "a new reading near or beyond the limits is dated before the inquiry, {}: was a clock set back?",
            reader.time(*at)
        ),
    }
}
