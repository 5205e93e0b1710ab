//! Tells from its name whether a column or a field may identify the sensor of a row, or state the sensor's condition.
//!
//! Every word of a name must be a known one. So `device_id` is an id, and `message_id` and `device_type` are not.
//! The instruments and the form for a sensor share these rules.

use serde_json::Value as Json;

use crate::{Words, quantity_in};

/// A longer name is neither an id nor a status. The limit bounds the work for each field of a message.
const MAX_NAME_BYTES: usize = 128;

const GATEWAYS: &[&str] = &["gateway", "gw"];
const HOSTS: &[&str] = &["host", "source", "client"];
#[rustfmt::skip]
const DEVICES: &[&str] = &["device", "dev", "eui", "logger", "node", "mac", "imei", "station", "gerät", "entity", "topic"];
/// These name a device only beside a word for its id, as in `unit_id`.
const UNITS: &[&str] = &["unit"];
/// These usually name a device, but may also number its messages or its parts.
const SERIALS: &[&str] = &["serial", "sn", "src"];
/// A field with only such a name may also hold a reading, as in `{"air": 4.5, "probe": 5}`.
const SENSORS: &[&str] = &["sensor", "probe", "fühler", "sonde"];
/// The next three lists may also describe one sensor that is moved, or hold the reading of a place.
const COMPARTMENTS: &[&str] = &["compartment", "zone", "shelf"];
const CHANNELS: &[&str] = &["channel", "chan", "ch", "port", "slot"];
const PLACES: &[&str] = &[
    "location",
    "position",
    "site",
    "room",
    "fridge",
    "freezer",
    "tank",
    "machine",
    "asset",
    "tag",
    "measurement",
];
/// Beside a word for a device, these words identify it. Alone, they may also identify a message.
const IDS: &[&str] = &["id", "uuid", "uid", "rom"];
/// A name may be edited.
const NAMES: &[&str] = &["name", "label"];
/// An address may be assigned anew.
const ADDRESSES: &[&str] = &["address", "addr"];
/// These words say nothing by themselves.
const FILLERS: &[&str] = &["ids", "no", "nr", "number", "index", "end", "friendly"];
/// The names of objects that group a message's ids. A field whose name ends in one, such as `sensor_data`, is no id.
const GROUPS: &[&str] = &["info", "tags", "meta", "metadata", "data", "payload"];

/// The first word of this table that a name has decides its role. Of two names with one role, the earlier is the better id.
const ROLES: [(Role, &[&str]); 13] = [
    (Role::Gateway, GATEWAYS),
    (Role::Host, HOSTS),
    (Role::Quantity, &["measurement"]),
    (Role::Other, PLACES),
    (Role::Other, &["topic"]),
    (Role::Channel, CHANNELS),
    (Role::Probe, &["probe", "fühler", "sonde"]),
    (Role::Probe, COMPARTMENTS),
    (Role::Sensor, &["sensor", "entity"]),
    (Role::Device, DEVICES),
    (Role::Device, UNITS),
    (Role::Device, SERIALS),
    (Role::Other, ADDRESSES),
];
const RANK_OF_IDS: u8 = 0;
#[rustfmt::skip]
const WORDS_OF_IDS: &[&[&str]] = &[
    GATEWAYS, HOSTS, DEVICES, UNITS, SERIALS, SENSORS, COMPARTMENTS, CHANNELS, PLACES, IDS, NAMES, ADDRESSES, FILLERS, GROUPS,
];

#[rustfmt::skip]
const STATUSES: &[&str] = &[
    "status", "state", "quality", "flag", "flags", "diagnostic", "diagnostics", "health", "event", "events", "alarm",
    "remark", "remarks", "comment", "comments", "note", "notes", "message", "zustand", "meldung", "sensorstatus",
];
/// A field with such a name reports a fault by being true, by a code other than 0, or by a list with an entry.
const FLAGS: &[&str] = &["error", "err", "fault", "faulty", "failure", "fehler"];
/// A number under such a name counts the faults of the past.
const LISTS_OF_FAULTS: &[&str] = &["errors", "faults", "failures"];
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

