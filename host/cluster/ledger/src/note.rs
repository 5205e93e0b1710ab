//! Signed notes with Ed25519 (<https://c2sp.org/signed-note>): a text, an empty line, and a line for each signature.

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};
use sha2::{Digest as _, Sha256};

/// The name of every key that this program signs with. It does not depend on the name of the ledger (its
/// origin), so that one key can sign many ledgers.
const KEY_NAME: &str = "inquisitor";
/// The byte that identifies Ed25519 as the signature algorithm.
const ALGORITHM: u8 = 1;
/// The maximum number of signatures on a note. Witnesses may add their own signatures.
const MAX_SIGNATURES: usize = 100;
const SIGNATURE_LINE: &str = "\u{2014} ";

/// Why a key, a note or a proof is not valid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NoteError {
    /// The text is not a list of private keys.
    #[error(
        "a ledger key is 32 bytes in Base64, as `openssl rand -base64 32` prints them; commas separate several keys"
    )]
    PrivateKey,
    /// The text is not a verifier key.
    #[error(
        "a verifier key looks like `inquisitor+1a2b3c4d+AT…`, as `inquisitor ledger key` prints it; copy all of it"
    )]
    VerifierKey,
    /// The text is not in the expected format, which the field names.
    #[error("it is not {0}")]
    Malformed(&'static str),
    /// The key has not signed the note.
    #[error("it has no signature of the key {0}")]
    Unsigned(VerifierKey),
    /// The key's signature does not match the note's text.
    #[error("the signature of the key {0} does not match its text")]
    BadSignature(VerifierKey),
}

/// A public key with its name. Its text form is `name+id+key`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifierKey {
    name: String,
    public: [u8; 32],
}

impl VerifierKey {
    fn id(&self) -> [u8; 4] {
        let hash =
            Sha256::new().chain_update(&self.name).chain_update([b'\n', ALGORITHM]).chain_update(self.public);
        let hash = hash.finalize();
        [hash[0], hash[1], hash[2], hash[3]]
    }

    /// Verifies this key's signature on a note, and returns the note's text. Signatures of other keys are
    /// ignored.
    ///
    /// # Errors
    /// If the note is malformed, or has no valid signature of this key.
    pub fn open<'a>(&self, note: &'a str) -> Result<&'a str, NoteError> {
        let (text, signatures) = parts(note)?;
        let own = signatures.iter().filter(|(name, _)| *name == self.name);
        let signature = own.into_iter().find_map(|(_, signature)| signature.strip_prefix(&self.id()));
        let signature = signature.ok_or_else(|| NoteError::Unsigned(self.clone()))?;
        match UnparsedPublicKey::new(&ED25519, self.public).verify(text.as_bytes(), signature) {
            Ok(()) => Ok(text),
            Err(_) => Err(NoteError::BadSignature(self.clone())),
        }
    }
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = BASE64.encode([&[ALGORITHM][..], &self.public].concat());
        write!(f, "{}+{}+{key}", self.name, hex::encode(self.id()))
    }
}

impl FromStr for VerifierKey {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        let parsed = || {
            let (name, rest) = text.trim().split_once('+')?;
            let (id, key) = rest.split_once('+')?;
            let public = BASE64.decode(key).ok()?.strip_prefix(&[ALGORITHM])?.try_into().ok()?;
            let is_name =
                !name.is_empty() && !name.contains(|one: char| one.is_whitespace() || one.is_control());
            Some(Self { name: name.to_owned(), public }).filter(|key| is_name && hex::encode(key.id()) == id)
        };
        parsed().ok_or(NoteError::VerifierKey)
    }
}

/// The private keys of a ledger. The first is the current key. The other keys also sign, so that verifiers
/// can switch keys during a rotation.
pub struct Signer(Vec<(VerifierKey, Ed25519KeyPair)>);

impl Signer {
    /// Returns the text form of the private key that has this random seed.
    pub fn key_text(seed: &[u8; 32]) -> String {
        BASE64.encode(seed)
    }

    /// The verifier keys, the current one first. There is at least one.
    pub fn verifier_keys(&self) -> impl Iterator<Item = &VerifierKey> {
        self.0.iter().map(|(verifier, _)| verifier)
    }

