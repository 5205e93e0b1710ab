//! Damages good messages at random, to fuzz a parser.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

/// Bytes that often stand for a length, a sign or the end of something.
const TELLING_BYTES: [u8; 10] = [0, 1, 0x7f, 0x80, 0x84, 0xff, b'-', b'.', b'9', b'\n'];

/// Returns a message with a few bytes changed, added or removed. The same seed gives the same damage.
///
/// ```
/// # use inquisitor_sdk::testing::damaged;
/// assert_eq!(damaged(b"+4.5E+00\n", 7), damaged(b"+4.5E+00\n", 7));
/// assert!((0..10).any(|seed| damaged(b"+4.5E+00\n", seed) != b"+4.5E+00\n"));
/// ```
pub fn damaged(message: &[u8], seed: u64) -> Vec<u8> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut below = |bound: usize| random.next_u32() as usize % bound;
    let mut bytes = message.to_vec();
    for _ in 0..=below(3) {
        if bytes.is_empty() {
            break;
        }
        let start = below(bytes.len());
        let end = bytes.len().min(start + 1 + below(8));
        match below(7) {
            0 => bytes[start] ^= 1 << below(8),
            1 => bytes[start] = TELLING_BYTES[below(TELLING_BYTES.len())],
            2 => bytes[start..end].fill(TELLING_BYTES[below(TELLING_BYTES.len())]),
            3 => bytes.insert(start, below(256) as u8),
            4 => bytes = [&bytes[..start], &bytes[end..]].concat(),
            5 => bytes = [&bytes[..end], &bytes[start..]].concat(),
            _ => bytes.truncate(start),
        }
    }
    bytes
}
