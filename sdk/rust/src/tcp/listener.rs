//! Reads all that a device has sent by itself, with the times at which it arrived.

use std::io::{self, ErrorKind};
use std::time::Duration;

use super::Connection;
use crate::duration::nanoseconds;
use crate::host::Stream;

/// This is more than a host keeps, so one read gets all that has arrived.
const ALL: usize = 2 << 20;

/// A connection to a device that sends by itself. Keep it in the instrument, and the host keeps what arrives between
/// two rounds.
///
/// ```no_run
/// # use inquisitor_sdk::{Context, Error, Observation, Reading, tcp::Listener};
/// # fn observe(gauge: &mut Listener, context: &Context) -> Result<Observation, Error> {
/// let mut observation = context.observation();
/// for line in gauge.lines()? {
///     match line.text().parse::<f64>() {
///         Ok(level) => observation.push(Reading::of("level", level).at(line.time))?,
///         Err(_) => observation.note_loss("level", line.time, line.time, "a line has no number")?,
///     }
/// }
/// # Ok(observation)
/// # }
/// ```
#[derive(Debug)]
pub struct Listener {
    connection: Connection,
    /// For each part of the unread bytes, where it ends and when it arrived.
    parts: Vec<(usize, i64)>,
    /// The time of the latest message.
    latest: i64,
}

/// A line or a frame that a device has sent.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// Its bytes. A line has no ending.
    pub bytes: Vec<u8>,
    /// When its last byte reached the host, in nanoseconds since the Unix epoch. Each message has a later time than
    /// the one before.
    pub time: i64,
}

impl Message {
    /// Returns the bytes as text. Bytes that are not UTF-8 are replaced.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

impl Connection {
    /// Begins to listen to the device.
    pub fn listen(self) -> Listener {
        let parts = vec![(self.received.len(), self.host.now())];
        let mut listener = Listener { connection: self, parts, latest: i64::MIN };
        // This read tells the host that the instrument listens. If it fails, so does the next one.
        let _ = listener.receive(Duration::ZERO);
        listener
    }
}

impl Listener {
    /// Returns all complete lines that have arrived, except empty ones. CR and LF each end a line. The first line of a
    /// connection is skipped, because it may lack its start. See [`Listener::messages`].
    ///
    /// # Errors
    /// As for [`Listener::messages`].
    pub fn lines(&mut self) -> io::Result<Vec<Message>> {
        let is_end = |byte: &u8| matches!(byte, b'\r' | b'\n');
        let mut lines = self.messages(|unread| {
            let start = unread.iter().position(|byte| !is_end(byte))?;
            Some(start + unread[start..].iter().position(is_end)? + 1)
        })?;
        if !lines.is_empty() && !std::mem::replace(&mut self.connection.has_read_line, true) {
            lines.remove(0);
            if lines.is_empty() {
                return self.lines();
            }
        }
        for line in &mut lines {
            line.bytes.retain(|byte| !is_end(byte));
        }
        Ok(lines)
    }

    /// Returns all complete messages that have arrived, and keeps an incomplete one for the next call. If there is
    /// none, it waits for one. The list is empty if the timeout passes.
    ///
    /// `length` gets the unread bytes, which are at least one. It returns the length of the first message, once it
    /// can tell.
    ///
    /// # Errors
    /// If no message is left, and the connection is lost or a message is [too long](Connection::set_max_line).
    pub fn messages(&mut self, mut length: impl FnMut(&[u8]) -> Option<usize>) -> io::Result<Vec<Message>> {
        let until = self.connection.host.monotonic().saturating_add(nanoseconds(self.connection.timeout));
        let mut wait = Duration::ZERO;
        loop {
            let received = self.receive(wait);
            let messages = self.split(&mut length);
            if !messages.is_empty() {
                return Ok(messages);
            }
            received?;
            let Connection { address, max_line, received, host, .. } = &self.connection;
            if received.len() > *max_line {
                let message = format!("{address} sent more than {max_line} bytes without a complete message");
                return Err(io::Error::new(ErrorKind::InvalidData, message));
            }
            wait = Duration::from_nanos(until.saturating_sub(host.monotonic()));
            if wait.is_zero() {
                return Ok(messages);
            }
        }
    }

    /// Sends all bytes, for example to keep the device awake.
    ///
    /// # Errors
    /// As for [`Connection::send`].
    pub fn send(&mut self, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        self.connection.send(bytes)
    }

    fn receive(&mut self, wait: Duration) -> io::Result<()> {
        let connection = &mut self.connection;
        let bytes = match connection.stream.read(ALL, wait) {
            Ok(bytes) if bytes.is_empty() => {
                let message = format!("{} closed the connection", connection.address);
                return Err(io::Error::new(ErrorKind::UnexpectedEof, message));
            }
            Ok(bytes) => bytes,
            Err(error) if error.kind() == ErrorKind::TimedOut => Vec::new(),
            Err(error) => return Err(connection.explain(&error, "send")),
        };
        let mut end = connection.received.len();
        for (length, time) in arrivals(&*connection.stream) {
            end += length as usize;
            self.parts.push((end, time));
        }
        connection.received.extend(bytes);
        // A recorded conversation has no times.
        if end < connection.received.len() {
            self.parts.push((connection.received.len(), connection.host.now()));
        }
        Ok(())
    }

    /// Removes the complete messages from the unread bytes.
    fn split(&mut self, length: &mut impl FnMut(&[u8]) -> Option<usize>) -> Vec<Message> {
        let unread = &mut self.connection.received;
        let mut messages = Vec::new();
        let mut taken = 0;
        while taken < unread.len() {
            let rest = &unread[taken..];
            let Some(bytes @ [_, ..]) = length(rest).and_then(|length| rest.get(..length)) else { break };
            taken += bytes.len();
            let (_, arrived) = self.parts[self.parts.partition_point(|(end, _)| *end < taken)];
            self.latest = arrived.max(self.latest.saturating_add(1));
            messages.push(Message { bytes: bytes.to_vec(), time: self.latest });
        }
        unread.drain(..taken);
        self.parts.retain(|(end, _)| *end > taken);
        for (end, _) in &mut self.parts {
            *end -= taken;
        }
        messages
    }
}

/// In a component this is not part of the `Stream` trait, so that only instruments that listen import the interface.
#[cfg(target_arch = "wasm32")]
fn arrivals(_: &dyn Stream) -> Vec<(u32, i64)> {
    crate::guest::input::inquisitor::input::arrivals::of_latest_read()
}

#[cfg(not(target_arch = "wasm32"))]
fn arrivals(stream: &dyn Stream) -> Vec<(u32, i64)> {
    stream.arrivals()
}
