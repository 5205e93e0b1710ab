use inquisitor_model::reading::{Observation, Series};
use inquisitor_values::TimeSpan;

use super::*;

/// The memory that is accounted for one reading, in bytes.
const READING: usize = 256;

fn history(depth: usize) -> History {
    History { kept: KeptRounds::new(depth), ..History::new(&inquisitor_testing::plan("", ""), None) }
}

/// Returns the step and the number of each completed round that is kept.
fn rounds(history: &History) -> Vec<(usize, u32)> {
    history.kept.listed().iter().map(|one| (one.step, one.round)).collect()
}

fn round(position: usize, number: u32, time: Timestamp, readings: usize) -> Round {
    let series = Series {
        quantity: "t".into(),
        unit: "K".into(),
        times: Vec::new(),
        values: vec![0.0; readings],
        uncertainties: Vec::new(),
        confidence: 1.0,
        attributes: BTreeMap::new(),
    };
    let observation = Observation { readings: Vec::new(), series: vec![series] };
    let observed = Observed { instrument: "i".into(), step: "s".into(), time, observation };
    Round {
        position,
        number,
        outcome: Ok(observed),
        failure: None,
        broken_at: None,
        ended: Timestamp::EPOCH,
        reported: Reported::default(),
    }
}

/// Replaces the round's values with numbers that count up from `first`.
fn counting(mut round: Round, first: u32) -> Round {
    let values = &mut round.outcome.as_mut().unwrap().observation.series[0].values;
    *values = (first..).map(f64::from).take(values.len()).collect();
    round
}

fn failed(position: usize, number: u32) -> Round {
    Round {
        position,
        number,
        outcome: Err("gone".into()),
        failure: Some("gone".into()),
        broken_at: None,
        ended: Timestamp::EPOCH,
        reported: Reported::default(),
    }
}

#[test]
fn each_step_keeps_its_last_rounds_failed_ones_included() {
    let mut history = history(3);
    history.push(round(7, 0, Timestamp::EPOCH, 1));
    for number in 0..5 {
        history.push(if number == 3 {
            failed(0, 3)
        } else {
            round(0, number, Timestamp::from_nanos(i64::from(number)), 2)
        });
    }
    assert_eq!(rounds(&history), [(0, 2), (0, 4), (7, 0)]);
    assert_eq!(history.kept.steps[&0].failed, [(3, "gone".to_owned())]);
    assert_eq!((history.kept.bytes_in_use, rounds(&history).len()), (5 * READING, 3));
}

#[test]
fn data_that_did_not_change_are_observed_once() {
    let mut history = history(3);
    for (position, number) in [(0, 0), (0, 1), (0, 2), (0, 3), (0, 4), (1, 0)] {
        history.push(round(position, number, Timestamp::from_nanos(7), 2));
    }
    assert_eq!((rounds(&history), history.kept.bytes_in_use), ([(1, 0)].into(), 2 * READING));
    history.push(round(1, 1, Timestamp::from_nanos(8), 2));
    assert_eq!(rounds(&history), [(1, 0), (1, 1)], "written anew");
}

#[test]
fn past_the_bound_the_oldest_rounds_of_all_steps_go_first_and_the_last_of_each_stays() {
    let mut history = history(100);
    let half = MAX_KEPT / READING / 2;
    history.push(round(0, 0, Timestamp::from_nanos(10), half));
    history.push(round(1, 0, Timestamp::from_nanos(5), 1));
    history.push(round(1, 1, Timestamp::from_nanos(20), half - 1));
    assert_eq!(history.kept.bytes_in_use, MAX_KEPT);
    history.push(round(1, 2, Timestamp::from_nanos(30), 1));
    assert_eq!(rounds(&history), [(0, 0), (1, 1), (1, 2)], "round 0 of the second step is the oldest");
    history.push(round(1, 3, Timestamp::from_nanos(40), MAX_KEPT / READING));
    assert_eq!(rounds(&history), [(0, 0), (1, 3)]);
}

#[test]
fn no_round_is_forgotten_before_the_summary_has_it_when_a_silent_instrument_comes_back() {
    const SECOND: TimeSpan = TimeSpan::SECOND;
    let more = "execution: { history: 16 }\nrequirements: [{ id: r, quantity: t, unit: K, max: 1 }]";
    let plan = inquisitor_testing::plan(", probeInterval: 1s", more);
    for back in 20..36 {
        let mut history = History::new(&plan, Some(Timestamp::EPOCH));
        for number in 0..60 {
            let now = Timestamp::from_secs(number.into());
            history.push(round(0, number, now, 1));
            history.push(if number < back { failed(1, number) } else { round(1, number, now, 2) });
            assert!(
                history.memory.settled().unwrap_or(Timestamp::EPOCH) >= now - 16 * SECOND,
                "{back} {number}"
            );
            history
                .update(
                    &plan,
                    Occasion { now, ..Occasion::default() },
                    &std::sync::atomic::AtomicBool::new(false),
                )
                .unwrap();
        }
    }
}

