//! Simulates a recorded UDP peer. Unlike the bytes of a connection, each datagram must be equal as a whole.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::format::{Data, Turn};

#[derive(Debug, Default)]
pub(super) struct Peer {
    turns: Vec<Turn>,
    /// The index of the next turn in which the plugin must send.
    position: usize,
    /// The answers so far that the plugin has not received, each with the time at which it is due.
    answers: VecDeque<(Instant, Vec<u8>)>,
}

impl Peer {
    pub(super) fn add(&mut self, turns: Vec<Turn>) {
        self.turns.extend(turns);
    }

    pub(super) fn has_ended(&self) -> bool {
        self.position >= self.turns.len()
    }

    /// Takes a datagram from the plugin, and queues the answers that were recorded before its next one.
    ///
    /// # Errors
    /// Describes how the datagram differs from the recorded one.
    pub(super) fn send(&mut self, name: &str, bytes: &[u8]) -> Result<(), String> {
        if let Some(difference) = self.difference(name, bytes) {
            return Err(difference);
        }
        let mut due = Instant::now();
        while let Some(turn) = self.turns.get(self.position) {
            due += Duration::from_millis(turn.wait_ms.into());
            if !turn.receive.0.is_empty() {
                self.answers.push_back((due, turn.receive.0.clone()));
            }
            self.position += 1;
            if self.turns.get(self.position).is_some_and(|next| !next.send.0.is_empty()) {
                break;
            }
        }
        Ok(())
    }

    pub(super) fn next_due(&self) -> Option<Instant> {
        self.answers.front().map(|(due, _)| *due)
    }

    pub(super) fn receive(&mut self) -> Option<Vec<u8>> {
        self.answers.pop_front_if(|(due, _)| *due <= Instant::now()).map(|(_, bytes)| bytes)
    }

    /// Compares a datagram with the next recorded one. After the call has ended, `sent` is empty.
    pub(super) fn difference(&self, name: &str, sent: &[u8]) -> Option<String> {
        let recorded = self.turns.get(self.position).map(|turn| turn.send.clone()).unwrap_or_default();
        if recorded.0 == sent {
            return None;
        }
        let sent = Data(sent.to_vec());
        Some(format!("{name}, turn {}\n  recorded: {recorded}\n  sent:     {sent}", self.position + 1))
    }
}
