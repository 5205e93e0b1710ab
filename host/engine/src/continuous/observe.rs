//! Starts each round of a continuous inquiry when it is due.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use futures::StreamExt as _;
use inquisitor_executor::LONGEST_IDLE;
use inquisitor_findings::loss::SkipReason;
use inquisitor_journal::events::Event;
use inquisitor_journal::rounds::{Due, Rounds, missed};
use inquisitor_sources::keeps_listening;
use inquisitor_values::{TimeSpan, Timestamp};

use super::ending::has_waiting_messages;
use super::updates::Updates;
use crate::error::EngineError;
use crate::history::Added;
use crate::run::{Progress, ReadySteps, Run, RunningSteps, broken, skip_reason};
use crate::series::Archiver;
use crate::signals::{Stop, past};

/// The number of readings at which the recorded rounds get their ledger entry early. With fewer readings, the
/// entry is written after the longest time in `LEDGER_INTERVAL`, and otherwise after the shortest. One entry
/// covers many rounds to save space, because the ledger is never pruned.
const LEDGER_READINGS: usize = 200;
const LEDGER_INTERVAL: RangeInclusive<Duration> = Duration::from_secs(60)..=Duration::from_secs(1200);
/// The time that rounds in progress get to finish when the inquiry ends.
const GRACE: Duration = Duration::from_secs(1);
/// The longest time that the scheduler sleeps. The system clock may be adjusted while a timer runs, which
/// changes when the next round is due.
const MAX_SLEEP: Duration = Duration::from_secs(30);

