//! When alarms open and close.

use std::ops::Range;

use inquisitor_alarms::Summary;
use inquisitor_decision::Carryover;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{AlarmRule, Allowance, Axiom, Requirement, Substrate};
use inquisitor_model::alarm::AlarmCause::{Above, Below, Disagrees, NoData};
use inquisitor_model::alarm::{Progress, RenewalCause, Standing, Topic};
use inquisitor_model::cause::Cause;
use inquisitor_model::finding::{Remark, State, SubjectReason, Verdict};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observed, Series};
use inquisitor_values::TimeSpan;

use crate::common::{MINUTE, START, fridge, of_series, plan, record, temperatures};
use crate::watch::{Fridge, HISTORY, delayed, pause};

#[test]
fn each_excursion_opens_one_alarm_and_the_return_closes_it() {
    let fridge = Fridge::new(fridge()).reads(&record(200, &[(10, 5, 9.0), (60, 70, -2.0), (130, 1, 8.0004)]));
    assert_eq!(fridge.alarms, [(Above, 10, Some(15)), (Below, 60, Some(130)), (Above, 130, Some(131))]);
    assert_eq!((fridge.incidents[0].value, fridge.incidents[0].limit), (Some(9.0), Some(8.0)));
    assert_eq!((fridge.incidents[2].value, fridge.incidents[2].limit), (Some(8.0004), Some(8.0)));
}

#[test]
fn the_delay_may_be_longer_than_the_history() {
    let values = record(200, &[(10, 55, 11.0), (100, 70, 11.0)]);
    assert_eq!(Fridge::new(delayed(60)).reads(&values).alarms, [(Above, 160, Some(170))]);
}

#[test]
fn an_allowance_is_the_default_delay_for_the_values_that_it_covers() {
    let defrost = Allowance { up_to: Some(15.0), per_excursion: Some(30 * MINUTE), ..Allowance::default() };
    let values = record(200, &[(10, 25, 11.0), (50, 40, 11.0), (120, 2, 16.0), (150, 2, 1.0)]);
    let alarms = Fridge::new(Requirement { allow: vec![defrost], ..fridge() }).reads(&values).alarms;
    assert_eq!(alarms, [(Above, 80, Some(90)), (Above, 120, Some(122)), (Below, 150, Some(152))]);
}

#[test]
fn a_new_excursion_renews_an_open_alarm_and_hovering_does_not() {
    let renewals = |values: &[f64]| Fridge::new(fridge()).reads(values).renewals.clone();
    assert_eq!(renewals(&[9.0, 7.9, 8.1, 7.9, 8.1, 7.9, 8.1]), []);
    assert_eq!(renewals(&[9.0, 10.5, 9.0, 10.5]), []);
    assert_eq!(renewals(&[9.0, 7.9, 8.1, 10.0, 10.5]), [RenewalCause::NewExcursion]);
}

#[test]
fn an_excursion_without_an_allowance_gets_worse_each_time_that_its_distance_doubles() {
    use RenewalCause::Worsened;
    let renewals = |asked, values: &[f64]| Fridge::new(asked).reads(values).renewals.clone();
    assert_eq!(renewals(fridge(), &[9.0, 10.9, 11.1, 13.9, 24.0]), [Worsened(0), Worsened(2)]);
    assert_eq!(renewals(fridge(), &[1.5, -0.9, -10.5]), [Worsened(2)]);
    assert_eq!(renewals(fridge(), &[9.0, 11.1, 10.9, 11.1, 11.2]), [Worsened(0)], "it hovers at a step");
    assert_eq!(renewals(fridge(), &[9.0, 11.1, 10.0, 11.1]), [Worsened(0), Worsened(0)]);
    let freezer = Requirement { min: None, max: Some(-15.0), ..fridge() };
    assert_eq!(renewals(freezer, &[-14.0, -13.5, -12.9, -12.0]), [Worsened(0)]);
}

#[test]
fn no_value_in_a_pause_renews_an_alarm() {
    let mut fridge = Fridge::new(fridge());
    fridge.watch.pauses.push(pause(1, 3, &["a"]));
    assert_eq!(fridge.reads(&[9.0, 20.0, 20.0, 9.0]).renewals, []);
}

