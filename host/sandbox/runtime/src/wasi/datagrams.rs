//! The datagrams of UDP sockets. This module limits them, and records or replays them in a
//! [conversation](inquisitor_net::conversation). `socket_gate` checks their addresses.

use std::net::SocketAddr;
use std::sync::Arc;

use async_trait::async_trait;
use inquisitor_net::conversation::{Player, Tap};
use inquisitor_values::Denial;
use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::sockets::network::{ErrorCode, IpSocketAddress};
use wasmtime_wasi::p2::bindings::sockets::udp::{
    HostIncomingDatagramStream, HostOutgoingDatagramStream as _, HostUdpSocket as _, IncomingDatagram,
    IncomingDatagramStream, OutgoingDatagram, OutgoingDatagramStream,
};
use wasmtime_wasi::p2::{DynPollable, Pollable, SocketResult, UdpSocket};
use wasmtime_wasi::sockets::WasiSocketsView as _;

use crate::guest::Guest;
use crate::wasi_state::UdpPeers;

/// The most that one call may send. Unlike TCP, UDP lets no device slow its sender down.
const MAX_DATAGRAMS: usize = 4096;
const MAX_MEBIBYTES: usize = 4;

fn player(guest: &Guest) -> Option<Arc<Player>> {
    match &guest.wasi.gate.grants().tap {
        Some(Tap::Player(player)) => Some(player.clone()),
        _ => None,
    }
}

fn peers_of(guest: &Guest, stream: u32) -> Arc<UdpPeers> {
    guest.wasi.udp_peers.get(&stream).cloned().unwrap_or_default()
}

pub(super) async fn stream(
    guest: &mut Guest,
    socket: Resource<UdpSocket>,
    address: Option<IpSocketAddress>,
) -> SocketResult<(Resource<IncomingDatagramStream>, Resource<OutgoingDatagramStream>)> {
    // In a replay, the operating system's socket stays unconnected and unused.
    let real_address = if player(guest).is_some() { None } else { address };
    let (incoming, outgoing) = guest.sockets().stream(socket, real_address).await?;
    let peers = Arc::new(UdpPeers { connected: address.map(SocketAddr::from), ..UdpPeers::default() });
    guest.wasi.udp_peers.insert(incoming.rep(), peers.clone());
    guest.wasi.udp_peers.insert(outgoing.rep(), peers);
    Ok((incoming, outgoing))
}

/// Sends the first of the datagrams. WASI lets the guest offer the others again.
pub(super) fn send(
    guest: &mut Guest,
    stream: Resource<OutgoingDatagramStream>,
    datagrams: Vec<OutgoingDatagram>,
) -> SocketResult<u64> {
    let Some(datagram) = datagrams.into_iter().next() else { return Ok(0) };
    let wasi = &mut guest.wasi;
    wasi.sent_datagrams += 1;
    wasi.sent_datagram_bytes += datagram.data.len();
    if wasi.sent_datagrams > MAX_DATAGRAMS || wasi.sent_datagram_bytes > MAX_MEBIBYTES << 20 {
        let excess =
            format!("more than {MAX_DATAGRAMS} datagrams or {MAX_MEBIBYTES} MiB of them in one call");
        wasi.gate.deny(Denial::Other(excess));
        return Err(ErrorCode::AccessDenied.into());
    }
    let gate = wasi.gate.clone();
    let peers = peers_of(guest, stream.rep());
    let to = datagram
        .remote_address
        .map(SocketAddr::from)
        .or(peers.connected)
        .ok_or(ErrorCode::InvalidArgument)?;
    match &gate.grants().tap {
        None => guest.sockets().send(stream, vec![datagram]),
        Some(Tap::Recorder(recorder)) => {
            let sent = guest.sockets().send(stream, vec![datagram.clone()])?;
            if sent > 0 {
                recorder.datagram_sent(&gate.device_at(to), &datagram.data);
            }
            Ok(sent)
        }
        Some(Tap::Player(player)) if player.send_datagram(to, &datagram.data) => {
            peers.replayed.lock().insert(to);
            Ok(1)
        }
        // The test ends at once, instead of waiting for an answer.
        Some(Tap::Player(_)) => Err(ErrorCode::ConnectionRefused.into()),
    }
}

pub(super) fn receive(
    guest: &mut Guest,
    stream: Resource<IncomingDatagramStream>,
    most: u64,
) -> SocketResult<Vec<IncomingDatagram>> {
    if let Some(player) = player(guest) {
        let replay = Replay { player, peers: peers_of(guest, stream.rep()) };
        return Ok(if most == 0 { Vec::new() } else { Vec::from_iter(replay.receive()) });
    }
    let datagrams = guest.sockets().receive(stream, most)?;
    let gate = &guest.wasi.gate;
    if let Some(Tap::Recorder(recorder)) = &gate.grants().tap {
        for datagram in &datagrams {
            recorder.datagram_received(&gate.device_at(datagram.remote_address.into()), &datagram.data);
        }
    }
    Ok(datagrams)
}

pub(super) fn subscribe(
    guest: &mut Guest,
    stream: Resource<IncomingDatagramStream>,
) -> wasmtime::Result<Resource<DynPollable>> {
    let Some(player) = player(guest) else {
        return HostIncomingDatagramStream::subscribe(&mut guest.sockets(), stream);
    };
    let replay = Replay { player, peers: peers_of(guest, stream.rep()) };
    // The pollable owns this entry of the table.
    let replay = guest.table.push(replay)?;
    wasmtime_wasi::p2::subscribe(&mut guest.table, replay)
}

/// The answers of the recorded peers to one socket.
struct Replay {
    player: Arc<Player>,
    peers: Arc<UdpPeers>,
}

impl Replay {
    fn receive(&self) -> Option<IncomingDatagram> {
        self.peers.replayed.lock().iter().find_map(|&from| {
            Some(IncomingDatagram { data: self.player.receive_datagram(from)?, remote_address: from.into() })
        })
    }
}

#[async_trait]
impl Pollable for Replay {
    async fn ready(&mut self) {
        let due = self.peers.replayed.lock().iter().filter_map(|&from| self.player.datagram_due(from)).min();
        match due {
            Some(due) => tokio::time::sleep_until(due.into()).await,
            // The guest cannot send a request while it waits here.
            None => std::future::pending().await,
        }
    }
}
