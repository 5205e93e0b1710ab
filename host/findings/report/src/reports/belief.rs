//! The report's section on the belief, a model that gives the probability of each state of a system over
//! time. The section states the question and its answer.

use inquisitor_manifest::spec::StateRange;
use inquisitor_model::format;
use inquisitor_values::TimeSpan;

use super::Report;
use crate::ReportInput;
use crate::document::Block;

impl Report<'_, '_> {
    pub(super) fn belief(&mut self) {
        let input = self.input;
        let Some(belief) = &input.finding.belief else { return };
        self.heading("State");
        self.blocks.push(Block::Paragraph(question(input)));
        let unseen = match belief.unassessed {
            TimeSpan::ZERO => String::new(),
            unseen => format!(" {} were not seen.", format::elapsed(unseen)),
        };
        self.blocks.push(Block::Paragraph(format!(
            "Decided: {}. Probability that {} held throughout: {}, judged at {}.{unseen}",
            belief.decision.as_deref().unwrap_or("nothing"),
            belief.asserted,
            format::probability_in_words(belief.held_throughout),
            format::counted(belief.moments, "moment")
        )));
        let rows = belief.final_probabilities.iter();
        let rows = rows.map(|(state, p)| vec![state.clone(), format::probability(*p)]).collect();
        self.table(&[("State", false), ("Probability at the end", true)], rows);
        let unit = belief_unit(input);
        let ends =
            self.times.ends(&belief.departures.iter().map(|one| (one.from, one.until)).collect::<Vec<_>>());
        let rows = belief.departures.iter().zip(ends).map(|(departure, (from, until))| {
            vec![
                departure.state.clone(),
                from,
                until,
                format::with_unit(&format::significant(departure.extreme, 6), unit),
                format::probability(departure.probability),
            ]
        });
        let header = [
            ("State", false),
            ("From", false),
            ("Until", false),
            ("Most extreme", true),
            ("Probability", true),
        ];
        self.section("Departures", &header, rows.collect());
    }
}

/// Returns the unit of the quantity that the belief observes.
fn belief_unit<'a>(input: &ReportInput<'a>) -> &'a str {
    let quantity = input.plan.belief.as_ref().map(|belief| belief.quantity.as_str());
    let estimate =
        input.finding.estimates.iter().find(|estimate| Some(estimate.quantity.as_str()) == quantity);
    estimate.map_or("1", |estimate| estimate.unit.as_str())
}

fn question(input: &ReportInput<'_>) -> String {
    let Some(belief) = &input.plan.belief else { return String::new() };
    let asserted = belief.states.first().map_or("", String::as_str);
    let is = |range: &StateRange| {
        let limits = range_in_words(range.min, range.max);
        format!(
            ", which is {} {}",
            belief.quantity,
            format::with_unit(&limits, range.unit.as_deref().unwrap_or("1"))
        )
    };
    let range = belief.ranges.get(asserted).map(is).unwrap_or_default();
    format!(
        "Was the state {asserted}{range}, throughout? It counts as decided from a probability of {}.",
        format::plain(belief.decide_at)
    )
}

fn range_in_words(min: Option<f64>, max: Option<f64>) -> String {
    match (min, max) {
        (Some(min), Some(max)) => format!("{} to {}", format::plain(min), format::plain(max)),
        (Some(min), None) => format!("at least {}", format::plain(min)),
        (None, Some(max)) => format!("at most {}", format::plain(max)),
        (None, None) => "any value".to_owned(),
    }
}
