//! Signed checkpoints (<https://c2sp.org/tlog-checkpoint>), and proofs that carry one (<https://c2sp.org/tlog-proof>).

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::note::unverified_text;
use crate::{Checkpoint, Hash, NoteError, Signer, VerifierKey};

const PROOF_HEADER: &str = "c2sp.org/tlog-proof@v1";

/// A checkpoint in the form of a signed note. Parsing does not check any signature. Use
/// [`SignedCheckpoint::verify`] for that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedCheckpoint {
    origin: String,
    checkpoint: Checkpoint,
    note: String,
}

impl SignedCheckpoint {
    /// Signs a checkpoint of the ledger that is named `origin`.
    pub fn new(origin: &str, checkpoint: Checkpoint, signer: &Signer) -> Self {
        let text = format!("{origin}\n{}\n{}\n", checkpoint.size, BASE64.encode(checkpoint.root.0));
        Self { origin: origin.to_owned(), checkpoint, note: signer.sign(&text) }
    }

    /// The name of the ledger.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// The size and the root.
    pub fn checkpoint(&self) -> Checkpoint {
        self.checkpoint
    }

    /// Checks that `key` has signed this checkpoint.
    ///
    /// # Errors
    /// If the checkpoint has no valid signature from that key.
    pub fn verify(&self, key: &VerifierKey) -> Result<(), NoteError> {
        key.open(&self.note).map(drop)
    }
}

impl fmt::Display for SignedCheckpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.note)
    }
}

impl FromStr for SignedCheckpoint {
    type Err = NoteError;

    fn from_str(note: &str) -> Result<Self, NoteError> {
        // Any lines after the origin, the size and the root are extensions, which a reader may ignore.
        let mut lines = unverified_text(note)?.lines();
        let mut parsed = || {
            let origin = lines.next().filter(|origin| !origin.is_empty())?.to_owned();
            let checkpoint = Checkpoint { size: number(lines.next()?)?, root: hash(lines.next()?)? };
            Some(Self { origin, checkpoint, note: note.to_owned() })
        };
        parsed().ok_or(NoteError::Malformed("a checkpoint"))
    }
}

/// A proof that an entry is in a ledger, together with the signed checkpoint against which the proof is
/// verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlogProof {
    /// Extra data that the signature does not cover. A host puts the bytes of the entry here.
    pub extra: Option<Vec<u8>>,
    /// The position of the entry.
    pub index: u64,
    /// The audit path, for [`crate::verify_inclusion`].
    pub path: Vec<Hash>,
    /// The checkpoint.
    pub signed: SignedCheckpoint,
}

impl fmt::Display for TlogProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{PROOF_HEADER}")?;
        self.extra.iter().try_for_each(|extra| writeln!(f, "extra {}", BASE64.encode(extra)))?;
        writeln!(f, "index {}", self.index)?;
        self.path.iter().try_for_each(|hash| writeln!(f, "{}", BASE64.encode(hash.0)))?;
        write!(f, "\n{}", self.signed)
    }
}

impl FromStr for TlogProof {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        let parsed = || {
            let (proof, note) = text.split_once("\n\n")?;
            let mut lines = proof.split('\n').peekable();
            lines.next_if_eq(&PROOF_HEADER)?;
            let extra =
                lines.next_if(|line| line.starts_with("extra ")).map(|line| BASE64.decode(&line[6..]));
            Some(Self {
                extra: extra.transpose().ok()?,
                index: number(lines.next()?.strip_prefix("index ")?)?,
                path: lines.map(hash).collect::<Option<_>>()?,
                signed: note.parse().ok()?,
            })
        };
        parsed().ok_or(NoteError::Malformed("a tlog-proof"))
    }
}

/// Parses a number that has no sign and no leading zeros.
fn number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number: &u64| number.to_string() == text)
}

fn hash(text: &str) -> Option<Hash> {
    BASE64.decode(text).ok()?.try_into().ok().map(Hash)
}
