//! The serial ports of this host.
//!
//! A [`Port`] is opened when an instrument first connects to it, and then stays open, because opening a port resets some devices.
//! If its [`Line`] fails, as when an adapter is unplugged, the next connection opens the device again. The executor makes sure that only
//! one call uses a port at a time.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;

use bytes::{Buf as _, Bytes, BytesMut};
use inquisitor_manifest::spec::{CharacterFormat, FlowControl, Parity, SerialPort};
use inquisitor_os::serial::{self, Device, OpenError};
use parking_lot::Mutex;

/// The maximum number of bytes that are read or written at once. This is the size of the kernel's buffer for
/// a terminal.
const CHUNK: usize = 4096;

/// The ports of a host, by name. Clones share the ports.
#[derive(Debug, Clone, Default)]
pub struct Ports(BTreeMap<String, Arc<Port>>);

/// A conflict between two serial port definitions.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PortConflict {
    /// One name is given twice, with different devices or settings.
    #[error("the serial port `{0}` is given twice, with different devices or settings")]
    Name(String),
    /// Two names refer to the same device. This is rejected because calls through different names could use
    /// the device at the same time.
    #[error("the serial ports `{0}` and `{1}` are the same device; use one name for it")]
    Device(String, String),
}

impl Ports {
    /// Creates the ports without opening them. A port may be listed more than once if its settings are
    /// identical.
    ///
    /// # Errors
    /// Fails if one name has different settings, or if two names refer to the same device.
    pub fn new(all: impl IntoIterator<Item = SerialPort>) -> Result<Self, PortConflict> {
        let mut ports: BTreeMap<String, Arc<Port>> = BTreeMap::new();
        for settings in all {
            if let Some(earlier) = ports.get(&settings.name) {
                if earlier.settings != settings {
                    return Err(PortConflict::Name(settings.name));
                }
                continue;
            }
            if let Some(other) = ports.values().find(|other| other.settings.device == settings.device) {
                return Err(PortConflict::Device(other.name().to_owned(), settings.name));
            }
            ports.insert(settings.name.clone(), Arc::new(Port { settings, line: Mutex::default() }));
        }
        Ok(Self(ports))
    }

    /// The port with this name.
    pub fn get(&self, name: &str) -> Option<&Arc<Port>> {
        self.0.get(name)
    }

    /// The path of the device behind the port with this name.
    pub fn device_of(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|port| port.settings.device.as_str())
    }

    /// Returns the settings of all ports.
    pub fn settings(&self) -> Vec<SerialPort> {
        self.0.values().map(|port| port.settings.clone()).collect()
    }

    /// The names of all ports, in ascending order.
    pub fn names(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }
}

/// A serial port, open or not.
#[derive(Debug)]
pub struct Port {
    settings: SerialPort,
    line: Mutex<Option<Arc<Line>>>,
}

/// Why a port cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the serial port `{name}` ({device}) {problem}")]
pub struct PortError {
    name: String,
    device: String,
    problem: Problem,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
enum Problem {
    #[error(transparent)]
    Open(OpenError),
    #[error("does not support {0} baud with {1}")]
    Unsupported(u32, CharacterFormat),
    #[error("failed: {0}; was the device unplugged?")]
    Broken(String),
}

impl PortError {
    fn new(settings: &SerialPort, problem: Problem) -> Self {
        Self { name: settings.name.clone(), device: settings.device.clone(), problem }
    }
}

impl Port {
    /// The name that instruments connect to.
    pub fn name(&self) -> &str {
        &self.settings.name
    }

    /// Returns the open [`Line`] of this port, and opens the device first if necessary. Input from earlier
    /// connections is discarded. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// If the device cannot be opened or set up.
    pub fn connect(&self) -> Result<Arc<Line>, PortError> {
        let mut open = self.line.lock();
        open.take_if(|line| !line.discard());
        if let Some(line) = &*open {
            return Ok(Arc::clone(line));
        }
        let line = Line::open(&self.settings).map_err(|problem| PortError::new(&self.settings, problem))?;
        Ok(Arc::clone(open.insert(Arc::new(line))))
    }
}

/// An open serial port. Its synchronous methods never block.
#[derive(Debug)]
pub struct Line {
    settings: SerialPort,
    device: Device,
    buffers: Mutex<Buffers>,
}

#[derive(Debug, Default)]
struct Buffers {
    /// Bytes that were read ahead from the device, so that [`Line::readable`] returns only when there is data
    /// to read.
    received: BytesMut,
    /// The bytes that the kernel has had no room for yet.
    unsent: BytesMut,
    /// The reason why the line has failed. A failure is permanent.
    failure: Option<String>,
}

impl Line {
    fn open(settings: &SerialPort) -> Result<Self, Problem> {
        let device = match Device::open(&settings.device, line_settings(settings)) {
            Err(OpenError::Unsupported) => return Err(Problem::Unsupported(settings.baud, settings.format)),
            opened => opened.map_err(Problem::Open)?,
        };
        Ok(Self { settings: settings.clone(), device, buffers: Mutex::default() })
    }

