//! Connections to devices, over TCP or a serial port: reads lines or exact numbers of bytes, and names the address in errors.

mod io_adapter;
mod listener;

use std::io::{self, ErrorKind};
use std::rc::Rc;
use std::time::Duration;

pub use self::io_adapter::IoAdapter;
pub use self::listener::{Listener, Message};
use crate::context::Context;
use crate::duration::{Words, nanoseconds};
use crate::host::{Host, Stream};

/// Longest line in bytes, unless the instrument sets another limit. A device that never ends its line must not fill the memory.
const MAX_LINE: usize = 64 << 10;
/// Bytes that are requested at once.
const CHUNK: usize = 16 << 10;

/// A pattern for the schema of a parameter that [`connect`] takes: `host:port`, or the name of a serial port.
pub const ADDRESS_PATTERN: &str = r"^([^/]+:[0-9]+|[a-z][a-z0-9_-]*)$";

/// Whether an address is the name of a serial port, such as `balance`.
pub fn is_serial_port(address: &str) -> bool {
    address.starts_with(|first: char| first.is_ascii_lowercase())
        && address.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_' || c == '-')
}

/// Connect to a device. The address is `host:port` or the name of a serial port, as the manifest grants it.
///
/// A device on a serial port does not notice connections, so it may still be answering a question of the previous one.
/// See [`Connection::drain`].
///
/// The timeout applies to connecting, and then to each call on the connection as a whole. A device that sends a byte
/// now and then does not extend it.
///
/// ```no_run
/// # use std::time::Duration;
/// # use inquisitor_sdk::{Context, Error, tcp};
/// # fn voltage(context: &Context) -> Result<f64, Error> {
/// let mut meter = tcp::connect(context, "10.0.0.7:5025", Duration::from_secs(2))?;
/// meter.send("MEAS:VOLT:DC?\n")?;
/// Ok(meter.line()?.parse()?)
/// # }
/// ```
///
/// # Errors
/// Errors of the standard library, with messages that name the address. `?` converts them to [`crate::Error`], which
/// says whether a retry may help.
pub fn connect(context: &Context, address: &str, timeout: Duration) -> io::Result<Connection> {
    let is_serial = is_serial_port(address);
    // The host recognizes a serial port by its name, and ignores the number.
    let target = if is_serial { format!("{address}:1") } else { address.to_owned() };
    let stream = open_stream(context, &target, timeout).map_err(|error| {
        let message = match error.kind() {
            ErrorKind::PermissionDenied | ErrorKind::HostUnreachable if is_serial => format!(
                "{address} was not granted; for a serial port, add `capabilities: {{ serial: [{address}] }}` to the \
                 instrument; for a network device, write the address as `{address}:PORT`"
            ),
            // The host adds the cause to the step's failure.
            ErrorKind::ConnectionRefused if is_serial => format!("cannot open the serial port {address}"),
            ErrorKind::TimedOut if is_serial => {
                format!("the serial port {address} did not become free within {}", Words(timeout))
            }
            ErrorKind::TimedOut => format!("{address} did not answer within {}", Words(timeout)),
            ErrorKind::ConnectionRefused => {
                format!("{address} refused the connection; is the device on, and is the port right?")
            }
            ErrorKind::PermissionDenied => format!(
                "{address} was not granted; add `capabilities: {{ tcp: [\"{address}\"] }}` to the instrument"
            ),
            _ => format!("cannot connect to {address}: {error}"),
        };
        io::Error::new(error.kind(), message)
    })?;
    Ok(Connection {
        stream,
        host: context.host(),
        address: address.to_owned(),
        timeout,
        received: Vec::new(),
        max_line: MAX_LINE,
        cr_ends_line: false,
        rest_of_ending: None,
        has_read_line: false,
    })
}

