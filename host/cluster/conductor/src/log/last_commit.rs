//! A small file with the id of the last committed entry.
//!
//! The log stores that id only with its next write, because a write of its own would double the log's cost. A killed member
//! would so forget that its last entry was committed. If the others had lost that entry, it would drop it without a word.
//! This file is never synced, so it survives the process but perhaps not the machine.

use std::fs::File;
use std::path::Path;

use inquisitor_os::file::Positioned as _;
use sha2::{Digest as _, Sha256};

use crate::raft::LogId;

/// The room for the encoded id. Its digest follows.
const ID_BYTES: usize = 32;
const FILE_BYTES: usize = ID_BYTES + 32;

pub(super) struct LastCommit(File);

impl LastCommit {
    /// Opens or creates the file beside the log.
    pub(super) fn open(log: &Path) -> std::io::Result<Self> {
        let path = log.with_extension("committed");
        File::options().read(true).write(true).create(true).truncate(false).open(path).map(Self)
    }

    /// Returns `None` if the file is new or damaged.
    pub(super) fn read(&self) -> Option<LogId> {
        let mut bytes = [0; FILE_BYTES];
        self.0.read_exact_at(&mut bytes, 0).ok()?;
        let (id, digest) = bytes.split_at(ID_BYTES);
        if Sha256::digest(id).as_slice() != digest {
            return None;
        }
        postcard::from_bytes::<Option<LogId>>(id).ok()?
    }

    pub(super) fn write(&self, committed: Option<LogId>) {
        let mut bytes = [0; FILE_BYTES];
        let (id, digest) = bytes.split_at_mut(ID_BYTES);
        if postcard::to_slice(&committed, id).is_ok() {
            digest.copy_from_slice(&Sha256::digest(id));
            // No guarantee of Raft needs this file, and the log itself reports a failing disk.
            let _ = self.0.write_all_at(&bytes, 0);
        }
    }
}
