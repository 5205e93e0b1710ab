//! Decides which addresses the sockets of a guest may use.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use inquisitor_net::Gate;
use inquisitor_values::Denial;
use wasmtime_wasi::WasiCtxBuilder;
use wasmtime_wasi::sockets::SocketAddrUse;

/// Enables sockets, and makes `gate` check every address that they use.
pub(super) fn allow<'a>(builder: &'a mut WasiCtxBuilder, gate: &Arc<Gate>) -> &'a mut WasiCtxBuilder {
    let gate = Arc::clone(gate);
    builder.allow_tcp(true).allow_udp(true).allow_ip_name_lookup(true).socket_addr_check(
        move |address, used_for| {
            let allowed = check(&gate, address, used_for);
            Box::pin(async move { allowed })
        },
    )
}

fn check(gate: &Gate, address: SocketAddr, used_for: SocketAddrUse) -> bool {
    match used_for {
        SocketAddrUse::TcpConnect if gate.allows_tcp(address) => passes_rules(gate, "tcp", address),
        // Allow the implicit bind to an unspecified address and port that precedes a connect. Only granted
        // addresses can reach the guest through it.
        SocketAddrUse::TcpBind | SocketAddrUse::UdpBind
            if address.ip().is_unspecified() && address.port() == 0 =>
        {
            true
        }
        // No denial is recorded, because an incoming datagram is not something that the guest requested.
        SocketAddrUse::UdpReceive => gate.allows_udp(address) && gate.refusal(address).is_none(),
        // The kernel refuses a subnet's broadcast address, because WASI cannot set `SO_BROADCAST`.
        SocketAddrUse::UdpSend if is_of_many(address.ip()) => {
            refuse(gate, Denial::Other(format!("udp {address}, which is no address of one host")))
        }
        SocketAddrUse::UdpSend if gate.allows_udp(address) => passes_rules(gate, "udp", address),
        SocketAddrUse::UdpSend => refuse(gate, Denial::Udp(address.to_string())),
        SocketAddrUse::TcpConnect | SocketAddrUse::TcpAccept => {
            refuse(gate, Denial::Tcp(address.to_string()))
        }
        SocketAddrUse::TcpBind | SocketAddrUse::TcpListen => {
            refuse(gate, Denial::Other(format!("tcp-listen {address}")))
        }
        SocketAddrUse::UdpBind => refuse(gate, Denial::Other(format!("udp-listen {address}"))),
    }
}

/// Whether the host's network rules allow a granted address. A refusal is recorded.
fn passes_rules(gate: &Gate, protocol: &str, address: SocketAddr) -> bool {
    let Some(why) = gate.refusal(address) else { return true };
    gate.deny_reserved(protocol, &address.to_string(), why);
    false
}

fn is_of_many(ip: IpAddr) -> bool {
    let ip = ip.to_canonical();
    ip.is_multicast() || ip == Ipv4Addr::BROADCAST
}

fn refuse(gate: &Gate, denial: Denial) -> bool {
    gate.deny(denial);
    false
}

#[cfg(test)]
mod tests {
    use inquisitor_net::Grants;

    use super::*;

    #[test]
    fn no_grant_allows_a_datagram_to_many_hosts() {
        for to in ["255.255.255.255:47808", "224.0.0.251:5353", "[ff02::1]:5353", "[::ffff:224.0.0.1]:9"] {
            let granted = vec![to.to_owned()];
            let gate = Gate::new(Grants { udp: granted.clone(), named: granted, ..Grants::default() });
            assert!(!check(&gate, to.parse().unwrap(), SocketAddrUse::UdpSend), "{to}");
        }
    }
}