/// A connection to a device. The instrument may keep it as long as the session lives.
pub struct Connection {
    stream: Box<dyn Stream>,
    host: Rc<dyn Host>,
    address: String,
    timeout: Duration,
    /// Bytes that were received but not read yet.
    received: Vec<u8>,
    max_line: usize,
    cr_ends_line: bool,
    /// The byte that belongs to the end of the last line if it comes next: LF after CR, or CR after LF.
    rest_of_ending: Option<u8>,
    has_read_line: bool,
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Connection").field("address", &self.address).finish_non_exhaustive()
    }
}

impl Connection {
    /// Time limit of each of the following calls.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Most bytes in each of the following lines. Returns the previous limit, which is 64 KiB at first.
    pub fn set_max_line(&mut self, bytes: usize) -> usize {
        std::mem::replace(&mut self.max_line, bytes)
    }

    /// Let CR end a line too, as many serial devices do. CR LF and LF CR each count as one ending.
    pub fn end_lines_at_cr(&mut self) {
        self.cr_ends_line = true;
    }

    /// Whether the connection is open and has no unread bytes. Check this before you use a connection again after a
    /// pause: the device may have closed it, or a late answer could be taken for the answer to the next question.
    pub fn is_idle(&mut self) -> bool {
        while self.received.is_empty() {
            match self.stream.read(CHUNK, Duration::ZERO) {
                Ok(more) if !more.is_empty() => self.keep(&more),
                Ok(_) => return false,
                Err(error) => return error.kind() == ErrorKind::TimedOut,
            }
        }
        false
    }

    /// Read until the device has been silent for `silence` or has closed the connection. Returns the first 64 KiB of
    /// everything that was unread.
    ///
    /// # Errors
    /// If the device is still sending after the timeout, or the connection is lost.
    pub fn drain(&mut self, silence: Duration) -> io::Result<Vec<u8>> {
        let until = self.host.monotonic().saturating_add(nanoseconds(self.timeout));
        loop {
            self.received.truncate(MAX_LINE);
            match self.stream.read(CHUNK, silence) {
                Ok(more) if more.is_empty() => break,
                Ok(_) if self.host.monotonic() > until => {
                    return Err(self.explain(&ErrorKind::TimedOut.into(), "stop sending"));
                }
                Ok(more) => self.keep(&more),
                Err(error) if error.kind() == ErrorKind::TimedOut => break,
                Err(error) => return Err(self.explain(&error, "stop sending")),
            }
        }
        Ok(std::mem::take(&mut self.received))
    }

    /// Send all bytes.
    ///
    /// # Errors
    /// If the connection is lost, or the device does not accept the bytes in time.
    pub fn send(&mut self, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        let sent = self.stream.write(bytes.as_ref(), self.timeout);
        sent.map_err(|error| self.explain(&error, "take what was sent"))
    }

