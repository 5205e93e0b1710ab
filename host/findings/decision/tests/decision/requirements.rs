//! Tests of requirements: rules that hold for every record, and the state that a running inquiry carries
//! over.

use inquisitor_decision::{Carryover, Clock, Draft, conclude, conclude_running};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Requirement, Subject};
use inquisitor_model::finding::{Decision, Finding, Reason, RequirementFinding, SubjectReason, Verdict};
use inquisitor_model::reading::{Observed, Series};
use inquisitor_values::{TimeSpan, Timestamp};
use proptest::prelude::*;

use crate::common::{SECOND, START, of_series, plan, shifted_by, storage, temperatures, why};

const MINUTE: TimeSpan = TimeSpan::MINUTE;

/// Returns a requirement of 2 to 8 °C with no allowances, for the first `hours` hours.
fn strict(of: Subject, hours: u64) -> Requirement {
    Requirement {
        from: Some(START),
        until: Some(START + hours * 60 * MINUTE),
        max_gap: Some(15 * MINUTE),
        allow: Vec::new(),
        ..storage(of)
    }
}

/// Returns a series of `values`, read at the given numbers of minutes after `START`.
fn at(minutes: &[f64], values: &[f64]) -> Series {
    let mut series = temperatures(values, 0.17);
    series.times = minutes.iter().map(|minute| START + MINUTE.mul_f64(*minute)).collect();
    series
}

fn decide(asked: Requirement, observed: &[Observed]) -> Draft {
    let ids: Vec<&str> = observed.iter().map(|one| one.instrument.as_str()).collect();
    let mut plan = plan(&ids);
    plan.requirements = vec![asked];
    conclude(&plan, observed, &[])
}

fn only(finding: &Finding) -> &RequirementFinding {
    &finding.requirements[0]
}

#[test]
fn a_good_record_conforms_and_says_by_which_rule() {
    let observed = ["a", "b"].map(|id| of_series(id, temperatures(&[5.0; 73], 0.17)));
    let finding = decide(Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }, &observed);
    assert_eq!(finding.verdict, Verdict::Verified);
    assert_eq!(finding.reasons_details[0], Reason::Requirement { requirement: 0 });
    let asked = only(&finding);
    assert_eq!((asked.from, asked.until, asked.risk), (START, START + 72 * MINUTE, Some(0.05)));
    assert!((asked.subjects[0].guard_band.unwrap() - 0.28).abs() < 0.005);
}

#[test]
fn an_excursion_is_told_with_its_length_and_extreme() {
    let mut values = vec![5.0; 73];
    values[30..=40].fill(12.0);
    let finding = decide(
        Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) },
        &[of_series("a", temperatures(&values, 0.17))],
    );
    assert_eq!(finding.verdict, Verdict::Falsified);
    let place = &only(&finding).subjects[0];
    assert_eq!((place.decision, place.excursion_count), (Decision::DoesNotConform, 1));
    let excursion = place.excursions[0];
    // Linear interpolation from 5 to 12 °C and back crosses 8 °C three sevenths of a minute from the 5 °C
    // readings.
    assert_eq!(excursion.from.since(START).as_nanos() / SECOND.as_nanos(), 29 * 60 + 25);
    assert_eq!(excursion.until.since(START).as_nanos() / SECOND.as_nanos(), 40 * 60 + 34);
    assert_eq!(excursion.extreme, 12.0);
    let [SubjectReason::BeyondLimit { exceedance, .. }] = place.reasons_details[..] else {
        panic!("{place:?}")
    };
    assert_eq!(
        (exceedance.duration.as_secs(), exceedance.limit, exceedance.extreme.value),
        (11 * 60 + 8, 8.0, 12.0)
    );
}

#[test]
fn permitted_excursions_are_counted_by_value_time_and_kinetic_temperature() {
    // Three days with a reading every ten minutes. On the second day, the temperature changes to `value` for
    // `hours` hours.
    let shipment = |hours: usize, value: f64| {
        let mut values = vec![5.0; 433];
        values[200..200 + 6 * hours].fill(value);
        let mut series = temperatures(&values, 0.1);
        series.times = (0..433).map(|i| START + i * 10 * MINUTE).collect();
        let finding = decide(storage(Subject::EachInstrument), &[of_series("a", series)]);
        (finding.verdict, only(&finding).subjects[0].mean_kinetic_temperature.unwrap())
    };
    let (verdict, kinetic) = shipment(3, 12.0);
    assert_eq!(verdict, Verdict::Verified);
    // The expected value is −10000 K / ln(m), where m is the mean of exp(−10000 K / T) over 21 h at 5 °C and
    // 3 h at 12 °C.
    assert!((kinetic - 6.17).abs() < 0.1, "{kinetic}");
    assert_eq!(shipment(3, 16.0).0, Verdict::Falsified, "above 15 °C");
    assert_eq!(shipment(20, 12.0).0, Verdict::Falsified, "too warm on average");
    assert_eq!(shipment(30, 8.6).0, Verdict::Falsified, "longer than a day");
}

