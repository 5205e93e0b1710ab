//! Stops running a continuous inquiry on this host. This module reads the rows that arrived after the last
//! round. It then runs the inquiry's final steps, or leaves the inquiry to the host that resumes it.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt as _;
use inquisitor_executor::Work;
use inquisitor_journal::Command;
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::SkipReason;
use inquisitor_sources::{Leaving, keeps_listening};
use inquisitor_values::Timestamp;

use crate::commit::{commit, load};
use crate::error::EngineError;
use crate::judge::behind;
use crate::run::{Finished, Progress, Run};
use crate::signals::{Signals, Stop};

/// The time limit for the last rounds, which read the remaining pushed rows or messages. No other stop signal
/// applies to those rounds.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);
/// The time limit for the last rounds if the host must fetch the rows from their source. If the fetch times
/// out, the finding treats the missing readings as an ordinary gap.
const LAST_FETCH_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum number of extra rounds that a step runs when the inquiry ends. A step needs several if more
/// rows are waiting than one round can read.
const MAX_DRAIN_ROUNDS: usize = 5;

/// Ends a continuous inquiry. Returns `None` if every step has its record and the inquiry can conclude.
/// `passed` holds the positions of the steps that have handed their connections to the inquiry that takes
/// over.
pub(super) async fn end(
    run: &Run<'_>,
    progress: &mut Progress,
    passed: &BTreeSet<usize>,
) -> Result<Option<Stop>, EngineError> {
    let plan = &run.inquiry.plan;
    if plan.site.is_some() {
        return wind_up(run, progress).await;
    }
    run.executor.sources().leave(&run.inquiry.id, Leaving::ForGood);
    let listeners = run.listeners.positions();
    last_rounds(run, progress, |position| listeners.contains(&position)).await?;
    let is_read_once = plan.sources().any(Substrate::is_read_once);
    let read = tokio::select! {
        read = read_last_rows(run, progress, passed) => Some(read),
        () = drain_deadline(run), if is_read_once => None,
        () = tokio::time::sleep(LAST_FETCH_TIMEOUT), if !is_read_once => Some(Ok(None)),
    };
    match read {
        Some(Ok(None)) => wind_up(run, progress).await,
        Some(stopped) => stopped,
        // The last rounds timed out. Produce no finding, because the unread rows could contradict its
        // verdict.
        None => Ok(Some(Stop::NoFinding {
            message: format!(
                "the instruments did not read the last rows within {} s",
                DRAIN_TIMEOUT.as_secs()
            ),
        })),
    }
}

/// Gives the steps at the chosen positions one more round, in which they read their messages or report them as lost.
pub(super) async fn last_rounds(
    run: &Run<'_>,
    progress: &mut Progress,
    is_chosen: impl Fn(usize) -> bool,
) -> Result<(), EngineError> {
    let plan = &run.inquiry.plan;
    if !(0..plan.steps.len()).any(&is_chosen) {
        return Ok(());
    }
    // Reload the progress from the journal, which may hold a lease from before a restart.
    *progress = Progress::new(&load(run.journal, &run.inquiry.id).await?);
    for recorded in one_more_round(run, progress, is_chosen).await?.into_iter().flatten() {
        progress.note(&plan.steps[recorded.position], &recorded);
    }
    Ok(())
}

/// Runs the next round of each chosen step immediately, without retries.
async fn one_more_round(
    run: &Run<'_>,
    progress: &Progress,
    is_chosen: impl Fn(usize) -> bool,
) -> Result<Vec<Option<Finished>>, EngineError> {
    let plan = &run.inquiry.plan;
    let mut rounds = Vec::new();
    for &position in progress.done.keys() {
        let step = &plan.steps[position];
        let so_far = progress.of_step(position);
        if is_chosen(position) && progress.missing_need(step).is_none() {
            rounds.push(run.step(
                position,
                so_far.round + 1,
                so_far,
                progress.state(step),
                Some(Timestamp::MIN),
            ));
        }
    }
    futures::future::try_join_all(rounds).await
}

/// Runs one more round to end the subscriptions and to record what waits in this host's memory, before another
/// host takes over the inquiry.
pub(super) async fn hand_over(run: &mut Run<'_>, progress: &Progress) -> Result<(), EngineError> {
    run.executor.sources().leave(&run.inquiry.id, Leaving::ToNextDriver);
    // Reset the signals first. The signal to hand the inquiry over is still set, and would prevent any
    // attempt from beginning.
    run.signals = Signals::default();
    let plan = &run.inquiry.plan;
    let listeners = run.listeners.positions();
    one_more_round(run, progress, |position| {
        listeners.contains(&position) || keeps_listening(plan, &plan.steps[position])
    })
    .await
    .map(drop)
}

