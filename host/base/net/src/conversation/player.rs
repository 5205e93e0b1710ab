//! Simulates the devices of a recorded conversation, and finds the first point at which a plugin deviates
//! from the recording.
//!
//! It does not matter how a plugin divides its bytes into writes, or in which order it talks to different
//! devices.

use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::Value;

use super::datagrams::Peer;
use super::format::{Conversation, Data, Exchange, Turn};
use super::secrets::Secrets;

/// The fake address for the first name that the plugin looks up. No network uses 240.0.0.0/4.
const FIRST_NAME: u32 = Ipv4Addr::new(240, 1, 0, 1).to_bits();

/// Plays back a recorded conversation in place of the real devices and servers.
#[derive(Debug, Default)]
pub struct Player {
    devices: BTreeMap<String, Mutex<Device>>,
    peers: BTreeMap<String, Mutex<Peer>>,
    /// The recorded requests that the plugin has not made yet.
    requests: Mutex<Vec<Exchange>>,
    /// The rounds that have not begun.
    rounds: Mutex<VecDeque<Conversation>>,
    names: Mutex<Vec<String>>,
    difference: OnceLock<String>,
}

#[derive(Debug)]
struct Device {
    turns: Vec<Turn>,
    /// The index of the current turn in `turns`.
    position: usize,
    sent: Vec<u8>,
    last_event: Instant,
    unread: Vec<u8>,
    has_answered: bool,
    is_closed: bool,
}

impl Device {
    fn new() -> Self {
        Self {
            turns: Vec::new(),
            position: 0,
            sent: Vec::new(),
            last_event: Instant::now(),
            unread: Vec::new(),
            has_answered: false,
            is_closed: false,
        }
    }

    /// Answers each request that the plugin has sent completely. If the next answer is held back only by its
    /// recorded delay, returns the time at which that answer is due.
    fn advance(&mut self) -> Option<Instant> {
        loop {
            let turn = self.turns.get(self.position).filter(|turn| {
                self.sent.starts_with(&turn.send.0) && !(turn.connect && self.sent.is_empty())
            })?;
            // If the device pauses between two responses, start the pause only once the plugin has read all
            // of the first response.
            if turn.wait_ms > 0 && self.sent.is_empty() && self.has_answered {
                if !self.unread.is_empty() {
                    return None;
                }
                (self.has_answered, self.last_event) = (false, Instant::now());
            }
            let due = self.last_event + Duration::from_millis(turn.wait_ms.into());
            if Instant::now() < due && self.sent.len() == turn.send.0.len() {
                return Some(due);
            }
            self.sent.drain(..turn.send.0.len());
            self.unread.extend(&turn.receive.0);
            self.has_answered = true;
            self.is_closed |= turn.close;
            (self.position, self.last_event) = (self.position + 1, due.min(Instant::now()));
        }
    }

    /// Returns the index of the next turn in which the plugin must send, and the expected bytes.
    fn expected(&self) -> (usize, Data) {
        let next =
            self.turns.iter().enumerate().skip(self.position).find(|(_, turn)| !turn.send.0.is_empty());
        next.map_or((self.turns.len(), Data::default()), |(position, turn)| (position, turn.send.clone()))
    }

    fn has_departed(&self) -> bool {
        !self.expected().1.0.starts_with(&self.sent)
    }

    fn difference(&self, name: &str) -> Option<String> {
        let ((position, expected), sent) = (self.expected(), Data(self.sent.clone()));
        let byte = expected.0.iter().zip(&sent.0).take_while(|(a, b)| a == b).count() + 1;
        (expected != sent).then(|| {
            format!("{name}, turn {}, byte {byte}\n  recorded: {expected}\n  sent:     {sent}", position + 1)
        })
    }
}

impl Player {
    /// Creates a player for several rounds of one session. Call [`Self::begin_round`] before each.
    pub fn of_rounds(rounds: Vec<Conversation>) -> Self {
        let mut player = Self::default();
        for round in &rounds {
            player.devices.extend(round.devices.keys().map(|name| (name.clone(), Mutex::new(Device::new()))));
            player.peers.extend(round.datagrams.keys().map(|name| (name.clone(), Mutex::default())));
        }
        player.rounds = Mutex::new(rounds.into());
        player
    }

