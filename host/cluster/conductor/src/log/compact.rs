//! Keeps the log short.
//!
//! A snapshot is cheap ([`crate::state::snapshot`]), so one is made whenever the log has grown by
//! [`SNAPSHOT_BYTES`]. The log is then purged up to the previous snapshot. A leader keeps more of the log
//! while another member still needs it. Otherwise a member could need a new snapshot each time it has
//! finished installing one. All bounds are in bytes, because an entry may be small or may hold hundreds of
//! commands.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::error::chain;
use crate::log::Shared;
use crate::raft::Raft;
use crate::storage::blocking::blocking;

/// The number of bytes by which the log grows between two snapshots. The state is flushed to its file about
/// this often anyway.
const SNAPSHOT_BYTES: u64 = 2 << 20;
/// The log's file is compacted only while it holds at most this many bytes. Compaction blocks appends, and
/// this limit keeps that delay below an election timeout.
const MOVED_ONLINE: u64 = 8 << 20;

/// The log position of a snapshot. The log has not been purged up to this position yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Mark {
    index: u64,
    /// The value of [`Shared::appended`] when the snapshot was made.
    appended: u64,
}

/// Makes snapshots and purges the log, until Raft stops. `most_kept` returns the number of log bytes that may
/// be kept for members that are behind.
pub(crate) async fn keep_short(raft: Raft, log: Arc<Shared>, most_kept: impl Fn() -> u64) -> Option<()> {
    let (mut appended, metrics) = (log.appended(), raft.data_metrics());
    let (mut marks, mut purging) = (VecDeque::new(), None::<Mark>);
    let (mut asked_at, mut snapshot) = (0, None);
    loop {
        appended.changed().await.ok()?;
        let now = *appended.borrow_and_update();
        if now - asked_at >= SNAPSHOT_BYTES {
            asked_at = now;
            raft.trigger().snapshot().await.ok()?;
        }
        let latest = metrics.borrow().snapshot;
        let Some(made) = latest.filter(|_| latest != snapshot) else { continue };
        snapshot = latest;
        // Check whether the last purge has finished, instead of waiting for it. openraft postpones a purge
        // while it is sending those entries.
        let purged = metrics.borrow().purged.map(|id| id.index);
        if let Some(done) = purging.take_if(|mark| purged >= Some(mark.index)) {
            log.note_purged(done.appended);
            give_space_back(log.clone()).await;
        }
        let replication = metrics.borrow().replication.clone();
        let slowest = replication.iter().flatten().map(|(_, has)| has.map_or(0, |id| id.index)).min();
        if let Some(upto) =
            take_unneeded(&mut marks, slowest.unwrap_or(u64::MAX), now.saturating_sub(most_kept()))
        {
            raft.trigger().purge_log(upto.index).await.ok()?;
            purging = Some(upto);
        }
        marks.push_back(Mark { index: made.index, appended: now });
    }
}

async fn give_space_back(log: Arc<Shared>) {
    let used = log.used();
    if used <= MOVED_ONLINE
        && let Err(error) = blocking(move || log.store.compact_if_wasteful(used)).await
    {
        tracing::warn!(error = chain(&error), "free space of the log could not be given back");
    }
}

/// Removes the snapshot marks up to which the log can be purged, and returns the newest of them. A mark
/// qualifies if the log of the slowest member has reached the mark's index. It also qualifies if its byte
/// position is before `oldest_kept`, the oldest position that is kept for lagging members.
fn take_unneeded(marks: &mut VecDeque<Mark>, slowest: u64, oldest_kept: u64) -> Option<Mark> {
    let unneeded = marks.partition_point(|mark| mark.index <= slowest || mark.appended < oldest_kept);
    marks.drain(..unneeded).next_back()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_keeps_what_a_member_lacks_within_a_bound_in_bytes() {
        let purged = |slowest, oldest_kept| {
            let mut marks =
                (1..=4).map(|number| Mark { index: 10 * number, appended: 1000 * number }).collect();
            take_unneeded(&mut marks, slowest, oldest_kept).map(|mark| (mark.index, marks.len()))
        };
        assert_eq!(purged(u64::MAX, 0), Some((40, 0)), "nobody is behind");
        assert_eq!(purged(25, 0), Some((20, 2)));
        assert_eq!(purged(0, 0), None);
        assert_eq!(purged(0, 3500), Some((30, 1)), "it gets a snapshot");
    }
}
