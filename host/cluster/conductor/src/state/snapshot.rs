//! Snapshots: the whole applied state as a stream of rows.
//!
//! No separate snapshot is kept on the disk, because the state's file serves as one. Building a snapshot only
//! flushes the newest rows to that file. The rows are read when a member needs them, and go straight to the
//! network.
//!
//! # Format
//! Numbers are little-endian. A snapshot consists of:
//! 1. `INQSNAP`, a zero byte, and the format as u32.
//! 2. The metadata's length as u32, and the metadata in postcard.
//! 3. For each row: the table as u8, the key's length as u32, the key, the value's length as u32, and the
//!    value.
//! 4. The byte 255, the number of rows as u64, and the SHA-256 of all preceding bytes.
//!
//! # Long reads
//! The rows must be consistent, so they are read in one transaction. While it is open, redb reuses no page,
//! and the file grows by what is written meanwhile. Memory use does not grow with the size of the state.
//!
//! # Crashes
//! When a snapshot arrives from another member, openraft purges the log before the snapshot's rows are in the
//! state's file. So the whole snapshot is synced to `snapshots/received.snap` before it is passed to
//! openraft. After a crash, the next start installs that file if the log has been purged beyond the last
//! entry that the state contains.

use std::borrow::Cow;
use std::fs::File;
use std::io::{BufReader, Read, Write};
use std::path::Path;
use std::sync::Arc;

use inquisitor_ledger::Hash;
use inquisitor_os::file::sync_dir;
use inquisitor_values::DataFormat;
use openraft::RaftSnapshotBuilder;
use tempfile::NamedTempFile;

use crate::error::{ConductorError, Result};
use crate::raft::{LogId, Snapshot, SnapshotData, SnapshotMeta, StorageError, TypeConfig};
use crate::state::file::FileReader;
use crate::state::head::{Head, read_format, read_membership};
use crate::state::rows::View;
use crate::state::store::StateStore;
use crate::state::table::{Row, Table};
use crate::storage::blocking::blocking;
use crate::storage::compression::MAX_ROW_BYTES;
use crate::storage::encoding::{decode, encode};
use crate::storage::format::SNAPSHOT;
use crate::storage::hashing::Hashing;

const MAGIC: &[u8; 8] = b"INQSNAP\0";
/// Marks the end of the rows; no table has this number.
const END: u8 = u8::MAX;
/// The most bytes of a snapshot's metadata, which hold the members' names and addresses. A larger length
/// means that the snapshot is damaged.
const MAX_META_BYTES: u32 = 1 << 20;
/// The file name of a snapshot that came from another member and is not installed yet.
const RECEIVED: &str = "received.snap";

/// Builds snapshots while the state machine keeps running.
pub(crate) struct Builder(pub(crate) Arc<StateStore>);

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        let store = self.0.clone();
        Ok(blocking(move || of(store.flushed()?)).await?)
    }
}

/// Returns the state file's content as a snapshot. Rows that are only in memory are left out. A snapshot must
/// contain only durable rows, because the log may be purged up to it.
pub(crate) fn of(file: FileReader) -> Result<Snapshot> {
    let file = Arc::new(file);
    let meta = meta(&file)?;
    Ok(Snapshot { meta, snapshot: Box::new(SnapshotData::Rows(Box::new(move |out| write(&file, out)))) })
}

fn meta(file: &Arc<FileReader>) -> Result<SnapshotMeta> {
    let view = View::of_file(file.clone())?;
    let last_log_id = Head::read(&view)?.applied;
    let snapshot_id = last_log_id.map(|id| id.to_string()).unwrap_or_default();
    Ok(SnapshotMeta { last_log_id, last_membership: read_membership(&view)?, snapshot_id })
}

/// Writes a snapshot of all rows of the file. `out` should be buffered.
pub(crate) fn write(file: &Arc<FileReader>, out: &mut dyn Write) -> Result<()> {
    write_edited(file, out, &SavedEdits::new())
}

/// The rows of [`Table::Saved`] that a snapshot changes, by key. A row has another value, or is left out.
pub(crate) type SavedEdits = std::collections::BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Like [`write`], with some saved values changed.
pub(crate) fn write_edited(file: &Arc<FileReader>, out: &mut dyn Write, edits: &SavedEdits) -> Result<()> {
    let failed = |error| ConductorError::io("write", Path::new("a snapshot"))(error);
    let mut out = Hashing::new(out);
    let mut rows = 0_u64;
    out.write_all(MAGIC).map_err(failed)?;
    let format = SNAPSHOT.number(read_format(&View::of_file(file.clone())?)?);
    out.write_all(&u32::from(format).to_le_bytes()).map_err(failed)?;
    write_part(&mut out, &encode(&meta(file)?)?).map_err(failed)?;
    file.for_each(|table, key, stored| {
        let edit = if table == Table::Saved { edits.get(key) } else { None };
        let stored = match edit {
            None => Cow::Borrowed(stored),
            Some(Some(value)) => table.stored(value)?,
            Some(None) => return Ok(()),
        };
        rows += 1;
        out.write_all(&[table as u8]).map_err(failed)?;
        write_part(&mut out, key).map_err(failed)?;
        write_part(&mut out, &stored).map_err(failed)
    })?;
    out.write_all(&[END]).map_err(failed)?;
    out.write_all(&rows.to_le_bytes()).map_err(failed)?;
    let (out, hash) = out.into_parts();
    out.write_all(&hash.0).map_err(failed)?;
    out.flush().map_err(failed)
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
    /// The data format of the rows.
    format: DataFormat,
}