#[test]
fn an_alarm_has_the_unit_of_its_limits() {
    let asked = Requirement { unit: Some("[degF]".into()), min: Some(36.0), max: Some(46.0), ..fridge() };
    let mut fridge = Fridge::new(fridge());
    fridge.plan.requirements.push(Requirement { id: "label".into(), ..asked });
    let incidents = fridge.reads(&[10.0]).incidents;
    let shown = Vec::from_iter(incidents.iter().map(|one| (one.unit.as_str(), one.value, one.limit)));
    assert_eq!(shown, [("Cel", Some(10.0), Some(8.0)), ("[degF]", Some(50.0), Some(46.0))]);
}

#[test]
fn hysteresis_stops_flapping() {
    let hovering = |low: f64| {
        Vec::from_iter((0..60).map(|minute| {
            if minute >= 40 {
                5.0
            } else if minute % 2 == 0 {
                8.1
            } else {
                low
            }
        }))
    };
    assert_eq!(
        Fridge::new(fridge()).reads(&hovering(7.9)).alarms,
        [(Above, 0, Some(40))],
        "the guard band is 0.16 K"
    );
    assert_eq!(Fridge::new(fridge()).reads(&hovering(7.6)).alarms.len(), 20);
    let wide =
        Requirement { alarm: Some(AlarmRule { hysteresis: Some(0.5), ..AlarmRule::default() }), ..fridge() };
    assert_eq!(Fridge::new(wide).reads(&hovering(7.6)).alarms, [(Above, 0, Some(40))]);
}

#[test]
fn a_silence_opens_its_own_alarm_and_closes_no_other() {
    let values = record(200, &[(10, 5, f64::NAN), (40, 20, 9.0), (60, 50, f64::NAN), (110, 5, 9.0)]);
    assert_eq!(
        Fridge::new(delayed(10)).reads(&values).alarms,
        [(Above, 50, Some(115)), (NoData, 69, Some(110))]
    );
    let never =
        Fridge::new(Requirement { instruments: vec!["a".into()], ..delayed(10) }).reads(&[f64::NAN; 30]);
    assert_eq!(never.alarms, [(NoData, 10, None)]);
    assert_eq!((never.incidents[0].value, never.incidents[0].limit), (None, None));
}

#[test]
fn an_excursion_in_readings_that_arrive_late_still_opens_an_alarm() {
    let mut fridge = Fridge::new(delayed(10)).reads(&record(100, &[(20, 80, f64::NAN)]));
    let backlog: Vec<(u64, f64)> = (0..).zip(record(101, &[(40, 30, 11.0)])).skip(20).collect();
    fridge.round(100, &backlog);
    fridge.round(101, &[(101, 5.0)]);
    assert_eq!(fridge.alarms, [(NoData, 29, Some(30)), (Above, 50, Some(70))]);
}

#[test]
fn the_delay_begins_again_after_a_pause() {
    let values = record(200, &[(20, 30, 12.0), (100, 60, 12.0), (175, 20, f64::NAN)]);
    let alarms = |pauses| {
        let mut fridge = Fridge::new(delayed(10));
        fridge.watch.pauses = pauses;
        fridge.reads(&values).alarms
    };
    assert_eq!(
        alarms(vec![pause(15, 45, &[]), pause(105, 130, &["a"]), pause(170, 190, &[])]),
        [(Above, 140, Some(160))]
    );
    assert_eq!(alarms(vec![pause(0, 200, &["b"])]).len(), 3);
}

#[test]
fn a_flood_of_excursions_opens_ten_alarms() {
    let mut fridge = Fridge::new(fridge());
    fridge.round(
        1000,
        &Vec::from_iter((0..=1000).map(|minute| (minute, if minute % 2 == 1 { 12.0 } else { 5.0 }))),
    );
    fridge.round(1001, &[(1001, 5.0)]);
    assert_eq!((fridge.alarms.len(), fridge.alarms[9]), (10, (Above, 19, Some(1000))));
}

#[test]
fn an_alarm_that_was_carried_over_closes_under_the_new_limits_or_when_nobody_watches_it() {
    let mut fridge = Fridge::new(Requirement { min: None, ..fridge() });
    for cause in [Above, Below] {
        let topic = Topic { requirement: "storage".into(), subject: "a".into(), cause };
        fridge.watch.standings.insert(topic, Standing { is_open: true, at: START - 5 * MINUTE });
        fridge.alarms.push((cause, -5, None));
    }
    assert_eq!(
        fridge.reads(&record(10, &[(0, 4, 9.0)])).alarms,
        [(Above, -5, Some(4)), (Below, -5, Some(0))]
    );
}