/// What a field identifies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// A station that passes on the messages of devices.
    Gateway,
    /// A machine that may either measure, or pass on the messages of devices.
    Host,
    /// A device, which may have several sensors.
    Device,
    /// A sensor, which may have several probes.
    Sensor,
    /// A plain `id` or `name`, which may also be that of a message.
    Anything,
    /// A probe of the device.
    Probe,
    /// A socket of the device, or a channel of its radio.
    Channel,
    /// What a field named `value` measures.
    Quantity,
    /// A place, an address or a topic.
    Other,
}

/// Returns whether a label has the form of a UUID or a hash, as the id of a message often has.
pub fn is_random_id(label: &str) -> bool {
    label.len() >= 24 && label.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
}

/// What the name of a field says about its labels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdField {
    /// The likelihood for labels that are no numbers.
    pub likelihood: Likelihood,
    /// Whether a number in this field may be a reading.
    pub may_hold_readings: bool,
    /// What the field identifies.
    pub role: Role,
    /// Of the fields with one role, the one with the lowest rank is the best id.
    pub rank: (u8, usize),
}

impl IdField {
    /// A field that a user has named as the id of the sensors.
    pub const NAMED: Self =
        Self { likelihood: Likelihood::Certain, may_hold_readings: false, role: Role::Sensor, rank: (0, 0) };

    /// Returns `None` unless the field `name` may identify the sensor of the field `value`. Both are dotted paths.
    ///
    /// ```
    /// use inquisitor_columns::labels::IdField;
    ///
    /// assert!(IdField::of("deviceInfo.devEui", "object.temperature").is_some());
    /// assert!(IdField::of("message_id", "object.temperature").is_none());
    /// ```
    pub fn of(name: &str, value: &str) -> Option<Self> {
        let own = beside(name, value);
        // `Probe 2` is the name of one sensor, so its cells are readings.
        if own.len() > MAX_NAME_BYTES || own.contains(char::is_numeric) {
            return None;
        }
        let words = Words::of_id(own);
        if !words.are_all_in(WORDS_OF_IDS)
            || words.are_all_in(&[FILLERS, GROUPS])
            || words.0.last().is_some_and(|last| GROUPS.contains(&last.as_str()))
            || (words.has_any(UNITS) && !words.has_any(IDS))
        {
            return None;
        }
        let mut table =
            ROLES.iter().flat_map(|(role, names)| names.iter().map(move |name| (*role, name))).enumerate();
        let found = table.find(|(_, (_, name))| words.has_any(&[name]));
        let (position, role) = found.map_or((0, Role::Anything), |(position, (role, _))| (position, role));
        let names_device = words.has_any_in(&[DEVICES, UNITS, SENSORS]);
        let may_change =
            words.has_any_in(&[GATEWAYS, HOSTS, COMPARTMENTS, CHANNELS, PLACES, NAMES, ADDRESSES]);
        Some(Self {
            likelihood: if names_device && !may_change { Likelihood::Likely } else { Likelihood::Possible },
            may_hold_readings: Words::of(leaf(own)).are_all_in(&[
                SENSORS,
                COMPARTMENTS,
                CHANNELS,
                PLACES,
                &["source"],
            ]),
            role,
            rank: (words.rank_of_form(role), position),
        })
    }

    /// Returns whether this field only tells the way that a row took. `ids` are the row's labels.
    ///
    /// A label such as `fridge-7` names one sensor, whichever gateway hears it. But each gateway has a `sensor: 1` and a
    /// `probe: top` of its own, so beside those the gateway is part of the id.
    pub fn only_relays<'a>(self, ids: impl IntoIterator<Item = (Self, &'a str)>) -> bool {
        if !matches!(self.role, Role::Gateway | Role::Host) {
            return false;
        }
        let mut has_local_id = false;
        for (field, label) in ids {
            let number = label.parse::<u64>().ok();
            match field.role {
                Role::Device | Role::Sensor if number.is_none_or(|number| number >= 1000) => return true,
                Role::Device | Role::Sensor | Role::Probe => has_local_id = true,
                // A plain `name` may be that of a metric, and a counter or a UUID may be the id of the message.
                Role::Anything if field.rank.0 == RANK_OF_IDS && number.is_none() && !is_random_id(label) => {
                    return true;
                }
                _ => {}
            }
        }
        self.role == Role::Gateway && !has_local_id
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
    Words::of_id(path).are_all_in(&[DEVICES, SENSORS, FILLERS, GROUPS])
}

