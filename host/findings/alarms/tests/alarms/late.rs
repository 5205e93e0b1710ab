//! Buffers and backlogs, whose rows arrive in any order.

use inquisitor_manifest::spec::{Requirement, Substrate};
use inquisitor_model::alarm::AlarmCause::{Above, NoData};
use inquisitor_model::reading::Value;
use inquisitor_values::TimeSpan;

use crate::common::{MINUTE, START, fridge, of_readings};
use crate::watch::{Fridge, after, delayed, pushed, with_door};

/// Delivers one buffer a minute after an outage, each with a fresh and fine reading. The delay is ten minutes, and a gap
/// is longer than twelve. Returns the number of excursions that are told.
fn told(buffers: &[&[(u64, f64)]]) -> usize {
    let asked = Requirement { max_gap: Some(12 * MINUTE), ..delayed(10) };
    let mut fridge = after(Fridge { holds: true, ..pushed(asked) }, &[(0, 5.0), (300, 5.0)]);
    for (minute, buffer) in (301..).zip(buffers) {
        fridge.round(minute, &[buffer, &[(minute, 5.0)][..]].concat());
    }
    fridge.alarms.iter().filter(|(cause, ..)| *cause == Above).count()
}

#[test]
fn late_rows_are_one_excursion_unless_a_gap_or_a_fine_row_parts_them() {
    assert_eq!(told(&[&[(20, 11.0)], &[(31, 11.0)]]), 1);
    assert_eq!(told(&[&[(31, 11.0), (32, 5.0)], &[(20, 11.0)]]), 1);
    assert_eq!(told(&[&[(26, 11.0), (31, 11.0), (32, 5.0)], &[(20, 11.0)]]), 1);
    assert_eq!(told(&[&[(20, 11.0)], &[(40, 11.0)]]), 0);
    assert_eq!(told(&[&[(31, 11.0)], &[(20, 11.0), (25, 5.0)]]), 0);
    assert_eq!(told(&[&[(20, 11.0), (25, 5.0)], &[(31, 11.0)]]), 0);
}

#[test]
fn a_buffer_that_drains_beside_live_readings_is_told_whole_in_the_end() {
    let mut fridge = after(pushed(with_door()), &[(0, 5.0), (120, 5.0)]);
    let value = |minute: u64| if (20..=75).contains(&minute) { 7.0 + minute as f64 / 10.0 } else { 5.0 };
    let rows = Vec::from_iter((5..120).step_by(5).map(|minute| (minute, value(minute))));
    for (turn, part) in (0..).zip(rows.chunks(4)) {
        fridge.round(121 + 2 * turn, part);
        fridge.round(122 + 2 * turn, &[(122 + 2 * turn, 5.0)]);
    }
    // The same rows again are no news.
    fridge.round(140, &rows);
    let peaks = fridge
        .incidents
        .iter()
        .filter(|incident| incident.topic.cause == Above)
        .map(|incident| incident.value);
    assert_eq!(Vec::from_iter(peaks), [Some(10.0), Some(14.5)]);
    let whole = fridge.times_beyond.last().unwrap();
    assert!(whole.until.since(whole.from) > 55 * MINUTE && !fridge.is_open(Above));
}

#[test]
fn late_rows_open_no_further_alarm_for_an_excursion_that_was_shorter_than_the_delay() {
    let mut fridge = after(pushed(delayed(15)), &[(0, 5.0), (1, 20.0), (2, 20.0)]);
    fridge.round(20, &[]);
    fridge.round(30, &[(30, 5.0)]);
    fridge.round(31, &[(3, 20.0), (4, 20.0), (5, 5.0), (31, 5.0)]);
    assert_eq!(fridge.alarms.iter().filter(|(cause, ..)| *cause == Above).count(), 1);
}

#[test]
fn the_latest_excursions_are_remembered_for_further_late_rows() {
    let mut doors = Vec::from_iter((1..12).flat_map(|turn| [(turn * 20, 11.0), (turn * 20 + 1, 5.0)]));
    doors.extend([(250, 11.0), (256, 11.0)]);
    assert_eq!(told(&[&doors]), 0);
    assert_eq!(told(&[&doors, &[(261, 11.0)]]), 1);
}

