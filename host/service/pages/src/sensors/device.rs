//! Gives a place another device, for both Swap and Replace. A device may have further values with sensors of their own,
//! such as its battery.

use inquisitor_app::saved::Sample;
use inquisitor_journal::saved::Saved;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_substrate::message::RECEIVED;
use serde_json::Value;

use super::json::{set, text};
use super::limits;
use super::value::{self, Picked};
use crate::setup::Sensor;

/// The name of the checkbox that moves the further values too.
pub(super) const WHOLE_DEVICES: &str = "devices";

/// Returns a parameter of the sensor's value, unless its plugin decides that itself.
pub(super) fn setting<'s>(sensor: &'s Sensor, name: &str) -> Option<&'s Value> {
    sensor.instrument.pointer(sensor.reading()?)?.get(name)
}

pub(super) fn quantity(sensor: &Sensor) -> Option<&Value> {
    sensor.requirement.get("quantity").or(setting(sensor, "quantity"))
}

/// Returns a place with another probe. The place keeps its name and its limits.
pub(super) fn with_probe(place: &Sensor, probe: &Sensor) -> Sensor {
    let mut sensor = Sensor { instrument: probe.instrument.clone(), requirement: place.requirement.clone() };
    for kept in ["name", "labels"] {
        set(&mut sensor.instrument, kept, place.instrument.get(kept).cloned());
    }
    // A probe that sends every hour would seem silent at a place that expects a message every minute.
    for name in ["max_gap", "max_loss"] {
        set(&mut sensor.requirement, name, probe.requirement.get(name).cloned());
    }
    if has_uncertainty(probe) != has_uncertainty(place) {
        limits::set_rule(&mut sensor, has_uncertainty(probe));
    }
    sensor
}

fn has_uncertainty(sensor: &Sensor) -> bool {
    setting(sensor, "accuracy").is_some() || sensor.requirement["decision"]["rule"] != "simple_acceptance"
}

/// Returns the sensors for the other values of a probe's device. A battery that serves several probes is left out,
/// because such a device stays where it is.
pub(super) fn further_values<'s>(all: &'s [Sensor], probe: &Sensor) -> Vec<&'s Sensor> {
    let mut found = Vec::new();
    for further in all.iter().filter(|one| quantity(one) != quantity(probe) && one.gets_messages_of(probe)) {
        let served =
            all.iter().filter(|one| quantity(one) == quantity(probe) && further.gets_messages_of(one));
        if served.count() == 1 {
            found.push(further);
        }
    }
    found
}

/// Returns the sensor of a further value on the device that has replaced `old`. `new` reads `picked` on that device.
pub(super) fn follow(
    further: &Sensor,
    [old, new]: [&Sensor; 2],
    picked: &Picked,
    samples: &[Saved<Sample>],
) -> Result<Sensor> {
    let before = &further.instrument["parameters"];
    let is_of_device = |one: &Picked| {
        one.sample.value.topic == picked.sample.value.topic
            && one.ids.0.iter().all(|id| picked.ids.0.contains(id))
    };
    let found = Picked::probes(samples, &text(&before["value"])).into_iter().find(is_of_device);
    let Some(found) = found.filter(|_| new.instrument["type"] == "table") else {
        return Err(HttpError::conflict(format!(
            "the new device has not sent the value of “{}”; wait for it, or untick `{WHOLE_DEVICES}` and replace or \
             retire that sensor later",
            further.name()
        )));
    };
    let mut probe = further.clone();
    probe.instrument["source"] = new.instrument["source"].clone();
    let parameters = &mut probe.instrument["parameters"];
    set(parameters, "where", None::<Value>);
    value::select(parameters, &found.ids);
    let times = [&new.instrument["parameters"], before].map(|parameters| text(&parameters["time"]));
    let is_sent = |time: &String| time == RECEIVED || found.sample.value.text(time).is_some();
    parameters["time"] = times.into_iter().find(is_sent).unwrap_or_else(|| RECEIVED.to_owned()).into();
    // The same device with a new password keeps its certificate.
    if !probe.gets_messages_of(further) {
        set(&mut probe.instrument, "calibration", None::<Value>);
    }
    if new.silence() > old.silence().max(further.silence()) {
        for name in ["max_gap", "max_loss"] {
            set(&mut probe.requirement, name, new.requirement.get(name).cloned());
        }
    }
    Ok(with_probe(further, &probe))
}

#[cfg(test)]
mod tests {
    use inquisitor_values::Timestamp;
    use serde_json::json;

    use super::*;

    fn sensor(value: &str, device: &str, silence: &str) -> Sensor {
        let parameters =
            json!({ "value": value, "quantity": value, "time": RECEIVED, "where": { "device": device } });
        Sensor {
            instrument: json!({ "type": "table", "source": { "type": "push" }, "parameters": parameters }),
            requirement: json!({ "quantity": value, "min": 2, "max_gap": silence }),
        }
    }

    fn sample(device: &str, values: &[&str]) -> Saved<Sample> {
        let mut cells = vec![("device".to_owned(), device.to_owned())];
        cells.extend(values.iter().map(|name| ((*name).to_owned(), "4".to_owned())));
        let value = Sample { cells, ..Sample::default() };
        Saved { tenant: "lab".into(), name: device.to_owned(), at: Timestamp::EPOCH, value }
    }

    #[test]
    fn a_battery_follows_to_the_new_device_once_that_has_sent_it() {
        let old = sensor("temperature", "old", "30min");
        let new = sensor("temperature", "new", "2h");
        let mut battery = sensor("battery", "old", "30min");
        battery.instrument["calibration"] = json!({ "serial": "A" });
        let mut samples = vec![sample("new", &["temperature"]), sample("old", &["temperature", "battery"])];
        let picked = Picked::all(&samples, "temperature").remove(0);
        assert!(follow(&battery, [&old, &new], &picked, &samples).is_err());

        samples.push(sample("new", &["battery"]));
        let moved = follow(&battery, [&old, &new], &picked, &samples).unwrap();
        let expected = sensor("battery", "new", "2h");
        assert_eq!((moved.instrument, moved.requirement), (expected.instrument, expected.requirement));
    }
}
