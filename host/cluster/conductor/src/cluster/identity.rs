//! The member's identity, which is generated when its disk is first written and belongs to that disk.
//!
//! A Raft member's id identifies its log. A new disk under an old name has another log, so it must have
//! another id. Otherwise the cluster could count one member twice and split. So there are two kinds of ids:
//! - The *disk's id* is a hash of the disk's incarnation, which is a random UUID. A member uses this id if it
//!   joins an existing cluster or runs alone.
//! - The *genesis id* is a hash of the member's name. Members that form a new cluster use these ids, so that
//!   all of them can write the same initial membership after agreeing only on the list of names. Only one
//!   disk may ever use a genesis id: the disk that a majority has recorded as the first owner of the name
//!   ([`crate::cluster::claims`]).

use std::path::{Path, PathBuf};

use inquisitor_os::file::sync_dir;
use inquisitor_os::private;
use inquisitor_values::DataFormat;
use redb::{ReadableTable as _, TableDefinition};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use crate::error::{ConductorError, Result};
use crate::legacy::COUNTS_REFERENCES;
use crate::storage::database::{Commit, Store};
use crate::storage::encoding::{decode, encode};
use crate::storage::format::{MARKER, MARKER_DRAFT, mark, marked, repair_marker};
use crate::storage::volume::Volume;

const IDENTITY: TableDefinition<'static, &'static str, &'static [u8]> = TableDefinition::new("identity");
const MEMBER: &str = "member";
/// The version of the format in which the identity is stored.
const FORMAT: u32 = 1;

/// The identity of the member that a data directory belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The member's human-readable name. It stays the same when the disk is replaced.
    pub name: String,
    /// A random id, generated when the disk was first written.
    pub incarnation: Uuid,
    /// The member's Raft id, which is never 0. If this disk took part in forming the cluster, the id is
    /// derived from the member's name (the genesis id). Otherwise it is derived from the incarnation.
    pub node_id: u64,
    /// A random id, generated together with the incarnation. It becomes the cluster's id if this disk is the
    /// cluster's first leader.
    pub cluster: Uuid,
}

/// Returns the genesis id of `name`, a hash of the name. A member uses this id when it takes part in forming
/// a cluster.
pub(crate) fn genesis_id(name: &str) -> u64 {
    hash_id(&[b"inquisitor genesis member\0", name.as_bytes()])
}

pub(crate) fn disk_id(incarnation: &Uuid) -> u64 {
    hash_id(&[incarnation.as_bytes()])
}

fn hash_id(parts: &[&[u8]]) -> u64 {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update(part);
    }
    let hash: [u8; 32] = hasher.finalize().into();
    let id = hash.iter().take(8).fold(0, |id, byte| (id << 8) | u64::from(*byte));
    id.max(1)
}

/// Formats a member id for display, as 16 hexadecimal digits.
pub(crate) fn show_id(id: u64) -> String {
    format!("{id:016x}")
}

impl Identity {
    /// Generates a random identity for a new disk.
    pub(crate) fn draw(name: &str) -> Self {
        let incarnation = Uuid::new_v4();
        let node_id = disk_id(&incarnation);
        Self { name: name.to_owned(), incarnation, node_id, cluster: Uuid::new_v4() }
    }

    /// Reads the disk's identity, or generates and stores a new one. If `name` differs from the stored name,
    /// stores the new name. Such a change is an error if the member's Raft id is the genesis id of its old
    /// name.
    pub(crate) fn load(store: &Store, name: &str) -> Result<Self> {
        let stored = Self::read(store)?;
        if let Some(identity) = &stored
            && identity.name == name
        {
            return Ok(identity.clone());
        }
        let identity = match stored {
            None => Self::draw(name),
            Some(identity) if identity.node_id == genesis_id(&identity.name) => {
                return Err(ConductorError::NotOurs {
                    dir: store.path().parent().unwrap_or(store.path()).to_owned(),
                    problem: format!(
                        "it belongs to the member `{}` of a cluster, and this member is named `{name}`; give each \
                         member its own directory and keep its name",
                        identity.name
                    ),
                });
            }
            Some(identity) => Self { name: name.to_owned(), ..identity },
        };
        identity.write(store)?;
        Ok(identity)
    }

    /// Sets this disk's member id to `node_id`, and stores the id so that it survives a restart.
    pub(crate) fn act_as(&mut self, store: &Store, node_id: u64) -> Result<()> {
        if self.node_id != node_id {
            Self { node_id, ..self.clone() }.write(store)?;
            self.node_id = node_id;
        }
        Ok(())
    }

    pub(crate) fn write(&self, store: &Store) -> Result<()> {
        store.write(Commit::Durable, |transaction| {
            let mut table = transaction.open_table(IDENTITY).map_err(store.error())?;
            let mut bytes = FORMAT.to_le_bytes().to_vec();
            bytes.extend(encode(self)?);
            table.insert(MEMBER, bytes.as_slice()).map_err(store.error())?;
            Ok(())
        })
    }

    /// The identity of the disk; `None` if it is new.
    pub(crate) fn read(store: &Store) -> Result<Option<Self>> {
        let read = store.read(IDENTITY, |table| {
            let Some(value) = table.get(MEMBER).map_err(store.error())? else { return Ok(None) };
            let Some((format, rest)) = value.value().split_first_chunk::<4>() else {
                return Err(ConductorError::damaged("the member's identity", "it has less than four bytes"));
            };
            let found = u32::from_le_bytes(*format);
            if found != FORMAT {
                let what = store.path().display().to_string();
                return Err(ConductorError::NewerFormat { what, found, supported: FORMAT });
            }
            decode("the member's identity", rest).map(Some)
        })?;
        Ok(read.flatten())
    }
}

