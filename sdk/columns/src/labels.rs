//! Tells from its name whether a column or a field may identify the sensor of a row, or state the sensor's condition.
//!
//! Every word of a name must be a known one. So `device_id` is an id, and `gateway_id` and `device_type` are not.

use crate::{Words, quantity_in};

/// A longer name is neither an id nor a status. The limit bounds the work for each field of a message.
const MAX_NAME_BYTES: usize = 128;

#[rustfmt::skip]
const DEVICES: &[&str] = &[
    "device", "deviceid", "dev", "devid", "deveui", "eui", "mac", "imei", "logger", "entity", "station", "topic", "sensorid", "gerät",
];
/// A field with only such a name may also hold a reading, as in `{"air": 4.5, "probe": 5}`.
const SENSORS: &[&str] = &["sensor", "probe", "fühler", "sonde"];
/// These may also describe one sensor that is moved, or hold the reading of a place.
#[rustfmt::skip]
const PLACES: &[&str] = &[
    "channel", "location", "position", "site", "room", "zone", "shelf", "fridge", "freezer", "tank", "machine", "asset",
    "host", "tag", "measurement",
];
/// Beside a word for a device, these words identify it. Alone, they may also identify a message.
const IDS: &[&str] = &["id", "uuid", "uid", "serial", "sn"];
/// A name may be edited, and an address may be assigned anew.
const NAMES: &[&str] =
    &["name", "devicename", "sensorname", "address", "addr", "node", "client", "src", "label"];
/// These words say nothing by themselves. Most of them name objects that group a message's ids.
const FILLERS: &[&str] =
    &["ids", "no", "nr", "number", "info", "end", "tags", "meta", "metadata", "data", "payload", "friendly"];

#[rustfmt::skip]
const STATUSES: &[&str] = &[
    "status", "state", "quality", "flag", "flags", "error", "fault", "diagnostic", "diagnostics", "health", "event", "events", "alarm",
    "remark", "remarks", "comment", "comments", "note", "notes", "message", "zustand", "fehler", "meldung", "sensorstatus",
];
/// In a column with one of these names, a plain `Error` concerns the reading. The `state` may be that of a machine.
const STATUSES_OF_READINGS: &[&str] = &["status", "quality", "sensorstatus"];
#[rustfmt::skip]
const FAULTS: &[&str] = &["fault", "faulty", "error", "err", "failure", "defect", "defective", "invalid", "bad", "fehler", "defekt", "störung"];
/// These are faults only beside a word for the sensor. `Open` may be a door, and `Fail` the result of a test.
const FAULTS_OF_SENSORS: &[&str] = &[
    "fail",
    "failed",
    "open",
    "short",
    "shorted",
    "break",
    "broken",
    "missing",
    "disconnected",
    "unplugged",
];
const COMPOUND_FAULTS: &[&str] =
    &["sensorfault", "sensorerror", "sensorfehler", "fühlerfehler", "fühlerbruch", "sensorbruch"];

/// How likely it is that different labels in a field are different sensors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Likelihood {
    /// The labels may be readings.
    Unlikely,
    /// The labels may also be the places of one sensor, or the ids of its messages.
    Possible,
    /// The labels name devices, but one of them may have replaced the other in a record.
    Likely,
    /// Each label is a sensor.
    Certain,
}

/// What the name of a field says about its labels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdField {
    /// The likelihood for labels that are no numbers.
    pub likelihood: Likelihood,
    /// Whether a number in this field may be a reading.
    pub may_hold_readings: bool,
}

impl IdField {
    /// A field that a user has named as the id of the sensors.
    pub const NAMED: Self = Self { likelihood: Likelihood::Certain, may_hold_readings: false };

