//! The figures of each requirement.

use inquisitor_findings::finding::{Decision, Finding, RequirementFinding};
use inquisitor_findings::format;

use super::page::{BAD, DIM, DOUBTFUL, GOOD, INDENT, MAX_LINES, Page, Piece, name, plain};
use crate::Audience;
use crate::key_figures::{self, KeyFigures};
use crate::text::printable;
use crate::times::Times;
use crate::verdict::worst_first;
use crate::wording::{self, Reader, Scale, answer};

/// The maximum number of reasons shown for one requirement. The reports have them all.
const MAX_REASONS: usize = 5;

pub(super) fn all(page: &mut Page, finding: &Finding, audience: Audience, times: &Times) {
    for asked in worst_first(finding).into_iter().take(MAX_LINES) {
        one(page, asked, audience, times);
    }
    page.rest(finding.requirements.len(), "requirement", "requirements");
}

fn one(page: &mut Page, asked: &RequirementFinding, audience: Audience, times: &Times) {
    let id = if asked.id == asked.quantity { String::new() } else { format!("{}: ", name(&asked.id)) };
    page.section(
        "Requirement",
        &printable(&format!("{id}{} {}", name(&asked.quantity), answer::limits(asked))),
    );
    if let Some(period) = key_figures::period(asked, times) {
        let zone = if times.is_as_written() { ", times as written" } else { "" };
        page.line(INDENT, 2 * INDENT, &[(DIM, format!("{period}{zone}"))]);
    }
    let scale = Scale::of(asked);
    let figures = KeyFigures::of(asked, &scale);
    page.columns(
        &figures.iter().map(|one| row(one, &scale)).collect::<Vec<_>>(),
        "instrument",
        "instruments",
    );

    let reader = Reader::new(audience, times);
    let headline = answer::short(asked, reader);
    let mut reasons = Vec::new();
    for one in &figures {
        for reason in wording::subject::reasons(one.subject, &scale, reader) {
            // Skip a reason that the headline, a few lines above, already gives.
            if !headline.ends_with(&reason) {
                reasons.push((&one.subject.subject, reason));
            }
        }
    }
    for (subject, reason) in reasons.iter().take(MAX_REASONS) {
        let subject = if figures.len() > 1 { format!("{}: ", name(subject)) } else { String::new() };
        page.line(INDENT, 2 * INDENT, &[plain(format!("- {subject}{}", printable(reason)))]);
    }
    if reasons.len() > MAX_REASONS {
        let more = format::counted(reasons.len() - MAX_REASONS, "more reason");
        page.line(INDENT, INDENT, &[(DIM, format!("and {more}"))]);
    }
    let method = [answer::rule_in_words(asked)].into_iter().chain(key_figures::about_means(asked, times));
    method.for_each(|line| page.line(INDENT, 2 * INDENT, &[(DIM, printable(&line).into_owned())]));
}

/// Returns the row that shows the decision and the key figures for one instrument.
fn row(figures: &KeyFigures<'_>, scale: &Scale) -> Vec<Piece> {
    let subject = figures.subject;
    let (style, mark) = match subject.decision {
        Decision::Conforms => (GOOD, "✓"),
        Decision::Undecided => (DOUBTFUL, "?"),
        Decision::DoesNotConform => (BAD, "✗"),
    };
    let labelled =
        |label: &str, number: String| format!("{label} {}", format::with_unit(&number, scale.unit()));
    let troubles = [
        figures.out_of_range().map(|amount| format!("{amount} out of range")),
        figures.unseen().map(|time| format!("{time} not seen")),
    ];
    let cells = [
        figures.range(),
        figures.mean().map(|mean| labelled("mean", mean)),
        figures.kinetic_temperature().map(|kinetic| labelled("MKT", kinetic)),
        troubles.into_iter().flatten().reduce(|a, b| format!("{a}, {b}")),
    ];
    let cells = cells.into_iter().flatten().map(|cell| plain(printable(&cell)));
    [(style, format!("{mark} {}", subject.decision.name())), plain(name(&subject.subject))]
        .into_iter()
        .chain(cells)
        .collect()
}
