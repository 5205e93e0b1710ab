//! Tests each clause of the decision rule. The loggers state an accuracy of ± 0.5 K, so the guard band is
//! 0.475 K.

use Verdict::{Falsified, Inconclusive, Verified};
use inquisitor_decision::Draft;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Axiom, Calibration, DecisionRule, Derived, Subject};
use inquisitor_model::finding::{Finding, Remark, Remedy, Side, SubjectReason, Verdict};
use inquisitor_model::reading::Observed;
use inquisitor_values::TimeSpan;

use crate::common::{MINUTE, START, bounds, checked, expression, logger, rate, record, subject_reasons, why};

const MISSING: f64 = f64::NAN;

fn minutes(minutes: u64) -> Option<TimeSpan> {
    Some(minutes * MINUTE)
}

/// Asserts that the finding's only subject conforms, and that its lowest and highest readings are `least` and
/// `greatest`.
#[track_caller]
fn assert_conforms(finding: &Finding, least: f64, greatest: f64) {
    assert_verdict(finding, Verified);
    let subject = &finding.requirements[0].subjects[0];
    assert_eq!((subject.least.unwrap().value, subject.greatest.unwrap().value), (least, greatest));
}

#[track_caller]
fn assert_verdict(finding: &Finding, verdict: Verdict) {
    assert_eq!(finding.verdict, verdict, "{}", why(finding));
}

fn as_shown(plan: &mut Plan) {
    plan.requirements[0].decision = DecisionRule::SimpleAcceptance;
}

fn without_accuracy(mut observed: Observed) -> Observed {
    observed.observation.series[0].uncertainties.clear();
    observed
}

#[test]
fn one_reading_decides_by_the_guard_band() {
    for (value, verdict) in [(7.52, Verified), (7.53, Inconclusive), (8.47, Inconclusive), (8.48, Falsified)]
    {
        for value in [value, 10.0 - value] {
            assert_verdict(&checked(&[logger("a", 5, &record(50, &[(20, 1, value)]))], |_| ()), verdict);
        }
    }
}

#[test]
fn the_cycle_of_a_compressor_excuses_nothing() {
    let mut values: Vec<f64> = (0..300)
        .map(|i| (45.0 + 15.0 * (f64::from(i) * 30.0 / 97.0 * std::f64::consts::TAU).sin()).round() / 10.0)
        .collect();
    assert_conforms(&checked(&[logger("a", 30, &values)], |_| ()), 3.0, 6.0);
    values[100..104].fill(-2.0);
    let finding = checked(&[logger("a", 30, &values)], |_| ());
    assert_verdict(&finding, Falsified);
    let [SubjectReason::BeyondLimit { exceedance, .. }] = subject_reasons(&finding) else {
        panic!("{}", why(&finding))
    };
    assert_eq!((exceedance.side, exceedance.limit, exceedance.extreme.value), (Side::Lower, 2.0, -2.0));
    assert_eq!(exceedance.duration.round_down(TimeSpan::HOUR), TimeSpan::from_hours(2));
}

#[test]
fn only_a_stated_resolution_widens_the_guard_band() {
    let whole_degrees: Vec<f64> = (0..200).map(|i| f64::from(5 + i / 10 % 3)).collect();
    let observed = [logger("a", 5, &whole_degrees)];
    let at_most = |plan: &mut Plan| plan.requirements[0].max = Some(7.5);
    assert_verdict(&checked(&observed, at_most), Verified);
    let finding = checked(&observed, |plan| {
        at_most(plan);
        let calibration = Calibration { resolution: Some(1.0), ..Calibration::default() };
        plan.instruments.get_mut("a").unwrap().calibrations = vec![calibration];
    });
    assert_verdict(&finding, Inconclusive);
    let [SubjectReason::NearLimit { side, limit, reading, guard_band }] = *subject_reasons(&finding) else {
        panic!("{}", why(&finding))
    };
    assert_eq!((side, limit, reading.value), (Side::Upper, 7.5, 7.0));
    assert!((guard_band - 0.67).abs() < 0.005, "{guard_band}");
}