    /// Lets the devices go on with the next round. Until then, they send nothing of it.
    pub fn begin_round(&self) {
        let Some(Conversation { devices, datagrams, requests }) = self.rounds.lock().pop_front() else {
            return;
        };
        for (name, turns) in devices {
            let mut device = self.devices[&name].lock();
            device.turns.extend(turns);
            device.last_event = Instant::now();
        }
        for (name, turns) in datagrams {
            self.peers[&name].lock().add(turns);
        }
        self.requests.lock().extend(requests);
    }

    /// Returns whether the plugin has sent anything that the recording does not have.
    pub fn has_departed(&self) -> bool {
        self.difference.get().is_some() || self.devices.values().any(|device| device.lock().has_departed())
    }

    /// Returns whether the devices have given all their recorded answers.
    pub fn has_ended(&self) -> bool {
        self.rounds.lock().is_empty()
            && self.requests.lock().is_empty()
            && self.peers.values().all(|peer| peer.lock().has_ended())
            && self.devices.values().map(Mutex::lock).all(|device| device.position >= device.turns.len())
    }

    /// Returns a fake address for a name, without asking a name server.
    pub fn resolve(&self, name: &str) -> IpAddr {
        name.parse().unwrap_or_else(|_| {
            let mut names = self.names.lock();
            names.push(name.trim_end_matches('.').to_ascii_lowercase());
            Ipv4Addr::from_bits(FIRST_NAME + names.len() as u32 - 1).into()
        })
    }

    /// Returns the name under which the recording has an address.
    fn name_of(&self, address: SocketAddr) -> String {
        let position =
            if let IpAddr::V4(ip) = address.ip() { ip.to_bits().checked_sub(FIRST_NAME) } else { None };
        match position.and_then(|position| self.names.lock().get(position as usize).cloned()) {
            Some(port) if self.devices.contains_key(&port) => port,
            Some(host) => format!("{host}:{}", address.port()),
            None => address.to_string(),
        }
    }

    /// Passes a datagram from the plugin to a recorded peer. Returns false if the recording has another one.
    pub fn send_datagram(&self, address: SocketAddr, bytes: &[u8]) -> bool {
        let name = self.name_of(address);
        let sent = match self.peers.get(&name) {
            Some(peer) => peer.lock().send(&name, bytes),
            None => Err(format!("the plugin sends a datagram to {name}, which is not in the recording")),
        };
        let Err(difference) = sent else { return true };
        self.difference.get_or_init(|| difference);
        false
    }

    /// Returns the time at which a recorded peer's next datagram arrives, if it has one to send.
    pub fn datagram_due(&self, address: SocketAddr) -> Option<Instant> {
        self.peers.get(&self.name_of(address))?.lock().next_due()
    }

    /// Returns a recorded peer's next datagram, if it has arrived.
    pub fn receive_datagram(&self, address: SocketAddr) -> Option<Vec<u8>> {
        self.peers.get(&self.name_of(address))?.lock().receive()
    }

    /// Connects the plugin to the recorded device at `address`, and returns the device's name. Returns `None`
    /// if the connection is refused.
    pub fn connect(&self, address: SocketAddr) -> Option<String> {
        let name = self.name_of(address);
        let Some(mut device) = self.devices.get(&name).map(Mutex::lock) else {
            self.difference
                .get_or_init(|| format!("the plugin connects to {name}, which is not in the recording"));
            return None;
        };
        let position = device.position;
        device.turns.iter_mut().skip(position).take(1).for_each(|turn| turn.connect = false);
        (device.unread, device.is_closed, device.last_event) = (Vec::new(), false, Instant::now());
        (!device.turns.is_empty()).then_some(name)
    }

    /// Passes bytes from the plugin to a recorded device that the plugin has connected to.
    pub fn send(&self, name: &str, bytes: &[u8]) {
        let mut device = self.devices[name].lock();
        device.sent.extend(bytes);
        device.last_event = Instant::now();
        device.advance();
    }

    /// Returns up to `most` bytes, or `None` if the device has hung up. The device hangs up after an
    /// unexpected request, so that the test ends at once.
    pub fn receive(&self, name: &str, most: usize) -> Option<Vec<u8>> {
        let mut device = self.devices[name].lock();
        device.advance();
        if device.has_departed() {
            self.difference.get_or_init(|| device.difference(name).unwrap_or_default());
            return None;
        }
        let count = most.min(device.unread.len());
        (!device.is_closed || !device.unread.is_empty()).then(|| device.unread.drain(..count).collect())
    }

