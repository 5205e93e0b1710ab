//! The summary's table of points.

use std::cmp::Reverse;

use inquisitor_model::finding::{Decision, Finding, PointFinding};
use inquisitor_model::format::counted;
use unicode_width::UnicodeWidthStr;

use super::page::{BAD, DIM, DOUBTFUL, GOOD, INDENT, PLAIN, Page, Piece, name, plain};
use crate::points::{PointTable, decision_at, note_of, phases};
use crate::text::printable;

/// The number of points that are shown for a phase. There are more only if more points do not conform.
const MAX_POINTS: usize = 20;

pub(super) fn all(page: &mut Page, finding: &Finding) {
    for phase in phases(finding) {
        page.section("Points", &name(&phase[0].phase));
        let shown = most_important(&phase);
        let omitted = phase.len() - shown.len();
        let tables = PointTable::fitted(finding, &shown, page.width - INDENT);
        for (position, part) in tables.iter().enumerate() {
            if position > 0 {
                page.text.push('\n');
            }
            write(page, part);
        }
        if omitted > 0 {
            page.line(INDENT, INDENT, &[(DIM, format!("and {}", counted(omitted, "more point")))]);
        }
        if let Some(note) = note_of(&tables) {
            page.line(INDENT, INDENT, &[(DIM, note)]);
        }
    }
}

/// Returns every point that does not conform. Undecided points, and then the others, fill the list up to
/// [`MAX_POINTS`].
fn most_important<'a>(points: &[&'a PointFinding]) -> Vec<&'a PointFinding> {
    let failing = points.iter().filter(|point| decision_at(point) == Some(Decision::DoesNotConform)).count();
    let mut shown = points.to_vec();
    shown.sort_by_key(|point| Reverse(decision_at(point)));
    shown.truncate(MAX_POINTS.max(failing));
    shown.sort_by_key(|point| point.number);
    shown
}

fn write(page: &mut Page, table: &PointTable) {
    let widths = table.widths();
    let names: Vec<String> = table.columns.iter().map(|column| column.name.clone()).collect();
    let header: Vec<Piece> = aligned(table, &widths, &names).into_iter().map(|text| (DIM, text)).collect();
    page.unbroken_line(&header);
    for row in &table.rows {
        let mut pieces: Vec<Piece> = aligned(table, &widths, &row.cells).into_iter().map(plain).collect();
        if let Some((style, _)) = pieces.last_mut() {
            *style = match row.decision {
                None => PLAIN,
                Some(Decision::Conforms) => GOOD,
                Some(Decision::Undecided) => DOUBTFUL,
                Some(Decision::DoesNotConform) => BAD,
            };
        }
        page.unbroken_line(&pieces);
    }
}

/// Puts spaces before each cell. Only the last column has text, so no cell needs spaces after it.
fn aligned(table: &PointTable, widths: &[usize], cells: &[String]) -> Vec<String> {
    let mut aligned = Vec::new();
    for ((cell, column), width) in cells.iter().zip(&table.columns).zip(widths) {
        let cell = printable(cell);
        let padding = if column.is_number { width - cell.width() } else { 0 };
        aligned.push(format!("{}{cell}", " ".repeat(INDENT + padding)));
    }
    aligned
}
