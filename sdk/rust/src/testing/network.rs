//! The devices and servers of a bench.

use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};
use std::io::{self, ErrorKind};
use std::rc::Rc;
use std::time::Duration;

use super::clock::Clock;
use crate::duration::{Words, nanoseconds};
use crate::error::Error;
use crate::host::{Datagrams, Stream};
use crate::http::{Request, Response};

/// A device's answer to what it was sent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Answer {
    bytes: Vec<u8>,
    closes: bool,
    /// Bytes that follow, each after its delay.
    later: VecDeque<(Duration, Vec<u8>)>,
}

impl Answer {
    /// No answer; the connection stays open.
    pub fn silence() -> Self {
        Self::default()
    }

    /// Send more after a delay. In an answer, it counts only the time that the instrument waits for bytes.
    #[must_use]
    pub fn then_after(mut self, delay: Duration, bytes: impl AsRef<[u8]>) -> Self {
        self.later.push_back((delay, bytes.as_ref().to_vec()));
        self
    }

    /// Close the connection after the answer.
    #[must_use]
    pub fn then_closes(mut self) -> Self {
        self.closes = true;
        self
    }
}

impl<T: AsRef<[u8]>> From<T> for Answer {
    fn from(bytes: T) -> Self {
        Self { bytes: bytes.as_ref().to_vec(), ..Self::default() }
    }
}

type Device = Box<dyn FnMut(&[u8]) -> Answer>;
type Server = Box<dyn FnMut(&Request) -> Option<Response>>;

#[derive(Default)]
pub(super) struct Network {
    devices: RefCell<HashMap<String, Rc<RefCell<Device>>>>,
    unasked: RefCell<HashMap<String, Answer>>,
    udp_devices: RefCell<HashMap<String, Rc<RefCell<Device>>>>,
    servers: RefCell<HashMap<String, Server>>,
}

impl Network {
    pub(super) fn add_device(&self, address: &str, device: Device) {
        self.devices.borrow_mut().insert(address.to_owned(), Rc::new(RefCell::new(device)));
    }

    pub(super) fn add_unasked(&self, address: &str, sent: Answer) {
        if !self.devices.borrow().contains_key(address) {
            self.add_device(address, Box::new(|_| Answer::silence()));
        }
        self.unasked.borrow_mut().insert(address.to_owned(), sent);
    }

    pub(super) fn add_udp_device(&self, address: &str, device: Device) {
        self.udp_devices.borrow_mut().insert(address.to_owned(), Rc::new(RefCell::new(device)));
    }

    pub(super) fn add_server(&self, authority: &str, server: Server) {
        self.servers.borrow_mut().insert(authority.to_owned(), server);
    }

    pub(super) fn connect(&self, address: &str, clock: &Rc<Clock>) -> io::Result<Box<dyn Stream>> {
        let devices = self.devices.borrow();
        // The SDK adds this port number to the name of a serial port.
        let address =
            address.strip_suffix(":1").filter(|port| devices.contains_key(*port)).unwrap_or(address);
        let device = devices.get(address).ok_or(ErrorKind::ConnectionRefused)?;
        let sent = self.unasked.borrow().get(address).cloned().unwrap_or_default();
        Ok(Box::new(Wire {
            device: Rc::clone(device),
            clock: Rc::clone(clock),
            answer: Answer::silence(),
            unasked: Unasked::new(sent, clock.wall.get()),
            arrivals: Vec::new(),
        }))
    }

    pub(super) fn open_udp(&self, address: &str, clock: &Rc<Clock>) -> io::Result<Box<dyn Datagrams>> {
        let device = self.udp_devices.borrow().get(address).cloned().ok_or(ErrorKind::ConnectionRefused)?;
        Ok(Box::new(Socket { device, clock: Rc::clone(clock), unread: VecDeque::new() }))
    }

    pub(super) fn request(&self, request: &Request, clock: &Clock) -> Result<Response, Error> {
        let authority = request.url.split('/').nth(2).unwrap_or_default();
        let mut servers = self.servers.borrow_mut();
        let server = servers
            .get_mut(authority)
            .ok_or_else(|| Error::unavailable(format!("{}: the connection was refused", request.url)))?;
        server(request).ok_or_else(|| {
            clock.pass(request.timeout);
            let waited = Words(request.timeout);
            Error::unavailable(format!("{} did not answer within {waited}", request.url))
        })
    }
}

/// A connection to a device.
struct Wire {
    device: Rc<RefCell<Device>>,
    clock: Rc<Clock>,
    /// What the instrument has not read yet.
    answer: Answer,
    unasked: Unasked,
    /// The parts of the latest read, if the device sent them unasked.
    arrivals: Vec<(u32, i64)>,
}

