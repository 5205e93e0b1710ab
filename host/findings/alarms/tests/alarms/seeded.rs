//! Compares the judge, minute by minute, with a reference that follows the manual.
//!
//! A seed makes up the limits, the values, the minutes with a reading, edits, a pause, restarts and steps of the clock.

use std::ops::Range;

use inquisitor_manifest::spec::{AlarmRule, Allowance, Requirement};
use inquisitor_model::alarm::AlarmCause;
use inquisitor_model::finding::State;

use crate::common::{MINUTE, fridge, noise};
use crate::watch::{Fridge, pause};

const END: u64 = 90;
const MAX_GAP: u64 = 8;
/// The highest value that the allowance covers.
const REACH: f64 = 15.0;
const GUARD_BAND: f64 = 0.1645;
/// Far below the limits, just beyond and within each, between the two upper limits, and within and beyond the allowance.
const VALUES: [f64; 11] = [-3.07, 1.93, 2.11, 5.03, 5.03, 7.61, 7.91, 8.13, 8.57, 11.19, 20.23];

struct Case {
    delay: u64,
    /// Whether the delay comes from an allowance, and so applies only to the values that this covers.
    has_allowance: bool,
    hysteresis: Option<f64>,
    holds: bool,
    pause: Range<u64>,
    max: f64,
}

impl Case {
    fn requirement(&self) -> Requirement {
        let mut asked = Requirement { max: Some(self.max), max_gap: Some(MAX_GAP * MINUTE), ..fridge() };
        let mut rule = AlarmRule { hysteresis: self.hysteresis, ..AlarmRule::default() };
        let delay = Some(self.delay * MINUTE);
        if self.has_allowance {
            asked.allow.push(Allowance { up_to: Some(REACH), per_excursion: delay, ..Allowance::default() });
        } else {
            rule.delay = delay;
        }
        Requirement { alarm: Some(rule), ..asked }
    }

    fn depth(&self, cause: AlarmCause, value: f64) -> f64 {
        if cause == AlarmCause::Above { value - self.max } else { 2.0 - value }
    }

    fn is_back(&self, cause: AlarmCause, value: f64) -> bool {
        self.depth(cause, value) <= -self.hysteresis.unwrap_or(GUARD_BAND)
    }

    /// Returns when a delay runs out. A pause makes it begin again.
    fn due(&self, since: f64, delay: u64) -> f64 {
        let is_interrupted = self.pause.start as f64 <= since + delay as f64;
        delay as f64 + if is_interrupted { since.max(self.pause.end as f64) } else { since }
    }

    /// Returns when the values crossed a limit between two readings.
    fn crossing(&self, cause: AlarmCause, before: Reading, after: Reading) -> f64 {
        let [from, to] = [before, after].map(|reading| self.depth(cause, reading.value));
        if self.holds || after.minute - before.minute > MAX_GAP || (from > 0.0) == (to > 0.0) {
            return after.minute as f64;
        }
        before.minute as f64 + (after.minute - before.minute) as f64 * from / (from - to)
    }
}

#[derive(Debug, Clone, Copy)]
struct Reading {
    minute: u64,
    value: f64,
}

/// The alarm of one limit, as the manual describes it.
struct Reference {
    cause: AlarmCause,
    since: Option<f64>,
    is_open: bool,
    alarms: usize,
}

impl Reference {
    /// Lets a reading stand until some time.
    fn stand(&mut self, case: &Case, reading: Reading, until: f64) {
        let is_covered = !case.has_allowance || (case.max..=REACH).contains(&reading.value);
        let Some(since) = self.since else { return };
        let due = case.due(since, if is_covered { case.delay } else { 0 }).max(reading.minute as f64);
        if !self.is_open && case.depth(self.cause, reading.value) > 0.0 && case.due(due, 0) <= until {
            self.is_open = true;
            self.alarms += 1;
        }
    }