#[test]
fn what_a_running_inquiry_forgets_stays_in_its_summary() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }];
    plan.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE);
    let mut memory = Carryover::default();
    let mut last = None;
    for round in 0..600_u64 {
        // The excursion lasts for the whole second hour. Each evaluation sees only the last 30 readings.
        let kept: Vec<u64> = (round.saturating_sub(29)..=round).collect();
        let values: Vec<f64> = kept.iter().map(|i| if (60..120).contains(i) { 12.0 } else { 5.0 }).collect();
        let minutes: Vec<f64> = kept.iter().map(|i| *i as f64).collect();
        let clock = Clock { since: START, now: START + round * MINUTE, has_ended: false };
        let (finding, next) =
            conclude_running(&plan, &[of_series("a", at(&minutes, &values))], &[], clock, &memory);
        memory = next;
        last = Some(finding);
    }
    let finding = last.unwrap();
    assert_eq!(finding.verdict, Verdict::Falsified);
    let place = &only(&finding).subjects[0];
    assert_eq!((place.excursion_count, place.unassessed), (1, TimeSpan::ZERO));
    assert_eq!(place.assessed, 599 * MINUTE);
    assert!(
        (place.out_of_range.as_nanos_f64() / MINUTE.as_nanos_f64() - 60.0).abs() < 1.0,
        "{:?}",
        place.out_of_range
    );
    assert!(serde_json::to_string(&memory).unwrap().len() < 2000);
}

/// One of three meters reports wrong values. That meter is read first in each round.
#[test]
fn the_answer_does_not_change_while_a_round_is_under_way() {
    let ids = ["a", "b", "c"];
    let mut plan = plan(&ids);
    plan.arbitration.max_faulty = 1;
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::Consensus) }];
    for planned in plan.instruments.values_mut() {
        planned.probe_interval = Some(MINUTE);
    }
    let meter = |id: &str, rounds: usize, late: f64, value: f64| {
        let minutes: Vec<f64> = (0..rounds).map(|round| round as f64 + late).collect();
        of_series(id, at(&minutes, &vec![value; rounds]))
    };
    for asked in 1..=3 {
        let rounds = |position: usize| if position < asked { 6 } else { 5 };
        let observed = [
            meter("a", rounds(0), 0.0, 20.0),
            meter("b", rounds(1), 0.01, 5.0),
            meter("c", rounds(2), 0.02, 5.1),
        ];
        let clock = Clock { since: START, now: START + 5 * MINUTE + 2 * SECOND, has_ended: false };
        let (finding, _) = conclude_running(&plan, &observed, &[], clock, &Carryover::default());
        assert_eq!(finding.verdict, Verdict::Verified, "{asked}: {}", why(&finding));
    }
}

#[test]
fn silence_is_news_and_leaves_a_running_requirement_undecided() {
    let mut plan = plan(&["supply"]);
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }];
    plan.instruments.get_mut("supply").unwrap().probe_interval = Some(10 * SECOND);
    let observed = [of_series("supply", at(&[0.0, 0.5, 1.0], &[5.0; 3]))];
    let at_second = |now: u64| {
        let clock = Clock { since: START, now: START + now * SECOND, has_ended: false };
        conclude_running(&plan, &observed, &[], clock, &Carryover::default()).0
    };
    assert_eq!(at_second(70).verdict, Verdict::Verified);
    let finding = at_second(100);
    assert_eq!(finding.verdict, Verdict::Inconclusive);
    assert_eq!(
        finding.reasons_details[0],
        Reason::SilentInstrument { instrument: "supply".into(), silent_for: Some(TimeSpan::from_secs(40)) }
    );
}

