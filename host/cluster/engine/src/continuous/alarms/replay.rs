//! Judges the rounds of a site in the order and at the times of their arrival there, so that they open the same alarms.
//!
//! The judge's time is the one up to which the site's log is known. It stands still while the link is down, so no delay runs
//! out on a reading that the site has long replaced. A copy of the judge then looks at the present, for the states and for the
//! silence of the link.

use std::time::Duration;

use inquisitor_alarms::{Outcome, Viewpoint};
use inquisitor_journal::log::{CopiedBlock, Copies};
use inquisitor_log::Round;
use inquisitor_model::alarm::{AlarmCause, Watch};
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::Instant;

use super::{Alarms, Call, MIN_PAUSE, Room};
use crate::error::EngineError;
use crate::judge::{Judge, Moment};
use crate::log::{MANY_READINGS, read_block};

/// A site sends its newest blocks first. They wait this long for the older ones, which are then judged as late readings.
const WAIT_FOR_OLDER: Duration = Duration::from_secs(30);

/// A backlog gets about this many calls at most. An excursion joins an alarm that ends in the same call.
const MAX_CALLS: u64 = 500;

/// What the driver knows about the link of its watch.
pub(super) struct LinkState {
    /// When the driver began. The site could deliver nothing while this host was down.
    began: Instant,
    /// Since when older blocks have been missing.
    gap_since: Option<Instant>,
}

impl LinkState {
    pub(super) fn new(now: Instant) -> Self {
        Self { began: now, gap_since: None }
    }

    fn waits_for_older(&mut self, copies: &Copies) -> bool {
        if copies.has_gap {
            return self.gap_since.get_or_insert_with(Instant::now).elapsed() < WAIT_FOR_OLDER;
        }
        if !copies.blocks.is_empty() {
            self.gap_since = None;
        }
        false
    }
}

/// Judges the new blocks, and returns the call that has looked at the present.
pub(super) async fn judge_copies(alarms: &Alarms<'_>, mut judge: Judge) -> Result<Call, EngineError> {
    let Alarms { concluder, inquiry, .. } = *alarms;
    let journal = concluder.journal.as_ref();
    // All blocks up to this time must be among the copies, so this comes first.
    let site = inquiry.plan.site.as_deref().unwrap_or_default();
    let complete = journal.settled_until(&inquiry.watch(), site, concluder.clock.now())?;
    let copies = journal.copies(&inquiry.id, judge.position())?;
    let (waits, is_new_driver) = {
        let mut link = alarms.link.lock();
        let waits = link.waits_for_older(&copies) && !alarms.is_ending.is_cancelled();
        (waits, TimeSpan::from(link.began.elapsed()) < inquiry.plan.transit())
    };

    let mut replay =
        Replay { alarms, room: None, slice: Slice::default(), took: Duration::ZERO, outcome: None };
    if waits {
        alarms.call_soon();
    } else {
        judge = replay.run(judge, copies, complete).await?;
    }

    let room = replay.room(&judge).await?;
    let mut moment = Moment::of(journal, inquiry, &concluder.clock, Vec::new()).await?;
    moment.viewpoint = Viewpoint::Centre;
    moment.opens_silences = !waits && !is_new_driver;
    let has_running_delay = replay.outcome.as_ref().is_some_and(|outcome| outcome.has_running_delay);
    let mut call = match replay.outcome {
        Some(outcome) if shows_the_present(&judge, &moment, inquiry.plan.transit()) => {
            Call { judge, moment, outcome, took: Duration::ZERO }
        }
        _ => alarms.call(judge, moment, room, Judge::look_ahead).await?,
    };
    // A backlog comes once, and must not slow the calls after it.
    call.took += replay.took.min(MIN_PAUSE);
    call.outcome.has_running_delay |= has_running_delay || is_new_driver;
    Ok(call)
}

/// Returns whether a look ahead can be spared, which would double the work for a site in contact. Within the time of
/// `transit`, it could only add an edit, a pause, or the end of the link's silence.
fn shows_the_present(judge: &Judge, moment: &Moment, transit: TimeSpan) -> bool {
    let is_quiet = |watch: &Watch| {
        let mut silences = watch.standings.iter().filter(|(topic, _)| topic.cause == AlarmCause::NoData);
        let is_paused =
            watch.pauses.iter().any(|pause| pause.from <= moment.now && judge.time() <= pause.until);
        !is_paused && !silences.any(|(_, standing)| standing.is_open)
    };
    moment.now.abs_diff(judge.time()) < transit
        && judge.next_edit().is_none()
        && moment.watch.as_ref().is_none_or(is_quiet)
}

