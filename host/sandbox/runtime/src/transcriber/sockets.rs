//! Follows the connections and datagrams of a replay.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use inquisitor_net::conversation::{Data, Recorder, Turn};
use wasmtime::component::Resource;
use wasmtime_wasi::p2::bindings::sockets::ip_name_lookup::ResolveAddressStream;
use wasmtime_wasi::p2::bindings::sockets::network::{ErrorCode, IpAddress, IpSocketAddress, Network};
use wasmtime_wasi::p2::bindings::sockets::udp::{
    IncomingDatagram, IncomingDatagramStream, OutgoingDatagramStream,
};
use wasmtime_wasi::p2::{DynInputStream, DynOutputStream, DynPollable, TcpSocket, UdpSocket};

use super::host_call::{Handle, HostCall};
use crate::wasi::address_of;

#[derive(Default)]
pub(super) struct Sockets {
    lookups: HashMap<Handle, String>,
    names: HashMap<IpAddr, String>,
    /// The device of each socket, stream and pollable.
    devices: HashMap<Handle, String>,
    timers: HashMap<Handle, Duration>,
    /// The last reading of the monotonic clock.
    now: u64,
    /// How long the plugin has waited in vain for each device, since its last event.
    given_up: HashMap<String, Duration>,
}

impl Sockets {
    pub(super) fn end_round(&mut self) {
        self.given_up.clear();
    }

    /// Returns `None` if the call is about something else.
    pub(super) fn see(&mut self, call: HostCall<'_>, recorder: &Recorder) -> Option<()> {
        self.see_lookup(call)
            .or_else(|| self.see_connection(call, recorder))
            .or_else(|| self.see_datagrams(call, recorder))
            .or_else(|| self.see_wait(call))
    }

    fn see_lookup(&mut self, call: HostCall<'_>) -> Option<()> {
        match call.name {
            "resolve_addresses" => {
                let (_, name) = call.this_and::<Network, String>()?;
                let lookup = call.success::<Resource<ResolveAddressStream>, ErrorCode>()?;
                if name.parse::<IpAddr>().is_err() {
                    self.lookups.insert(lookup.rep(), name.trim_end_matches('.').to_ascii_lowercase());
                }
            }
            "resolve_next_address" => {
                let name = self.lookups.get(&call.this::<ResolveAddressStream>()?)?;
                let address = call.success::<Option<IpAddress>, ErrorCode>()?.as_ref()?;
                self.names.insert(address_of(address), name.clone());
            }
            _ => return None,
        }
        Some(())
    }

    fn see_connection(&mut self, call: HostCall<'_>, recorder: &Recorder) -> Option<()> {
        let mut turn = Turn::default();
        let handle = match call.name {
            "start_connect" => {
                let (socket, _, address) =
                    call.arguments::<(Resource<TcpSocket>, Resource<Network>, IpSocketAddress)>()?;
                let device = self.device_at(*address);
                recorder.silence(&device);
                self.devices.insert(socket.rep(), device);
                return Some(());
            }
            "finish_connect" => {
                let socket = call.this::<TcpSocket>()?;
                let (input, output) =
                    call.success::<(Resource<DynInputStream>, Resource<DynOutputStream>), ErrorCode>()?;
                self.derive(socket, input.rep())?;
                self.derive(socket, output.rep())?;
                turn.connect = true;
                socket
            }
            "write" | "blocking_write_and_flush" => {
                let (stream, bytes) = call.written()?;
                turn.send = Data(bytes.clone());
                stream
            }
            "read" | "blocking_read" => {
                let (stream, read) = call.read()?;
                match read {
                    Ok(bytes) => turn.receive = Data(bytes.clone()),
                    Err(_) => turn.close = true,
                }
                stream
            }
            _ => return None,
        };
        let device = self.devices.get(&handle)?;
        if turn != Turn::default() {
            recorder.past_event(device, turn, self.given_up.remove(device));
        }
        Some(())
    }

    fn see_datagrams(&mut self, call: HostCall<'_>, recorder: &Recorder) -> Option<()> {
        type Streams = (Resource<IncomingDatagramStream>, Resource<OutgoingDatagramStream>);
        match call.name {
            "stream" => {
                let (_, address) = call.this_and::<UdpSocket, Option<IpSocketAddress>>()?;
                let (_, outgoing) = call.success::<Streams, ErrorCode>()?;
                self.devices.insert(outgoing.rep(), self.device_at((*address)?));
            }
            "send" if *call.success::<u64, ErrorCode>()? > 0 => {
                let (stream, datagram) = call.datagram()?;
                let peer = match datagram.remote_address {
                    Some(address) => self.device_at(address),
                    None => self.devices.get(&stream)?.clone(),
                };
                recorder.datagram_sent(&peer, &datagram.data);
            }
            "receive" => {
                for datagram in call.success::<Vec<IncomingDatagram>, ErrorCode>()? {
                    recorder.datagram_received(&self.device_at(datagram.remote_address), &datagram.data);
                }
            }
            _ => return None,
        }
        Some(())
    }

    /// A tape has no times of arrival. But a silence matters only if one of the plugin's timeouts ran out in it.
    fn see_wait(&mut self, call: HostCall<'_>) -> Option<()> {
        let pollable = call.answer::<Resource<DynPollable>>().map(Resource::rep);
        match call.name {
            "now" => self.now = *call.answer()?,
            "subscribe" => self.derive(call.this::<DynInputStream>()?, pollable?)?,
            "subscribe_duration" => {
                let (duration,) = call.arguments::<(u64,)>()?;
                self.timers.insert(pollable?, Duration::from_nanos(*duration));
            }
            "subscribe_instant" => {
                let (when,) = call.arguments::<(u64,)>()?;
                self.timers.insert(pollable?, Duration::from_nanos(when.saturating_sub(self.now)));
            }
            "poll" => {
                let (polled,) = call.arguments::<(Vec<Resource<DynPollable>>,)>()?;
                let [ready] = call.answer::<Vec<u32>>()?[..] else { return None };
                let waited = self.timers.get(&polled.get(ready as usize)?.rep())?;
                for device in polled.iter().filter_map(|pollable| self.devices.get(&pollable.rep())) {
                    let total = self.given_up.entry(device.clone()).or_default();
                    *total = total.saturating_add(*waited);
                }
            }
            _ => return None,
        }
        Some(())
    }

    /// Notes that a new resource belongs to the same device as its parent.
    fn derive(&mut self, parent: Handle, child: Handle) -> Option<()> {
        self.devices.insert(child, self.devices.get(&parent)?.clone());
        Some(())
    }

    fn device_at(&self, address: IpSocketAddress) -> String {
        let address = SocketAddr::from(address);
        let is_serial_port = matches!(address.ip(), IpAddr::V4(ip) if ip.octets()[0] == 240);
        match self.names.get(&address.ip()) {
            Some(name) if is_serial_port => name.clone(),
            Some(name) => format!("{name}:{}", address.port()),
            None => address.to_string(),
        }
    }
}
