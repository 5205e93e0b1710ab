//! A serial device as a terminal that never blocks.

use std::io;

use rustix::fs::{FlockOperation, Mode, OFlags, flock};
use rustix::io::Errno;
use serial2::{CharSize, Parity, SerialPort, StopBits};
use tokio::io::unix::AsyncFd;

use super::{OpenError, Settings};

#[derive(Debug)]
pub(super) struct Device(AsyncFd<SerialPort>);

impl Device {
    pub(super) fn open(path: &str, mut settings: Settings) -> Result<Self, OpenError> {
        // `SerialPort::open` would change the settings of a device that another program has locked.
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let device = rustix::fs::open(path, flags, Mode::empty()).map_err(open_error)?;
        if !rustix::termios::isatty(&device) {
            return Err(OpenError::NotSerial);
        }
        // Unlike TIOCEXCL, this lock also applies to root, and it is always released when the process ends.
        flock(&device, FlockOperation::NonBlockingLockExclusive).map_err(open_error)?;
        // A pseudo-terminal, such as one from `socat`, always carries 8-bit bytes. Linux ignores or refuses any
        // other format there.
        if std::fs::canonicalize(path).is_ok_and(|path| path.starts_with("/dev/pts")) {
            settings = Settings {
                data_bits: CharSize::Bits8,
                parity: Parity::None,
                stop_bits: StopBits::One,
                ..settings
            };
        }
        let port = SerialPort::from(device);
        configure(&port, settings)?;
        port.discard_input_buffer().map_err(open_error)?;
        #[allow(
            deprecated,
            reason = "sound because the port owns its descriptor, and the replacement is `unsafe`"
        )]
        AsyncFd::new(port).map(Self).map_err(open_error)
    }

    pub(super) fn try_read(&self, target: &mut [u8]) -> io::Result<usize> {
        Ok(rustix::io::read(self.0.get_ref(), target)?)
    }

    pub(super) fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        Ok(rustix::io::write(self.0.get_ref(), bytes)?)
    }

    pub(super) fn try_flush(&self) -> io::Result<()> {
        // Written bytes go straight to the kernel.
        Ok(())
    }

    pub(super) async fn readable(&self) -> io::Result<()> {
        self.0.readable().await?.clear_ready();
        Ok(())
    }

    pub(super) async fn writable(&self) -> io::Result<()> {
        self.0.writable().await?.clear_ready();
        Ok(())
    }

    pub(super) fn discard_input(&self) -> io::Result<()> {
        self.0.get_ref().discard_input_buffer()
    }

    pub(super) fn release(&self) {
        let _ = flock(self.0.get_ref(), FlockOperation::Unlock);
    }
}

fn open_error(error: impl Into<io::Error>) -> OpenError {
    let error = error.into();
    match Errno::from_io_error(&error) {
        Some(Errno::NOENT | Errno::NODEV | Errno::NXIO) => OpenError::Missing,
        Some(Errno::ACCESS | Errno::PERM) => OpenError::Forbidden,
        Some(Errno::ISDIR | Errno::NOTTY) => OpenError::NotSerial,
        Some(Errno::BUSY | Errno::AGAIN) => OpenError::InUse,
        Some(Errno::INVAL) => OpenError::Unsupported,
        _ => OpenError::Other(error.to_string()),
    }
}

fn configure(port: &SerialPort, settings: Settings) -> Result<(), OpenError> {
    let wanted = modes(port, settings)?;
    // The library reports any setting that the driver has changed, without an error code. Many adapters do that and
    // still work, so only the format of the characters must match.
    if let Err(error) = port.set_configuration(&wanted)
        && error.raw_os_error().is_some()
    {
        return Err(open_error(error));
    }
    let applied = port.get_configuration().map_err(open_error)?;
    let changed = applied.as_termios().c_cflag ^ wanted.as_termios().c_cflag;
    if changed & (libc::CSIZE | libc::PARENB) == 0 { Ok(()) } else { Err(OpenError::Unsupported) }
}

fn modes(port: &SerialPort, settings: Settings) -> Result<serial2::Settings, OpenError> {
    let mut modes = port.get_configuration().map_err(open_error)?;
    settings.apply_to(&mut modes)?;
    let termios = modes.as_termios_mut();
    // Without HUPCL, closing the port leaves DTR up, so that the next opening does not reset the device.
    termios.c_cflag &= !libc::HUPCL;
    #[cfg(target_os = "linux")]
    {
        termios.c_cflag &= !libc::CMSPAR;
    }
    termios.c_cflag |= libc::CLOCAL | libc::CREAD;
    // The library would drop corrupted characters, so keep only its flow control.
    termios.c_iflag &= libc::IXON | libc::IXOFF;
    termios.c_iflag |= libc::INPCK;
    if settings.data_bits != CharSize::Bits8 {
        termios.c_iflag |= libc::ISTRIP;
    }
    Ok(modes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_become_the_modes_of_the_line() {
        let (_device, port) = SerialPort::pair().unwrap();
        let settings = Settings {
            baud: 300,
            data_bits: CharSize::Bits7,
            parity: Parity::Odd,
            stop_bits: StopBits::Two,
            flow_control: serial2::FlowControl::RtsCts,
        };
        let modes = modes(&port, settings).unwrap();
        let termios = modes.as_termios();
        let set = libc::PARENB | libc::PARODD | libc::CSTOPB | libc::CRTSCTS;
        assert_eq!(termios.c_cflag & (set | libc::CSIZE | libc::HUPCL), set | libc::CS7);
        assert_eq!(termios.c_iflag, libc::INPCK | libc::ISTRIP);
        assert_eq!(modes.get_baud_rate().unwrap(), 300);
    }
}
