//! Snapshots: the whole applied state in one file, `snapshots/current.snap`.
//!
//! # Format
//! `INQSNAP` and a zero byte, the format as u32; the meta data's length as u32 and the meta data (postcard); then each row:
//! table u8, key length u32, key, value length u32, value; at last 255, the number of rows as u64 and the SHA-256 of all
//! bytes before it. Numbers are little-endian.
//!
//! # Long reads
//! The rows must be of one moment, so they are copied under one read transaction. While it is open, redb reuses no page. So
//! it is open only for the local copy, which writes some hundred megabytes a second; the slow transfer to another member
//! reads the file. Rows are streamed, so memory does not grow with the state.
//!
//! # Crashes
//! openraft purges the log up to a snapshot from another member before the snapshot's rows are in the state's file. So the
//! whole snapshot is synced to `snapshots/received.snap` before openraft hears of it. If a crash follows, the next start
//! installs it if the log no longer has its entries.

use std::fs::File;
use std::io::{BufReader, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use inquisitor_ledger::Hash;
use openraft::RaftSnapshotBuilder;
use sha2::{Digest, Sha256};

use crate::error::{ConductorError, Result};
use crate::raft::{LogId, Snapshot, SnapshotMeta, StorageError, TypeConfig};
use crate::state::head::{Head, read_membership};
use crate::state::rows::View;
use crate::state::store::StateStore;
use crate::state::table::{Row, Table};
use crate::storage::blobs::{none_if_missing, sync_dir};
use crate::storage::blocking::blocking;
use crate::storage::encoding::{decode, encode};
use crate::storage::volume::Volume;

const MAGIC: &[u8; 8] = b"INQSNAP\0";
/// The newest format. This program writes it, and reads all earlier ones. Format 2 added the table of manifests, 3 those of
/// pushed rows, 4 those of inquiries by manifest and of removed readings, 5 those of gathered rounds.
const FORMAT: u32 = 5;
/// Marks the end of the rows; no table has this number.
const END: u8 = u8::MAX;
/// Bytes of the meta data: members' names and addresses. Larger is damage, not data.
const MAX_META_BYTES: u32 = 1 << 20;
/// Bytes of one key or value. A value is at most a part of a command.
const MAX_ROW_BYTES: u32 = 64 << 20;
/// How often a full volume is looked at again.
const ROOM_LOOK: Duration = Duration::from_secs(5);
/// The last snapshot that was built or installed.
pub(crate) const CURRENT: &str = "current.snap";
/// A snapshot that came from another member and is not installed yet.
const RECEIVED: &str = "received.snap";

/// Builds snapshots beside a running state machine.
pub(crate) struct Builder {
    store: Arc<StateStore>,
    dir: PathBuf,
}

impl Builder {
    pub(crate) fn new(store: Arc<StateStore>, dir: PathBuf) -> Self {
        Self { store, dir }
    }
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    /// Waits while the volume has no room for a snapshot: an error would stop the member. Until then the log grows on.
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        loop {
            let (store, dir) = (self.store.clone(), self.dir.clone());
            let written = Arc::new(AtomicU64::new(0));
            let counted = written.clone();
            match blocking(move || build(&store, &dir, &counted)).await {
                Err(ConductorError::Io { source, .. }) if source.kind() == ErrorKind::StorageFull => {}
                built => return Ok(built?),
            }
            let needed = written.load(Ordering::Relaxed);
            tracing::warn!(
                needed_mib = needed >> 20,
                "the volume has no room for a snapshot, so the log grows on; enlarge the volume"
            );
            // At least once, as a quota may say no where the volume has room.
            tokio::time::sleep(ROOM_LOOK).await;
            while !Volume::of(&self.dir)?.has_room_for_accepted(needed) {
                tokio::time::sleep(ROOM_LOOK).await;
            }
        }
    }
}

/// Writes a file as long as its volume keeps the room that ending and removing inquiries takes.
struct LeavesRoom<'a> {
    file: &'a File,
    dir: &'a Path,
    written: &'a AtomicU64,
}