#[test]
fn unreadable_messages_do_not_restart_a_delay() {
    let alarms = |has_losses: bool| {
        let alarm = Some(AlarmRule { delay: Some(30 * MINUTE), ..AlarmRule::default() });
        let mut fridge = Fridge::new(Requirement { alarm, ..fridge() });
        for minute in 0..45 {
            if has_losses && minute % 5 == 0 {
                let at = START + minute * MINUTE - MINUTE / 2;
                fridge.memory.losses.add("a", Loss::new(Part::Message, at, at, Cause::NoRoom));
            }
            fridge.round(minute, &[(minute, if minute < 3 { 5.0 } else { 12.0 })]);
        }
        fridge.alarms
    };
    assert_eq!((alarms(true).len(), alarms(true)), (1, alarms(false)));
}

#[test]
fn a_dip_within_the_hysteresis_does_not_restart_the_delay() {
    let dipping = |to: f64| Vec::from_iter((0..100).map(|minute| if minute % 6 == 5 { to } else { 11.0 }));
    assert_eq!(Fridge::new(delayed(60)).reads(&dipping(7.9)).alarms, [(Above, 60, None)]);
    assert_eq!(Fridge::new(delayed(60)).reads(&dipping(7.0)).alarms, []);
}

#[test]
fn an_alarm_has_its_present_value_and_the_peak_of_the_whole_excursion() {
    let fridge = Fridge::new(delayed(30)).reads(&record(100, &[(10, 2, 25.0), (12, 80, 11.0), (92, 8, 9.0)]));
    assert_eq!(Vec::from_iter(fridge.watch.progress.into_values()), [Progress { latest: 9.0, peak: 25.0 }]);
}

#[test]
fn a_reading_from_the_future_counts_at_its_arrival() {
    for ahead in [5, 60, 100_000] {
        let mut fridge = Fridge::new(delayed(30)).reads(&[5.0; 10]);
        (10..50).for_each(|minute| fridge.round(minute, &[(minute + ahead, 15.0)]));
        let finding = fridge.finding.take().unwrap();
        assert_eq!(
            Vec::from_iter(finding.states().map(|one| (one.present.state, one.value))),
            [(State::Alarm, Some(15.0))]
        );
        assert!(
            matches!(&finding.remarks_details[0], Remark::ClockAhead { instrument, .. } if instrument == "a")
                && finding.verdict != Verdict::Verified,
            "{:?}",
            finding.remarks_details
        );
        (50..90).for_each(|minute| fridge.round(minute, &[(minute, 5.0)]));
        assert_eq!(fridge.alarms, [(Above, 40, Some(50))], "{ahead}");
        assert!(fridge.finding.unwrap().instruments[0].clock_ahead.is_none());
    }
}

#[test]
fn an_edit_restarts_no_delay_and_a_new_limit_begins_its_own() {
    let after = |asked| Fridge::new(delayed(30)).reads(&[12.0; 25]).edited(25, asked, &[12.0; 40]).alarms;
    assert_eq!(after(delayed(30)), [(Above, 30, None)]);
    assert_eq!(after(Requirement { min: Some(1.0), ..delayed(30) }), [(Above, 30, None)]);
    assert_eq!(after(Requirement { max: Some(7.0), ..delayed(30) }), [(Above, 30, None)]);
    let between = Fridge::new(delayed(30)).reads(&[7.5; 25]).edited(
        25,
        Requirement { max: Some(7.0), ..delayed(30) },
        &[7.5; 40],
    );
    assert_eq!(between.alarms, [(Above, 55, None)]);
    let silent = Fridge::new(delayed(30)).reads(&record(25, &[(5, 20, f64::NAN)]));
    assert_eq!(silent.edited(25, delayed(30), &[f64::NAN; 20]).alarms, [(NoData, 34, None)]);
}

