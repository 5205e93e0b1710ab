//! Checks the record of every attempt against the ledger, and replays the attempt.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_codec::decode_readings;
use inquisitor_engine::join_attempts;
use inquisitor_engine::redraw::{FinalRecord, FinalRecords};
use inquisitor_journal::recording::Recording;
use inquisitor_journal::{Salvaged, StepRecord, StepResult};
use inquisitor_log::Block;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::format::counted;
use inquisitor_model::reading::Observation;
use inquisitor_report::StepOutcome;
use inquisitor_values::impl_json;
use serde::{Deserialize, Serialize};

use super::audit::{Audit, Result, parse, unreadable};
use super::inputs::{self, Files};
use super::ledger::Entries;
use super::question::Question;
use super::replay::{Attempted, Shown, replay};
use super::verification::Difference;
use crate::layout::{self, Attempt};

/// The records that a finding is computed from.
#[derive(Default)]
pub(super) struct Steps {
    pub(super) finals: FinalRecords,
    /// The step and round of each record whose replay agrees.
    pub(super) replayed: BTreeSet<(usize, u32)>,
    /// The outcome of each step's last round, which describes how the step read its files. The key is the
    /// step's index.
    pub(super) outcomes: BTreeMap<usize, StepOutcome>,
}

/// The number of attempts for each outcome.
#[derive(Default)]
struct Tally {
    agreed: u64,
    ended_by_host: u64,
    without_entry: u64,
    /// The failed attempts that the bundle lacks, although a final record has their readings.
    salvaged_without_record: u64,
    /// For each reason, the first attempt that was not replayed and the number of such attempts.
    not_replayed: BTreeMap<String, (String, u64)>,
}