impl Write for LeavesRoom<'_> {
    fn write(&mut self, buffer: &[u8]) -> std::io::Result<usize> {
        if Volume::of(self.dir).is_ok_and(|volume| !volume.has_room_for_accepted(buffer.len() as u64)) {
            // These bytes are needed too. Without them, there would be room at once for all that was written.
            self.written.fetch_add(buffer.len() as u64, Ordering::Relaxed);
            return Err(ErrorKind::StorageFull.into());
        }
        let written = self.file.write(buffer)?;
        self.written.fetch_add(written as u64, Ordering::Relaxed);
        Ok(written)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.file.flush()
    }
}

fn build(store: &StateStore, dir: &Path, written: &AtomicU64) -> Result<Snapshot> {
    let view = View::new(store)?;
    let meta = meta(&view)?;
    let file =
        tempfile::NamedTempFile::new_in(dir).map_err(ConductorError::io("create a snapshot in", dir))?;
    write(&view, &meta, LeavesRoom { file: file.as_file(), dir, written })?;
    drop(view);
    // Once the snapshot is announced, the log may be purged up to it. So all rows in it must be in the state's file by then.
    store.flush()?;
    file.as_file().sync_all().map_err(ConductorError::io("sync", file.path()))?;
    make_current(dir, file.path(), &meta)?;
    current(dir)?.ok_or_else(|| ConductorError::damaged("the snapshot just written", "it is not there"))
}

/// The metadata of a snapshot of these rows.
pub(crate) fn meta(view: &View<'_>) -> Result<SnapshotMeta> {
    let last_log_id = Head::read(view)?.applied;
    Ok(SnapshotMeta {
        last_log_id,
        last_membership: read_membership(view)?,
        snapshot_id: format!(
            "{}-{}",
            last_log_id
                .map_or_else(|| "empty".to_owned(), |id| format!("{}-{}", id.leader_id.term, id.index)),
            uuid::Uuid::new_v4()
        ),
    })
}

/// Makes a whole and synced file the current snapshot, unless that is newer: another member's snapshot may be installed
/// while one is built here.
fn make_current(dir: &Path, path: &Path, meta: &SnapshotMeta) -> Result<()> {
    let held = File::open(dir).map_err(ConductorError::io("open", dir))?;
    held.lock().map_err(ConductorError::io("lock", dir))?;
    let current = dir.join(CURRENT);
    if read_meta(&current)?.is_some_and(|current| current.last_log_id > meta.last_log_id) {
        return Ok(());
    }
    std::fs::rename(path, &current).map_err(ConductorError::io("rename a snapshot to", &current))?;
    held.sync_all().map_err(ConductorError::io("sync", dir))
}

/// The metadata of the snapshot in a file; `None` if there is no file.
fn read_meta(path: &Path) -> Result<Option<SnapshotMeta>> {
    let file = none_if_missing(File::open(path)).map_err(ConductorError::io("open", path))?;
    file.map(|file| Ok(Reader::of_file(file)?.1)).transpose()
}

/// Hashes all bytes that are written or read through it.
pub(crate) struct Hashing<W> {
    inner: W,
    hasher: Sha256,
}

impl<W> Hashing<W> {
    pub(crate) fn new(inner: W) -> Self {
        Self { inner, hasher: Sha256::new() }
    }

