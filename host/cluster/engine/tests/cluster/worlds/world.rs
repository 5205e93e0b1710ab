//! The world of one seed. All times are true seconds since the watch began.

use std::fmt;
use std::ops::Range;

pub(super) const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;
/// Nothing happens in the last half hour, so that every alarm can end.
pub(super) const END: i64 = 180 * MINUTE;
const QUIET: i64 = END - 30 * MINUTE;
pub(super) const MAX_GAP: i64 = 5 * MINUTE;
/// The calendar time at which the watch begins, two hours before midnight in UTC.
pub(super) const START: i64 = 1_800_050_400;

/// The bound of the allowance in a world with people. The fridge passes it a quarter of an hour into an excursion.
pub(super) const BOUND: f64 = 25.0;

/// What a probe shows when its cable is loose. An axiom excludes this value.
pub(super) const GLITCH: f64 = 850.0;

/// How the readings reach the host.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Delivery {
    /// The host asks the fridge each minute.
    Polled,
    /// A sender pushes a row each minute.
    Pushed,
    /// A sender appends its rows to a log, whose last rows the host reads each minute. The log begins with warm rows
    /// from before the watch.
    Logged { rows: usize },
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Probes {
    One,
    /// The same sender also serves a second fridge, which is always fine.
    WithNeighbour,
    /// The same instrument also reads that fridge, under the same quantity.
    TwoChannels,
    /// The consensus of three probes is watched. The third probe always shows the opposite of the truth.
    ThreeWithLiar,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum SenderFault {
    /// The sender takes no readings.
    Dead,
    /// The sender keeps its rows, and sends them afterwards in requests of this many rows, one request a minute.
    Buffers { rows: usize, order: Order },
    /// Each request is sent again this many seconds later.
    Repeats { after: i64 },
    /// Each request swaps places with its neighbour.
    Reorders,
    /// The sender's clock is off by this many seconds.
    Clock { offset: i64 },
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Order {
    /// The buffer is sent in one request, before the next reading.
    AtOnce,
    /// New readings go on while the buffer is sent.
    OldestFirst,
    NewestFirst,
    /// The buffer is sent in one request, a quarter of an hour after new readings have begun.
    Afterwards,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Event {
    Edit,
    Restart {
        seconds: i64,
    },
    Crash {
        seconds: i64,
    },
    /// The leader dies in the middle of its work, as it proposes a command, after this many others. If it proposes
    /// too few, it dies after `seconds`. Another member takes over at once.
    LostLeader {
        commands: usize,
        seconds: i64,
    },
}

impl Event {
    /// Returns the longest time for which the event may keep the host from watching.
    pub(super) fn downtime(self) -> i64 {
        match self {
            Self::Edit => 0,
            Self::Restart { seconds } | Self::Crash { seconds } | Self::LostLeader { seconds, .. } => seconds,
        }
    }
}

/// A row as the sender has dated it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Row {
    pub(super) taken: i64,
    pub(super) date: i64,
    pub(super) value: f64,
}

#[derive(Debug)]
pub(super) struct World {
    pub(super) seed: u64,
    pub(super) delivery: Delivery,
    pub(super) probes: Probes,
    /// Whether every seventh reading is a [`GLITCH`].
    pub(super) has_glitches: bool,
    pub(super) has_periods: bool,
    /// The alarm's delay, which may be zero.
    pub(super) delay: i64,
    pub(super) warm: Vec<Range<i64>>,
    pub(super) faults: Vec<(Range<i64>, SenderFault)>,
    /// The times in which the host's clock is off, and by how many seconds.
    pub(super) wrong_clock: Vec<(Range<i64>, i64)>,
    pub(super) events: Vec<(i64, Event)>,
    pub(super) pause: Option<Range<i64>>,
    /// Whether each edit moves the upper limit, from 8 to 9 °C or back.
    pub(super) edits_move_limit: bool,
    /// When somebody imports a warm day from before the watch.
    pub(super) import: Option<i64>,
    /// Whether somebody asks for the present finding now and then.
    pub(super) has_reader: bool,
    /// The people who are told, and what goes wrong on the way to them.
    pub(super) people: Option<People>,
}

#[derive(Debug, Default)]
pub(super) struct People {
    /// How long after a message somebody acknowledges the open alarms, and for how long.
    pub(super) acknowledges: Option<(i64, i64)>,
    /// The number of characters that the SMS gateway takes.
    pub(super) longest_message: usize,
    /// Whether the gateway refuses every message about a silence.
    pub(super) refuses_silences: bool,
    pub(super) gateway_down: Vec<Range<i64>>,
    pub(super) disk_full: Vec<Range<i64>>,
    /// The times in which the disk has only the room that is reserved for watches.
    pub(super) disk_low: Vec<Range<i64>>,
    /// Whether each crash is one of two power cuts during a poll.
    pub(super) has_power_cuts: bool,
}

struct Dice(u64);

impl Dice {
    fn below(&mut self, end: i64) -> i64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        ((mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb) >> 33) as i64 % end
    }

    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as i64) as usize]
    }

    /// Returns up to `most` separate times of at most `longest` minutes. Each begins `second` seconds after a minute.
    fn times(&mut self, most: i64, longest: i64, second: i64) -> Vec<Range<i64>> {
        let mut times = Vec::new();
        let mut free = 10 * MINUTE + second;
        for _ in 0..self.below(most + 1) {
            let from = free + self.below(120 / most) * MINUTE;
            let until = from + (1 + self.below(longest)) * MINUTE;
            if until < QUIET {
                times.push(from..until);
            }
            free = until + 2 * MINUTE;
        }
        times
    }

    fn sender_fault(&mut self) -> SenderFault {
        match self.below(8) {
            0 => SenderFault::Dead,
            1 => SenderFault::Repeats { after: self.one_of(&[MINUTE, 20 * MINUTE]) },
            2 => SenderFault::Reorders,
            3..=5 => SenderFault::Buffers {
                rows: self.one_of(&[4, 100]),
                order: self.one_of(&[
                    Order::AtOnce,
                    Order::OldestFirst,
                    Order::NewestFirst,
                    Order::Afterwards,
                ]),
            },
            _ => SenderFault::Clock {
                offset: self.one_of(&[-850_000_000, -HOUR, -20 * MINUTE, HOUR, 10 * MINUTE]),
            },
        }
    }
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        let mut dice = Dice(seed << 20);
        let is_polled = dice.below(3) == 0;
        let has_periods = dice.below(5) == 0;
        let delay = dice.one_of(&[0, 0, 4 * MINUTE, 15 * MINUTE]);
        let mut warm = dice.times(5, 40, 10);
        if warm.is_empty() {
            warm.push(50 * MINUTE + 10..90 * MINUTE + 10);
        }
        let mut faults = Vec::new();
        for time in dice.times(3, 45, 10) {
            faults.push((time, if is_polled { SenderFault::Dead } else { dice.sender_fault() }));
        }
        let mut wrong_clock = Vec::new();
        if dice.below(2) == 0 {
            // A clock that is ahead for ten minutes is taken to be right, and closes periods.
            for time in dice.times(2, if has_periods { 8 } else { 50 }, 5) {
                wrong_clock.push((time, dice.one_of(&[72 * HOUR, HOUR, 2 * MINUTE, -2 * MINUTE, -HOUR])));
            }
            if !has_periods
                && dice.below(3) == 0
                && let Some((first, _)) = wrong_clock.first_mut()
            {
                first.start = 0;
            }
        }
        let mut events = Vec::new();
        // Each event has a second of its own, so that none cuts off a round that an earlier one has moved to its second.
        for (second, time) in (0..).step_by(3).zip(dice.times(3, 4, 20)) {
            let seconds = time.end - time.start;
            events.push((
                time.start + second,
                dice.one_of(&[Event::Edit, Event::Restart { seconds }, Event::Crash { seconds }]),
            ));
        }
        let pause =
            if wrong_clock.is_empty() && dice.below(3) == 0 { dice.times(1, 20, 0).pop() } else { None };
        for (_, event) in &mut events {
            if *event != Event::Edit && dice.below(2) == 0 {
                *event = Event::LostLeader { commands: dice.below(5) as usize, seconds: MINUTE };
            }
        }
        let logged = Delivery::Logged { rows: dice.one_of(&[60, 1000]) };
        let delivery = if is_polled {
            Delivery::Polled
        } else {
            dice.one_of(&[Delivery::Pushed, Delivery::Pushed, logged])
        };
        let mut world = Self {
            seed,
            delivery,
            probes: dice.one_of(&[
                Probes::One,
                Probes::One,
                Probes::TwoChannels,
                Probes::WithNeighbour,
                Probes::ThreeWithLiar,
            ]),
            has_glitches: dice.below(4) == 0,
            has_periods,
            delay,
            warm,
            faults,
            wrong_clock,
            events,
            pause,
            edits_move_limit: dice.below(2) == 0,
            import: if dice.below(4) == 0 { Some(dice.below(QUIET)) } else { None },
            has_reader: dice.below(3) == 0,
            people: None,
        };
        if dice.below(2) == 0 {
            world.edit_often_while_the_log_is_unreadable();
        }
        if dice.below(2) == 0 {
            world.edit_as_odd_rows_reach_the_log();
        }
        world
    }

    /// Adds twenty edits in the last minute in which a log has no rows for the host.
    fn edit_often_while_the_log_is_unreadable(&mut self) {
        let is_unreadable = |(_, fault): &&(Range<i64>, SenderFault)| {
            matches!(self.delivery, Delivery::Logged { .. })
                && matches!(fault, SenderFault::Buffers { order: Order::AtOnce, .. })
        };
        let Some((during, _)) = self.faults.iter().find(is_unreadable) else { return };
        self.add_edits(during.end - 40..during.end - 20);
    }

    /// Adds edits, so that their first delivery has the first warm row of each sender's fault that is not the log's
    /// newest. Only the rows that the log has delivered before tell such a row from an old one.
    fn edit_as_odd_rows_reach_the_log(&mut self) {
        if !matches!(self.delivery, Delivery::Logged { .. }) {
            return;
        }
        let pushes = self.pushes();
        for (during, _) in self.faults.clone() {
            let is_odd = |(appended, row): &&(i64, Row)| {
                during.contains(&row.taken) && row.value > 8.0 && row.date < START + appended - MINUTE
            };
            if let Some((appended, _)) = pushes.iter().find(is_odd) {
                self.add_edits(appended + 2..appended + 3);
            }
        }
    }

    /// Adds an edit at each of these seconds, unless another event is near.
    fn add_edits(&mut self, times: Range<i64>) {
        let is_near =
            |(at, event): &(i64, Event)| *at < times.end + 20 && at + event.downtime() > times.start - 20;
        if !self.events.iter().any(is_near) {
            self.events.extend(times.map(|time| (time, Event::Edit)));
            self.events.sort_by_key(|(time, _)| *time);
        }
    }

    /// Returns a world in which the readings are simple, and the way to the people is not.
    pub(super) fn with_people(seed: u64) -> Self {
        let mut world = Self::new(seed);
        let mut dice = Dice(seed << 20 | 1);
        world.delivery = dice.one_of(&[Delivery::Polled, Delivery::Polled, Delivery::Pushed]);
        world.probes = Probes::One;
        world.has_glitches = false;
        world.has_periods = false;
        world.edits_move_limit = false;
        world.import = None;
        world.wrong_clock.clear();
        world.faults.retain(|(_, fault)| *fault == SenderFault::Dead);
        let acknowledges = (dice.one_of(&[MINUTE, 5 * MINUTE]), dice.one_of(&[10 * MINUTE, HOUR]));
        world.people = Some(People {
            acknowledges: dice.one_of(&[None, Some(acknowledges), Some(acknowledges)]),
            longest_message: dice.one_of(&[160, 1600]),
            refuses_silences: dice.below(4) == 0,
            gateway_down: dice.times(1, 30, 15),
            disk_full: dice.times(1, 30, 25),
            has_power_cuts: dice.below(2) == 0,
            disk_low: dice.times(1, 30, 35),
        });
        if dice.below(3) == 0 {
            world.open_the_door_before_the_last_excursion(&mut dice);
        }
        world
    }

    /// Replaces all excursions with several short ones, which a long one follows.
    fn open_the_door_before_the_last_excursion(&mut self, dice: &mut Dice) {
        let mut from = (10 + dice.below(40)) * MINUTE + 10;
        self.delay = 0;
        self.warm.clear();
        for _ in 0..3 + dice.below(8) {
            let until = from + dice.one_of(&[MINUTE, 2 * MINUTE]);
            self.warm.push(from..until);
            from = until + 2 * MINUTE;
        }
        self.warm.push(from..from + 14 * MINUTE);
    }

    /// Returns what an honest probe in the fridge shows. The fridge's limits are 2 to 8 °C.
    pub(super) fn temperature(&self, time: i64) -> f64 {
        if self.has_glitches && time / MINUTE % 7 == 3 {
            return GLITCH;
        }
        let base = match self.warm.iter().find(|warm| warm.contains(&time)) {
            Some(warm) if self.people.is_some() && time > warm.start + 15 * MINUTE => BOUND + 5.0,
            Some(_) => 20.0,
            None => 5.0,
        };
        // No two readings are equal. With people, a later excursion is never worse by its value alone.
        let drift = (time / MINUTE) as f64 / 1000.0;
        if self.people.is_some() { base - drift } else { base + drift }
    }

    pub(super) fn fault_at(&self, time: i64) -> Option<&(Range<i64>, SenderFault)> {
        self.faults.iter().find(|(during, _)| during.contains(&time))
    }

    /// Returns what the host's clock shows, in seconds since the Unix epoch.
    pub(super) fn calendar(&self, time: i64) -> i64 {
        let wrong = self.wrong_clock.iter().find(|(during, _)| during.contains(&time));
        START + time + wrong.map_or(0, |(_, offset)| *offset)
    }

    /// Returns each row that the sender pushes, with the time at which it reaches the host, in that order.
    pub(super) fn pushes(&self) -> Vec<(i64, Row)> {
        let mut pushes = Vec::new();
        for taken in (30..END).step_by(MINUTE as usize) {
            let row = Row { taken, date: START + taken, value: self.temperature(taken) };
            let Some((during, fault)) = self.fault_at(taken) else {
                pushes.push((taken, row));
                continue;
            };
            let earlier = (taken - during.start) / MINUTE;
            let later = (during.end - taken) / MINUTE;
            match *fault {
                SenderFault::Dead => {}
                SenderFault::Buffers { order: Order::AtOnce, .. } => pushes.push((during.end, row)),
                SenderFault::Buffers { order: Order::Afterwards, .. } => {
                    pushes.push((during.end + 15 * MINUTE, row));
                }
                SenderFault::Buffers { rows, order } => {
                    let before_it = if order == Order::OldestFirst { earlier } else { later };
                    pushes.push((during.end + (2 + before_it / rows as i64) * MINUTE, row));
                }
                SenderFault::Repeats { after } => pushes.extend([(taken, row), (taken + after, row)]),
                SenderFault::Reorders => pushes.push((taken + (earlier % 2) * 2 * MINUTE, row)),
                SenderFault::Clock { offset } => pushes.push((taken, Row { date: row.date + offset, ..row })),
            }
        }
        pushes.retain(|(arrives, _)| *arrives < END);
        pushes.sort_by_key(|(arrives, _)| *arrives);
        pushes
    }

    /// Returns the last rows of the log. Returns `None` if the log cannot be read.
    pub(super) fn log(&self, time: i64, most: usize) -> Option<Vec<Row>> {
        let backlog = (-3 * HOUR..-170 * MINUTE).step_by(MINUTE as usize);
        let mut rows: Vec<Row> =
            backlog.map(|taken| Row { taken, date: START + taken, value: 20.0 }).collect();
        for (appended, row) in self.pushes() {
            if appended <= time && !rows.contains(&row) {
                rows.push(row);
            }
        }
        match self.fault_at(time) {
            Some((_, SenderFault::Buffers { order: Order::AtOnce, rows: 4 })) => Some(Vec::new()),
            Some((_, SenderFault::Buffers { order: Order::AtOnce, .. })) => None,
            _ => Some(rows.split_off(rows.len().saturating_sub(most))),
        }
    }
}

