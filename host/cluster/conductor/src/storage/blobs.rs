//! Content-addressed files for data that are too large for the log. Each file is named by its SHA-256.
//!
//! `blobs/ab/cdef…` holds the bytes whose digest is `abcdef…`. A blob never changes, so writing one twice is the same as
//! writing it once.

use std::collections::HashSet;
use std::fs::File;
use std::io::{BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use inquisitor_journal::JournalError;
use inquisitor_ledger::Hash;
use inquisitor_os::file::{drop_from_cache, is_unreadable, persist, sync_dir};
use inquisitor_resources::recent::RecentDigests;
use inquisitor_values::{Digest, MAX_BLOB_BYTES};
use parking_lot::{Mutex, MutexGuard};

use crate::error::{ConductorError, Result, chain};
use crate::storage::files::none_if_missing;
use crate::storage::hashing::Hashing;
use crate::storage::volume::{SpaceNeed, Volume};

/// A blob's modification time is renewed only if it is at least this old. The renewal happens when the blob
/// is stored again or a command refers to it, and protects the blob from being deleted as unused. Younger
/// files are left alone, so a blob that was just stored needs no extra work.
pub(crate) const RENEW_AFTER: Duration = Duration::from_secs(60);
/// Prefix of the name of a blob's file while it is written.
const INCOMING: &str = ".incoming-";
/// The extension of an empty file that marks a blob as lost, so that a member still knows the loss after a restart.
const LOST: &str = "lost";

#[derive(Debug, Clone)]
pub(crate) struct Blobs {
    dir: PathBuf,
    // This mutex is also held while a file's time is renewed and while a file is removed, so that the two
    // cannot overlap.
    totals: Arc<Mutex<Totals>>,
    /// Blobs that were recently stored, or stored again and found intact. A sweep never deletes them,
    /// whatever their modification time.
    recent: Arc<RecentDigests<Hash>>,
    /// Blobs whose folder [`Self::hold`] has recently synced to disk, so that it need not sync the folder
    /// again.
    synced: Arc<RecentDigests<Hash>>,
    /// The subfolders whose own directory entries are known to be durable. Each of the 256 subfolders is
    /// created only when its first blob arrives. Otherwise a short run would spend a tenth of its time on
    /// creating and removing them.
    durable_folders: Arc<Mutex<HashSet<PathBuf>>>,
    /// The blobs that the next sweep must check: new blobs, and blobs that were too recent for the last sweep
    /// to delete.
    candidates: Arc<Mutex<HashSet<Hash>>>,
    /// The blobs that the state refers to, and of which no sound copy was found.
    lost: Arc<Mutex<HashSet<Hash>>>,
    /// The number of damaged files that were replaced.
    repaired: Arc<AtomicU64>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) blobs: u64,
    pub(crate) bytes: u64,
}

