//! The names by which manifests refer to a host's serial ports.

/// The maximum length of a port name. Instruments look up a port name like a host name, and the labels of a
/// host name have the same limit.
const MAX_PORT_NAME: usize = 63;

/// The rule for serial port names, as shown in error messages.
pub const PORT_NAME_RULE: &str =
    "a name begins with a lower-case letter, and has up to 63 lower-case letters, digits, `-` and `_`";

/// Whether a text can be the name of a serial port.
pub fn is_port_name(text: &str) -> bool {
    text.len() <= MAX_PORT_NAME
        && text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'))
}

/// Whether a text names a device on any system: an absolute path, or a port of Windows such as `COM3`.
pub fn is_device(text: &str) -> bool {
    match text.strip_prefix("COM") {
        Some(number) => !number.starts_with(['0', '+']) && number.parse::<u16>().is_ok(),
        None => text.starts_with('/'),
    }
}
