//! What was asked, with its answers: requirements and the state over time.

use anstyle::Style;
use inquisitor_findings::finding::{BeliefFinding, Decision, Finding, RequirementFinding, SubjectFinding};
use inquisitor_findings::{answer, format};

use super::page::{BAD, DIM, DOUBTFUL, GOOD, INDENT, MAX_LINES, PLAIN, Page, Piece, name, plain};
use crate::Summary;
use crate::text::{self, count, printable};

pub(super) fn requirements(page: &mut Page, finding: &Finding) {
    if finding.requirements.is_empty() {
        return;
    }
    page.section("Requirements", "least and greatest value ± expanded uncertainty (95 %)");
    for asked in finding.requirements.iter().take(MAX_LINES) {
        let limits = printable(&answer::limits(asked)).into_owned();
        let id = if asked.id == asked.quantity { String::new() } else { format!("{}: ", name(&asked.id)) };
        let question = format!("{id}{} {limits}", name(&asked.quantity));
        page.line(INDENT, 2 * INDENT, &[plain(question)]);
        // The worst first, since the others may not be listed.
        let mut subjects: Vec<&SubjectFinding> = asked.subjects.iter().collect();
        subjects.sort_by_key(|subject| std::cmp::Reverse(subject.decision));
        let rows: Vec<Vec<Piece>> = subjects.into_iter().map(|subject| place(asked, subject)).collect();
        page.columns(&rows, "instrument", "instruments");
    }
    page.rest(finding.requirements.len(), "requirement", "requirements");
}

/// The answer at one instrument.
fn place(asked: &RequirementFinding, subject: &SubjectFinding) -> Vec<Piece> {
    let (style, mark) = match subject.decision {
        Decision::Conforms => (GOOD, "✓"),
        Decision::Undecided => (DOUBTFUL, "?"),
        Decision::DoesNotConform => (BAD, "✗"),
    };
    let mut row = vec![(style, format!("{mark} {}", subject.decision.name())), plain(name(&subject.subject))];
    for extreme in [&subject.least, &subject.greatest].into_iter().flatten() {
        row.push(plain(printable(&format::plus_minus(
            extreme.value,
            extreme.expanded_uncertainty,
            &asked.unit,
        ))));
    }
    let mut remarks = Vec::new();
    if subject.out_of_range > 0 || subject.excursion_count > 0 {
        remarks.push(format!("{} out of range", format::elapsed(subject.out_of_range)));
    }
    if subject.unassessed > 0 {
        remarks.push(format!("{} not seen", format::elapsed(subject.unassessed)));
    }
    if subject.contradicting > 0 {
        let readings = count(subject.contradicting, "excluded reading", "excluded readings");
        remarks.push(format!("{readings} beyond the limits"));
    }
    // If no figure explains the answer, the first reason does.
    if remarks.is_empty() && subject.decision != Decision::Conforms {
        remarks.extend(subject.reasons.first().cloned());
    }
    row.push((PLAIN, printable(&remarks.join(", ")).into_owned()));
    row
}

pub(super) fn belief(page: &mut Page, input: &Summary<'_>) {
    let Some(belief) = &input.finding.belief else { return };
    page.section("State", &format!("asserted: {}", name(&belief.asserted)));
    let (style, answer) = state(belief);
    let is_asserted = belief.decision.as_ref() == Some(&belief.asserted);
    let who = if is_asserted { String::new() } else { format!("{} ", name(&belief.asserted)) };
    let held = after_p(belief.held_throughout);
    let decide_at = input.belief.map(|asked| format!(", decided from {}", format::plain(asked.decide_at)));
    let unseen = match belief.unassessed {
        0 => String::new(),
        unseen => format!(", {} not seen", format::elapsed(unseen)),
    };
    page.line(
        INDENT,
        INDENT,
        &[
            (style.bold(), answer),
            plain(format!(
                "  {who}held throughout with p {held}{}, at {}{unseen}",
                decide_at.unwrap_or_default(),
                count(belief.moments, "moment", "moments")
            )),
        ],
    );
    let unit = input
        .belief
        .and_then(|asked| input.finding.estimates.iter().find(|estimate| estimate.quantity == asked.quantity))
        .map_or("1", |estimate| estimate.unit.as_str());
    let departures = belief.departures.iter().map(|departure| {
        let extreme = format::with_unit(&format::significant(departure.extreme, 6), unit);
        vec![
            (BAD, format!("✗ {}", name(&departure.state))),
            plain(text::span(departure.from, departure.until)),
            plain(format!("reaching {}", printable(&extreme))),
            plain(format!("p {}", after_p(departure.probability))),
        ]
    });
    page.columns(&departures.collect::<Vec<_>>(), "departure", "departures");
    if belief.decision.is_none() {
        let last: Vec<String> = belief
            .final_probabilities
            .iter()
            .take(MAX_LINES)
            .map(|(state, p)| format!("{} {}", name(state), format::probability(*p)))
            .collect();
        page.line(INDENT, INDENT, &[(DIM, format!("at the end: {}", last.join(", ")))]);
    }
}

fn state(belief: &BeliefFinding) -> (Style, String) {
    match &belief.decision {
        Some(state) if *state == belief.asserted => (GOOD, name(state)),
        Some(state) => (BAD, name(state)),
        None => (DOUBTFUL, "UNDECIDED".to_owned()),
    }
}

/// `= 0.98` or `> 0.999999`, to follow a `p`.
fn after_p(p: f64) -> String {
    let text = format::probability(p);
    if text.starts_with(['<', '>']) { text } else { format!("= {text}") }
}
