//! Tests how the answer to a requirement is worded: its digits, its unit, and the order of its facts.

use inquisitor_manifest::spec::{Allowance, DecisionRule, Subject};
use inquisitor_model::alarm::{Pause, Signature, mark_pauses};
use inquisitor_report::wording::{Reader, answer, rule};
use inquisitor_values::TimeSpan;

use crate::common::{Case, MINUTE, START, loggers};

/// The standard uncertainty of a logger that states ± 0.5 K.
const HALF_A_KELVIN: f64 = 0.288_675_134_594_812_9;

/// Returns `length` readings of 5 °C, except within `runs`. Each run is a start index, a length and a value.
fn record(length: usize, runs: &[(usize, usize, f64)]) -> Vec<f64> {
    let mut values = vec![5.0; length];
    for (first, length, value) in runs {
        values[*first..first + length].fill(*value);
    }
    values
}

/// Returns two lines: the short answer to the first requirement, and the first reason that the finding
/// stores.
fn answer(case: &Case) -> String {
    format!("{}\n{}\n", answer::short(&case.finding.requirements[0], Reader::STORED), case.finding.reasons[0])
}

fn answers(cases: &[Case]) -> String {
    cases.iter().map(answer).collect::<Vec<_>>().join("\n")
}

#[test]
fn an_answer_names_its_instruments_its_period_and_its_rule() {
    let steady = record(73, &[]);
    let all = [("a", &steady[..]), ("b", &steady), ("c", &steady)];
    insta::assert_snapshot!(answers(&[
        loggers(&all[..2], 1, 0.17, |_, _| ()),
        loggers(&[("a", &record(73, &[(30, 11, 12.0)]))], 1, 0.17, |_, _| ()),
        loggers(&all, 1, 0.17, |asked, _| {
            asked.of = Some(Subject::Consensus);
            asked.instruments = vec!["b".into(), "c".into()];
        }),
        loggers(&all[..1], 1, 0.17, |asked, series| {
            asked.decision = DecisionRule::SimpleAcceptance;
            series.uncertainties.clear();
        }),
        loggers(&[("a", &[3.0, 9.5, 5.0])], 1, 0.17, |_, series| series.times.clear()),
    ]));
}

#[test]
fn figures_never_contradict_the_verdict() {
    let at_most = |max: f64, value: f64, uncertainty: f64| {
        loggers(&[("a", &[value; 61])], 1, uncertainty, |asked, _| (asked.min, asked.max) = (None, Some(max)))
    };
    insta::assert_snapshot!(answers(&[
        at_most(10_000_000.1, 10_000_000.5, 0.01),
        at_most(1_000.000_45, 1_000.000_447, 0.000_05),
        // A limit is shown with all the digits that the user wrote.
        loggers(&[("a", &[5.0; 9])], 1, 0.1, |asked, _| (asked.min, asked.max) =
            (Some(1.999_999_7), Some(8.000_000_3))),
        // A peak is shown with all the digits that the instrument reported.
        loggers(&[("a", &[100.0001, 100.0102, 100.0003])], 1, 0.0002, |asked, series| {
            series.unit = "g".into();
            (asked.unit, asked.min, asked.max) = (None, None, Some(100.002));
        }),
        // The readings stay at 12 °C for two hours and eight seconds, and the allowance permits two hours.
        loggers(&[("a", &[12.0; 122])], 1, 0.1, |asked, series| {
            series.times[121] = START + 120 * MINUTE + TimeSpan::from_secs(8);
            let longest = Some(120 * MINUTE);
            asked.allow = vec![Allowance { up_to: Some(15.0), longest, ..Allowance::default() }];
        }),
    ]));
}

#[test]
fn limits_and_readings_appear_in_the_unit_of_the_limits() {
    insta::assert_snapshot!(answer(&loggers(
        &[("a", &record(20, &[(5, 3, 10.0)]))],
        10,
        HALF_A_KELVIN,
        |asked, _| {
            (asked.unit, asked.min, asked.max) = (Some("[degF]".into()), Some(0.0), Some(46.4));
        }
    )));
}

#[test]
fn the_headline_names_the_worst_excursion_outside_pauses() {
    let headline = |a: &[(usize, usize, f64)], b: &[(usize, usize, f64)]| {
        let mut case = loggers(&[("a", &record(60, a)), ("b", &record(60, b))], 1, HALF_A_KELVIN, |_, _| ());
        let signature =
            Signature { key: "k".into(), name: "Ada".into(), reason: "cleaning".into(), at: START };
        let pause = Pause {
            id: 1,
            from: START + 10 * MINUTE,
            until: START + 13 * MINUTE,
            subjects: vec!["a".into()],
            signature,
        };
        mark_pauses(&mut case.finding, &[pause]);
        answer::short(&case.finding.requirements[0], Reader::STORED)
    };
    let cleaning = (10, 3, 21.0);
    let real = (30, 10, 11.0);
    let headlines =
        [headline(&[cleaning], &[real]), headline(&[cleaning], &[]), headline(&[cleaning, real], &[])];
    insta::assert_snapshot!(headlines.join("\n"));
}

#[test]
fn the_rule_is_printed_with_its_numbers() {
    let values = record(200, &[(20, 6, 12.0), (80, 6, 12.0), (140, 6, 12.0)]);
    let case = loggers(&[("a", &values)], 10, HALF_A_KELVIN, |asked, _| {
        let in_total = Some(240 * MINUTE);
        asked.allow = vec![Allowance { up_to: Some(15.0), in_total, ..Allowance::default() }];
    });
    insta::assert_snapshot!(rule::steps(&case.finding.requirements[0]).join("\n"));
}