    /// Returns `None` unless the field `name` may identify the sensor of the field `value`. Both are dotted paths.
    ///
    /// ```
    /// use inquisitor_columns::labels::IdField;
    ///
    /// assert!(IdField::of("deviceInfo.devEui", "object.temperature").is_some());
    /// assert!(IdField::of("gateway_id", "object.temperature").is_none());
    /// ```
    pub fn of(name: &str, value: &str) -> Option<Self> {
        let own = beside(name, value);
        // `Probe 2` is the name of one sensor, so its cells are readings.
        if own.len() > MAX_NAME_BYTES || own.contains(char::is_numeric) {
            return None;
        }
        let words = Words::of(own);
        if !words.are_all_in(&[DEVICES, SENSORS, PLACES, IDS, NAMES, FILLERS]) || words.are_all_in(&[FILLERS])
        {
            return None;
        }
        let names_device = words.has_any(DEVICES) || words.has_any(SENSORS);
        let is_likely = names_device && !words.has_any(NAMES) && !words.has_any(PLACES);
        let leaf = Words::of(leaf(own));
        Some(Self {
            likelihood: if is_likely { Likelihood::Likely } else { Likelihood::Possible },
            may_hold_readings: leaf.are_all_in(&[SENSORS, PLACES]),
        })
    }

    /// Returns what the field says in a message. A device that sends under another id is another device.
    #[must_use]
    pub fn in_message(self) -> Self {
        if self.likelihood == Likelihood::Likely {
            Self { likelihood: Likelihood::Certain, ..self }
        } else {
            self
        }
    }
}

/// Returns whether the object at this path of a message may hold ids, although no column lies in it.
pub fn may_group_ids(path: &str) -> bool {
    if path.len() > MAX_NAME_BYTES || path.contains(char::is_numeric) {
        return false;
    }
    Words::of(path).are_all_in(&[DEVICES, SENSORS, FILLERS])
}

/// Returns whether the field may identify a sensor or state its condition, for a value beside it.
pub fn may_label_values(name: &str) -> bool {
    if name.len() > MAX_NAME_BYTES {
        return false;
    }
    IdField::of(leaf(name), "").is_some() || Words::of(leaf(name)).has_any(STATUSES)
}

/// A column or a field that states the condition of a sensor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StatusField {
    /// Whether a fault in it concerns the reading even if the text does not mention the sensor.
    is_of_reading: bool,
}

impl StatusField {
    /// Returns `None` unless the field `name` may state the condition of the sensor in the field `value`. So `T1 status`
    /// concerns `T1` and not `T2`, and `Battery status` concerns neither.
    pub fn of(name: &str, value: &str) -> Option<Self> {
        let own = beside(name, value);
        let words = Words::of(own);
        if !words.has_any(STATUSES) {
            return None;
        }
        let value_words = Words::of(value);
        let names_value = |word: &String| {
            value_words.0.contains(word)
                || quantity_in(word).is_some_and(|own| quantity_in(value) == Some(own))
        };
        let fits = |word: &String| {
            is_in(word, &[STATUSES, SENSORS, DEVICES, FILLERS, &["code", "text"]]) || names_value(word)
        };
        let value_numbers: Vec<&str> = numbers(value).collect();
        let is_of_other_sensor =
            !value_numbers.is_empty() && numbers(own).any(|number| !value_numbers.contains(&number));
        if is_of_other_sensor || !words.0.iter().all(fits) {
            return None;
        }
        let is_of_reading =
            words.has_any(STATUSES_OF_READINGS) || words.has_any(SENSORS) || words.0.iter().any(names_value);
        Some(Self { is_of_reading })
    }

    /// Returns whether this text of the field says that the sensor is faulty.
    pub fn reports_fault(self, text: &str) -> bool {
        match Fault::of(text) {
            Some(Fault::OfSensor) => true,
            Some(Fault::Plain) => self.is_of_reading,
            None => false,
        }
    }
}

/// A text that reports a fault.
pub(crate) enum Fault {
    /// It names the sensor, as `Probe error` does.
    OfSensor,
    /// It does not say what is faulty.
    Plain,
}

