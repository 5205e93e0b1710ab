//! Reads a file of the host again: before a step to search it for secrets, and after the step to hash and
//! copy it. Only the digest and a small copy are kept, for the next instrument that reads the same file.
//!
//! The step's own pass cannot be used for this, because a reader may unpack the file or seek in it. Instead,
//! the file's version is noted before the step reads it, and is compared after each pass. If the versions are
//! equal, the pass saw the same bytes as the step.

use std::fs::File;
use std::io::{self, Read as _, Write};
use std::sync::{Arc, OnceLock};

use inquisitor_attempts::Inquiry;
use inquisitor_attempts::recording::COMPRESSION_LEVEL;
use inquisitor_os::file::{self, Version};
use sha2::{Digest as _, Sha256};

use crate::context::Host;

/// The size in bytes of the largest file that gets a digest. A larger file is a database, of which a step
/// reads only a small part. Hashing it would take longer than the step.
const MAX_BYTES: u64 = 4 << 30;
const MAX_KEPT_COPY_BYTES: usize = 4 << 20;

/// The path and version of a file on the host, noted before a step reads the file.
#[derive(Clone)]
pub(crate) struct Original {
    /// The path, with its secrets resolved.
    path: String,
    version: Version,
    digest: Arc<OnceLock<String>>,
    copy: Arc<OnceLock<(String, Vec<u8>)>>,
}

impl Original {
    /// Records the file's path and current version. Returns `None` if the file cannot be read again. The
    /// result is always `None` for a continuous inquiry, which reads different bytes in every round.
    pub(crate) fn of(inquiry: &Inquiry, path: &str, file: &File) -> Option<Self> {
        if inquiry.plan.is_continuous() || !file.metadata().ok()?.is_file() {
            return None;
        }
        let version = file::version(file).ok()?;
        (version.bytes <= MAX_BYTES).then(|| Self {
            path: path.to_owned(),
            version,
            digest: Arc::default(),
            copy: Arc::default(),
        })
    }

    pub(super) fn bytes(&self) -> u64 {
        self.version.bytes
    }

    /// Returns whether the file still has this version.
    pub(crate) fn is_current(&self, host: &Host, inquiry: &Inquiry) -> bool {
        let file = host.open_file(inquiry, &self.path, None).ok();
        file.and_then(|file| file::version(&file).ok()) == Some(self.version)
    }

    /// Returns `None` if the file has changed since it was opened.
    pub(super) async fn digest(&self, host: &Host, inquiry: &Inquiry) -> Option<String> {
        if let Some(known) = self.digest.get() {
            return self.is_current(host, inquiry).then(|| known.clone());
        }
        let (digest, _) = self.read(host, inquiry, io::sink()).await?;
        Some(self.digest.get_or_init(|| digest).clone())
    }

    /// Writes the content to `output`, and returns the digest together with `output`. Returns `None` if the
    /// file has changed since it was opened.
    pub(super) async fn read<W: Write + Send + 'static>(
        &self,
        host: &Host,
        inquiry: &Inquiry,
        mut output: W,
    ) -> Option<(String, W)> {
        let (file, version) = (host.open_file(inquiry, &self.path, None).ok()?, self.version);
        host.threads
            .spawn_blocking(move || Some((digest(&file, version, &mut output)?, output)))
            .await
            .ok()?
    }

    /// Returns the file's digest, and `prefix` followed by the file's compressed content. Returns `None` if
    /// the file has changed since it was opened.
    pub(super) async fn copy(
        &self,
        host: &Host,
        inquiry: &Inquiry,
        prefix: Vec<u8>,
    ) -> Option<(String, Vec<u8>)> {
        if let Some(known) = self.copy.get() {
            return self.is_current(host, inquiry).then(|| known.clone());
        }
        let (digest, compressed) =
            self.read(host, inquiry, zstd::Encoder::new(prefix, COMPRESSION_LEVEL).ok()?).await?;
        let copy = (digest, compressed.finish().ok()?);
        if copy.1.len() <= MAX_KEPT_COPY_BYTES {
            self.copy.get_or_init(|| copy.clone());
        }
        Some(copy)
    }
}

fn digest(file: &File, version: Version, copy: &mut impl Write) -> Option<String> {
    let (mut hash, mut buffer, mut content) = (Sha256::new(), vec![0; 1 << 18], file.take(version.bytes));
    loop {
        match content.read(&mut buffer) {
            Ok(0) => return (file::version(file).ok()? == version).then(|| hex::encode(hash.finalize())),
            Ok(length) => {
                hash.update(&buffer[..length]);
                copy.write_all(&buffer[..length]).ok()?;
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(_) => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_changed_has_no_digest() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(b"abc").unwrap();
        let version = file::version(file.as_file()).unwrap();
        assert_eq!(
            digest(&file.reopen().unwrap(), version, &mut io::sink()),
            Some(inquisitor_manifest::digest(b"abc"))
        );
        file.write_all(b"d").unwrap();
        assert_eq!(digest(&file.reopen().unwrap(), version, &mut io::sink()), None);
    }
}