impl Blobs {
    /// Creates the folder, removes temporary files that interrupted writes left behind, and counts the blobs.
    /// Blocking.
    pub(crate) fn open(dir: PathBuf) -> Result<Self> {
        std::fs::create_dir_all(&dir).map_err(ConductorError::io("create", &dir))?;
        let (totals, recent, synced, durable_folders, candidates) = Default::default();
        let blobs = Self {
            dir,
            totals,
            recent,
            synced,
            durable_folders,
            candidates,
            lost: Arc::default(),
            repaired: Arc::default(),
        };
        let mut totals = Totals::default();
        blobs.for_each(|path| {
            if digest_of(path).is_some() {
                totals.blobs += 1;
                totals.bytes += path.metadata()?.len();
            } else if path.extension().is_some_and(|extension| extension == LOST) {
                blobs.lost.lock().extend(digest_of(&path.with_extension("")));
            } else if path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(INCOMING)) {
                std::fs::remove_file(path)?;
            }
            Ok(())
        })?;
        *blobs.lock() = totals;
        Ok(blobs)
    }

    fn lock(&self) -> MutexGuard<'_, Totals> {
        self.totals.lock()
    }

    /// Returns the reason why the volume refuses a change. Returns `None` if the volume has room or cannot
    /// be queried.
    pub(crate) fn refusal(&self, need: SpaceNeed) -> Option<String> {
        if need == SpaceNeed::Any { None } else { Volume::of(&self.dir).ok()?.refusal(need) }
    }

    pub(crate) fn totals(&self) -> Totals {
        *self.lock()
    }

    /// Walks all files of the folder.
    fn for_each(&self, mut work: impl FnMut(&Path) -> std::io::Result<()>) -> Result<()> {
        folders(&self.dir).filter(|folder| folder.exists()).try_for_each(|folder| {
            let files = std::fs::read_dir(&folder);
            let walked = files.and_then(|mut files| files.try_for_each(|file| work(&file?.path())));
            walked.map_err(ConductorError::io("read", &folder))
        })
    }

    /// The digests of all blobs. Blocking.
    pub(crate) fn all(&self) -> Result<Vec<Hash>> {
        let mut all = Vec::new();
        self.for_each(|path| {
            all.extend(digest_of(path));
            Ok(())
        })?;
        Ok(all)
    }

    fn candidates(&self) -> MutexGuard<'_, HashSet<Hash>> {
        self.candidates.lock()
    }

    /// Returns the blobs that the next sweep must check, and clears that set. These are the blobs that were
    /// written since the last call, or were too recent to be removed.
    pub(crate) fn take_candidates(&self) -> HashSet<Hash> {
        std::mem::take(&mut self.candidates())
    }

    /// Removes a blob if its file's age is at least `than`, and the blob was not stored recently. Returns the
    /// blob's size if it was removed.
    pub(crate) fn remove_older(&self, digest: &Hash, than: Duration) -> Result<Option<u64>> {
        let mut totals = self.lock();
        let path = self.path(digest);
        let Some(modified) = modified(&path).map_err(ConductorError::io("read", &path))? else {
            return Ok(None);
        };
        if self.is_recent(digest) || age(modified) < than {
            self.candidates().insert(*digest);
            return Ok(None);
        }
        let bytes = self.size(digest)?;
        std::fs::remove_file(&path).map_err(ConductorError::io("remove", &path))?;
        totals.blobs = totals.blobs.saturating_sub(1);
        totals.bytes = totals.bytes.saturating_sub(bytes.unwrap_or(0));
        Ok(bytes)
    }

    /// Returns whether the blob was put recently, in which case it exists and will not be swept.
    pub(crate) fn is_recent(&self, digest: &Hash) -> bool {
        self.recent.has(digest)
    }

    /// Updates a file's modification time if that time is at least [`RENEW_AFTER`] ago. Returns whether the
    /// file exists.
    fn renew(&self, path: &Path) -> std::io::Result<bool> {
        let Some(modified) = modified(path)? else { return Ok(false) };
        if age(modified) < RENEW_AFTER {
            return Ok(true);
        }
        let _guard = self.lock();
        // The file may have been swept in the meantime.
        let Some(file) = none_if_missing(File::options().append(true).open(path))? else { return Ok(false) };
        file.set_modified(SystemTime::now()).map(|()| true)
    }

    fn path(&self, digest: &Hash) -> PathBuf {
        let text = digest.to_string();
        let (folder, file) = text.split_at(2);
        self.dir.join(folder).join(file)
    }

    /// Stores the bytes; they are durable when this returns. Blocking.
    pub(crate) fn put(&self, bytes: &[u8]) -> Result<Hash, JournalError> {
        self.put_as(Hash::digest(bytes), bytes)
    }

    /// Stores bytes that another member sent as the blob `digest`. Returns `false` and stores nothing if the
    /// bytes do not match the digest. Blocking.
    pub(crate) fn put_sent(&self, digest: Hash, bytes: &[u8]) -> Result<bool, JournalError> {
        if Hash::digest(bytes) != digest {
            return Ok(false);
        }
        self.put_as(digest, bytes).map(|_| true)
    }

    /// Stores bytes whose digest is known. Blocking.
    pub(crate) fn put_as(&self, digest: Hash, bytes: &[u8]) -> Result<Hash, JournalError> {
        let failed =
            |message: String| JournalError::Blob { digest: Digest::from_hex(digest.to_string()), message };
        if bytes.len() > MAX_BLOB_BYTES {
            return Err(failed(format!("{} bytes; at most {MAX_BLOB_BYTES} are allowed", bytes.len())));
        }
        if self.is_recent(&digest) {
            return Ok(digest);
        }
        let path = self.path(&digest);
        if self.renew(&path).map_err(|error| failed(chain(&error)))? {
            // The file exists, and was complete and on disk when it got its final name. A failing disk may
            // have damaged it since, so compare its content. If it differs, write it again, because a
            // successful put guarantees that the blob can be read.
            if std::fs::read(&path).is_ok_and(|stored| stored == bytes) {
                // The task that wrote this file may not have synced the folder yet, or its sync may have
                // failed.
                sync_dir(path.parent().unwrap_or(&self.dir)).map_err(|error| failed(chain(&error)))?;
                self.recent.note(digest);
                self.forget_loss(&digest);
                return Ok(digest);
            }
            tracing::warn!(blob = %digest, "a stored blob did not match its digest and is written anew");
            self.repaired.fetch_add(1, Ordering::Relaxed);
        }
        let file = self.write(&path, bytes).map_err(|error| failed(chain(&error)))?;
        let mut totals = self.lock();
        // A file may already exist, because another task stored the same bytes or because this write replaces
        // a damaged file. So adjust the totals only by the difference.
        let before = std::fs::metadata(&path).ok().map(|metadata| metadata.len());
        persist(file, &path).map_err(|error| failed(chain(&error)))?;
        totals.blobs += u64::from(before.is_none());
        totals.bytes = totals.bytes.saturating_sub(before.unwrap_or(0)) + bytes.len() as u64;
        drop(totals);
        self.candidates().insert(digest);
        sync_dir(path.parent().unwrap_or(&self.dir)).map_err(|error| failed(chain(&error)))?;
        self.recent.note(digest);
        self.forget_loss(&digest);
        Ok(digest)
    }

    /// Returns whether a blob with this digest is stored. Renews the file's modification time, so that the
    /// blob is not swept before a command that refers to it is applied.
    ///
    /// # Errors
    /// If the file system fails.
    pub(crate) fn hold(&self, digest: &Hash) -> std::io::Result<bool> {
        if self.is_recent(digest) {
            return Ok(true);
        }
        let path = self.path(digest);
        let is_there = self.renew(&path)?;
        // Remember which blobs were synced, because a sync takes milliseconds even if nothing in the folder
        // has changed.
        if is_there && !self.synced.has(digest) {
            sync_dir(path.parent().unwrap_or(&self.dir))?;
            self.synced.note(*digest);
        }
        Ok(is_there)
    }

    /// Creates a temporary file for a blob that arrives in pieces. Returns the file and the path to move it
    /// to once it is complete. Blocking.
    pub(crate) fn draft(&self, digest: &[u8; 32]) -> Result<(tempfile::NamedTempFile, PathBuf)> {
        let path = self.path(&Hash(*digest));
        let file = self.incoming(&path).map_err(ConductorError::io("create", &path))?;
        Ok((file, path))
    }

    /// Creates a temporary file in the folder of the blob's final `path`. Creates that folder first if
    /// necessary.
    fn incoming(&self, path: &Path) -> std::io::Result<tempfile::NamedTempFile> {
        let folder = path.parent().unwrap_or(&self.dir);
        let durable = || self.durable_folders.lock();
        if !durable().contains(folder) || !folder.exists() {
            std::fs::create_dir_all(folder)?;
            sync_dir(&self.dir)?;
            durable().insert(folder.to_owned());
        }
        tempfile::Builder::new().prefix(INCOMING).tempfile_in(folder)
    }

    /// Writes a temporary file and syncs it. The caller must rename the file to `path` and sync the folder.
    fn write(&self, path: &Path, bytes: &[u8]) -> std::io::Result<tempfile::NamedTempFile> {
        let mut file = self.incoming(path)?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        Ok(file)
    }

    /// Returns the size of a blob in bytes, or `None` if there is no blob with this digest. Blocking.
    pub(crate) fn size(&self, digest: &Hash) -> Result<Option<u64>> {
        let path = self.path(digest);
        let metadata =
            none_if_missing(std::fs::metadata(&path)).map_err(ConductorError::io("read", &path))?;
        Ok(metadata.map(|metadata| metadata.len()))
    }

    /// Reads at most `limit` bytes of a blob, starting at `offset`. The bytes are not verified here, because
    /// the receiver verifies the whole blob. Blocking.
    pub(crate) fn piece(&self, digest: &Hash, offset: u64, limit: usize) -> Result<Vec<u8>, JournalError> {
        let failed = |error: std::io::Error| {
            let message = match error.kind() {
                std::io::ErrorKind::NotFound => "it is not stored here".to_owned(),
                _ => error.to_string(),
            };
            JournalError::Blob { digest: Digest::from_hex(digest.to_string()), message }
        };
        let mut file = File::open(self.path(digest)).map_err(failed)?;
        file.seek(SeekFrom::Start(offset)).map_err(failed)?;
        let mut bytes = Vec::with_capacity(limit);
        file.take(limit as u64).read_to_end(&mut bytes).map_err(failed)?;
        Ok(bytes)
    }

    /// Reads a blob and verifies it against its digest. Blocking.
    ///
    /// # Errors
    /// [`JournalError::Damaged`] if the file is missing or differs.
    pub(crate) fn get(&self, digest: &str) -> Result<Vec<u8>, JournalError> {
        let digest = parse_digest(digest)?;
        let mut bytes = Vec::new();
        self.verify(&digest, |mut file, _| {
            file.read_to_end(&mut bytes)?;
            Ok(Hash::digest(&bytes))
        })?;
        Ok(bytes)
    }

    /// Verifies a blob like [`Self::get`], but from the disk and with little memory. Returns its size. Blocking.
    pub(crate) fn check(&self, digest: &Hash) -> Result<u64, JournalError> {
        self.verify(digest, |file, size| {
            drop_from_cache(&file, 0, size);
            let mut hashing = Hashing::new(std::io::sink());
            std::io::copy(&mut BufReader::with_capacity(64 << 10, file), &mut hashing)?;
            Ok(hashing.into_parts().1)
        })
    }

    /// Lets `hash` read a blob's file, and compares the result with the digest. Returns the blob's size.
    fn verify(
        &self,
        digest: &Hash,
        hash: impl FnOnce(File, u64) -> std::io::Result<Hash>,
    ) -> Result<u64, JournalError> {
        let mut size = 0;
        let is_sound = File::open(self.path(digest)).and_then(|file| {
            size = file.metadata()?.len();
            Ok(size <= MAX_BLOB_BYTES as u64 && hash(file, size)? == *digest)
        });
        if matches!(is_sound, Ok(true)) {
            self.forget_loss(digest);
            return Ok(size);
        }
        // Remove the blob from the recent blobs, so that the next put checks the file and repairs it.
        self.recent.forget(digest);
        let digest = Digest::from_hex(digest.to_string());
        match none_if_missing(is_sound) {
            // An error such as too many open files says nothing about the blob.
            Err(error) if !is_unreadable(&error) => {
                Err(JournalError::Blob { digest, message: error.to_string() })
            }
            _ => Err(JournalError::Damaged { digest }),
        }
    }

    /// Notes that no sound copy of a blob was found. Blocking.
    pub(crate) fn note_loss(&self, digest: Hash) {
        if self.lost.lock().insert(digest) {
            tracing::error!(blob = %digest, "stored data are damaged or missing; `inquisitor storage check` names them");
            // Without the marker, the first check after a restart finds the loss again.
            let marker = self.path(&digest).with_extension(LOST);
            let _ = self.incoming(&marker).map(|file| file.persist(&marker));
        }
    }

    pub(crate) fn forget_loss(&self, digest: &Hash) {
        if self.lost.lock().remove(digest) {
            let _ = std::fs::remove_file(self.path(digest).with_extension(LOST));
        }
    }

    pub(crate) fn is_lost(&self, digest: &Hash) -> bool {
        self.lost.lock().contains(digest)
    }

    pub(crate) fn lost(&self) -> HashSet<Hash> {
        self.lost.lock().clone()
    }

    pub(crate) fn repaired(&self) -> u64 {
        self.repaired.load(Ordering::Relaxed)
    }
}

