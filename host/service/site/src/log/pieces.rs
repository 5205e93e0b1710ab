//! Finds what the centre lacks of a site's log, and cuts it into pieces.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use inquisitor_journal::log::{Position, Positions};
use inquisitor_journal::site_log::{Deletion, SiteContent};
use inquisitor_log::BlockError;

use super::{Entry, SEGMENT_READINGS, SiteLog, are_alike, off_thread};
use crate::clock::Clock;
use crate::error::LogError;
use crate::protocol::{Content, Holdings, Piece, Unsent};
use crate::rounds::{self, Placed};

/// The bytes of a piece beside its rounds and the id of its watch.
const FRAME_BYTES: usize = 64;

/// What the centre lacks.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Backlog {
    /// The number of readings. Those of a watch that no longer runs are left out.
    pub readings: u64,
    /// The bytes that they take in the log.
    pub bytes: u64,
    /// The rounds of each watch in the log.
    pub unsent: BTreeMap<String, Option<Unsent>>,
}

/// Adjacent entries that can be sent as one piece, and the positions among them that the centre lacks.
struct Lacking<'a> {
    entries: &'a [Entry],
    positions: Range<Position>,
}

impl SiteLog {
    /// Returns what the centre lacks, if it has these holdings.
    pub fn backlog(&self, holdings: &Holdings) -> Backlog {
        let nothing = Positions::default();
        let mut backlog = Backlog::default();
        for (watch, entries) in self.live_watches() {
            let holding = holdings.get(watch);
            let lacking = self.lacking(entries, holding.map_or(&nothing, |holding| &holding.positions));
            let outlines =
                || lacking.iter().flat_map(|one| one.entries.iter().rev()).map(|entry| &entry.outline);
            let readings = outlines().map(|outline| outline.readings).sum();
            if holding.is_none_or(|holding| holding.takes_more) {
                backlog.readings += readings;
                backlog.bytes += outlines().map(|outline| outline.bytes).sum::<u64>();
            }
            let mut unsent = None;
            if let Some((newest, oldest)) = outlines().next().zip(outlines().next_back())
                && holding.is_some()
                && self.correction().is_some()
            {
                let arrival = (self.arrival_of(oldest).0, self.arrival_of(newest).1);
                unsent = Some(Unsent { readings, arrival, end: newest.positions.end });
            }
            backlog.unsent.insert(watch.clone(), unsent);
        }
        backlog
    }

    /// Returns the newest pieces that the centre lacks of the wanted watches, as far as they fit into about `max_bytes`. Also
    /// returns whether that is all. There are none until the centre's time is known.
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub async fn pieces(
        &mut self,
        holdings: &Holdings,
        is_wanted: impl Fn(&str) -> bool,
        max_bytes: usize,
    ) -> Result<(Vec<Piece>, bool), LogError> {
        if self.correction().is_none() {
            return Ok((Vec::new(), true));
        }
        self.save_clock().await?;
        self.clock.settle();
        let mut all = Vec::new();
        for (watch, holding) in
            holdings.iter().filter(|(watch, holding)| holding.takes_more && is_wanted(watch))
        {
            all.extend(
                self.watches
                    .get(watch)
                    .map(|entries| self.lacking(entries, &holding.positions))
                    .unwrap_or_default(),
            );
        }
        all.sort_by_key(|lacking| Reverse(lacking.positions.end));

        let mut pieces = Vec::new();
        let mut room = max_bytes;
        for lacking in all {
            let frame = FRAME_BYTES + lacking.entries[0].stored.watch.len();
            // Only the first piece is cut down, so that a large delivery does not end in a crumb.
            let piece = self
                .piece(&lacking, if pieces.is_empty() { room.saturating_sub(frame) } else { max_bytes })
                .await?;
            let bytes = frame + if let Content::Rounds(bytes) = &piece.content { bytes.len() } else { 0 };
            if bytes > room && !pieces.is_empty() {
                return Ok((pieces, false));
            }
            room = room.saturating_sub(bytes);
            let is_whole = piece.positions == lacking.positions;
            pieces.push(piece);
            if !is_whole {
                return Ok((pieces, false));
            }
        }
        Ok((pieces, true))
    }