/// Simulates thirty days in which four loggers each give a reading every ten seconds.
#[test]
#[ignore = "slow: simulates thirty days"]
fn an_excursion_on_the_second_day_stands_in_the_finding_on_the_last() {
    const INTERVAL: TimeSpan = TimeSpan::from_secs(10);
    const KEPT: u64 = 360;
    let ids = ["a", "b", "c", "d"];
    let mut plan: Plan = plan(&ids);
    plan.requirements = vec![storage(Subject::EachInstrument), storage(Subject::Consensus)];
    for planned in plan.instruments.values_mut() {
        planned.probe_interval = Some(INTERVAL);
    }
    let total = 30 * 24 * 360_u64;
    let temperature = |round: u64| if (10_000..12_000).contains(&round) { 20.0 } else { 5.0 };
    let mut memory = Carryover::default();
    let mut sizes = Vec::new();
    let mut last = None;
    // The finding is computed every half hour, from the readings of the last hour.
    for round in (0..=total).step_by(180) {
        let kept = (round + 1).saturating_sub(KEPT)..=round;
        let observed = ids.map(|id| {
            let mut series = temperatures(&kept.clone().map(temperature).collect::<Vec<_>>(), 0.17);
            series.times = kept.clone().map(|round| START + round * INTERVAL).collect();
            of_series(id, series)
        });
        let clock = Clock { since: START, now: START + round * INTERVAL, has_ended: false };
        let (finding, next) = conclude_running(&plan, &observed, &[], clock, &memory);
        memory = next;
        last = Some(finding);
        sizes.push(serde_json::to_vec(&memory).unwrap().len());
    }
    let finding = last.unwrap();
    assert_eq!(finding.verdict, Verdict::Falsified);
    for requirement in &finding.requirements {
        for subject in &requirement.subjects {
            assert_eq!(
                (subject.excursion_count, subject.unassessed),
                (1, TimeSpan::ZERO),
                "{}",
                subject.subject
            );
            assert_eq!(subject.assessed, (total * INTERVAL));
            assert_eq!(subject.greatest.unwrap().value, 20.0);
        }
    }
    let after_two_days = sizes[96];
    let at_the_end = sizes[sizes.len() - 1];
    assert!(at_the_end < after_two_days * 11 / 10, "{after_two_days} bytes became {at_the_end}");
}

#[test]
fn a_record_shorter_than_the_window_of_a_mean_kinetic_temperature_violates_none() {
    let warm = temperatures(&[10.0; 120], 0.1);
    let finding = decide(storage(Subject::EachInstrument), &[of_series("a", warm)]);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
}

#[test]
fn what_comes_late_is_not_passed_over() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }];
    plan.instruments.get_mut("a").unwrap().probe_interval = Some(MINUTE);
    let mut memory = Carryover::default();
    let mut verdict = None;
    for round in 0..60_u64 {
        let now = START + round * MINUTE;
        let kept: Vec<f64> = (0..=round).map(|minute| minute as f64).collect();
        let usual = of_series("a", at(&kept, &vec![5.0; kept.len()]));
        let mut observed = vec![Observed { time: START, ..usual }];
        if round >= 50 {
            // Add readings that were taken in the sixth minute but do not arrive until minute 50.
            observed.push(Observed {
                time: START + 50 * MINUTE,
                ..of_series("a", at(&[5.5, 6.0], &[12.0, 12.0]))
            });
        }
        let (finding, next) =
            conclude_running(&plan, &observed, &[], Clock { since: START, now, has_ended: false }, &memory);
        (memory, verdict) = (next, Some(finding.verdict));
        if round == 49 {
            assert_eq!(verdict, Some(Verdict::Verified));
        }
    }
    assert_eq!(verdict, Some(Verdict::Inconclusive));
}

#[test]
fn a_permitted_excursion_that_is_read_again_in_each_round_stays_permitted() {
    for of in [Subject::EachInstrument, Subject::Consensus] {
        let mut plan = plan(&["a", "b"]);
        let mut asked = storage(of);
        asked.allow[0].kinetic = None;
        plan.requirements = vec![asked];
        for instrument in plan.instruments.values_mut() {
            instrument.probe_interval = Some(MINUTE);
        }
        let mut memory = Carryover::default();
        let mut kept: Vec<Observed> = Vec::new();
        for round in 2..60_u64 {
            let now = START + round * MINUTE;
            // Each round reads the whole file again.
            let minutes: Vec<f64> = (0..=round).map(|minute| minute as f64).collect();
            for (id, offset) in [("a", 0.0), ("b", 0.1)] {
                let value = |minute: &f64| if (10.0..15.0).contains(minute) { 10.0 } else { 5.0 } + offset;
                let values: Vec<f64> = minutes.iter().map(value).collect();
                kept.push(Observed { time: now, ..of_series(id, at(&minutes, &values)) });
            }
            kept.drain(..kept.len().saturating_sub(24));
            let clock = Clock { since: START, now, has_ended: false };
            let (finding, next) = conclude_running(&plan, &kept, &[], clock, &memory);
            memory = next;
            assert_eq!(finding.verdict, Verdict::Verified, "{of:?} {round}: {:?}", only(&finding).subjects);
        }
    }
}

