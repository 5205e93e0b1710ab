//! A COM port. Windows does not tell when a port is ready, so one thread reads it and another writes to it.

#![allow(unsafe_code)]

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read as _};
use std::os::windows::io::AsRawHandle as _;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use serial2::{FlowControl, KeepSettings, SerialPort};
use tokio::sync::Notify;
use windows_sys::Win32::Devices::Communication::{COMSTAT, ClearCommError};
use windows_sys::Win32::System::IO::CancelIoEx;

use super::{OpenError, Settings};
use crate::win32::check;

/// The reader pauses while this many bytes are unread. The driver's own buffer and flow control then take over.
const MAX_UNREAD: usize = 4096;

/// Flags of the device control block that the library does not offer.
const DTR_ON: u32 = 1 << 4;
const REPLACE_CORRUPTED: u32 = 1 << 10;
const RTS_ON: u32 = 1 << 12;
const RTS_HANDSHAKE: u32 = 1 << 13;
const ABORT_ON_ERROR: u32 = 1 << 14;

#[derive(Debug)]
pub(super) struct Device {
    shared: Arc<Shared>,
    /// `None` once the port is closed.
    open: Mutex<Option<OpenPort>>,
}

#[derive(Debug)]
struct OpenPort {
    port: Arc<SerialPort>,
    threads: Vec<JoinHandle<()>>,
}

/// The state that the threads share with the tasks. Each change wakes all of them.
#[derive(Debug, Default)]
struct Shared {
    queues: Mutex<Queues>,
    wake_threads: Condvar,
    wake_tasks: Notify,
}

#[derive(Debug, Default)]
struct Queues {
    unread: VecDeque<u8>,
    unsent: Vec<u8>,
    /// The first failure, which ends both threads.
    failure: Option<String>,
}

impl Queues {
    fn check(&self) -> io::Result<()> {
        match &self.failure {
            Some(failure) => Err(io::Error::other(failure.clone())),
            None => Ok(()),
        }
    }
}

impl Device {
    pub(super) fn open(name: &str, settings: Settings) -> Result<Self, OpenError> {
        let mut port = SerialPort::open(name, KeepSettings).map_err(open_error)?;
        configure(&mut port, settings)?;
        port.discard_input_buffer().map_err(open_error)?;
        let port = Arc::new(port);
        let mut device = Self { shared: Arc::default(), open: Mutex::default() };
        let open = device.open.get_mut().insert(OpenPort { port, threads: Vec::new() });
        for work in [Shared::receive, Shared::send] {
            let shared = Arc::clone(&device.shared);
            let port = Arc::clone(&open.port);
            let started = thread::Builder::new().name(name.to_owned()).spawn(move || {
                if let Err(error) = work(&shared, &port) {
                    shared.fail(error.to_string());
                }
            });
            open.threads.push(started.map_err(open_error)?);
        }
        Ok(device)
    }

    pub(super) fn try_read(&self, target: &mut [u8]) -> io::Result<usize> {
        let mut queues = self.shared.queues.lock();
        if queues.unread.is_empty() {
            queues.check()?;
            return Err(ErrorKind::WouldBlock.into());
        }
        self.shared.wake();
        queues.unread.read(target)
    }

