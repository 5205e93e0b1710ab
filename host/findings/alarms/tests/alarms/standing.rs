//! The last reading stands until the next.

use inquisitor_manifest::spec::Requirement;
use inquisitor_model::alarm::AlarmCause::{Above, Below};
use inquisitor_model::alarm::RenewalCause;
use inquisitor_model::finding::{State, Verdict};

use crate::common::{MINUTE, START, fridge};
use crate::watch::{Fridge, after, delayed, pushed, with_door};

fn minutes_beyond(fridge: &Fridge) -> Vec<[u64; 2]> {
    let ends = fridge.times_beyond.iter().map(|beyond| [beyond.from, beyond.until]);
    ends.map(|ends| ends.map(|time| (time.since(START).as_secs() + 30) / 60)).collect()
}

#[test]
fn a_door_that_stays_open_is_told_and_does_not_conform() {
    let mut door = after(Fridge { holds: true, ..pushed(with_door()) }, &[(1, 5.0), (40, 11.0)]);
    door.round(49, &[]);
    assert_eq!((door.state().0, door.alarms.len(), door.has_running_delay), (State::Warning, 0, true));
    door.round(51, &[]);
    assert_eq!((door.state().0, door.has_running_delay), (State::Alarm, false));
    assert_eq!(door.finding.as_ref().unwrap().verdict, Verdict::Falsified);
    door.round(55, &[(55, 5.0)]);
    assert_eq!(door.alarms, [(Above, 50, Some(55))]);
    assert_eq!(minutes_beyond(&door), [[40, 55]]);
}

#[test]
fn a_reading_that_arrives_late_stands_from_its_arrival_on() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0)]);
    fridge.round(23, &[(3, 11.0)]);
    fridge.round(31, &[]);
    assert_eq!(fridge.alarms, []);
    fridge.round(33, &[]);
    assert_eq!(fridge.alarms, [(Above, 12, None)]);
}

#[test]
fn the_last_reading_of_a_clock_that_was_reset_stands_too() {
    let mut fridge = after(pushed(delayed(10)).beginning_at(500), &[(500, 5.0), (501, 5.0)]);
    fridge.round(502, &[(1, 11.0)]);
    fridge.round(511, &[]);
    assert!(!fridge.is_open(Above));
    fridge.round(512, &[]);
    assert!(fridge.is_open(Above));
    fridge.round(513, &[(513, 5.0)]);
    assert_eq!((fridge.is_open(Above), fridge.times_beyond.len()), (false, 0));
}

#[test]
fn an_excursion_in_a_buffer_lasts_as_long_as_in_the_report() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0)]);
    fridge.round(19, &[(10, 14.0), (19, 5.0)]);
    assert_eq!(minutes_beyond(&fridge), [[4, 16]]);
    let reported = fridge.finding.as_ref().unwrap().requirements[0].subjects[0].excursions[0];
    assert_eq!((fridge.times_beyond[0].from, fridge.times_beyond[0].until), (reported.from, reported.until));
    assert!(!fridge.has_late_values);

    let mut overtaken = after(pushed(with_door()), &[(1, 5.0), (19, 5.0)]);
    overtaken.round(20, &[(10, 14.0)]);
    assert!(overtaken.has_late_values);
    overtaken.round(21, &[(21, 5.0)]);
    assert_eq!(overtaken.times_beyond, fridge.times_beyond);
}

#[test]
fn a_buffer_shows_when_an_excursion_after_a_gap_began() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0), (100, 20.0)]);
    fridge.round(101, &[(90, 5.0)]);
    fridge.round(105, &[(105, 5.0)]);
    assert_eq!(minutes_beyond(&fridge), [[92, 104]]);
}

#[test]
fn a_reading_before_a_gap_in_a_buffer_stands_throughout_that_gap() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0)]);
    fridge.round(90, &[(3, 11.0), (90, 5.0)]);
    assert!(fridge.alarms.contains(&(Above, 12, Some(90))), "{:?}", fridge.alarms);
    assert_eq!((minutes_beyond(&fridge), fridge.times_beyond[0].ends_in_gap), (vec![[2, 3]], true));
}

#[test]
fn a_new_excursion_renews_an_alarm_without_a_further_reading() {
    let mut fridge = after(pushed(with_door()), &[(0, 9.0), (11, 9.0), (12, 7.9), (13, 9.0)]);
    fridge.round(22, &[]);
    assert_eq!((fridge.renewals.len(), fridge.has_running_delay), (0, true));
    fridge.round(23, &[]);
    assert_eq!((fridge.renewals, fridge.has_running_delay), (vec![RenewalCause::NewExcursion], false));
}

