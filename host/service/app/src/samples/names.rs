//! What the name of a field says about it. A name is a path with dots, or a JSON Pointer.

use inquisitor_columns::labels::IdField;
pub(super) use inquisitor_columns::labels::Role;

/// The names of a field that says what a field named `value` measures, in order of preference.
const QUANTITIES: [&str; 7] = ["quantity", "measurement", "metric", "parameter", "variable", "type", "key"];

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
const CHANGING: [&str; 26] = [
    "stat", "alarm", "alert", "error", "event", "mode", "trend", "type", "reason", "trigger", "quality", "signal", "rssi", "batt",
    "count", "seq", "uid", "msg", "message", "raw", "data", "payload", "crc", "unit", "note", "comment",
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

/// Returns what the instruments make of a field's name.
pub(super) fn id_field(field: &str) -> Option<IdField> {
    let mut parts = field.rsplit(separator(field));
    let name = parts.next()?;
    let own = IdField::of(name, "")?;
    // `device.id` means the same as `device_id`.
    let object = parts.next().filter(|_| own.role == Role::Anything);
    let joined = object.and_then(|object| IdField::of(&format!("{object} {name}"), ""));
    Some(joined.filter(|joined| joined.role != Role::Other).unwrap_or(own))
}

/// Returns the role and the rank of a field by which a sensor may select its probe. A place may change, so it has none.
pub(super) fn role(field: &str) -> Option<(Role, (u8, usize))> {
    if is_transport(field) {
        return None;
    }
    if let Some(rank) = QUANTITIES.iter().position(|name| *name == leaf(field)) {
        return Some((Role::Quantity, (0, rank)));
    }
    let id = id_field(field)?;
    if matches!(id.role, Role::Gateway | Role::Host | Role::Other) { None } else { Some((id.role, id.rank)) }
}

pub(super) fn is_transport(field: &str) -> bool {
    field.split(separator(field)).map(leaf).any(|part| TRANSPORT.iter().any(|start| part.starts_with(start)))
}

pub(super) fn is_radio(field: &str) -> bool {
    RADIO.contains(&leaf(field).as_str())
}

pub(super) fn is_changing(field: &str) -> bool {
    let name = leaf(field);
    CHANGING.iter().any(|part| name.contains(part))
        || is_transport(field)
        || id_field(field).is_some_and(|id| id.role == Role::Host)
}
