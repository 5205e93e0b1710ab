//! `wasi:random`: a seeded generator, and a second one for the secure bytes of a call that has its own entropy.

use inquisitor_values::Failure;
use rand::{Rng, SeedableRng as _};
use rand_chacha::ChaCha20Rng;
use wasmtime_wasi::p2::bindings::random::{insecure, insecure_seed, random};

use crate::ended::Ended;
use crate::guest::Guest;

/// The maximum number of random bytes in one call. Programs typically need only seeds and keys, and can call
/// again for more.
const MAX_RANDOM_BYTES: u64 = 64 << 10;

impl Guest {
    fn generator(&mut self) -> &mut ChaCha20Rng {
        let seed = &mut self.seed;
        self.random
            .get_or_insert_with(|| Box::new(ChaCha20Rng::from_seed(*seed.get_or_insert_with(rand::random))))
    }

    fn secure_generator(&mut self) -> &mut ChaCha20Rng {
        if let Some(entropy) = self.entropy.take() {
            self.secure_random =
                entropy.draw(&self.tape).map(|drawn| Box::new(ChaCha20Rng::from_seed(drawn)));
        }
        match self.secure_random {
            Some(ref mut generator) => generator,
            None => self.generator(),
        }
    }
}

fn random_bytes(generator: &mut ChaCha20Rng, length: u64) -> wasmtime::Result<Vec<u8>> {
    if length > MAX_RANDOM_BYTES {
        let what = "random bytes".to_owned();
        return Err(Ended(Failure::ResultLimit { what, limit: MAX_RANDOM_BYTES, asked: length }).into());
    }
    let mut bytes = vec![0; usize::try_from(length).unwrap_or_default()];
    generator.fill_bytes(&mut bytes);
    Ok(bytes)
}

impl random::Host for Guest {
    fn get_random_bytes(&mut self, length: u64) -> wasmtime::Result<Vec<u8>> {
        random_bytes(self.secure_generator(), length)
    }

    fn get_random_u64(&mut self) -> wasmtime::Result<u64> {
        Ok(self.secure_generator().next_u64())
    }
}

impl insecure::Host for Guest {
    fn get_insecure_random_bytes(&mut self, length: u64) -> wasmtime::Result<Vec<u8>> {
        random_bytes(self.generator(), length)
    }

    fn get_insecure_random_u64(&mut self) -> wasmtime::Result<u64> {
        Ok(self.generator().next_u64())
    }
}

impl insecure_seed::Host for Guest {
    fn insecure_seed(&mut self) -> wasmtime::Result<(u64, u64)> {
        Ok((self.generator().next_u64(), self.generator().next_u64()))
    }
}
