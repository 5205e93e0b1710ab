//! The cache of compiled code on disk. A file's name contains two digests. One covers the compiler's inputs:
//! the component, wasmtime's version and the settings. The other is a keyed digest of the file's own bytes.
//! Because both digests are in the name, a single rename stores the code and its digests atomically.
//!
//! Compiled code is machine code, so anyone who makes the host load a forged file escapes the sandbox. A file
//! is therefore loaded only if its keyed digest is valid under the host's secret key. This key is random and
//! stored in the same folder, and only the host's user can read it. The digest detects a damaged file, a file
//! from another host, and a file written by somebody who cannot read the key. Anyone who can read the key is
//! the host's own user and needs no forged file.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use hmac::{Hmac, KeyInit, Mac};
use inquisitor_os::file::persist;
use inquisitor_os::private;
use sha2::{Digest, Sha256};
use wasmtime::Engine;
use wasmtime::component::Component;

use crate::deserialize::{self, Verified};
use crate::error::RuntimeError;

const KEY_FILE: &str = "key";
const TEMPORARY: &str = "tmp-";
/// Temporary files older than this were left by hosts that crashed.
const MAX_AGE: Duration = Duration::from_secs(3600);
/// The file extension of compiled code.
pub(crate) const EXTENSION: &str = "cwasm";

/// The cache key of compiled code: a digest of the component and the engine settings, in lower-case hex.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Key(String);

/// The on-disk cache of compiled code.
#[derive(Debug)]
pub(crate) struct Cache {
    folder: PathBuf,
    secret: [u8; 32],
    settings: [u8; 32],
    limit: u64,
}

/// The number of files in the cache and their total size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Fill {
    pub(crate) files: u64,
    pub(crate) bytes: u64,
}

impl Cache {
    /// Opens the cache folder and reads its secret key, creating both if they do not exist.
    ///
    /// # Errors
    /// When the folder cannot be created or written, or belongs to another user.
    pub(crate) fn open(folder: &Path, limit: u64, engine: &Engine) -> Result<Self, RuntimeError> {
        let refuse = |message: String| RuntimeError::CacheDir { path: folder.to_path_buf(), message };
        let made = private::create_folder(folder);
        made.map_err(|error| refuse(format!("cannot make it: {error}")))?;
        let about = fs::metadata(folder).map_err(|error| refuse(error.to_string()))?;
        if !about.is_dir() {
            return Err(refuse("it is not a folder".to_owned()));
        }
        if !private::is_own(folder).map_err(|error| refuse(error.to_string()))? {
            return Err(refuse("it belongs to another user; choose a folder of this user's own".to_owned()));
        }
        if private::is_open_to_others(folder).unwrap_or(true) {
            private::close_folder(folder).map_err(|error| {
                refuse(format!("others may enter it and that cannot be changed: {error}"))
            })?;
        }
        let secret =
            secret(folder).map_err(|error| refuse(format!("cannot read or make its key: {error}")))?;
        remove_leftovers(folder);
        Ok(Self { folder: folder.to_path_buf(), secret, settings: settings_digest(engine), limit })
    }

    /// The key of a component's compiled code.
    pub(crate) fn key(&self, component: &[u8; 32]) -> Key {
        let mut hash = Sha256::new();
        hash.update(component);
        hash.update(self.settings);
        Key(hex::encode(hash.finalize()))
    }

    /// Memory-maps the compiled code for `key`, if this host has stored any. A file that fails verification
    /// is removed.
    pub(crate) fn load(&self, engine: &Engine, key: &Key) -> Option<Component> {
        for path in self.files_of(key) {
            match self.load_file(engine, key, &path) {
                Ok(component) => {
                    // Files are evicted by the time of their last use. If that time cannot be updated, this
                    // file may be evicted too early.
                    let _ = inquisitor_os::file::touch(&path);
                    return Some(component);
                }
                Err(reason) => {
                    tracing::warn!(file = %path.display(), %reason, "compiled code is not used and removed");
                    let _ = fs::remove_file(&path);
                }
            }
        }
        None
    }

    fn load_file(&self, engine: &Engine, key: &Key, path: &Path) -> Result<Component, String> {
        let named = path.file_stem().and_then(OsStr::to_str).and_then(|name| name.split_once('-'));
        let Some((_, named)) = named else { return Err("its name has no digest".to_owned()) };
        let named = hex::decode(named).map_err(|_| "its name has no digest".to_owned())?;
        let mut file = File::open(path).map_err(|error| error.to_string())?;
        let mac = self.digest(key, &mut file).map_err(|error| error.to_string())?;
        mac.verify_slice(&named).map_err(|_| "it was not written by this host, or is damaged".to_owned())?;
        deserialize::map(engine, &Verified::by_cache(path)).map_err(|error| format!("{error:#}"))
    }

