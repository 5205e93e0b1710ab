//! Decides which addresses the sockets of a guest may use.

use std::net::SocketAddr;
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
        SocketAddrUse::TcpConnect if gate.allows_tcp(address) => match gate.refusal(address) {
            None => true,
            Some(why) => {
                gate.deny_reserved("tcp", &address.to_string(), why);
                false
            }
        },
        // Allow the implicit bind to an unspecified address and port that precedes a connect. Nobody can
        // reach the guest through it.
        SocketAddrUse::TcpBind | SocketAddrUse::UdpBind
            if address.ip().is_unspecified() && address.port() == 0 =>
        {
            true
        }
        // Refuse without recording a denial, because an incoming datagram is not something that the guest
        // requested.
        SocketAddrUse::UdpReceive => false,
        SocketAddrUse::TcpConnect | SocketAddrUse::TcpAccept => {
            refuse(gate, Denial::Tcp(address.to_string()))
        }
        SocketAddrUse::TcpBind | SocketAddrUse::TcpListen => {
            refuse(gate, Denial::Other(format!("tcp-listen {address}")))
        }
        SocketAddrUse::UdpBind | SocketAddrUse::UdpSend => {
            refuse(gate, Denial::Other(format!("udp {address}")))
        }
    }
}

fn refuse(gate: &Gate, denial: Denial) -> bool {
    gate.deny(denial);
    false
}
