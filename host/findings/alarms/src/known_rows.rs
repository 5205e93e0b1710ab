//! Remembers which rows a log has delivered. A log delivers its old rows again in each round, and their dates do not
//! tell them from late rows. Usually the round before does, but an edit or a long outage takes it out of the history.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use inquisitor_decision::revisions::reads_alike;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::rounds::{Cursors, Round, RoundsByStep};
use super::rows::{DatedRow, dated_rows, fingerprint};

/// The number of a delivery's latest rows that are remembered one by one.
const MAX_LATEST: usize = 256;
/// The number of gaps that are remembered among the earlier rows.
const MAX_GAPS: usize = 16;

/// The rows of one delivery, in a few kilobytes however long the log is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct DeliveredRows {
    /// The fingerprints of the latest rows. A sender whose clock was set back uses their dates again.
    latest: BTreeSet<u32>,
    /// The dates of the earlier rows, apart from their longest gaps. A late buffer fills such a gap.
    earlier: Vec<RangeInclusive<Timestamp>>,
    /// Whether a row was dated ahead of the host's clock.
    pub(super) was_ahead: bool,
}

impl DeliveredRows {
    /// Returns `None` if no row has a date.
    fn of(round: &Round) -> Option<Self> {
        let mut rows: Vec<DatedRow<'_>> = dated_rows(&round.observed).collect();
        rows.sort_by_key(|(_, date, _)| *date);
        let (_, last_date, _) = *rows.last()?;
        let (earlier, latest) = rows.split_at(rows.len().saturating_sub(MAX_LATEST));
        let earlier_dates: Vec<Timestamp> = earlier.iter().map(|(_, date, _)| *date).collect();
        Some(Self {
            latest: latest.iter().copied().map(fingerprint).collect(),
            earlier: stretches(&earlier_dates),
            was_ahead: round.is_ahead(last_date),
        })
    }

    pub(super) fn contains(&self, row: DatedRow<'_>) -> bool {
        let (_, date, _) = row;
        self.earlier.iter().any(|dates| dates.contains(&date)) || self.latest.contains(&fingerprint(row))
    }
}

/// Splits sorted dates at their longest gaps. Of equal gaps, the latest are taken.
fn stretches(dates: &[Timestamp]) -> Vec<RangeInclusive<Timestamp>> {
    let mut starts: Vec<usize> = (1..dates.len()).collect();
    if starts.len() > MAX_GAPS {
        starts.select_nth_unstable_by_key(MAX_GAPS, |start| {
            Reverse((dates[*start].since(dates[start - 1]), *start))
        });
        starts.truncate(MAX_GAPS);
        starts.sort_unstable();
    }
    let mut stretches = Vec::new();
    let mut start = 0;
    for end in starts.into_iter().chain([dates.len()]) {
        if start < end {
            stretches.push(dates[start]..=dates[end - 1]);
        }
        start = end;
    }
    stretches
}

/// The deliveries that are remembered, by the name of the step. Only steps that read a log again have any.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct KnownRows {
    last: BTreeMap<String, DeliveredRows>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    before_history: BTreeMap<String, DeliveredRows>,
}

impl KnownRows {
    pub(super) fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    /// Returns rows that a step has delivered before the first round of its history.
    pub(super) fn before_history(&self, step: &str) -> Option<&DeliveredRows> {
        self.before_history.get(step)
    }

    /// Notes the rounds that are new since `cursors`.
    pub(super) fn advance(&mut self, plan: &Plan, rounds: &RoundsByStep<'_>, cursors: &Cursors) {
        for (step, own) in rounds {
            let unjudged = cursors.unjudged(step, own);
            let Some(newest) = own[unjudged..].iter().rfind(|round| round.has_rows()) else { continue };
            if plan.source_of_id(&newest.observed.instrument).is_some_and(Substrate::is_read_again)
                && let Some(rows) = DeliveredRows::of(newest)
                && let Some(earlier) = self.last.insert((*step).to_owned(), rows)
                && unjudged == 0
            {
                self.before_history.insert((*step).to_owned(), earlier);
            }
        }
    }

    /// Keeps the rows of the steps that read the same log in the same way after an edit.
    pub(super) fn hand_over(&mut self, before: &Plan, after: &Plan) {
        let mut kept = BTreeMap::new();
        for step in &after.steps {
            if let Some(instrument) = step.action.instrument()
                && reads_alike(before, after, instrument)
                && before.source_of_id(instrument) == after.source_of_id(instrument)
            {
                kept.extend(self.last.remove_entry(&step.name));
            }
        }
        *self = Self { last: kept.clone(), before_history: kept };
    }
}