impl<R: Read> Reader<R> {
    /// Reads the snapshot's header.
    pub(crate) fn new(input: R) -> Result<(Self, SnapshotMeta)> {
        let input = Hashing::new(BufReader::with_capacity(1 << 20, input));
        let mut reader = Self { input, rows: 0, format: DataFormat::UNNAMED };
        let mut magic = [0; 8];
        reader.input.read_exact(&mut magic).map_err(damaged)?;
        if &magic != MAGIC {
            return Err(ConductorError::damaged(
                "the snapshot",
                "the file does not begin as a snapshot does",
            ));
        }
        reader.format = SNAPSHOT.readable(reader.number()?, || "the snapshot".into())?;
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

    /// Returns the next row. After the last row, verifies the row count and the hash, and returns `None`.
    pub(crate) fn row(&mut self) -> Result<Option<(Table, Row)>> {
        let mut tag = [0];
        self.input.read_exact(&mut tag).map_err(damaged)?;
        if tag[0] == END {
            let mut rows = [0; 8];
            self.input.read_exact(&mut rows).map_err(damaged)?;
            let computed = self.input.hash().0;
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
        let key = self.part(MAX_ROW_BYTES)?;
        let stored = self.part(MAX_ROW_BYTES)?;
        Ok(Some((table, (key, table.value_of(&stored)?.into_owned()))))
    }

    /// Checks that no bytes follow the snapshot, and returns the input. Call this after the last row.
    pub(crate) fn end(self) -> Result<R> {
        let mut input = self.input.into_parts().0;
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

/// Creates a temporary file in which to receive a snapshot. The file is removed when it is dropped.
pub(crate) fn draft(dir: &Path) -> Result<NamedTempFile> {
    NamedTempFile::new_in(dir).map_err(ConductorError::io("create a file in", dir))
}

/// Checks a snapshot that came from another member, and stores it so that it outlasts a crash.
pub(crate) fn keep_received(dir: &Path, draft: NamedTempFile, meta: &SnapshotMeta) -> Result<()> {
    let received = dir.join(RECEIVED);
    let (mut reader, stored) = Reader::new(draft.reopen().map_err(damaged)?)?;
    if &stored != meta {
        return Err(ConductorError::damaged("the snapshot", "it is another one than was announced"));
    }
    while reader.row()?.is_some() {}
    draft.as_file().sync_all().map_err(ConductorError::io("sync", draft.path()))?;
    draft.persist(&received).map_err(|error| ConductorError::io("write", &received)(error.error))?;
    sync_dir(dir).map_err(ConductorError::io("sync", dir))
}

/// Replaces the state with the received snapshot. All rows are written in one transaction, so the state is
/// never partly replaced.
pub(crate) fn install_received(store: &StateStore, dir: &Path) -> Result<()> {
    let received = dir.join(RECEIVED);
    let file = File::open(&received).map_err(ConductorError::io("open", &received))?;
    let (mut reader, _) = Reader::new(file)?;
    store.mark_directory(reader.format)?;
    store.replace(|rows| {
        while let Some((table, (key, value))) = reader.row()? {
            rows.put(table, &key, &value)?;
        }
        Ok(())
    })?;
    std::fs::remove_file(&received).map_err(ConductorError::io("remove", &received))
}

/// Finishes a snapshot installation that a crash interrupted, and empties the snapshot folder. Called at
/// startup. `purged` is the last entry that was purged from the log.
pub(crate) fn resume_install(store: &StateStore, dir: &Path, purged: Option<LogId>) -> Result<()> {
    // Install the snapshot only if the log was purged beyond the last applied entry. Otherwise the
    // installation either finished or never began, and the log has every entry that follows the state.
    if dir.join(RECEIVED).exists() && Head::read(&View::new(store)?)?.applied < purged {
        tracing::info!("a snapshot of another member is installed, which an unclean stop had broken off");
        install_received(store, dir)?;
    }
    clear(dir).map_err(ConductorError::io("clear", dir))
}

/// Removes all files from the snapshot folder.
fn clear(dir: &Path) -> std::io::Result<()> {
    for file in std::fs::read_dir(dir)? {
        std::fs::remove_file(file?.path())?;
    }
    Ok(())
}