/// Generates a piecewise linear curve as its corner points, each a pair of minute and value.
fn corners() -> impl Strategy<Value = Vec<(f64, f64)>> {
    prop::collection::vec(
        (1.0..10.0_f64, prop_oneof![3 => 3.0..7.5_f64, 1 => 7.0..9.0_f64, 1 => 1.0..20.0_f64]),
        20..60,
    )
    .prop_map(|steps| {
        let mut now = 0.0;
        steps
            .into_iter()
            .map(|(step, value)| {
                now += step;
                (now, value)
            })
            .collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn what_nobody_saw_is_never_verified(course in corners(), from in 0.0..0.8_f64, both in any::<bool>()) {
        let until = course[course.len() - 1].0;
        let hours = (until / 60.0).ceil() as u64;
        // Remove an interval somewhere in the record that is longer than the maximum gap of 15 minutes.
        let start = from * until;
        let end = from * until + 16.0;
        let left: Vec<(f64, f64)> =
            course.iter().copied().filter(|(minute, _)| !(start..end).contains(minute)).collect();
        let (minutes, values): (Vec<f64>, Vec<f64>) = left.into_iter().unzip();
        let of = if both { Subject::Consensus } else { Subject::EachInstrument };
        let is_cut = minutes.windows(2).any(|pair| pair[1] - pair[0] > 15.0)
            || minutes.first().is_none_or(|first| *first > 15.0)
            || minutes.last().is_none_or(|last| hours as f64 * 60.0 - last > 15.0);
        prop_assume!(is_cut);
        let observed = ["a", "b", "c"].map(|id| of_series(id, at(&minutes, &values)));
        prop_assert_ne!(decide(strict(of, hours), &observed).verdict, Verdict::Verified);
    }

    #[test]
    fn looking_more_often_turns_no_answer_into_its_opposite(course in corners(), parts in 2..12_usize) {
        let hours = (course[course.len() - 1].0 / 60.0).ceil() as u64;
        let (minutes, values): (Vec<f64>, Vec<f64>) = course.iter().copied().unzip();
        let dense: Vec<(f64, f64)> = course
            .windows(2)
            .flat_map(|pair| {
                let ((a, x), (b, y)) = (pair[0], pair[1]);
                (0..parts).map(move |i| {
                    let share = i as f64 / parts as f64;
                    (a + share * (b - a), x + share * (y - x))
                })
            })
            .chain(course.last().copied())
            .collect();
        let (more, between): (Vec<f64>, Vec<f64>) = dense.into_iter().unzip();
        let verdict = |minutes: &[f64], values: &[f64]| {
            decide(strict(Subject::EachInstrument, hours), &[of_series("a", at(minutes, values))]).verdict
        };
        let both = [verdict(&minutes, &values), verdict(&more, &between)];
        prop_assert!(!(both.contains(&Verdict::Verified) && both.contains(&Verdict::Falsified)), "{both:?}");
    }

    #[test]
    fn order_time_and_unit_change_nothing(
        courses in prop::collection::vec(corners(), 2..4),
        shift in -1_000_000_i64..1_000_000,
        rotation in 1..3_usize,
    ) {
        let ids = ["a", "b", "c"];
        let hours = 10;
        let series: Vec<Series> = courses
            .iter()
            .map(|course| {
                let (minutes, values): (Vec<f64>, Vec<f64>) = course.iter().copied().unzip();
                at(&minutes, &values)
            })
            .collect();
        for of in [Subject::EachInstrument, Subject::Consensus] {
            let observed = |change: &dyn Fn(&Series) -> Series| -> Vec<Observed> {
                ids.iter().zip(&series).map(|(id, series)| of_series(id, change(series))).collect()
            };
            let answers = |asked: Requirement, observed: &[Observed]| {
                let finding = decide(asked, observed);
                let subjects = only(&finding).subjects.iter();
                let mut decisions: Vec<(String, Decision)> =
                    subjects.map(|subject| (subject.subject.to_string(), subject.decision)).collect();
                decisions.sort();
                (finding.verdict, decisions)
            };
            let plain = answers(strict(of, hours), &observed(&Series::clone));
            let mut turned = observed(&Series::clone);
            let by = rotation % turned.len();
            turned.rotate_left(by);
            prop_assert_eq!(&answers(strict(of, hours), &turned), &plain);
            let later = observed(&|series| Series {
                times: series.times.iter().map(|time| shifted_by(*time, shift)).collect(),
                ..series.clone()
            });
            let asked = strict(of, hours);
            let moved = |time: Option<Timestamp>| time.map(|time| shifted_by(time, shift));
            let asked = Requirement { from: moved(asked.from), until: moved(asked.until), ..asked };
            prop_assert_eq!(&answers(asked, &later), &plain);
            let kelvin = observed(&|series| Series {
                unit: "K".to_owned(),
                values: series.values.iter().map(|value| value + 273.15).collect(),
                ..series.clone()
            });
            prop_assert_eq!(&answers(strict(of, hours), &kelvin), &plain);
        }
    }
}

#[test]
fn unknown_accuracy_confirms_nothing() {
    for of in [Subject::EachInstrument, Subject::Consensus] {
        let observed =
            ["a", "b", "c"].map(|id| of_series(id, temperatures(&[7.9, 7.901, 7.9, 7.901], f64::NAN)));
        let finding = decide(Requirement { allow: Vec::new(), ..storage(of) }, &observed);
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{of:?}");
    }
}

#[test]
fn repeated_readings_of_one_item_are_judged_by_their_mean() {
    let mass = |max: f64, of: Subject| {
        let mut readings = at(&[0.0; 6], &[51.2515, 51.2557, 51.2534, 51.2503, 51.2545, 51.2526]);
        readings.uncertainties = vec![0.001];
        let asked = Requirement { min: None, max: Some(max), from: None, until: None, ..strict(of, 0) };
        decide(asked, &[of_series("a", readings)]).verdict
    };
    for of in [Subject::EachInstrument, Subject::Consensus] {
        // The mean of the readings is 51.2530 ± 0.0026.
        assert_eq!(mass(51.2540, of), Verdict::Inconclusive);
        assert_eq!(mass(51.2560, of), Verdict::Verified);
        assert_eq!(mass(51.2500, of), Verdict::Falsified);
    }
}

#[test]
fn time_that_nobody_saw_is_no_warm_time() {
    // One reading, 20 hours without readings, then four hours at 12 °C. The day's mean kinetic temperature is
    // unknown.
    let minutes: Vec<f64> =
        std::iter::once(0.0).chain((0..49).map(|i| 1200.0 + 5.0 * f64::from(i))).collect();
    let finding = decide(
        Requirement { max_gap: Some(15 * MINUTE), ..storage(Subject::EachInstrument) },
        &[of_series("a", at(&minutes, &[12.0; 50]))],
    );
    assert_eq!(finding.verdict, Verdict::Inconclusive);
}

#[test]
fn instruments_with_different_intervals_keep_a_complete_summary() {
    let mut plan = plan(&["quick", "slow"]);
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }];
    let mut memory = Carryover::default();
    let mut verdicts = Vec::new();
    for (id, interval) in [("quick", 10), ("slow", 30)] {
        plan.instruments.get_mut(id).unwrap().probe_interval = Some(interval * SECOND);
    }
    for round in 0..400_u64 {
        let now = START + round * 30 * SECOND;
        // Only the last 60 readings of each instrument are available. For the instrument that is read more
        // often, they cover ten minutes.
        let kept = |interval: u64| {
            let last = round * 30 / interval;
            let seconds: Vec<u64> = (last.saturating_sub(59)..=last).map(|i| i * interval).collect();
            at(&seconds.iter().map(|s| *s as f64 / 60.0).collect::<Vec<_>>(), &vec![5.0; seconds.len()])
        };
        let observed = [of_series("quick", kept(10)), of_series("slow", kept(30))];
        let (finding, next) =
            conclude_running(&plan, &observed, &[], Clock { since: START, now, has_ended: false }, &memory);
        memory = next;
        verdicts.push(finding.verdict);
    }
    assert!(verdicts.iter().all(|verdict| *verdict == Verdict::Verified));
}
