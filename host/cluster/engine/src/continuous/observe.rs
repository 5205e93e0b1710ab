//! Starts each round of a continuous inquiry when it is due.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use futures::{FutureExt as _, StreamExt as _};
use inquisitor_executor::LONGEST_IDLE;
use inquisitor_journal::events::Event;
use inquisitor_journal::log::Copies;
use inquisitor_journal::rounds::{Due, missed};
use inquisitor_model::cause::SkipReason;
use inquisitor_values::{TimeSpan, Timestamp};

use super::alarms::Alarms;
use super::before_log::read_forwarded_rows;
use super::copies::{self, CopyReader};
use super::schedule::Schedule;
use crate::archiver::Archiver;
use crate::commit::load;
use crate::error::EngineError;
use crate::records::counts;
use crate::run::{Done, Finished, Progress, ReadySteps, Run, RunningSteps, broken, reads_inbox, skip_reason};
use crate::signals::{Stop, past};

/// The number of readings at which the recorded rounds get their ledger entry early. With fewer readings, the
/// entry is written after the longest time in `LEDGER_INTERVAL`, and otherwise after the shortest. One entry
/// covers many rounds to save space, because the ledger is never pruned.
const LEDGER_READINGS: usize = 200;
const LEDGER_INTERVAL: RangeInclusive<Duration> = Duration::from_secs(60)..=Duration::from_secs(1200);
/// The time that rounds in progress get to finish when the inquiry ends.
const GRACE: Duration = Duration::from_secs(1);

/// Runs round after round until the inquiry is stopped. A step's later rounds do not wait until the other
/// steps have finished their first rounds (`first_rounds`), because an instrument that does not answer must
/// not block the others.
pub(super) async fn observe<'a>(
    run: &'a Run<'a>,
    progress: &'a mut Progress,
    first_rounds: ReadySteps,
    alarms: &'a Alarms<'a>,
    archiver: &'a Archiver<'a>,
) -> Result<Stop, EngineError> {
    let busy =
        (0..run.inquiry.plan.steps.len()).filter(|position| !progress.done.contains_key(position)).collect();
    let mut observing = Observing {
        run,
        schedule: Schedule::new(run, progress),
        progress,
        first_rounds,
        alarms,
        archiver,
        running: RunningSteps::new(),
        busy,
        in_time: BTreeSet::new(),
        last_ledger_entry: None,
        readings_since_entry: 0,
        copies: CopyReader::default(),
        has_read_forwarded_rows: false,
    };
    // A new leader finds both inquiries of an edit. The old one must not change the states that the new one has read.
    let is_replaced = run.inquiry.cancel_requested.is_some()
        && run.journal.lineage(&run.inquiry.id).await?.0.successor.is_some();
    let stop = loop {
        if is_replaced {
            break Stop::Asked;
        }
        if let Some(stop) = observing.start_rounds().await? {
            break stop;
        }
        observing.write_ledger_entry().await?;
        if let Some(stop) = observing.wait().await? {
            break stop;
        }
    };
    if matches!(stop, Stop::Asked | Stop::TimedOut) {
        copies::await_last_rounds(run).await?;
    }
    observing.finish(&stop).await?;
    Ok(stop)
}

struct Observing<'a> {
    run: &'a Run<'a>,
    progress: &'a mut Progress,
    first_rounds: ReadySteps,
    schedule: Schedule<'a>,
    alarms: &'a Alarms<'a>,
    archiver: &'a Archiver<'a>,
    running: RunningSteps<'a>,
    /// The steps that run a round, or that have not had their first.
    busy: BTreeSet<usize>,
    /// The polls whose last round took less than their interval. If they miss a round, the host is the cause.
    in_time: BTreeSet<usize>,
    /// `None` causes an entry at once, because an earlier run of this inquiry may have recorded rounds that are not in
    /// the ledger yet.
    last_ledger_entry: Option<Timestamp>,
    readings_since_entry: usize,
    /// It is used only if the watch has a site.
    copies: CopyReader,
    has_read_forwarded_rows: bool,
}

