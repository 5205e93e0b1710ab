//! The rules of a watch, checked on what a world delivered and what the host showed. This file uses nothing of the
//! product.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;

use super::promise::Heard;
use super::world::{
    Delivery, END, Event, GLITCH, MAX_GAP, MINUTE, Probes, Row, START, SenderFault, World, clock,
};

/// How long the host may take to react. It reads once a minute, and is looked at once a minute.
const REACTION: i64 = 2 * MINUTE;

/// What the host showed at one moment.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Look {
    pub(super) time: i64,
    pub(super) shows_ok: bool,
    /// Whether the second fridge, which is always fine, has had an alarm about an excursion.
    pub(super) blames_neighbour: bool,
    pub(super) excursions: Alarms,
    pub(super) silences: Alarms,
    /// The end of the latest closed period, in seconds since the Unix epoch.
    pub(super) closed_until: i64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Alarms {
    pub(super) so_far: usize,
    pub(super) is_open: bool,
}

#[derive(Default)]
pub(super) struct Observed {
    /// Each row that the host recorded, with the time at which it first fetched the row.
    pub(super) fetched: Vec<(i64, Row)>,
    pub(super) looks: Vec<Look>,
    pub(super) record: Record,
    pub(super) heard: Heard,
}

/// What the host had stored at the end.
#[derive(Default)]
pub(super) struct Record {
    /// The date and the value of each reading.
    pub(super) series: Vec<(i64, f64)>,
    /// The number of imported readings.
    pub(super) imported: usize,
    /// The verdict and the number of gaps since the last edit.
    pub(super) is_verified: bool,
    pub(super) is_falsified: bool,
    pub(super) gaps: usize,
}

/// A reading that has arrived for the first time.
#[derive(Clone, Copy)]
struct Reading {
    taken: i64,
    arrived: i64,
    /// Its arrival, less its age according to the host's clock. A reading that is dated ahead has no age.
    counts_at: i64,
    is_warm: bool,
}

struct Oracle<'w> {
    world: &'w World,
    readings: Vec<Reading>,
    looks: &'w [Look],
}

type Checked = Result<(), String>;

/// Returns the first rule that the host broke.
pub(super) fn check(world: &World, observed: &Observed) -> Checked {
    let mut readings = Vec::new();
    // A reading that an axiom excludes is a missing one.
    for (arrived, row) in observed.fetched.iter().filter(|(_, row)| row.value != GLITCH) {
        let age = (world.calendar(*arrived) - row.date).max(0);
        readings.push(Reading {
            taken: row.taken,
            arrived: *arrived,
            counts_at: arrived - age,
            is_warm: row.value > 8.0,
        });
    }
    let oracle = Oracle { world, readings, looks: &observed.looks };
    oracle.each_excursion_is_told()?;
    oracle.there_is_no_flood()?;
    oracle.each_pushed_row_is_read()?;
    oracle.each_reading_is_stored_once(observed)?;
    oracle.the_verdict_has_all_readings(&observed.record)?;
    for pair in observed.looks.windows(2) {
        let rules = [
            Oracle::the_host_goes_on_reading,
            Oracle::a_silence_is_told,
            Oracle::ok_needs_a_fresh_and_fine_reading,
            Oracle::only_a_fine_reading_ends_an_excursion,
            Oracle::good_news_ends_all_alarms,
            Oracle::an_alarm_of_an_excursion_has_a_cause,
            Oracle::an_alarm_of_a_silence_has_a_cause,
            Oracle::no_period_closes_early,
            Oracle::a_fine_fridge_is_not_blamed,
        ];
        for rule in rules {
            rule(&oracle, &pair[0], &pair[1])
                .map_err(|breach| format!("At {}, {breach}.", clock(pair[1].time)))?;
        }
    }
    Ok(())
}

fn demand(holds: bool, breach: &str) -> Checked {
    if holds { Ok(()) } else { Err(breach.to_owned()) }
}

