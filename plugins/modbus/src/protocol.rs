//! Sends a request and checks that the answer belongs to it.

use std::fmt;
use std::time::Duration;

use inquisitor_sdk::{Context, Error, tcp, udp};

use crate::blocks::Block;
use crate::parameters::{Framing, Parameters, Table};
use crate::place::Place;
use crate::{mbap, response_time, rtu};

/// A request that changes a register or a coil.
pub(crate) struct Write {
    pub(crate) place: Place,
    pub(crate) function: u8,
    /// What follows the address.
    pub(crate) data: Vec<u8>,
}

/// A device's refusal of a request to read. The device still answers other requests.
pub(crate) struct Exception {
    code: u8,
    pub(crate) error: Error,
}

impl Exception {
    /// Returns whether a request for a part of the registers may succeed. Some devices report a broken probe as a failure
    /// of their own (4).
    pub(crate) fn may_be_of_one_register(&self) -> bool {
        matches!(self.code, 2..=4)
    }

    /// Returns whether the device has no time now, which says nothing about the request.
    pub(crate) fn is_busy(&self) -> bool {
        matches!(self.code, 5 | 6)
    }
}

pub(crate) struct Device {
    connection: tcp::Connection,
    address: String,
    unit: u8,
    transaction: u16,
    /// Whether no request of this instrument has been answered on this connection yet.
    is_new: bool,
    framing: Framing,
    /// Whether an RTU adapter repeats each request. `None` until the first answer.
    has_echo: Option<bool>,
    is_cleanup: bool,
    timeout: Duration,
    /// The pause between an answer and the next request.
    pause: Duration,
    /// When the next request may be sent, by [`Context::monotonic`].
    ready_at: Duration,
}

impl Device {
    /// The kept device if its connection is still usable; else a new one.
    pub(crate) fn ready(
        kept: Option<Self>,
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        if let Some(mut device) = kept
            && device.is_idle()
        {
            return Ok(device);
        }
        Self::connect(parameters, context)
    }

    pub(crate) fn connect(parameters: &Parameters, context: &Context) -> Result<Self, Error> {
        // Connections begin at different numbers, so that none takes a late answer to another for its own.
        let mut device = Self::after_transaction(udp::first_number(context) as u16, parameters, context)?;
        context.sleep(seconds(parameters.pause_after_connect));
        if device.framing == Framing::Rtu {
            device.connection.drain(rtu::SILENCE)?;
        }
        Ok(device)
    }

    /// Goes on with the connection of another instrument.
    pub(crate) fn restore(
        checkpoint: &[u8],
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        let transaction = checkpoint.try_into().map_err(Error::failed)?;
        Self::after_transaction(u16::from_le_bytes(transaction), parameters, context)
    }

    pub(crate) fn checkpoint(&self) -> Vec<u8> {
        self.transaction.to_le_bytes().to_vec()
    }

    fn after_transaction(
        transaction: u16,
        parameters: &Parameters,
        context: &Context,
    ) -> Result<Self, Error> {
        let pause = seconds(parameters.pause_between_requests);
        Ok(Self {
            connection: tcp::connect(context, &parameters.address, parameters.timeout())?,
            address: parameters.address.clone(),
            unit: parameters.device,
            transaction,
            is_new: true,
            has_echo: None,
            is_cleanup: parameters.is_cleanup,
            framing: parameters.framing(),
            timeout: parameters.timeout(),
            pause,
            // Another instrument may have had an answer just now.
            ready_at: context.monotonic() + pause,
        })
    }

    pub(crate) fn is_idle(&mut self) -> bool {
        self.connection.is_idle()
    }

    /// The content of a block's registers: two bytes for each register, or eight bits in each byte.
    pub(crate) fn read(
        &mut self,
        block: &Block,
        context: &Context,
    ) -> Result<Result<Vec<u8>, Exception>, Error> {
        let function: u8 = match block.table {
            Table::Coil => 1,
            Table::Discrete => 2,
            Table::Holding => 3,
            Table::Input => 4,
        };
        let ([first_high, first_low], [count_high, count_low]) =
            (block.first.to_be_bytes(), block.count.to_be_bytes());
        let request = [self.unit, function, first_high, first_low, count_high, count_low];
        context.sleep(self.ready_at.saturating_sub(context.monotonic()));
        let answer = self.exchange(&request, context)?;
        if answer[0] == function | 0x80 {
            let what = format!("{block} of {}", self.address);
            return Ok(Err(Exception { code: answer[1], error: exception(answer[1], &what) }));
        }
        let bytes = if block.table.is_of_bits() { block.count.div_ceil(8) } else { 2 * block.count };
        if answer[0] != function || u16::from(answer[1]) != bytes || answer.len() != usize::from(bytes) + 2 {
            return Err(self.lie(&format!("gave other data than the {} that were asked for", count(block))));
        }
        Ok(Ok(answer[2..].to_vec()))
    }

