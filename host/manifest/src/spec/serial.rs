//! Serial ports, as the operator names them on the command line and as a manifest describes them.

use std::fmt;
use std::str::FromStr;

use inquisitor_values::serial_port::is_port_name;
use serde::{Deserialize, Serialize};

/// The rule for names of serial ports, in words.
pub const PORT_NAME_RULE: &str =
    "a name begins with a lower-case letter, and has up to 63 lower-case letters, digits, `-` and `_`";

/// The rule for character formats, in words.
pub(crate) const FORMAT_RULE: &str =
    "write the data bits (5 to 8), the parity (N, E or O) and the stop bits (1 or 2), as `8N1` or `7E1`";

/// The lowest speed of a line, in baud. A speed of 0 would mean "hang up".
pub(crate) const MIN_BAUD: u32 = 50;
/// The highest speed of a line, in baud: that of the fastest USB adapters.
pub(crate) const MAX_BAUD: u32 = 12_000_000;
/// The speed of a line that states none.
pub(crate) const DEFAULT_BAUD: u32 = 9600;

/// A named serial port and the settings of its line. It is written as `balance=/dev/ttyUSB0,9600,8N1,rtscts`, where everything
/// after the device is optional.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct SerialPort {
    /// The name that manifests, policies and instruments use.
    pub name: String,
    /// The absolute path of the device.
    pub device: String,
    /// The speed.
    pub baud: u32,
    /// The bits of a character.
    pub format: CharacterFormat,
    /// How either side asks the other to pause.
    pub flow_control: FlowControl,
}

/// The bits of one character on a line, as in `8N1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CharacterFormat {
    /// From 5 to 8.
    pub data_bits: u8,
    /// The parity bit.
    pub parity: Parity,
    /// 1 or 2.
    pub stop_bits: u8,
}

/// The parity bit of a character.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Parity {
    /// `N`: there is no parity bit.
    None,
    /// `E`.
    Even,
    /// `O`.
    Odd,
}

/// The flow control of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FlowControl {
    /// No flow control.
    #[default]
    None,
    /// By the wires RTS and CTS.
    RtsCts,
    /// By the characters XON and XOFF, which the data must not contain.
    XonXoff,
}

impl Default for CharacterFormat {
    fn default() -> Self {
        Self { data_bits: 8, parity: Parity::None, stop_bits: 1 }
    }
}

impl CharacterFormat {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let &[data @ b'5'..=b'8', parity, stop @ b'1'..=b'2'] = text.as_bytes() else { return None };
        let parity = match parity.to_ascii_uppercase() {
            b'N' => Parity::None,
            b'E' => Parity::Even,
            b'O' => Parity::Odd,
            _ => return None,
        };
        Some(Self { data_bits: data - b'0', parity, stop_bits: stop - b'0' })
    }
}

impl fmt::Display for CharacterFormat {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parity = match self.parity {
            Parity::None => 'N',
            Parity::Even => 'E',
            Parity::Odd => 'O',
        };
        write!(formatter, "{}{parity}{}", self.data_bits, self.stop_bits)
    }
}

impl FromStr for SerialPort {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        const EXAMPLE: &str = "write it as `balance=/dev/ttyUSB0,9600,8N1`";
        let (name, rest) =
            text.trim().split_once('=').ok_or_else(|| format!("the serial port has no name; {EXAMPLE}"))?;
        if !is_port_name(name) {
            return Err(format!("`{name}` is not a name for a serial port; {PORT_NAME_RULE}"));
        }
        let mut parts = rest.split(',').map(str::trim);
        let device = parts.next().unwrap_or_default();
        if !device.starts_with('/') {
            return Err(format!("the device `{device}` is not an absolute path; {EXAMPLE}"));
        }
        let baud = match parts.next() {
            None => DEFAULT_BAUD,
            Some(part) => {
                part.parse::<u32>().ok().filter(|baud| (MIN_BAUD..=MAX_BAUD).contains(baud)).ok_or_else(
                    || format!("`{part}` is not a speed from {MIN_BAUD} to {MAX_BAUD} baud; {EXAMPLE}"),
                )?
            }
        };
        let format = match parts.next() {
            None => CharacterFormat::default(),
            Some(part) => CharacterFormat::parse(part)
                .ok_or_else(|| format!("`{part}` is not a character format; {FORMAT_RULE}"))?,
        };
        let flow_control = match parts.next() {
            None | Some("none") => FlowControl::None,
            Some("rtscts") => FlowControl::RtsCts,
            Some("xonxoff") => FlowControl::XonXoff,
            Some(part) => {
                return Err(format!("`{part}` is not a flow control; write `none`, `rtscts` or `xonxoff`"));
            }
        };
        if let Some(part) = parts.next() {
            return Err(format!("`{part}` follows the last setting; separate several ports with `;`"));
        }
        Ok(Self { name: name.to_owned(), device: device.to_owned(), baud, format, flow_control })
    }
}

impl fmt::Display for SerialPort {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flow_control = match self.flow_control {
            FlowControl::None => "",
            FlowControl::RtsCts => ",rtscts",
            FlowControl::XonXoff => ",xonxoff",
        };
        write!(formatter, "{}={},{},{}{flow_control}", self.name, self.device, self.baud, self.format)
    }
}

impl TryFrom<String> for SerialPort {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<SerialPort> for String {
    fn from(port: SerialPort) -> Self {
        port.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_written_with_its_defaults() {
        for (given, written) in [
            ("a=/dev/ttyS0", "a=/dev/ttyS0,9600,8N1"),
            ("bus_2=/dev/ttyS0, 19200, 8e1, none", "bus_2=/dev/ttyS0,19200,8E1"),
            ("a-b=/dev/by-path/0:1=2,300,7O2,rtscts", "a-b=/dev/by-path/0:1=2,300,7O2,rtscts"),
        ] {
            assert_eq!(given.parse::<SerialPort>().unwrap().to_string(), written);
        }
    }

    #[test]
    fn a_mistake_names_its_part() {
        for (given, part) in [
            ("/dev/ttyS0", "has no name"),
            ("Balance=/dev/ttyS0", "`Balance`"),
            ("a=COM1", "`COM1`"),
            ("a=/dev/ttyS0,0", "`0`"),
            ("a=/dev/ttyS0,9600,9N1", "`9N1`"),
            ("a=/dev/ttyS0,9600,8N1,dtr", "`dtr`"),
            ("a=/dev/ttyS0,9600,8N1,none,b=/dev/ttyS1", "`;`"),
        ] {
            let message = given.parse::<SerialPort>().unwrap_err();
            assert!(message.contains(part), "{given}: {message}");
        }
    }
}
