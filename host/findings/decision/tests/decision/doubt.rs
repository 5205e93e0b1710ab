//! Tests with records that look fine but are not enough to confirm a requirement. The causes are too few
//! instruments, old readings that were dropped, coarse display resolution and zero confidence.

use inquisitor_decision::{Carryover, Clock, Draft, conclude, conclude_running};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Requirement, Subject};
use inquisitor_model::finding::{
    Reason, Rule, Side, SubjectReason, TooFewInstruments, Unjudged, Verdict, Withheld,
};
use inquisitor_model::reading::{Observed, Series, StepFailure, Value};
use inquisitor_values::TimeSpan;

use crate::common::{
    START, cold_chain, normal, of_series, plan, reading, strict_consensus, subject_reasons, temperatures, why,
};

const MINUTE: TimeSpan = TimeSpan::MINUTE;

/// Computes the finding on whether a temperature stayed between 2 and 8 °C. It uses a belief if `by_belief`
/// is set, and a requirement otherwise.
fn decide(ids: &[&str], observed: &[Observed], by_belief: bool, max_faulty: u32) -> Draft {
    let mut plan = plan(ids);
    plan.arbitration.max_faulty = max_faulty;
    for instrument in plan.instruments.values_mut() {
        instrument.quantities = vec!["temperature".to_owned()];
    }
    if by_belief {
        plan.belief = Some(cold_chain());
    } else {
        plan.requirements = vec![strict_consensus()];
    }
    conclude(&plan, observed, &[])
}

/// Returns a record that varies slightly around `around`, so that no two records are identical.
fn steady(around: f64) -> Series {
    let values: Vec<f64> = (0..100).map(|i| around + 0.03 * (f64::from(i) * 1.7 + around).sin()).collect();
    temperatures(&values, 0.1)
}

#[test]
fn a_consensus_that_cannot_outvote_anybody_proves_nothing() {
    for by_belief in [false, true] {
        for (value, trusted) in [(5.0, Verdict::Verified), (12.0, Verdict::Falsified)] {
            let observed = [of_series("a", steady(value))];
            assert_eq!(decide(&["a"], &observed, by_belief, 0).verdict, trusted);
            let finding = decide(&["a"], &observed, by_belief, 1);
            assert_eq!(finding.verdict, Verdict::Inconclusive, "{by_belief} {}", why(&finding));
            let too_few = TooFewInstruments {
                quantity: "temperature".into(),
                instruments: 1,
                max_faulty: 1,
                needed: 3,
            };
            if by_belief {
                assert_eq!(
                    finding.reasons_details[0],
                    Reason::StateWithheld { cause: Withheld::TooFewInstruments(too_few) }
                );
            } else {
                assert_eq!(subject_reasons(&finding), [SubjectReason::TooFewInstruments(too_few)]);
            }
            assert_eq!(finding.estimates.len(), 1);
        }
    }
    let two = [of_series("a", steady(5.0)), of_series("b", steady(5.01))];
    let finding = decide(&["a", "b"], &two, false, 1);
    let too_few =
        TooFewInstruments { quantity: "temperature".into(), instruments: 2, max_faulty: 1, needed: 3 };
    assert_eq!(subject_reasons(&finding), [SubjectReason::TooFewInstruments(too_few)]);
}