#[test]
fn an_edit_renews_no_allowance() {
    let allow = vec![Allowance { up_to: Some(15.0), in_total: Some(30 * MINUTE), ..Allowance::default() }];
    let asked = Requirement { allow, ..fridge() };
    let verdict = |minutes| {
        let before = Fridge::new(asked.clone()).reads(&record(60, &[(5, 20, 11.0)]));
        before.edited(60, asked.clone(), &record(40, &[(5, minutes, 11.0)])).finding.unwrap().verdict
    };
    assert_eq!([verdict(5), verdict(20)], [Verdict::Verified, Verdict::Falsified]);
}

#[test]
fn a_gap_in_an_excursion_neither_calms_its_state_nor_limits_its_length() {
    let door = Allowance { up_to: Some(15.0), per_excursion: Some(10 * MINUTE), ..Allowance::default() };
    let values = record(32, &[(0, 20, 11.0), (20, 10, f64::NAN), (30, 2, 11.0)]);
    let finding = Fridge::new(Requirement { allow: vec![door], ..fridge() }).reads(&values).finding.unwrap();
    let subject = &finding.requirements[0].subjects[0];
    assert_eq!(subject.present.unwrap().state, State::Alarm);
    let SubjectReason::TooLong { lasted, is_exact: false, .. } = subject.reasons_details[0] else {
        panic!("{subject:?}")
    };
    assert_eq!(lasted, TimeSpan::from_mins(19));
}

#[test]
fn a_clock_that_was_reset_hides_no_excursion_and_ends_none() {
    let mut fridge = Fridge::new(Requirement { max_gap: Some(30 * MINUTE), ..fridge() }).beginning_at(1000);
    (1000..1003).for_each(|minute| fridge.round(minute, &[(minute, 5.0)]));
    (1003..1006).for_each(|minute| fridge.round(minute, &[(minute - 1003, 20.0)]));
    assert_eq!(fridge.state(), (State::Alarm, Some(20.0)));
    (1006..1040).for_each(|minute| fridge.round(minute, &[(minute - 1003, 5.0)]));
    assert_eq!(fridge.alarms, [(Above, 1003, None), (NoData, 1032, None)]);
    let remarks = &fridge.finding.as_ref().unwrap().remarks_details;
    assert_eq!(remarks[0], Remark::StaleReadings { subject: "a".into(), age: 1003 * MINUTE });
    fridge.round(1040, &[(1040, 5.0)]);
    assert!(fridge.alarms.iter().all(|(.., until)| until.is_some()) && fridge.state().0 == State::Ok);
}

#[test]
fn a_clock_that_is_set_back_into_an_earlier_excursion_restarts_no_delay() {
    let mut fridge = Fridge::new(delayed(15)).reads(&record(80, &[(61, 10, 20.0)]));
    for minute in 80..97 {
        fridge.round(minute, &[(minute - 20, 21.0)]);
        assert_ne!(fridge.state().0, State::Ok, "{minute}");
    }
    assert_eq!(fridge.alarms, [(NoData, 94, None), (Above, 75, None)]);
}

#[test]
fn a_first_backlog_raises_no_alarm_unless_such_dates_keep_arriving_as_the_newest() {
    let alarms = |has_current_rows: bool| {
        let mut fridge = Fridge::new(delayed(2)).beginning_at(1000);
        for minute in 1000..1010 {
            let rows = [(minute - 1000, 20.0), (minute, 5.0)];
            fridge.round(minute, &rows[..1 + usize::from(has_current_rows)]);
        }
        Vec::from_iter(fridge.alarms.iter().map(|(cause, ..)| *cause))
    };
    assert_eq!((alarms(true), alarms(false)), (vec![], vec![NoData, Above]));
}

#[test]
fn an_excursion_in_a_late_buffer_is_told_once_as_one_that_has_ended() {
    let mut fridge = Fridge::new(delayed(10)).reads(&record(100, &[(20, 40, f64::NAN)]));
    let buffer: Vec<(u64, f64)> = (0..).zip(record(60, &[(30, 15, 11.0)])).skip(20).collect();
    for minute in 100..103 {
        fridge.round(minute, &[&buffer[..], &[(minute, 5.0)]].concat());
    }
    assert_eq!(fridge.alarms, [(NoData, 29, Some(60)), (Above, 40, Some(45))]);
}