/// The paths within a data directory.
#[derive(Debug, Clone)]
pub(crate) struct Layout {
    pub(crate) dir: PathBuf,
    pub(crate) log: PathBuf,
    pub(crate) state: PathBuf,
    pub(crate) snapshots: PathBuf,
    pub(crate) blobs: PathBuf,
    /// A marker file that exists while the data of a removed member are being cleared.
    pub(crate) rejoin: PathBuf,
    /// The folder with the log and the state of a member that found them damaged, until the member has joined again.
    pub(crate) damaged: PathBuf,
}

impl Layout {
    /// Checks that `dir` is an Inquisitor data directory, or creates one. Only the directory's owner can read
    /// it, since it holds plans and readings.
    pub(crate) fn prepare(dir: &Path) -> Result<Self> {
        let new = !dir.exists();
        private::create_folder(dir).map_err(ConductorError::io("create the data directory", dir))?;
        repair_marker(dir)?;
        if marked(dir)?.is_none() {
            if !new {
                check_empty(dir)?;
            }
            // The disk gets its cluster's format with the log. That cluster may still be rolled back.
            mark(dir, DataFormat::UNNAMED)?;
        }
        let layout = Self::of(dir);
        layout.create_folders(dir)?;
        Ok(layout)
    }

    /// Changes the marker of a data directory from format 1 to format 2. In format 2, rows are compressed and
    /// references to blobs are counted. After the change, a release that reads only format 1 refuses the
    /// directory.
    pub(crate) fn upgrade(&self, dir: &Path) -> Result<()> {
        if marked(dir)? >= Some(COUNTS_REFERENCES) {
            return Ok(());
        }
        // Check the free space first, because the conversion writes new rows beside the old ones. If it ran
        // out of space, neither the old nor the new release could start.
        let needed = self.state.metadata().map_or(0, |about| about.len());
        let free = Volume::of(dir)?.free;
        if free < needed {
            let needed = needed >> 20;
            let free = free >> 20;
            let problem = format!(
                "it is of an earlier version; converting it takes {needed} MiB, and {free} are free: enlarge the volume"
            );
            return Err(ConductorError::NotOurs { dir: dir.to_owned(), problem });
        }
        Self::finish(dir, COUNTS_REFERENCES)
    }

    /// Returns the layout of an existing data directory. Fails if the directory still has data format 1.
    pub(crate) fn existing(dir: &Path) -> Result<Self> {
        repair_marker(dir)?;
        let problem = match marked(dir)? {
            Some(format) if format >= COUNTS_REFERENCES => return Ok(Self::of(dir)),
            Some(_) => {
                "it is of an earlier version; use that one, or let `inquisitor serve` upgrade it, which cannot be undone"
                    .to_owned()
            }
            None => format!("it has no file `{MARKER}`; name the directory that a host ran on"),
        };
        Err(ConductorError::NotOurs { dir: dir.to_owned(), problem })
    }

    /// Creates the folders of a data directory in `dir`, which must be empty or not exist yet. Does not write
    /// the marker file. [`Self::finish`] writes the marker once everything else is on the disk.
    pub(crate) fn begin(dir: &Path) -> Result<Self> {
        private::create_folder(dir).map_err(ConductorError::io("create the data directory", dir))?;
        if dir.join(MARKER).exists() {
            let problem = "there is a host's data in it already, which nothing is restored over; give an empty \
                           directory or one that does not exist yet";
            return Err(ConductorError::NotOurs { dir: dir.to_owned(), problem: problem.to_owned() });
        }
        check_empty(dir)?;
        let layout = Self::of(dir);
        layout.create_folders(dir)?;
        Ok(layout)
    }

    /// Writes the marker file, which identifies `dir` as a data directory.
    pub(crate) fn finish(dir: &Path, format: DataFormat) -> Result<()> {
        sync_dir(dir).map_err(ConductorError::io("sync", dir))?;
        mark(dir, format)
    }

    fn of(dir: &Path) -> Self {
        Self {
            dir: dir.to_owned(),
            log: dir.join("raft-log.redb"),
            state: dir.join("state.redb"),
            snapshots: dir.join("snapshots"),
            blobs: dir.join("blobs"),
            rejoin: dir.join("rejoin"),
            damaged: dir.join("damaged"),
        }
    }

    fn create_folders(&self, dir: &Path) -> Result<()> {
        let parts = [&self.snapshots, &self.blobs];
        if parts.iter().all(|part| part.is_dir()) {
            return Ok(());
        }
        for part in parts {
            private::create_folder(part).map_err(ConductorError::io("create", part))?;
        }
        sync_dir(dir).map_err(ConductorError::io("sync", dir))
    }
}

/// Checks that a directory without the marker file is empty. A volume's own `lost+found` and an unfinished
/// draft of the marker are ignored.
fn check_empty(dir: &Path) -> Result<()> {
    for entry in std::fs::read_dir(dir).map_err(ConductorError::io("read", dir))? {
        let name = entry.map_err(ConductorError::io("read", dir))?.file_name();
        let text = name.to_string_lossy();
        if text != "lost+found" && !text.starts_with(MARKER_DRAFT) {
            return Err(ConductorError::NotOurs {
                dir: dir.to_owned(),
                problem: format!(
                    "it holds `{text}` and no file `{MARKER}`; give an empty directory or one that does not exist yet"
                ),
            });
        }
    }
    Ok(())
}