    /// Returns the parts of one watch that are not among `held`, newest first. An entry's part begins where the entry before
    /// it ends, so the parts leave no gaps for the positions of other watches.
    fn lacking<'a>(&self, entries: &'a [Entry], held: &Positions) -> Vec<Lacking<'a>> {
        let end_of = |entry: &Entry| entry.outline.positions.end;
        let start_of =
            |index: usize| index.checked_sub(1).map(|before| end_of(&entries[before])).unwrap_or_default();
        let mut all = Vec::new();
        for mut missing in
            held.missing(Position(0)..entries.last().map(end_of).unwrap_or_default()).into_iter().rev()
        {
            while !missing.is_empty() {
                let last = entries.partition_point(|entry| end_of(entry) < missing.end);
                let mut first = last;
                let mut readings = entries[last].outline.readings;
                while start_of(first) > missing.start
                    && are_alike(&self.clock, &entries[first - 1], &entries[first])
                    && readings + entries[first - 1].outline.readings <= SEGMENT_READINGS
                {
                    first -= 1;
                    readings += entries[first].outline.readings;
                }
                let start = start_of(first).max(missing.start);
                all.push(Lacking { entries: &entries[first..=last], positions: start..missing.end });
                missing.end = start;
            }
        }
        all
    }

    /// Returns the newest part of what is lacking that fits into `max_bytes`. It has at least one reading.
    async fn piece(
        &self,
        Lacking { entries, positions }: &Lacking<'_>,
        max_bytes: usize,
    ) -> Result<Piece, LogError> {
        let Entry { stored, outline } = &entries[entries.len() - 1];
        let piece = |positions, content| Piece {
            watch: stored.watch.clone(),
            revision: stored.revision.clone(),
            positions,
            content,
        };

        // Most segments of a backlog can be sent as they are stored.
        if matches!(stored.content, SiteContent::Segment(..))
            && positions.start <= outline.positions.start
            && positions.end == outline.positions.end
            && outline.bytes <= max_bytes as u64
            && outline.readings <= SEGMENT_READINGS
            && self.clock.is_right_within(&outline.positions)
            && let Some(segment) = self.bytes_in(&stored.content).await?
        {
            return Ok(piece(positions.clone(), Content::Rounds(rounds::block_in(&segment)?.to_vec())));
        }

        let Some(rounds) = self.rounds_of(entries).await? else {
            let why = if let SiteContent::Deleted(_, why) = stored.content { why } else { Deletion::Damaged };
            return Ok(piece(positions.clone(), Content::Deleted(why, self.arrival_of(outline).1)));
        };
        let clock = self.clock.clone();
        let lacking = positions.clone();
        let (positions, bytes) =
            off_thread(move || newest_that_fit(&rounds, lacking, &clock, max_bytes)).await?;
        Ok(piece(positions, Content::Rounds(bytes)))
    }
}

fn newest_that_fit(
    rounds: &[Placed],
    lacking: Range<Position>,
    clock: &Clock,
    max_bytes: usize,
) -> Result<(Range<Position>, Vec<u8>), BlockError> {
    let mut most = SEGMENT_READINGS;
    loop {
        let (start, taken) = start_of_newest(rounds, &lacking, most);
        let positions = start..lacking.end;
        let mut part = Vec::from_iter(rounds.iter().filter_map(|round| rounds::within(round, &positions)));
        rounds::date(&mut part, clock);
        let (bytes, _) = rounds::encode(part)?;
        if bytes.len() <= max_bytes || taken <= 1 {
            return Ok((positions, bytes));
        }
        most = (taken * max_bytes as u64 / bytes.len() as u64 * 4 / 5).max(1);
    }
}

/// Returns the position from which at most `most` readings are lacking, and how many are.
fn start_of_newest(rounds: &[Placed], lacking: &Range<Position>, most: u64) -> (Position, u64) {
    let mut taken = 0;
    let mut start = lacking.end;
    for (position, round) in rounds.iter().rev() {
        let from = position.0.max(lacking.start.0);
        let until = (position.0 + round.width()).min(lacking.end.0);
        let own = until.saturating_sub(from);
        if taken + own > most {
            // A round is cut only if it does not fit alone.
            return if taken == 0 { (Position(until - most), most) } else { (start, taken) };
        }
        if own > 0 {
            taken += own;
            start = Position(from);
        }
    }
    (lacking.start, taken)
}