/// Returns whether the field may identify a sensor or state its condition, for a value beside it.
pub fn may_label_values(name: &str) -> bool {
    if name.len() > MAX_NAME_BYTES {
        return false;
    }
    IdField::of(leaf(name), "").is_some() || Words::of(leaf(name)).name_status()
}

/// A column or a field that states the condition of a sensor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StatusField {
    /// Whether a fault in it concerns the reading even if the text does not mention the sensor.
    is_of_reading: bool,
    /// Whether its name is a word for a fault, so that it needs no text to report one.
    is_flag: bool,
    /// Whether it is an entry in a list of faults, as the column `errors.0` of a file is.
    is_entry: bool,
    has_codes: bool,
    may_hold_deviations: bool,
}

impl StatusField {
    /// Returns `None` unless the field `name` may state the condition of the sensor in the field `value`. So `T1 status`
    /// concerns `T1` and not `T2`, and `Battery status` concerns neither.
    pub fn of(name: &str, value: &str) -> Option<Self> {
        let list = name.rsplit_once('.').filter(|(list, position)| {
            position.parse::<u32>().is_ok() && Words::of(leaf(list)).has_any(LISTS_OF_FAULTS)
        });
        let own = beside(list.map_or(name, |(list, _)| list), value);
        let words = Words::of(own);
        if !words.name_status() {
            return None;
        }
        let value_words = Words::of(value);
        let names_value = |word: &String| {
            value_words.0.contains(word)
                || quantity_in(word).is_some_and(|own| quantity_in(value) == Some(own))
        };
        let fits = |word: &String| {
            is_in(word, &[STATUSES, FLAGS, LISTS_OF_FAULTS, SENSORS, DEVICES, FILLERS, GROUPS])
                || ["code", "text", "has", "is"].contains(&word.as_str())
                || names_value(word)
        };
        let value_numbers: Vec<&str> = numbers(value).collect();
        let is_of_other_sensor =
            !value_numbers.is_empty() && numbers(own).any(|number| !value_numbers.contains(&number));
        if is_of_other_sensor || !words.0.iter().all(fits) {
            return None;
        }
        let is_of_reading =
            words.has_any(STATUSES_OF_READINGS) || words.has_any(SENSORS) || words.0.iter().any(names_value);
        // `No error: true` is good news.
        let is_negated = words.0.first().is_some_and(|first| first == "no");
        let is_flag = words.has_any_in(&[FLAGS, LISTS_OF_FAULTS]) && !is_negated;
        let is_qualified = words.has_any(STATUSES) || words.has_any(&["code"]);
        Some(Self {
            is_of_reading,
            is_flag,
            is_entry: list.is_some(),
            has_codes: is_flag && (words.has_any(FLAGS) || list.is_some()),
            may_hold_deviations: words.has_any(&["error", "err", "fehler"]) && !is_qualified,
        })
    }

    /// Returns whether a table's column of whole numbers with this name holds the codes of faults. In a table, a plain
    /// `Error` is often the deviation from a reference.
    pub fn is_column_of_codes(self) -> bool {
        self.has_codes && !self.may_hold_deviations
    }

    /// Returns whether this text of the field says that the sensor is faulty.
    pub fn reports_fault(self, text: &str) -> bool {
        match Fault::of(text) {
            Some(Fault::OfSensor) => true,
            Some(Fault::Plain) => self.is_of_reading,
            None => self.is_flag && self.is_raised(text),
        }
    }

    fn is_raised(self, text: &str) -> bool {
        let text = text.trim().to_lowercase();
        match serde_json::from_str(&text) {
            Ok(Json::Bool(is_set)) => is_set,
            Ok(Json::Number(number)) => self.has_codes && number.as_i64().is_some_and(|code| code != 0),
            Ok(Json::Array(entries)) => !entries.iter().all(is_healthy_entry),
            _ if self.is_entry => !is_healthy_entry(&text.into()),
            _ => text == "yes" || (self.is_column_of_codes() && is_code_of_fault(&text)),
        }
    }
}

/// Returns whether a text is a code other than 0, such as `E04` or `0x1F`.
fn is_code_of_fault(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        && text.bytes().any(|byte| matches!(byte, b'1'..=b'9'))
}

