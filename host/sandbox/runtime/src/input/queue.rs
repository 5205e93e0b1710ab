//! Bytes that wait to be read, with the times at which they arrived.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use inquisitor_values::{TimeSpan, Timestamp};

/// Bytes that arrive within this time share one entry. A serial port may deliver each byte by itself.
const RESOLUTION: TimeSpan = TimeSpan::from_millis(10);

/// A number of consecutive bytes, and when the first of them arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(crate) length: usize,
    pub(crate) time: Timestamp,
}

#[derive(Default)]
pub(super) struct Queue {
    bytes: BytesMut,
    arrivals: VecDeque<Arrival>,
}

impl Queue {
    pub(super) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the memory that the bytes and their times take.
    pub(super) fn size(&self) -> usize {
        self.bytes.len() + self.arrivals.len() * size_of::<Arrival>()
    }

    /// Returns when the first byte arrived, or `None` if the queue is empty.
    pub(super) fn oldest(&self) -> Option<Timestamp> {
        self.arrivals.front().map(|arrival| arrival.time)
    }

    pub(super) fn push(&mut self, bytes: &[u8], time: Timestamp) {
        self.bytes.extend_from_slice(bytes);
        match self.arrivals.back_mut() {
            Some(last) if time.since(last.time) < RESOLUTION => last.length += bytes.len(),
            _ => self.arrivals.push_back(Arrival { length: bytes.len(), time }),
        }
    }

    /// Removes up to `most` bytes from the front.
    pub(super) fn take(&mut self, most: usize) -> (Bytes, Vec<Arrival>) {
        let bytes = self.bytes.split_to(most.min(self.bytes.len())).freeze();
        let mut taken = Vec::new();
        let mut left = bytes.len();
        while left > 0
            && let Some(first) = self.arrivals.front_mut()
        {
            let length = left.min(first.length);
            taken.push(Arrival { length, time: first.time });
            left -= length;
            first.length -= length;
            if first.length == 0 {
                self.arrivals.pop_front();
            }
        }
        (bytes, taken)
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};
    use rand_chacha::ChaCha20Rng;

    use super::*;

    #[test]
    fn each_byte_keeps_its_place_and_its_time_however_it_is_read() {
        for seed in 0..100 {
            let mut random = ChaCha20Rng::seed_from_u64(seed);
            let mut queue = Queue::default();
            let mut sent = VecDeque::new();
            let mut now = Timestamp::EPOCH;
            for _ in 0..100 {
                now += TimeSpan::from_millis(random.random_range(0..15));
                let bytes = Vec::from_iter((0..random.random_range(1..9)).map(|_| random.random::<u8>()));
                sent.extend(bytes.iter().map(|byte| (*byte, now)));
                queue.push(&bytes, now);

                let (bytes, arrivals) = queue.take(random.random_range(0..9));
                let times = Vec::from_iter(arrivals.iter().flat_map(|part| vec![part.time; part.length]));
                assert_eq!(times.len(), bytes.len(), "seed {seed}");
                for (byte, time) in bytes.into_iter().zip(times) {
                    let (expected, arrived) = sent.pop_front().unwrap();
                    assert!(
                        byte == expected && time <= arrived && arrived.since(time) < RESOLUTION,
                        "seed {seed}"
                    );
                }
                assert_eq!(queue.len(), sent.len());
            }
        }
    }
}
