//! Collects the losses of an attempt for its record.

use inquisitor_manifest::plan::PlannedStep;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_model::reserved::{ReportedLoss, Reserved};
use inquisitor_runtime::request::Report;

/// The unit of a lost value goes into the record, and no real one is longer.
const MAX_UNIT_BYTES: usize = 64;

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
    let reserved = Reserved(&reading.attributes);
    let ReportedLoss { from, until, is_row } = reserved.loss()?;
    let what = if is_row { Part::Message } else { Part::Window };
    let mut loss = Loss::new(what, from, until, Cause::Reported { message: message.clone() });
    if let Some((value, unit)) = reserved.lost_value() {
        loss.could_be.add(value, unit.filter(|unit| unit.len() <= MAX_UNIT_BYTES));
    }
    Some(loss)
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

    #[test]
    fn a_loss_keeps_the_value_that_went_with_it() {
        let mut observation = inquisitor_codec::decode_readings(
            br#"{"readings": [{"quantity":"level","unit":"1","confidence":1,"value":{"text":"no time"},
                 "attributes":{"inquisitor:lost-from":{"integer":5},"inquisitor:lost-until":{"integer":5},
                               "inquisitor:lost-value":{"number":17.5},"inquisitor:lost-unit":{"text":"m"}}}]}"#,
        )
        .unwrap();
        let losses = take_reported(&mut observation);
        let range = &losses[0].could_be.ranges()[0];
        assert_eq!((range.least, range.greatest, range.unit.as_deref()), (17.5, 17.5, Some("m")));
    }
}
