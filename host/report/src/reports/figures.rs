//! The results: estimates and their uncertainty budgets, derived quantities, charts, tests.

use std::collections::BTreeSet;

use inquisitor_findings::answer::difference_unit;
use inquisitor_findings::finding::{BudgetLine, DerivedFinding, Estimate, Finding, Source};
use inquisitor_findings::format;
use inquisitor_findings::numbers::Numbers;
use inquisitor_manifest::spec::{ChartKind, Parameters, Visualization};

use super::{heading, section};
use crate::chart::{Chart, chart, chart_file_names};
use crate::document::Block;
use crate::text;
use crate::{ReportError, ReportInput};

/// From this number on, degrees of freedom are shown as infinite: they change no digit of a coverage factor.
const MANY: f64 = 1000.0;

/// Quantities whose course a compliance report shows.
const MAX_COURSES: usize = 10;

/// Estimates of quantities that the instruments measured at one place. A mean over different places says nothing.
fn together(finding: &Finding) -> impl Iterator<Item = &Estimate> {
    finding.estimates.iter().filter(|one| !text::is_of_places(finding, &one.quantity))
}

pub(super) fn estimates(blocks: &mut Vec<Block>, finding: &Finding) {
    let row = |estimate: &Estimate| {
        let value = format::plus_minus(estimate.value, estimate.expanded_uncertainty, &estimate.unit);
        let over_time = |value: f64| {
            if estimate.course.is_empty() { String::new() } else { format::significant(value, 4) }
        };
        vec![
            estimate.quantity.clone(),
            value,
            match (estimate.coverage_factor, text::interval(estimate)) {
                (_, Some(interval)) => interval,
                (Some(k), None) => format!("k = {}", format::significant(k, 3)),
                (None, None) => "no interval".to_owned(),
            },
            over_time(estimate.least.value),
            over_time(estimate.greatest.value),
            over_time(estimate.latest.value),
            estimate.method.clone(),
            estimate.readings.to_string(),
        ]
    };
    let header = [
        ("Quantity", false),
        ("Mean ± expanded uncertainty (95 %)", true),
        ("Coverage", false),
        ("Least", true),
        ("Greatest", true),
        ("Latest", true),
        ("Method", false),
        ("Readings", true),
    ];
    section(blocks, "Estimates", &header, together(finding).map(row).collect());
    let rows =
        finding.undetermined.iter().map(|one| vec![one.quantity.clone(), one.reason.clone()]).collect();
    section(blocks, "Not determined", &[("Quantity", false), ("Reason", false)], rows);
}

pub(super) fn derived(blocks: &mut Vec<Block>, finding: &Finding) {
    let row = |one: &DerivedFinding| {
        let (value, monte_carlo) = match &one.result {
            Some(result) => {
                let (low, high) = result.monte_carlo.interval;
                let ends = format!("{} to {}", format::significant(low, 5), format::significant(high, 5));
                (
                    format::plus_minus(result.value, Some(result.expanded_uncertainty), &one.unit),
                    format::with_unit(&ends, &one.unit),
                )
            }
            None => {
                let why = one.refused.as_deref().unwrap_or("there is no result");
                (format!("not calculated: {why}"), String::new())
            }
        };
        vec![one.quantity.clone(), one.expression.clone(), value, monte_carlo]
    };
    let header = [
        ("Quantity", false),
        ("Formula", false),
        ("Value ± expanded uncertainty (95 %)", false),
        ("95 % of the Monte Carlo trials", false),
    ];
    section(blocks, "Derived quantities", &header, finding.derived.iter().map(row).collect());
}

/// What each instrument contributed, and how far it is from the estimate.
pub(super) fn contributions(blocks: &mut Vec<Block>, finding: &Finding) {
    let mut rows = Vec::new();
    for estimate in together(finding) {
        for one in &estimate.contributions {
            let unit = difference_unit(&estimate.unit);
            rows.push(vec![
                estimate.quantity.clone(),
                one.instrument.clone(),
                format::plus_minus(one.value, one.expanded_uncertainty, &estimate.unit),
                text::percent(one.weight),
                one.readings.to_string(),
                // Without an uncertainty there is nothing to compare with.
                one.difference_uncertainty
                    .map(|expanded| format::plus_minus(one.difference, Some(expanded), unit))
                    .unwrap_or_default(),
                one.score.map(|score| format::significant(score, 2)).unwrap_or_default(),
                if one.agrees { "yes" } else { "no" }.to_owned(),
            ]);
        }
    }
    let header = [
        ("Quantity", false),
        ("Instrument", false),
        ("Its own value (95 %)", true),
        ("Weight", true),
        ("Readings", true),
        ("Difference from the estimate (95 %)", true),
        ("E_n", true),
        ("Agrees", false),
    ];
    section(blocks, "What each instrument contributed", &header, rows);
}

pub(super) fn agreement(blocks: &mut Vec<Block>, finding: &Finding) {
    let determined = together(finding);
    let rows = determined.filter_map(|estimate| Some((estimate, estimate.heterogeneity.as_ref()?))).map(
        |(estimate, between)| {
            vec![
                estimate.quantity.clone(),
                format::significant(between.q, 4),
                between.degrees_of_freedom.to_string(),
                format::p_value(between.p_value).trim_start_matches("p ").trim_start_matches("= ").to_owned(),
                text::percent(between.i_squared),
                format::significant(between.tau_squared, 3),
                format::significant(between.birge_ratio, 3),
            ]
        },
    );
    let header = [
        ("Quantity", false),
        ("Cochran's Q", true),
        ("Degrees of freedom", true),
        ("p", true),
        ("I²", true),
        ("τ²", true),
        ("Birge ratio", true),
    ];
    section(blocks, "Agreement of the instruments", &header, rows.collect());
}

