//! Exchanges UDP datagrams with a device, and names its address in errors.

use std::io::{self, ErrorKind};
use std::rc::Rc;
use std::time::Duration;

use crate::context::Context;
use crate::duration::{Words, nanoseconds};
use crate::host::{Datagrams, Host};

/// How often [`Socket::ask`] sends its request, unless the instrument sets another number.
const ATTEMPTS: u32 = 3;

/// Open a socket that sends to the device at `host:port`, and receives only from it.
///
/// A datagram may be lost, repeated or late. So give each request a number, and use [`Socket::ask`] to wait for the
/// answer with that number. The timeout applies to each wait for an answer.
///
/// ```no_run
/// # use std::time::Duration;
/// # use inquisitor_sdk::{Context, Error, udp};
/// # fn level(context: &Context, number: u8) -> Result<u8, Error> {
/// let mut gauge = udp::open(context, "10.0.0.7:4000", Duration::from_secs(1))?;
/// Ok(gauge.ask([number], |answer| match answer {
///     [own, level] if *own == number => Some(*level),
///     _ => None,
/// })?)
/// # }
/// ```
///
/// # Errors
/// If the manifest does not grant the address, or its name cannot be resolved.
pub fn open(context: &Context, address: &str, timeout: Duration) -> io::Result<Socket> {
    let datagrams = open_datagrams(context, address, timeout).map_err(|error| {
        let message = match error.kind() {
            ErrorKind::PermissionDenied => format!(
                "{address} was not granted; add `capabilities: {{ udp: [\"{address}\"] }}` to the instrument"
            ),
            _ => format!("cannot reach {address}: {error}"),
        };
        io::Error::new(error.kind(), message)
    })?;
    let address = address.to_owned();
    Ok(Socket { datagrams, host: context.host(), address, timeout, attempts: ATTEMPTS, timeout_hint: None })
}

/// A number for the first request on a new socket, from which later requests count up.
///
/// Random numbers alone do not serve, because every attempt at a step gets the same ones. A late answer to the previous
/// attempt would then fit. The clock does not serve either, because a recording could not be replayed.
pub fn first_number(context: &Context) -> u32 {
    // This odd number keeps the attempts far apart, even in a protocol that uses only the lowest byte.
    const SPREAD: u32 = 0x9e37_79b9;
    (context.random().u64() as u32).wrapping_add(context.facts().attempt.wrapping_mul(SPREAD))
}

/// A UDP socket for one device. The instrument may keep it as long as the session lives.
pub struct Socket {
    datagrams: Box<dyn Datagrams>,
    host: Rc<dyn Host>,
    address: String,
    timeout: Duration,
    attempts: u32,
    timeout_hint: Option<&'static str>,
}

impl std::fmt::Debug for Socket {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Socket").field("address", &self.address).finish_non_exhaustive()
    }
}

impl Socket {
    /// How often [`Socket::ask`] sends its request. The default is 3. Use 1 for a request that must not be repeated.
    pub fn set_attempts(&mut self, attempts: u32) {
        self.attempts = attempts.max(1);
    }

    /// A likely cause of silence, such as a wrong password. [`Socket::ask`] adds it to the message of a timeout.
    pub fn set_timeout_hint(&mut self, hint: &'static str) {
        self.timeout_hint = Some(hint);
    }

    /// Send one datagram.
    ///
    /// # Errors
    /// If it is too large, or the network has reported that nothing listens at the address.
    pub fn send(&mut self, bytes: impl AsRef<[u8]>) -> io::Result<()> {
        self.datagrams.send(bytes.as_ref(), self.timeout).map_err(|error| self.explain(&error))
    }

    /// The next datagram.
    ///
    /// # Errors
    /// If none arrives in time, or nothing listens at the address.
    pub fn receive(&mut self) -> io::Result<Vec<u8>> {
        self.datagrams.receive(self.timeout).map_err(|error| self.explain(&error))
    }

    /// Send a request, and return the first answer that `accept` takes. Other datagrams are dropped. After a timeout, the
    /// request is sent [again](Self::set_attempts).
    ///
    /// # Errors
    /// If no attempt gets such an answer, or nothing listens at the address.
    pub fn ask<T>(
        &mut self,
        request: impl AsRef<[u8]>,
        mut accept: impl FnMut(&[u8]) -> Option<T>,
    ) -> io::Result<T> {
        let mut dropped = 0;
        for _ in 0..self.attempts {
            self.send(&request)?;
            let until = self.host.monotonic().saturating_add(nanoseconds(self.timeout));
            while let Some(datagram) = self.receive_until(until)? {
                if let Some(answer) = accept(&datagram) {
                    return Ok(answer);
                }
                dropped += 1;
            }
        }
        let mut message = format!("{} did not answer within {}", self.address, Words(self.timeout));
        if dropped > 0 {
            message.push_str(&format!("; datagrams that were no answer to the request: {dropped}"));
        }
        if let Some(hint) = self.timeout_hint {
            message.push_str(&format!("; {hint}"));
        }
        Err(io::Error::new(ErrorKind::TimedOut, message))
    }

    /// Returns `None` once the monotonic clock has reached `until`.
    fn receive_until(&mut self, until: u64) -> io::Result<Option<Vec<u8>>> {
        let left = Duration::from_nanos(until.saturating_sub(self.host.monotonic()));
        if left.is_zero() {
            return Ok(None);
        }
        match self.datagrams.receive(left) {
            Ok(datagram) => Ok(Some(datagram)),
            Err(error) if error.kind() == ErrorKind::TimedOut => Ok(None),
            Err(error) => Err(self.explain(&error)),
        }
    }

    fn explain(&self, error: &io::Error) -> io::Error {
        let address = &self.address;
        let message = match error.kind() {
            ErrorKind::TimedOut => format!("{address} did not answer within {}", Words(self.timeout)),
            ErrorKind::ConnectionRefused => format!("nothing listens at {address}; is the port right?"),
            _ => format!("cannot reach {address}: {error}"),
        };
        io::Error::new(error.kind(), message)
    }
}

/// In a component this is not part of the `Host` trait, so that instruments without UDP do not contain the code for it.
#[cfg(target_arch = "wasm32")]
fn open_datagrams(_: &Context, address: &str, wait: Duration) -> io::Result<Box<dyn Datagrams>> {
    crate::guest::udp::open(address, wait)
}

#[cfg(not(target_arch = "wasm32"))]
fn open_datagrams(context: &Context, address: &str, _: Duration) -> io::Result<Box<dyn Datagrams>> {
    context.host().open_udp(address)
}
