//! Lists the readings that a repeated step has in the series, and marks each with whether the finding uses it.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_api_types::readings::{ReadingItem, ReadingUse};
use inquisitor_codec::archive::Provenance;
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_journal::lineage::Chunks;
use inquisitor_manifest::plan::Action;
use inquisitor_model::reserved::IMPORTED;
use inquisitor_values::{InquiryId, Timestamp};

use super::exclusions::Exclusions;
use super::reader::{Part, Selection};
use super::stored::Stored;
use crate::state::App;

/// The series of an inquiry. It is empty if the inquiry runs once.
pub(super) struct InquirySeries {
    pub(super) revisions: Revisions,
    reader: SeriesReader,
    since: Timestamp,
}

impl InquirySeries {
    pub(super) async fn open(app: &App, id: &InquiryId, selection: &Selection) -> Result<Self> {
        let journal = app.conductor.as_ref();
        let since = selection.since.unwrap_or(Timestamp::MIN);
        let revisions = Revisions::of(journal, id, &(since..Timestamp::MAX)).await?;
        let mut reader = SeriesReader::default();
        if revisions.newest.plan.is_continuous() {
            let wanted = Chunks::Touching(since..Timestamp::MAX);
            reader = SeriesReader::open(journal, &revisions, wanted, selection.instrument.as_deref()).await?;
        }
        Ok(Self { revisions, reader, since })
    }

    /// Fails if any reading is damaged.
    pub(super) async fn check(&self, app: &App) -> Result<()> {
        Ok(self.reader.check(app.conductor.as_ref(), &(self.since..Timestamp::MAX)).await?)
    }

    /// Returns the readings of a step's instrument from a time on, or `None` if the step has them only in its records.
    pub(super) fn of_step(&self, position: usize, from: Timestamp) -> Option<Stored> {
        let plan = &self.revisions.newest.plan;
        let step = &plan.steps[position];
        let Action::Observe { instrument, counts: true, .. } = &step.action else { return None };
        plan.probe_interval(step)?;
        let times = from.max(self.since)..Timestamp::MAX;
        Some(Stored::of_one(self.reader.of_instrument(instrument), self.revisions.clone(), times))
    }

    /// Returns a function that marks a stored reading, and returns whether it is a selected one of the step. `parts` are
    /// the rounds in the step's history. The finding lists the exclusions of those. Without an axiom, an older reading
    /// has none.
    pub(super) fn marker<'a>(
        &'a self,
        position: usize,
        parts: &[Part],
        selection: &'a Selection,
        exclusions: &'a Exclusions,
    ) -> impl Fn(Provenance, &mut ReadingItem) -> bool + use<'a> {
        let inquiry = &self.revisions.newest;
        let arrivals = BTreeMap::from_iter(parts.iter().map(|part| (part.round, part.ended)));
        let last_listed = arrivals.last_key_value().map(|(round, _)| *round);
        move |from, item| {
            let is_own = from.submitted == inquiry.submitted;
            match arrivals.get(&from.round) {
                _ if item.attributes.contains_key(IMPORTED) => {}
                Some(arrived) if is_own => exclusions.mark(item, *arrived),
                None if is_own && Some(from.round) > last_listed => item.used = ReadingUse::Undecided,
                _ if self.revisions.at(item.time.0).plan.falsification.axioms.is_empty() => {
                    exclusions.mark(item, Timestamp::MIN);
                }
                _ => {}
            }
            item.step == inquiry.plan.steps[position].name && selection.takes(item)
        }
    }
}
