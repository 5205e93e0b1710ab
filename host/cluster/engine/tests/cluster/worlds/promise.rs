//! The promise that a watch never fails in silence, checked on what reached the people and the monitor. This file uses
//! nothing of the product.

use std::fmt;

use super::world::{BOUND, END, MAX_GAP, MINUTE, People, Row, World, clock};

/// How long a problem may last before either a message has come or the heartbeat has stopped.
const REACTION: i64 = 3 * MINUTE;
/// The longest time between two heartbeats that go on.
const BEAT: i64 = MINUTE + 20;
const EXPIRED: &str = "an expired acknowledgement";
const EXCURSION: &str = "an excursion";

/// What arrived outside the host, each with its time.
#[derive(Default, Clone)]
pub(super) struct Heard {
    /// The accepted messages. Each begins with its status.
    pub(super) messages: Vec<(i64, String)>,
    pub(super) heartbeats: Vec<i64>,
    /// Whether each acknowledgement was of an excursion, or else of a silence.
    pub(super) acknowledgements: Vec<(i64, bool)>,
}

/// Something that a person must know of.
struct Problem {
    name: &'static str,
    is_excursion: bool,
    /// The earliest time of a message that can tell of it.
    began: i64,
    due: i64,
}

struct Promise<'w> {
    world: &'w World,
    people: &'w People,
    fetched: &'w [(i64, Row)],
    heard: &'w Heard,
}

/// Returns the first breach. `fetched` has each row that the host has read, with the time at which it did.
pub(super) fn check(world: &World, fetched: &[(i64, Row)], heard: &Heard) -> Result<(), String> {
    let promise = Promise { world, people: world.people.as_ref().unwrap(), fetched, heard };
    for time in (0..END).step_by(MINUTE as usize / 2) {
        for problem in promise.problems(time) {
            if promise.is_untold(&problem, time) {
                return Err(format!(
                    "At {}, nobody knows of {}, and the heartbeat goes on.",
                    clock(time),
                    problem.name
                ));
            }
        }
        promise.a_refusal_holds_back_no_excursion(time)?;
    }
    promise.the_heartbeat_stops_with_a_full_disk()?;
    promise.a_low_disk_is_told_and_stops_no_watch()?;
    promise.no_message_is_false()?;
    promise.there_is_no_flood()?;
    promise.all_works_again_in_the_end()
}

