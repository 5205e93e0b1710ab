//! Finds out since when an instrument has been watched. A log that could not be read during an edit has rows from
//! before that edit, and they belong to the series. A probe that was swapped may send rows from its earlier place.

use inquisitor_decision::revisions::{earlier_reader, reads_same_probe, reads_same_rows};
use inquisitor_journal::lineage::SuccessionKind;
use inquisitor_journal::{Inquiry, Journal, JournalError};
use inquisitor_values::{InstrumentId, Timestamp};

/// The number of edits that are searched for swaps. One row from a wrong clock would otherwise load them all.
const MAX_SEARCHED_EDITS: usize = 32;

/// An instrument that read a probe until a swap.
pub(super) struct EarlierPlace {
    pub(super) instrument: InstrumentId,
    pub(super) step: String,
    pub(super) until: Timestamp,
}

/// The inquiries that an inquiry has taken over from, newest first. Each is loaded when it is first needed.
pub(super) struct Predecessors<'a> {
    inquiry: &'a Inquiry,
    loaded: Vec<Inquiry>,
}

impl<'a> Predecessors<'a> {
    pub(super) fn of(inquiry: &'a Inquiry) -> Self {
        Self { inquiry, loaded: Vec::new() }
    }

    /// Returns since when the instrument has read the same values from the same source, or `earliest` if that is
    /// later. Edits before `earliest` are not loaded.
    pub(super) async fn watched_since(
        &mut self,
        journal: &dyn Journal,
        instrument: &str,
        earliest: Timestamp,
    ) -> Result<Timestamp, JournalError> {
        let plan = &self.inquiry.plan;
        let mut since = self.inquiry.submitted;
        let mut position = 0;
        let mut is_continuation =
            journal.lineage(&self.inquiry.id).await?.0.kind == SuccessionKind::Continuation;
        while since > earliest
            && let Some(earlier) = self.get(journal, position).await?
        {
            // The verdict goes on when a new file joins, and covers all of its rows.
            let has_joined = is_continuation && !earlier.plan.instruments.contains_key(instrument);
            if !has_joined && !reads_same_rows(&earlier.plan, plan, instrument) {
                return Ok(since.max(earliest));
            }
            is_continuation = journal.lineage(&earlier.id).await?.0.kind == SuccessionKind::Continuation;
            since = since.min(earlier.submitted);
            position += 1;
        }
        // A requirement may ask about a time before the watch began.
        let asked = plan.requirements.iter().filter_map(|asked| asked.from);
        Ok(asked.fold(since, Ord::min).max(earliest))
    }

    /// Returns where the probe of an instrument has been since `earliest`, newest first.
    pub(super) async fn earlier_places(
        &mut self,
        journal: &dyn Journal,
        instrument: &str,
        earliest: Timestamp,
    ) -> Result<Vec<EarlierPlace>, JournalError> {
        let mut places: Vec<EarlierPlace> = Vec::new();
        let mut until = self.inquiry.submitted;
        for position in 0..MAX_SEARCHED_EDITS {
            if until <= earliest || self.get(journal, position).await?.is_none() {
                break;
            }
            let before = &self.loaded[position].plan;
            let after = &self.loaded[..position].last().unwrap_or(self.inquiry).plan;
            let id = places.last().map_or(instrument, |place| place.instrument.as_str());
            if let Some((other, step)) = earlier_reader(before, after, id) {
                places.push(EarlierPlace { instrument: other.clone(), step: step.to_owned(), until });
            } else if !reads_same_probe((before, id), (after, id)) {
                break;
            }
            until = self.loaded[position].submitted;
        }
        Ok(places)
    }

    /// Returns the predecessor at `position`. All before it must have been asked for.
    async fn get(
        &mut self,
        journal: &dyn Journal,
        position: usize,
    ) -> Result<Option<&Inquiry>, JournalError> {
        if position == self.loaded.len() {
            let later = self.loaded.last().unwrap_or(self.inquiry);
            if let Some(predecessor) = journal.replaced(&later.id).await? {
                self.loaded.extend(journal.definition(&predecessor).await?);
            }
        }
        Ok(self.loaded.get(position))
    }
}
