//! Follows the blocks that were copied from the site of a watch. It updates the present values, and records what the site's
//! calls have given whenever that changes. Pages, notices and rollouts read those records as they do for any step.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use futures::future::try_join_all;
use inquisitor_journal::log::{CopiedBlock, Copies, Position};
use inquisitor_journal::{Answer, Attached, StepResult};
use inquisitor_log::{Origin, Round, Trouble};
use inquisitor_model::call::{LogLevel, LogLine};
use inquisitor_model::cause::SkipReason;
use inquisitor_model::reading::Value;
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::Instant;

use super::alarms::Alarms;
use crate::error::EngineError;
use crate::log::{MANY_READINGS, read_block};
use crate::present_values::RowUpdate;
use crate::records::readings::stored_result;
use crate::run::{Finished, Progress, Run, StepProgress};

/// How often an ending watch looks whether its site has delivered everything.
const LOOK_EVERY: Duration = Duration::from_millis(700);

/// The same outcome is recorded this many times in a row, which a rollout needs to judge a version.
const RECORDED_REPEATS: u32 = 3;

/// An outcome that is not a plain reading is recorded again after this time, so that its record is never old.
const RECORDED_AGAIN: TimeSpan = TimeSpan::from_mins(10);

/// How long an ending watch waits for the last rounds of its site. A site in contact needs two of its reports.
const LAST_ROUNDS: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(super) struct CopyReader {
    position: Position,
    /// The arrival of the newest block so far.
    newest: Timestamp,
    /// By the position of the step.
    recorded: HashMap<usize, Recorded>,
    has_read: bool,
}

/// What new blocks have brought.
pub(super) struct News {
    pub(super) readings: usize,
    /// Whether older blocks are still to come.
    pub(super) has_gap: bool,
}

struct Recorded {
    outcome: Outcome,
    repeats: u32,
    at: Timestamp,
}

/// The part of a round whose change is worth a record. Messages are left out, because they may differ each time.
#[derive(Clone, Copy, PartialEq)]
struct Outcome {
    failure: Option<&'static str>,
    has_readings: bool,
    /// Whether it has a warning, a loss, or a text in place of a value.
    has_remark: bool,
    is_before_edit: bool,
}

impl Outcome {
    fn of(round: &Round, is_before_edit: bool) -> Self {
        let observation = &round.observed.observation;
        let has_text = observation.readings.iter().any(|reading| matches!(reading.value, Value::Text(_)));
        Self {
            failure: round.failure.as_ref().map(|_| failure_name(round).unwrap_or("skipped")),
            has_readings: !observation.is_empty(),
            has_remark: round.trouble.is_some() || !round.losses.is_empty() || has_text,
            is_before_edit,
        }
    }
}

fn failure_name(round: &Round) -> Option<&'static str> {
    Some(round.trouble.as_ref()?.failure.as_ref()?.name())
}

impl CopyReader {
    /// Returns whether any block was read since the last call of this method.
    pub(super) fn take_has_read(&mut self) -> bool {
        std::mem::take(&mut self.has_read)
    }

    /// Returns the position of the first block that it has not read.
    pub(super) fn position(&self) -> Position {
        self.position
    }

    /// Reads the blocks from its position on.
    pub(super) async fn read(
        &mut self,
        Copies { blocks, has_gap }: Copies,
        run: &Run<'_>,
        progress: &mut Progress,
        alarms: &Alarms<'_>,
    ) -> Result<News, EngineError> {
        self.position = blocks.last().map_or(self.position, |(last, _)| last.next());
        self.has_read = true;
        let readings: u64 = blocks.iter().map(|(_, copied)| copied.block.readings).sum();

        let plan = &run.inquiry.plan;
        let repeated = plan.steps.iter().enumerate().filter(|(_, step)| plan.probe_interval(step).is_some());
        let steps: HashMap<&str, usize> =
            repeated.map(|(position, step)| (step.name.as_str(), position)).collect();
        let mut update = RowUpdate::default();
        let mut to_record: BTreeMap<usize, Vec<(Round, bool)>> = BTreeMap::new();
        for CopiedBlock { block, is_before_edit, .. } in self.newest_of(blocks, run.clock.now()) {
            let mut rounds = read_block(run.journal, plan, block).await?.rounds;
            rounds.sort_by_key(|round| round.ended);
            rounds.drain(..rounds.len().saturating_sub(MANY_READINGS));
            for round in
                rounds.into_iter().filter(|round| plan.instruments.contains_key(&round.observed.instrument))
            {
                update.add_round(&round);
                let Some(&position) = steps.get(round.observed.step.as_str()) else { continue };
                update.add_call_of_site(position, round.ended.since(round.started), failure_name(&round));
                if progress.done.contains_key(&position) && self.is_news(position, &round, is_before_edit) {
                    to_record.entry(position).or_default().push((round, is_before_edit));
                }
            }
        }
        alarms.present.update(update);

        let records = to_record
            .into_iter()
            .map(|(position, rounds)| record(run, position, progress.of_step(position), rounds));
        for finished in try_join_all(Vec::from_iter(records)).await?.into_iter().flatten() {
            let step = &plan.steps[finished.position];
            progress.note(step, &finished);
            if let Some(instrument) = step.action.instrument() {
                alarms.concluder.vitals.note_round(&run.inquiry.id, instrument, finished.failure.as_ref());
            }
        }
        Ok(News { readings: usize::try_from(readings).unwrap_or(usize::MAX), has_gap })
    }

