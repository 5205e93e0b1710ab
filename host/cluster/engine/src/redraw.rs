//! Recomputes a finding from stored data, with the same code that first computed it. That
//! may take minutes.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet};
use std::sync::atomic::AtomicBool;

use inquisitor_codec::archive::Archive;
use inquisitor_decision::revisions::{Combined, Edits, Replaced};
use inquisitor_decision::{Carryover, StepJudge, conclude_unless};
use inquisitor_journal::{Inquiry, Journal, StepRecord};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::mark_pauses;
use inquisitor_model::finding::Finding;
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_model::rows::{DatedRow, dated_rows, map_rows, with_rows};
use inquisitor_report::word;
use inquisitor_values::Timestamp;

pub use crate::basis::{EarlierPeriod, Edit, PeriodBasis, RoundsBasis};

use crate::error::EngineError;
use crate::periods::judge::{self, Judged};
use crate::periods::narrow;
use crate::records::{OnceRecorded, counts, observed, only_sets};
use crate::series::VerdictReader;
pub use crate::verdict::SeriesBasis;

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
    let mut recorded = OnceRecorded::default();
    for (position, step) in
        plan.steps.iter().enumerate().filter(|(_, step)| counts(step) || only_sets(plan, step))
    {
        let FinalRecord { record, readings } =
            records.remove(&(position, 0)).ok_or_else(|| not_kept(plan, position, 0))?;
        recorded.add(plan, step, &record, readings);
    }
    let concluded = recorded.conclude(plan, &NEVER);
    Ok(concluded.map(|(finding, observed)| Redrawn {
        finding,
        plan: plan.clone(),
        edits: Edits::NONE,
        observed,
        needs_summary: false,
    }))
}

/// Reads the readings that the final finding of a watch has judged, as far as its series still has them.
///
/// # Errors
/// If the series cannot be read.
pub async fn judged_readings(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    basis: &SeriesBasis,
) -> Result<Archive, EngineError> {
    let reader =
        VerdictReader::open(journal, inquiry, basis.circumstances.clock.since, Some(basis.from)).await?;
    Ok(reader.read(journal, basis.from..Timestamp::MAX).await?.0)
}

/// Recomputes the final finding of a watch from its [`judged_readings`]. `own` is the part that the inquiry itself has read.
pub fn series(plan: &Plan, basis: &SeriesBasis, readings: Archive, own: Archive) -> Option<Redrawn> {
    let (finding, observed) = basis.conclude(plan, readings, &NEVER)?;
    // What the predecessors have read may change nothing.
    let needs_summary = basis.checkpoint.until.is_some() || {
        let alone =
            SeriesBasis { checkpoint: Default::default(), ..basis.clone() }.conclude(plan, own, &NEVER);
        alone.is_none_or(|(alone, _)| alone.verdict != finding.verdict)
    };
    Some(Redrawn { finding, plan: plan.clone(), edits: Edits::NONE, observed, needs_summary })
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

/// Recomputes the final finding of a continuous inquiry from before data format 13.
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
        judged = without_repeats(plan, &judged);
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

/// Returns the rounds without the pushed rows that an earlier round of the same step has delivered.
fn without_repeats(plan: &Plan, rounds: &[Observed]) -> Vec<Observed> {
    let mut delivered: BTreeMap<&str, HashSet<DatedRow<'_>>> = BTreeMap::new();
    let mut kept = Vec::new();
    for round in rounds {
        let known = delivered.entry(&round.step).or_default();
        let is_new =
            |sensor, date, value| if known.contains(&(sensor, date, value)) { None } else { Some(date) };
        kept.push(with_rows(round, map_rows(&round.observation, is_new)));
        if plan.source_of_id(&round.instrument).is_some_and(Substrate::is_read_once) {
            known.extend(dated_rows(round));
        }
    }
    kept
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
    of_span(
        judge::question(Combined::of(plan, replaced), &(basis.from..basis.until)),
        readings,
        earlier,
        basis,
    )
}

/// Recomputes the finding of a range. `readings` begin with its lead-in.
pub fn range(plan: &Plan, replaced: &[Replaced], readings: &Archive, basis: PeriodBasis) -> Option<Redrawn> {
    let mut question = judge::question(Combined::of(plan, replaced), &(basis.from..basis.until));
    narrow::to_range(&mut question, false);
    of_span(question, readings, &[], basis)
}

fn of_span(
    question: Combined,
    readings: &Archive,
    earlier: &[Archive],
    basis: PeriodBasis,
) -> Option<Redrawn> {
    let span = basis.from..basis.until;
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
