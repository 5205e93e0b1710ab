//! The results that no requirement covers: estimates, derived quantities, charts and tests.

use inquisitor_model::finding::{DerivedFinding, Estimate, Finding};
use inquisitor_model::format;

use super::Report;
use crate::document::Block;
use crate::wording::figures::EQUIVALENCE;
use crate::wording::{difference_unit, fields};
use crate::{ReportError, chart, points, text};

/// Returns the estimates, except those that combine instruments at different locations. A mean over different
/// locations is meaningless.
fn together(finding: &Finding) -> impl Iterator<Item = &Estimate> {
    finding.estimates.iter().filter(|one| !text::is_of_places(finding, &one.quantity))
}

impl Report<'_, '_> {
    pub(super) fn estimates(&mut self) {
        let finding = self.finding;
        let row = |estimate: &Estimate| {
            let over_time = |value: f64| {
                if estimate.course.is_empty() { String::new() } else { text::reading_of(estimate, value) }
            };
            vec![
                estimate.quantity.clone(),
                text::estimated(estimate),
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
        let shown = || finding.estimates.iter().filter(|one| !text::is_required(finding, &one.quantity));
        self.section("Estimates", &header, shown().map(row).collect());
        let times = self.times;
        self.note(shown().filter_map(|one| {
            Some(format!(
                "the figures of {} cover only the readings that are kept, since {}",
                one.quantity,
                times.at(one.since?)
            ))
        }));
        let rows = finding
            .undetermined
            .iter()
            .filter(|one| !text::is_required(finding, &one.quantity))
            .map(|one| vec![one.quantity.clone(), fields::undetermined(one, self.reader())])
            .collect();
        self.section("Not determined", &[("Quantity", false), ("Reason", false)], rows);
    }

    pub(super) fn derived(&mut self) {
        let finding = self.finding;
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
                    let why = fields::refused(one, self.reader());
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
        self.section("Derived quantities", &header, points::other_derived(finding).map(row).collect());
    }

    /// Adds a table with each instrument's contribution to an estimate and its difference from that estimate.
    pub(super) fn contributions(&mut self) {
        let finding = self.finding;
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
                    // Omit the difference if it has no uncertainty to compare it with.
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
        self.section("What each instrument contributed", &header, rows);
        let is_compared = together(finding)
            .flat_map(|one| &one.contributions)
            .any(|one| one.difference_uncertainty.is_some());
        self.note(is_compared.then(|| format!("the uncertainty of a difference is {EQUIVALENCE}")));
    }

    pub(super) fn agreement(&mut self) {
        let finding = self.finding;
        let determined = together(finding);
        let rows = determined.filter_map(|estimate| Some((estimate, estimate.heterogeneity.as_ref()?))).map(
            |(estimate, between)| {
                vec![
                    estimate.quantity.clone(),
                    format::significant(between.q, 4),
                    between.degrees_of_freedom.to_string(),
                    format::p_value(between.p_value)
                        .trim_start_matches("p ")
                        .trim_start_matches("= ")
                        .to_owned(),
                    text::percent(between.i_squared),
                    format::significant(between.tau_squared, 3),
                    between.tau_squared_by.clone().unwrap_or_default(),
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
            ("τ² estimated after", false),
            ("Birge ratio", true),
        ];
        self.section("Agreement of the instruments", &header, rows.collect());
    }

    pub(super) fn tests(&mut self) {
        let finding = self.finding;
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
                vec![
                    test.test.clone(),
                    test.quantity.clone(),
                    test.groups.join(", "),
                    figures.join(", "),
                    result,
                ]
            })
            .collect();
        let header =
            [("Test", false), ("Quantity", false), ("Groups", false), ("Figures", false), ("Result", false)];
        self.section("Statistical tests", &header, rows);
    }

    pub(super) fn observations(&mut self) {
        let finding = self.finding;
        let rows = finding
            .observations
            .iter()
            .map(|one| {
                let values: Vec<String> =
                    one.values.iter().map(|(value, times)| format!("{value} ({times})")).collect();
                vec![
                    one.instrument.clone(),
                    one.quantity.clone(),
                    one.readings.to_string(),
                    values.join(", "),
                ]
            })
            .collect();
        let header = [
            ("Instrument", false),
            ("Quantity", false),
            ("Readings", true),
            ("Most frequent values (times)", false),
        ];
        self.section("Observations that are not numbers", &header, rows);
    }

    /// Adds the charts that the manifest asks for.
    pub(super) fn charts(&mut self) -> Result<(), ReportError> {
        let visualizations = &self.input.plan.analysis.visualizations;
        if !visualizations.is_empty() {
            self.heading("Charts");
        }
        for (visualization, file) in visualizations.iter().zip(chart::chart_file_names(visualizations)) {
            let (title, drawing) = chart::draw(visualization, self.input, self.numbers, self.times)?;
            self.blocks.push(Block::Chart { title, file: Some(file), drawing });
        }
        Ok(())
    }
}