    /// The next line, without its end (LF or CR LF). Bytes that are not UTF-8 are replaced.
    ///
    /// # Errors
    /// If no complete line arrives in time, the connection is lost, or the line is [too long](Self::set_max_line). After
    /// a timeout, the received part of the line is kept for the next call.
    pub fn line(&mut self) -> io::Result<String> {
        let line = String::from_utf8(self.line_bytes()?);
        Ok(line.unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned()))
    }

    /// The next line as bytes, for a device that does not send UTF-8.
    ///
    /// # Errors
    /// As for [`Connection::line`].
    pub fn line_bytes(&mut self) -> io::Result<Vec<u8>> {
        let (max_line, cr_ends_line) = (self.max_line, self.cr_ends_line);
        let is_end = |&byte: &u8| byte == b'\n' || (cr_ends_line && byte == b'\r');
        let mut searched = 0;
        let end = self.receive(|received| {
            let end = received[searched..].iter().position(is_end).map(|at| searched + at);
            searched = received.len();
            if end.unwrap_or(searched) > max_line { Err(()) } else { Ok(end.map(|at| at + 1)) }
        })?;
        let rest = self.received.split_off(end);
        let mut line = std::mem::take(&mut self.received);
        let ending = line.pop();
        line.pop_if(|last| *last == b'\r');
        self.rest_of_ending = cr_ends_line.then_some(if ending == Some(b'\r') { b'\n' } else { b'\r' });
        self.keep(&rest);
        self.has_read_line = true;
        Ok(line)
    }

    /// The next message of a binary protocol. `length` gets all unread bytes, and returns the length of the message
    /// once it is complete.
    ///
    /// # Errors
    /// If no complete message arrives in time or within the [limit of a line](Self::set_max_line), or the connection is
    /// lost. After a timeout, the received bytes are kept for the next call.
    pub fn message(&mut self, mut length: impl FnMut(&[u8]) -> Option<usize>) -> io::Result<Vec<u8>> {
        let most = self.max_line;
        let end = self.receive(|received| match length(received) {
            None if received.len() > most => Err(()),
            length => Ok(length.filter(|&length| length <= received.len())),
        })?;
        Ok(self.received.drain(..end).collect())
    }

    /// The next `count` bytes.
    ///
    /// # Errors
    /// If they do not arrive in time, or the connection is lost. After a timeout, the received bytes are kept for the
    /// next call.
    pub fn bytes(&mut self, count: usize) -> io::Result<Vec<u8>> {
        let end = self.receive(|received| Ok((received.len() >= count).then_some(count)))?;
        Ok(self.received.drain(..end).collect())
    }

    /// Receive until `whole` returns the length of a complete message. Its error means that the message has no end.
    fn receive(&mut self, mut whole: impl FnMut(&[u8]) -> Result<Option<usize>, ()>) -> io::Result<usize> {
        let until = self.host.monotonic().saturating_add(nanoseconds(self.timeout));
        loop {
            match whole(&self.received) {
                Ok(Some(end)) => return Ok(end),
                Ok(None) => {}
                Err(()) => {
                    let message = format!(
                        "{} sent more than {} bytes without an end of line",
                        self.address, self.max_line
                    );
                    return Err(io::Error::new(ErrorKind::InvalidData, message));
                }
            }
            let left = Duration::from_nanos(until.saturating_sub(self.host.monotonic()));
            let more =
                if left.is_zero() { Err(ErrorKind::TimedOut.into()) } else { self.stream.read(CHUNK, left) };
            let more = more.map_err(|error| {
                let begun = !self.received.is_empty();
                self.explain(&error, if begun { "complete its answer" } else { "answer" })
            })?;
            if more.is_empty() {
                let when = if self.received.is_empty() { "" } else { " in the middle of an answer" };
                let message = format!("{} closed the connection{when}", self.address);
                return Err(io::Error::new(ErrorKind::UnexpectedEof, message));
            }
            self.keep(&more);
        }
    }

    /// Add bytes to the unread ones, except for the rest of the last line's ending.
    fn keep(&mut self, bytes: &[u8]) {
        if let Some((&first, rest)) = bytes.split_first() {
            self.received.extend_from_slice(if self.rest_of_ending.take() == Some(first) {
                rest
            } else {
                bytes
            });
        }
    }

    fn explain(&self, error: &io::Error, missed: &str) -> io::Error {
        let message = match error.kind() {
            ErrorKind::TimedOut => {
                format!("{} did not {missed} within {}", self.address, Words(self.timeout))
            }
            _ => format!("the connection to {} was lost: {error}", self.address),
        };
        io::Error::new(error.kind(), message)
    }
}

/// In a component this is not part of the `Host` trait, so that instruments that never connect do not contain the code
/// for it.
#[cfg(target_arch = "wasm32")]
fn open_stream(_: &Context, address: &str, wait: Duration) -> io::Result<Box<dyn Stream>> {
    crate::guest::tcp::connect(address, wait)
}

#[cfg(not(target_arch = "wasm32"))]
fn open_stream(context: &Context, address: &str, wait: Duration) -> io::Result<Box<dyn Stream>> {
    context.host().connect(address, wait)
}
