//! Derives the seeds that make generated data and the randomness of instruments reproducible.

use sha2::{Digest, Sha256};

/// Returns the seed for a step's randomness in one round. The seed depends only on the manifest, the step and
/// the round. An instrument with no other input therefore returns the same readings on any host and after any
/// interruption.
pub fn seed(manifest_digest: &str, instrument: &str, step: &str, round: u32) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in [manifest_digest, instrument, step] {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part.as_bytes());
    }
    // Round 0 is left out of the hash. An inquiry that runs once thus gets the same seed as the first round
    // of a continuous inquiry.
    if round > 0 {
        hash.update(round.to_le_bytes());
    }
    hash.finalize().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_round_draws_from_a_seed_of_its_own() {
        let first = seed("digest", "instrument", "step", 0);
        assert_ne!(first, seed("digest", "instrument", "step", 1));
        assert_ne!(seed("digest", "instrument", "step", 1), seed("digest", "instrument", "step", 2));
    }
}
