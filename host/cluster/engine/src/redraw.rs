//! Recomputes a finding from stored data, with the same code that first computed it. This does no I/O, but
//! may take minutes.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use inquisitor_alarms::without_repeats;
use inquisitor_codec::archive::Archive;
use inquisitor_decision::revisions::{Combined, Edits, Replaced};
use inquisitor_decision::{Carryover, StepJudge, conclude_unless};
use inquisitor_journal::StepRecord;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::mark_pauses;
use inquisitor_model::finding::Finding;
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_report::word;

pub use crate::basis::{EarlierPeriod, Edit, PeriodBasis, RoundsBasis};
use crate::history::load::{observed, round_of};
use crate::history::{History, Occasion, counts, only_sets};
use crate::periods::judge::{self, Judged};

static NEVER: AtomicBool = AtomicBool::new(false);

/// The final record of a round.
pub struct FinalRecord {
    /// The record.
    pub record: StepRecord,
    /// Its readings, [joined](crate::join_attempts) with the salvaged ones.
    pub readings: Option<Observation>,
}

/// Final records by the position of their step, and by round.
pub type FinalRecords = BTreeMap<(usize, u32), FinalRecord>;

/// Why a finding cannot be recomputed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RedrawError {
    /// A record that the finding needs is not there.
    #[error(
        "the host has removed the record of the step `{step}` (round {round}), by retention or from its history"
    )]
    NotKept {
        /// Name of the step.
        step: String,
        /// The round, from 0.
        round: u32,
    },
    /// The finding's basis (the stored list of its inputs) omits readings that the finding must include.
    #[error("the finding leaves out the readings of round {round} of the step `{step}`")]
    LeftOut {
        /// Name of the step.
        step: String,
        /// The round, from 0.
        round: u32,
    },
}

/// A recomputed finding.
pub struct Redrawn {
    /// The finding.
    pub finding: Finding,
    /// The plan that the readings were evaluated against. For a period, it also has the instruments and
    /// requirements from before the period's edits.
    pub plan: Plan,
    /// The edits of the manifest within a period.
    pub edits: Edits,
    /// The readings that were judged.
    pub observed: Vec<Observed>,
    /// Whether the finding depends on the host's summary of older rounds. This is the case if the history
    /// dropped rounds, or if the kept rounds alone give a different verdict.
    pub needs_summary: bool,
}

/// Recomputes the finding of an inquiry that ran once.
///
/// # Errors
/// If a step has no record.
pub fn once(plan: &Plan, mut records: FinalRecords) -> Result<Option<Redrawn>, RedrawError> {
    let mut history = History::new(plan, None);
    for (position, step) in plan.steps.iter().enumerate().filter(|(_, step)| counts(step)) {
        let FinalRecord { record, readings } =
            records.remove(&(position, 0)).ok_or_else(|| not_kept(plan, position, 0))?;
        history.push(round_of(plan, position, 0, &record, observed(step, &record, readings)));
    }
    for (position, step) in plan.steps.iter().enumerate().filter(|(_, step)| only_sets(plan, step)) {
        let one = records.remove(&(position, 0)).ok_or_else(|| not_kept(plan, position, 0))?;
        history.push_setting(plan, position, &one.record, observed(step, &one.record, one.readings));
    }
    let finding = history.conclude(plan, Occasion::default(), &NEVER);
    Ok(finding.map(|finding| Redrawn {
        finding,
        plan: plan.clone(),
        edits: Edits::NONE,
        observed: history.into_observed(),
        needs_summary: false,
    }))
}

/// Returns the steps whose records have other values in their parameters than the earlier steps have read.
pub fn with_other_sent_readings(plan: &Plan, records: &FinalRecords) -> Vec<usize> {
    let mut found = Vec::new();
    if plan.steps.iter().all(|step| step.sends.is_empty()) {
        return found;
    }
    let mut judge = StepJudge::new(Cow::Borrowed(plan));
    for (position, step) in plan.steps.iter().enumerate() {
        let Some(FinalRecord { record, readings }) = records.get(&(position, 0)) else { break };
        if record.result.is_completed()
            && judge.values_to_send(position).as_ref() != Ok(&record.sent_readings)
        {
            found.push(position);
        }
        judge.add(position, observed(step, record, readings.clone()).ok().map(Cow::Owned));
        if !record.result.is_completed() {
            judge.note_failure(position);
        }
    }
    found
}