/// What the uncertainties are made of: of the readings that requirements rest on, of estimates, of derived quantities.
pub(super) fn budget(blocks: &mut Vec<Block>, finding: &Finding) {
    let places = finding.requirements.iter().flat_map(|requirement| {
        requirement.subjects.iter().map(|subject| {
            let of = format!("{} at {}", requirement.quantity, subject.subject);
            (of, &requirement.unit, &subject.budget)
        })
    });
    // If a requirement is judged at each place, no answer rests on the mean over the places.
    let is_of_places = |quantity: &str| {
        let mut asked = finding.requirements.iter().filter(|requirement| requirement.quantity == quantity);
        asked.any(|requirement| requirement.subjects.iter().any(|subject| !subject.budget.is_empty()))
    };
    let estimates = finding.estimates.iter().filter(|one| !is_of_places(&one.quantity));
    let estimates = estimates.map(|one| (one.quantity.clone(), &one.unit, &one.budget));
    let derived = finding.derived.iter();
    let derived =
        derived.filter_map(|one| Some((one.quantity.clone(), &one.unit, &one.result.as_ref()?.budget)));
    let row = |quantity: &str, unit: &str, line: &BudgetLine| {
        let uncertainty = format::significant(line.standard_uncertainty, 2);
        let evaluation = match line.evaluation {
            Source::Readings => "A",
            Source::Other => "B",
        };
        vec![
            quantity.to_owned(),
            line.source.clone(),
            evaluation.to_owned(),
            format::with_unit(&uncertainty, difference_unit(unit)),
            match line.degrees_of_freedom {
                Some(dof) if dof < MANY => format!("{dof:.0}"),
                _ => "∞".to_owned(),
            },
            text::percent(line.share),
        ]
    };
    let rows = places
        .chain(estimates)
        .chain(derived)
        .flat_map(|(quantity, unit, lines)| lines.iter().map(move |line| row(&quantity, unit, line)));
    let header = [
        ("Quantity", false),
        ("Source", false),
        ("Type", false),
        ("Standard uncertainty", true),
        ("Degrees of freedom", true),
        ("Share of the variance", true),
    ];
    section(blocks, "Uncertainty budget", &header, rows.collect());
}

pub(super) fn charts(
    blocks: &mut Vec<Block>,
    input: &ReportInput<'_>,
    numbers: &Numbers<'_>,
) -> Result<(), ReportError> {
    let visualizations = &input.plan.analysis.visualizations;
    if visualizations.is_empty() {
        return Ok(());
    }
    blocks.push(heading("Charts"));
    for (visualization, file) in visualizations.iter().zip(chart_file_names(visualizations)) {
        let Chart { title, svg } = chart(visualization, input.finding, numbers)?;
        blocks.push(Block::Chart { title, file: Some(file), svg });
    }
    Ok(())
}

/// The course of each quantity that has a requirement, with its limits.
pub(super) fn courses(
    blocks: &mut Vec<Block>,
    finding: &Finding,
    numbers: &Numbers<'_>,
) -> Result<(), ReportError> {
    let quantities: BTreeSet<&String> = finding.requirements.iter().map(|asked| &asked.quantity).collect();
    for quantity in quantities.into_iter().take(MAX_COURSES) {
        let parameters = Parameters::from_iter([("quantity".to_owned(), quantity.as_str().into())]);
        let visualization = Visualization { kind: ChartKind::TimeSeries, parameters };
        let Chart { title, svg } = chart(&visualization, finding, numbers)?;
        blocks.push(Block::Chart { title, file: None, svg });
    }
    Ok(())
}

pub(super) fn tests(blocks: &mut Vec<Block>, finding: &Finding) {
    let rows = finding
        .tests
        .iter()
        .map(|test| {
            let figures: Vec<String> = test
                .figures
                .iter()
                .map(|(name, value)| match name.as_str() {
                    "p_value" => format::p_value(*value),
                    _ => format!("{name} = {}", format::significant(*value, 6)),
                })
                .collect();
            let result = match &test.refused {
                Some(why) => format!("not run: {why}"),
                None => test.conclusion.clone(),
            };
            vec![test.test.clone(), test.quantity.clone(), test.groups.join(", "), figures.join(", "), result]
        })
        .collect();
    let header =
        [("Test", false), ("Quantity", false), ("Groups", false), ("Figures", false), ("Result", false)];
    section(blocks, "Statistical tests", &header, rows);
}

pub(super) fn observations(blocks: &mut Vec<Block>, finding: &Finding) {
    let rows = finding
        .observations
        .iter()
        .map(|one| {
            let values: Vec<String> =
                one.values.iter().map(|(value, times)| format!("{value} ({times})")).collect();
            vec![one.instrument.clone(), one.quantity.clone(), one.readings.to_string(), values.join(", ")]
        })
        .collect();
    let header = [
        ("Instrument", false),
        ("Quantity", false),
        ("Readings", true),
        ("Most frequent values (times)", false),
    ];
    section(blocks, "Observations that are not numbers", &header, rows);
}