impl Oracle<'_> {
    fn arrived_in(&self, times: RangeInclusive<i64>) -> impl Iterator<Item = &Reading> {
        self.readings.iter().filter(move |one| times.contains(&one.arrived))
    }

    /// Returns the reading that counts latest among those that have arrived by `time`.
    fn newest(&self, time: i64) -> Option<&Reading> {
        self.arrived_in(0..=time).max_by_key(|one| one.counts_at)
    }

    fn silent_for(&self, time: i64) -> i64 {
        time - self.newest(time).map_or(0, |newest| newest.counts_at.max(0))
    }

    fn longest_silence(&self) -> i64 {
        self.world.delay.max(MAX_GAP)
    }

    /// Returns how long the host was down in restarts that touch these times.
    fn downtime(&self, times: RangeInclusive<i64>) -> i64 {
        let touches =
            |(at, event): &&(i64, Event)| *at <= *times.end() && at + event.downtime() >= *times.start();
        self.world.events.iter().filter(touches).map(|(_, event)| event.downtime()).sum()
    }

    fn is_paused(&self, times: RangeInclusive<i64>) -> bool {
        self.world
            .pause
            .as_ref()
            .is_some_and(|pause| pause.start <= *times.end() && pause.end >= *times.start())
    }

    /// Returns how often a clock is set, whether it is the host's or the sender's.
    fn clock_steps(&self) -> usize {
        let of_sender =
            self.world.faults.iter().filter(|(_, fault)| matches!(fault, SenderFault::Clock { .. }));
        2 * (self.world.wrong_clock.len() + of_sender.count())
    }

    /// Returns whether the host's clock was set near a restart. The calendar then cannot bridge the restart.
    fn has_step_at_restart(&self) -> bool {
        self.world.events.iter().any(|(at, event)| self.has_step_at(*at, *event))
    }

    fn has_step_at(&self, at: i64, event: Event) -> bool {
        let mut steps = self.world.wrong_clock.iter().flat_map(|(during, _)| [during.start, during.end]);
        event.downtime() > 0
            && steps.any(|step| (at - REACTION - MINUTE..=at + event.downtime() + REACTION).contains(&step))
    }

    /// Returns how long the host can know a silence to have lasted. If its clock was set during a restart, it cannot
    /// know how much time has passed since the last reading.
    fn known_silence(&self, time: i64) -> i64 {
        let unbridged =
            self.world.events.iter().filter(|(at, event)| *at <= time && self.has_step_at(*at, *event));
        unbridged.map(|(at, _)| time - at).fold(self.silent_for(time), i64::min)
    }

    /// Returns the run of warm readings around `warm`, among those that have arrived with or before it. Neighbours
    /// belong to one run if `are_joined` says so.
    fn run_around(&self, warm: &Reading, are_joined: impl Fn(&Reading, &Reading) -> bool) -> Vec<Reading> {
        let mut known: Vec<Reading> = self.arrived_in(0..=warm.arrived).copied().collect();
        known.sort_by_key(|one| one.taken);
        let mut runs = known.chunk_by(|a, b| a.is_warm && b.is_warm && are_joined(a, b));
        runs.find(|run| run.iter().any(|one| one.taken == warm.taken)).unwrap().to_vec()
    }

    /// Bad news counts from any new reading.
    fn each_excursion_is_told(&self) -> Checked {
        for warm in self.readings.iter().filter(|one| one.is_warm) {
            let run = self.run_around(warm, |a, b| (0..=MAX_GAP).contains(&(b.counts_at - a.counts_at)));
            let from = run[0].counts_at;
            let until = run[run.len() - 1].counts_at;
            let lost = if self.has_step_at_restart() { self.downtime(0..=END) } else { 0 };
            if until - from < self.world.delay + lost || self.is_paused(from..=until) {
                continue;
            }
            let excursion = self.world.warm.iter().find(|times| times.contains(&warm.taken)).unwrap();
            let began = self.readings.iter().find(|one| excursion.contains(&one.taken)).unwrap().arrived;
            let mut due = warm.arrived + REACTION + self.downtime(warm.arrived..=warm.arrived + REACTION);
            // A row that is dated within an earlier excursion looks like a late row of it, while a fresh value is fine.
            let is_earlier = |one: &&Reading| one.is_warm && one.taken < excursion.start;
            let mut earlier = self.readings.iter().filter(is_earlier);
            if warm.counts_at < warm.taken - MAX_GAP
                && earlier.any(|one| (one.counts_at - warm.counts_at).abs() <= MAX_GAP)
            {
                due += MAX_GAP;
            }
            let before = self.looks.iter().rfind(|look| look.time < began).unwrap();
            let mut since = self.looks.iter().filter(|look| (began..=due).contains(&look.time));
            let is_told = since
                .any(|look| look.excursions.is_open || look.excursions.so_far > before.excursions.so_far);
            let breach =
                format!("Nobody was told of the warm reading that arrived at {}.", clock(warm.arrived));
            demand(is_told || before.excursions.is_open, &breach)?;
        }
        Ok(())
    }

    /// Each excursion has at most one alarm. It may get another one when a clock is set, or when a buffer shows a
    /// part of it before the rows that connect that part with the rest.
    fn there_is_no_flood(&self) -> Checked {
        let alarms = self.looks.last().unwrap().excursions.so_far;
        let buffers =
            self.world.faults.iter().filter(|(_, fault)| matches!(fault, SenderFault::Buffers { .. }));
        // Rows that are dated ahead count at their arrival, so each request of such a buffer is an excursion.
        let is_ahead =
            |one: &&Reading| one.is_warm && one.taken < one.arrived - MINUTE && one.counts_at == one.arrived;
        let requests: BTreeSet<i64> = self.readings.iter().filter(is_ahead).map(|one| one.arrived).collect();
        demand(
            alarms <= requests.len() + self.world.warm.len() + self.clock_steps() + buffers.count(),
            "There are more alarms than excursions.",
        )
    }

    fn each_pushed_row_is_read(&self) -> Checked {
        if self.world.delivery == Delivery::Polled {
            return Ok(());
        }
        for (pushed, row) in self.world.pushes().into_iter().filter(|(_, row)| row.value != GLITCH) {
            let due = |readable: i64| readable + REACTION + self.downtime(readable..=readable + REACTION);
            if self.arrived_in(0..=due(pushed)).any(|one| one.taken == row.taken) {
                continue;
            }
            // A log may be unreadable for a while, and may drop the row meanwhile.
            let is_offered = |time: i64| match self.world.delivery {
                Delivery::Logged { rows } => self.world.log(time, rows).is_some_and(|log| log.contains(&row)),
                _ => true,
            };
            let mut minutes = (pushed..END).step_by(MINUTE as usize);
            let readable = minutes.find(|time| is_offered(*time) && is_offered(due(*time)));
            let due = readable.map_or(i64::MAX, due);
            let is_read = self.arrived_in(0..=due).any(|one| one.taken == row.taken);
            let breach = format!("The row that was pushed at {} was not read in time.", clock(pushed));
            demand(is_read || due > END, &breach)?;
        }
        Ok(())
    }

    /// A repeated row counts once.
    fn each_reading_is_stored_once(&self, observed: &Observed) -> Checked {
        for (arrived, row) in observed.fetched.iter().filter(|(arrived, _)| *arrived < END - REACTION) {
            let times =
                observed.record.series.iter().filter(|stored| **stored == (row.date, row.value)).count();
            // By a clock that was ahead from the start, the first rows after an edit are a backlog from before the watch.
            let is_backlog = matches!(self.world.delivery, Delivery::Logged { .. })
                && row.date < self.world.calendar(0)
                && self.world.calendar(0) > START
                && self.world.events.iter().any(|(at, event)| *event == Event::Edit && at < arrived);
            demand(
                times == 1 || (times == 0 && is_backlog),
                &format!("The row that arrived at {} is stored {times} times.", clock(*arrived)),
            )?;
        }
        let imported = if self.world.import.is_some() { 10 } else { 0 };
        demand(observed.record.imported == imported, "The imported rows are not stored once.")
    }

    /// A late row fills its gap, and counts in the verdict.
    fn the_verdict_has_all_readings(&self, record: &Record) -> Checked {
        // With a wrong clock, the dates do not say which readings belong to the verdict.
        if self.clock_steps() > 0 {
            return Ok(());
        }
        let last_edit = self.world.events.iter().rfind(|(_, event)| *event == Event::Edit);
        let since = last_edit.map_or(0, |(time, _)| *time);
        let mut own: Vec<&Reading> = self.readings.iter().filter(|one| one.taken > since).collect();
        own.sort_by_key(|one| one.taken);
        let was_warm = own.iter().any(|one| one.is_warm);
        demand(
            record.is_falsified || !was_warm,
            "The verdict is not FALSIFIED although the fridge was warm.",
        )?;
        // A reading from before the last edit may arrive after it.
        let may_be_warm = self.arrived_in(since..=END).any(|one| one.is_warm);
        demand(
            !record.is_falsified || may_be_warm,
            "The verdict is FALSIFIED although the fridge was fine.",
        )?;
        let gaps = own.windows(2).filter(|pair| pair[1].taken - pair[0].taken > MAX_GAP).count();
        demand(!record.is_verified || gaps == 0, "The verdict is VERIFIED although there is a gap.")?;
        // The first reading may also end a gap, which began before the edit.
        let may_begin_with_gap = own[0].taken > MAX_GAP;
        // The host's clock drifts, so two polls that are exactly `max_gap` apart may have a gap too.
        let borderline = own.windows(2).filter(|pair| pair[1].taken - pair[0].taken == MAX_GAP).count();
        let expected = gaps..=gaps + borderline + usize::from(may_begin_with_gap);
        demand(
            expected.contains(&record.gaps),
            &format!("The finding has {} gaps, and the readings {gaps}.", record.gaps),
        )
    }

    fn the_host_goes_on_reading(&self, _: &Look, look: &Look) -> Checked {
        let times = look.time - REACTION - MINUTE..=look.time;
        let has_fault = self
            .world
            .faults
            .iter()
            .any(|(during, _)| during.start <= look.time && during.end >= *times.start());
        let may_be_silent = has_fault || self.downtime(times.clone()) > 0;
        demand(may_be_silent || self.arrived_in(times).next().is_some(), "the host has stopped reading")
    }

    fn a_silence_is_told(&self, _: &Look, look: &Look) -> Checked {
        let silent_for = self.known_silence(look.time);
        let times = look.time - silent_for..=look.time;
        let is_due = silent_for > self.longest_silence() + REACTION + self.downtime(times.clone());
        let is_up = self.downtime(look.time - REACTION..=look.time) == 0;
        demand(look.silences.is_open || !is_due || !is_up || self.is_paused(times), "a silence has no alarm")
    }

    /// Good news needs a fresh reading.
    fn ok_needs_a_fresh_and_fine_reading(&self, before: &Look, look: &Look) -> Checked {
        if !look.shows_ok || self.downtime(before.time..=look.time) > 0 {
            return Ok(());
        }
        let lost = self.downtime(look.time - MAX_GAP - REACTION..=look.time);
        demand(
            self.known_silence(look.time) <= MAX_GAP + MINUTE + lost,
            "the state is OK without a fresh reading",
        )?;
        demand(
            self.newest(look.time).is_none_or(|newest| !newest.is_warm),
            "the state is OK although the fridge is warm",
        )?;
        let mut recent = self.arrived_in(look.time - REACTION..=look.time).peekable();
        let is_all_warm =
            recent.peek().is_some() && recent.all(|one| one.is_warm && one.taken > one.arrived - MINUTE);
        demand(!is_all_warm, "the state is OK although only warm readings arrive")
    }

    /// An alarm about the present ends only by a fresh reading that is fine.
    fn only_a_fine_reading_ends_an_excursion(&self, before: &Look, look: &Look) -> Checked {
        let has_ended = before.excursions.is_open && !look.excursions.is_open;
        let mut recent = self.arrived_in(before.time - self.downtime(before.time..=look.time)..=look.time);
        let has_good_news = recent.any(|one| !one.is_warm && one.arrived - one.counts_at <= MAX_GAP);
        demand(!has_ended || has_good_news, "an alarm has ended without a fresh and fine reading")
    }

    fn good_news_ends_all_alarms(&self, _: &Look, look: &Look) -> Checked {
        let recent: Vec<&Reading> = self.arrived_in(look.time - MAX_GAP..=look.time).collect();
        let is_good = |one: &&Reading| !one.is_warm && one.arrived - one.counts_at <= MINUTE;
        if recent.len() < 5
            || !recent.iter().all(is_good)
            || self.downtime(look.time - MAX_GAP..=look.time) > 0
        {
            return Ok(());
        }
        // An edit begins a consensus anew if a clock is wrong, so its state waits for the next readings.
        let is_edited = self
            .world
            .events
            .iter()
            .any(|(at, event)| *event == Event::Edit && (look.time - REACTION..look.time).contains(at));
        let is_waiting = is_edited && self.world.probes == Probes::ThreeWithLiar && self.clock_steps() > 0;
        demand(look.shows_ok || is_waiting, "the state is not OK although all is well")?;
        demand(!look.excursions.is_open && !look.silences.is_open, "an alarm is open although all is well")
    }

    fn an_alarm_of_an_excursion_has_a_cause(&self, before: &Look, look: &Look) -> Checked {
        if look.excursions.so_far == before.excursions.so_far {
            return Ok(());
        }
        // A sender whose clock was set back writes over earlier rows. Until all three probes have done so, the liar's
        // new row agrees with the old rows of the others.
        let is_set_back =
            |time| matches!(self.world.fault_at(time), Some((_, SenderFault::Clock { offset: ..0 })));
        if self.world.probes == Probes::ThreeWithLiar
            && (is_set_back(before.time) || is_set_back(before.time - MINUTE))
        {
            return Ok(());
        }
        // A gap does not restart the delay, and the excursion may have begun up to a `max_gap` before its first reading.
        let has_lasted = |warm: &Reading| {
            let run = self.run_around(warm, |_, _| true);
            run[run.len() - 1].taken - run[0].taken + MAX_GAP >= self.world.delay || self.clock_steps() > 0
        };
        let mut recent = self.arrived_in(before.time - self.downtime(before.time..=look.time)..=look.time);
        // The last reading stands until the next.
        let has_stood = |warm: &Reading| {
            look.time - self.run_around(warm, |_, _| true)[0].taken + MAX_GAP >= self.world.delay
                || self.clock_steps() > 0
        };
        let is_standing = [before.time, look.time].into_iter().any(|time| {
            let last = [self.newest(time), self.arrived_in(0..=time).last()];
            last.into_iter().flatten().any(|one| one.is_warm && has_stood(one))
        });
        demand(
            is_standing || recent.any(|one| one.is_warm && has_lasted(one)),
            "an alarm has opened without an excursion",
        )
    }

    fn an_alarm_of_a_silence_has_a_cause(&self, before: &Look, look: &Look) -> Checked {
        if look.silences.so_far == before.silences.so_far || self.has_step_at_restart() {
            return Ok(());
        }
        let has_lasted =
            (before.time..=look.time).any(|time| self.silent_for(time) >= self.longest_silence() - 1);
        demand(has_lasted, "an alarm has opened without a silence")
    }

    fn a_fine_fridge_is_not_blamed(&self, _: &Look, look: &Look) -> Checked {
        demand(!look.blames_neighbour, "the fridge that is fine has an alarm")
    }

    fn no_period_closes_early(&self, _: &Look, look: &Look) -> Checked {
        // A host that starts with a wrong clock cannot know that.
        let has_started_wrong =
            self.world.wrong_clock.iter().any(|(during, _)| self.downtime(during.start..=during.end) > 0);
        demand(
            look.closed_until <= START + look.time || has_started_wrong,
            "a period has closed before its end",
        )
    }
}

impl fmt::Display for Observed {
    /// Writes each change of what the host showed.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "  The host showed:")?;
        for pair in self.looks.windows(2) {
            let mut changes = Vec::new();
            if pair[0].shows_ok != pair[1].shows_ok {
                changes.push(if pair[1].shows_ok { "OK" } else { "not OK" }.to_owned());
            }
            for (name, before, now) in [
                ("excursion", pair[0].excursions, pair[1].excursions),
                ("silence", pair[0].silences, pair[1].silences),
            ] {
                if before != now {
                    changes.push(format!(
                        "{name} {} {}",
                        now.so_far,
                        if now.is_open { "open" } else { "closed" }
                    ));
                }
            }
            if !changes.is_empty() {
                write!(formatter, " {} {};", clock(pair[1].time), changes.join(", "))?;
            }
        }
        writeln!(formatter)
    }
}