/// Checks and replays the attempts in the bundle. `has_same_rules` says whether this release reads files by
/// the same rules as the host that ran the inquiry.
pub(super) async fn check(
    audit: &mut Audit,
    entries: &Entries,
    question: &Question,
    has_same_rules: bool,
) -> Result<Steps> {
    let attempts: BTreeSet<Attempt> = audit.members().filter_map(|(path, _)| Attempt::at(path)).collect();
    // Every ledger entry of a first round must have its step record in the bundle. The ledger keeps such an
    // entry even after its record is removed, but an export includes the entry only together with its record.
    if let Some(missing) = entries.attempts.keys().find(|one| one.round == 0 && !attempts.contains(one)) {
        audit.differs(&missing.path(), "it is missing");
    }
    let mut steps = Steps::default();
    let mut tally = Tally::default();
    let mut open = None;
    let mut position = 0;
    let mut files = Files::default();
    let mut salvaged_by_attempt = BTreeMap::new();
    let mut salvaged_in_rounds = BTreeMap::new();
    for attempt in in_order_of_sessions(audit, &question.plan, &attempts) {
        let path = attempt.path();
        let step = question
            .plan
            .steps
            .get(attempt.step)
            .ok_or_else(|| Difference::new(&path, "the plan has no such step"))?;
        let entry = entries.attempts.get(&attempt);
        let bytes = match entry {
            Some(entry) => audit.pinned(&path, &entry.said.record, &entry.member)?,
            None if attempt.round == 0 => {
                return Err(Difference::new(path, "the bundle has no ledger entry for it"));
            }
            None => audit.member(&path).inspect(|_| tally.without_entry += 1)?,
        };
        let mut record: StepRecord = parse(&path, &bytes)?;
        check_parts(audit, &path, &record)?;
        let continued_step = continued_attempt(&record).unwrap_or(attempt).step;
        if std::mem::replace(&mut position, attempt.step) != continued_step {
            open = None;
        }
        let InBlock { in_block } = parse(&path, &bytes)?;
        let readings = match (in_block, record.result.blob()) {
            (Some(index), Some(block)) => Some(readings_in_block(audit, block, index)?),
            _ => take_readings(audit, &mut record.result)?,
        };
        let mut salvaged = Vec::new();
        for Salvaged { started, mut readings, .. } in record.salvaged.clone() {
            salvaged.push((started, take_readings(audit, &mut readings)?.unwrap_or_default()));
        }
        let own = record.salvaged.last().filter(|last| last.attempt == attempt.attempt);
        salvaged_by_attempt.extend(own.map(|own| (attempt, own.clone())));
        let attempted = Attempted {
            attempt,
            step,
            record: &record,
            readings: readings.as_ref(),
            salvaged: own.and(salvaged.last()).map(|(_, readings)| readings),
        };
        let shown = replay(audit, &entries.inquiry, question, &attempted, &mut open).await?;
        let agrees = matches!(shown, Shown::Agrees(_));
        if readings.as_ref().is_some_and(|all| !all.is_empty())
            && !matches!(&shown, Shown::Agrees(parsed) if !parsed.is_empty())
        {
            files.unparsed.extend(
                question
                    .plan
                    .source_of_step(step)
                    .into_iter()
                    .flat_map(Substrate::files)
                    .map(|file| file.path),
            );
        }
        let name = format!("the step `{}`", step.name);
        match shown {
            Shown::NoCall => {}
            Shown::EndedByHost => tally.ended_by_host += 1,
            Shown::Agrees(parsed) => {
                tally.agreed += 1;
                files.parsed.extend(parsed);
            }
            Shown::OtherRows(why) if !has_same_rules => {
                tally
                    .skip("this program reads its files by other rules".to_owned(), format!("{name}: {why}"));
            }
            // For a period, an attempt that was not replayed is not reported. Each reading is instead checked
            // against the digests that the ledger recorded.
            Shown::NotReplayed(_) if entries.period.is_some() => {}
            Shown::NotReplayed(why) => tally.skip(why, name),
            Shown::Differs(why) | Shown::OtherRows(why) => audit.differs(&path, format!("{name}: {why}")),
        }
        // The failed calls of a watch have given their readings to the log, so the round's last trace does not repeat them.
        if question.plan.is_continuous() {
            let earlier: &mut Vec<_> = salvaged_in_rounds.entry((attempt.step, attempt.round)).or_default();
            salvaged.retain(|one| !earlier.contains(one));
            earlier.append(&mut salvaged);
            salvaged.clone_from(earlier);
        }
        // A later attempt at the same round replaces an earlier one.
        if entry.is_none_or(|entry| entry.said.is_final) {
            let round = (attempt.step, attempt.round);
            let outcome = StepOutcome {
                instrument: step.action.instrument().map(str::to_owned),
                readings: record.readings(),
                files: record.files.clone(),
                ..StepOutcome::default()
            };
            steps.outcomes.insert(attempt.step, outcome);
            steps.finals.insert(round, FinalRecord { record, readings: join_attempts(salvaged, readings) });
            if agrees {
                steps.replayed.insert(round)
            } else {
                steps.replayed.remove(&round)
            };
        }
    }
    if has_same_rules {
        for position in inquisitor_engine::redraw::with_other_sent_readings(&question.plan, &steps.finals) {
            let name = &question.plan.steps[position].name;
            audit.differs(
                layout::PLAN,
                format!("the step `{name}` has sent other values than the earlier steps have read"),
            );
        }
    }
    if !question.plan.is_continuous() {
        check_all_are_carried(audit, &salvaged_by_attempt, &steps.finals);
    }
    tally.salvaged_without_record = check_salvaged(audit, &attempts, &salvaged_by_attempt, &steps.finals);
    inputs::tell(&mut audit.found, &question.plan, files);
    tally.tell(audit);
    Ok(steps)
}

/// Checks that each final record has the readings that its failed attempts have salvaged.
fn check_all_are_carried(audit: &mut Audit, by_attempt: &BTreeMap<Attempt, Salvaged>, finals: &FinalRecords) {
    for (attempt, salvaged) in by_attempt {
        let last = finals.get(&(attempt.step, attempt.round));
        if last.is_some_and(|last| !last.record.salvaged.contains(salvaged)) {
            audit.differs(&attempt.path(), "the last record of its round leaves out its readings");
        }
    }
}

/// Checks that each final record has only readings that its round's failed attempts have salvaged. Returns how many of
/// those attempts the bundle lacks.
fn check_salvaged(
    audit: &mut Audit,
    attempts: &BTreeSet<Attempt>,
    by_attempt: &BTreeMap<Attempt, Salvaged>,
    finals: &FinalRecords,
) -> u64 {
    let mut lacking = 0;
    for (&(step, round), last) in finals {
        for salvaged in &last.record.salvaged {
            let attempt = Attempt { step, round, attempt: salvaged.attempt };
            if !attempts.contains(&attempt) {
                lacking += 1;
            } else if by_attempt.get(&attempt) != Some(salvaged) {
                audit.differs(&attempt.path(), "the last record of its round states other readings for it");
            }
        }
    }
    lacking
}