/// Runs round after round until the inquiry is stopped. A step's later rounds do not wait until the other
/// steps have finished their first rounds (`first_rounds`), because an instrument that does not answer must
/// not block the others.
pub(super) async fn observe(
    run: &Run<'_>,
    progress: &mut Progress,
    mut first_rounds: ReadySteps,
    mut updates: Updates<'_>,
    archiver: &Archiver<'_>,
) -> Result<Stop, EngineError> {
    let mut running = RunningSteps::new();
    let plan = &run.inquiry.plan;
    let (mut waiting, mut busy): (BTreeMap<usize, Rounds>, BTreeMap<usize, Rounds>) =
        repeated(run).into_iter().partition(|(position, _)| progress.done.contains_key(position));
    // These steps listen for messages between rounds, but nothing has been listening since the inquiry last
    // ran. So their next round starts at once instead of at its scheduled time.
    let mut hurried: BTreeSet<usize> =
        waiting.keys().copied().filter(|position| keeps_listening(plan, &plan.steps[*position])).collect();
    // The time of the last ledger entry for rounds. Starting with `None` causes an entry at once, because an
    // earlier run of this inquiry may have recorded rounds that are not in the ledger yet.
    let mut closed = None;
    let mut unclosed = 0;
    let stop = 'observing: loop {
        let skipped = run.start_ready(&mut first_rounds, progress, &mut running).await?;
        waiting.extend(skipped.iter().filter_map(|position| busy.remove_entry(position)));
        updates.is_early &= !first_rounds.has_started_all();
        let mut wake = MAX_SLEEP;
        let now = run.clock.now();
        for (position, due) in in_turn(&waiting, progress, now) {
            let due = match due {
                Due::At(_) if hurried.contains(&position) => Due::Now(progress.of_step(position).round + 1),
                due => due,
            };
            let round = match due {
                Due::At(at) => {
                    wake = wake.min(at.since(now).into());
                    continue;
                }
                Due::Now(_)
                    if running.len() >= run.workers() + run.leases.awaiting_commit()
                        || updates.must_precede(position) =>
                {
                    continue;
                }
                Due::Now(_) if archiver.holds_back(position, progress.of_step(position).round) => continue,
                Due::Now(round) => round,
            };
            let Some(rounds) = waiting.remove(&position) else { continue };
            let step = &plan.steps[position];
            let so_far = progress.of_step(position);
            let (leased, _) = so_far.leased;
            if leased > so_far.round && round > leased {
                // Record the interrupted round as skipped, because a round cannot begin until the previous
                // one has its record.
                let reason = "the host was interrupted while this round ran, and its time is over";
                let mut recorded =
                    run.skip(position, leased, so_far, SkipReason::Other(reason.to_owned())).await?;
                progress.note(step, &mut recorded);
                if let Some(broken) = broken(step, &recorded.record) {
                    break 'observing broken;
                }
                updates.note(position);
                waiting.insert(position, rounds);
                wake = Duration::ZERO;
                continue;
            }
            hurried.remove(&position);
            if let Some(missing) = progress.missing_need(step) {
                if plan.probe_interval(&plan.steps[missing]).is_none() {
                    // The step that this one depends on has no result and is not repeated, so it will never
                    // have one.
                    continue;
                }
                emit_missed(run, position, so_far.round, round);
                let mut recorded = run
                    .skip(position, round, so_far, SkipReason::Other(skip_reason(&plan.steps, missing)))
                    .await?;
                progress.note(step, &mut recorded);
                updates.note(position);
                waiting.insert(position, rounds);
                wake = Duration::ZERO;
                continue;
            }
            emit_missed(run, position, so_far.round, round);
            busy.insert(position, rounds);
            let until = rounds.start(round.saturating_add(1));
            running.push(Box::pin(run.step(position, round, so_far, progress.state(step), Some(until))));
        }
        let wait = if unclosed < LEDGER_READINGS { LEDGER_INTERVAL.end() } else { LEDGER_INTERVAL.start() };
        let closes = closed.map_or(now, |closed: Timestamp| closed + TimeSpan::from(*wait));
        if closes <= now || closed > Some(now) {
            if unclosed > 0 && archiver.commits() {
                archiver.hurry();
            } else {
                updates.concluder.close_rounds(&run.inquiry.id).await?;
            }
            (closed, unclosed) = (Some(now), 0);
        }
        updates.begin(progress);
        let possible = updates.possible();
        tokio::select! {
        biased;
        stop = run.signals.stopped() => break stop,
        Some(recorded) = running.next() => {
            // `None` means that this host gave the inquiry up while the step was waiting to retry.
            let Some(mut recorded) = recorded? else { continue };
            let step = &plan.steps[recorded.position];
            if let Some(rounds) = busy.remove(&recorded.position) {
                waiting.insert(recorded.position, rounds);
            }
            first_rounds.finish(recorded.position);
            unclosed += recorded.record.result.readings();
            updates.is_early &= recorded.round == 0;
            if !matches!(recorded.added, Added::Nothing) {
                updates.note(recorded.position);
            }
            progress.note(step, &mut recorded);
            if let Some(broken) = broken(step, &recorded.record) {
                break broken;
            }
        }
        drawn = updates.drawn(progress) => {
            if let Some(stop) = drawn? {
                break stop;
            }
        }
        () = tokio::time::sleep(wake) => {}
        () = run.leases.freed_worker(), if running.len() >= run.workers() => {}
        () = past(possible) => {}
        () = archiver.has_room.notified() => {}
        }
    };
    // Give running rounds time to finish. A round that is cut off loses its reading, and closes its
    // connection together with any messages in it.
    let stopped = tokio::time::Instant::now();
    while !running.is_empty() && matches!(stop, Stop::HandedBack | Stop::Asked | Stop::TimedOut) {
        let has_messages = busy.keys().any(|position| has_waiting_messages(plan, &plan.steps[*position]));
        let grace = if has_messages { LONGEST_IDLE.into() } else { GRACE };
        let end = (stop != Stop::HandedBack).then(|| stopped + grace);
        let recorded = tokio::select! {
            recorded = running.next() => recorded,
            () = past(end) => None,
        };
        let Some(recorded) = recorded else { break };
        if let Some(mut recorded) = recorded? {
            busy.remove(&recorded.position);
            progress.note(&plan.steps[recorded.position], &mut recorded);
        }
    }
    drop(running);
    updates.finish(progress, stop != Stop::HandedBack).await?;
    Ok(stop)
}

/// Returns the round schedule of every repeated step.
fn repeated(run: &Run<'_>) -> BTreeMap<usize, Rounds> {
    let plan = &run.inquiry.plan;
    let anchor = run.inquiry.submitted;
    let steps = plan.steps.iter().enumerate();
    steps
        .filter_map(|(position, step)| {
            Some((position, Rounds { anchor, interval: plan.probe_interval(step)? }))
        })
        .collect()
}

/// Returns the next round of each idle step, starting with the step that has waited longest. This order gives
/// every step its turn, even if there are too few workers.
fn in_turn(waiting: &BTreeMap<usize, Rounds>, progress: &Progress, now: Timestamp) -> Vec<(usize, Due)> {
    let mut due: Vec<(Timestamp, usize, Due)> = waiting
        .iter()
        .map(|(position, rounds)| {
            let so_far = progress.of_step(*position);
            (so_far.ended, *position, rounds.due(so_far.round, so_far.ended, now))
        })
        .collect();
    due.sort_unstable_by_key(|(ended, position, _)| (*ended, *position));
    due.into_iter().map(|(_, position, due)| (position, due)).collect()
}

fn emit_missed(run: &Run<'_>, position: usize, last: u32, round: u32) {
    let rounds = missed(last, round);
    if rounds > 0 {
        run.emit(Event::Missed { step: run.inquiry.plan.steps[position].name.clone(), rounds });
    }
}
