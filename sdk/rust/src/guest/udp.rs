//! UDP through `wasi:sockets`.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use wasip2::sockets::network::{IpAddressFamily, IpSocketAddress, Network};
use wasip2::sockets::udp::{IncomingDatagramStream, OutgoingDatagram, OutgoingDatagramStream, UdpSocket};
use wasip2::sockets::udp_create_socket::create_udp_socket;

use super::sockets::{error, family_of, first_of, socket_address};
use super::waiting::Until;
use crate::host::Datagrams;

/// Dropped in the order of the fields: the socket must come last.
struct Socket {
    incoming: IncomingDatagramStream,
    outgoing: OutgoingDatagramStream,
    _socket: UdpSocket,
}

/// Open a socket for `host:port`. Nothing shows at which address of a name a device listens, so IPv4 is preferred: many
/// devices have an IPv6 address and do not listen there.
pub(crate) fn open(address: &str, wait: Duration) -> io::Result<Box<dyn Datagrams>> {
    let mut ipv6 = None;
    let opened = first_of(address, Until::after(wait), |network, address| match address {
        IpSocketAddress::Ipv4(_) => open_to(network, address),
        IpSocketAddress::Ipv6(_) => {
            if ipv6.is_none() {
                ipv6 = Some(open_to(network, address)?);
            }
            Err(ErrorKind::HostUnreachable.into())
        }
    });
    opened.or_else(|error| ipv6.ok_or(error))
}

fn open_to(network: &Network, address: IpSocketAddress) -> io::Result<Box<dyn Datagrams>> {
    let family = family_of(&address);
    let any = match family {
        IpAddressFamily::Ipv4 => Ipv4Addr::UNSPECIFIED.into(),
        IpAddressFamily::Ipv6 => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = create_udp_socket(family).map_err(error)?;
    socket.start_bind(network, socket_address(any, 0)).map_err(error)?;
    socket.subscribe().block();
    socket.finish_bind().map_err(error)?;
    let (incoming, outgoing) = socket.stream(Some(address)).map_err(error)?;
    Ok(Box::new(Socket { incoming, outgoing, _socket: socket }))
}

impl Datagrams for Socket {
    fn receive(&mut self, wait: Duration) -> io::Result<Vec<u8>> {
        let until = Until::after(wait);
        loop {
            if let Some(datagram) = self.incoming.receive(1).map_err(error)?.pop() {
                return Ok(datagram.data);
            }
            if !until.ready(&self.incoming.subscribe()) {
                return Err(ErrorKind::TimedOut.into());
            }
        }
    }

    fn send(&mut self, bytes: &[u8], wait: Duration) -> io::Result<()> {
        let until = Until::after(wait);
        let datagram = [OutgoingDatagram { data: bytes.to_vec(), remote_address: None }];
        loop {
            if self.outgoing.check_send().map_err(error)? > 0
                && self.outgoing.send(&datagram).map_err(error)? > 0
            {
                return Ok(());
            }
            if !until.ready(&self.outgoing.subscribe()) {
                return Err(ErrorKind::TimedOut.into());
            }
        }
    }
}
