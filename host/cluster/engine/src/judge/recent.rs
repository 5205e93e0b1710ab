//! The rounds that the judge gets: the new ones, and the few before them that it compares them with. The neighbours of
//! a late reading come from the series.

use std::collections::{BTreeMap, HashSet};
use std::ops::Range;

use inquisitor_alarms::{COMPARED_DELIVERIES, Round, RoundsByStep, is_each_reading_final};
use inquisitor_decision::revisions::reads_same_rows;
use inquisitor_journal::lineage::Chunks;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Incident};
use inquisitor_model::reading::{CLOCK_TOLERANCE, Observed};
use inquisitor_model::rows::{dated_rows, map_rows};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::error::EngineError;
use crate::series::{Revisions, SeriesReader};

/// The number of settled rounds that a step keeps if no axiom compares its readings. A course continues from them.
const SETTLED_ROUNDS: usize = 3;

/// A judged round keeps at least this many of its latest rows. A file's first round may have millions.
const ROWS_OF_A_ROUND: usize = 1024;

/// By the name of the step.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct RecentRounds(BTreeMap<String, OfStep>);

/// The rounds with readings, in the order of their arrival.
#[derive(Clone, Default, Serialize, Deserialize)]
struct OfStep {
    rounds: Vec<Round>,

    /// The series has readings up to this date that `rounds` lacks, or that are its first.
    dropped_until: Option<Timestamp>,
    /// Set if the step has gone on after an edit.
    inherited: Option<Inherited>,
    /// The first and the last new date that is not after `dropped_until`.
    #[serde(skip)]
    late: Option<(Timestamp, Timestamp)>,
}

/// What lets a step find the neighbours of a late reading among the readings of earlier inquiries.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Inherited {
    /// Since when the step has read the same data.
    since: Timestamp,
    /// The start of its last round before the edit. The judge knows that it has seen the rounds up to that one.
    last_round: Timestamp,
}

impl RecentRounds {
    /// Returns the state for the successor of an inquiry that was `submitted` at that time. It has no rounds.
    pub(super) fn handed_over(mut self, (before, after): (&Plan, &Plan), submitted: Timestamp) -> Self {
        let mut next = Self::default();
        for step in &after.steps {
            let Some(id) = step.action.instrument() else { continue };
            let Some(own) = self.0.remove(&step.name) else { continue };
            let last_round = own.rounds.last().map(|round| round.started);
            if let Some(last_round) = last_round.or(own.inherited.map(|earlier| earlier.last_round))
                && reads_same_rows(before, after, id)
            {
                let since = own.inherited.map_or(submitted, |earlier| earlier.since);
                let inherited = Some(Inherited { since, last_round });
                let dropped_until = own.dropped_until.max(own.rounds.iter().map(latest_date).max());
                next.0.insert(step.name.clone(), OfStep { dropped_until, inherited, ..OfStep::default() });
            }
        }
        next
    }

    pub(super) fn add(&mut self, round: inquisitor_log::Round) {
        let inquisitor_log::Round { observed, number, started, ended, .. } = round;
        let step = self.0.entry(observed.step.clone()).or_default();
        // A reading that was taken during its round is never late, even if the host's clock was set back.
        for date in observed.times().filter(|date| *date < started && Some(*date) <= step.dropped_until) {
            step.late =
                Some(step.late.map_or((date, date), |(first, last)| (first.min(date), last.max(date))));
        }
        step.rounds.push(Round { observed, started, ended, number: Some(number) });
    }

    pub(super) fn readings(&self) -> usize {
        self.0.values().flat_map(|step| &step.rounds).map(|round| round.observed.observation.len()).sum()
    }

