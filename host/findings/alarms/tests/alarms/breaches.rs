//! Whatever makes a watch fail opens an alarm, also if no single excursion does.

use inquisitor_alarms::Failures;
use inquisitor_decision::conclude;
use inquisitor_manifest::spec::{
    Allowance, Belief, Calendar, DEFAULT_REMIND, DEFAULT_TRANSITION_TIME, KineticBound, Monitoring,
    PeriodLength, Requirement, StateRange, Subject,
};
use inquisitor_model::alarm::AlarmCause::{
    self, Above, AllowanceUsedUp, InstrumentsFail, MeanKineticTemperature, NoData, Overload,
};
use inquisitor_model::alarm::{Transition, Watch};
use inquisitor_model::finding::{State, Verdict};
use inquisitor_model::reading::Series;
use inquisitor_values::TimeSpan;

use crate::common::{MINUTE, START, fridge, noise, of_series, plan, temperatures};
use crate::watch::{Fridge, after, delayed, pause, pushed, with_door};

const HI: f64 = 9.9e37;

/// Returns one value a minute, from pairs of a number of minutes and their value.
fn course(stretches: &[(usize, f64)]) -> Vec<f64> {
    stretches.iter().flat_map(|(minutes, value)| vec![*value; *minutes]).collect()
}

/// A fridge that may be at up to 15 °C for ten minutes at a time, and for `minutes` in all.
fn with_total(minutes: u64) -> Requirement {
    let mut asked = with_door();
    asked.allow[0].in_total = Some(minutes * MINUTE);
    asked
}

/// Each opening of the door is five minutes above the limit, from the middle of one minute to that of another.
fn doors(count: usize) -> Vec<f64> {
    [course(&[(5, 5.0), (5, 11.0)]).repeat(count), vec![5.0; 2]].concat()
}

fn store_room() -> Requirement {
    Requirement { min: Some(15.0), max: Some(30.0), max_mkt: Some(25.0), ..fridge() }
}

#[test]
fn a_used_up_total_opens_an_alarm_and_so_does_each_further_excursion() {
    assert_eq!(Fridge::new(with_total(12)).reads(&doors(2)).alarms, []);
    let fridge = Fridge::new(with_total(12)).reads(&doors(4));
    assert_eq!(fridge.alarms, [(AllowanceUsedUp, 27, Some(30)), (AllowanceUsedUp, 35, Some(40))]);
    assert_eq!(fridge.incidents[0].value, Some(11.0));
}

#[test]
fn an_edit_does_not_tell_of_a_used_up_total_again() {
    let fridge = Fridge::new(with_total(12)).reads(&doors(3)).edited(32, with_total(12), &[5.0; 5]);
    assert_eq!(fridge.alarms, [(AllowanceUsedUp, 27, Some(30))]);
}

#[test]
fn a_total_that_runs_out_in_a_pause_is_told_after_it() {
    let mut fridge = Fridge::new(with_total(12));
    fridge.watch.pauses = vec![pause(20, 31, &[])];
    assert_eq!(fridge.reads(&doors(3)).alarms, [(AllowanceUsedUp, 31, Some(31))]);
}

#[test]
fn each_period_has_its_own_total() {
    let mut fridge = Fridge::new(with_total(12)).beginning_at(1400);
    let calendar = Some(Calendar { length: PeriodLength::Day, time_zone: "UTC".to_owned() });
    fridge.plan.monitoring =
        Some(Monitoring { remind: DEFAULT_REMIND, receivers: Vec::new(), calendar, time_zone: None });
    let fridge = after(fridge, &Vec::from_iter((1400..).zip(doors(7))));
    let raised = Vec::from_iter(fridge.alarms.iter().map(|(_, minute, _)| *minute));
    assert_eq!(raised, [1427, 1435, 1467]);
}