    fn read(&mut self, case: &Case, before: Reading, reading: Reading) {
        let crossing = case.crossing(self.cause, before, reading);
        if case.depth(self.cause, reading.value) > 0.0 {
            self.since.get_or_insert(crossing);
        } else {
            self.stand(case, before, crossing);
        }
        if case.is_back(self.cause, reading.value) {
            self.since = None;
            self.is_open = false;
        }
    }
}

fn compare(seed: u64) {
    let mut random = noise(seed);
    let mut below = |bound: u64| (random.next().unwrap() * bound as f64) as u64;
    let sets_clock = below(3) == 0;
    let pause_start = below(END);
    let mut case = Case {
        delay: [1, 4, 7][below(3) as usize],
        has_allowance: below(2) == 0,
        hysteresis: [None, Some(0.5)][below(2) as usize],
        holds: below(3) == 0,
        pause: if sets_clock { END..END + 1 } else { pause_start..pause_start + 10 },
        max: 8.0,
    };
    let rarity = [1, 3, 6][below(3) as usize];
    let mut fridge = Fridge { holds: case.holds, ..Fridge::new(case.requirement()) };
    if !sets_clock {
        fridge.watch.pauses = vec![pause(case.pause.start, case.pause.end, &["a"])];
    }
    let mut references = [AlarmCause::Above, AlarmCause::Below].map(|cause| Reference {
        cause,
        since: None,
        is_open: false,
        alarms: 0,
    });
    let mut last = Reading { minute: 0, value: 5.0 };
    fridge.round(0, &[(0, last.value)]);
    let mut story = Vec::new();
    for minute in 1..END {
        let mut has_reading = below(rarity) == 0;
        match below(30) {
            0 if sets_clock => {
                fridge.clock_error = [-600, -13, 0, 5, 600][below(5) as usize];
                story.push(format!("{minute}: clock {}", fridge.clock_error));
            }
            1 => fridge.last_minute = None,
            2 | 3 => {
                if below(2) == 0 {
                    case.max = if case.max == 8.0 { 9.0 } else { 8.0 };
                    references[0].since.take_if(|_| case.is_back(AlarmCause::Above, last.value));
                    has_reading = true;
                }
                fridge = fridge.edited(minute, case.requirement(), &[]);
                story.push(format!("{minute}: edit, max {}", case.max));
            }
            _ => {}
        }
        if has_reading {
            let value = if below(3) == 0 { VALUES[below(VALUES.len() as u64) as usize] } else { last.value };
            // A row with the date and the value of an earlier one would be a repeat.
            let value = value + minute as f64 * 1e-8;
            let reading = Reading { minute, value };
            references.iter_mut().for_each(|reference| reference.read(&case, last, reading));
            last = reading;
            story.push(format!("{minute}: {value:.2}"));
            fridge.round(minute, &[(minute, value)]);
        } else {
            fridge.round(minute, &[]);
        }

        let place = format!("seed {seed}, minute {minute}, after {story:?}");
        for reference in &mut references {
            if !case.pause.contains(&minute) {
                reference.stand(&case, last, minute as f64);
            }
            let alarms = fridge.alarms.iter().filter(|(cause, ..)| *cause == reference.cause).count();
            assert_eq!(
                (alarms, fridge.is_open(reference.cause)),
                (reference.alarms, reference.is_open),
                "{place}"
            );
        }
        let is_silent = case.due(last.minute as f64, MAX_GAP) < minute as f64;
        assert_eq!(fridge.is_open(AlarmCause::NoData), is_silent, "{place}");
        let is_fresh = minute - last.minute <= MAX_GAP;
        let (state, value) = fridge.state();
        assert_eq!(state == State::Ok, is_fresh && (2.0..=case.max).contains(&last.value), "{place}");
        assert_eq!(state == State::NoData, !is_fresh, "{place}");
        assert!(!is_fresh || value == Some(last.value), "{place}");
    }
}

#[test]
fn the_judge_opens_and_closes_the_alarms_that_the_manual_describes() {
    (0..20).for_each(compare);
}

#[test]
#[ignore = "slow: compares a thousand cases"]
fn the_judge_follows_the_manual_in_a_thousand_cases() {
    (20..1060).for_each(compare);
}