    pub(super) fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_flush()?;
        self.shared.queues.lock().unsent.extend_from_slice(bytes);
        self.shared.wake();
        Ok(bytes.len())
    }

    pub(super) fn try_flush(&self) -> io::Result<()> {
        let queues = self.shared.queues.lock();
        queues.check()?;
        if queues.unsent.is_empty() { Ok(()) } else { Err(ErrorKind::WouldBlock.into()) }
    }

    pub(super) async fn readable(&self) -> io::Result<()> {
        self.shared.wait_if(|queues| queues.unread.is_empty()).await;
        Ok(())
    }

    pub(super) async fn writable(&self) -> io::Result<()> {
        self.shared.wait_if(|queues| !queues.unsent.is_empty()).await;
        Ok(())
    }

    pub(super) fn discard_input(&self) -> io::Result<()> {
        if let Some(open) = &*self.open.lock() {
            open.port.discard_input_buffer()?;
        }
        let mut queues = self.shared.queues.lock();
        queues.unread.clear();
        self.shared.wake();
        queues.check()
    }

    /// Closes the port, because Windows lets nobody open it a second time.
    pub(super) fn release(&self) {
        let Some(open) = self.open.lock().take() else { return };
        self.shared.fail("the port was closed".to_owned());
        // Cancel repeatedly, because a thread may be just about to begin its next transfer.
        while !open.threads.iter().all(JoinHandle::is_finished) {
            // SAFETY: the handle is open, and each thread waits for the end of its own cancelled transfer.
            unsafe { CancelIoEx(open.port.as_raw_handle(), std::ptr::null()) };
            thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Drop for Device {
    fn drop(&mut self) {
        self.release();
    }
}

impl Shared {
    fn wake(&self) {
        self.wake_threads.notify_all();
        self.wake_tasks.notify_waiters();
    }

    fn fail(&self, reason: String) {
        self.queues.lock().failure.get_or_insert(reason);
        self.wake();
    }

    /// Waits for the next change, if the port works and `must_wait` holds.
    async fn wait_if(&self, must_wait: fn(&Queues) -> bool) {
        let changed = self.wake_tasks.notified();
        {
            let queues = self.queues.lock();
            if queues.failure.is_some() || !must_wait(&queues) {
                return;
            }
        }
        changed.await;
    }

    /// Blocks a thread while `must_wait` holds. Fails as soon as the port has failed.
    fn block_while(&self, must_wait: fn(&Queues) -> bool) -> io::Result<()> {
        let mut queues = self.queues.lock();
        self.wake_threads.wait_while(&mut queues, |queues| queues.failure.is_none() && must_wait(queues));
        queues.check()
    }

    fn receive(&self, port: &SerialPort) -> io::Result<()> {
        let mut chunk = [0; MAX_UNREAD];
        loop {
            self.block_while(|queues| queues.unread.len() >= MAX_UNREAD)?;
            // Not every driver ends a read at its first byte, so ask only for the bytes that have arrived.
            let wanted = count_arrived(port)?.clamp(1, chunk.len());
            match port.read(&mut chunk[..wanted]) {
                Ok(0) => return Err(ErrorKind::BrokenPipe.into()),
                Ok(length) => self.queues.lock().unread.extend(&chunk[..length]),
                // The device was silent. A transfer that the system has aborted has the same kind, but also a code.
                Err(error) if error.kind() == ErrorKind::TimedOut && error.raw_os_error().is_none() => {
                    continue;
                }
                Err(error) => return Err(error),
            }
            self.wake();
        }
    }

    fn send(&self, port: &SerialPort) -> io::Result<()> {
        loop {
            self.block_while(|queues| queues.unsent.is_empty())?;
            let bytes = self.queues.lock().unsent.clone();
            port.write_all(&bytes)?;
            self.queues.lock().unsent.drain(..bytes.len());
            self.wake();
        }
    }
}

fn count_arrived(port: &SerialPort) -> io::Result<usize> {
    let mut errors = 0;
    let mut status = COMSTAT::default();
    // SAFETY: the handle is open, and both results outlive the call.
    check(unsafe { ClearCommError(port.as_raw_handle(), &mut errors, &mut status) })?;
    Ok(status.cbInQue as usize)
}

#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
fn open_error(error: io::Error) -> OpenError {
    match error.kind() {
        ErrorKind::NotFound => OpenError::Missing,
        // Every user may open a port, but only one program at a time.
        ErrorKind::PermissionDenied => OpenError::InUse,
        ErrorKind::InvalidInput => OpenError::Unsupported,
        _ => OpenError::Other(error.to_string()),
    }
}

fn configure(port: &mut SerialPort, settings: Settings) -> Result<(), OpenError> {
    let mut modes = port.get_configuration().map_err(open_error)?;
    settings.apply_to(&mut modes)?;
    // The library lowers DTR and RTS. Raise them as Linux does, because some devices draw their power from them.
    let rts = if settings.flow_control == FlowControl::RtsCts { RTS_HANDSHAKE } else { RTS_ON };
    let block = modes.as_raw_dbc_mut();
    block._bitfield &= !(RTS_ON | RTS_HANDSHAKE | ABORT_ON_ERROR);
    block._bitfield |= DTR_ON | rts | REPLACE_CORRUPTED;
    block.ErrorChar = 0;
    block.XonChar = 0x11;
    block.XoffChar = 0x13;
    port.set_configuration(&modes).map_err(open_error)?;
    // Zero means no timeout. Flow control may hold a write back for as long as the step's own timeout allows.
    port.set_write_timeout(Duration::ZERO).map_err(open_error)
}