#[test]
fn late_readings_that_use_up_a_total_open_its_alarm() {
    let mut fridge = after(pushed(with_total(3)), &[(0, 5.0), (1, 5.0), (8, 5.0)]);
    fridge.round(9, &[(2, 11.0), (3, 11.1), (4, 11.2), (5, 11.3), (6, 11.4), (7, 5.1), (9, 5.0)]);
    fridge.round(10, &[(10, 5.0)]);
    assert_eq!(fridge.finding.unwrap().verdict, Verdict::Falsified);
    assert_eq!(fridge.alarms, [(AllowanceUsedUp, 9, Some(10))]);
}

#[test]
fn a_milder_tier_that_runs_out_first_ends_the_delay() {
    let mut asked = with_door();
    asked.allow.push(Allowance {
        up_to: Some(25.0),
        per_excursion: Some(60 * MINUTE),
        ..Allowance::default()
    });
    assert_eq!(Fridge::new(asked).reads(&[20.0; 15]).alarms, [(Above, 10, None)]);
}

#[test]
fn a_mean_kinetic_temperature_has_an_alarm_while_it_is_too_high() {
    assert_eq!(Fridge::new(store_room()).reads(&[25.0; 10]).alarms, []);
    let warm = Fridge::new(store_room()).reads(&course(&[(10, 22.0), (10, 29.0)]));
    assert_eq!(warm.alarms, [(MeanKineticTemperature, 15, None)]);
    assert_eq!(warm.incidents[0].limit, Some(25.0));
    assert_eq!(warm.state(), (State::Alarm, Some(29.0)));
    let cooled = after(warm, &Vec::from_iter((20..40).map(|minute| (minute, 18.0))));
    assert!(!cooled.is_open(MeanKineticTemperature));
    assert_eq!(cooled.alarms.len(), 1);
    assert!(cooled.closing_values[0].is_some_and(|mean| (24.0..25.0).contains(&mean)));
}

#[test]
fn the_window_of_an_allowance_has_an_alarm_only_once_it_is_too_warm_as_a_whole() {
    let kinetic = Some(KineticBound { max: 8.0, window: 60 * MINUTE });
    let allowance =
        Allowance { up_to: Some(15.0), per_excursion: Some(TimeSpan::DAY), kinetic, ..Allowance::default() };
    let asked = Requirement { allow: vec![allowance], ..fridge() };
    assert_eq!(Fridge::new(asked.clone()).reads(&course(&[(5, 12.0), (70, 5.0)])).alarms, []);
    let fridge = Fridge::new(asked).reads(&course(&[(60, 5.0), (40, 12.0), (60, 5.0)]));
    assert!(matches!(fridge.alarms[..], [(MeanKineticTemperature, 78..=82, Some(_))]), "{:?}", fridge.alarms);
}

#[test]
fn a_period_that_is_too_warm_opens_an_alarm_once() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![store_room()];
    let finding = conclude(&plan, &[of_series("a", temperatures(&[29.0; 10], 0.1))], &[]);
    let mut fridge = Fridge::new(store_room());
    let transitions = |watch: &Watch| {
        Failures { plan: &plan, finding: &finding, is_of_period: true, watch, now: START + TimeSpan::DAY }
            .transitions()
    };
    let opened = transitions(&fridge.watch);
    let [Transition::Open(incident)] = &opened[..] else { panic!("{opened:?}") };
    assert_eq!((incident.topic.cause, incident.since), (MeanKineticTemperature, START));
    fridge.apply(&opened[0]);
    assert_eq!(transitions(&fridge.watch), []);
}

#[test]
fn an_overload_opens_its_alarm_at_once_and_is_no_silence() {
    let fridge = Fridge::new(fridge()).reads(&course(&[(2, 5.0), (10, HI)]));
    assert_eq!(fridge.alarms, [(Overload, 2, None)]);
    assert_eq!(fridge.state(), (State::Alarm, None));
    let fridge = after(fridge, &[(12, 5.0)]);
    assert_eq!(fridge.alarms, [(Overload, 2, Some(12))]);
    assert_eq!(fridge.state(), (State::Ok, Some(5.0)));
}