    /// Creates a temporary file in the cache folder, so that it can later be renamed to its final name.
    ///
    /// # Errors
    /// When the folder cannot be written.
    pub(crate) fn temporary(&self) -> io::Result<tempfile::NamedTempFile> {
        tempfile::Builder::new().prefix(TEMPORARY).make_in(&self.folder, private::create_file)
    }

    /// Stores the compiler's output in the cache, and evicts old files to make room.
    ///
    /// # Errors
    /// When the file cannot be read or renamed.
    pub(crate) fn store(&self, key: &Key, written: tempfile::NamedTempFile) -> io::Result<()> {
        let digest = hex::encode(self.digest(key, &mut File::open(written.path())?)?.finalize().into_bytes());
        let path = self.folder.join(format!("{}-{digest}.{EXTENSION}", key.0));
        // Windows may refuse to replace a file that another host is reading. Its name says that it is the same.
        if let Err(error) = persist(written, &path)
            && !path.exists()
        {
            return Err(error);
        }
        self.evict(&path);
        Ok(())
    }

    pub(crate) fn fill(&self) -> Fill {
        self.files().into_iter().fold(Fill::default(), |fill, (_, _, bytes)| Fill {
            files: fill.files + 1,
            bytes: fill.bytes + bytes,
        })
    }

    fn digest(&self, key: &Key, file: &mut File) -> io::Result<Hmac<Sha256>> {
        let mut mac = Hmac::<Sha256>::new_from_slice(&self.secret)
            .map_err(|error| io::Error::other(format!("a key of 32 bytes: {error}")))?;
        mac.update(key.0.as_bytes());
        let mut buffer = vec![0; 256 << 10];
        loop {
            match file.read(&mut buffer)? {
                0 => return Ok(mac),
                read => mac.update(&buffer[..read]),
            }
        }
    }

    fn files_of(&self, key: &Key) -> Vec<PathBuf> {
        let prefix = format!("{}-", key.0);
        self.files()
            .into_iter()
            .map(|(path, _, _)| path)
            .filter(|path| {
                path.file_name().and_then(OsStr::to_str).is_some_and(|name| name.starts_with(&prefix))
            })
            .collect()
    }

    fn files(&self) -> Vec<(PathBuf, SystemTime, u64)> {
        let Ok(entries) = fs::read_dir(&self.folder) else { return Vec::new() };
        entries
            .flatten()
            .filter(|entry| entry.path().extension() == Some(OsStr::new(EXTENSION)))
            .filter_map(|entry| {
                let about = entry.metadata().ok()?;
                Some((entry.path(), about.modified().ok()?, about.len()))
            })
            .collect()
    }

    /// Removes the least recently used files, except `keep`, until the cache is within its size limit. A file
    /// that is memory-mapped stays usable after its removal.
    fn evict(&self, keep: &Path) {
        let mut files = self.files();
        let mut total: u64 = files.iter().map(|(_, _, bytes)| bytes).sum();
        files.sort_by_key(|(_, used, _)| *used);
        for (path, _, bytes) in files {
            if total <= self.limit {
                break;
            }
            if path != keep && fs::remove_file(&path).is_ok() {
                total -= bytes;
            }
        }
    }
}

/// Removes the temporary files of hosts that were killed while compiling.
fn remove_leftovers(folder: &Path) {
    // The file system has dated the files, and its clock may differ from that of this host.
    let Ok(now) = tempfile::tempfile_in(folder).and_then(|file| file.metadata()?.modified()) else { return };
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let written = entry.metadata().and_then(|about| about.modified());
        let is_old = written.is_ok_and(|written| now.duration_since(written).is_ok_and(|age| age > MAX_AGE));
        if is_old && entry.file_name().to_string_lossy().starts_with(TEMPORARY) {
            let _ = fs::remove_file(entry.path());
        }
    }
}

/// Returns a digest of wasmtime's version, the target, and all settings that affect the generated code.
pub(crate) fn settings_digest(engine: &Engine) -> [u8; 32] {
    struct Feed(Sha256);
    impl std::hash::Hasher for Feed {
        fn write(&mut self, bytes: &[u8]) {
            self.0.update(bytes);
        }
        fn finish(&self) -> u64 {
            0 // Never asked for: the whole digest is taken.
        }
    }
    let mut feed = Feed(Sha256::new());
    std::hash::Hash::hash(&engine.precompile_compatibility_hash(), &mut feed);
    feed.0.finalize().into()
}