#[test]
fn late_excursions_are_told_in_the_order_of_their_arrival() {
    assert_eq!(told(&[&[(99, 5.0), (100, 11.0), (111, 5.0)], &[(19, 5.0), (20, 11.0), (31, 5.0)]]), 2);
}

#[test]
fn an_excursion_at_the_start_of_a_buffer_is_told_as_one_that_has_ended() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0), (15, 5.0)]);
    fridge.round(16, &[(3, 20.0), (6, 5.0)]);
    assert_eq!(fridge.alarms, [(Above, 3, Some(6))]);
}

#[test]
fn a_gap_within_a_buffer_is_a_silence_if_it_exceeds_the_limit() {
    let alarms = |next: u64| {
        let mut fridge = after(pushed(with_door()), &[(0, 5.0)]);
        fridge.round(70, &[(5, 5.0), (next, 5.0)]);
        fridge.alarms
    };
    assert_eq!(alarms(65), []);
    assert_eq!(alarms(66), [(NoData, 65, Some(66))]);
}

#[test]
fn readings_that_are_exactly_the_longest_gap_apart_are_joined_by_a_line() {
    let fridge = after(pushed(with_door()), &[(0, 5.0), (60, 11.0)]);
    assert_eq!(fridge.incidents[0].since.since(START + 30 * MINUTE).as_secs(), 0);
}

#[test]
fn a_first_delivery_from_before_the_watch_raises_no_alarm_however_late_it_comes() {
    let mut fridge = pushed(Requirement { max_gap: Some(60 * MINUTE), ..fridge() }).beginning_at(100);
    fridge.kept.push((fridge.calendar(101), of_readings("a", Vec::new())));
    fridge.round(101, &[]);
    fridge.round(110, &[(50, 20.0)]);
    assert_eq!(fridge.alarms, []);
}

#[test]
fn a_backlog_that_begins_after_some_empty_rounds_raises_no_alarm() {
    let mut fridge = pushed(with_door()).beginning_at(100);
    fridge.round(110, &[]);
    fridge.round(111, &[(111, 5.0)]);
    fridge.round(112, &[(50, 20.0), (112, 5.0)]);
    assert_eq!(fridge.alarms, []);
}

#[test]
fn a_new_row_is_not_averaged_with_an_older_one_of_its_date() {
    let mut fridge = Fridge::new(fridge()).reads(&[5.0, 5.0, 5.0]);
    fridge.round(3, &[(2, 8.1)]);
    assert!(fridge.is_open(Above));
}

#[test]
fn a_late_row_does_not_stand_while_fresh_ones_are_fine() {
    let asked = Requirement { max_gap: Some(30 * MINUTE), ..delayed(10) };
    let mut fridge = after(pushed(asked), &[(0, 5.0), (100, 5.0)]);
    fridge.round(101, &[(50, 11.0)]);
    assert!(!fridge.has_running_delay);
}

#[test]
fn an_excursion_that_a_broker_has_kept_may_have_lasted_the_whole_outage() {
    for (outage, kept_value, expected) in [(20, 11.0, vec![Above]), (5, 11.0, vec![]), (20, 5.0, vec![])] {
        let mut fridge = after(pushed(with_door()), &[(1, 5.0)]);
        fridge.plan.substrate =
            Some(Substrate::Stream { url: "mqtt://broker".to_owned(), parameters: Default::default() });
        let back = 1 + outage;
        fridge.receive(back, &[(back, 5.0), (back, kept_value), (back, 5.0)]);
        let stopped = Value::Integer(fridge.calendar(1).as_nanos());
        let kept = &mut fridge.kept.last_mut().unwrap().1.observation.series[0];
        kept.attributes.insert("inquisitor:not-before".to_owned(), stopped);
        for (time, early) in kept.times.iter_mut().zip([3, 2, 1]) {
            *time -= TimeSpan::from_nanos(early);
        }
        fridge.round(back, &[]);
        let fridge = after(fridge, &[(back + 1, 5.0)]);
        assert_eq!(
            Vec::from_iter(fridge.alarms.iter().map(|alarm| alarm.0)),
            expected,
            "{outage}, {kept_value}"
        );
        assert!(!fridge.is_open(Above) && fridge.times_beyond.is_empty());
        assert!(fridge.incidents.iter().all(|incident| incident.since == fridge.calendar(1)));
    }
}