/// Puts each attempt of a procedure directly after the one whose session it continues.
fn in_order_of_sessions(audit: &mut Audit, plan: &Plan, attempts: &BTreeSet<Attempt>) -> Vec<Attempt> {
    let mut successors = BTreeMap::new();
    if plan.is_procedure() {
        for &attempt in attempts {
            let path = attempt.path();
            // A damaged record is reported when it is replayed.
            if let Ok(record) = audit.member(&path).and_then(|bytes| parse::<StepRecord>(&path, &bytes)) {
                successors.extend(continued_attempt(&record).map(|earlier| (earlier, attempt)));
            }
        }
    }
    let continuing = BTreeSet::from_iter(successors.values().copied());
    let mut left = attempts.clone();
    let mut ordered = Vec::new();
    for first in attempts.difference(&continuing) {
        let session = std::iter::successors(Some(first), |attempt| successors.get(attempt));
        ordered.extend(session.map_while(|attempt| left.take(attempt)));
    }
    ordered.extend(left);
    ordered
}

fn continued_attempt(record: &StepRecord) -> Option<Attempt> {
    let (step, attempt) = record.recording.as_ref()?.continued_attempt()?;
    Some(Attempt { step, round: 0, attempt })
}

/// Checks the digests of the bundle members that a step record refers to.
fn check_parts(audit: &mut Audit, path: &str, record: &StepRecord) -> Result<()> {
    for (member, digest) in layout::blobs(record) {
        audit.pinned(&member, digest, path)?;
    }
    if let Some(Recording::Kept { files: Some(files), .. }) = &record.recording {
        for file in files {
            audit.pinned_if_there(&layout::input(&file.sha256, &file.path), &file.sha256, path);
        }
    }
    Ok(())
}

/// The field with which the trace of a watch says that the blob of its result is a block of the log.
#[derive(Serialize, Deserialize)]
struct InBlock {
    in_block: Option<usize>,
}

impl_json!(InBlock);

fn readings_in_block(audit: &mut Audit, block: &str, index: usize) -> Result<Observation> {
    let path = layout::readings(block);
    let rounds = Block::decode(&audit.member(&path)?).map_err(|error| unreadable(&path, error))?.rounds;
    let round = rounds.into_iter().nth(index).ok_or_else(|| Difference::new(&path, "it lacks a round"))?;
    Ok(round.observed.observation)
}

fn take_readings(audit: &mut Audit, result: &mut StepResult) -> Result<Option<Observation>> {
    match result {
        StepResult::Inline(observation) => Ok(Some(std::mem::take(observation))),
        StepResult::Blob { digest, .. } => {
            let path = layout::readings(digest);
            decode_readings(&audit.member(&path)?).map(Some).map_err(|error| unreadable(&path, error))
        }
        StepResult::Failed(_) | StepResult::Skipped { .. } => Ok(None),
    }
}

impl Tally {
    fn skip(&mut self, why: String, first: String) {
        self.not_replayed.entry(why).or_insert((first, 0)).1 += 1;
    }

    fn tell(self, audit: &mut Audit) {
        let found = &mut audit.found;
        let attempts = |count| counted(count, "attempt");
        if self.agreed > 0 {
            found.proved.push(format!(
                "The plugins give the recorded results: {} replayed in the sandbox.",
                attempts(self.agreed)
            ));
        }
        for (why, (first, count)) in self.not_replayed {
            found
                .gaps
                .push(format!("No replay of {}, because {why}. The first is {first}.", attempts(count)));
        }
        if self.ended_by_host > 0 {
            found.not_proved.push(format!(
                "Why {} gave no readings. The host ended the call, or could not make it.",
                attempts(self.ended_by_host)
            ));
        }
        if self.salvaged_without_record > 0 {
            found.not_proved.push(format!(
                "That the plugins gave the readings of {} that failed. Only the last record of each round has them.",
                attempts(self.salvaged_without_record)
            ));
        }
        if self.without_entry > 0 {
            found.not_proved.push(format!(
                "That the ledger recorded {} of later rounds at the time. Only the signed list of the bundle vouches for that.",
                attempts(self.without_entry)
            ));
        }
    }
}
