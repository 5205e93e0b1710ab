//! TCP through `wasi:sockets`. Works with every toolchain, even without `std::net`.

use std::io::{self, ErrorKind};
use std::time::Duration;

use wasip2::io::streams::{InputStream, OutputStream, StreamError};
use wasip2::sockets::network::{ErrorCode, IpSocketAddress, Network};
use wasip2::sockets::tcp::TcpSocket;
use wasip2::sockets::tcp_create_socket::create_tcp_socket;

use super::sockets::{error, family_of, first_of};
use super::waiting::Until;
use crate::host::Stream;

/// Dropped in the order of the fields: the socket must come last.
struct Connection {
    input: InputStream,
    output: OutputStream,
    _socket: TcpSocket,
}

/// Connect to `host:port`, at the first address that answers.
pub(crate) fn connect(address: &str, wait: Duration) -> io::Result<Box<dyn Stream>> {
    let until = Until::after(wait);
    first_of(address, until, |network, address| connect_to(network, address, until))
}

fn connect_to(network: &Network, address: IpSocketAddress, until: Until) -> io::Result<Box<dyn Stream>> {
    let socket = create_tcp_socket(family_of(&address)).map_err(error)?;
    socket.start_connect(network, address).map_err(error)?;
    loop {
        match socket.finish_connect() {
            Ok((input, output)) => return Ok(Box::new(Connection { input, output, _socket: socket })),
            Err(ErrorCode::WouldBlock) if until.ready(&socket.subscribe()) => {}
            Err(ErrorCode::WouldBlock) => return Err(ErrorKind::TimedOut.into()),
            Err(code) => return Err(error(code)),
        }
    }
}

impl Stream for Connection {
    fn read(&mut self, most: usize, wait: Duration) -> io::Result<Vec<u8>> {
        let until = Until::after(wait);
        loop {
            match self.input.read(most as u64) {
                Ok(bytes) if !bytes.is_empty() => return Ok(bytes),
                Ok(_) if until.ready(&self.input.subscribe()) => {}
                Ok(_) => return Err(ErrorKind::TimedOut.into()),
                Err(StreamError::Closed) => return Ok(Vec::new()),
                Err(error) => return Err(lost(&error)),
            }
        }
    }

    fn write(&mut self, mut bytes: &[u8], wait: Duration) -> io::Result<()> {
        let until = Until::after(wait);
        while !bytes.is_empty() {
            let room = usize::try_from(self.output.check_write().map_err(|error| lost(&error))?);
            let (now, later) = bytes.split_at(room.unwrap_or(usize::MAX).min(bytes.len()));
            if now.is_empty() && !until.ready(&self.output.subscribe()) {
                return Err(ErrorKind::TimedOut.into());
            }
            self.output.write(now).map_err(|error| lost(&error))?;
            bytes = later;
        }
        self.output.flush().map_err(|error| lost(&error))
    }
}

/// The host describes the cause only in words. What matters is that the connection is lost.
fn lost(error: &StreamError) -> io::Error {
    let words = match error {
        StreamError::Closed => "the device closed it".to_owned(),
        StreamError::LastOperationFailed(error) => error.to_debug_string(),
    };
    io::Error::new(ErrorKind::ConnectionReset, words)
}