#[test]
fn pushed_rows_that_are_forgotten_before_the_summary_has_them_are_lost_for_every_later_driver() {
    let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
    let step = plan.steps.iter().position(counts).unwrap();
    let mut history = History::new(&plan, Some(Timestamp::EPOCH));
    history.push(round(step, 0, Timestamp::from_nanos(1), MAX_KEPT / READING));
    history.push(round(step, 1, Timestamp::from_nanos(2), 1));
    history.note_unjudged(&plan, &[]);
    assert_eq!(history.news().of_verdict, None, "other data are read again");
    plan.substrate = Some(Substrate::Push { parameters: Default::default() });
    history.note_unjudged(&plan, &[]);
    let mut later = History::new(&plan, None);
    later.remember(&history.news().of_verdict.unwrap());
    assert_eq!(later.memory.lost.len(), 1);
}

#[test]
fn a_file_with_an_unreadable_row_can_be_mended_but_not_begun_anew() {
    let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
    plan.substrate = Some(Substrate::File { path: "log.csv".into(), parameters: Default::default() });
    let step = plan.steps.iter().position(counts).unwrap();
    for (readings, first, lost) in [(12, 0, 0), (2, 0, 1), (12, 1, 1), (10, 0, 1)] {
        let mut history = History::new(&plan, Some(Timestamp::EPOCH));
        let mut after = |round| {
            history.push(round);
            history.note_unjudged(&plan, &[]);
            (history.memory.behind.len(), history.memory.lost.len())
        };
        assert_eq!(after(round(step, 0, Timestamp::EPOCH, 10)), (0, 0));
        assert_eq!(after(Round { broken_at: Some(Timestamp::from_nanos(1)), ..failed(step, 1) }), (1, 0));
        assert_eq!(after(counting(round(step, 2, Timestamp::from_nanos(2), readings), first)), (0, lost));
    }
}

#[test]
fn rows_without_times_that_come_again_are_no_new_measurements() {
    for (readings, times) in [(40, &[1][..]), (2, &[1, 2])] {
        let mut history = History { rereads: vec![true], ..history(9) };
        history.push(counting(round(0, 0, Timestamp::from_nanos(1), readings), 0));
        history.push(counting(round(0, 1, Timestamp::from_nanos(2), readings), 0));
        assert_eq!(history.into_observed().iter().map(|one| one.time.as_nanos()).collect::<Vec<_>>(), times);
    }
}

#[test]
fn a_file_that_had_no_rows_is_mended_only_with_rows_from_before_it_broke() {
    for (first, is_mended) in [(4, true), (6, false)] {
        let mut history = History { rereads: vec![true], ..history(9) };
        history.push(Round { broken_at: Some(Timestamp::from_nanos(5)), ..failed(0, 0) });
        let mut later = round(0, 1, Timestamp::from_nanos(7), 1);
        later.outcome.as_mut().unwrap().observation.series[0].times = vec![Timestamp::from_nanos(first)];
        history.push(later);
        assert_eq!(history.mended[&0], is_mended);
    }
}

#[test]
fn a_short_history_stays_short_and_gives_the_verdicts_and_alarms_of_a_whole_one() {
    let requirement =
        "requirements: [{ id: r, quantity: t, unit: K, max: 1, decision: { rule: simple_acceptance } }]";
    let plan = inquisitor_testing::plan(", probeInterval: 1s", requirement);
    let (position, step) = plan.steps.iter().enumerate().find(|(_, step)| counts(step)).unwrap();
    let mut histories = [false, true].map(|_| History::new(&plan, Some(Timestamp::EPOCH)));
    let mut verdicts = Vec::new();
    for number in 0..400 {
        let now = Timestamp::from_secs(number.into());
        let mut seen = Vec::new();
        for (history, is_short) in histories.iter_mut().zip([false, true]) {
            let mut round = counting(round(position, number, now, 1), if number == 150 { 2 } else { 0 });
            let observed = round.outcome.as_mut().unwrap();
            observed.instrument = step.action.instrument().unwrap().into();
            observed.step.clone_from(&step.name);
            history.push(Round {
                ended: now,
                reported: Reported { started: now, ..Reported::default() },
                ..round
            });
            // The host is busy for a while, just after the excursion.
            if !(151..190).contains(&number) {
                let occasion = Occasion { now, watch: Some(Default::default()), ..Occasion::default() };
                let verdict = history.update(&plan, occasion, &false.into()).unwrap().verdict;
                seen.push((
                    verdict,
                    std::mem::take(&mut history.transitions),
                    std::mem::take(&mut history.alarm_rounds),
                ));
            }
            if is_short && number >= 100 {
                history.shorten(&plan);
            }
        }
        assert_eq!(seen.first(), seen.last(), "round {number}");
        verdicts.extend(seen.pop().map(|(verdict, _, alarm_rounds)| (verdict.to_string(), alarm_rounds)));
    }
    verdicts.dedup();
    let expected = [("VERIFIED", vec![]), ("FALSIFIED", vec![(position, 150)]), ("FALSIFIED", vec![])];
    assert!(
        verdicts.ends_with(&expected.map(|(verdict, rounds)| (verdict.to_owned(), rounds))),
        "{verdicts:?}"
    );
    assert_eq!(histories.map(|history| rounds(&history).len()), [256, SHORT_DEPTH]);
}