#[test]
fn a_single_instrument_that_answers_for_its_place_needs_no_second_one() {
    let mut plan = plan(&["a"]);
    plan.arbitration.max_faulty = 1;
    plan.requirements = vec![Requirement { of: Some(Subject::EachInstrument), ..strict_consensus() }];
    let finding = conclude(&plan, &[of_series("a", steady(5.0))], &[]);
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn belief_needs_the_instruments_that_may_not_fail() {
    let mut stops = steady(5.01);
    stops.times.truncate(30);
    stops.values.truncate(30);
    let both = [of_series("a", steady(5.0)), of_series("b", steady(5.01))];
    let one_stops = [of_series("a", steady(5.0)), of_series("b", stops)];
    assert_eq!(decide(&["a", "b"], &both, true, 0).verdict, Verdict::Verified);
    for observed in [&both[..1], &one_stops] {
        let finding = decide(&["a", "b"], observed, true, 0);
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
    }
    let third = of_series("c", steady(4.99));
    let of_three = [both[0].clone(), both[1].clone(), third];
    assert_eq!(decide(&["a", "b", "c", "d"], &of_three, true, 1).verdict, Verdict::Verified);
}

/// Feeds `values` to a running inquiry one at a time, and returns the finding after each value. Only the
/// latest `history` readings are kept.
fn run(plan: &mut Plan, values: &[f64], uncertainty: f64, history: usize) -> Vec<Draft> {
    plan.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE);
    let mut memory = Carryover::default();
    let mut findings = Vec::new();
    for last in 0..values.len() {
        let first = (last + 1).saturating_sub(history);
        let mut series = temperatures(&values[..=last], uncertainty);
        series.times.drain(..first);
        series.values.drain(..first);
        let now = *series.times.last().unwrap();
        let clock = Clock { since: START, now, has_ended: false };
        let (finding, next) = conclude_running(plan, &[of_series("a", series)], &[], clock, &memory);
        // Round-trip the carryover through JSON, because the journal stores it that way.
        memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
        findings.push(finding);
    }
    findings
}

#[test]
fn a_row_of_the_future_counts_for_nothing_and_hides_no_silence() {
    const HOUR: TimeSpan = TimeSpan::HOUR;
    let mut plan = plan(&["a"]);
    plan.requirements = vec![Requirement { of: Some(Subject::EachInstrument), ..strict_consensus() }];
    plan.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE);
    for (ahead, excluded) in [(HOUR, 0), (48 * HOUR, 1)] {
        let mut series = steady(5.0);
        let called = *series.times.last().unwrap();
        *series.times.last_mut().unwrap() += ahead;
        let observed = [Observed { time: called, ..of_series("a", series) }];
        let clock = Clock { since: START, now: called + HOUR / 2, has_ended: false };
        let (finding, _) = conclude_running(&plan, &observed, &[], clock, &Carryover::default());
        assert_eq!(finding.instruments[0].excluded, excluded);
        assert_eq!(finding.silent.len(), 1, "{ahead:?}");
        assert!(finding.instruments[0].latest[0].usable.unwrap().time <= called);
    }
}

#[test]
fn belief_remembers_what_was_falsified() {
    let mut plan = plan(&["a"]);
    plan.belief = Some(cold_chain());
    let value = |i: usize| if (10..15).contains(&i) || i == 60 { 12.0 } else { 5.0 + 0.01 * (i % 7) as f64 };
    let values: Vec<f64> = (0..100).map(value).collect();
    for history in [16, 256] {
        let findings = run(&mut plan, &values, 0.1, history);
        assert!(findings[12..].iter().all(|finding| finding.verdict == Verdict::Falsified), "{history}");
        let belief = findings[99].belief.as_ref().unwrap();
        let departures: Vec<_> =
            belief.departures.iter().map(|one| (one.from, one.until, one.extreme)).collect();
        let at = |minute: u64| START + minute * MINUTE;
        assert_eq!(departures, [(at(10), at(14), 12.0), (at(60), at(60), 12.0)], "{history}");
        assert!(belief.held_throughout < 0.05);
    }
}