/// Waits until [`DRAIN_TIMEOUT`] has passed. The wait restarts if the disk fills up or no host accepts steps,
/// because the delay is then the cluster's fault and not the instruments'.
async fn drain_deadline(run: &Run<'_>) {
    loop {
        run.executor.disk().wait_for_room(Work::Watch).await;
        if run.executor.offered_slots() == 0 {
            run.pool.until_offered().await;
        }
        let is_full =
            tokio::time::timeout(DRAIN_TIMEOUT, run.executor.disk().filled(Work::Watch)).await.is_ok();
        if !is_full && run.pool.step_slots(run.executor.offered_slots()) > 0 {
            return;
        }
    }
}

/// Reads the rows that arrived after the last round, so that the finding includes them.
async fn read_last_rows(
    run: &Run<'_>,
    progress: &mut Progress,
    passed: &BTreeSet<usize>,
) -> Result<Option<Stop>, EngineError> {
    let plan = &run.inquiry.plan;
    let has_rows = |step: &PlannedStep| match plan.source_of_step(step) {
        Some(Substrate::Stream { .. }) => keeps_listening(plan, step),
        Some(source) if source.is_read_again() || source.is_read_once() => {
            plan.probe_interval(step).is_some()
        }
        _ => false,
    };
    let mut readers: Vec<usize> = (0..plan.steps.len()).filter(|step| has_rows(&plan.steps[*step])).collect();
    readers.retain(|position| !(passed.contains(position) && keeps_listening(plan, &plan.steps[*position])));
    // The successor asks a failing server anyway, and its alarms must not wait for one that hangs.
    readers.retain(|position| {
        let source = plan.source_of_step(&plan.steps[*position]);
        let asks_server = source.is_some_and(|source| source.is_read_again() && source.url().is_some());
        !(asks_server && passed.contains(position) && !progress.went_well(*position))
    });
    if readers.is_empty() {
        return Ok(None);
    }
    if plan.pushed_source().is_some() {
        // Cancel the inquiry, so that the journal refuses further rows. This is needed even if the inquiry
        // ends because its time is over.
        let end = Command::Cancel { inquiry: run.inquiry.id.clone(), at: run.clock.now() };
        commit(run.journal, "refusing further rows", end).await?;
    }
    // Reload the progress from the journal, because rounds that were in flight may have been leased or
    // recorded.
    *progress = Progress::new(&load(run.journal, &run.inquiry.id).await?);
    // Leave out a step if it depends on a step that has no result and never runs again. Such a blocked step
    // has read nothing so far.
    let is_blocked = |step| {
        progress.missing_need(step).is_some_and(|need| plan.probe_interval(&plan.steps[need]).is_none())
    };
    readers.retain(|position| !is_blocked(&plan.steps[*position]));
    let with_rows = run.journal.steps_with_rows(&run.inquiry.id).await?;
    readers.retain(|position| !progress.is_idle(plan, *position, &with_rows));
    for _ in 0..MAX_DRAIN_ROUNDS {
        let mut rounds = Vec::new();
        for &position in &readers {
            let step = &plan.steps[position];
            if !progress.done.contains_key(&position) {
                // Record the step's first round as skipped, because running it could take a whole observation
                // window.
                let recorded =
                    run.skip(position, 0, progress.of_step(position), SkipReason::InquiryStopped).await?;
                progress.note(step, &recorded);
            }
            let so_far = progress.of_step(position);
            rounds.push(run.step(
                position,
                so_far.round + 1,
                so_far,
                progress.state(step),
                Some(Timestamp::MIN),
            ));
        }
        let mut rounds = futures::stream::iter(rounds).buffer_unordered(run.workers());
        while let Some(recorded) = rounds.next().await {
            let Some(recorded) = recorded? else { return Ok(Some(Stop::HandedBack)) };
            progress.note(&plan.steps[recorded.position], &recorded);
        }
        let behind = behind(run.journal, run.executor.sources(), run.inquiry, true).await?;
        readers.retain(|position| behind.contains(position));
    }
    Ok(None)
}

/// Ends a continuous inquiry: records the steps that never ran as skipped, then runs the final phases.
async fn wind_up(run: &Run<'_>, progress: &mut Progress) -> Result<Option<Stop>, EngineError> {
    // Reload the progress from the journal, because an attempt that was in flight has already taken the next
    // attempt number.
    let stored = Progress::new(&load(run.journal, &run.inquiry.id).await?);
    for (position, step) in run.inquiry.plan.steps.iter().enumerate() {
        if !step.is_final() && !progress.done.contains_key(&position) {
            let so_far = stored.of_step(position);
            let recorded = run.skip(position, 0, so_far, SkipReason::InquiryStopped).await?;
            progress.note(step, &recorded);
        }
    }
    run.schedule(progress, |step| step.is_final() && !step.is_cleanup).await
}