    /// Returns the time at which there will be something to receive, or `None` if the device is waiting for
    /// the plugin.
    pub fn readable_at(&self, name: &str) -> Option<Instant> {
        let mut device = self.devices[name].lock();
        let due = device.advance();
        (device.is_closed || !device.unread.is_empty() || device.has_departed())
            .then_some(device.last_event)
            .or(due)
    }

    /// Removes and returns the recorded exchange that matches a request. JSON bodies are compared by value,
    /// not byte by byte.
    pub fn answer(&self, mut asked: Exchange) -> Option<Exchange> {
        let mut secrets = Secrets::default();
        secrets.find_in_exchange(&asked);
        secrets.hide_in_exchange(&mut asked);
        let json =
            |one: &Exchange| serde_json::from_slice::<Value>(&one.send.0).map_err(|_| one.send.clone());
        let mut requests = self.requests.lock();
        let found = requests.iter().position(|one| one.request == asked.request && json(one) == json(&asked));
        if found.is_none() {
            self.difference.get_or_init(|| other_request(requests.first(), Some(&asked)));
        }
        Some(requests.remove(found?))
    }

    /// Describes the first unexpected request, or else the first recorded request that the plugin did not
    /// send. Use this after the call has ended.
    pub fn difference(&self) -> Option<String> {
        let unsent = self.devices.iter().find_map(|(name, device)| device.lock().difference(name));
        let unsent =
            unsent.or_else(|| self.peers.iter().find_map(|(name, peer)| peer.lock().difference(name, &[])));
        self.difference.get().cloned().or(unsent).or(self
            .requests
            .lock()
            .first()
            .map(|first| other_request(Some(first), None)))
    }
}

fn other_request(recorded: Option<&Exchange>, sent: Option<&Exchange>) -> String {
    let [recorded, sent] = [recorded, sent].map(|one| match one {
        None => "nothing".to_owned(),
        Some(one) if one.send.0.is_empty() => one.request.clone(),
        Some(one) => format!("{} with {}", one.request, one.send),
    });
    format!("HTTP request\n  recorded: {recorded}\n  sent:     {sent}")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn playing(conversation: Conversation) -> Player {
        let player = Player::of_rounds(vec![conversation]);
        player.begin_round();
        player
    }

    fn meter() -> Player {
        let turns = json!([{ "connect": true, "receive": "> " }, { "send": "V?\n", "receive": "5\n" }, { "send": { "hex": "01 03" }, "close": true }]);
        let player = playing(serde_json::from_value(json!({ "devices": { "bus": turns } })).unwrap());
        assert_eq!(player.connect((player.resolve("BUS"), 1).into()).unwrap(), "bus");
        player
    }

    #[test]
    fn a_device_answers_whole_questions_however_they_are_divided() {
        let player = meter();
        let answers = [&b"V"[..], b"?", b"\n\x01", b"\x03"].map(|part| {
            player.send("bus", part);
            player.receive("bus", 9)
        });
        assert_eq!(answers, [Some(b"> ".into()), Some(vec![]), Some(b"5\n".into()), None]);
        assert_eq!(player.difference(), None);
    }

    #[test]
    fn a_plugin_that_has_emptied_its_input_finds_it_empty_in_the_replay() {
        let (recorder, line) = (crate::conversation::Recorder::default(), |text: &str| Turn {
            receive: Data(text.into()),
            ..Turn::default()
        });
        recorder.event("bus", line("old\n"));
        (0..2).for_each(|_| recorder.wait("bus"));
        recorder.event("bus", line("new\n"));
        let player = playing(recorder.conversation());
        player.devices["bus"].lock().last_event -= Duration::from_secs(1);
        assert_eq!(player.receive("bus", 99).unwrap(), b"old\n");
        let emptied = Instant::now();
        assert!(player.readable_at("bus").unwrap() > emptied);
    }

    #[test]
    fn wrong_missing_and_additional_bytes_are_named() {
        for (sent, difference) in [
            ("V?\r\n", "bus, turn 2, byte 3\n  recorded: \"V?\\n\"\n  sent:     \"V?\\r\\n\""),
            ("V?\n", "bus, turn 3, byte 1\n  recorded: 01 03\n  sent:     nothing"),
            ("V?\n\x01\x03*RST", "bus, turn 4, byte 1\n  recorded: nothing\n  sent:     \"*RST\""),
        ] {
            let player = meter();
            player.send("bus", sent.as_bytes());
            assert_eq!(player.difference().unwrap(), difference);
        }
    }
}