impl Promise<'_> {
    fn problems(&self, time: i64) -> Vec<Problem> {
        let known = &self.fetched[..self.fetched.partition_point(|(arrived, _)| *arrived <= time)];
        let mut problems = Vec::new();
        let last = known.last().map_or(0, |(_, row)| row.taken);
        problems.push(Problem {
            name: "a silence",
            is_excursion: false,
            began: last,
            due: last + self.world.delay.max(MAX_GAP),
        });

        let warm = &known[known.iter().rposition(|(_, row)| row.value <= 8.0).map_or(0, |fine| fine + 1)..];
        if let Some((began, _)) = warm.first()
            && let Some((due, _)) = self.end_of_delay(warm)
        {
            problems.push(Problem { name: EXCURSION, is_excursion: true, began: *began, due: *due });
            if let Some((worse, _)) = warm.iter().find(|(_, row)| row.value > BOUND) {
                problems.push(Problem {
                    name: "a worse value",
                    is_excursion: true,
                    began: *worse,
                    due: *due.max(worse),
                });
            }
        }
        // An acknowledgement covers a problem only for the time that the person chose.
        let cover = self.people.acknowledges.map_or(0, |(_, cover)| cover);
        for index in 0..problems.len() {
            let Problem { is_excursion, due, .. } = problems[index];
            let is_own = |(at, of): &&(i64, bool)| *of == is_excursion && (due..=time).contains(at);
            if let Some((at, _)) = self.heard.acknowledgements.iter().rfind(is_own) {
                problems.push(Problem {
                    name: EXPIRED,
                    is_excursion,
                    // A worse value may end the acknowledgement earlier.
                    began: at + 1,
                    due: at + cover,
                });
            }
        }
        // The delays begin again after a pause.
        let quiet = self.world.delay.max(MAX_GAP) + REACTION;
        let is_paused =
            self.world.pause.as_ref().is_some_and(|pause| (pause.start..pause.end + quiet).contains(&time));
        problems.retain(|problem| problem.due + REACTION <= time && !is_paused);
        problems
    }

    /// Returns the first of these warm rows at which the delay has run out. A pause before that restarts the delay.
    fn end_of_delay<'r>(&self, warm: &'r [(i64, Row)]) -> Option<&'r (i64, Row)> {
        let after_delay = |start: i64| warm.iter().find(|(_, row)| row.taken >= start + self.world.delay);
        let (_, first) = warm.first()?;
        let unpaused = after_delay(first.taken)?;
        match &self.world.pause {
            Some(pause) if first.taken < pause.end && pause.start <= unpaused.1.taken => {
                after_delay(pause.end)
            }
            _ => Some(unpaused),
        }
    }

    fn beats_before(&self, time: i64) -> bool {
        self.heard.heartbeats.iter().any(|beat| (time - BEAT..=time).contains(beat))
    }

    fn is_told(&self, problem: &Problem, time: i64) -> bool {
        let since = problem.began..=time;
        // Any trouble of the host explains a silence.
        let tells =
            |text: &str| text.starts_with("open") && (!problem.is_excursion || text.contains("above"));
        let has_message = self.heard.messages.iter().any(|(at, text)| since.contains(at) && tells(text));
        // The person may also have found the alarm on a page.
        let is_own = |(at, of): &(i64, bool)| *of == problem.is_excursion && since.contains(at);
        has_message
            || self.heard.acknowledgements.iter().any(is_own)
            || (problem.name != EXPIRED && self.knows_already(problem, time))
    }

    /// Returns whether the person's last message still holds: its alarm has not ended, or keeps coming back.
    fn knows_already(&self, problem: &Problem, time: i64) -> bool {
        let word = if problem.is_excursion { "above" } else { "no reading" };
        let last = self.heard.messages.iter().rfind(|(at, text)| *at <= time && text.contains(word));
        last.is_some_and(|(at, text)| {
            let is_acknowledged = self
                .heard
                .acknowledgements
                .iter()
                .any(|(signed, of)| *of == problem.is_excursion && (*at..problem.began).contains(signed));
            // A crossing that lasts much longer than those before it is news.
            let earlier = self.world.warm.iter().filter(|warm| warm.end < problem.began);
            // An alarm ends only once the host has read a value that is fine.
            let read_after =
                |end: i64| self.fetched.iter().find(|(_, row)| row.taken >= end).map_or(end, |(at, _)| *at);
            let longest = earlier.map(|warm| read_after(warm.end) - warm.start).max().unwrap_or(0);
            let is_alike =
                text.contains("keeps coming back") && time <= problem.began + 2 * longest + REACTION;
            // A fine row ends nothing if a warm one arrives with it.
            let requests = self.fetched.chunk_by(|a, b| a.0 == b.0).filter_map(<[_]>::last);
            let mut since = requests.filter(|(arrived, _)| (*at..=time).contains(arrived));
            let is_still_open = problem.name == EXCURSION && since.all(|(_, row)| row.value > 8.0);
            text.starts_with("open")
                && !is_acknowledged
                && (is_alike || is_still_open || !problem.is_excursion)
        })
    }

    fn is_untold(&self, problem: &Problem, time: i64) -> bool {
        let late = (problem.due + REACTION).max(time - BEAT)..=time;
        let beats = self.heard.heartbeats.iter().any(|beat| late.contains(beat));
        beats && self.beats_before(time - 2 * BEAT) && !self.is_told(problem, time)
    }

    fn is_disturbed(&self, from: i64, until: i64) -> bool {
        let mut outages = self.people.gateway_down.iter().chain(&self.people.disk_full);
        outages.any(|times| times.start <= until && times.end >= from)
            || self.world.events.iter().any(|(at, event)| *at <= until && at + event.downtime() >= from)
    }

    /// While the host and the gateway work, a stopped heartbeat is no excuse.
    fn a_refusal_holds_back_no_excursion(&self, time: i64) -> Result<(), String> {
        let is_held_back = |problem: &Problem| problem.is_excursion && !self.is_told(problem, time);
        if !self.is_disturbed(time - REACTION, time) && self.problems(time).iter().any(is_held_back) {
            return Err(format!(
                "At {}, the gateway works, and has got no message about the excursion.",
                clock(time)
            ));
        }
        Ok(())
    }

    fn the_heartbeat_stops_with_a_full_disk(&self) -> Result<(), String> {
        match self
            .heard
            .heartbeats
            .iter()
            .find(|beat| self.people.disk_full.iter().any(|full| full.contains(beat)))
        {
            Some(beat) => Err(format!("At {}, the heartbeat goes on with a full disk.", clock(*beat))),
            None => Ok(()),
        }
    }

    fn a_low_disk_is_told_and_stops_no_watch(&self) -> Result<(), String> {
        for low in &self.people.disk_low {
            let due = low.start + REACTION;
            if due > low.end || self.is_disturbed(low.start, due) {
                continue;
            }
            if !self.heard.messages.iter().any(|(at, text)| *at <= due && text.contains("disk")) {
                return Err(format!("At {}, nobody knows that the disk is low.", clock(due)));
            }
            let is_sender_dead = (low.start..=due).any(|time| self.world.fault_at(time).is_some());
            let has_read =
                self.fetched.iter().any(|(arrived, _)| (low.start + MINUTE..=due).contains(arrived));
            if !has_read && !is_sender_dead {
                return Err(format!("At {}, the host reads nothing although the disk has room.", clock(due)));
            }
        }
        Ok(())
    }

    fn no_message_is_false(&self) -> Result<(), String> {
        let mut all_clears = 0;
        for (at, text) in &self.heard.messages {
            let known = &self.fetched[..self.fetched.partition_point(|(arrived, _)| arrived <= at)];
            let returns =
                known.windows(2).filter(|pair| pair[0].1.value > 8.0 && pair[1].1.value <= 8.0).count();
            all_clears += usize::from(text.starts_with("closed") && text.contains("back at"));
            let has_been_warm = known.iter().any(|(_, row)| row.value > 8.0);
            let has_been_full = self.people.disk_full.iter().any(|full| full.start <= *at);
            let has_been_low = has_been_full || self.people.disk_low.iter().any(|low| low.start <= *at);
            if all_clears > returns
                || (text.contains("above") && !has_been_warm)
                || (text.contains("disk is full") && !has_been_full)
                || (text.contains("disk") && !has_been_low)
            {
                return Err(format!("The message at {} is false.", clock(*at)));
            }
        }
        Ok(())
    }

    fn there_is_no_flood(&self) -> Result<(), String> {
        let silences =
            self.fetched.windows(2).filter(|pair| pair[1].1.taken - pair[0].1.taken >= MAX_GAP).count();
        // A full disk is also a low one.
        let troubles = 2 * self.people.disk_full.len() + self.people.disk_low.len() + self.world.events.len();
        let reminders = (END / (60 * MINUTE)) as usize;
        // A door that keeps opening is told three times, and again when it stays open for longer.
        let most = 3 * self.world.warm.len().min(5)
            + 2 * (silences + troubles)
            + self.heard.acknowledgements.len()
            + reminders;
        if self.heard.messages.len() > most {
            Err(format!("There are more than {most} messages."))
        } else {
            Ok(())
        }
    }

    fn all_works_again_in_the_end(&self) -> Result<(), String> {
        if self.fetched.last().is_none_or(|(arrived, _)| *arrived < END - REACTION) {
            return Err("The host has stopped reading for good.".to_owned());
        }
        if !self.beats_before(END - MINUTE) && !self.people.refuses_silences {
            return Err("The heartbeat has stopped for good.".to_owned());
        }
        Ok(())
    }
}

impl fmt::Display for Heard {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut lines = Vec::new();
        lines.extend(
            self.messages.iter().map(|(at, text)| (*at, format!("{:.110}", text.replace('\n', " | ")))),
        );
        lines.extend(self.acknowledgements.iter().map(|(at, _)| (*at, "an acknowledgement".to_owned())));
        let stops = self.heartbeats.windows(2).filter(|pair| pair[1] - pair[0] > BEAT);
        lines.extend(stops.map(|pair| (pair[0], format!("the last heartbeat until {}", clock(pair[1])))));
        lines.sort();
        lines.iter().try_for_each(|(time, what)| writeln!(formatter, "  {:>7} > {what}", clock(*time)))
    }
}
