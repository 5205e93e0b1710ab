use super::*;

const NOON: i64 = 1_800_000_000;

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_secs(seconds)
}

/// A site that takes a round whenever some time has passed.
#[derive(Default)]
struct Site {
    clock: Clock,
    end: Position,
    calendar: Timestamp,
}

type Round = (Position, Timestamp);

impl Site {
    fn in_contact() -> Self {
        let mut site = Self::default();
        site.start(NOON);
        site.hears(NOON);
        site
    }

    fn start(&mut self, calendar: i64) {
        self.calendar = at(calendar);
        self.clock.start(Run { id: self.end.0, from: self.end }, self.calendar, None);
    }

    fn hears(&mut self, centre: i64) {
        self.clock.measure(at(centre), TimeSpan::ZERO);
    }

    fn run(&mut self, seconds: u64) -> Round {
        let elapsed = TimeSpan::from_secs(seconds);
        self.calendar += elapsed;
        assert!(!self.clock.advance(self.calendar, elapsed, self.end));
        self.end = self.end.next();
        (Position(self.end.0 - 1), self.calendar)
    }

    fn set(&mut self, calendar: i64) {
        self.calendar = at(calendar);
        assert!(self.clock.advance(self.calendar, TimeSpan::ZERO, self.end));
    }

    fn dated(&self, (position, time): Round) -> Timestamp {
        self.clock.at_centre(position, time)
    }

    fn doubt(&self, (position, time): Round) -> Option<Doubt> {
        self.clock.dating(position, time, time).doubt
    }
}

#[test]
fn readings_from_1970_get_their_place_once_the_clock_is_set() {
    let mut site = Site::in_contact();
    site.start(0);
    let reading = site.run(600);
    site.run(400);
    site.set(NOON + 5000);
    site.hears(NOON + 5000);
    assert_eq!((site.dated(reading), site.doubt(reading)), (at(NOON + 4600), None));
}

#[test]
fn a_drift_is_spread_over_the_outage() {
    let mut site = Site::in_contact();
    let middle = site.run(300_000);
    site.run(300_000);
    site.hears(NOON + 600_040);
    assert_eq!(site.dated(middle), at(NOON + 300_020));
}

#[test]
fn a_round_that_was_dated_keeps_its_time_while_the_clock_drifts() {
    let mut site = Site::in_contact();
    let mut sent = Vec::new();
    for cycle in 1..=400 {
        let reading = site.run(5);
        site.hears(NOON + cycle * 5 + cycle / 50);
        site.clock.settle();
        sent.push((reading, site.dated(reading)));
        assert!(site.dated(reading).abs_diff(at(NOON + cycle * 5 + cycle / 50)) <= TOLERANCE * 2);
    }
    assert!(sent.iter().all(|(reading, time)| site.dated(*reading) == *time));
    assert!(sent.is_sorted_by(
        |(_, one), (_, next)| next.since(*one).abs_diff(TimeSpan::from_secs(5)) < TOLERANCE / 4
    ));
}

#[test]
fn a_run_without_contact_is_certain_of_its_times_only_if_the_calendar_went_on() {
    for (pause_before, pause_after, dated, is_certain) in [
        (3600, 7200, 4700, true),
        (30, 30, 1130, true),
        // The computer continued from its saved time, and a time server corrected it before the next start.
        (30, 7200, 1130, false),
        (-NOON, NOON + 7200, 1101, false),
    ] {
        let mut site = Site::in_contact();
        site.run(100);
        site.start(NOON + 100 + pause_before);
        let reading = site.run(1000);
        let next = reading.1.as_secs() + pause_after;
        site.start(next);
        site.hears(next);
        let doubt = Doubt { bounds: at(NOON + 101)..at(next), slack: at(next).since(at(NOON + dated + 1)) };
        let expected = (at(NOON + dated), if is_certain { None } else { Some(doubt) });
        assert_eq!((site.dated(reading), site.doubt(reading)), expected, "{pause_before} {pause_after}");
    }
}

#[test]
fn the_runs_between_three_power_cuts_keep_their_order() {
    let mut site = Site::in_contact();
    site.run(100);
    let mut readings = Vec::new();
    for seconds in [500, 200] {
        site.start(0);
        readings.extend([site.run(10), site.run(seconds)]);
    }
    site.start(0);
    site.hears(NOON + 9000);
    let dated = Vec::from_iter(readings.iter().map(|reading| site.dated(*reading).as_secs() - NOON));
    assert_eq!(dated, [111, 611, 622, 822]);
    assert_eq!(site.doubt(readings[0]).unwrap().slack, TimeSpan::from_secs(9000 - 823));
}

#[test]
fn steps_that_contradict_the_measurements_give_only_bounds() {
    let mut site = Site::in_contact();
    site.set(NOON + 3600);
    let reading = site.run(100);
    site.set(NOON + 9000);
    site.hears(NOON + 9000);
    assert_eq!(site.doubt(reading).unwrap().bounds, at(NOON + 1)..at(NOON + 9000));
}

#[test]
fn a_round_that_is_committed_after_a_step_keeps_the_stretch_in_which_it_began() {
    for step in [-20, -3600, 3600] {
        let mut site = Site::in_contact();
        let (position, _) = site.run(100);
        site.set(NOON + 100 + step);
        site.clock.note_step_before(Position(position.0 + 3));
        site.hears(NOON + 100);
        let waiting = (position.next(), at(NOON + 99));
        let later = (Position(position.0 + 9), at(NOON + 119 + step));
        assert_eq!([site.dated(waiting), site.dated(later)], [at(NOON + 99), at(NOON + 119)], "{step}");
        let long_call = site.clock.dating(later.0, at(NOON + 95), at(NOON + 105 + step));
        assert_eq!(long_call.correction, 0, "{step}");
    }
}
