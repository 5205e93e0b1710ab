//! The log of a computer that is a site.
//!
//! The journal keeps each block of the site's watches as an entry. This module follows those entries, and has their outlines in
//! memory.
//!
//! | module | job |
//! |---|---|
//! | `upkeep` | packs blocks into segments, and deletes the oldest rounds |
//! | `pieces` | cuts the pieces that the centre lacks |
//! | `seals` | signs the readings of each quarter of an hour |

mod pieces;
mod seals;
#[cfg(test)]
mod tests;
mod upkeep;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_conductor::Conductor;
use inquisitor_journal::lineage::Chunk;
use inquisitor_journal::log::Position;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::site_log::{Deletion, Outline, SiteContent, SiteEntry, SiteLogChange};
use inquisitor_journal::sites::Run;
use inquisitor_journal::{Applied, AttemptStore as _, Command, Journal as _, JournalError};
use inquisitor_log::{Block, BlockError, Round};
use inquisitor_policy::default_tenant_name;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

pub use self::pieces::Backlog;
pub use self::seals::Sealer;
use crate::clock::{Clock, Stretch};
use crate::error::LogError;
use crate::protocol::Mark;
use crate::rounds::{self, Placed};

/// A segment, and a piece, has about this many readings at most. A round without any counts as one.
pub(crate) const SEGMENT_READINGS: u64 = 20_000;
/// A round that has ended is committed within this time.
const COMMIT_TIME: Duration = Duration::from_secs(1);
/// Fewer bytes than this are decoded without a thread of their own.
const FEW_BYTES: usize = 4 << 10;

/// The rounds of all watches of a site.
pub struct SiteLog {
    conductor: Arc<Conductor>,
    /// The entries of each watch, oldest first.
    watches: BTreeMap<String, Vec<Entry>>,
    /// The end of the log at the last look.
    end: Position,
    clock: Clock,
    /// When the clock was last advanced.
    advanced: Instant,
    max_bytes: u64,
}

struct Entry {
    stored: SiteEntry,
    outline: Outline,
}

impl Entry {
    fn is_block(&self) -> bool {
        matches!(self.stored.content, SiteContent::Block(_))
    }

    fn is_deleted(&self) -> bool {
        matches!(self.stored.content, SiteContent::Deleted(..))
    }
}

fn stretch_name(number: u64) -> String {
    format!("{number:020}")
}

pub(crate) async fn commit(conductor: &Conductor, command: Command) -> Result<(), LogError> {
    match conductor.propose(command).await? {
        Applied::Refused(refusal) => Err(refusal.into()),
        _ => Ok(()),
    }
}

pub(crate) async fn save_stretch(
    conductor: &Conductor,
    number: u64,
    stretch: &Stretch,
) -> Result<(), LogError> {
    commit(conductor, Command::save(default_tenant_name(), &stretch_name(number), stretch)).await
}

/// Runs work on many rounds, without holding up other tasks.
async fn off_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BlockError> + Send + 'static,
) -> Result<T, LogError> {
    Ok(spawn_blocking(work).await.map_err(std::io::Error::other)??)
}

/// Packs rounds that are in the order of their positions, and stores their blob.
pub(crate) async fn store_segment(
    conductor: &Conductor,
    rounds: Vec<Placed>,
) -> Result<Option<(Outline, SiteContent)>, LogError> {
    let Some(mut outline) = rounds::outline(&rounds, 0) else { return Ok(None) };
    let segment = off_thread(move || rounds::pack(rounds)).await?;
    outline.bytes = segment.len() as u64;
    Ok(Some((outline.clone(), SiteContent::Segment(outline, conductor.put_blob(segment).await?))))
}

impl SiteLog {
    /// Opens the log, and begins a run at the calendar time `now`. No watch may run before this returns. The log takes at most
    /// `max_bytes`.
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub async fn open(conductor: Arc<Conductor>, max_bytes: u64, now: Timestamp) -> Result<Self, LogError> {
        let advanced = Instant::now();
        commit(&conductor, Command::SiteLog { change: SiteLogChange::Keep(Position(0)) }).await?;
        let saved = conductor.all_saved::<Stretch>(Some(default_tenant_name()))?;
        let first = saved.first().and_then(|first| first.name.parse().ok()).unwrap_or(0);
        let clock = Clock::of(first, saved.into_iter().map(|one| one.value).collect());
        let mut log =
            Self { conductor, watches: BTreeMap::new(), end: Position(0), clock, advanced, max_bytes };
        log.read_new_entries().await?;

        let last = log
            .watches
            .values()
            .filter_map(|entries| entries.last())
            .max_by_key(|entry| entry.outline.positions.end);
        let last_round =
            last.map(|Entry { outline, .. }| (Position(outline.positions.end.0 - 1), outline.arrival.1));
        log.clock.start(Run { id: rand::random(), from: log.end }, now, last_round);
        log.save_clock().await?;
        Ok(log)
    }