/// Reads the host's key, or generates and writes one if there is none. Two hosts that start at once in one
/// folder get the same key.
fn secret(folder: &Path) -> io::Result<[u8; 32]> {
    let path = folder.join(KEY_FILE);
    let read = || -> io::Result<[u8; 32]> {
        if private::is_open_to_others(&path)? {
            return Err(io::Error::other("others may read the key; remove the folder, it is made anew"));
        }
        let bytes = fs::read(&path)?;
        bytes
            .try_into()
            .map_err(|_| io::Error::other("the key is damaged; remove the folder, it is made anew"))
    };
    match read() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        other => return other,
    }
    let drawn: [u8; 32] = rand::random();
    let mut draft = private::draft_in(folder)?;
    draft.write_all(&drawn)?;
    draft.as_file().sync_all()?;
    // The key that was written first is kept.
    match draft.persist_noclobber(&path).map_err(io::Error::from) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
        _ => read(),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

    use super::*;

    fn engine() -> Engine {
        crate::engine::for_compiling().unwrap()
    }

    fn compiled(cache: &Cache, engine: &Engine, text: &str) -> (Key, tempfile::NamedTempFile) {
        let bytes = wat::parse_str(text).unwrap();
        let key = cache.key(&Sha256::digest(&bytes).into());
        let mut file = cache.temporary().unwrap();
        file.write_all(&engine.precompile_component(&bytes).unwrap()).unwrap();
        (key, file)
    }

    #[test]
    fn what_was_stored_is_loaded_and_what_was_changed_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let engine = engine();
        let cache = Cache::open(folder.path(), 1 << 30, &engine).unwrap();
        let (key, file) = compiled(&cache, &engine, "(component)");
        assert!(cache.load(&engine, &key).is_none());
        cache.store(&key, file).unwrap();
        assert!(cache.load(&engine, &key).is_some());

        let path = cache.files_of(&key).remove(0);
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        let mut bytes = fs::read(&path).unwrap();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        fs::write(&path, bytes).unwrap();
        assert!(cache.load(&engine, &key).is_none(), "a changed file must not be loaded");
        assert!(!path.exists(), "a changed file is removed");
    }

    #[test]
    fn a_file_of_another_host_is_not_loaded() {
        let engine = engine();
        let (ours, theirs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let our_cache = Cache::open(ours.path(), 1 << 30, &engine).unwrap();
        let their_cache = Cache::open(theirs.path(), 1 << 30, &engine).unwrap();
        let (key, file) = compiled(&their_cache, &engine, "(component)");
        their_cache.store(&key, file).unwrap();
        let path = their_cache.files_of(&key).remove(0);
        fs::copy(&path, ours.path().join(path.file_name().unwrap())).unwrap();
        assert!(our_cache.load(&engine, &key).is_none());
    }

    #[test]
    fn a_file_of_another_component_is_not_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let engine = engine();
        let cache = Cache::open(folder.path(), 1 << 30, &engine).unwrap();
        let (key, file) = compiled(&cache, &engine, "(component)");
        cache.store(&key, file).unwrap();
        let path = cache.files_of(&key).remove(0);
        let other = cache.key(&[7; 32]);
        let name = path.file_name().unwrap().to_str().unwrap().replace(&key.0, &other.0);
        fs::rename(&path, folder.path().join(name)).unwrap();
        assert!(cache.load(&engine, &other).is_none());
    }

    #[test]
    fn the_folder_keeps_to_its_bound_and_the_newest_stays() {
        let folder = tempfile::tempdir().unwrap();
        let engine = engine();
        let cache = Cache::open(folder.path(), 1, &engine).unwrap();
        let (first, file) = compiled(&cache, &engine, "(component)");
        cache.store(&first, file).unwrap();
        let (second, file) = compiled(&cache, &engine, "(component (core module))");
        cache.store(&second, file).unwrap();
        assert_eq!(cache.fill().files, 1);
        assert!(cache.load(&engine, &second).is_some());
    }

    #[test]
    fn what_a_killed_host_left_is_removed() {
        let folder = tempfile::tempdir().unwrap();
        let [old, new] = ["tmp-old", "tmp-new"].map(|name| folder.path().join(name));
        for (path, age) in [(&old, 2 * MAX_AGE), (&new, Duration::ZERO)] {
            File::create(path).unwrap().set_modified(SystemTime::now() - age).unwrap();
        }
        Cache::open(folder.path(), 1, &engine()).unwrap();
        assert!(!old.exists() && new.exists());
    }

    #[test]
    fn the_key_outlives_the_process_and_is_private() {
        let folder = tempfile::tempdir().unwrap();
        let first = secret(folder.path()).unwrap();
        assert_eq!(secret(folder.path()).unwrap(), first);
        let path = folder.path().join(KEY_FILE);
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(secret(folder.path()).is_err());
    }

    #[test]
    fn an_open_folder_is_closed() {
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o755)).unwrap();
        Cache::open(folder.path(), 1, &engine()).unwrap();
        assert_eq!(fs::metadata(folder.path()).unwrap().mode() & 0o777, 0o700);
    }
}