    /// Returns the blocks that show the present, oldest first.
    fn newest_of(&mut self, blocks: Vec<(Position, CopiedBlock)>, now: Timestamp) -> Vec<CopiedBlock> {
        let mut blocks = Vec::from_iter(blocks.into_iter().map(|(_, copied)| copied));
        // After this host's clock was set back, no block would be newer.
        blocks.retain(|copied| copied.arrived >= self.newest || self.newest > now);
        blocks.sort_by_key(|copied| copied.arrived);
        let mut readings = 0;
        let is_enough = |copied: &CopiedBlock| {
            readings += copied.block.readings;
            readings >= MANY_READINGS as u64
        };
        blocks.drain(..blocks.iter().rposition(is_enough).unwrap_or(0));
        if let Some(last) = blocks.last() {
            self.newest = last.arrived;
        }
        blocks
    }

    /// Returns whether a round gets a record, and notes that it does.
    fn is_news(&mut self, position: usize, round: &Round, is_before_edit: bool) -> bool {
        let outcome = Outcome::of(round, is_before_edit);
        // A call that is made again has neither, and rows may pause at any time.
        let is_whole = round.delivery.is_some() || round.failure.is_some();
        let is_idle = round.origin != Origin::Polled && !outcome.has_readings && !outcome.has_remark;
        let last = self.recorded.get(&position);
        if !is_whole
            || round.is_cut_off
            || (is_idle && last.is_some_and(|last| last.outcome.failure.is_none()))
        {
            return false;
        }
        let mut repeats = 1;
        if let Some(last) = last.filter(|last| last.outcome == outcome) {
            let is_old = outcome.has_remark && round.ended.since(last.at) >= RECORDED_AGAIN;
            if last.repeats >= RECORDED_REPEATS && !is_old {
                return false;
            }
            repeats = last.repeats.saturating_add(1);
        }
        self.recorded.insert(position, Recorded { outcome, repeats, at: round.ended });
        true
    }
}

/// Records the latest of these rounds of one step, and returns the last record.
async fn record(
    run: &Run<'_>,
    position: usize,
    mut so_far: StepProgress,
    rounds: Vec<(Round, bool)>,
) -> Result<Option<Finished>, EngineError> {
    let earlier = rounds.len().saturating_sub(RECORDED_REPEATS as usize);
    let mut last = None;
    for (round, is_before_edit) in rounds.into_iter().skip(earlier) {
        let Trouble { failure, warning } =
            round.trouble.map_or(Trouble { failure: None, warning: None }, |boxed| *boxed);
        let rows = round.observed.observation.len() as u64;
        let result = match (failure, round.failure) {
            (Some(failure), _) => StepResult::Failed(failure),
            (None, Some(_)) => {
                StepResult::Skipped { reason: SkipReason::Other("the site has skipped it".to_owned()) }
            }
            (None, None) => stored_result(run.journal, round.observed.observation).await?,
        };
        let mut answer = Answer::without_call(result, round.started, round.ended);
        let line = |message| LogLine { level: LogLevel::Warn, message, attributes: Vec::new() };
        answer.trace.logs = warning.map(|message| Attached::Inline(vec![line(message)]));
        answer.trace.losses = round.losses;
        answer.trace.usage.rows = if round.origin == Origin::Polled { 0 } else { rows };
        answer.trace.is_before_edit = is_before_edit;
        let finished = run.record_of_site(position, so_far, answer).await?;
        so_far = StepProgress { round: finished.round, attempts: finished.attempt, ..so_far };
        last = Some(finished);
    }
    Ok(last)
}

/// Waits until the site has delivered all that it has read so far. After an edit, the successor gets those rounds.
pub(super) async fn await_last_rounds(run: &Run<'_>) -> Result<(), EngineError> {
    let Some(site) = &run.inquiry.plan.site else { return Ok(()) };
    let watch = run.inquiry.watch();
    let stopped = run.clock.now();
    let deadline = Instant::now() + LAST_ROUNDS;
    while Instant::now() < deadline
        && run.journal.lineage(&run.inquiry.id).await?.0.successor.is_none()
        && run.journal.settled_until(&watch, site, run.clock.now())? < stopped
    {
        tokio::time::sleep(LOOK_EVERY).await;
    }
    Ok(())
}