/// Returns whether an entry in a list of faults only fills a place, as in `[0, 0]`.
pub(crate) fn is_healthy_entry(entry: &Json) -> bool {
    match entry {
        Json::Null | Json::Bool(false) => true,
        Json::Number(number) => number.as_f64() == Some(0.0),
        Json::String(text) => {
            ["", "0", "ok", "none", "no error"].contains(&text.trim().to_lowercase().as_str())
        }
        _ => false,
    }
}

/// A text that reports a fault.
enum Fault {
    /// It names the sensor, as `Probe error` does.
    OfSensor,
    /// It does not say what is faulty.
    Plain,
}

impl Fault {
    /// Any other word, as in `No error` and `Sensor fault cleared`, makes the text a mere label.
    fn of(text: &str) -> Option<Self> {
        const PARTS: &[&str] = &["circuit", "wire", "cable", "thermocouple"];
        if text.len() > MAX_NAME_BYTES {
            return None;
        }
        let mut words = Words::of(text);
        // Most texts end here, which saves the search for quantities in each row of a long file.
        if !words.has_any_in(&[FAULTS, FAULTS_OF_SENSORS, COMPOUND_FAULTS]) {
            return None;
        }
        // `Temp. sensor fault` and `E04 sensor fault` say more about the fault.
        words
            .0
            .retain(|word| word.len() > 1 && !matches!(quantity_in(word), Some("temperature" | "humidity")));
        if !words.are_all_in(&[SENSORS, PARTS, FAULTS, FAULTS_OF_SENSORS, COMPOUND_FAULTS, &["detected"]]) {
            return None;
        }
        let names_sensor = words.has_any(SENSORS) || words.has_any(PARTS);
        if names_sensor || words.has_any(COMPOUND_FAULTS) {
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
    /// Like [`Self::of`], but also takes apart two words of an id that are written as one, such as `deviceid`.
    fn of_id(name: &str) -> Self {
        let mut words = Vec::new();
        for word in Self::of(name).0 {
            let mut endings = ["id", "eui", "name", "address", "no", "number", "index", "info"].into_iter();
            let stem = endings.find_map(|ending| word.strip_suffix(ending));
            match stem.filter(|stem| is_in(stem, WORDS_OF_IDS)) {
                Some(stem) => words.extend([stem.to_owned(), word[stem.len()..].to_owned()]),
                None => words.push(word),
            }
        }
        Self(words)
    }

    /// An id is better than a name. A plain `device` may be a model, whereas a plain `probe` is a position.
    fn rank_of_form(&self, role: Role) -> u8 {
        if self.has_any(IDS) || self.has_any(&["eui"]) {
            RANK_OF_IDS
        } else if self.has_any(NAMES) {
            if matches!(role, Role::Device | Role::Sensor) { 1 } else { 3 }
        } else if self.has_any(ADDRESSES) && !self.has_any(&["mac"]) {
            3
        } else {
            2
        }
    }

    fn name_status(&self) -> bool {
        self.has_any_in(&[STATUSES, FLAGS, LISTS_OF_FAULTS])
    }

    fn has_any_in(&self, lists: &[&[&str]]) -> bool {
        self.0.iter().any(|word| is_in(word, lists))
    }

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
            ("node", Some(Likely)),
            ("unit_id", Some(Likely)),
            ("LOGGERID", Some(Likely)),
            ("source", Some(Possible)),
            ("gateway_id", Some(Possible)),
            ("unit", None),
            ("sensor_data", None),
            ("deduplicationId", None),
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
            ("fault", "true", true),
            ("hasError", "True", true),
            ("error_code", "17", true),
            ("error_code", "E04", true),
            ("error_code", "E00", false),
            ("error_code", "none since 2024", false),
            ("errors", r#"["low supply"]"#, true),
            ("errors.0", "low supply", true),
            ("errors.0", "none", false),
            ("fault", "false", false),
            ("error", "0", false),
            ("error", "0.3", false),
            ("error", "none", false),
            ("errors", "[]", false),
            ("errors", "[0, 0]", false),
            ("errors", "12", false),
            ("error_count", "12", false),
            ("no_error", "true", false),
            ("status", "true", false),
            ("battery_fault", "true", false),
        ] {
            let field = StatusField::of(name, "Temperature 1 (°C)");
            assert_eq!(field.is_some_and(|field| field.reports_fault(text)), expected, "{name}: {text}");
        }
    }
}
