//! Turns the rounds that are not in a chunk yet into an archive. They are the head of a series.

use std::collections::BTreeMap;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_journal::lineage::{Chunk, Lineage};
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_log::{Origin, Round};
use inquisitor_model::cause::Cause;
use inquisitor_model::reading::Observed;
use inquisitor_values::text::bounded;
use inquisitor_values::{TimeSpan, Timestamp};

use super::predecessors::{EarlierPlace, Predecessors};
use crate::error::EngineError;
use crate::log::{RoundsInRecords, read_block};
use crate::records::counts;

/// Rounds of one inquiry, on their way into an archive.
pub(crate) struct Head<'a> {
    journal: &'a dyn Journal,
    inquiry: &'a Inquiry,
    predecessors: Predecessors<'a>,
    /// The end of the last closed period.
    closed_until: Timestamp,
    batch: u32,
    pub(crate) archive: Archive,
}

impl<'a> Head<'a> {
    /// `batch` is the number under which the ledger will commit to the readings.
    pub(crate) fn new(journal: &'a dyn Journal, inquiry: &'a Inquiry, lineage: &Lineage, batch: u32) -> Self {
        let closed_until = lineage.closed.as_ref().map_or(Timestamp::MIN, |(_, until)| *until);
        Self {
            journal,
            inquiry,
            predecessors: Predecessors::of(inquiry),
            closed_until,
            batch,
            archive: Archive::default(),
        }
    }

    /// Adds the rounds of a block. If `instrument` is given, the others are left out.
    pub(crate) async fn add_block(
        &mut self,
        block: Chunk,
        instrument: Option<&str>,
    ) -> Result<(), EngineError> {
        for round in read_block(self.journal, &self.inquiry.plan, block).await?.rounds {
            if instrument.is_none_or(|id| round.observed.instrument == id) {
                self.add(round).await?;
            }
        }
        Ok(())
    }

    /// Adds the rounds of an inquiry that has no log. `archived` has the last archived round of each step, and is advanced.
    /// A chunk may already have some of the rows.
    pub(crate) async fn add_records(
        &mut self,
        archived: &mut BTreeMap<usize, u32>,
        instrument: Option<&str>,
    ) -> Result<(), EngineError> {
        for (position, step) in self.inquiry.plan.steps.iter().enumerate() {
            if !counts(step) || instrument.is_some_and(|id| step.action.instrument() != Some(id)) {
                continue;
            }
            let done = archived.get(&position).copied();
            if let Some(done) = done
                && self.journal.rounds(&self.inquiry.id, position, done.saturating_add(1)).await?.is_empty()
            {
                continue;
            }
            let mut rounds = RoundsInRecords::new(self.inquiry, position);
            while let Some(round) = rounds.next(self.journal).await? {
                if Some(round.number) > done {
                    archived.insert(position, round.number);
                    self.add(round).await?;
                }
            }
        }
        Ok(())
    }

    async fn add(&mut self, round: Round) -> Result<(), EngineError> {
        let Round { observed, started, .. } = round;
        for damage in
            round.losses.iter().filter(|loss| loss.cause == Cause::Damaged && round.delivery.is_none())
        {
            let interval =
                self.inquiry.plan.instruments.get(&observed.instrument).and_then(|one| one.probe_interval);
            self.archive.add_damage(
                &observed.instrument,
                started - interval.unwrap_or(TimeSpan::ZERO),
                damage.until,
            );
        }
        if let Some(message) = round.failure.filter(|_| !round.is_cut_off) {
            self.archive.add_failure(&observed.instrument, &observed.step, started, bounded(message));
        }
        let Some(oldest) = observed.times().min() else { return Ok(()) };

        let provenance = Provenance {
            submitted: self.inquiry.submitted,
            round: round.number,
            index: 0,
            batch: self.batch,
        };
        if round.is_backlog {
            // Rows from before the instrument was watched are no part of the series. Nor are those of a closed period.
            let earliest = oldest.max(self.closed_until);
            let from = self.predecessors.watched_since(self.journal, &observed.instrument, earliest).await?;
            let mut all = Archive::default();
            all.add_round(observed, provenance, true);
            self.archive.extend(all.filtered(|time| time >= from));
        } else if round.origin == Origin::Pushed {
            let places = self.predecessors.earlier_places(self.journal, &observed.instrument, oldest).await?;
            self.add_by_place(observed, places, provenance);
        } else {
            self.archive.add_round(observed, provenance, round.origin.is_read_again());
        }
        Ok(())
    }

    /// Gives each reading to the instrument that had its probe at the reading's time.
    fn add_by_place(&mut self, mut observed: Observed, places: Vec<EarlierPlace>, provenance: Provenance) {
        if places.is_empty() {
            return self.archive.add_round(observed, provenance, false);
        }
        let mut add = |observed: Observed, from: Timestamp, until: Timestamp| {
            let mut all = Archive::default();
            all.add_round(observed, provenance, false);
            self.archive.extend(all.filtered(|time| (from..until).contains(&time)));
        };
        let mut until = Timestamp::MAX;
        for place in places {
            add(observed.clone(), place.until, until);
            observed.instrument = place.instrument;
            observed.step = place.step;
            until = place.until;
        }
        add(observed, Timestamp::MIN, until);
    }
}