#[test]
fn readings_that_are_always_late_open_one_alarm_of_each_kind() {
    let mut fridge = Fridge::new(Requirement { max_gap: Some(3 * MINUTE), ..delayed(30) }).beginning_at(0);
    for minute in 40..140 {
        fridge.round(minute, &[(minute - 40, if minute < 60 { 5.0 } else { 12.0 })]);
    }
    assert_eq!(fridge.alarms, [(NoData, 30, None), (Above, 50, None)]);
    let remarks = &fridge.finding.as_ref().unwrap().remarks_details;
    assert_eq!(remarks[0], Remark::StaleReadings { subject: "a".into(), age: 41 * MINUTE });
}

#[test]
fn a_reading_ends_no_alarm_if_a_later_one_is_beyond_the_limit() {
    let mut fridge = Fridge::new(fridge()).reads(&[12.0; 5]);
    fridge.round(6, &[(5, 5.0), (6, 12.0)]);
    assert_eq!(fridge.alarms, [(Above, 0, None)]);
}

#[test]
fn the_date_of_a_file_does_not_make_its_rows_look_ahead() {
    let fridge = Fridge { file_date: Some(START - 10 * MINUTE), ..Fridge::new(fridge()) };
    assert_eq!(fridge.reads(&record(30, &[(10, 5, 20.0)])).alarms, [(Above, 10, Some(15))]);
}

#[test]
fn an_excluded_spike_stays_excluded_when_its_neighbours_are_forgotten() {
    let mut fridge = Fridge::new(Requirement { max_gap: Some(100 * MINUTE), ..fridge() });
    fridge.plan.falsification.axioms =
        vec![Axiom::Rate { quantity: "temperature".into(), unit: None, max_rate: 1.0, per: MINUTE }];
    let fridge = fridge.reads(&record(25, &[(5, 1, 85.0), (6, 19, f64::NAN)]));
    assert_eq!((fridge.state(), fridge.alarms), ((State::Ok, Some(5.0)), vec![]));
}

#[test]
fn an_edit_that_moves_the_period_into_the_future_raises_no_alarm_before_it() {
    let later = Requirement { from: Some(START + 30 * MINUTE), ..fridge() };
    let fridge = Fridge::new(fridge()).reads(&[5.0; 10]).edited(10, later, &[20.0; 25]);
    assert_eq!(fridge.alarms, [(Above, 30, None)]);
}

#[test]
fn a_dead_sensor_is_silent_although_its_server_repeats_a_row_that_is_dated_ahead() {
    let mut fridge = Fridge::new(Requirement { max_gap: Some(30 * MINUTE), ..fridge() });
    (0..60).for_each(|minute| fridge.round(minute, &[(120, 5.0)]));
    assert_eq!(fridge.alarms, [(NoData, 30, None)]);
}

#[test]
fn a_row_that_is_dated_ahead_does_not_arrive_again_after_an_edit() {
    let asked = Requirement { max_gap: Some(30 * MINUTE), ..fridge() };
    let mut fridge = Fridge::new(asked.clone());
    fridge.plan.substrate = Some(Substrate::File { path: "log.csv".into(), parameters: Default::default() });
    (0..40).for_each(|minute| fridge.round(minute, &[(120, 5.0)]));
    let mut fridge = fridge.edited(40, asked, &[]);
    (40..45).for_each(|minute| fridge.round(minute, &[(120, 5.0)]));
    fridge.round(45, &[(120, 5.0), (165, 5.0)]);
    assert_eq!(fridge.alarms, [(NoData, 30, Some(45))]);
}

/// Returns a fridge whose log has a row each minute until `minute`, but none in `gap`, and that log. An early excursion
/// has had its alarm.
fn logged_until(minute: u64, gap: Range<u64>) -> (Fridge, Vec<(u64, f64)>) {
    let mut fridge = Fridge::new(Requirement { max_gap: Some(60 * MINUTE), ..fridge() });
    fridge.plan.substrate = Some(Substrate::File { path: "log.csv".into(), parameters: Default::default() });
    let mut log = Vec::new();
    for minute in (0..minute).filter(|minute| !gap.contains(minute)) {
        log.push((minute, if minute == 3 { 12.0 } else { 5.0 }));
        if minute % 10 == 9 {
            fridge.round(minute, &log);
        }
    }
    assert_eq!(fridge.alarms.len(), 1);
    (fridge, log)
}

