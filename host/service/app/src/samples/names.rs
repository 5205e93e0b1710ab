//! What the name of a field says about it. A name is a path with dots, or a JSON Pointer.

/// What a field identifies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Device,
    Sensor,
    /// A plain `id` or `name`, which may also be that of a message.
    Anything,
    Probe,
    /// A socket of the device, unless it belongs to a radio.
    Channel,
    /// What a field named `value` measures.
    Quantity,
}

/// The usual names for each role, in order of preference.
#[rustfmt::skip]
const ROLES: [(Role, &[&str]); 6] = [
    (Role::Device, &[
        "deviceid", "devid", "deveui", "deviceeui", "eui", "loggerid", "nodeid", "devicename", "device", "logger", "mac",
        "macaddress", "imei", "serial", "serialnumber", "sn", "src",
    ]),
    (Role::Sensor, &["sensorid", "entityid", "sensorname", "sensor"]),
    (Role::Anything, &["id", "name", "rom", "label"]),
    (Role::Probe, &["probeid", "probeno", "probenumber", "probeindex", "probe", "probename", "compartment", "zone", "shelf"]),
    (Role::Channel, &["channelid", "channelno", "channelnumber", "channel", "chan", "ch", "channelname", "portid", "port", "slot"]),
    (Role::Quantity, &["quantity", "measurement", "metric", "parameter", "variable", "type", "key"]),
];

/// Objects whose fields describe the object around them.
const DESCRIPTIONS: [&str; 9] =
    ["tags", "labels", "meta", "metadata", "header", "deviceinfo", "device", "sensor", "probe"];

/// The beginnings of names for the way that a message took.
#[rustfmt::skip]
const TRANSPORT: [&str; 13] = [
    "gateway", "gw", "rx", "txinfo", "hotspot", "receiver", "repeater", "router", "radio", "wifi", "network", "basestation", "via",
];

/// Fields beside which a `port` or a `channel` is that of a radio.
const RADIO: [&str; 9] =
    ["fcnt", "fport", "devaddr", "payloadraw", "sf", "spreadingfactor", "dr", "datarate", "ssid"];

/// Parts of names for things that change while the probe stays the same.
#[rustfmt::skip]
const CHANGING: [&str; 27] = [
    "stat", "alarm", "alert", "error", "event", "mode", "trend", "type", "reason", "trigger", "quality", "signal", "rssi", "batt",
    "count", "seq", "uid", "msg", "message", "raw", "data", "payload", "crc", "unit", "note", "comment", "host",
];

/// The letters and digits of the last part of a path, in lower case.
pub fn leaf(path: &str) -> String {
    let last = path.rsplit(['.', '/']).next().unwrap_or(path);
    last.chars().filter(char::is_ascii_alphanumeric).map(|one| one.to_ascii_lowercase()).collect()
}

fn separator(path: &str) -> &'static str {
    if path.starts_with('/') { "/" } else { "." }
}

pub(super) fn parent(path: &str) -> &str {
    path.rsplit_once(separator(path)).map_or("", |(parent, _)| parent)
}

/// Whether a path lies at any depth inside of an object. The empty path is the whole message.
pub(super) fn is_inside(path: &str, object: &str) -> bool {
    object.is_empty() || path.strip_prefix(object).is_some_and(|rest| rest.starts_with(separator(path)))
}

/// Returns the path of the object that a field describes.
pub(super) fn described(field: &str) -> &str {
    let object = parent(field);
    if DESCRIPTIONS.contains(&leaf(object).as_str()) { parent(object) } else { object }
}

/// Returns the paths of the list entries that hold a field, the outermost first.
pub(super) fn entries_around(field: &str) -> Vec<&str> {
    let is_number = |part: &str| part.parse::<u64>().is_ok();
    let parts = Vec::from_iter(field.split(separator(field)));
    let mut entries = Vec::new();
    let mut end = parts[0].len();
    for three in parts.windows(3) {
        end += 1 + three[1].len();
        // Several numbers in a row are one key with dots, such as an IP address.
        if is_number(three[1]) && !is_number(three[0]) && !is_number(three[2]) {
            entries.push(&field[..end]);
        }
    }
    entries
}

/// Writes `*` for the position of `entry` in a field's path, and for the positions of the entries around `entry`.
pub(super) fn starred(field: &str, entry: &str) -> String {
    let mut starred = field.to_owned();
    for own in entries_around(field).into_iter().rev() {
        if own == entry || is_inside(entry, own) {
            starred.replace_range(parent(own).len() + 1..own.len(), "*");
        }
    }
    starred
}

/// Whether a [`starred`] path lies inside of this entry.
pub(super) fn is_in_entry(field: &str, entry: &str) -> bool {
    let mut parts = field.split(separator(field));
    entry.split(separator(entry)).all(|own| parts.next().is_some_and(|part| part == own || part == "*"))
}

/// Returns what a field identifies, and the rank of its name among those for that role.
pub(super) fn role(field: &str) -> Option<(Role, usize)> {
    let find = |name: &str| {
        ROLES.iter().find_map(|(role, names)| Some((*role, names.iter().position(|known| *known == name)?)))
    };
    let name = leaf(field);
    let own = find(&name)?;
    if is_transport(field) {
        return None;
    }
    // `device.id` means the same as `device_id`.
    Some(find(&(leaf(parent(field)) + &name)).unwrap_or(own))
}

pub(super) fn is_transport(field: &str) -> bool {
    field.split(separator(field)).map(leaf).any(|part| TRANSPORT.iter().any(|start| part.starts_with(start)))
}

pub(super) fn is_radio(field: &str) -> bool {
    RADIO.contains(&leaf(field).as_str())
}

pub(super) fn is_changing(field: &str) -> bool {
    let name = leaf(field);
    CHANGING.iter().any(|part| name.contains(part)) || is_transport(field)
}
