//! Proxies that drop, delay, repeat and damage the answers of a device, as a seed decides.

use std::collections::HashMap;
use std::io::{Read as _, Write as _, copy};
use std::net::{Shutdown, TcpStream, UdpSocket};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::devices::device;
use crate::proof::support::Draws;

/// The number of ids that a request of BACnet can have.
const IDS: usize = 256;

/// Decides what happens to each answer.
pub(super) struct Faults {
    draws: Draws,
    /// One in this many answers meets a fault.
    rarity: usize,
    /// Whether bits are changed too. A protocol without a signature cannot notice that.
    flips_bits: bool,
    pub(super) count: usize,
}

/// The answers that one client's socket was sent, and those that are held back.
#[derive(Default)]
struct History {
    answers: Vec<Vec<u8>>,
    delayed: Vec<Vec<u8>>,
}

impl Faults {
    pub(super) fn new(seed: u64, rarity: usize, flips_bits: bool) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self { draws: Draws(seed), rarity, flips_bits, count: 0 }))
    }

    pub(super) fn end(&mut self) {
        self.rarity = usize::MAX;
    }

    /// Returns the packets that the client gets in place of an answer.
    fn apply(&mut self, mut answer: Vec<u8>, history: &mut History) -> Vec<Vec<u8>> {
        let mut packets = std::mem::take(&mut history.delayed);
        history.answers.push(answer.clone());
        if self.draws.below(self.rarity) != 0 {
            packets.push(answer);
            return packets;
        }
        self.count += 1;
        let at = self.draws.below(answer.len());
        match self.draws.below(if self.flips_bits { 8 } else { 5 }) {
            0 => {}
            1 => history.delayed.push(answer),
            2 => packets.extend([answer.clone(), answer]),
            3 => packets.extend([history.answers[self.draws.below(history.answers.len())].clone(), answer]),
            4 => packets.push(answer[..at].to_vec()),
            _ => {
                answer[at] ^= 1 << self.draws.below(8);
                packets.push(answer);
            }
        }
        packets
    }
}

/// Returns the address of a proxy for a device's datagrams.
pub(super) fn udp(device: String, faults: Arc<Mutex<Faults>>) -> String {
    let front = UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = front.local_addr().unwrap().to_string();
    thread::spawn(move || {
        let mut backs = HashMap::new();
        let mut request = [0; 2048];
        while let Ok((length, client)) = front.recv_from(&mut request) {
            let back = backs.entry(client).or_insert_with(|| {
                let back = UdpSocket::bind("127.0.0.1:0").unwrap();
                back.connect(&device).unwrap();
                let answers = back.try_clone().unwrap();
                let front = front.try_clone().unwrap();
                let faults = faults.clone();
                thread::spawn(move || {
                    forward_answers(&answers, &faults, |packet| drop(front.send_to(packet, client)));
                });
                back
            });
            let _ = back.send(&request[..length]);
        }
    });
    address
}

fn forward_answers(device: &UdpSocket, faults: &Mutex<Faults>, send: impl Fn(&[u8])) {
    let mut history = History::default();
    let mut answer = [0; 2048];
    while let Ok(length) = device.recv(&mut answer) {
        // If the ids have gone round, one of the answers from that long ago has the id of the current request.
        let old = history.answers.len().saturating_sub(IDS - 1);
        history.answers[old.saturating_sub(IDS / 4)..old].iter().for_each(|packet| send(packet));
        let packets = faults.lock().unwrap().apply(answer[..length].to_vec(), &mut history);
        packets.iter().for_each(|packet| send(packet));
    }
}

/// Returns the address of a proxy for the chunks of an OPC UA server.
pub(super) fn opcua(server: String, faults: Arc<Mutex<Faults>>) -> String {
    device(move |client| {
        let mut server = TcpStream::connect(&server)?;
        let mut requests = client.try_clone()?;
        let mut onward = server.try_clone()?;
        thread::spawn(move || {
            let _ = copy(&mut requests, &mut onward);
            onward.shutdown(Shutdown::Both)
        });
        let mut history = History::default();
        loop {
            let mut chunk = vec![0; 8];
            server.read_exact(&mut chunk)?;
            chunk.resize(u32::from_le_bytes(chunk[4..].try_into().unwrap()) as usize, 0);
            server.read_exact(&mut chunk[8..])?;
            let packets = faults.lock().unwrap().apply(chunk, &mut history);
            client.write_all(&packets.concat())?;
        }
    })
}
