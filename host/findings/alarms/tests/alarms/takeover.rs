//! The judge goes on from an older summary, as after a crash, an edit or an upgrade.

use inquisitor_alarms::Summary;
use inquisitor_model::alarm::AlarmCause::{Above, NoData};
use serde_json::json;

use crate::common::{MINUTE, START, fridge, record};
use crate::watch::{Fridge, after, delayed, pushed, with_door};

#[test]
fn a_delay_runs_on_from_the_summary_of_a_release_that_had_no_judge() {
    let mut fridge = Fridge::new(delayed(40)).reads(&record(35, &[(2, 33, 11.0)]));
    fridge.judge = Summary::new(START, &fridge.memory);
    fridge.last_minute = None;
    let warm = Vec::from_iter((35..45).map(|minute| (minute, 11.0)));
    assert_eq!(after(fridge, &warm).alarms, [(Above, 42, None)]);
}

#[test]
fn a_lost_summary_repeats_no_alarm_and_shortens_no_excursion() {
    let values = record(19, &[(2, 2, 11.0), (5, 6, f64::NAN), (13, 4, 11.0)]);
    let with_crash = |crash: Option<u64>| {
        let mut fridge = Fridge::new(fridge());
        fridge.plan.requirements[0].max_gap = Some(3 * MINUTE);
        fridge.round(0, &[(0, 5.0)]);
        let stored = fridge.judge.clone();
        for (minute, value) in (0..).zip(&values).skip(1) {
            if crash == Some(minute) {
                fridge.judge = stored.clone();
                fridge.last_minute = None;
                assert!(!fridge.judge.is_later_than(&stored));
            }
            let reading = [(minute, *value)];
            fridge.round(minute, if value.is_nan() { &[] } else { &reading });
        }
        assert!(fridge.judge.is_later_than(&stored));
        assert_eq!(fridge.judge.time(), START + 18 * MINUTE);
        (fridge.alarms, fridge.times_beyond)
    };
    let expected = with_crash(None);
    assert_eq!(expected.0, [(Above, 2, Some(4)), (NoData, 7, Some(11)), (Above, 13, Some(17))]);
    for minute in [3, 4, 6, 9, 11, 12, 15, 17, 18] {
        assert_eq!(with_crash(Some(minute)), expected, "{minute}");
    }
}

#[test]
fn a_reading_that_arrives_with_an_edit_closes_its_alarms() {
    let mut door = after(Fridge { holds: true, ..pushed(with_door()) }, &[(1, 5.0), (5, 11.0)]);
    door.round(70, &[]);
    let mut door = door.edited(71, with_door(), &[f64::NAN]);
    assert!(door.is_open(NoData) && door.is_open(Above));
    door.receive(72, &[(72, 5.0)]);
    let door = door.edited(73, with_door(), &[f64::NAN]);
    assert_eq!(door.alarms, [(NoData, 65, Some(72)), (Above, 15, Some(72))]);
    assert_eq!(door.times_beyond.len(), 1);
}

#[test]
fn another_device_inherits_no_delay() {
    let fridge = Fridge::new(delayed(10)).reads(&[11.0; 8]);
    let mut plan = fridge.plan.clone();
    plan.instruments.get_mut("a").unwrap().parameters.insert("address".into(), 2.into());
    assert_eq!(fridge.with_plan(8, plan, &[11.0; 12]).alarms, [(Above, 18, None)]);
}

#[test]
fn another_accuracy_is_no_other_device() {
    for (name, old, new) in [
        ("accuracy", json!(0.3), json!(0.5)),
        ("confidence", json!(1), json!(0.9)),
        ("registers", json!([{ "at": 0 }]), json!([{ "at": 0, "accuracy": 0.5 }])),
    ] {
        let mut fridge = Fridge::new(delayed(10));
        fridge.plan.instruments.get_mut("a").unwrap().parameters.insert(name.into(), old);
        let mut plan = fridge.plan.clone();
        plan.instruments.get_mut("a").unwrap().parameters.insert(name.into(), new);
        assert_eq!(
            fridge.reads(&[11.0; 8]).with_plan(8, plan, &[11.0; 12]).alarms,
            [(Above, 10, None)],
            "{name}"
        );
    }
}