    /// Sends a write, and checks its confirmation. The inner error is a Modbus exception.
    pub(crate) fn write(&mut self, write: &Write, context: &Context) -> Result<Result<(), Error>, Error> {
        let Write { place, function, ref data } = *write;
        if self.framing == Framing::Rtu && self.has_echo.is_none() {
            // Any answer to a read shows whether the adapter has an echo. A cleanup writes even without one.
            let block = Block { table: place.table, first: place.at, count: place.words() };
            if let Err(error) = self.read(&block, context)
                && !self.is_cleanup
            {
                return Err(error);
            }
        }
        context.sleep(self.ready_at.saturating_sub(context.monotonic()));
        // A cleanup may be about to switch the device off.
        if context.cancelled() {
            return Err(Error::failed(format!("{place} was not written, because the step was cancelled")));
        }
        let request = [&[self.unit, function], &place.at.to_be_bytes(), &data[..]].concat();
        let answer = self.exchange(&request, context)?;
        let what = format!("writing {place} of {}", self.address);
        if answer[0] == function | 0x80 {
            return Ok(Err(self.rejection(answer[1], &what)));
        }
        if answer != request[1..6] {
            return Err(Error::failed(format!("{what}: the device confirmed another address or value")));
        }
        Ok(Ok(()))
    }

    fn rejection(&self, code: u8, what: &str) -> Error {
        match code {
            1 => Error::failed(format!(
                "{what}: ILLEGAL FUNCTION: the device may need `multiple: true` (exception 1)"
            )),
            3 => Error::failed(format!(
                "{what}: ILLEGAL DATA VALUE: the device refuses the value (exception 3)"
            )),
            // A gateway has not reached the device.
            10 | 11 => exception(code, what),
            // Only a cleanup may be sent again to a device that has refused it.
            _ if self.is_cleanup => exception(code, what),
            _ => Error::failed(exception(code, what).message()),
        }
    }

    /// Returns the function and the data of the answer.
    fn exchange(&mut self, request: &[u8], context: &Context) -> Result<Vec<u8>, Error> {
        let answer = match self.framing {
            Framing::Tcp => {
                self.transaction = self.transaction.wrapping_add(1);
                mbap::exchange(&mut self.connection, &self.address, self.transaction, request)?
            }
            Framing::Rtu => self.exchange_by_rtu(request, context)?,
        };
        self.is_new = false;
        self.ready_at = context.monotonic() + self.pause;
        Ok(answer)
    }

    fn exchange_by_rtu(&mut self, request: &[u8], context: &Context) -> Result<Vec<u8>, Error> {
        let sent = context.monotonic();
        let mut took = Duration::ZERO;
        let silence_after = || {
            // A gateway may pass on the answer to another client at any time.
            if !self.is_new && tcp::is_serial_port(&self.address) {
                return rtu::SILENCE;
            }
            took = context.monotonic() - sent;
            response_time::time_for_second_answer(took, context).min(self.timeout).max(rtu::SILENCE)
        };
        let answer = rtu::exchange(
            &mut self.connection,
            &self.address,
            self.timeout,
            request,
            &mut self.has_echo,
            silence_after,
        )?;
        if self.is_new {
            response_time::note(took, context);
        }
        Ok(answer)
    }

    /// A wrong answer may come from noise on a line behind a gateway, so a retry on a new connection may help.
    fn lie(&self, what: &str) -> Error {
        Error::unavailable(format!("{} {what}", self.address))
    }
}

fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

impl fmt::Display for Block {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} at {}", count(self), self.first)
    }
}

fn count(block: &Block) -> String {
    let (one, many) = match block.table {
        Table::Holding => ("holding register", "holding registers"),
        Table::Input => ("input register", "input registers"),
        Table::Coil => ("coil", "coils"),
        Table::Discrete => ("discrete input", "discrete inputs"),
    };
    format!("{} {}", block.count, if block.count == 1 { one } else { many })
}

/// Modbus exceptions by name (Modbus Application Protocol 1.1b3, 7).
fn exception(code: u8, what: &str) -> Error {
    let (name, passes) = match code {
        1 => ("ILLEGAL FUNCTION: the device has no such table", false),
        2 => ("ILLEGAL DATA ADDRESS: the device has no such register; addresses count from 0", false),
        3 => ("ILLEGAL DATA VALUE: if the device takes fewer registers at once, set `max_registers`", false),
        4 => ("SERVER DEVICE FAILURE", true),
        5 => ("ACKNOWLEDGE: it takes long", true),
        6 => ("SERVER DEVICE BUSY", true),
        8 => ("MEMORY PARITY ERROR", true),
        10 => ("GATEWAY PATH UNAVAILABLE", true),
        11 => ("GATEWAY TARGET DEVICE FAILED TO RESPOND: is `device` right?", true),
        _ => ("an exception that the standard does not know", false),
    };
    let message = format!("{what}: {name} (exception {code})");
    if passes { Error::unavailable(message) } else { Error::failed(message) }
}
