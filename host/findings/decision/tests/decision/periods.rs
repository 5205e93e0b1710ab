//! Tests of which running values, such as the duration of an excursion or a gap, continue across the start of
//! a period, and which restart with it.

use inquisitor_decision::Draft;
use inquisitor_manifest::spec::{Allowance, Calendar, KineticBound, Monitoring, PeriodLength, Subject};
use inquisitor_model::finding::Verdict;
use inquisitor_values::TimeSpan;

use crate::common::{MINUTE, START, checked, logger, record};

const DAY: TimeSpan = TimeSpan::DAY;

/// Returns the finding of each day for a two-day record with one reading a minute.
fn days(allowance: &Allowance, of: Subject, values: &[f64]) -> [Draft; 2] {
    let other: Vec<f64> = values.iter().map(|value| value + 0.01).collect();
    [0, 1].map(|day| {
        checked(&[logger("a", 1, values), logger("b", 1, &other)], |plan| {
            let calendar = Some(Calendar { length: PeriodLength::Day, time_zone: "UTC".into() });
            plan.monitoring = Some(Monitoring {
                remind: TimeSpan::NANOSECOND,
                receivers: Vec::new(),
                calendar,
                time_zone: None,
            });
            let asked = &mut plan.requirements[0];
            (asked.from, asked.until) =
                (Some(START + day * DAY), Some(START + (day + 1) * DAY - TimeSpan::NANOSECOND));
            (asked.of, asked.allow) = (Some(of), vec![allowance.clone()]);
        })
    })
}

fn verdicts(allowance: &Allowance, values: &[f64]) -> [Verdict; 2] {
    let [each, together] = [Subject::EachInstrument, Subject::Consensus]
        .map(|of| days(allowance, of, values).map(|day| day.verdict));
    assert_eq!(each, together);
    each
}

fn up_to_15() -> Allowance {
    Allowance { up_to: Some(15.0), ..Allowance::default() }
}

#[test]
fn an_excursion_across_midnight_is_measured_whole_and_no_minute_counts_twice() {
    let allowance = Allowance { per_excursion: Some(30 * MINUTE), ..up_to_15() };
    let values = record(2880, &[(1420, 40, 11.0)]);
    assert_eq!(verdicts(&allowance, &values), [Verdict::Verified, Verdict::Falsified]);
    let [first, second] =
        days(&allowance, Subject::EachInstrument, &values).map(|day| day.requirements[0].subjects[0].clone());
    assert_eq!((first.readings, second.readings), (Some(1440), Some(1440)));
    assert_eq!(
        ((first.out_of_range + second.out_of_range).as_nanos_f64() / MINUTE.as_nanos_f64()).round(),
        40.0
    );
    assert_eq!(second.excursions[0].from, first.excursions[0].from);
}

#[test]
fn totals_begin_anew_and_a_failure_stays_in_its_own_day() {
    let allowance = Allowance { in_total: Some(30 * MINUTE), ..up_to_15() };
    assert_eq!(verdicts(&allowance, &record(2880, &[(1420, 40, 11.0)])), [Verdict::Verified; 2]);
    assert_eq!(
        verdicts(&allowance, &record(2880, &[(1300, 100, 20.0)])),
        [Verdict::Falsified, Verdict::Verified]
    );
}

#[test]
fn the_window_of_a_mean_kinetic_temperature_reaches_into_the_day_before() {
    let allowance = Allowance { kinetic: Some(KineticBound { max: 8.0, window: DAY }), ..up_to_15() };
    assert_eq!(
        verdicts(&allowance, &record(2880, &[(1240, 400, 14.0)])),
        [Verdict::Verified, Verdict::Falsified]
    );
}

#[test]
fn a_gap_across_midnight_is_measured_whole() {
    // The default `max_gap` is three minutes. The gap spans both days, and its part in each day is no longer
    // than that.
    assert_eq!(
        verdicts(&up_to_15(), &record(2880, &[(1438, 4, f64::NAN)])),
        [Verdict::Verified, Verdict::Inconclusive]
    );
}