#[test]
fn a_sensor_that_dies_after_an_overload_is_silent() {
    let fridge = Fridge::new(fridge()).reads(&course(&[(2, 5.0), (1, -HI), (6, f64::NAN)]));
    assert_eq!(fridge.alarms, [(Overload, 2, None), (NoData, 5, None)]);
}

#[test]
fn an_overload_counts_in_a_buffer_from_the_start_and_against_a_mean() {
    let mut buffered = after(pushed(with_door()), &[(0, 5.0)]);
    buffered.round(3, &[(1, 5.0), (2, HI), (3, 5.0)]);
    assert_eq!(buffered.alarms, [(Overload, 2, Some(3))]);
    assert_eq!(Fridge::new(fridge()).reads(&[HI; 6]).alarms, [(Overload, 0, None)]);
    let only_mean = Requirement { min: None, max: None, ..store_room() };
    let fridge = Fridge::new(only_mean).reads(&[20.0, HI, 20.0]);
    assert_eq!(fridge.alarms, [(Overload, 1, Some(2))]);
    assert_eq!(fridge.finding.unwrap().verdict, Verdict::Inconclusive);
}

#[test]
fn an_overload_follows_delays_pauses_and_the_side_of_its_limit() {
    assert_eq!(Fridge::new(delayed(5)).reads(&course(&[(2, 5.0), (3, HI), (5, 5.0)])).alarms, []);
    assert_eq!(Fridge::new(delayed(5)).reads(&course(&[(2, 5.0), (8, HI)])).alarms, [(Overload, 7, None)]);
    let mut paused = Fridge::new(fridge());
    paused.watch.pauses = vec![pause(1, 6, &[])];
    assert_eq!(paused.reads(&course(&[(2, 5.0), (2, HI), (5, 5.0)])).alarms, []);
    assert_eq!(Fridge::new(Requirement { min: None, ..fridge() }).reads(&[5.0, -HI, 5.0]).alarms, []);
}

/// Returns a consensus of three probes after 30 minutes. Each probe reads 5 °C, except at the minutes of its faults.
fn consensus(faults: &[(&str, u64, f64)]) -> Fridge {
    let mut fridge = Fridge::new(Requirement { of: Some(Subject::Consensus), ..fridge() });
    let requirements = fridge.plan.requirements.clone();
    fridge.plan = plan(&["a", "b", "c"]);
    fridge.plan.requirements = requirements;
    fridge.plan.arbitration.max_faulty = 1;
    fridge.plan.instruments.values_mut().for_each(|probe| probe.probe_interval = Some(MINUTE));
    for minute in 0..30 {
        let now = fridge.calendar(minute);
        let value = |id: &str| {
            faults.iter().find(|fault| (fault.0, fault.1) == (id, minute)).map_or(5.0, |fault| fault.2)
        };
        for (id, offset) in [("b", 0.1), ("c", 0.2)] {
            let mut observed =
                of_series(id, Series { times: vec![now], ..temperatures(&[value(id) + offset], 0.1) });
            observed.time = now;
            fridge.kept.push((now, observed));
        }
        fridge.round(minute, &[(minute, value("a"))]);
    }
    fridge
}

#[test]
fn instruments_that_fail_one_after_another_open_an_alarm_of_their_consensus() {
    assert_eq!(consensus(&[("a", 5, 20.0), ("a", 15, HI)]).alarms, []);
    let fridge = consensus(&[("a", 5, 20.0), ("b", 15, 20.0)]);
    assert_eq!(fridge.finding.unwrap().verdict, Verdict::Falsified);
    assert_eq!(fridge.alarms, [(InstrumentsFail, 15, Some(16))]);
}

