//! Converts a watch from before data format 13. Its rounds and its summaries are in the records of its steps.

use std::cmp::Reverse;

use inquisitor_alarms::Summary;
use inquisitor_decision::Carryover;
use inquisitor_journal::log::{Reader, RecordedSummaries};
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_model::rows::map_rows;
use inquisitor_values::Timestamp;

use super::Judge;
use crate::error::EngineError;
use crate::log::RoundsInRecords;
use crate::records::counts;
use crate::verdict::{Checkpoint, Verdict};

impl Judge {
    /// Returns the judge that continues from the summaries in the records, or `None` if they have none.
    pub(super) async fn in_records(
        journal: &dyn Journal,
        inquiry: &Inquiry,
    ) -> Result<Option<Self>, EngineError> {
        let recorded = journal.recorded_summaries(&inquiry.id).await?;
        if recorded.iter().all(|one| one.memory.is_none() && one.judge.is_none()) {
            return Ok(None);
        }
        let memories = || recorded.iter().filter_map(|one| one.memory.as_ref());
        let latest = memories()
            .max_by_key(|one| (one.settled(), one.has_courses(), Reverse(one.lacks_late_readings())));
        let memory = latest.cloned().unwrap_or_default();
        let summaries = recorded.iter().filter_map(|RecordedSummaries { judge, .. }| judge.as_ref());
        let summary = summaries.reduce(|latest, one| if one.is_later_than(latest) { one } else { latest });
        let summary = summary.cloned().unwrap_or_else(|| Summary::new(inquiry.submitted, &memory));

        let mut judge = Self::new(
            summary,
            Verdict::new(memory.began.unwrap_or(inquiry.submitted), Checkpoint::default()),
        );
        for one in memories() {
            judge.unread.losses.merge(&one.losses);
            judge.unread.lost.extend(one.lost.iter().cloned());
        }
        judge.clock_steps.clone_from(&memory.clock_steps);
        judge.verdict.joined.clone_from(&memory.joined);
        // Before data format 9, only this summary knew the older readings. Otherwise the series can replace it.
        if !memory.lacks_late_readings() && (memory.settled().is_some() || memory.began.is_none()) {
            judge.verdict.start =
                Checkpoint { until: memory.settled(), summary: memory, ..Checkpoint::default() };
            judge.verdict.start.summary.take_unread(&Carryover::default(), |time| time);
        }
        Ok(Some(judge))
    }

    /// Reads the rounds that the history of each step still has.
    pub(super) async fn read_records(
        &mut self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
    ) -> Result<(), EngineError> {
        if journal.backlog(&inquiry.id, Reader::Archiver).await?.checkpoint.is_some() {
            // The inquiry has appended its first block meanwhile.
            return self.read(journal, inquiry).await;
        }
        let plan = &inquiry.plan;
        let first_date = self.verdict.first_date(plan);
        let summarized = self.verdict.start.until.map(|settled| settled + plan.settling());
        for (position, _) in plan.steps.iter().enumerate().filter(|(_, step)| counts(step)) {
            let mut rounds = RoundsInRecords::new(inquiry, position);
            while let Some(mut round) = rounds.next(journal).await? {
                let is_summarized = Some(round.ended) <= summarized;
                self.note(
                    plan,
                    &round,
                    if is_summarized || round.is_backlog { Timestamp::MAX } else { first_date },
                );
                if round.is_backlog && round.number > 0 {
                    // The deliveries before it have left the history. Their rows must not raise alarms again.
                    let own = |_, date, _| if date < inquiry.submitted { None } else { Some(date) };
                    round.observed.observation = map_rows(&round.observed.observation, own);
                }
                // A round that only has repeats may be the last that the summary has judged.
                if round.delivery.is_some() {
                    self.recent.add(round);
                }
            }
        }
        Ok(())
    }
}
