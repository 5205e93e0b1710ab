//! Lets libraries that expect the traits of `std::io` use a connection.

use std::borrow::BorrowMut;
use std::io::{self, ErrorKind, Read, Write};

use super::Connection;

/// A connection with [`Read`] and [`Write`]. Each call waits up to the connection's timeout.
///
/// [`Connection`] cannot have these traits itself, because `Read::bytes` would hide [`Connection::bytes`].
#[derive(Debug)]
pub struct IoAdapter<C = Connection>(C);

impl Connection {
    /// Lends the connection to code that needs [`Read`] or [`Write`].
    pub fn as_io(&mut self) -> IoAdapter<&mut Self> {
        IoAdapter(self)
    }

    /// Hands the connection to a library that keeps its port.
    pub fn into_io(self) -> IoAdapter {
        IoAdapter(self)
    }
}

impl<C: BorrowMut<Connection>> Read for IoAdapter<C> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let most = buffer.len();
        let length = |unread: &[u8]| (most == 0 || !unread.is_empty()).then_some(unread.len().min(most));
        match self.0.borrow_mut().message(length) {
            Ok(bytes) => bytes.as_slice().read(buffer),
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(0),
            Err(error) => Err(error),
        }
    }
}

impl<C: BorrowMut<Connection>> Write for IoAdapter<C> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().send(bytes)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