pub(crate) fn parse_digest(digest: &str) -> Result<Hash, JournalError> {
    digest.parse().map_err(|error| JournalError::Blob { digest: shortened(digest), message: chain(&error) })
}

fn folders(dir: &Path) -> impl Iterator<Item = PathBuf> {
    (0..=u8::MAX).map(|first| dir.join(format!("{first:02x}")))
}

fn modified(path: &Path) -> std::io::Result<Option<SystemTime>> {
    none_if_missing(std::fs::metadata(path).and_then(|metadata| metadata.modified()))
}

/// Returns the time since `modified`. The result is zero for a time in the future, so setting the clock back
/// does not make a file look old.
fn age(modified: SystemTime) -> Duration {
    SystemTime::now().duration_since(modified).unwrap_or_default()
}

fn digest_of(path: &Path) -> Option<Hash> {
    let folder = path.parent()?.file_name()?.to_str()?;
    let file = path.file_name()?.to_str()?;
    format!("{folder}{file}").parse().ok()
}

/// Truncates a digest for use in an error message. A digest that comes from outside may be a text of any
/// length.
pub(crate) fn shortened(digest: &str) -> Digest {
    Digest::from_hex(digest.chars().take(80).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn store() -> (tempfile::TempDir, Blobs) {
        let dir = tempfile::tempdir().unwrap();
        let blobs = Blobs::open(dir.path().to_owned()).unwrap();
        (dir, blobs)
    }

    #[test]
    fn a_blob_comes_back_and_a_second_put_changes_nothing() {
        let (dir, blobs) = store();
        let digest = blobs.put(b"abc").unwrap();
        assert_eq!(digest.to_string(), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
        assert_eq!(blobs.put(b"abc").unwrap(), digest);
        assert!(blobs.hold(&digest).unwrap());
        assert!(!blobs.hold(&Hash::digest(b"x")).unwrap());
        assert_eq!(blobs.get(&digest.to_string()).unwrap(), b"abc");
        let files: Vec<_> = std::fs::read_dir(dir.path().join("ba")).unwrap().collect();
        assert_eq!(files.len(), 1, "no temporary file stays: {files:?}");
    }

    #[test]
    fn a_changed_file_is_never_given_out_and_a_put_mends_it() {
        let (dir, blobs) = store();
        let digest = blobs.put(b"abc").unwrap().to_string();
        std::fs::write(dir.path().join(&digest[..2]).join(&digest[2..]), b"abd").unwrap();
        let error = blobs.get(&digest).unwrap_err().to_string();
        assert!(error.contains(&digest) && error.contains("damaged"), "{error}");
        blobs.put(b"abc").unwrap();
        assert_eq!(blobs.get(&digest).unwrap(), b"abc");
    }

    #[test]
    fn what_is_no_digest_or_not_there_is_said() {
        let (_dir, blobs) = store();
        let missing = blobs.get(&Hash::digest(b"x").to_string()).unwrap_err().to_string();
        assert!(missing.contains("missing"), "{missing}");
        let wrong = blobs.get("../../etc/passwd").unwrap_err().to_string();
        assert!(wrong.contains("64 lower-case hexadecimal digits"), "{wrong}");
    }
}
