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
    match incident.value.zip(incident.limit) {
        Some((reading, limit)) => {
            format!("{quantity} {}", reading_in(incident, reading, &beyond(incident, limit)))
        }
        None => match incident.value {
            Some(reading) if incident.topic.cause == AlarmCause::Disagrees => {
                format!("{quantity} {}, which disagrees with the other instruments", value(incident, reading))
            }
            _ => format!("no reading of {quantity}"),
        },
    }
}

/// Describes the values that raise the alarm, such as `above 8 °C` or `open`.
pub fn beyond(incident: &Incident, limit: f64) -> String {
    match (ContactWords::of_unit(&incident.unit), incident.topic.cause) {
        (Some(words), AlarmCause::Below) => words.zero.to_owned(),
        (Some(words), _) => words.one.to_owned(),
        (None, cause) => format!("{} {}", cause.name(), value(incident, limit)),
    }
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