#[test]
fn a_belief_knows_a_coarse_display_to_its_step() {
    let shows =
        |values: &[f64], n: usize| -> Vec<f64> { (0..n).map(|i| values[i / 3 % values.len()]).collect() };
    let verdict = |values: &[f64], uncertainty: f64, max: f64| {
        let mut belief = cold_chain();
        belief.ranges.get_mut("compliant").unwrap().max = Some(max);
        let plan = Plan { belief: Some(belief), ..plan(&["a"]) };
        conclude(&plan, &[of_series("a", temperatures(values, uncertainty))], &[]).verdict
    };
    for n in [9, 19, 200] {
        assert_eq!(verdict(&shows(&[7.0, 7.5], n), 0.05, 7.6), Verdict::Inconclusive, "{n}");
        assert_eq!(verdict(&shows(&[7.0, 7.5], n), 0.05, 8.1), Verdict::Verified, "{n}");
        assert_eq!(verdict(&shows(&[6.0, 7.0], n), 0.1, 7.3), Verdict::Inconclusive, "{n}");
    }
    assert_eq!(verdict(&[7.0; 100], 0.05, 7.3), Verdict::Verified, "a constant value");
}

#[test]
fn a_reading_without_any_confidence_counts_for_nothing() {
    let doubted = Series { confidence: 0.0, ..steady(5.0) };
    let finding = decide(&["a"], &[of_series("a", doubted)], false, 0);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
    assert_eq!(finding.exclusion_counts[0].rule_detail, Some(Rule::SomeConfidence));
}

/// Simulates 20 records, and returns how many are found to violate 2 to 8 °C. Each record has 864 readings
/// that scatter around a steady value, followed by the values in `then`. The sensor repeats each measurement
/// for `held` readings, and rounds it to a multiple of `step`.
fn falsified((around, scatter, accuracy): (f64, f64, f64), step: f64, held: usize, then: &[f64]) -> usize {
    let record = |seed| {
        let measured = normal(seed).flat_map(|noise| vec![around + scatter * noise; held]);
        let shown =
            measured.take(864).map(|value| if step > 0.0 { (value / step).round() * step } else { value });
        shown.chain(then.iter().copied()).collect::<Vec<f64>>()
    };
    let is_falsified = |seed: &u64| {
        let observed = [of_series("a", temperatures(&record(*seed), accuracy / 3.0_f64.sqrt()))];
        decide(&["a"], &observed, false, 0).verdict == Verdict::Falsified
    };
    (0..20).filter(is_falsified).count()
}

#[test]
fn a_load_that_is_switched_on_again_and_again_has_no_noise() {
    let values: Vec<f64> = (0..160).map(|i| if i / 10 % 2 == 0 { 5.0 } else { 12.0 }).collect();
    let finding = decide(&["a"], &[of_series("a", temperatures(&values, 0.1))], false, 0);
    assert_eq!(finding.verdict, Verdict::Falsified, "{}", why(&finding));
}

#[test]
fn a_short_excursion_is_seen_on_a_coarse_display_and_by_a_slow_sensor() {
    for (step, held) in [(0.5, 1), (1.0, 1), (0.1, 1), (0.0, 6)] {
        assert_eq!(falsified((5.0, 0.2, 0.3), step, held, &[9.0, 11.0, 10.0]), 20, "{step} {held}");
    }
}

#[test]
fn an_overload_confirms_nothing_unless_others_saw_that_all_was_well() {
    let mut overloaded = steady(5.0);
    overloaded.values[50] = 9.9e37;
    let observed = [of_series("a", overloaded), of_series("b", steady(5.01)), of_series("c", steady(5.02))];
    let alone = decide(&["a"], &observed[..1], false, 0);
    assert_eq!(alone.verdict, Verdict::Inconclusive);
    let SubjectReason::Overloaded { overload: Some(overload), .. } = subject_reasons(&alone)[0] else {
        panic!("{}", why(&alone))
    };
    assert_eq!((overload.side, overload.duration), (Side::Upper, Some(TimeSpan::MINUTE)));
    assert!((alone.estimates[0].value - 5.0).abs() < 0.1);
    assert_eq!(decide(&["a", "b", "c"], &observed, false, 1).verdict, Verdict::Verified);
}

