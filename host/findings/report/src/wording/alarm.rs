//! Short descriptions of alarms.

use inquisitor_model::alarm::{Alarm, AlarmCause, Incident, Progress, RenewalCause};
use inquisitor_model::contact::ContactWords;
use inquisitor_model::format;

/// Describes the incident that raised an alarm, such as `temperature 9.4 °C, above 8 °C`. The peak and the
/// current value are appended if they differ from the reading that raised the alarm.
pub fn summary(alarm: &Alarm) -> String {
    let raised = incident(&alarm.incident);
    let Some(Progress { latest, peak }) = alarm.progress else { return raised };
    let peak = value(&alarm.incident, peak);
    match alarm.closing {
        None => format!("{raised}; now {}, peak {peak}", value(&alarm.incident, latest)),
        Some(_) => format!("{raised}; peak {peak}"),
    }
}

/// Says why an alarm needs attention again.
pub fn renewal(cause: &RenewalCause) -> String {
    match cause {
        RenewalCause::PassedBound(bound, unit) => {
            format!("the value has passed {}", format::with_unit(&format::plain(*bound), unit))
        }
        RenewalCause::NewExcursion => "the value has left its limits again".to_owned(),
        RenewalCause::Expired => "it has outlasted its acknowledgement".to_owned(),
        RenewalCause::Worsened(_) => "the value has moved much further beyond its limit".to_owned(),
    }
}

fn incident(incident: &Incident) -> String {
    let quantity = &incident.quantity;
    let state = state(incident);
    match (incident.topic.cause, incident.value) {
        (AlarmCause::NoData, _) => format!("no reading of {quantity}"),
        (AlarmCause::Disagrees, Some(reading)) => {
            format!("{quantity} {}, which disagrees with the other instruments", value(incident, reading))
        }
        (AlarmCause::Above | AlarmCause::Below, Some(reading)) => {
            format!("{quantity} {}", reading_in(incident, reading, &state))
        }
        (AlarmCause::MeanKineticTemperature, Some(mean)) => {
            format!("mean kinetic temperature {}", reading_in(incident, mean, &state))
        }
        (AlarmCause::AllowanceUsedUp | AlarmCause::Belief, Some(reading)) => {
            format!("{quantity} {}, {state}", value(incident, reading))
        }
        _ => format!("{quantity} {state}"),
    }
}

/// Describes what raises the alarm, such as `above 8 °C`, `open` or `no reading`.
pub fn state(incident: &Incident) -> String {
    let words = match incident.topic.cause {
        AlarmCause::Above | AlarmCause::Below | AlarmCause::MeanKineticTemperature => {
            return beyond(incident);
        }
        AlarmCause::NoData => "no reading",
        AlarmCause::Disagrees => "disagreement with the other instruments",
        AlarmCause::Overload if incident.value.is_some_and(|value| value < 0.0) => {
            "below the measuring range"
        }
        // Some meters give each overload a positive sign.
        AlarmCause::Overload => "beyond the measuring range",
        AlarmCause::AllowanceUsedUp => "over the total time allowed for excursions",
        AlarmCause::InstrumentsFail => "out of limits at too many instruments",
        AlarmCause::Belief => "out of the expected state",
    };
    words.to_owned()
}

fn beyond(incident: &Incident) -> String {
    let is_below = incident.topic.cause == AlarmCause::Below;
    if let Some(words) = ContactWords::of_unit(&incident.unit) {
        return if is_below { words.zero } else { words.one }.to_owned();
    }
    let limit = incident.limit.map_or_else(|| "its limit".to_owned(), |limit| value(incident, limit));
    format!("{} {limit}", if is_below { "below" } else { "above" })
}

/// Puts a reading before its state, as in `9.4 °C, above 8 °C`. The state of a contact already names the reading.
pub fn reading_in(incident: &Incident, reading: f64, state: &str) -> String {
    match ContactWords::of_unit(&incident.unit) {
        Some(_) => state.to_owned(),
        None => format!("{}, {state}", value(incident, reading)),
    }
}

/// Formats `value` with the incident's unit, using just enough digits to distinguish it from the limit.
pub fn value(incident: &Incident, value: f64) -> String {
    if let Some(words) = ContactWords::of_unit(&incident.unit) {
        return words.word(value).to_owned();
    }
    let rounded = |digits: usize| format!("{value:.digits$e}").parse().unwrap_or(value);
    let short = (3..16).map(rounded).find(|rounded| ![Some(*rounded), Some(value)].contains(&incident.limit));
    format::with_unit(&format::plain(short.unwrap_or(value)), &incident.unit)
}
