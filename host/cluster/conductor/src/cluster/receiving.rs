//! Receives snapshots from the leader, piece by piece.
//!
//! openraft purges the log as soon as it is given a snapshot. So the complete snapshot is first stored on
//! disk under its final name ([`crate::state::snapshot`]).

use std::io::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use tempfile::NamedTempFile;
use tokio::sync::Mutex;

use crate::cluster::network::wire::SnapshotPiece;
use crate::error::{ConductorError, Result};
use crate::raft::{Raft, Snapshot, SnapshotData, Vote};
use crate::state::snapshot;
use crate::storage::blocking::blocking;
use crate::storage::volume::Volume;

/// A transfer counts as abandoned after this long without a piece.
const STALLED: Duration = Duration::from_secs(60);

/// Receives one snapshot at a time.
pub(crate) struct Receiver {
    snapshots: PathBuf,
    /// The file with the pieces received so far, and its length. Pieces of different snapshots are detected
    /// later, when the snapshot's hash is checked.
    under_way: Mutex<Option<(NamedTempFile, u64)>>,
}

impl Receiver {
    /// Creates a receiver that writes incoming snapshots to the directory `snapshots`.
    pub(crate) fn new(snapshots: PathBuf) -> Self {
        Self { snapshots, under_way: Mutex::new(None) }
    }

    /// Deletes a partly received snapshot whose sender has stopped sending, for example because the leader
    /// died.
    pub(crate) fn forget_stalled(&self) {
        let is_stalled = |(draft, _): &mut (NamedTempFile, u64)| {
            let written = draft.as_file().metadata().and_then(|file| file.modified());
            written.is_ok_and(|written| written.elapsed().unwrap_or_default() > STALLED)
        };
        if let Some(stalled) = self.under_way.try_lock().ok().and_then(|mut begun| begun.take_if(is_stalled))
        {
            tokio::task::spawn_blocking(move || drop(stalled));
        }
    }

    /// Accepts one piece of a snapshot, and installs the snapshot after the last piece. Returns this member's
    /// vote, which is later than the sender's vote if the sender is no longer the leader.
    pub(crate) async fn take(&self, raft: &Raft, piece: SnapshotPiece, data: Vec<u8>) -> Result<Vote> {
        let stopped = |error| ConductorError::Consensus(format!("this member has stopped: {error}"));
        let mut under_way = self.under_way.lock().await;
        let own = raft.with_raft_state(|state| *state.vote_ref()).await.map_err(stopped)?;
        if piece.vote < own {
            return Ok(own);
        }
        let (begun, dir, meta) = (under_way.take(), self.snapshots.clone(), piece.meta.clone());
        *under_way = blocking(move || {
            let mut draft = match begun {
                Some((draft, bytes)) if bytes == piece.offset => draft,
                _ if piece.offset == 0 => {
                    tracing::info!("receiving a snapshot from the leader");
                    snapshot::draft(&dir)?
                }
                _ => return Err(ConductorError::Cluster("a piece of the snapshot is missing".into())),
            };
            // Check the free disk space now, because once the log is purged the member cannot start without
            // installing this snapshot. Require twice the size received so far, because the rows take more
            // space in the state file than in the snapshot.
            if !Volume::of(&dir)?.has_room_for_accepted(2 * piece.offset) {
                let problem = "this member's volume has no room for the state of the others; enlarge it";
                return Err(ConductorError::Cluster(problem.into()));
            }
            draft.write_all(&data).map_err(ConductorError::io("receive a snapshot in", &dir))?;
            match piece.done {
                true => snapshot::keep_received(&dir, draft, &meta).map(|()| None),
                false => Ok(Some((draft, piece.offset + data.len() as u64))),
            }
        })
        .await?;
        if !piece.done {
            return Ok(own);
        }
        tracing::info!("the snapshot was received; installing it");
        let whole = Snapshot { meta: piece.meta, snapshot: Box::new(SnapshotData::Received) };
        Ok(raft.install_full_snapshot(piece.vote, whole).await.map_err(stopped)?.vote)
    }
}
