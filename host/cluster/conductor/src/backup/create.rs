//! Creates a backup: copies the state at one moment, then returns the backup file piece by piece.
//!
//! The copied state refers to blobs. They are verified on this member's disk before the first piece is
//! returned, and this member deletes no blob until the backup ends. Other members may meanwhile delete a blob
//! that only they hold, but only if the current state has stopped referring to it. In that case the state is
//! copied again.
//!
//! The copy takes as much disk space in the data directory as the state does. It is an unnamed file, so it
//! disappears with the process. The backup needs 200 bytes of memory for each blob, plus the content of one
//! blob at a time.

use std::collections::HashSet;
use std::fs::File;
use std::io::{BufWriter, Read, Seek, Write};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use inquisitor_journal::JournalError;
use inquisitor_ledger::{Hash, rfc3339};
use inquisitor_values::{DataFormat, Digest, Timestamp};
use sha2::{Digest as _, Sha256};
use tokio::runtime::Handle;

use super::archive::{END_BYTES, entry_bytes, header};
use super::{
    AppliedId, BackupManifest, BlobPart, MANIFEST, STATE, SUMS, StatePart, blob_name, sum_line, sums_bytes,
};
use crate::cluster::node::Node;
use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result, chain};
use crate::legacy::LISTS_MISSING_BLOBS;
use crate::state::damage::{LostBlob, describe};
use crate::state::head::{Head, read_cluster, read_format};
use crate::state::rows::{ReadRows, View};
use crate::state::snapshot;
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::blobs::Blobs;
use crate::storage::blocking::blocking;
use crate::storage::format::BACKUP;
use crate::storage::hashing::Hashing;
use crate::storage::pieces::{PIECE_BYTES, Pieces};

/// The most attempts at copying the state. The state is copied again if a blob that it refers to cannot be
/// fetched.
const ATTEMPTS: u32 = 3;

/// The place from which a backup reads its blobs.
pub(super) enum Source {
    /// A running member; it fetches missing blobs from the others.
    Member(Arc<Node>),
    /// The data directory of a stopped host.
    Directory(Blobs),
}

impl Source {
    async fn blob(&self, digest: &RawDigest) -> Result<Bytes> {
        let text = Digest::from_hex(Hash(*digest).to_string());
        let bytes = match self {
            Self::Member(node) => node.blob(&text).await,
            Self::Directory(blobs) => {
                let blobs = blobs.clone();
                blocking(move || Ok(blobs.get(&text))).await?
            }
        };
        bytes.map(Bytes::from).map_err(|error| ConductorError::NoBackup(chain(&error)))
    }

    /// Verifies a blob, and returns its size. Returns `None` if there is no sound copy.
    async fn size(&self, digest: Hash) -> Result<Option<u64>> {
        let checked = match self {
            Self::Member(node) => node.verify_blob(digest).await,
            Self::Directory(blobs) => {
                let blobs = blobs.clone();
                blocking(move || Ok(blobs.check(&digest))).await?
            }
        };
        match (checked, self) {
            (Ok(size), _) => Ok(Some(size)),
            (Err(JournalError::Damaged { .. }), _) => Ok(None),
            // A member that is down must not stop the backups of data that are known to be lost.
            (Err(_), Self::Member(node)) if node.blobs.is_lost(&digest) => Ok(None),
            (Err(error), _) => Err(ConductorError::NoBackup(chain(&error))),
        }
    }
}

/// A copy of the state at one moment, in a temporary file.
struct Copied {
    file: File,
    part: StatePart,
    named: Vec<RawDigest>,
    cluster: uuid::Uuid,
    format: DataFormat,
    head: Head,
    applied: AppliedId,
    unfinished: u64,
}

/// A backup in progress. [`Backup::next`] returns the bytes of the backup file piece by piece.
pub struct Backup {
    manifest: BackupManifest,
    bytes: u64,
    pieces: Pieces,
    _guard: Guard,
}

/// A guard that prevents the deletion of blobs until it is dropped.
type Guard = Box<dyn Send + Sync>;

impl Backup {
    /// Begins a backup of a running member. Copies the state, and makes sure that every blob that the state
    /// refers to is stored on this member.
    pub(crate) async fn of_member(node: &Arc<Node>, scratch: &Path, at: Timestamp) -> Result<Self> {
        // Reading a lost page would stop a host that is still watching.
        if node.state.file().pages().lost_pages() > 0 {
            return Err(ConductorError::NoBackup(
                "the state's file is damaged beyond repair; `inquisitor storage check` says what to do"
                    .into(),
            ));
        }
        let no_sweeping = node.sweeping.clone().read_owned().await;
        let name = node.identity().name.clone();
        let source = Source::Member(node.clone());
        Self::begin(source, node.state.clone(), &name, scratch, at, Box::new(no_sweeping)).await
    }