    /// Returns up to `most` bytes that have arrived, which may be none.
    ///
    /// # Errors
    /// Fails if the line has failed and all earlier input has been read.
    pub fn read(&self, most: usize) -> Result<Bytes, PortError> {
        self.receive();
        let mut buffers = self.buffers.lock();
        if buffers.received.is_empty() {
            self.check(&buffers)?;
        }
        let length = most.min(buffers.received.len());
        Ok(buffers.received.split_to(length).freeze())
    }

    /// Returns the number of bytes that [`Line::write`] can accept now.
    ///
    /// # Errors
    /// If the line has failed.
    pub fn room(&self) -> Result<usize, PortError> {
        let is_sent = self.send();
        self.check(&self.buffers.lock())?;
        Ok(if is_sent { CHUNK } else { 0 })
    }

    /// Sends bytes. The caller must not pass more bytes than [`Line::room`] returned.
    ///
    /// # Errors
    /// If the line has failed.
    pub fn write(&self, bytes: &[u8]) -> Result<(), PortError> {
        self.buffers.lock().unsent.extend_from_slice(bytes);
        self.room().map(drop)
    }

    /// Waits until [`Line::read`] returns bytes or an error.
    pub async fn readable(&self) {
        while !self.receive() {
            if let Err(error) = self.device.readable().await {
                self.buffers.lock().failure = Some(error.to_string());
            }
        }
    }

    /// Waits until [`Line::room`] returns more than zero, or an error.
    pub async fn writable(&self) {
        while !self.send() {
            if let Err(error) = self.device.writable().await {
                self.buffers.lock().failure = Some(error.to_string());
            }
        }
    }

