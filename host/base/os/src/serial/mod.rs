//! Serial devices.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;

pub use serial2::{CharSize, FlowControl, Parity, StopBits};

#[cfg(unix)]
use self::unix as sys;
#[cfg(windows)]
use self::windows as sys;
use crate::SYSTEM;

/// The settings of a line.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// The speed.
    pub baud: u32,
    /// The number of data bits.
    pub data_bits: CharSize,
    /// The parity bit.
    pub parity: Parity,
    /// The number of stop bits.
    pub stop_bits: StopBits,
    /// The flow control.
    pub flow_control: FlowControl,
}

impl Settings {
    fn apply_to(self, modes: &mut serial2::Settings) -> Result<(), OpenError> {
        modes.set_raw();
        modes.set_char_size(self.data_bits);
        modes.set_parity(self.parity);
        modes.set_stop_bits(self.stop_bits);
        modes.set_flow_control(self.flow_control);
        modes.set_baud_rate(self.baud).map_err(|_| OpenError::Unsupported)
    }
}

/// Why a device was not opened. Each message is written to follow the device's name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// There is no such device.
    #[error("does not exist; is the device plugged in?")]
    Missing,
    /// The name is that of a device on another system.
    #[error("does not exist; devices on this system have names such as `{}`", SYSTEM.usual_serial_device())]
    OfOtherSystem,
    /// The user lacks the permission.
    #[error("may not be opened by the host's user; add the user to the device's group, usually `dialout`")]
    Forbidden,
    /// The name is that of something else.
    #[error("is not a serial device")]
    NotSerial,
    /// The device is open already.
    #[error("is in use by another program, or under another name")]
    InUse,
    /// The driver refuses the speed or the format.
    #[error("does not support these settings")]
    Unsupported,
    /// Any other error, in the system's words.
    #[error("cannot be opened: {0}")]
    Other(String),
}

/// An open serial device, which nobody else can open. A corrupted character is read as NUL. If it were dropped, a number
/// that lost a digit would still look valid.
#[derive(Debug)]
pub struct Device(sys::Device);

impl Device {
    /// Opens a device such as `/dev/ttyUSB0` or `COM3`. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// If the device cannot be opened or set up.
    pub fn open(name: &str, settings: Settings) -> Result<Self, OpenError> {
        if name.starts_with('/') != cfg!(unix) {
            return Err(OpenError::OfOtherSystem);
        }
        sys::Device::open(name, settings).map(Self)
    }

    /// Reads bytes that have arrived. Returns zero if the line was hung up.
    ///
    /// # Errors
    /// If the device has failed, or [`io::ErrorKind::WouldBlock`] if nothing has arrived.
    pub fn try_read(&self, target: &mut [u8]) -> io::Result<usize> {
        self.0.try_read(target)
    }

    /// Sends as many bytes as there is room for, and returns their number.
    ///
    /// # Errors
    /// If the device has failed, or [`io::ErrorKind::WouldBlock`] if there is no room.
    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.try_write(bytes)
    }

    /// Checks that the system has taken all written bytes, so that they are sent even if this process ends.
    ///
    /// # Errors
    /// If the device has failed, or [`io::ErrorKind::WouldBlock`] if some bytes still wait.
    pub fn try_flush(&self) -> io::Result<()> {
        self.0.try_flush()
    }

    /// Waits until it is worth calling [`Self::try_read`] again.
    ///
    /// # Errors
    /// If the runtime is shutting down.
    pub async fn readable(&self) -> io::Result<()> {
        self.0.readable().await
    }

    /// Waits until it is worth calling [`Self::try_write`] or [`Self::try_flush`] again.
    ///
    /// # Errors
    /// If the runtime is shutting down.
    pub async fn writable(&self) -> io::Result<()> {
        self.0.writable().await
    }

    /// Discards the bytes that have arrived.
    ///
    /// # Errors
    /// If the device has failed.
    pub fn discard_input(&self) -> io::Result<()> {
        self.0.discard_input()
    }

    /// Lets a failed device be opened again while this value still exists.
    pub fn release(&self) {
        self.0.release();
    }
}