#[test]
fn a_belief_has_an_alarm_for_each_departure() {
    let mut fridge = Fridge::new(fridge());
    fridge.plan.requirements.clear();
    let range = StateRange { min: Some(2.0), max: Some(8.0), unit: None };
    let change = |from: &str, to: &str| (from.to_owned(), [(to.to_owned(), 0.05)].into());
    fridge.plan.belief = Some(Belief {
        states: vec!["working".to_owned(), "broken".to_owned()],
        quantity: "temperature".to_owned(),
        ranges: [("working".to_owned(), range)].into(),
        transition: [change("working", "broken"), change("broken", "working")].into(),
        per: DEFAULT_TRANSITION_TIME,
        decide_at: 0.95,
        max_loss: None,
    });
    assert!(fridge.plan.has_alarms());
    let fridge = fridge.reads(&course(&[(10, 5.0), (10, 20.0), (30, 5.0), (10, 20.0)]));
    let is_expected = matches!(
        fridge.alarms[..],
        [(AlarmCause::Belief, 10..=12, Some(20..=22)), (AlarmCause::Belief, 50..=52, None)]
    );
    assert!(is_expected, "{:?}", fridge.alarms);
}

/// A seed makes up allowances, means and values. In every minute, a watch that has failed must have had an alarm, and so
/// must one that has read an overload. The totals and means of a watch that conforms must have had none.
fn compare(seed: u64) {
    let mut random = noise(seed);
    let mut below = |bound: u64| (random.next().unwrap() * bound as f64) as u64;
    let mut asked = fridge();
    for up_to in [15.0, 25.0] {
        asked.allow.push(Allowance {
            up_to: Some(up_to),
            per_excursion: Some([4, 30, 200][below(3) as usize] * MINUTE),
            in_total: [None, Some(6 * MINUTE), Some(25 * MINUTE)][below(3) as usize],
            kinetic: [None, None, Some(KineticBound { max: 8.0, window: 60 * MINUTE })][below(3) as usize],
            ..Allowance::default()
        });
    }
    asked.max_mkt = [None, Some(7.0), Some(10.0)][below(3) as usize];
    let mut fridge = Fridge { holds: below(3) == 0, ..Fridge::new(asked.clone()) };
    let mut values = vec![5.0];
    for minute in 0..90 {
        let value = values[minute as usize];
        if below(30) == 0 && minute > 0 {
            fridge = fridge.edited(minute, asked.clone(), &[]);
        }
        fridge.round(minute, &[(minute, value)]);

        let place = format!("seed {seed}, minute {minute}, {:?} after {values:?}", fridge.alarms);
        let has_had = |cause: AlarmCause| fridge.alarms.iter().any(|alarm| alarm.0 == cause);
        let has_breach = [Above, AllowanceUsedUp, MeanKineticTemperature].into_iter().any(has_had);
        assert!(has_breach || fridge.finding.as_ref().unwrap().verdict != Verdict::Falsified, "{place}");
        assert!(has_breach || !values.contains(&30.0), "{place}");
        assert_eq!(fridge.is_open(Overload), value == HI, "{place}");
        assert!(!has_had(NoData), "{place}");
        let minutes_out = values.iter().filter(|value| **value > 8.0).count() as u64;
        let shortest_total = asked.allow.iter().filter_map(|allowance| allowance.in_total).min();
        // The straight lines may be beyond the limit for most of the minute before a reading, and of the one after it.
        let may_be_used_up = shortest_total.is_some_and(|total| 2 * minutes_out * MINUTE > total);
        assert!(may_be_used_up || !has_had(AllowanceUsedUp), "{place}");
        assert!(value > 8.0 || !fridge.is_open(AllowanceUsedUp), "{place}");
        assert!(minutes_out > 0 || !has_breach, "{place}");

        let others = [5.0, 5.0, 5.0, 6.0, 11.0, 11.0, 11.0, 20.0, 20.0, HI, 30.0];
        let choices = others.len() as u64 - u64::from(!seed.is_multiple_of(4));
        values.push(if below(4) == 0 { others[below(choices) as usize] } else { value });
    }
}

#[test]
fn whatever_makes_a_watch_fail_opens_an_alarm() {
    (0..20).for_each(compare);
}

#[test]
#[ignore = "slow: compares five hundred cases"]
fn whatever_makes_a_watch_fail_opens_an_alarm_in_five_hundred_cases() {
    (20..520).for_each(compare);
}