#[test]
fn a_doubtful_reading_that_comes_after_its_time_or_before_it_confirms_nothing() {
    let mut plan = plan(&["a"]);
    let max_gap = Some(200 * MINUTE);
    plan.requirements =
        vec![Requirement { of: Some(Subject::EachInstrument), max_gap, ..strict_consensus() }];
    plan.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE);
    let clock = Clock { since: START, now: steady(5.0).times[90], has_ended: false };
    // Most of the time was already judged before any reading arrived.
    let (_, memory) = conclude_running(&plan, &[], &[], clock, &Carryover::default());
    let early = Unjudged::EarlyReading { at: steady(5.0).times[95] };
    for (at, cause) in [(10, Unjudged::LateReadings { moments: 1 }), (95, early)] {
        let reason = SubjectReason::Unjudged { cause };
        for (value, is_doubtful) in [(5.1, false), (7.99, true), (20.0, true)] {
            let mut series = steady(5.0);
            series.values[at] = value;
            let observed = [Observed { time: clock.now, ..of_series("a", series) }];
            let (finding, _) = conclude_running(&plan, &observed, &[], clock, &memory);
            let told =
                (finding.verdict == Verdict::Inconclusive, subject_reasons(&finding).contains(&reason));
            assert_eq!(told, (is_doubtful, is_doubtful), "{value} at {at}: {}", why(&finding));
        }
    }
}

#[test]
fn hours_at_one_value_are_no_noise_of_a_slow_sensor() {
    let cycling = (0..144).flat_map(|i| [5.0 + 1.5 * (f64::from(i) * 2.1).sin(); 10]);
    let values: Vec<f64> = cycling.chain([9.5; 600]).collect();
    let finding = decide(&["a"], &[of_series("a", temperatures(&values, 0.1))], false, 0);
    assert_eq!(finding.verdict, Verdict::Falsified, "{}", why(&finding));
}

#[test]
fn a_spike_does_not_make_the_mean_of_a_coarse_display_finer() {
    let mut values: Vec<f64> = normal(1).take(1000).map(|noise| (6.37 + 0.07 * noise).round()).collect();
    values[500] = 30.0;
    let finding = conclude(&plan(&["a"]), &[of_series("a", temperatures(&values, 0.05))], &[]);
    assert!(finding.estimates[0].expanded_uncertainty > Some(0.37), "{:?}", finding.estimates[0].budget);
}

#[test]
fn a_failed_step_withholds_the_confirmation_unless_its_instrument_may_be_faulty() {
    let observed = [of_series("a", steady(5.0)), of_series("b", steady(5.01)), of_series("c", steady(5.02))];
    let failed = [StepFailure { instrument: "b".into(), step: "again".into(), message: "no number".into() }];
    for by_belief in [false, true] {
        for (max_faulty, verdict) in [(0, Verdict::Inconclusive), (1, Verdict::Verified)] {
            let mut plan = plan(&["a", "b", "c"]);
            plan.arbitration.max_faulty = max_faulty;
            plan.belief = by_belief.then(cold_chain);
            plan.requirements.extend((!by_belief).then(strict_consensus));
            assert_eq!(conclude(&plan, &observed, &failed).verdict, verdict, "{by_belief}");
        }
    }
}

#[test]
fn a_reading_that_no_limit_applies_to_withholds_the_confirmation_unless_its_instrument_may_be_faulty() {
    for (value, unit) in [(Value::Text("OL".into()), "Cel"), (Value::Number(50.0), "V")] {
        let mut observed =
            [of_series("a", steady(5.0)), of_series("b", steady(5.01)), of_series("c", steady(5.02))];
        observed[1].observation.readings.push(reading("temperature", value, unit));
        for (max_faulty, verdict) in [(0, Verdict::Inconclusive), (1, Verdict::Verified)] {
            let mut plan = plan(&["a", "b", "c"]);
            plan.arbitration.max_faulty = max_faulty;
            plan.requirements.push(strict_consensus());
            assert_eq!(conclude(&plan, &observed, &[]).verdict, verdict, "{unit}");
        }
    }
}
