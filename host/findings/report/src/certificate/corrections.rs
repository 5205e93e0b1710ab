//! Turns the errors of a certificate into the corrections that a later inquiry adds to the item's readings.
//!
//! A correction depends only on the indication. A sweep may visit one value several times, for example on the
//! way up and on the way down. Such points become one correction, whose uncertainty includes their spread.

use inquisitor_manifest::spec::CalibrationPoint;
use inquisitor_model::format;
use inquisitor_statistics::coverage::Uncertainty;
use serde_json::Value;

use super::point::{Compared, level};

/// Returns the corrections in ascending order of the indication. `unit` is the unit of the points.
pub(super) fn corrections(points: &[Compared], unit: &str) -> Vec<CalibrationPoint> {
    let mut groups: Vec<(Vec<Value>, Vec<&Compared>)> = Vec::new();
    for point in points {
        let level = level(point, unit);
        match groups.iter_mut().find(|(known, _)| *known == level) {
            Some((_, members)) => members.push(point),
            None => groups.push((level, vec![point])),
        }
    }
    let mut groups: Vec<Vec<&Compared>> = groups.into_iter().map(|(_, members)| members).collect();
    groups.sort_by(|a, b| mean_indication(a).total_cmp(&mean_indication(b)));
    // A coarse or stuck display shows the same value at different levels.
    let alike = groups.chunk_by(|a, b| mean_indication(a) == mean_indication(b));
    alike.map(|groups| merged(&groups.concat())).collect()
}

fn mean_indication(points: &[&Compared]) -> f64 {
    points.iter().map(|point| point.indication).sum::<f64>() / points.len() as f64
}

fn merged(points: &[&Compared]) -> CalibrationPoint {
    let greatest = |of: fn(&Compared) -> f64| points.iter().map(|point| of(point)).fold(f64::MIN, f64::max);
    let highest = greatest(Compared::error);
    let lowest = -greatest(|point| -point.error());
    // The error may lie anywhere between the two, so its distribution is rectangular (GUM 4.3.7).
    let spread = Uncertainty::known((highest - lowest) / 12.0_f64.sqrt());
    let standard = Uncertainty::known(greatest(|point| point.uncertainty().standard)).and(spread).standard;
    let coverage_factor = greatest(Compared::coverage_factor);
    let correction = -f64::midpoint(lowest, highest);
    let expanded = coverage_factor * standard;
    // Use the figures as the pages print them, so that a reader can repeat a correction from the paper.
    let (printed_correction, printed_uncertainty) = format::with_uncertainty(correction, expanded);
    CalibrationPoint {
        at: mean_indication(points),
        correction: printed_correction.parse().unwrap_or(correction),
        expanded_uncertainty: printed_uncertainty.parse().unwrap_or(expanded),
        coverage_factor: (coverage_factor * 100.0).round() / 100.0,
    }
}