/// Recomputes the final finding of a continuous inquiry.
///
/// # Errors
/// If a round of the basis has no record, or the basis skips a round that has new readings.
pub fn rounds(
    plan: &Plan,
    mut records: FinalRecords,
    basis: RoundsBasis,
) -> Result<Option<Redrawn>, RedrawError> {
    let mut has_forgotten = records.keys().any(|(step, _)| !records.contains_key(&(*step, 0)));
    let mut judged = Vec::new();
    let mut oldest = BTreeMap::new();
    for round in &basis.rounds {
        let found = records.remove(&(round.step, round.round)).zip(plan.steps.get(round.step));
        let found = found.and_then(|(one, step)| observed(step, &one.record, one.readings).ok());
        judged.push(Observed {
            time: round.time,
            ..found.ok_or_else(|| not_kept(plan, round.step, round.round))?
        });
        oldest.entry(round.step).or_insert(round.round);
    }
    // A history drops only old rounds and repeated rounds. Any other omitted round is an error.
    for ((position, round), FinalRecord { readings, .. }) in records {
        let (Some(step), Some(readings)) = (plan.steps.get(position).filter(|step| counts(step)), readings)
        else {
            continue;
        };
        let is_old = oldest.get(&position).is_some_and(|oldest| round < *oldest);
        match (judged.iter().any(|one| one.observation == readings), is_old) {
            (true, _) => {}
            (false, true) => has_forgotten = true,
            (false, false) => return Err(RedrawError::LeftOut { step: step.name.clone(), round }),
        }
    }
    if basis.counts_repeats_once {
        judged = without_repeats(plan, &judged).into_owned();
    }
    let draw = |memory: &Carryover| {
        Some(conclude_unless(&NEVER, plan, &judged, &basis.failures, Some(basis.clock), memory)?.0)
    };
    let memory = Carryover::from(basis.summary);
    let Some(draft) = draw(&memory) else { return Ok(None) };
    let mut finding = word(draft);
    mark_pauses(&mut finding, &basis.pauses);
    let needs_summary =
        has_forgotten || draw(&memory.only_unread()).is_none_or(|alone| alone.verdict != finding.verdict);
    Ok(Some(Redrawn { finding, plan: plan.clone(), edits: Edits::NONE, observed: judged, needs_summary }))
}

/// Recomputes the finding of a period. `earlier` holds the readings of [`PeriodBasis::earlier`]. `replaced`
/// holds the plans that the period's edits replaced.
pub fn period(
    plan: &Plan,
    replaced: &[Replaced],
    readings: &Archive,
    earlier: &[Archive],
    basis: PeriodBasis,
) -> Option<Redrawn> {
    let span = basis.from..basis.until;
    let question = judge::question(Combined::of(plan, replaced), &span);
    let mut lead = Archive::default();
    for (period, readings) in basis.earlier.iter().zip(earlier) {
        lead.extend(judge::lead_in_of(&question.plan, &span, period.until, readings));
    }
    let own = readings.filtered(|time| span.contains(&time));
    let remarks = basis.remarks();
    let Judged { mut draft, own } =
        judge::judge(&question, &span, own, readings, lead, &basis.unread.into(), &NEVER)?;
    draft.prepend_remarks(remarks);
    let mut finding = word(draft);
    mark_pauses(&mut finding, &basis.pauses);
    Some(Redrawn { finding, plan: question.plan, edits: question.edits, observed: own, needs_summary: false })
}

/// Collects the readings of these records into an archive, in the form in which a period stores them.
pub fn archive(plan: &Plan, records: FinalRecords) -> Archive {
    let mut archive = Archive::default();
    for ((position, _), FinalRecord { record, readings }) in records {
        let Some(step) = plan.steps.get(position).filter(|step| counts(step)) else { continue };
        if let Ok(observed) = observed(step, &record, readings) {
            archive.add_round(
                observed,
                Default::default(),
                plan.source_of_step(step).is_some_and(Substrate::is_read_again),
            );
        }
    }
    archive.filtered(|_| true)
}

fn not_kept(plan: &Plan, position: usize, round: u32) -> RedrawError {
    let step = plan.steps.get(position).map_or_else(|| position.to_string(), |step| step.name.clone());
    RedrawError::NotKept { step, round }
}