/// Writes a time as minutes and seconds.
pub(super) fn clock(time: i64) -> String {
    format!("{}:{:02}", time / MINUTE, time % MINUTE)
}

impl fmt::Display for World {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "seed {}: {:?}, {:?}, a delay of {}",
            self.seed,
            self.delivery,
            self.probes,
            clock(self.delay)
        )?;
        let traits = [
            (self.has_periods, "periods"),
            (self.has_glitches, "glitches"),
            (self.edits_move_limit, "edits move the limit"),
            (self.has_reader, "a reader"),
        ];
        for (_, name) in traits.iter().filter(|(has, _)| *has) {
            write!(formatter, ", {name}")?;
        }
        writeln!(formatter)?;
        let during =
            |time: &Range<i64>, what: String| (time.start, format!("{what} until {}", clock(time.end)));
        let mut lines = Vec::new();
        lines.extend(self.warm.iter().map(|time| during(time, "warm".to_owned())));
        lines.extend(self.faults.iter().map(|(time, fault)| during(time, format!("{fault:?}"))));
        for (time, offset) in &self.wrong_clock {
            lines.push(during(time, format!("the host's clock is off by {offset} s")));
        }
        lines.extend(self.pause.iter().map(|time| during(time, "paused".to_owned())));
        lines.extend(self.events.iter().map(|(time, event)| (*time, format!("{event:?}"))));
        lines.extend(self.import.map(|time| (time, "Import".to_owned())));
        lines.extend(self.people.iter().map(|people| (0, format!("{people:?}"))));
        lines.sort();
        lines.iter().try_for_each(|(time, what)| writeln!(formatter, "  {:>7} {what}", clock(*time)))
    }
}