    /// Reads from the device into the read-ahead buffer. Returns whether there is input or a failure to
    /// report.
    fn receive(&self) -> bool {
        let mut buffers = self.buffers.lock();
        while buffers.received.is_empty() && buffers.failure.is_none() {
            let mut chunk = [0_u8; CHUNK];
            match self.device.try_read(&mut chunk) {
                Ok(0) => buffers.failure = Some("the line was hung up".to_owned()),
                Ok(length) => buffers.received.extend_from_slice(&chunk[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => buffers.failure = Some(error.to_string()),
            }
        }
        true
    }

    /// Writes the unsent bytes to the device. Returns `true` if all of them were written or if the line has
    /// failed.
    fn send(&self) -> bool {
        let mut buffers = self.buffers.lock();
        while !buffers.unsent.is_empty() && buffers.failure.is_none() {
            match self.device.try_write(&buffers.unsent) {
                Ok(0) => return false,
                Ok(length) => buffers.unsent.advance(length),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => buffers.failure = Some(error.to_string()),
            }
        }
        if buffers.failure.is_none() {
            match self.device.try_flush() {
                Ok(()) => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => return false,
                Err(error) => buffers.failure = Some(error.to_string()),
            }
        }
        true
    }

    /// Discards the input and output that earlier calls left behind. Returns whether the line still works.
    pub fn discard(&self) -> bool {
        let mut buffers = self.buffers.lock();
        buffers.received.clear();
        buffers.unsent.clear();
        if let Err(error) = self.device.discard_input() {
            buffers.failure = Some(error.to_string());
        }
        if buffers.failure.is_some() {
            // A session may still hold this line, and must not keep the device from being reopened.
            self.device.release();
        }
        buffers.failure.is_none()
    }

    fn check(&self, buffers: &Buffers) -> Result<(), PortError> {
        match &buffers.failure {
            None => Ok(()),
            Some(why) => Err(PortError::new(&self.settings, Problem::Broken(why.clone()))),
        }
    }
}

fn line_settings(port: &SerialPort) -> serial::Settings {
    serial::Settings {
        baud: port.baud,
        data_bits: port.format.data_bits.try_into().unwrap_or(serial::CharSize::Bits8),
        parity: match port.format.parity {
            Parity::None => serial::Parity::None,
            Parity::Even => serial::Parity::Even,
            Parity::Odd => serial::Parity::Odd,
        },
        stop_bits: port.format.stop_bits.try_into().unwrap_or(serial::StopBits::One),
        flow_control: match port.flow_control {
            FlowControl::None => serial::FlowControl::None,
            FlowControl::RtsCts => serial::FlowControl::RtsCts,
            FlowControl::XonXoff => serial::FlowControl::XonXoff,
        },
    }
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::{Read as _, Write as _};

    use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

    use super::*;

    /// Opens a pseudo-terminal. Returns the end that acts as the device, and the path of the end that the
    /// host opens.
    fn cable() -> (File, String) {
        let device = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        grantpt(&device).unwrap();
        unlockpt(&device).unwrap();
        let path = ptsname(&device, Vec::new()).unwrap().into_string().unwrap();
        (device.into(), path)
    }

    fn port(device: &str) -> Arc<Port> {
        let settings = format!("a={device},9600,7E1").parse::<SerialPort>().unwrap();
        Ports::new([settings]).unwrap().get("a").unwrap().clone()
    }

    #[tokio::test]
    async fn bytes_pass_unchanged_and_stale_input_is_dropped() {
        let (mut device, path) = cable();
        let port = port(&path);
        let line = port.connect().unwrap();
        line.write(b"\r\n\x03\xff").unwrap();
        let mut heard = [0; 4];
        device.read_exact(&mut heard).unwrap();
        assert_eq!(&heard, b"\r\n\x03\xff");

        device.write_all(b"late").unwrap();
        line.readable().await;
        line.discard();
        assert!(line.read(9).unwrap().is_empty());
        device.write_all(b"\r").unwrap();
        line.readable().await;
        assert_eq!(line.read(9).unwrap(), "\r");
        assert!(Arc::ptr_eq(&line, &port.connect().unwrap()), "the port stays open");
    }

    #[tokio::test]
    async fn an_unplugged_device_is_opened_again() {
        let folder = tempfile::tempdir().unwrap();
        let link = folder.path().join("usb");
        let port = port(link.to_str().unwrap());
        assert_eq!(port.connect().unwrap_err().problem, Problem::Open(OpenError::Missing));
        for _ in 0..2 {
            let (device, path) = cable();
            std::os::unix::fs::symlink(path, &link).unwrap();
            let line = port.connect().unwrap();
            assert!(line.read(1).unwrap().is_empty());
            drop(device);
            std::fs::remove_file(&link).unwrap();
            line.readable().await;
            assert!(line.read(1).unwrap_err().to_string().contains("unplugged"));
        }
    }

    #[tokio::test]
    async fn only_a_free_terminal_is_opened() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert_eq!(
            port(file.path().to_str().unwrap()).connect().unwrap_err().problem,
            Problem::Open(OpenError::NotSerial)
        );
        let (_device, path) = cable();
        let _first = port(&path).connect().unwrap();
        assert_eq!(port(&path).connect().unwrap_err().problem, Problem::Open(OpenError::InUse));
        assert!(port("COM3").connect().unwrap_err().to_string().ends_with("names such as `/dev/ttyUSB0`"));
    }

    #[test]
    fn the_format_becomes_the_settings_of_the_line() {
        let line = line_settings(&"a=/a,300,7O2,rtscts".parse().unwrap());
        assert_eq!((line.baud, line.data_bits.as_u8(), line.stop_bits.as_u8()), (300, 7, 2));
        assert_eq!((line.parity, line.flow_control), (serial::Parity::Odd, serial::FlowControl::RtsCts));
    }

    #[test]
    fn names_and_devices_are_unambiguous() {
        let both = |other: &str| Ports::new(["a=/a", other].map(|text| text.parse::<SerialPort>().unwrap()));
        assert_eq!(both("a=/a,9600").unwrap().names(), ["a"]);
        assert_eq!(both("a=/a,300").unwrap_err(), PortConflict::Name("a".to_owned()));
        assert_eq!(both("b=/a").unwrap_err(), PortConflict::Device("a".to_owned(), "b".to_owned()));
    }
}