#[test]
fn a_new_limit_applies_to_the_last_reading_from_the_edit_on() {
    let edited = || {
        after(pushed(with_door()), &[(1, 7.0)]).edited(
            20,
            Requirement { max: Some(6.0), ..with_door() },
            &[f64::NAN],
        )
    };
    let mut fridge = edited();
    fridge.round(29, &[]);
    assert!(!fridge.is_open(Above));
    fridge.round(30, &[]);
    assert!(fridge.is_open(Above));

    let mut cooled = edited();
    cooled.round(21, &[(19, 5.0)]);
    cooled.round(40, &[]);
    assert_eq!(cooled.alarms, []);
}

#[test]
fn no_delay_runs_out_after_the_end_of_the_requirement() {
    let asked = Requirement { until: Some(START + 5 * MINUTE), ..with_door() };
    let mut fridge = after(pushed(asked), &[(1, 11.0)]);
    fridge.round(20, &[]);
    assert_eq!(fridge.alarms, []);
}

#[test]
fn the_middle_of_a_narrow_range_ends_an_alarm() {
    // The guard band of 0.16 K is wider than half of the range.
    let bath = Requirement { min: Some(36.9), max: Some(37.1), ..fridge() };
    let alarms = Fridge::new(bath).reads(&[39.0, 37.08, 37.02, 35.0, 36.92, 37.0]).alarms;
    assert_eq!(alarms, [(Above, 0, Some(2)), (Below, 3, Some(5))]);
}

#[test]
fn different_values_of_one_time_are_not_averaged() {
    // An allowance covers the mean of the first pair, and that of the second is within the limits.
    for (other, cause) in [(20.0, Above), (1.0, Below)] {
        let mut fridge = after(pushed(with_door()), &[(1, 5.0)]);
        fridge.round(2, &[(2, other), (2, 5.0)]);
        assert_eq!(fridge.alarms, [(cause, 2, None)]);
        assert_eq!(fridge.state(), (State::Alarm, Some(other)));
        assert_eq!(fridge.finding.unwrap().verdict, Verdict::Falsified);
    }
    let mut polled = after(Fridge::new(with_door()), &[(1, 5.0)]);
    polled.round(2, &[(2, 20.0), (2, 5.0)]);
    assert_eq!(polled.alarms, [(Above, 2, None)]);
}

#[test]
fn a_fine_value_restarts_no_delay_if_another_one_of_its_time_is_not_fine() {
    for values in [[5.0, 11.0], [11.0, 5.0]] {
        let mut fridge = pushed(with_door());
        for minute in (0..14).step_by(2) {
            fridge.round(minute, &[(minute, values[0])]);
            fridge.round(minute + 1, &[(minute, values[1])]);
        }
        assert!(fridge.is_open(Above), "{values:?}");
    }
}

#[test]
fn a_sensor_does_not_conform_while_its_last_reading_has_stood_too_long() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0), (3, 11.0)]);
    for (minute, verdict) in [(11, Verdict::Verified), (13, Verdict::Inconclusive)] {
        fridge.round(minute, &[]);
        assert_eq!(fridge.finding.as_ref().unwrap().verdict, verdict);
    }
}

#[test]
fn an_alarm_says_if_it_covers_several_excursions() {
    for (between, is_interrupted) in [(5.0, true), (7.9, true), (9.0, false)] {
        let mut fridge = after(pushed(with_door()), &[(1, 5.0), (3, 11.0), (20, 11.0)]);
        fridge.round(32, &[(22, between), (30, 11.0), (32, 5.0)]);
        assert_eq!(minutes_beyond(&fridge), [[2, 31]]);
        assert_eq!(fridge.times_beyond[0].is_interrupted, is_interrupted);

        let again = after(fridge, &[(34, 11.0), (50, 11.0), (52, 5.0)]);
        assert_eq!((minutes_beyond(&again)[1], again.times_beyond[1].is_interrupted), ([33, 51], false));
    }
}

#[test]
fn a_first_reading_from_before_an_edit_shows_the_present_while_it_is_fresh() {
    let asked = Requirement { instruments: vec!["a".into()], ..with_door() };
    let mut fridge = pushed(asked.clone()).reads(&[f64::NAN]).edited(20, asked, &[f64::NAN]);
    fridge.round(22, &[(18, 20.0)]);
    assert_eq!(fridge.state(), (State::Alarm, Some(20.0)));
    fridge.round(80, &[]);
    assert_eq!(fridge.state().0, State::NoData);
}

#[test]
fn a_delay_that_runs_out_just_before_an_edit_is_told() {
    let door = after(Fridge { holds: true, ..pushed(with_door()) }, &[(1, 5.0), (5, 11.0)]);
    assert_eq!(door.edited(16, with_door(), &[5.0]).alarms, [(Above, 15, Some(16))]);
}