    /// The inner writer or reader, and the SHA-256 of all bytes.
    pub(crate) fn into_parts(self) -> (W, Hash) {
        (self.inner, Hash(self.hasher.finalize().into()))
    }
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, buffer: &[u8]) -> std::io::Result<usize> {
        let written = self.inner.write(buffer)?;
        self.hasher.update(&buffer[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.inner.flush()
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let read = self.inner.read(buffer)?;
        self.hasher.update(&buffer[..read]);
        Ok(read)
    }
}

/// Writes a snapshot of all rows of the view.
pub(crate) fn write(view: &View<'_>, meta: &SnapshotMeta, file: impl Write) -> Result<()> {
    let failed = || ConductorError::io("write", Path::new(CURRENT));
    let mut out = Hashing::new(BufWriter::with_capacity(1 << 20, file));
    let meta = encode(meta)?;
    let mut rows = 0_u64;
    out.write_all(MAGIC).map_err(failed())?;
    out.write_all(&FORMAT.to_le_bytes()).map_err(failed())?;
    write_part(&mut out, &meta).map_err(failed())?;
    for &table in Table::ALL {
        for row in view.iter(table, &[])? {
            let (key, value) = row?;
            rows += 1;
            out.write_all(&[table as u8]).map_err(failed())?;
            write_part(&mut out, &key).map_err(failed())?;
            write_part(&mut out, &value).map_err(failed())?;
        }
    }
    out.write_all(&[END]).map_err(failed())?;
    out.write_all(&rows.to_le_bytes()).map_err(failed())?;
    let Hashing { mut inner, hasher } = out;
    inner.write_all(&hasher.finalize()).map_err(failed())?;
    inner.flush().map_err(failed())
}

fn write_part(out: &mut impl Write, part: &[u8]) -> std::io::Result<()> {
    let length = u32::try_from(part.len()).map_err(|_| std::io::ErrorKind::FileTooLarge)?;
    out.write_all(&length.to_le_bytes())?;
    out.write_all(part)
}

/// Reads a snapshot's rows one by one.
pub(crate) struct Reader<R> {
    input: Hashing<BufReader<R>>,
    rows: u64,
}

impl Reader<File> {
    /// Reads the head of a file, from its beginning.
    fn of_file(mut file: File) -> Result<(Self, SnapshotMeta)> {
        file.seek(SeekFrom::Start(0)).map_err(damaged)?;
        Self::new(file)
    }
}

impl<R: Read> Reader<R> {
    /// Reads the head.
    pub(crate) fn new(input: R) -> Result<(Self, SnapshotMeta)> {
        let input = Hashing::new(BufReader::with_capacity(1 << 20, input));
        let mut reader = Self { input, rows: 0 };
        let mut magic = [0; 8];
        reader.input.read_exact(&mut magic).map_err(damaged)?;
        if &magic != MAGIC {
            return Err(ConductorError::damaged(
                "the snapshot",
                "the file does not begin as a snapshot does",
            ));
        }
        let format = reader.number()?;
        if format > FORMAT {
            return Err(ConductorError::NewerFormat {
                what: "the snapshot".into(),
                found: format,
                supported: FORMAT,
            });
        }
        let meta = reader.part(MAX_META_BYTES)?;
        let meta = decode("the snapshot's head", &meta)?;
        Ok((reader, meta))
    }

    fn number(&mut self) -> Result<u32> {
        let mut bytes = [0; 4];
        self.input.read_exact(&mut bytes).map_err(damaged)?;
        Ok(u32::from_le_bytes(bytes))
    }

    fn part(&mut self, limit: u32) -> Result<Vec<u8>> {
        let length = self.number()?;
        if length > limit {
            return Err(ConductorError::damaged("the snapshot", format!("a part of {length} bytes")));
        }
        let mut part = vec![0; length as usize];
        self.input.read_exact(&mut part).map_err(damaged)?;
        Ok(part)
    }

    /// The next row. `None` at the end, once the number of rows and the hash are checked.
    pub(crate) fn row(&mut self) -> Result<Option<(Table, Row)>> {
        let mut tag = [0];
        self.input.read_exact(&mut tag).map_err(damaged)?;
        if tag[0] == END {
            let mut rows = [0; 8];
            self.input.read_exact(&mut rows).map_err(damaged)?;
            let computed: [u8; 32] = self.input.hasher.clone().finalize().into();
            let mut stored = [0; 32];
            self.input.read_exact(&mut stored).map_err(damaged)?;
            if u64::from_le_bytes(rows) != self.rows || computed != stored {
                return Err(ConductorError::damaged(
                    "the snapshot",
                    format!("its hash is {}, it says {}", Hash(computed), Hash(stored)),
                ));
            }
            return Ok(None);
        }
        let table = Table::ALL.get(usize::from(tag[0])).copied().ok_or_else(|| {
            ConductorError::damaged("the snapshot", format!("there is no table {}", tag[0]))
        })?;
        self.rows += 1;
        Ok(Some((table, (self.part(MAX_ROW_BYTES)?, self.part(MAX_ROW_BYTES)?))))
    }
}

impl<R: Read> Reader<R> {
    /// Called after the last row; nothing may follow. Returns the input.
    pub(crate) fn end(self) -> Result<R> {
        let mut input = self.input.inner;
        let mut more = [0];
        match input.read(&mut more).map_err(damaged)? {
            0 => Ok(input.into_inner()),
            _ => Err(ConductorError::damaged("the snapshot", "something follows its end")),
        }
    }
}

fn damaged(error: std::io::Error) -> ConductorError {
    ConductorError::damaged("the snapshot", error)
}

/// A file to receive a snapshot in; it vanishes when it is closed.
pub(crate) fn receive(dir: &Path) -> Result<File> {
    tempfile::tempfile_in(dir).map_err(ConductorError::io("create a file in", dir))
}

/// Checks a snapshot that came from another member, and stores it so that it outlasts a crash. Does nothing if it is stored
/// already.
pub(crate) fn keep_received(dir: &Path, file: &File, meta: &SnapshotMeta) -> Result<()> {
    let received = dir.join(RECEIVED);
    if matches!(read_meta(&received), Ok(Some(kept)) if kept == *meta) {
        return Ok(());
    }
    let (mut reader, stored) = Reader::of_file(file.try_clone().map_err(damaged)?)?;
    if &stored != meta {
        return Err(ConductorError::damaged("the snapshot", "it is another one than was announced"));
    }
    while reader.row()?.is_some() {}

    let mut copy =
        tempfile::NamedTempFile::new_in(dir).map_err(ConductorError::io("create a snapshot in", dir))?;
    let mut from = file;
    from.seek(SeekFrom::Start(0)).map_err(damaged)?;
    std::io::copy(&mut from, &mut copy).map_err(ConductorError::io("write", copy.path()))?;
    copy.as_file().sync_all().map_err(ConductorError::io("sync", copy.path()))?;
    copy.persist(&received).map_err(|error| ConductorError::io("write", &received)(error.error))?;
    sync_dir(dir).map_err(ConductorError::io("sync", dir))
}

/// Replaces the state by the snapshot that was received. All rows go in one transaction, so that there is no moment with half a
/// state.
pub(crate) fn install_received(store: &StateStore, dir: &Path) -> Result<()> {
    let received = dir.join(RECEIVED);
    let file = File::open(&received).map_err(ConductorError::io("open", &received))?;
    let (mut reader, meta) = Reader::of_file(file)?;
    store.replace(|rows| {
        while let Some((table, (key, value))) = reader.row()? {
            rows.put(table, &key, &value)?;
        }
        Ok(())
    })?;
    make_current(dir, &received, &meta)
}

/// Called at a start: removes copies that a crash left half written, and finishes an installation that it interrupted.
/// `purged` is the last entry that the log no longer has.
pub(crate) fn resume_install(store: &StateStore, dir: &Path, purged: Option<LogId>) -> Result<()> {
    let failed = || ConductorError::io("clear", dir);
    for file in std::fs::read_dir(dir).map_err(failed())? {
        let file = file.map_err(failed())?;
        // The prefix of `NamedTempFile`.
        if file.file_name().to_string_lossy().starts_with(".tmp") {
            std::fs::remove_file(file.path()).map_err(failed())?;
        }
    }
    let received = dir.join(RECEIVED);
    let Some(meta) = read_meta(&received)? else { return Ok(()) };
    let applied = Head::read(&View::new(store)?)?.applied;
    if applied < purged {
        tracing::info!("a snapshot of another member is installed, which an unclean stop had broken off");
        install_received(store, dir)
    } else if applied == meta.last_log_id {
        make_current(dir, &received, &meta)
    } else {
        // openraft had not begun to install it, so the log still has all that follows the state.
        std::fs::remove_file(&received).map_err(ConductorError::io("remove", &received))
    }
}

/// The last snapshot built or installed.
pub(crate) fn current(dir: &Path) -> Result<Option<Snapshot>> {
    let path = dir.join(CURRENT);
    let Some(meta) = read_meta(&path)? else { return Ok(None) };
    let file = File::open(&path).map_err(ConductorError::io("open", &path))?;
    Ok(Some(Snapshot { meta, snapshot: Box::new(tokio::fs::File::from_std(file)) }))
}