#[test]
fn the_first_delivery_after_an_edit_or_an_outage_counts_exactly_the_rows_that_are_new() {
    let late_buffer = [(55, 12.0), (56, 12.0)];
    let from_a_clock_that_was_set_back = [(540, 12.0), (541, 12.0)];
    for new_rows in [&[][..], &late_buffer, &from_a_clock_that_was_set_back] {
        for is_edited in [true, false] {
            let (mut fridge, mut log) = logged_until(600, 50..60);
            let mut minute = 600;
            if is_edited {
                let asked = fridge.plan.requirements[0].clone();
                fridge = fridge.edited(minute, asked, &[]);
            } else {
                minute += HISTORY as u64;
            }
            // The log has also dropped its first row.
            log.remove(0);
            log.extend(new_rows);
            fridge.round(minute, &log);
            fridge.round(minute + 1, &log);
            let expected = if new_rows.is_empty() { 1 } else { 2 };
            assert_eq!(fridge.alarms.len(), expected, "{new_rows:?}, edited: {is_edited}");
        }
    }
}

#[test]
fn a_moved_limit_restarts_no_delay_although_the_clock_was_reset() {
    let mut fridge = Fridge::new(delayed(30)).beginning_at(1000);
    (1000..1025).for_each(|minute| fridge.round(minute, &[(minute - 1000, 12.0)]));
    let mut fridge = fridge.edited(1025, Requirement { max: Some(9.0), ..delayed(30) }, &[]);
    (1025..1035).for_each(|minute| fridge.round(minute, &[(minute - 1000, 12.0)]));
    assert!(fridge.alarms.iter().any(|(cause, ..)| *cause == Above), "{:?}", fridge.alarms);
}

#[test]
fn a_clock_that_is_set_back_does_not_prolong_a_pause() {
    let mut fridge = Fridge::new(fridge());
    fridge.watch.pauses.push(pause(65, 75, &[]));
    for minute in 0..70 {
        fridge.round(minute, &[(minute, if minute < 66 { 5.0 } else { 20.0 })]);
    }
    // The pause had five minutes left when the clock went back by half an hour.
    fridge.kept.clear();
    fridge.logged.clear();
    for minute in 40..50 {
        fridge.round(minute, &[(minute, 20.0)]);
    }
    assert_eq!(fridge.alarms, [(Above, 46, None)]);
}

/// Runs the rounds of three probes in one fridge. `value` gives a probe's reading at a minute, if it has one.
fn three_probes(asked: Requirement, minutes: u64, value: impl Fn(&str, u64) -> Option<f64>) -> Fridge {
    let mut fridge = Fridge::new(asked.clone());
    fridge.plan = Plan { requirements: vec![asked], ..plan(&["a", "b", "c"]) };
    fridge.plan.instruments.values_mut().for_each(|one| one.probe_interval = Some(MINUTE));
    for minute in 0..minutes {
        let now = START + minute * MINUTE;
        for id in ["a", "b", "c"] {
            if let Some(value) = value(id, minute) {
                let observed = of_series(id, Series { times: vec![now], ..temperatures(&[value], 0.1) });
                fridge.kept.push((now, Observed { time: now, ..observed }));
            }
        }
        fridge.round(minute, &[]);
    }
    fridge
}

#[test]
fn a_probe_that_stays_apart_from_the_others_gets_an_alarm_of_its_own() {
    let alarm = Some(AlarmRule { delay: Some(5 * MINUTE), agree_within: Some(0.5), hysteresis: None });
    // The fridge warms slowly, so the slow probe agrees only when it is compared at the same time.
    let value = |id: &str, minute: u64| {
        let truth = 3.0 + minute as f64 / 20.0;
        match id {
            "b" if minute.is_multiple_of(2) => Some(truth),
            "b" => None,
            "c" if (10..13).contains(&minute) || (20..40).contains(&minute) => Some(truth + 1.0),
            _ => Some(truth),
        }
    };
    let fridge = three_probes(Requirement { alarm, ..fridge() }, 60, value);
    assert_eq!(fridge.alarms, [(Disagrees, 25, Some(40))]);
    assert_eq!((fridge.incidents[0].topic.subject.as_str(), fridge.incidents[0].value), ("c", Some(5.25)));
}

