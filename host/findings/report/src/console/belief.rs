//! The summary's section on the belief, which estimates the system's state over time.

use anstyle::Style;
use inquisitor_model::finding::BeliefFinding;
use inquisitor_model::format;
use inquisitor_values::TimeSpan;

use super::page::{BAD, DIM, DOUBTFUL, GOOD, INDENT, MAX_LINES, Page, name, plain};
use crate::Summary;
use crate::text::printable;
use crate::times::Times;

pub(super) fn belief(page: &mut Page, input: &Summary<'_>, times: &Times) {
    let Some(belief) = &input.finding.belief else { return };
    page.section("State", &format!("asserted: {}", name(&belief.asserted)));
    let (style, answer) = state(belief);
    let is_asserted = belief.decision.as_ref() == Some(&belief.asserted);
    let who = if is_asserted { String::new() } else { format!("{} ", name(&belief.asserted)) };
    let held = after_p(belief.held_throughout);
    let decide_at = input.belief.map(|asked| format!(", decided from {}", format::plain(asked.decide_at)));
    let unseen = match belief.unassessed {
        TimeSpan::ZERO => String::new(),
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
                format::counted(belief.moments, "moment")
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
            plain(times.span(departure.from, departure.until)),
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

/// Formats a probability to follow the letter `p`, as in `= 0.98` or `> 0.999999`.
fn after_p(p: f64) -> String {
    let text = format::probability(p);
    if text.starts_with(['<', '>']) { text } else { format!("= {text}") }
}
