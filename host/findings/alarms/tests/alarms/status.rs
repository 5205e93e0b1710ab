//! What the judge tells the driver beside the alarms.

use inquisitor_model::finding::{Remark, State};

use crate::common::{MINUTE, START, fridge};
use crate::watch::{Fridge, after, delayed, pushed, with_door};

#[test]
fn only_another_state_or_remark_needs_a_new_finding() {
    let status_after = |readings: &[(u64, f64)]| {
        let mut fridge = after(pushed(with_door()), &[(0, 5.0)]);
        fridge.round(1, readings);
        fridge.status
    };
    let calm = status_after(&[(1, 5.0)]);
    assert!(calm.shows_the_same_as(&status_after(&[(1, 6.0)])));
    assert!(!calm.shows_the_same_as(&status_after(&[(1, 11.0)])));
    assert!(!calm.shows_the_same_as(&status_after(&[(600, 5.0)])));
}

#[test]
fn an_instrument_that_has_missed_its_rounds_is_listed_as_silent() {
    let mut fridge = Fridge::new(fridge()).reads(&[5.0, 5.0]);
    fridge.round(15, &[]);
    assert_eq!(fridge.finding.unwrap().silent[0].since, Some(START + MINUTE));
}

#[test]
fn the_driver_hears_of_a_value_that_arrives_after_a_later_one() {
    let mut fridge = after(pushed(with_door()), &[(1, 5.0), (9, 5.0)]);
    assert!(!fridge.has_late_values);
    fridge.round(10, &[(4, 5.0), (10, 5.0)]);
    assert!(fridge.has_late_values);
}

#[test]
fn readings_that_arrive_too_old_show_their_age_and_only_their_bad_news() {
    let shown = |value: f64, minutes: u64| {
        let mut fridge = after(pushed(delayed(3)), &[(0, 5.0)]);
        for minute in 1..=minutes {
            fridge.round(100 + minute, &[(minute, value)]);
        }
        let remark = Remark::StaleReadings { subject: "a".into(), age: 101 * MINUTE };
        assert!(fridge.finding.as_ref().unwrap().remarks_details.contains(&remark));
        fridge.state().0
    };
    assert_eq!(
        [shown(5.0, 2), shown(11.0, 2), shown(11.0, 5)],
        [State::NoData, State::Warning, State::Alarm]
    );
}

#[test]
fn bad_news_with_an_old_date_is_shown_with_the_time_of_its_arrival() {
    let mut fridge = after(pushed(delayed(3)), &[(0, 5.0)]);
    fridge.round(100, &[(1, 11.0)]);
    assert_eq!(fridge.latest_time(), Some(START + 100 * MINUTE));
}

#[test]
fn after_a_step_of_the_clock_an_excursion_has_the_times_of_the_calendar() {
    let mut door = after(Fridge { holds: true, ..pushed(fridge()) }, &[(0, 5.0)]);
    door.clock_error = 600;
    let door = after(door, &[(1, 5.0), (2, 11.0), (3, 5.0)]);
    assert_eq!(door.clock_steps, 1);
    assert_eq!([door.times_beyond[0].from, door.times_beyond[0].until], [door.calendar(2), door.calendar(3)]);
}
