//! Collects the losses of an attempt for its record.

use inquisitor_manifest::plan::PlannedStep;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_model::reserved::{ReportedLoss, Reserved};
use inquisitor_runtime::request::Report;

/// Leaves in a report only the readings that count, and returns the losses that the instrument has reported among them.
pub(crate) fn take_from(report: &mut Report, step: &PlannedStep) -> Vec<Loss> {
    let losses = report.readings_mut().map(take_reported).unwrap_or_default();
    // A step with `stable` has only its last reading, and that of a failed attempt is not known to have settled.
    report.salvaged.take_if(|readings| readings.is_empty() || step.stable.is_some());
    losses
}

/// Removes the readings that report a loss, and returns those losses.
fn take_reported(observation: &mut Observation) -> Vec<Loss> {
    let mut losses = Vec::new();
    observation
        .readings
        .retain(|reading| reported(reading).map(|loss| loss.append_to(&mut losses)).is_none());
    losses
}

fn reported(reading: &Reading) -> Option<Loss> {
    let Value::Text(message) = &reading.value else { return None };
    let ReportedLoss { from, until, is_row } = Reserved(&reading.attributes).loss()?;
    let what = if is_row { Part::Message } else { Part::Window };
    Some(Loss::new(what, from, until, Cause::Reported { message: message.clone() }))
}

/// Shortens the cause of each loss, and limits the number of entries for lost rows. The losses need these
/// bounds because they may come from a server or a plugin.
pub(crate) fn bounded(losses: Vec<Loss>) -> Vec<Loss> {
    let mut bounded = Vec::new();
    for mut loss in losses {
        loss.cause.shorten();
        if loss.is_of_rows() { loss.append_to(&mut bounded) } else { bounded.push(loss) }
    }
    bounded
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Timestamp;

    use super::*;

    #[test]
    fn only_a_text_with_both_times_reports_a_loss() {
        let mut observation = inquisitor_codec::decode_readings(
            br#"{"readings": [
                {"quantity":"level","unit":"m","confidence":1,"value":{"text":"cut"},
                 "attributes":{"inquisitor:lost-from":{"integer":5},"inquisitor:lost-until":{"integer":9}}},
                {"quantity":"level","unit":"m","confidence":1,"value":{"text":"row"},
                 "attributes":{"inquisitor:lost-from":{"integer":5},"inquisitor:lost-until":{"integer":9},
                               "inquisitor:lost-row":{"boolean":true}}},
                {"quantity":"level","unit":"m","confidence":1,"value":{"text":"half"},
                 "attributes":{"inquisitor:lost-from":{"integer":5}}}
            ]}"#,
        )
        .unwrap();
        let reported = |message: &str| Cause::Reported { message: message.to_owned() };
        assert_eq!(
            take_reported(&mut observation),
            [
                Loss::new(Part::Window, Timestamp::from_nanos(5), Timestamp::from_nanos(9), reported("cut")),
                Loss::new(Part::Message, Timestamp::from_nanos(5), Timestamp::from_nanos(9), reported("row"))
            ]
        );
        assert_eq!(observation.readings[0].value, Value::Text("half".to_owned()));
    }
}