/// What a device sends by itself, and the instrument has not read yet.
struct Unasked {
    /// Each part with the time at which it arrives.
    parts: VecDeque<(i64, Vec<u8>)>,
    closes: bool,
}

impl Unasked {
    fn new(sent: Answer, connected: i64) -> Self {
        let mut time = connected;
        let mut parts = VecDeque::from([(time, sent.bytes)]);
        for (delay, bytes) in sent.later {
            time = time.saturating_add_unsigned(nanoseconds(delay));
            parts.push_back((time, bytes));
        }
        parts.retain(|(_, bytes)| !bytes.is_empty());
        Self { parts, closes: sent.closes }
    }

    /// Returns how long it takes until the next part arrives.
    fn delay(&self, now: i64) -> Option<Duration> {
        let (time, _) = self.parts.front()?;
        Some(Duration::from_nanos(time.saturating_sub(now).max(0).unsigned_abs()))
    }
}

impl Wire {
    fn read_unasked(&mut self, most: usize) -> Vec<u8> {
        let mut read = Vec::new();
        while let Some((time, bytes)) = self.unasked.parts.front_mut()
            && *time <= self.clock.wall.get()
            && read.len() < most
        {
            let length = bytes.len().min(most - read.len());
            read.extend(bytes.drain(..length));
            self.arrivals.push((length as u32, *time));
            if bytes.is_empty() {
                self.unasked.parts.pop_front();
            }
        }
        read
    }

    fn read_answer(&mut self, most: usize, wait: Duration) -> io::Result<Vec<u8>> {
        let bytes = &mut self.answer.bytes;
        if bytes.is_empty()
            && let Some((delay, later)) = self.answer.later.pop_front()
        {
            self.clock.pass(delay.min(wait));
            if delay > wait {
                self.answer.later.push_front((delay - wait, later));
                return Err(ErrorKind::TimedOut.into());
            }
            *bytes = later;
        }
        if bytes.is_empty() && !self.answer.closes {
            self.clock.pass(wait);
            return Err(ErrorKind::TimedOut.into());
        }
        Ok(bytes.drain(..most.min(bytes.len())).collect())
    }
}

impl Stream for Wire {
    fn read(&mut self, most: usize, wait: Duration) -> io::Result<Vec<u8>> {
        self.arrivals.clear();
        match self.unasked.delay(self.clock.wall.get()) {
            Some(Duration::ZERO) => Ok(self.read_unasked(most)),
            Some(delay) if delay <= wait => {
                self.read_answer(most, delay).or_else(|_| Ok(self.read_unasked(most)))
            }
            Some(_) => self.read_answer(most, wait),
            None => {
                self.answer.closes |= self.unasked.closes;
                self.read_answer(most, wait)
            }
        }
    }

    fn arrivals(&self) -> Vec<(u32, i64)> {
        self.arrivals.clone()
    }

    fn write(&mut self, bytes: &[u8], _wait: Duration) -> io::Result<()> {
        if self.answer.closes {
            return Err(ErrorKind::BrokenPipe.into());
        }
        let answer = (self.device.borrow_mut())(bytes);
        match self.answer.later.back_mut() {
            Some((_, last)) => last.extend(answer.bytes),
            None => self.answer.bytes.extend(answer.bytes),
        }
        self.answer.later.extend(answer.later);
        self.answer.closes = answer.closes;
        Ok(())
    }
}

/// A UDP socket for a device.
struct Socket {
    device: Rc<RefCell<Device>>,
    clock: Rc<Clock>,
    /// The datagrams that the instrument has not received yet, each after its delay.
    unread: VecDeque<(Duration, Vec<u8>)>,
}

impl Datagrams for Socket {
    fn receive(&mut self, wait: Duration) -> io::Result<Vec<u8>> {
        if let Some((delay, datagram)) = self.unread.pop_front() {
            if delay <= wait {
                self.clock.pass(delay);
                return Ok(datagram);
            }
            self.unread.push_front((delay - wait, datagram));
        }
        self.clock.pass(wait);
        Err(ErrorKind::TimedOut.into())
    }

    fn send(&mut self, bytes: &[u8], _wait: Duration) -> io::Result<()> {
        let answer = (self.device.borrow_mut())(bytes);
        if !answer.bytes.is_empty() {
            self.unread.push_back((Duration::ZERO, answer.bytes));
        }
        self.unread.extend(answer.later);
        Ok(())
    }
}
