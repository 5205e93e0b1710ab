//! Generates secrets.

use rand::Rng as _;

/// The prefix of every generated key. It lets scanners for leaked secrets recognize the key.
const PREFIX: &str = "inq_";
/// The number of random characters after the prefix. 43 characters from an alphabet of 62 give just over 256
/// random bits.
const DRAWN: usize = 43;

/// Generates the secret of a new key. The secret is shown once and never stored.
pub(crate) fn draw_secret() -> String {
    const ALPHABET: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    let mut rng = rand::rng();
    let mut secret = String::with_capacity(PREFIX.len() + DRAWN);
    secret.push_str(PREFIX);
    while secret.len() < PREFIX.len() + DRAWN {
        // Take six random bits, and discard values that are too large for the alphabet, so that all
        // characters are equally likely.
        let drawn = (rng.next_u32() >> 26) as usize;
        if let Some(&character) = ALPHABET.get(drawn) {
            secret.push(char::from(character));
        }
    }
    secret
}