impl Fault {
    /// Any other word, as in `No error` and `Sensor fault cleared`, makes the text a mere label.
    pub(crate) fn of(text: &str) -> Option<Self> {
        const PARTS: &[&str] = &["circuit", "wire", "cable", "thermocouple"];
        if text.len() > MAX_NAME_BYTES {
            return None;
        }
        let mut words = Words::of(text);
        // `Temp. sensor fault` and `E04 sensor fault` say more about the fault.
        words
            .0
            .retain(|word| word.len() > 1 && !matches!(quantity_in(word), Some("temperature" | "humidity")));
        if !words.are_all_in(&[SENSORS, PARTS, FAULTS, FAULTS_OF_SENSORS, COMPOUND_FAULTS, &["detected"]]) {
            return None;
        }
        let names_sensor = words.has_any(SENSORS) || words.has_any(PARTS);
        let names_fault = words.has_any(FAULTS) || words.has_any(FAULTS_OF_SENSORS);
        if words.has_any(COMPOUND_FAULTS) || (names_sensor && names_fault) {
            Some(Self::OfSensor)
        } else if words.has_any(FAULTS) {
            Some(Self::Plain)
        } else {
            None
        }
    }
}

/// Returns the last part of the path `name` if its object also holds `value`, and otherwise the whole path.
fn beside<'n>(name: &'n str, value: &str) -> &'n str {
    match name.rfind('.') {
        Some(dot) if value.starts_with(&name[..=dot]) => &name[dot + 1..],
        _ => name,
    }
}

fn leaf(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

fn numbers(name: &str) -> impl Iterator<Item = &str> {
    name.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty())
}

fn is_in(word: &str, lists: &[&[&str]]) -> bool {
    lists.iter().any(|list| list.contains(&word))
}

impl Words {
    fn are_all_in(&self, lists: &[&[&str]]) -> bool {
        self.0.iter().all(|word| is_in(word, lists))
    }

    fn has_any(&self, list: &[&str]) -> bool {
        self.0.iter().any(|word| list.contains(&word.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::Likelihood::{Likely, Possible};
    use super::*;

    #[test]
    fn only_a_name_of_known_words_identifies_sensors() {
        for (name, expected) in [
            ("device", Some(Likely)),
            ("end_device_ids.dev_eui", Some(Likely)),
            ("Sensor ID", Some(Likely)),
            ("deviceName", Some(Possible)),
            ("Serial Number", Some(Possible)),
            ("DS18B20.Id", Some(Possible)),
            ("location", Some(Possible)),
            ("friendly_name", Some(Possible)),
            ("client_id", Some(Possible)),
            ("src", Some(Possible)),
            ("AM2301.Id", None),
            ("gateway_id", None),
            ("message_id", None),
            ("device_type", None),
            ("Sensor OK", None),
            ("Probe 2", None),
            ("No.", None),
            ("#", None),
        ] {
            let found = IdField::of(name, "DS18B20.Temperature").map(|field| field.likelihood);
            assert_eq!(found, expected, "{name}");
        }
    }

    #[test]
    fn the_number_of_a_node_is_no_reading() {
        assert!(IdField::of("node", "t").is_some_and(|field| !field.may_hold_readings));
    }

    #[test]
    fn a_status_reports_a_fault_only_of_its_own_sensor() {
        for (name, text, expected) in [
            ("Status", "Sensor fault", true),
            ("Status", "ERROR", true),
            ("temp_status", "open_circuit", true),
            ("Status 1", "E04 Probe disconnected", true),
            ("Events", "Fühlerbruch", true),
            ("Status", "OK", false),
            ("Status", "", false),
            ("Status", "No error", false),
            ("Status", "Sensor fault cleared", false),
            ("Status", "Open", false),
            ("Status", "FAIL", false),
            ("state", "Fault", false),
            ("Status 2", "Sensor fault", false),
            ("Battery status", "Error", false),
        ] {
            let field = StatusField::of(name, "Temperature 1 (°C)");
            assert_eq!(field.is_some_and(|field| field.reports_fault(text)), expected, "{name}: {text}");
        }
    }
}