    /// Reads the calendar and the new blocks. This must be called about once a second, so that it finds where the calendar was set.
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub async fn follow(&mut self) -> Result<(), LogError> {
        let elapsed = std::mem::replace(&mut self.advanced, Instant::now()).elapsed();
        self.follow_to(Timestamp::now(), elapsed.into()).await
    }

    /// Like [`Self::follow`], with the calendar and the time since the last call.
    ///
    /// # Errors
    /// As there.
    pub async fn follow_to(&mut self, now: Timestamp, elapsed: TimeSpan) -> Result<(), LogError> {
        let was_set = self.clock.advance(now, elapsed, self.end);
        if was_set {
            tokio::time::sleep(COMMIT_TIME).await;
        }
        self.read_new_entries().await?;
        if was_set {
            self.clock.note_step_before(self.end);
        }
        self.save_clock().await
    }

    async fn read_new_entries(&mut self) -> Result<(), LogError> {
        let (entries, end) = self.conductor.site_log(self.end).await?;
        for (position, mut stored) in entries {
            let outline = match &stored.content {
                SiteContent::Segment(outline, _) | SiteContent::Deleted(outline, _) => outline.clone(),
                SiteContent::Block(block) => {
                    let rounds = self.rounds_in(position, &stored.content).await?;
                    let outline = rounds.and_then(|rounds| rounds::outline(&rounds, block.bytes));
                    let is_damaged = outline.is_none();
                    let outline = outline.unwrap_or_else(|| outline_of_damaged(position, block));
                    if is_damaged {
                        stored.content = SiteContent::Deleted(outline.clone(), Deletion::Damaged);
                    }
                    outline
                }
            };
            self.end = outline.positions.end;
            self.watches.entry(stored.watch.clone()).or_default().push(Entry { stored, outline });
        }
        self.end = end;
        Ok(())
    }

    async fn save_clock(&mut self) -> Result<(), LogError> {
        while let Some(&number) = self.clock.unsaved.first() {
            match self.clock.stretch(number) {
                Some(stretch) => save_stretch(&self.conductor, number, stretch).await?,
                None => {
                    commit(
                        &self.conductor,
                        Command::discard(SavedKind::Stretch, default_tenant_name(), &stretch_name(number)),
                    )
                    .await?;
                }
            }
            self.clock.unsaved.remove(&number);
        }
        Ok(())
    }

    /// Returns the bytes of a block or a segment, or `None` if they are damaged or deleted.
    async fn bytes_in(&self, content: &SiteContent) -> Result<Option<Vec<u8>>, LogError> {
        let blob = match content {
            SiteContent::Deleted(..) => return Ok(None),
            SiteContent::Segment(_, blob) => blob,
            SiteContent::Block(block) => match block.inline() {
                Ok(bytes) => return Ok(Some(bytes.to_vec())),
                Err(blob) => blob,
            },
        };
        match self.conductor.blob(blob).await {
            Err(JournalError::Damaged { .. }) => Ok(None),
            bytes => Ok(Some(bytes?)),
        }
    }

    /// Returns the rounds of the entry at this position in their order, or `None` if they are damaged or deleted.
    async fn rounds_in(
        &self,
        position: Position,
        content: &SiteContent,
    ) -> Result<Option<Vec<Placed>>, LogError> {
        let Some(bytes) = self.bytes_in(content).await? else { return Ok(None) };
        if matches!(content, SiteContent::Segment(..)) {
            return Ok(Some(off_thread(move || rounds::unpack(&bytes)).await?));
        }
        let is_small = bytes.len() < FEW_BYTES;
        let decode = move || Ok(rounds::place(position, Block::decode(&bytes)?.rounds));
        Ok(Some(if is_small { decode()? } else { off_thread(decode).await? }))
    }

