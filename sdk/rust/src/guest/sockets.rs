//! What TCP and UDP share in `wasi:sockets`: addresses and errors.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use wasip2::sockets::instance_network::instance_network;
use wasip2::sockets::ip_name_lookup::resolve_addresses;
use wasip2::sockets::network::{
    ErrorCode, IpAddress, IpAddressFamily, IpSocketAddress, Ipv4SocketAddress, Ipv6SocketAddress, Network,
};

use super::waiting::Until;

/// Resolve `host:port`, and try `open` on its addresses until it succeeds.
pub(super) fn first_of<T>(
    address: &str,
    until: Until,
    mut open: impl FnMut(&Network, IpSocketAddress) -> io::Result<T>,
) -> io::Result<T> {
    let (host, port) = address
        .rsplit_once(':')
        .and_then(|(host, port)| Some((host, port.parse().ok()?)))
        .ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, "the address is not `host:port`"))?;
    let network = instance_network();
    let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
    if let Ok(ip) = host.parse() {
        return open(&network, socket_address(ip, port));
    }
    let names = resolve_addresses(&network, host).map_err(error)?;
    let mut last = io::Error::new(ErrorKind::HostUnreachable, "the name has no address");
    loop {
        match names.resolve_next_address() {
            Ok(Some(ip)) => match open(&network, socket_address(ip_of(ip), port)) {
                Ok(opened) => return Ok(opened),
                Err(error) => last = error,
            },
            Ok(None) => return Err(last),
            Err(ErrorCode::WouldBlock) if until.ready(&names.subscribe()) => {}
            Err(ErrorCode::WouldBlock) => return Err(ErrorKind::TimedOut.into()),
            Err(code) => return Err(error(code)),
        }
    }
}

pub(super) fn socket_address(ip: IpAddr, port: u16) -> IpSocketAddress {
    match ip {
        IpAddr::V4(ip) => IpSocketAddress::Ipv4(Ipv4SocketAddress { port, address: ip.octets().into() }),
        IpAddr::V6(ip) => {
            let address = ip.segments().into();
            IpSocketAddress::Ipv6(Ipv6SocketAddress { port, flow_info: 0, address, scope_id: 0 })
        }
    }
}

pub(super) fn family_of(address: &IpSocketAddress) -> IpAddressFamily {
    match address {
        IpSocketAddress::Ipv4(_) => IpAddressFamily::Ipv4,
        IpSocketAddress::Ipv6(_) => IpAddressFamily::Ipv6,
    }
}

pub(super) fn error(code: ErrorCode) -> io::Error {
    let (kind, words) = match code {
        ErrorCode::AccessDenied => (ErrorKind::PermissionDenied, "it was not granted"),
        ErrorCode::Timeout => (ErrorKind::TimedOut, "no answer"),
        ErrorCode::RemoteUnreachable => (ErrorKind::HostUnreachable, "there is no way to it"),
        ErrorCode::ConnectionRefused => (ErrorKind::ConnectionRefused, "refused"),
        ErrorCode::ConnectionReset => (ErrorKind::ConnectionReset, "the connection was reset"),
        ErrorCode::ConnectionAborted => (ErrorKind::ConnectionAborted, "the connection was aborted"),
        ErrorCode::NameUnresolvable => (ErrorKind::HostUnreachable, "the name is not known"),
        ErrorCode::TemporaryResolverFailure => {
            (ErrorKind::HostUnreachable, "the name could not be looked up")
        }
        other => (ErrorKind::Other, other.name()),
    };
    io::Error::new(kind, words)
}

fn ip_of(address: IpAddress) -> IpAddr {
    match address {
        IpAddress::Ipv4((a, b, c, d)) => Ipv4Addr::new(a, b, c, d).into(),
        IpAddress::Ipv6((a, b, c, d, e, f, g, h)) => Ipv6Addr::new(a, b, c, d, e, f, g, h).into(),
    }
}