#[test]
fn simple_acceptance_needs_no_accuracy_and_the_guard_band_does() {
    for (peak, verdict) in [(8.0, Verified), (8.1, Falsified)] {
        let stated = logger("a", 5, &record(50, &[(20, 1, peak)]));
        let unstated = without_accuracy(stated.clone());
        let guarded = checked(std::slice::from_ref(&unstated), |_| ());
        assert_verdict(&guarded, Inconclusive);
        assert_eq!(subject_reasons(&guarded)[0], SubjectReason::NoAccuracy);
        assert_verdict(&checked(&[stated], as_shown), verdict);
        let finding = checked(&[unstated], as_shown);
        assert_verdict(&finding, verdict);
        assert_eq!(finding.requirements[0].subjects[0].greatest.unwrap().expanded_uncertainty, None);
    }
}

#[test]
fn each_instrument_may_miss_two_of_its_own_readings_in_a_row() {
    for interval in [1, 60, 24 * 60] {
        for (missed, verdict) in [(2, Verified), (3, Inconclusive)] {
            let quick = logger("quick", interval, &record(101, &[]));
            let slow = logger("slow", 5 * interval, &record(21, &[(10, missed, MISSING)]));
            let finding = checked(&[quick, slow], |_| ());
            assert_verdict(&finding, verdict);
            let max_gaps: Vec<_> = finding.requirements[0].records.iter().map(|one| one.max_gap).collect();
            assert_eq!(max_gaps, [3, 15].map(|times| minutes(times * interval)));
        }
    }
}

#[test]
fn readings_outside_the_period_do_not_count() {
    let finding = checked(&[logger("a", 10, &record(50, &[(0, 6, 22.0)]))], |plan| {
        plan.requirements[0].from = Some(START + 52 * MINUTE);
    });
    assert_conforms(&finding, 5.0, 5.0);
    assert_eq!((finding.estimates[0].value, finding.estimates[0].greatest.value), (5.0, 5.0));
}

#[test]
fn rows_without_times_are_judged_one_by_one() {
    let rows = |values: &[f64]| {
        let mut rows = logger("a", 1, values);
        rows.observation.series[0].times.clear();
        [rows]
    };
    assert_verdict(&checked(&rows(&[3.0, 7.0, 5.0]), |_| ()), Verified);
    let warm = rows(&[3.0, 9.5, 5.0]);
    let finding = checked(&warm, |_| ());
    assert_verdict(&finding, Falsified);
    let [SubjectReason::BeyondLimit { exceedance, .. }] = subject_reasons(&finding) else {
        panic!("{}", why(&finding))
    };
    assert_eq!((exceedance.duration, exceedance.readings), (TimeSpan::ZERO, 1));
    assert_eq!((exceedance.extreme.value, exceedance.extreme.at), (9.5, None));
    let delay = Allowance { per_excursion: minutes(30), ..Allowance::default() };
    assert_verdict(&checked(&warm, |plan| plan.requirements[0].allow = vec![delay]), Inconclusive);
}

#[test]
fn two_different_rows_for_one_moment_are_both_judged() {
    for (second, verdict) in [(5.0, Verified), (5.1, Verified), (7.9, Inconclusive), (9.0, Falsified)] {
        let mut rows = logger("a", 5, &record(20, &[(10, 1, second)]));
        rows.observation.series[0].times[10] -= 5 * MINUTE;
        assert_verdict(&checked(&[rows], |_| ()), verdict);
    }
}

/// Computes the finding under `allowance` for a record with three excursions to 12 °C. Each excursion lasts
/// 60 min beyond 8.475 °C, and 63 min beyond 7.525 °C.
fn with_allowance(allowance: Allowance) -> Draft {
    let values = record(200, &[(20, 6, 12.0), (80, 6, 12.0), (140, 6, 12.0)]);
    checked(&[logger("a", 10, &values)], |plan| plan.requirements[0].allow = vec![allowance])
}

#[test]
fn an_allowance_limits_each_excursion_or_all_together() {
    for (each, total, verdict) in [(60, 180, Falsified), (62, 185, Inconclusive), (63, 189, Verified)] {
        assert_verdict(
            &with_allowance(Allowance { per_excursion: minutes(each), ..Allowance::default() }),
            verdict,
        );
        assert_verdict(
            &with_allowance(Allowance { in_total: minutes(total), ..Allowance::default() }),
            verdict,
        );
    }
    let too_warm = Allowance { up_to: Some(11.0), per_excursion: minutes(90), ..Allowance::default() };
    assert_verdict(&with_allowance(too_warm), Falsified);
}

