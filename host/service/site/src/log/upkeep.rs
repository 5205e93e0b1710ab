//! Packs the blocks of a site's log into segments, and deletes its oldest rounds.

use std::ops::Range;

use inquisitor_journal::Command;
use inquisitor_journal::log::Position;
use inquisitor_journal::site_log::{Deletion, Outline, SiteContent, SiteEntry, SiteLogChange};
use inquisitor_journal::sites::MAX_RUNS;
use inquisitor_values::TimeSpan;

use super::{Entry, SEGMENT_READINGS, SiteLog, are_alike, commit, store_segment};
use crate::error::LogError;
use crate::protocol::Holdings;

/// Blocks are packed once there are this many. Each takes ten times the room that its rounds take in a segment.
const SEGMENT_BLOCKS: usize = 1000;
/// A segment covers no more than this time, because it is deleted as a whole.
const SEGMENT_TIME: TimeSpan = TimeSpan::DAY;
/// For the same reason, a segment takes at most this part of a small bound.
const SEGMENTS_IN_BOUND: u64 = 8;
/// How long rounds stay that the centre has, for the case that it is restored from a backup.
const CONFIRMED_KEPT: TimeSpan = TimeSpan::from_days(30);

impl SiteLog {
    /// Packs what is due, and deletes what is old or beyond the bound. `confirmed` is the centre's latest answer, if it has just
    /// given one.
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub async fn keep_up(&mut self, confirmed: Option<&Holdings>) -> Result<(), LogError> {
        for watch in Vec::from_iter(self.watches.keys().cloned()) {
            while let Some(blocks) = self.blocks_to_pack(&self.watches[&watch]) {
                self.pack(&watch, blocks).await?;
            }
            while confirmed.is_some_and(|confirmed| self.has_expired(&watch, confirmed)) {
                self.delete_oldest(&watch, Deletion::Expired).await?;
            }
        }
        while self.watches.values().flatten().map(|entry| entry.outline.bytes).sum::<u64>() > self.max_bytes
            && let Some(watch) = self.next_to_yield(confirmed)
        {
            self.delete_oldest(&watch, Deletion::Full).await?;
        }
        let oldest = self
            .watches
            .values()
            .filter_map(|entries| oldest_kept(entries))
            .map(|entry| entry.outline.positions.start);
        self.clock.forget_before(oldest.min().unwrap_or(self.end), MAX_RUNS);
        Ok(())
    }

    /// Returns the indexes of a watch's oldest blocks, if they are due to be packed.
    fn blocks_to_pack(&self, entries: &[Entry]) -> Option<Range<usize>> {
        let first = entries.iter().position(Entry::is_block)?;
        let mut readings = 0;
        let mut bytes = 0;
        // The newest block stays as it is, because it may not have been sent yet.
        for (index, [entry, next]) in (first..).zip(entries[first..].array_windows()) {
            readings += entry.outline.readings;
            bytes += entry.outline.bytes;
            let is_full = readings + next.outline.readings > SEGMENT_READINGS
                || index + 1 - first >= SEGMENT_BLOCKS
                || bytes >= self.max_bytes / SEGMENTS_IN_BOUND
                || next.outline.arrival.1.abs_diff(entries[first].outline.arrival.0) > SEGMENT_TIME;
            if is_full || !are_alike(&self.clock, entry, next) {
                return Some(first..index + 1);
            }
        }
        None
    }

    async fn pack(&mut self, watch: &str, blocks: Range<usize>) -> Result<(), LogError> {
        let entries = &self.watches[watch][blocks.clone()];
        let rounds = self.rounds_of(entries).await?.unwrap_or_default();
        match store_segment(&self.conductor, rounds).await? {
            Some((outline, content)) => self.replace(watch, blocks, outline, content).await,
            None => self.delete(watch, blocks, Deletion::Damaged).await,
        }
    }

    fn has_expired(&self, watch: &str, confirmed: &Holdings) -> bool {
        let Some((entry, now)) = oldest_kept(&self.watches[watch]).zip(self.clock.now()) else {
            return false;
        };
        is_confirmed(entry, Some(confirmed)) && now.since(self.arrival_of(&entry.outline).1) > CONFIRMED_KEPT
    }

    /// Returns the watch that has the oldest rounds. Those that the centre has go first.
    fn next_to_yield(&self, confirmed: Option<&Holdings>) -> Option<String> {
        let oldest = self.watches.values().filter_map(|entries| oldest_kept(entries));
        let first =
            oldest.min_by_key(|entry| (!is_confirmed(entry, confirmed), entry.outline.positions.start))?;
        Some(first.stored.watch.clone())
    }

    /// Joins a watch's oldest rounds with those that were deleted before.
    async fn delete_oldest(&mut self, watch: &str, why: Deletion) -> Result<(), LogError> {
        let deleted = self.watches[watch].iter().take_while(|entry| entry.is_deleted()).count();
        self.delete(watch, 0..deleted + 1, why).await
    }

    async fn delete(&mut self, watch: &str, indexes: Range<usize>, why: Deletion) -> Result<(), LogError> {
        let entries = &self.watches[watch];
        let first = &entries[indexes.start].outline;
        let last = &entries[indexes.end - 1].outline;
        let outline = Outline {
            positions: first.positions.start..last.positions.end,
            arrival: (first.arrival.0, last.arrival.1),
            spread: TimeSpan::ZERO,
            readings: 0,
            bytes: 0,
        };
        self.replace(watch, indexes, outline.clone(), SiteContent::Deleted(outline, why)).await
    }

    async fn replace(
        &mut self,
        watch: &str,
        indexes: Range<usize>,
        outline: Outline,
        content: SiteContent,
    ) -> Result<(), LogError> {
        let Some(entries) = self.watches.get_mut(watch) else { return Ok(()) };
        let removed: Vec<Position> =
            entries[indexes.clone()].iter().map(|entry| entry.outline.positions.start).collect();
        let stored = SiteEntry {
            watch: watch.to_owned(),
            revision: entries[indexes.end - 1].stored.revision.clone(),
            content,
        };
        let change = SiteLogChange::Replace { removed, added: (outline.positions.start, stored.clone()) };
        commit(&self.conductor, Command::SiteLog { change }).await?;
        entries.splice(indexes, [Entry { stored, outline }]);
        Ok(())
    }
}

fn oldest_kept(entries: &[Entry]) -> Option<&Entry> {
    entries.iter().find(|entry| !entry.is_deleted())
}

fn is_confirmed(entry: &Entry, confirmed: Option<&Holdings>) -> bool {
    let holding = confirmed.and_then(|confirmed| confirmed.get(&entry.stored.watch));
    holding.is_some_and(|holding| holding.positions.covers(entry.outline.positions.clone()))
}