    pub(super) fn by_step(&self) -> RoundsByStep<'_> {
        self.0.iter().map(|(name, step)| (name.as_str(), step.rounds.as_slice())).collect()
    }

    /// Puts the stored readings around the late ones before the rounds of their steps, as rounds that were judged.
    pub(super) async fn load_neighbours(
        &mut self,
        journal: &dyn Journal,
        inquiry: &Inquiry,
    ) -> Result<(), EngineError> {
        let plan = &inquiry.plan;
        let reach =
            plan.requirements.iter().filter_map(|asked| asked.max_gap).fold(plan.settling(), TimeSpan::max);
        let mut around = BTreeMap::new();
        for (name, step) in &mut self.0 {
            let since = step.inherited.map_or(inquiry.submitted, |earlier| earlier.since);
            if let Some((first, last)) = step.late.take()
                && last + reach >= since
                && !plan.requirements.is_empty()
            {
                around.insert(name.clone(), (first - reach).max(since)..last + reach + TimeSpan::NANOSECOND);
            }
        }
        let Some(times) = around.values().cloned().reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))
        else {
            return Ok(());
        };

        let needs_all = !is_each_reading_final(plan);
        let mut only = None;
        if around.len() == 1 && !needs_all {
            let step = plan.steps.iter().find(|step| around.contains_key(&step.name));
            only = step.and_then(|step| step.action.instrument());
        }
        let revisions = Revisions::of(journal, &inquiry.id, &(times.start..Timestamp::MAX)).await?;
        let reader = SeriesReader::open(journal, &revisions, Chunks::Touching(times.clone()), only).await?;
        let (readings, _) = reader.read_sound(journal, reader.latest_window(&times), u64::MAX).await?;
        for observed in readings.into_observed() {
            let wanted = if needs_all { Some(&times) } else { around.get(&observed.step) };
            if let Some((step, wanted)) = self.0.get_mut(&observed.step).zip(wanted) {
                step.add_neighbours(observed, wanted);
            }
        }
        Ok(())
    }

    /// Drops what no later call of the judge needs. All rounds must have been judged.
    pub(super) fn drop_old(&mut self, plan: &Plan, now: Timestamp) {
        let (settled, kept) = if is_each_reading_final(plan) {
            (now, SETTLED_ROUNDS)
        } else {
            (now - plan.settling() * 2, SETTLED_ROUNDS + COMPARED_DELIVERIES)
        };
        for step in self.0.values_mut() {
            step.drop_old(settled, kept, plan.execution.history as usize);
        }
    }

    /// Returns the step and the number of each round whose readings have raised an alarm. For a consensus or a derived
    /// quantity, that is one round of every step. A silence has none.
    pub(super) fn rounds_that_raised(&self, plan: &Plan, incident: &Incident) -> Vec<(usize, u32)> {
        if incident.topic.cause == AlarmCause::NoData {
            return Vec::new();
        }
        let instrument = plan.instrument_of(&incident.topic.subject);
        let is_of_all = !plan.has_instrument(instrument);
        let mut rounds = Vec::new();
        for (position, step) in plan.steps.iter().enumerate() {
            if is_of_all || step.action.instrument() == Some(instrument) {
                let raising = self.0.get(&step.name).and_then(|own| own.round_that_raised(incident));
                rounds.extend(raising.map(|round| (position, round)));
            }
        }
        rounds
    }
}

impl OfStep {
    fn add_neighbours(&mut self, mut observed: Observed, wanted: &Range<Timestamp>) {
        let Some(first) = self.rounds.first() else { return };
        let started =
            self.inherited.map_or(first.started - TimeSpan::NANOSECOND, |earlier| earlier.last_round);
        let present: HashSet<_> = self.rounds.iter().flat_map(|round| dated_rows(&round.observed)).collect();
        let neighbours = map_rows(&observed.observation, |sensor, date, value| {
            // The series may already have rounds that the judge has not read. Their news must not count as old.
            let was_dropped = Some(date) <= self.dropped_until && !present.contains(&(sensor, date, value));
            if was_dropped && wanted.contains(&date) { Some(date) } else { None }
        });
        if !neighbours.is_empty() {
            observed.observation = neighbours;
            self.rounds
                .insert(0, Round { ended: started.max(observed.time), observed, started, number: None });
        }
    }

    /// Keeps the rounds with readings from `settled` on, and `kept` before them. After the host's clock was set back, all
    /// seem that recent, so no more than `most` stay.
    fn drop_old(&mut self, settled: Timestamp, kept: usize, most: usize) {
        let mut rounds = std::mem::take(&mut self.rounds);
        rounds.retain(|round| round.number.is_some() && !round.observed.observation.is_empty());
        let first_unsettled =
            rounds.iter().position(|round| latest_date(round) >= settled).unwrap_or(rounds.len());
        let dropped = first_unsettled.saturating_sub(kept).max(rounds.len().saturating_sub(most.max(kept)));
        if dropped > 0 {
            let dates = rounds[..=dropped].iter().map(latest_date);
            self.dropped_until = self.dropped_until.max(dates.max());
        }
        for mut round in rounds.into_iter().skip(dropped) {
            let mut dates = Vec::from_iter(round.observed.times());
            if dates.len() > 2 * ROWS_OF_A_ROUND {
                let oldest_kept = dates.len() - ROWS_OF_A_ROUND;
                let cut = settled.min(*dates.select_nth_unstable(oldest_kept).1);
                let latest =
                    map_rows(
                        &round.observed.observation,
                        |_, date, _| if date < cut { None } else { Some(date) },
                    );
                round.observed.observation = latest;
                self.dropped_until = self.dropped_until.max(Some(cut));
            }
            self.rounds.push(round);
        }
    }

    /// Returns the last round with a reading of the excursion from before the alarm was raised. If the readings' dates do
    /// not tell, this is the latest round.
    fn round_that_raised(&self, incident: &Incident) -> Option<u32> {
        let excursion = incident.since..=incident.raised;
        let found =
            self.rounds.iter().rfind(|round| round.observed.times().any(|time| excursion.contains(&time)));
        found.and_then(|round| round.number).or(self.rounds.last()?.number)
    }
}

/// A row that is dated ahead counts at its arrival.
fn latest_date(round: &Round) -> Timestamp {
    let counted = |date: Timestamp| if date > round.ended + CLOCK_TOLERANCE { round.started } else { date };
    round.observed.times().map(counted).max().unwrap_or(round.started)
}
