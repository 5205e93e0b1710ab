//! Serial port settings, which come from the operator's command line or from a manifest.

use std::fmt;
use std::str::FromStr;

use inquisitor_values::serial_port::{PORT_NAME_RULE, is_device, is_port_name};
use serde::{Deserialize, Serialize};

use crate::declare::{At, Declared, Shape, TextRule, integer};

/// The rule for character formats, as shown in error messages.
pub(crate) const FORMAT_RULE: &str =
    "write the data bits (5 to 8), the parity (N, E or O) and the stop bits (1 or 2), as `8N1` or `7E1`";

/// The lowest speed of a line, in baud. A speed of 0 would mean "hang up".
const MIN_BAUD: u32 = 50;
/// The highest speed of a serial line, in baud. This is the speed of the fastest USB adapters.
const MAX_BAUD: u32 = 12_000_000;
/// The default speed of a line, in baud.
const DEFAULT_BAUD: u32 = 9600;

/// A serial port with its device. Only `inquisitor run` accepts this form.
///
/// The command line and stored plans write it as `balance=/dev/ttyUSB0,9600,8N1,rtscts`, where everything after the
/// device is optional.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[serde(try_from = "String", into = "String")]
pub struct SerialPort {
    /// The name that instruments connect to.
    #[field(value = TextRule::PortName)]
    pub name: String,
    /// The device, such as `/dev/ttyUSB0` or `COM3`.
    #[field(value = TextRule::Device)]
    pub device: String,
    /// The speed in baud. The default is 9600.
    #[field(value = integer(MIN_BAUD..=MAX_BAUD), default = DEFAULT_BAUD)]
    pub baud: u32,
    /// The data bits, parity and stop bits. The default is `8N1`.
    #[field(default)]
    pub format: CharacterFormat,
    /// The flow control. The default is `none`.
    #[field(default)]
    pub flow_control: FlowControl,
}

/// The data bits, parity and stop bits of each character on a serial line, such as `8N1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CharacterFormat {
    /// The number of data bits, from 5 to 8.
    pub data_bits: u8,
    /// The parity bit.
    pub parity: Parity,
    /// The number of stop bits, 1 or 2.
    pub stop_bits: u8,
}

/// The parity bit of a character.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Parity {
    /// `N`: there is no parity bit.
    None,
    /// `E`: even parity.
    Even,
    /// `O`: odd parity.
    Odd,
}

/// The flow control of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Declared)]
#[words(what = "flow control")]
pub enum FlowControl {
    /// No flow control.
    #[default]
    None,
    /// Hardware flow control with the RTS and CTS wires.
    #[word(name = "rtscts")]
    RtsCts,
    /// Software flow control with the XON and XOFF characters, which the data must not contain.
    #[word(name = "xonxoff")]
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

impl Declared for CharacterFormat {
    fn shape() -> Shape {
        Shape::Text(TextRule::CharacterFormat)
    }

    fn read(at: At<'_>) -> Option<Self> {
        Self::parse(at.written()?)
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

/// The hint that error messages show for an invalid serial port description.
const EXAMPLE: &str = "write it as `balance=/dev/ttyUSB0,9600,8N1`";

/// An error in parsing a serial port description. A variant with a field holds the invalid part of the
/// description.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SerialPortError {
    /// The text has no `=`.
    #[error("the serial port has no name; {EXAMPLE}")]
    NoName,
    /// The name breaks [`PORT_NAME_RULE`].
    #[error("`{0}` is not a name for a serial port; {PORT_NAME_RULE}")]
    Name(String),
    /// The device is neither an absolute path nor a port of Windows.
    #[error("the device `{0}` is not an absolute path, or a port such as `COM3`; {EXAMPLE}")]
    Device(String),
    /// The speed is not a number, or is out of range.
    #[error("`{0}` is not a speed from {MIN_BAUD} to {MAX_BAUD} baud; {EXAMPLE}")]
    Baud(String),
    /// The character format is not like `8N1`.
    #[error("`{0}` is not a character format; {FORMAT_RULE}")]
    Format(String),
    /// The flow control is unknown.
    #[error("`{0}` is not a flow control; write `none`, `rtscts` or `xonxoff`")]
    FlowControl(String),
    /// There is extra text after the flow control setting.
    #[error("`{0}` follows the last setting; separate several ports with `;`")]
    Surplus(String),
}

impl FromStr for SerialPort {
    type Err = SerialPortError;

    fn from_str(text: &str) -> Result<Self, SerialPortError> {
        let (name, rest) = text.trim().split_once('=').ok_or(SerialPortError::NoName)?;
        if !is_port_name(name) {
            return Err(SerialPortError::Name(name.to_owned()));
        }
        let mut parts = rest.split(',').map(str::trim);
        let written = parts.next().unwrap_or_default();
        // Windows has several spellings of a port, and commands must agree on one to take turns at it.
        let device = if written.starts_with('/') {
            written.to_owned()
        } else {
            written.trim_start_matches(r"\\.\").trim_end_matches(':').to_ascii_uppercase()
        };
        if !is_device(&device) {
            return Err(SerialPortError::Device(written.to_owned()));
        }
        let baud = match parts.next() {
            None => DEFAULT_BAUD,
            Some(part) => match part.parse() {
                Ok(baud @ MIN_BAUD..=MAX_BAUD) => baud,
                _ => return Err(SerialPortError::Baud(part.to_owned())),
            },
        };
        let format = match parts.next() {
            None => CharacterFormat::default(),
            Some(part) => {
                CharacterFormat::parse(part).ok_or_else(|| SerialPortError::Format(part.to_owned()))?
            }
        };
        let flow_control = match parts.next() {
            None | Some("none") => FlowControl::None,
            Some("rtscts") => FlowControl::RtsCts,
            Some("xonxoff") => FlowControl::XonXoff,
            Some(part) => return Err(SerialPortError::FlowControl(part.to_owned())),
        };
        if let Some(part) = parts.next() {
            return Err(SerialPortError::Surplus(part.to_owned()));
        }
        Ok(Self { name: name.to_owned(), device, baud, format, flow_control })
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
    type Error = SerialPortError;

    fn try_from(text: String) -> Result<Self, SerialPortError> {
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
    fn each_spelling_of_a_windows_port_is_the_same_device() {
        for text in ["a=COM12", "a=com12:", r"a=\\.\COM12,9600"] {
            assert_eq!(text.parse::<SerialPort>().unwrap().device, "COM12");
        }
    }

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
            ("a=ttyS0", "`ttyS0`"),
            ("a=/dev/ttyS0,0", "`0`"),
            ("a=/dev/ttyS0,9600,9N1", "`9N1`"),
            ("a=/dev/ttyS0,9600,8N1,dtr", "`dtr`"),
            ("a=/dev/ttyS0,9600,8N1,none,b=/dev/ttyS1", "`;`"),
        ] {
            let message = given.parse::<SerialPort>().unwrap_err().to_string();
            assert!(message.contains(part), "{given}: {message}");
        }
    }
}