/// Runs the rounds of a probe `a` that reports each minute, and of a probe `b` that uploads the given minutes.
fn live_and_buffered(value: impl Fn(&str, u64) -> f64, uploads: impl Fn(u64) -> Vec<u64>) -> Fridge {
    let alarm = Some(AlarmRule { agree_within: Some(0.5), ..AlarmRule::default() });
    let asked = Requirement { alarm, max_gap: Some(30 * MINUTE), ..fridge() };
    let mut fridge = Fridge::new(asked.clone());
    fridge.plan = Plan { requirements: vec![asked], ..plan(&["a", "b"]) };
    fridge.plan.instruments.values_mut().for_each(|one| one.probe_interval = Some(MINUTE));
    for minute in 0..60 {
        let now = START + minute * MINUTE;
        for (id, minutes) in [("a", vec![minute]), ("b", uploads(minute))] {
            let values = Vec::from_iter(minutes.iter().map(|minute| value(id, *minute)));
            let times = minutes.iter().map(|minute| START + *minute * MINUTE).collect();
            let observed = of_series(id, Series { times, ..temperatures(&values, 0.1) });
            if !minutes.is_empty() {
                fridge.kept.push((now, Observed { time: now, ..observed }));
            }
        }
        fridge.round(minute, &[]);
    }
    fridge
}

#[test]
fn a_probe_is_not_compared_with_one_whose_readings_are_still_in_a_buffer() {
    let swing = |_: &str, minute: u64| if (17..25).contains(&minute) { 7.0 } else { 4.0 };
    let quarters = |minute: u64| match minute % 15 {
        0 => Vec::from_iter(minute.saturating_sub(14)..=minute),
        _ => Vec::new(),
    };
    assert_eq!(live_and_buffered(swing, quarters).alarms, []);
}

#[test]
fn a_disagreement_in_a_backlog_opens_an_alarm_that_only_a_fresh_reading_closes() {
    let value = |id: &str, minute: u64| if id == "b" && (32..34).contains(&minute) { 7.0 } else { 4.0 };
    let backlog_last = |minute: u64| match minute {
        30..35 => Vec::new(),
        46 => Vec::from_iter((30..35).chain([46])),
        _ => vec![minute],
    };
    let alarms = live_and_buffered(value, backlog_last).alarms;
    assert!(matches!(alarms[..], [(Disagrees, 32, Some(36..))]), "{alarms:?}");
}

#[test]
fn a_disagreement_ends_when_no_other_probe_is_left() {
    let value = |id: &str, _| if id == "b" { 7.0 } else { 4.0 };
    let before = live_and_buffered(value, |minute| vec![minute]);
    assert_eq!(before.alarms, [(Disagrees, 0, None); 2]);

    let mut after = Fridge::new(before.plan.requirements[0].clone());
    after.watch = before.watch;
    after.alarms = before.alarms;
    after.round(60, &[(60, 4.0)]);
    assert!(after.watch.standings.values().all(|standing| !standing.is_open));
}

#[test]
fn an_estimate_leaves_out_a_probe_that_has_gone_silent() {
    let contributors = |minutes: u64| {
        let fridge = three_probes(fridge(), minutes, |id, minute| (id != "c" || minute < 10).then_some(5.0));
        let finding = fridge.finding.unwrap();
        Vec::from_iter(finding.estimates[0].contributions.iter().map(|one| one.instrument.clone()))
    };
    assert_eq!(contributors(12), ["a", "b", "c"]);
    assert_eq!(contributors(15), ["a", "b"]);
}

#[test]
fn warm_rows_from_a_stop_raise_an_alarm_and_those_from_before_it_do_not() {
    let alarms = |rounds: [&[(u64, f64)]; 2]| {
        let mut watch = Fridge::new(fridge()).beginning_at(20);
        watch.judge = Summary::resuming(START + MINUTE * 10, watch.since, &Carryover::default());
        watch.round(20, rounds[0]);
        watch.round(21, rounds[1]);
        Vec::from_iter(watch.alarms.iter().map(|(cause, minute, _)| (*cause, *minute)))
    };
    assert_eq!(alarms([&[(15, 15.0)], &[(21, 5.0)]]), [(Above, 15)]);
    assert_eq!(alarms([&[(15, 15.0), (20, 5.0)], &[(21, 5.0)]]), [(Above, 15)]);
    assert_eq!(alarms([&[(20, 5.0)], &[(15, 15.0), (21, 5.0)]]), [(Above, 15)]);
    assert_eq!(alarms([&[(5, 15.0), (20, 5.0)], &[(21, 5.0)]]), []);
}
