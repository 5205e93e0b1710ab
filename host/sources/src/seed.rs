//! Derives the seeds that make generated data and the randomness of instruments reproducible.

use sha2::{Digest, Sha256};

/// The seed of a step's randomness in one round. It depends on the manifest and the round alone. So instruments without other
/// input bring the same readings on any host and after any interruption.
pub fn seed(manifest_digest: &str, instrument: &str, step: &str, round: u32) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in [manifest_digest, instrument, step] {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part.as_bytes());
    }
    // Round 0 adds nothing: an inquiry that runs once and the first round of a continuous one get the same seed.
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
