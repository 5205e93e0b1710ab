//! The parts of a finding that a page shows.

use inquisitor_decision::conclude;
use inquisitor_model::files::Zone;
use inquisitor_report::{Audience, Overview, Plot, Times, word};
use inquisitor_values::Timestamp;

use crate::common::{Case, MINUTE, START, fridge, interrupted, logger, measured};

fn plot(case: &Case) -> Plot {
    Plot::of(
        Plot::quantities(&case.finding)[0],
        Timestamp::MIN..=Timestamp::MAX,
        &case.finding,
        &case.numbers(),
    )
}

fn values(plot: &Plot) -> impl Iterator<Item = f64> {
    plot.lines.iter().flat_map(|line| &line.points).filter_map(|(_, value)| *value)
}

#[test]
fn an_overview_has_the_words_of_the_terminal() {
    let overview =
        |case: &Case| Overview::of(&case.input().summary(), Audience::Manifest, &Times::as_written());
    let failed = overview(&fridge());
    assert!(
        failed.headlines[0].starts_with("Does not conform") && failed.text.contains(&failed.headlines[0]),
        "{failed:?}"
    );
    assert!(overview(&measured()).headlines[0].contains('±'));
}

#[test]
fn a_plot_has_the_limits_the_excursion_and_the_peak() {
    let plot = plot(&fridge());
    assert_eq!(plot.levels, [(8.0, "max 8 °C".to_owned()), (2.0, "min 2 °C".to_owned())]);
    assert_eq!((plot.excursions.len(), values(&plot).reduce(f64::max)), (1, Some(13.0)));
}

#[test]
fn a_plot_includes_the_time_that_was_not_seen() {
    let plot = plot(&interrupted());
    assert!(plot.period.unwrap().0 < plot.lines[0].points[0].0 && !plot.gaps.is_empty(), "{plot:?}");
}

#[test]
fn a_long_record_keeps_its_spike_and_a_zoom_has_every_reading() {
    let readings: Vec<f64> =
        (0..20_000).map(|row| if row == 12_345 { 30.0 } else { 5.0 + f64::from(row % 7) / 10.0 }).collect();
    let case = logger(&readings, Zone::OwnOffset, |_| {});
    let whole = plot(&case);
    assert!(whole.is_reduced && values(&whole).count() <= 2000 && values(&whole).any(|value| value == 30.0));
    let part = Plot::of("temperature", START..=START + 600 * MINUTE, &case.finding, &case.numbers());
    assert!(!part.is_reduced && part.readings > 1 && part.readings == values(&part).count(), "{part:?}");
}

#[test]
fn rows_without_times_are_numbered_also_without_a_requirement() {
    let mut case = logger(&[4.0, 5.0, 6.0], Zone::NoTimes, |plan| plan.requirements.clear());
    case.observed[0].observation.series[0].times.clear();
    case.finding = word(conclude(&case.plan, &case.observed, &[]));
    assert_eq!(plot(&case).lines[0].points, [(1.0, Some(4.0)), (2.0, Some(5.0)), (3.0, Some(6.0))]);
}