    /// Like [`Self::rounds_in`], for adjacent entries.
    async fn rounds_of(&self, entries: &[Entry]) -> Result<Option<Vec<Placed>>, LogError> {
        let mut all = Vec::new();
        for Entry { stored, outline } in entries {
            let Some(rounds) = self.rounds_in(outline.positions.start, &stored.content).await? else {
                return Ok(None);
            };
            all.extend(rounds);
        }
        Ok(Some(all))
    }

    /// Appends rounds as one segment, while no watch runs. Tests and benchmarks fill a log with this.
    ///
    /// # Errors
    /// If the journal cannot be written.
    pub async fn append(
        &mut self,
        watch: &str,
        revision: &InquiryId,
        rounds: Vec<Round>,
    ) -> Result<(), LogError> {
        let Some((outline, content)) =
            store_segment(&self.conductor, rounds::place(self.end, rounds)).await?
        else {
            return Ok(());
        };
        let entry = SiteEntry { watch: watch.to_owned(), revision: revision.clone(), content };
        add_entry(&self.conductor, &outline, entry).await?;
        self.read_new_entries().await
    }

    /// Notes that the centre's clock showed `centre` at some time within `round_trip` before the last [`Self::follow`].
    pub fn measure(&mut self, centre: Timestamp, round_trip: TimeSpan) {
        self.clock.measure(centre, round_trip);
    }

    /// Returns the nanoseconds by which the centre's clock is ahead, unless that was not measured since this one was set.
    pub fn correction(&self) -> Option<i64> {
        self.clock.correction()
    }

    /// Returns at most `most` of the host's latest runs, oldest first.
    pub fn runs(&self, most: usize) -> Vec<Run> {
        self.clock.runs(most)
    }

    /// Returns the position of the next block.
    pub fn end(&self) -> Position {
        self.end
    }

    /// Returns how far the log went at the last [`Self::follow`], if the centre's time is known.
    pub fn mark(&self) -> Option<Mark> {
        let end_of = |(watch, entries): (&String, &Vec<Entry>)| {
            Some((watch.clone(), entries.last()?.outline.positions.end))
        };
        Some(Mark {
            time: self.clock.now()? - TimeSpan::from(COMMIT_TIME),
            ends: self.live_watches().filter_map(end_of).collect(),
        })
    }

    /// Leaves out the watches of which nothing but a deletion is left, once that is old.
    fn live_watches(&self) -> impl Iterator<Item = (&String, &Vec<Entry>)> {
        let is_expired =
            |entry: &Entry| matches!(entry.stored.content, SiteContent::Deleted(_, Deletion::Expired));
        self.watches.iter().filter(move |(_, entries)| !entries.iter().all(is_expired))
    }

    /// Returns when the first and the last round of an entry have ended, by the centre's clock.
    fn arrival_of(
        &self,
        Outline { positions, arrival: (first, last), .. }: &Outline,
    ) -> (Timestamp, Timestamp) {
        (
            self.clock.at_centre(positions.start, *first),
            self.clock.at_centre(Position(positions.end.0 - 1), *last),
        )
    }
}

/// Stores an entry beyond the end of the log.
pub(crate) async fn add_entry(
    conductor: &Conductor,
    outline: &Outline,
    entry: SiteEntry,
) -> Result<(), LogError> {
    commit(conductor, Command::SiteLog { change: SiteLogChange::Keep(outline.positions.end) }).await?;
    let change = SiteLogChange::Replace { removed: Vec::new(), added: (outline.positions.start, entry) };
    commit(conductor, Command::SiteLog { change }).await
}

fn outline_of_damaged(position: Position, block: &Chunk) -> Outline {
    Outline {
        positions: position..Position(position.0 + block.readings.max(1)),
        arrival: block.span().unwrap_or_default(),
        spread: TimeSpan::ZERO,
        readings: 0,
        bytes: 0,
    }
}

/// Returns whether two adjacent entries may be sent, or packed, as one.
fn are_alike(clock: &Clock, one: &Entry, next: &Entry) -> bool {
    one.is_block()
        && next.is_block()
        && one.stored.revision == next.stored.revision
        && clock.run_at(one.outline.positions.start) == clock.run_at(next.outline.positions.start)
}
