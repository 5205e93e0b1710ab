//! Collects the traffic of a session into turns.

use std::collections::BTreeMap;
use std::time::Instant;

use parking_lot::Mutex;

use super::format::{Conversation, Exchange, Turn};

/// Silences are rounded down to a multiple of this. Shorter ones occur within one answer on a serial line.
const RESOLUTION_MS: u32 = 50;

/// Gets each event of a session, with the name of its device.
#[derive(Debug, Default)]
pub struct Recorder {
    devices: Mutex<BTreeMap<String, Device>>,
    requests: Mutex<Vec<Exchange>>,
}

#[derive(Debug, Default)]
struct Device {
    turns: Vec<Turn>,
    last_event: Option<Instant>,
    /// How long after that event the device is known to have been silent. The plugin may read an answer much later.
    silent_ms: u32,
}

impl Recorder {
    /// The plugin begins to connect, or finds that nothing has arrived.
    pub fn silence(&self, name: &str) {
        let mut devices = self.devices.lock();
        let device = devices.entry(name.to_owned()).or_default();
        device.silent_ms =
            device.last_event.map_or(0, |at| at.elapsed().as_millis() as u32) / RESOLUTION_MS * RESOLUTION_MS;
    }

    /// Adds a turn that has one part. It joins the turn before if the order of the parts allows that.
    pub fn event(&self, name: &str, mut next: Turn) {
        let mut devices = self.devices.lock();
        let device = devices.entry(name.to_owned()).or_default();
        let is_answer = !next.connect && next.send.0.is_empty();
        next.wait_ms = if is_answer { device.silent_ms } else { 0 };
        (device.last_event, device.silent_ms) = (Some(Instant::now()), 0);
        match device.turns.last_mut().filter(|_| !next.connect) {
            Some(last) if last.close && is_answer => {}
            Some(last) if !last.close && (last.receive.0.is_empty() || (is_answer && next.wait_ms == 0)) => {
                last.send.0.extend(next.send.0);
                last.receive.0.extend(next.receive.0);
                (last.wait_ms, last.close) = (last.wait_ms + next.wait_ms, next.close);
            }
            _ => device.turns.push(next),
        }
    }

    /// An HTTP request has ended.
    pub fn exchange(&self, exchange: Exchange) {
        self.requests.lock().push(exchange);
    }

    /// All events so far, with their secrets.
    pub fn conversation(&self) -> Conversation {
        let devices =
            self.devices.lock().iter().map(|(name, device)| (name.clone(), device.turns.clone())).collect();
        Conversation { devices, requests: self.requests.lock().clone() }
    }
}
