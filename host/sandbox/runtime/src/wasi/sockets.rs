//! `wasi:sockets`: TCP and UDP with granted addresses, and lookups of granted names. A guest can always create
//! a socket. It is refused only when it connects, so that the denial can name the address.

use inquisitor_net::conversation::Tap;
use inquisitor_values::Denial;
use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::sockets::ip_name_lookup::{self, ResolveAddressStream};
use wasmtime_wasi::p2::bindings::sockets::network::{self, ErrorCode, IpAddress, IpAddressFamily, Network};
use wasmtime_wasi::p2::bindings::sockets::{tcp_create_socket, udp_create_socket};
use wasmtime_wasi::p2::{DynPollable, SocketError, SocketResult, TcpSocket, UdpSocket};
use wasmtime_wasi::sockets::WasiSocketsView;

use super::lookup::Lookup;
use crate::guest::Guest;
use crate::handles::{FEW_SOCKETS, MAX_SOCKETS};

impl Guest {
    pub(crate) fn open_sockets(&mut self) -> usize {
        self.table.iter_mut().filter(|entry| entry.is::<TcpSocket>() || entry.is::<UdpSocket>()).count()
    }

    fn start_lookup(
        &mut self,
        network: &Resource<Network>,
        name: &str,
    ) -> SocketResult<Resource<ResolveAddressStream>> {
        self.table.get(network)?;
        Ok(Resource::new_own(self.table.push(Lookup::start(name)?)?.rep()))
    }

    /// Checks that the session is below its limit on sockets. Only open sockets count, so closing one allows
    /// another.
    fn room_for_socket(&mut self) -> SocketResult<()> {
        let most = if self.wasi.gate.grants().may_connect() { MAX_SOCKETS } else { FEW_SOCKETS };
        if self.open_sockets() < most { Ok(()) } else { Err(ErrorCode::NewSocketLimit.into()) }
    }
}

impl tcp_create_socket::Host for Guest {
    fn create_tcp_socket(&mut self, family: IpAddressFamily) -> SocketResult<Resource<TcpSocket>> {
        self.room_for_socket()?;
        let socket = tcp_create_socket::Host::create_tcp_socket(&mut self.sockets(), family)?;
        self.wasi.serial_sockets.remove(&socket.rep());
        self.wasi.sockets_of_step.remove(&socket.rep());
        self.wasi.sockets_of_earlier_steps.remove(&socket.rep());
        self.wasi.latest_connection = None;
        Ok(socket)
    }
}

impl udp_create_socket::Host for Guest {
    async fn create_udp_socket(&mut self, family: IpAddressFamily) -> SocketResult<Resource<UdpSocket>> {
        self.room_for_socket()?;
        udp_create_socket::Host::create_udp_socket(&mut self.sockets(), family).await
    }
}

impl network::Host for Guest {
    fn convert_error_code(&mut self, error: SocketError) -> wasmtime::Result<ErrorCode> {
        error.downcast()
    }

    fn network_error_code(
        &mut self,
        error: Resource<wasmtime::Error>,
    ) -> wasmtime::Result<Option<ErrorCode>> {
        network::Host::network_error_code(&mut self.sockets(), error)
    }
}

impl network::HostNetwork for Guest {
    fn drop(&mut self, network: Resource<Network>) -> wasmtime::Result<()> {
        network::HostNetwork::drop(&mut self.sockets(), network)
    }
}

impl ip_name_lookup::Host for Guest {
    fn resolve_addresses(
        &mut self,
        network: Resource<Network>,
        name: String,
    ) -> SocketResult<Resource<ResolveAddressStream>> {
        let stand_in = match &self.wasi.gate.grants().tap {
            Some(Tap::Player(player)) => Some(player.resolve(&name)),
            _ => self.wasi.gate.serial_address(&name),
        };
        if let Some(address) = stand_in {
            return self.start_lookup(&network, &address.to_string());
        }
        // Let an IP address pass here. If it is not granted, it is refused when the guest connects, so that
        // the denial can name the port.
        if !self.wasi.gate.allows_lookup(&name) && name.parse::<std::net::IpAddr>().is_err() {
            self.wasi.gate.deny(Denial::Lookup(name.to_string()));
            return Err(ErrorCode::AccessDenied.into());
        }
        let known = self.wasi.handed_over.as_ref().and_then(|connection| connection.resolve(&name));
        let asked = known.map_or_else(|| name.clone(), |address| address.to_string());
        let stream = self.start_lookup(&network, &asked)?;
        self.wasi.lookups.insert(stream.rep(), name);
        Ok(stream)
    }
}

impl ip_name_lookup::HostResolveAddressStream for Guest {
    fn resolve_next_address(
        &mut self,
        stream: Resource<ResolveAddressStream>,
    ) -> SocketResult<Option<IpAddress>> {
        let rep = stream.rep();
        let next = self.table.get_mut(&Resource::<Lookup>::new_borrow(rep))?.next_address()?;
        if let (Some(address), Some(name)) = (next, self.wasi.lookups.get(&rep)) {
            self.wasi.gate.resolved(name, address);
        }
        Ok(next.map(IpAddress::from))
    }

    fn subscribe(
        &mut self,
        stream: Resource<ResolveAddressStream>,
    ) -> wasmtime::Result<Resource<DynPollable>> {
        wasmtime_wasi::p2::subscribe(&mut self.table, Resource::<Lookup>::new_borrow(stream.rep()))
    }

    fn drop(&mut self, stream: Resource<ResolveAddressStream>) -> wasmtime::Result<()> {
        self.wasi.lookups.remove(&stream.rep());
        self.table.delete(Resource::<Lookup>::new_own(stream.rep()))?;
        Ok(())
    }
}

pub(crate) fn address_of(address: &IpAddress) -> std::net::IpAddr {
    match *address {
        IpAddress::Ipv4((a, b, c, d)) => std::net::Ipv4Addr::new(a, b, c, d).into(),
        IpAddress::Ipv6((a, b, c, d, e, f, g, h)) => std::net::Ipv6Addr::new(a, b, c, d, e, f, g, h).into(),
    }
}
