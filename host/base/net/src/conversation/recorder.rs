//! Collects the traffic of a session into turns.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::time::{Duration, Instant};

use flate2::read::MultiGzDecoder;
use parking_lot::Mutex;

use super::format::{Conversation, Data, Exchange, Turn};

/// The resolution of recorded silences, in milliseconds. A device's silence is rounded down to a multiple of
/// it. Shorter silences are not worth recording, because they occur even within a single answer on a serial
/// line.
const RESOLUTION_MS: u32 = 50;
/// The minimum length, in milliseconds, that is recorded for a silence during which the plugin gave up a
/// wait, for example while it drained its input.
const NOTICED_MS: u32 = 10;
const MAX_UNPACKED: u64 = 64 << 20;
/// The headers of a response that say nothing about its content.
const OF_TRANSPORT: [&str; 6] =
    ["connection", "content-length", "date", "keep-alive", "server", "transfer-encoding"];

/// Records the events of a session, grouped by the name of the device.
#[derive(Debug, Default)]
pub struct Recorder {
    devices: Mutex<BTreeMap<String, Device>>,
    datagrams: Mutex<BTreeMap<String, Device>>,
    requests: Mutex<Vec<Exchange>>,
}

#[derive(Debug, Default)]
struct Device {
    turns: Vec<Turn>,
    last_event: Option<Instant>,
    /// How long the device is known to have been silent after the last event. The plugin may read an answer
    /// much later than it arrived.
    silent_ms: u32,
    /// The number of times that the plugin has started to wait since the last event. A number above 1 means
    /// that the plugin gave up an earlier wait.
    waits: u32,
}

impl Device {
    /// Adds an event. It is merged into the previous turn if that preserves the order of events.
    fn add(&mut self, next: Turn) {
        let is_answer = next.is_answer();
        match self.turns.last_mut().filter(|_| !next.connect) {
            Some(last) if last.close && is_answer => {}
            Some(last) if !last.close && (last.receive.0.is_empty() || (is_answer && next.wait_ms == 0)) => {
                last.send.0.extend(next.send.0);
                last.receive.0.extend(next.receive.0);
                (last.wait_ms, last.close) = (last.wait_ms + next.wait_ms, next.close);
            }
            _ => self.turns.push(next),
        }
    }

    fn silence_ms(&self) -> u32 {
        self.last_event.map_or(0, |at| at.elapsed().as_millis() as u32) / RESOLUTION_MS * RESOLUTION_MS
    }
}

impl Recorder {
    /// Notes that the device has been silent until now. Call this when the plugin starts to connect, or finds
    /// that nothing has arrived.
    pub fn silence(&self, name: &str) {
        let mut devices = self.devices.lock();
        let device = devices.entry(name.to_owned()).or_default();
        device.silent_ms = device.silence_ms();
    }

    /// Records that the plugin has started to wait for bytes from a device.
    pub fn wait(&self, name: &str) {
        self.silence(name);
        self.devices.lock().entry(name.to_owned()).or_default().waits += 1;
    }

    /// Records one event, given as a [`Turn`] with only one field set.
    pub fn event(&self, name: &str, mut next: Turn) {
        let mut devices = self.devices.lock();
        let device = devices.entry(name.to_owned()).or_default();
        let noticed = if std::mem::take(&mut device.waits) > 1 { NOTICED_MS } else { 0 };
        next.wait_ms = if next.is_answer() { device.silent_ms.max(noticed) } else { 0 };
        (device.last_event, device.silent_ms) = (Some(Instant::now()), 0);
        device.add(next);
    }

    /// Like [`Self::event`], for an event of the past. `given_up` is how long the plugin has waited for it in vain.
    pub fn past_event(&self, name: &str, mut next: Turn, given_up: Option<Duration>) {
        if let Some(waited) = given_up
            && next.is_answer()
        {
            next.wait_ms = u32::try_from(waited.as_millis()).unwrap_or(u32::MAX).saturating_add(NOTICED_MS);
        }
        self.devices.lock().entry(name.to_owned()).or_default().add(next);
    }

    /// Records a datagram that the plugin has sent.
    pub fn datagram_sent(&self, peer: &str, bytes: &[u8]) {
        let mut peers = self.datagrams.lock();
        let peer = peers.entry(peer.to_owned()).or_default();
        peer.turns.push(Turn { send: Data(bytes.to_vec()), ..Turn::default() });
        peer.last_event = Some(Instant::now());
    }

    /// Records a datagram that the plugin has received.
    pub fn datagram_received(&self, peer: &str, bytes: &[u8]) {
        let mut peers = self.datagrams.lock();
        let peer = peers.entry(peer.to_owned()).or_default();
        let mut turn = peer.turns.pop_if(|last| last.receive.0.is_empty()).unwrap_or_default();
        turn.receive = Data(bytes.to_vec());
        turn.wait_ms = peer.silence_ms();
        peer.turns.push(turn);
        peer.last_event = Some(Instant::now());
    }

    /// Records a finished HTTP exchange.
    pub fn exchange(&self, mut exchange: Exchange) {
        exchange.headers.retain(|name, _| !OF_TRANSPORT.contains(&name.as_str()));
        // Decompress the body. Some servers compress without being asked, and secrets cannot be found in
        // compressed data.
        let mut plain = Vec::new();
        let is_packed =
            MultiGzDecoder::new(&exchange.receive.0[..]).take(MAX_UNPACKED).read_to_end(&mut plain).is_ok();
        if is_packed && exchange.headers.remove("content-encoding").is_some() {
            exchange.receive.0 = plain;
        }
        self.requests.lock().push(exchange);
    }

    /// Returns the conversation recorded so far. Its secrets have not been removed.
    pub fn conversation(&self) -> Conversation {
        let turns = |devices: &Mutex<BTreeMap<String, Device>>| {
            devices.lock().iter().map(|(name, device)| (name.clone(), device.turns.clone())).collect()
        };
        Conversation {
            devices: turns(&self.devices),
            datagrams: turns(&self.datagrams),
            requests: self.requests.lock().clone(),
        }
    }
}
