//! Opens a TCP listener with a large accept backlog.

use std::io;
use std::net::SocketAddr;

use tokio::net::{TcpListener, TcpSocket};

/// The maximum number of connections that wait to be accepted. The system drops further connections, and
/// their clients retry after a second. With the usual backlog of 128, one fast client could keep all others
/// waiting.
const BACKLOG: u32 = 4096;

/// Listens on an address.
///
/// # Errors
/// Fails if the address is in use or does not belong to this machine.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    inquisitor_os::process::allow_rebinding(&socket)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}