struct Replay<'a> {
    alarms: &'a Alarms<'a>,
    /// It is held throughout a backlog, which bounds the memory of all backlogs together.
    room: Option<Room>,
    slice: Slice,
    took: Duration,
    /// That of the last call.
    outcome: Option<Outcome>,
}

/// The rounds that the judge has read since its last call.
#[derive(Default)]
struct Slice {
    /// When the first and the last one have ended.
    arrival: Option<(Timestamp, Timestamp)>,
    readings: u64,
}

impl Replay<'_> {
    async fn run(
        &mut self,
        mut judge: Judge,
        copies: Copies,
        complete: Timestamp,
    ) -> Result<Judge, EngineError> {
        let Alarms { concluder, inquiry, .. } = *self.alarms;
        let next = copies.blocks.last().map(|(last, _)| last.next());
        let mut blocks = Vec::from_iter(copies.blocks.into_iter().map(|(_, copied)| copied));
        blocks.sort_by_key(|copied| copied.arrived);
        let readings: u64 = blocks.iter().map(|copied| copied.block.readings).sum();
        self.room = self.alarms.room_for(readings >= MANY_READINGS as u64).await?;

        for CopiedBlock { block, .. } in blocks {
            let mut rounds = read_block(concluder.journal.as_ref(), &inquiry.plan, block).await?.rounds;
            rounds.sort_by_key(|round| round.ended);
            let late = rounds.partition_point(|round| round.ended + CLOCK_TOLERANCE < judge.time());
            if late > 0 {
                let now = judge.time() + TimeSpan::MILLISECOND;
                for round in rounds.drain(..late) {
                    judge.read_late(&inquiry.plan, round, now);
                }
                judge = self.call(judge, now).await?;
            }
            for round in rounds {
                if self.is_slice_complete(&round, readings / MAX_CALLS) {
                    judge = self.call(judge, Timestamp::MIN).await?;
                }
                judge = self.pass_edits(judge, round.ended).await?;
                let (_, last) = self.slice.arrival.get_or_insert((round.ended, round.ended));
                *last = round.ended.max(*last);
                self.slice.readings += round.width();
                judge.read_copied(&inquiry.plan, round);
            }
        }
        judge = self.pass_edits(judge, complete).await?;
        judge = self.call(judge, complete).await?;
        if let Some(next) = next {
            judge.go_on_from(next);
        }
        Ok(judge)
    }

    /// The site's judge has been called about once a second.
    fn is_slice_complete(&self, next: &Round, least_readings: u64) -> bool {
        let has_lasted =
            self.slice.arrival.is_some_and(|(first, _)| next.ended >= first + TimeSpan::from(MIN_PAUSE));
        has_lasted && self.slice.readings >= least_readings
    }

    /// Lets the judge take the edits that were made up to a time.
    async fn pass_edits(&mut self, mut judge: Judge, until: Timestamp) -> Result<Judge, EngineError> {
        while let Some(at) = judge.next_edit().filter(|at| *at <= until) {
            judge = self.call(judge, Timestamp::MIN).await?;
            let moment = self.moment(&judge, at).await?;
            judge.pass_edit(&self.alarms.plan, &moment);
        }
        Ok(judge)
    }

    /// Judges the slice, and goes on to the time `until` if that is later.
    async fn call(&mut self, mut judge: Judge, until: Timestamp) -> Result<Judge, EngineError> {
        let Alarms { concluder, inquiry, .. } = *self.alarms;
        let arrival = std::mem::take(&mut self.slice).arrival;
        judge.load_neighbours(concluder.journal.as_ref(), inquiry).await?;
        let room = self.room(&judge).await?;
        let moment = self.moment(&judge, arrival.map_or(until, |(_, last)| last.max(until))).await?;
        let call = self.alarms.call(judge, moment, room, Judge::advance).await?;
        self.took += call.took;
        self.outcome = Some(call.outcome);
        Ok(call.judge)
    }

    async fn room(&self, judge: &Judge) -> Result<Option<Room>, EngineError> {
        match &self.room {
            _ if judge.is_quick(&self.alarms.plan) => Ok(None),
            Some(held) => Ok(Some(held.clone())),
            None => self.alarms.room_for(true).await,
        }
    }

    /// The judge's time goes back only with this host's clock, and the judge then takes that as a step.
    async fn moment(&self, judge: &Judge, time: Timestamp) -> Result<Moment, EngineError> {
        let Alarms { concluder, inquiry, .. } = *self.alarms;
        let mut moment =
            Moment::of(concluder.journal.as_ref(), inquiry, &concluder.clock, Vec::new()).await?;
        let present = moment.now;
        moment.viewpoint = Viewpoint::Site { present };
        moment.now = time.max(judge.time());
        if moment.now > present + CLOCK_TOLERANCE {
            moment.now = present;
        }
        Ok(moment)
    }
}
