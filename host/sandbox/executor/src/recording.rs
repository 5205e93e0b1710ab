//! Turns the tape of a call (the log of everything that the instrument read) into a recording, or into the
//! reason why the call has no recording.

use std::cell::RefCell;

use inquisitor_attempts::recording::{
    COMPRESSION_LEVEL, EarlierCalls, KeptFile, MAX_TAPE_BYTES, Recording, SessionUse, StoredTape,
};
use inquisitor_attempts::{AttemptStore, Inquiry, JournalError};
use inquisitor_codec::MAX_INLINE_READINGS_BYTES;
use inquisitor_net::redact::Redactor;
use inquisitor_policy::Recordings;
use inquisitor_runtime::Tape;
use inquisitor_runtime::request::Limits;
use inquisitor_sources::{FileCopy, Host};
use zstd::bulk::Compressor;

use crate::request::Prepared;

/// A tape larger than this is compressed on a blocking thread. Compressing a tape of this size takes about
/// 0.2 ms.
const SMALL_TAPE: usize = 64 << 10;

/// A tape of up to this size is only minimally compressed. It then stays similar to the tapes of other
/// rounds, which are stored together with it.
const SHORT_TAPE: usize = 1 << 10;

/// The tape of a call (the log of everything that the instrument read), and how the call used its session.
#[derive(Clone, Default)]
pub(crate) struct Taped {
    pub(crate) tape: Tape,
    pub(crate) session: SessionUse,
    pub(crate) earlier: EarlierCalls,
}

/// Creates the tape for a call. The tape is held in the host's memory, so it is limited to the maximum size
/// of a result.
pub(crate) fn new_tape(limits: &Limits) -> Tape {
    Tape::recording(usize::try_from(limits.result_bytes).unwrap_or(usize::MAX).min(MAX_TAPE_BYTES))
}

fn compress(tape: &[u8]) -> std::io::Result<Vec<u8>> {
    thread_local! {
        /// A reusable compressor. Creating a zstd context takes longer than compressing a short tape.
        static SHORT: RefCell<Compressor<'static>> = RefCell::default();
    }
    if tape.len() > SHORT_TAPE {
        return zstd::bulk::compress(tape, COMPRESSION_LEVEL);
    }
    SHORT.with_borrow_mut(|zstd| {
        zstd.set_compression_level(zstd::zstd_safe::min_c_level()).and_then(|()| zstd.compress(tape))
    })
}

/// A recording whose blobs are not stored yet.
pub(crate) enum Captured {
    Whole { compressed: Vec<u8>, session: SessionUse, earlier: EarlierCalls, files: Option<Vec<FileCopy>> },
    Missing { why: String, digest: Option<String> },
}

impl Captured {
    pub(crate) async fn of(host: &Host, inquiry: &Inquiry, prepared: &Prepared, taped: Taped) -> Self {
        let Some(tape) = taped.tape.take() else {
            return Self::missing("the instrument read more than a recording holds");
        };
        let is_small = tape.len() <= SMALL_TAPE;
        let policy = inquiry.bounds.recordings;
        let secrets = prepared.redactor.clone();
        let work = move || Self::of_tape(&tape, &taped, &secrets, policy);
        let mut captured = match is_small {
            true => work(),
            false => host.threads.spawn_blocking(work).await.unwrap_or_else(Self::missing),
        };
        let data = prepared.data.as_ref().filter(|_| !prepared.request.tapes_rows);
        if let (Self::Whole { files, .. }, Some(data)) = (&mut captured, data) {
            match data.copy_files(host, inquiry).await {
                Ok(copies) => *files = Some(copies),
                Err(path) => return Self::missing(format!("the file {path} changed while the step read it")),
            }
        }
        captured
    }

    fn of_tape(tape: &[u8], taped: &Taped, secrets: &Redactor, policy: Recordings) -> Self {
        // A tape with a secret gets no digest either, because an attacker could use the digest to test
        // guesses of the secret.
        if secrets.is_in(tape) {
            return Self::missing("what the instrument read held a secret, so it was not recorded");
        }
        match policy {
            Recordings::Digests => Self::Missing {
                why: "the tenant's policy keeps only digests".to_owned(),
                digest: Some(inquisitor_manifest::digest(tape)),
            },
            Recordings::Whole => compress(tape).map_or_else(Self::missing, |compressed| Self::Whole {
                compressed,
                session: taped.session,
                earlier: taped.earlier,
                files: None,
            }),
        }
    }

    fn missing(why: impl std::fmt::Display) -> Self {
        Self::Missing { why: why.to_string(), digest: None }
    }

    /// Returns the number of bytes that the recording will occupy on disk.
    pub(crate) fn bytes(&self) -> usize {
        let Self::Whole { compressed, files, .. } = self else { return 0 };
        compressed.len() + files.iter().flatten().map(|file| file.blob.len()).sum::<usize>()
    }

    pub(crate) async fn store(self, store: &dyn AttemptStore) -> Result<Recording, JournalError> {
        let (compressed, session, earlier, copies) = match self {
            Self::Whole { compressed, session, earlier, files } => (compressed, session, earlier, files),
            Self::Missing { why, digest } => return Ok(Recording::Missing { why, digest }),
        };
        // Store a small tape inline in the record. A blob must first reach the disks of a majority of
        // members, which takes longer than a small observation itself.
        let tape = match compressed.len() {
            ..=MAX_INLINE_READINGS_BYTES => StoredTape::inline(&compressed),
            _ => StoredTape::Blob(store.put_blob(compressed).await?),
        };
        let mut files = copies.is_some().then(Vec::new);
        for FileCopy { path, sha256, blob } in copies.into_iter().flatten() {
            files.get_or_insert_default().push(KeptFile { path, sha256, blob: store.put_blob(blob).await? });
        }
        Ok(Recording::Kept { tape, session, earlier, files })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing(tape: &[u8], policy: Recordings) -> Option<(String, Option<String>)> {
        match Captured::of_tape(tape, &Taped::default(), &Redactor::new(["hunter22".to_owned()]), policy) {
            Captured::Whole { .. } => None,
            Captured::Missing { why, digest } => Some((why, digest)),
        }
    }

    #[test]
    fn a_tape_with_a_secret_leaves_neither_bytes_nor_a_digest() {
        assert_eq!(missing(b"welcome", Recordings::Whole), None);
        for policy in [Recordings::Whole, Recordings::Digests] {
            for tape in [&b"token=hunter22"[..], b"Basic aHVudGVyMjI="] {
                let (why, digest) = missing(tape, policy).unwrap();
                assert!(why.contains("held a secret") && digest.is_none(), "{why}");
            }
        }
    }

    #[test]
    fn a_policy_may_keep_the_digest_alone() {
        let (_, digest) = missing(b"welcome", Recordings::Digests).unwrap();
        assert_eq!(digest, Some(inquisitor_manifest::digest(b"welcome")));
    }
}