impl Observing<'_> {
    /// Starts the rounds that are due, as far as workers are free. Returns the reason if the inquiry must end.
    async fn start_rounds(&mut self) -> Result<Option<Stop>, EngineError> {
        let run = self.run;
        let skipped = run.start_ready(&mut self.first_rounds, self.progress, &mut self.running).await?;
        if self.first_rounds.has_started_all() {
            self.alarms.has_begun.cancel();
        }
        let now = run.clock.now();
        for position in skipped {
            self.busy.remove(&position);
            self.schedule.sleep(position, self.progress, now);
        }
        if self.schedule.look(self.progress, now).await? {
            self.alarms.has_begun.cancel();
            // The judge must still see whether a silence has begun.
            self.alarms.call_soon();
        }

        let mut held_back = 0;
        while self.running.len() < run.workers() + run.leases.exempt_rounds()
            && let Some(&position) = self.schedule.ready.get(held_back)
        {
            if self.must_wait(position) {
                held_back += 1;
                continue;
            }
            self.schedule.ready.remove(held_back);
            if let Some(stop) = self.start_round(position, now).await? {
                return Ok(Some(stop));
            }
        }
        Ok(None)
    }

    /// Returns whether a step's next round must wait for the judge or for another step.
    fn must_wait(&self, position: usize) -> bool {
        let plan = &self.run.inquiry.plan;
        // A step that has no result and is not repeated will never have one.
        let missing = self.progress.missing_need(&plan.steps[position]);
        self.alarms.holds_back(position)
            || missing.is_some_and(|missing| plan.probe_interval(&plan.steps[missing]).is_none())
    }

    async fn start_round(&mut self, position: usize, now: Timestamp) -> Result<Option<Stop>, EngineError> {
        let run = self.run;
        let plan = &run.inquiry.plan;
        let step = &plan.steps[position];
        let so_far = self.progress.of_step(position);
        let Due::Now(round) = self.schedule.due(position, self.progress, now) else {
            // The clock was set back while the step waited for a worker.
            self.schedule.sleep(position, self.progress, now);
            return Ok(None);
        };
        let (leased, _) = so_far.leased;
        if leased > so_far.round && round > leased {
            // Record the interrupted round as skipped, because a round cannot begin until the previous one has its
            // record.
            let reason = "the host was interrupted while this round ran, and its time is over";
            let finished = self.skip(position, leased, reason.to_owned()).await?;
            return Ok(broken(step, finished.failure.as_ref()));
        }

        let until = self.schedule.begin(position, round);
        let rounds = missed(so_far.round, round);
        if rounds > 0 {
            run.emit(Event::Missed { step: step.name.clone(), rounds });
        }
        if self.in_time.remove(&position) {
            self.alarms.concluder.overload.note_poll(rounds);
        }
        if let Some(missing) = self.progress.missing_need(step) {
            self.skip(position, round, skip_reason(&plan.steps, missing)).await?;
        } else {
            self.busy.insert(position);
            // Rounds that read an inbox all start together. They share one block, and a connection that an earlier host
            // has left waits for all of them.
            let exemption = reads_inbox(plan, step).then(|| run.leases.exempt());
            let running = run.step(position, round, so_far, self.progress.state(step), Some(until));
            self.running.push(Box::pin(running.inspect(|_| drop(exemption))));
        }
        Ok(None)
    }

    async fn skip(&mut self, position: usize, round: u32, reason: String) -> Result<Finished, EngineError> {
        let so_far = self.progress.of_step(position);
        let finished = self.run.skip(position, round, so_far, SkipReason::Other(reason)).await?;
        self.progress.note(&self.run.inquiry.plan.steps[position], &finished);
        self.note_appended(position);
        self.schedule.sleep(position, self.progress, self.run.clock.now());
        Ok(finished)
    }

    /// Tells the readers of the log that a step has had a round.
    fn note_appended(&self, position: usize) {
        if counts(&self.run.inquiry.plan.steps[position]) {
            self.alarms.note(position);
            self.archiver.note(position);
        }
    }

    /// Writes the ledger entry for the recorded rounds, if it is due.
    async fn write_ledger_entry(&mut self) -> Result<(), EngineError> {
        let now = self.run.clock.now();
        let is_small = self.readings_since_entry < LEDGER_READINGS;
        let wait = TimeSpan::from(*if is_small { LEDGER_INTERVAL.end() } else { LEDGER_INTERVAL.start() });
        if self.last_ledger_entry.is_some_and(|last| (last..last + wait).contains(&now)) {
            return Ok(());
        }
        // A site's blocks may have nothing but failures.
        if self.readings_since_entry > 0 || self.copies.take_has_read() {
            self.archiver.hurry();
        } else {
            self.alarms.concluder.close_rounds(&self.run.inquiry.id).await?;
        }
        self.last_ledger_entry = Some(now);
        self.readings_since_entry = 0;
        Ok(())
    }

    /// Waits for the next event. Returns the reason if the inquiry must end.
    async fn wait(&mut self) -> Result<Option<Stop>, EngineError> {
        let run = self.run;
        let pause = self.schedule.pause(run.clock.now());
        let lacks_workers = self.running.len() >= run.workers();
        let follows_site = run.inquiry.plan.site.is_some() && self.running.is_empty();
        if follows_site && !self.has_read_forwarded_rows {
            Box::pin(read_forwarded_rows(run, self.progress)).await?;
            self.has_read_forwarded_rows = true;
        }
        tokio::select! {
            biased;
            stop = run.signals.stopped() => Ok(Some(stop)),
            copies = run.journal.await_copies(&run.inquiry.id, self.copies.position()), if follows_site => {
                self.read_copies(copies?).await.map(|()| None)
            }
            // A step gives `None` if this host gave the inquiry up while the step was waiting to retry.
            Some(finished) = self.running.next() => Ok(finished?.and_then(|finished| self.note(&finished))),
            () = tokio::time::sleep(pause.into()) => Ok(None),
            () = run.leases.freed_worker(), if lacks_workers => Ok(None),
            () = self.alarms.has_room.notified() => Ok(None),
        }
    }

    /// Tells the readers of the log of the blocks that were copied from the watch's site.
    async fn read_copies(&mut self, copies: Copies) -> Result<(), EngineError> {
        /// Findings are slow while the log has this many readings that are not archived.
        const ARCHIVED_AT: usize = 50_000;
        let news = Box::pin(self.copies.read(copies, self.run, self.progress, self.alarms)).await?;
        self.alarms.call_soon();
        self.readings_since_entry += news.readings;
        if self.readings_since_entry >= ARCHIVED_AT && !news.has_gap {
            self.last_ledger_entry = None;
        }
        Ok(())
    }

    /// Takes note of a recorded round. Returns the reason if the inquiry must end.
    fn note(&mut self, finished: &Finished) -> Option<Stop> {
        let position = finished.position;
        let step = &self.run.inquiry.plan.steps[position];
        self.busy.remove(&position);
        self.first_rounds.finish(position);
        self.readings_since_entry += finished.readings;
        if let Some(instrument) = step.action.instrument() {
            self.alarms.concluder.vitals.note_round(
                &self.run.inquiry.id,
                instrument,
                finished.failure.as_ref(),
            );
        }
        let plan = &self.run.inquiry.plan;
        if finished.done == Done::Well
            && !reads_inbox(plan, step)
            && plan.probe_interval(step).is_some_and(|interval| finished.took < interval)
        {
            self.in_time.insert(position);
        }
        if finished.round > 0 {
            self.alarms.has_begun.cancel();
        }
        self.note_appended(position);
        self.progress.note(step, finished);
        self.schedule.sleep(position, self.progress, self.run.clock.now());
        broken(step, finished.failure.as_ref())
    }

    /// Gives running rounds time to finish. A round that is cut off loses its reading, and closes its connection
    /// together with any messages in it.
    async fn finish(mut self, stop: &Stop) -> Result<(), EngineError> {
        let plan = &self.run.inquiry.plan;
        let stopped = tokio::time::Instant::now();
        while !self.running.is_empty() && matches!(stop, Stop::HandedBack | Stop::Asked | Stop::TimedOut) {
            let has_messages = !self.busy.is_disjoint(&self.run.listeners.positions());
            let grace = if has_messages { LONGEST_IDLE.into() } else { GRACE };
            let end = if *stop == Stop::HandedBack { None } else { Some(stopped + grace) };
            let finished = tokio::select! {
                finished = self.running.next() => finished,
                () = past(end) => None,
            };
            let Some(finished) = finished else { break };
            if let Some(finished) = finished? {
                self.busy.remove(&finished.position);
                self.progress.note(&plan.steps[finished.position], &finished);
            }
        }
        let is_any_cut_off = !self.running.is_empty();
        drop(self.running);
        if is_any_cut_off && *stop != Stop::HandedBack {
            end_rounds_with_readings(self.run, self.progress).await?;
        }
        Ok(())
    }
}

/// Ends the rounds that were cut off after a failed call with readings. Bundles take only whole rounds.
async fn end_rounds_with_readings(run: &Run<'_>, progress: &mut Progress) -> Result<(), EngineError> {
    // Only the journal knows how far the dropped rounds have come.
    let inquiry = load(run.journal, &run.inquiry.id).await?;
    let stored = Progress::new(&inquiry);
    for (&position, state) in &inquiry.steps {
        if state.record.is_none() && state.earlier.iter().any(|failed| failed.readings() > 0) {
            let finished =
                run.skip(position, state.round, stored.of_step(position), SkipReason::InquiryStopped).await?;
            progress.note(&run.inquiry.plan.steps[position], &finished);
        }
    }
    Ok(())
}