    /// Signs `text`, which must end with a newline, and returns the note.
    pub fn sign(&self, text: &str) -> String {
        self.0.iter().fold(format!("{text}\n"), |note, (verifier, pair)| {
            let signature = [&verifier.id(), pair.sign(text.as_bytes()).as_ref()].concat();
            format!("{note}{SIGNATURE_LINE}{} {}\n", verifier.name, BASE64.encode(signature))
        })
    }
}

impl FromStr for Signer {
    type Err = NoteError;

    /// Reads private keys that are separated by commas or white space.
    fn from_str(text: &str) -> Result<Self, NoteError> {
        let key = |text: &str| {
            let pair = Ed25519KeyPair::from_seed_unchecked(&BASE64.decode(text).ok()?).ok()?;
            let public = pair.public_key().as_ref().try_into().ok()?;
            Some((VerifierKey { name: KEY_NAME.to_owned(), public }, pair))
        };
        let texts = text.split(|one: char| one == ',' || one.is_whitespace()).filter(|text| !text.is_empty());
        let keys = texts.map(key).collect::<Option<Vec<_>>>();
        keys.filter(|keys| (1..=MAX_SIGNATURES).contains(&keys.len())).map(Self).ok_or(NoteError::PrivateKey)
    }
}

/// Returns the text of a note without verifying any signature.
pub(crate) fn unverified_text(note: &str) -> Result<&str, NoteError> {
    Ok(parts(note)?.0)
}

/// A parsed signature line: the name of the key, and the bytes of the key's id followed by the signature.
type Signature<'a> = (&'a str, Vec<u8>);

fn parts(note: &str) -> Result<(&str, Vec<Signature<'_>>), NoteError> {
    let parsed = || {
        let end = note.rfind("\n\n")?;
        let lines = note[end + 2..].strip_suffix('\n')?.split('\n');
        let signatures = lines.take(MAX_SIGNATURES + 1).map(|line| {
            let (name, signature) = line.strip_prefix(SIGNATURE_LINE)?.split_once(' ')?;
            Some((name, BASE64.decode(signature).ok()?))
        });
        let signatures: Vec<_> = signatures.collect::<Option<_>>()?;
        let is_plain = !note.contains(|one: char| one < ' ' && one != '\n');
        (is_plain && signatures.len() <= MAX_SIGNATURES).then_some((&note[..=end], signatures))
    };
    parsed().ok_or(NoteError::Malformed("a signed note"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn signer(seeds: &[u8]) -> Signer {
        let keys: Vec<String> = seeds.iter().map(|seed| Signer::key_text(&[*seed; 32])).collect();
        keys.join(",\n").parse().unwrap()
    }

    fn key(seed: u8) -> VerifierKey {
        signer(&[seed]).verifier_keys().next().unwrap().to_string().parse().unwrap()
    }

    #[test]
    fn during_a_rotation_both_keys_open_the_note() {
        let note = signer(&[2, 1]).sign("one\n\ntwo\n");
        assert_eq!([key(1).open(&note), key(2).open(&note)], [Ok("one\n\ntwo\n"), Ok("one\n\ntwo\n")]);
        assert_eq!(key(3).open(&note), Err(NoteError::Unsigned(key(3))));
    }

    #[test]
    fn a_changed_text_is_refused() {
        let note = signer(&[1]).sign("one\n").replacen("one", "two", 1);
        assert_eq!(key(1).open(&note), Err(NoteError::BadSignature(key(1))));
    }

    #[test]
    fn a_text_without_a_signature_is_no_note() {
        for note in ["", "one\n", "one\n\n", "one\n\n\n", "one\n\n\u{2014} name\n"] {
            assert_eq!(key(1).open(note), Err(NoteError::Malformed("a signed note")), "{note:?}");
        }
    }

    #[test]
    fn keys_that_are_cut_off_or_mixed_up_are_refused() {
        let (private, public) = (Signer::key_text(&[1; 32]), key(1).to_string());
        for wrong in ["", &private[4..], &public] {
            assert_eq!(wrong.parse::<Signer>().err(), Some(NoteError::PrivateKey));
        }
        for wrong in ["", &public[1..], &public[..public.len() - 4], &private] {
            assert_eq!(wrong.parse::<VerifierKey>(), Err(NoteError::VerifierKey));
        }
    }
}