#[test]
fn a_bare_for_decides_where_both_meanings_agree() {
    let lasting = |longest| {
        with_allowance(Allowance { up_to: Some(15.0), longest: minutes(longest), ..Allowance::default() })
    };
    assert_verdict(&lasting(30), Falsified);
    assert_verdict(&lasting(240), Verified);
    let duration = TimeSpan::from_hours(2);
    assert_eq!(
        lasting(120).requirements[0].advice_details,
        [Remedy::AllowPerExcursion { duration }, Remedy::AllowInTotal { duration }]
    );
}

#[test]
fn a_total_counts_both_sides_and_allowances_with_one_bound_all_hold() {
    let observed = [logger("a", 10, &record(100, &[(20, 6, 12.0), (60, 6, -2.0)]))];
    let each = Allowance { per_excursion: minutes(90), ..Allowance::default() };
    let total = Allowance { in_total: minutes(90), ..Allowance::default() };
    assert_verdict(&checked(&observed, |plan| plan.requirements[0].allow = vec![each.clone()]), Verified);
    assert_verdict(&checked(&observed, |plan| plan.requirements[0].allow = vec![each, total]), Falsified);
}

#[test]
fn an_excluded_reading_beyond_a_limit_blocks_unless_an_axiom_refutes_it() {
    let excluding = |axiom: &Axiom, length| {
        checked(&[logger("a", 5, &record(50, &[(20, length, 40.0)]))], |plan| {
            plan.falsification.axioms = vec![axiom.clone()];
        })
    };
    let wider = bounds("temperature", "Cel", -20.0, 30.0);
    assert_verdict(&excluding(&wider, 2), Verified);
    assert_eq!(excluding(&wider, 2).requirements[0].subjects[0].contradicting, 2);
    assert_verdict(&excluding(&wider, 3), Inconclusive);
    assert_verdict(&excluding(&rate("temperature", 1.0, MINUTE), 1), Verified);
    assert_verdict(&excluding(&bounds("temperature", "Cel", 2.0, 8.0), 1), Inconclusive);
    assert_verdict(&excluding(&expression("value < 30.0"), 1), Inconclusive);
}

fn consensus(records: &[Vec<f64>], max_faulty: u32) -> Draft {
    let observed: Vec<Observed> =
        ["a", "b", "c"].iter().zip(records).map(|(id, values)| logger(id, 10, values)).collect();
    checked(&observed, |plan| {
        plan.requirements[0].of = Some(Subject::Consensus);
        plan.arbitration.max_faulty = max_faulty;
    })
}

#[test]
fn a_consensus_follows_its_instruments_if_they_give_one_answer() {
    let finding = consensus(&[vec![6.0; 50], vec![6.9; 50]], 0);
    assert_verdict(&finding, Verified);
    let greatest = finding.requirements[0].subjects[0].greatest.unwrap();
    assert!(
        (greatest.value - 6.45).abs() < 1e-9 && (greatest.expanded_uncertainty.unwrap() - 0.4).abs() < 1e-3
    );
    // Both loggers record the same warm hour, but their clocks are three hours apart (18 readings of 10
    // minutes). The excursions do not overlap, but each logger fails alone, so the consensus fails too.
    let finding = consensus(&[record(50, &[(10, 6, 12.0)]), record(50, &[(28, 6, 12.0)])], 0);
    assert_verdict(&finding, Falsified);
    assert_eq!(
        subject_reasons(&finding)[0],
        SubjectReason::InstrumentsFailAlone { failing: 2, instruments: 2 }
    );
}

#[test]
fn otherwise_the_combined_value_decides() {
    // The mean of two loggers has a guard band of 0.336 K.
    for (a, b, verdict) in [(7.7, 7.6, Verified), (7.7, 7.7, Inconclusive), (8.4, 8.3, Falsified)] {
        assert_verdict(&consensus(&[vec![a; 10], vec![b; 10]], 0), verdict);
    }
    let contradicted = consensus(&[vec![9.0; 10], vec![4.0; 10]], 0);
    assert_verdict(&contradicted, Inconclusive);
    assert!(
        matches!(subject_reasons(&contradicted)[0], SubjectReason::Contradicted { .. }),
        "{}",
        why(&contradicted)
    );
}