    pub(super) async fn begin(
        source: Source,
        store: Arc<StateStore>,
        member: &str,
        scratch: &Path,
        at: Timestamp,
        guard: Guard,
    ) -> Result<Self> {
        let mut attempt = 1;
        let (copied, Inventory { blobs, missing }) = loop {
            let original = store.clone();
            let scratch = scratch.to_owned();
            let copied = blocking(move || copy(&original, &scratch)).await?;
            match inventory(&source, store.clone(), &copied.named).await {
                Ok(inventory) => break (copied, inventory),
                Err(_) if matches!(source, Source::Member(_)) && attempt < ATTEMPTS => attempt += 1,
                Err(error) => return Err(error),
            }
        };
        let mut hasher = Sha256::new();
        let mut bytes = 0;
        for (digest, size) in &blobs {
            hasher.update(digest);
            hasher.update(size.to_be_bytes());
            bytes += size;
        }
        // Earlier releases cannot read a backup with missing blobs, and say so if it has a later format.
        let format = if missing.is_empty() { copied.format } else { copied.format.max(LISTS_MISSING_BLOBS) };
        let manifest = BackupManifest {
            format: BACKUP.number(format).into(),
            program: env!("CARGO_PKG_VERSION").to_owned(),
            created: rfc3339(at),
            cluster: copied.cluster,
            member: member.to_owned(),
            applied: copied.applied,
            state_hash: copied.head.state_hash,
            ledger: copied.head.ledger()?.checkpoint(),
            inquiries: copied.head.next_sequence,
            unfinished: copied.unfinished,
            state: copied.part,
            blobs: BlobPart { count: blobs.len() as u64, bytes, sha256: Hash(hasher.finalize().into()) },
            missing,
        };
        let encoded = manifest.encode()?;
        let fixed = [encoded.len() as u64, copied.part.bytes, sums_bytes(blobs.len() as u64)];
        let sizes = fixed.into_iter().chain(blobs.iter().map(|(_, size)| *size));
        let bytes = sizes.map(entry_bytes).sum::<u64>() + END_BYTES;
        let modified = u64::try_from(at.as_secs()).unwrap_or(0);
        let pieces = Pieces::of(move |out| write(out, &encoded, &copied, &blobs, &source, modified));
        Ok(Self { manifest, bytes, pieces, _guard: guard })
    }

    /// Returns the manifest, which describes the backup's content.
    pub fn manifest(&self) -> &BackupManifest {
        &self.manifest
    }

    /// Returns the total size of the backup file in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the next piece of the backup file. Returns `None` at the end of the file, and on every call
    /// after an error.
    ///
    /// # Errors
    /// Fails if a blob cannot be read any more, or if the disk fails.
    pub async fn next(&mut self) -> Result<Option<Bytes>> {
        self.pieces.next().await
    }
}

/// Writes the tar file. `modified` is the modification time for all files in it, in seconds since the Unix
/// epoch. This function blocks.
fn write(
    out: &mut dyn Write,
    manifest: &[u8],
    state: &Copied,
    blobs: &[(RawDigest, u64)],
    source: &Source,
    modified: u64,
) -> Result<()> {
    let failed = |error: std::io::Error| ConductorError::NoBackup(error.to_string());
    let mut tar = tar::Builder::new(out);
    let mut append = |name: &str, size: u64, content: &mut dyn Read| {
        tar.append(&header(name, size, modified)?, content).map_err(failed)
    };
    append(MANIFEST, manifest.len() as u64, &mut &*manifest)?;
    append(STATE, state.part.bytes, &mut &state.file)?;
    let mut sums = sum_line(&Hash::digest(manifest), MANIFEST) + &sum_line(&state.part.sha256, STATE);
    for (digest, size) in blobs {
        let name = blob_name(digest);
        let blob = Handle::current().block_on(source.blob(digest))?;
        if blob.len() as u64 != *size {
            return Err(ConductorError::NoBackup(format!("the blob {} has changed its size", Hash(*digest))));
        }
        append(&name, *size, &mut &*blob)?;
        sums += &sum_line(&Hash(*digest), &name);
    }
    append(SUMS, sums.len() as u64, &mut sums.as_bytes())?;
    tar.finish().map_err(failed)
}

/// Copies the state as it is now. Blocking.
fn copy(store: &StateStore, scratch: &Path) -> Result<Copied> {
    let nothing =
        || ConductorError::NoBackup("nothing was ever committed here; there is nothing to keep".into());
    let mut file = tempfile::tempfile_in(scratch).map_err(ConductorError::io("create a file in", scratch))?;
    let rows = Arc::new(store.flushed()?);
    let mut view = View::of_file(rows.clone())?;
    view.vault = store.vault.clone();
    let head = Head::read(&view)?;
    let id = head.applied.ok_or_else(nothing)?;
    let cluster = read_cluster(&view)?.ok_or_else(nothing)?;
    let unfinished = view.count(Table::Unfinished)?;
    let mut out = Hashing::new(BufWriter::with_capacity(PIECE_BYTES, &file));
    let data_dir = store.file().path().parent().unwrap_or(scratch);
    snapshot::write_edited(&rows, &mut out, &super::secrets::protect(&view, data_dir)?)?;
    let (_, sha256) = out.into_parts();
    let named = rows.named()?;
    let bytes = file.stream_position().map_err(ConductorError::io("read", Path::new(STATE)))?;
    file.rewind().map_err(ConductorError::io("read", Path::new(STATE)))?;
    Ok(Copied {
        file,
        part: StatePart { bytes, sha256 },
        named,
        cluster,
        format: read_format(&view)?,
        applied: AppliedId { term: id.leader_id.term, index: id.index },
        head,
        unfinished,
    })
}

/// The blobs that a state refers to.
struct Inventory {
    /// The sound blobs, each with its size.
    blobs: Vec<(RawDigest, u64)>,
    missing: Vec<LostBlob>,
}

/// Verifies these blobs, and fetches those that are damaged or missing here.
async fn inventory(source: &Source, store: Arc<StateStore>, named: &[RawDigest]) -> Result<Inventory> {
    let mut blobs = Vec::with_capacity(named.len());
    let mut lost = HashSet::new();
    for digest in named {
        if let Some(size) = source.size(Hash(*digest)).await? {
            blobs.push((*digest, size));
        } else {
            lost.insert(Hash(*digest));
        }
    }
    let missing = blocking(move || describe(&View::new(&store)?, lost)).await?;
    if blobs.len() + missing.len() < named.len() {
        return Err(ConductorError::NoBackup("data were removed while the backup began; try again".into()));
    }
    Ok(Inventory { blobs, missing })
}
