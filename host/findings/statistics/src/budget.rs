//! The uncertainty budget: the components of an uncertainty, and the share of each.

use inquisitor_model::finding::{BudgetLine, BudgetSource, Source};

use crate::arithmetic::{self, Squared};
use crate::coverage::Uncertainty;

/// Returns a line without its share, which [`with_shares`] computes.
pub fn budget_line(source: BudgetSource, evaluation: Source, part: Uncertainty) -> BudgetLine {
    BudgetLine {
        source: String::new(),
        source_detail: Some(source),
        evaluation,
        standard_uncertainty: part.standard,
        degrees_of_freedom: Some(part.degrees_of_freedom).filter(|dof| dof.is_finite()),
        share: 0.0,
    }
}

/// Drops the lines without uncertainty, computes the share of each remaining line, and sorts the lines by
/// share, largest first.
pub fn with_shares(mut lines: Vec<BudgetLine>) -> Vec<BudgetLine> {
    lines.retain(|line| line.standard_uncertainty > 0.0);
    let largest = lines.iter().map(|line| line.standard_uncertainty).fold(0.0, f64::max);
    let square = |line: &BudgetLine| (line.standard_uncertainty / largest).squared();
    let total = arithmetic::sum(lines.iter().map(square));
    for line in &mut lines {
        line.share = square(line) / total;
    }
    lines.sort_by(|a, b| b.share.total_cmp(&a.share));
    lines
}

/// Like [`with_shares`], but for a known combined uncertainty `total`. If the lines do not add up
/// to `total`, adds a line for the difference, with `rest` as its source.
pub fn combining_to(total: f64, mut lines: Vec<BudgetLine>, rest: BudgetSource) -> Vec<BudgetLine> {
    lines.retain(|line| line.standard_uncertainty > 0.0);
    if total == 0.0 || !total.is_finite() {
        return Vec::new();
    }
    lines.iter_mut().for_each(|line| line.share = (line.standard_uncertainty / total).squared());
    let share = 1.0 - arithmetic::sum(lines.iter().map(|line| line.share));
    if share.abs() > 1e-6 {
        let part = Uncertainty::known(total * share.abs().sqrt());
        lines.push(BudgetLine { share, ..budget_line(rest, Source::Other, part) });
    }
    lines.sort_by(|a, b| b.share.total_cmp(&a.share));
    lines
}