#[test]
fn instruments_of_a_consensus_fill_each_other_s_gaps() {
    let silent = |first| record(60, &[(first, 10, MISSING)]);
    assert_verdict(&consensus(&[silent(5), silent(20), silent(40)], 1), Verified);
    assert_verdict(&consensus(&[silent(5), silent(10), silent(40)], 1), Inconclusive);
    assert_verdict(&consensus(&[silent(5), record(60, &[])], 0), Inconclusive);
}

#[test]
fn a_derived_quantity_is_judged_at_each_moment() {
    let rise = |outlet: &[f64]| {
        let observed = [("inlet", &record(50, &[])[..]), ("outlet", outlet)].map(|(name, values)| {
            let mut one = logger(name, 10, values);
            name.clone_into(&mut one.observation.series[0].quantity);
            one
        });
        checked(&observed, |plan| {
            let expression = "outlet - inlet".to_owned();
            plan.derived = vec![Derived { quantity: "rise".to_owned(), unit: "K".to_owned(), expression }];
            let asked = &mut plan.requirements[0];
            (asked.quantity, asked.unit, asked.of, asked.max) = ("rise".to_owned(), None, None, Some(4.0));
        })
    };
    let mut outlet = [8.0; 50];
    let finding = rise(&outlet);
    assert_conforms(&finding, 3.0, 3.0);
    let band = finding.requirements[0].subjects[0].guard_band.unwrap();
    assert!((band - 1.644_854 * 0.5 * (2.0_f64 / 3.0).sqrt()).abs() < 1e-6, "{band}");
    outlet[20..25].fill(MISSING);
    assert_verdict(&rise(&outlet), Inconclusive);
    outlet[30] = 9.7;
    assert_verdict(&rise(&outlet), Falsified);
}

#[test]
fn suspicions_are_remarks_and_change_no_verdict() {
    let cycle: Vec<f64> = (0..100).map(|i| 4.0 + f64::from(i % 20) / 10.0).collect();
    let finding =
        checked(&[logger("a", 5, &cycle), logger("b", 5, &cycle), logger("c", 5, &[5.0; 100])], |_| ());
    assert_verdict(&finding, Verified);
    let Remark::UnchangedValue { instrument, duration, .. } = &finding.remarks_details[0] else {
        panic!("{:?}", finding.remarks_details)
    };
    assert_eq!((instrument.as_str(), *duration), ("c", TimeSpan::from_mins(8 * 60 + 15)));
    assert_eq!(
        finding.remarks_details[1],
        Remark::SameReadings { instrument: "b".into(), original: "a".into() }
    );

    let finding = checked(&[logger("a", 60, &record(12, &[(5, 1, MISSING)]))], |_| ());
    assert_verdict(&finding, Verified);
    let Remark::AcceptedGap { instrument, duration, .. } = &finding.remarks_details[0] else {
        panic!("{:?}", finding.remarks_details)
    };
    assert_eq!((instrument.as_str(), *duration), ("a", TimeSpan::from_hours(2)));

    let finding = checked(&[logger("a", 5, &record(12, &[(5, 1, -127.0)]))], |_| ());
    assert_verdict(&finding, Falsified);
    assert_eq!(finding.remarks_details[0], Remark::ErrorCode { subject: "a".into(), value: -127.0 });

    let mut difference = logger("a", 5, &[30.0; 10]);
    "K".clone_into(&mut difference.observation.series[0].unit);
    let finding = checked(&[difference], |_| ());
    assert_eq!(
        finding.remarks_details[0],
        Remark::MayBeDifference { quantity: "temperature".into(), unit: "K".into() }
    );
}

#[test]
fn an_error_code_is_a_missing_reading_where_it_would_pass_a_one_sided_limit() {
    for (value, min, max, verdict) in [
        (-127.0, None, Some(8.0), Inconclusive),
        (3276.7, Some(2.0), None, Inconclusive),
        (4_294_965.3, Some(2.0), None, Inconclusive),
        (6553.3, Some(2.0), None, Inconclusive),
        (-127.0, Some(-150.0), Some(8.0), Verified),
        (-127.0, Some(2.0), None, Falsified),
        (-126.9, None, Some(8.0), Verified),
        (-196.6, None, Some(8.0), Verified),
        (900.0, Some(2.0), None, Verified),
    ] {
        let finding = checked(&[logger("a", 5, &record(50, &[(20, 10, value)]))], |plan| {
            plan.requirements[0].min = min;
            plan.requirements[0].max = max;
        });
        assert_eq!(finding.verdict, verdict, "{value}: {}", why(&finding));
    }
}
