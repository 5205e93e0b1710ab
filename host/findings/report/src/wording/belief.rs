//! The sentences that state the result of a belief.

use inquisitor_model::finding::{BeliefFinding, Finding};
use inquisitor_model::format::{counted, elapsed, plain, probability_in_words, significant, with_unit};
use inquisitor_values::TimeSpan;

use super::reader::Reader;

/// Returns the sentence for the case that the system was found to be in the state that the manifest asserts.
pub(super) fn held(belief: &BeliefFinding, quantity: &str, decide_at: f64) -> String {
    format!(
        "{} held throughout with a probability of {} (decided from {}), by {quantity} at {}",
        belief.asserted,
        probability_in_words(belief.held_throughout),
        plain(decide_at),
        counted(belief.moments, "moment")
    )
}

/// Returns the sentence for the case that the system was found to be in a state other than the one that the
/// manifest asserts. Returns `None` if the finding has no decided state.
pub(super) fn did_not_hold(
    finding: &Finding,
    quantity: &str,
    departures: usize,
    reader: Reader<'_>,
) -> Option<String> {
    let belief = finding.belief.as_ref()?;
    let state = belief.decision.as_ref()?;
    let Some(first) = belief.departures.iter().find(|departure| departure.state == *state) else {
        return Some(format!("{state} was decided by {quantity} at {}", counted(belief.moments, "moment")));
    };
    let from = reader.time(first.from);
    let span = if first.from == first.until {
        format!("at {from}")
    } else {
        format!("from {from} until {}", reader.time(first.until))
    };
    let estimate = finding.estimates.iter().find(|estimate| estimate.quantity == quantity);
    let unit = estimate.map_or("", |estimate| estimate.unit.as_str());
    let others =
        if departures == 1 { String::new() } else { format!(", the first of {departures} departures") };
    Some(format!(
        "{} did not hold: {state} {span} with a probability of {}, {quantity} reaching {}{others}",
        belief.asserted,
        probability_in_words(first.probability),
        with_unit(&significant(first.extreme, 6), unit)
    ))
}

/// Returns the sentence for an undecided belief, where no state is probable enough or part of the time has no
/// readings.
pub(super) fn undecided(belief: &BeliefFinding, decide_at: f64) -> String {
    let last: Vec<String> = belief
        .final_probabilities
        .iter()
        .map(|(state, p)| format!("{state} {}", probability_in_words(*p)))
        .collect();
    let unseen = match belief.unassessed {
        TimeSpan::ZERO => String::new(),
        unseen => format!(", and {} were not seen", elapsed(unseen)),
    };
    format!(
        "no state is decided: {} held throughout with a probability of {}, and {} is needed{unseen}; at the last of {}: {}",
        belief.asserted,
        probability_in_words(belief.held_throughout),
        plain(decide_at),
        counted(belief.moments, "moment"),
        last.join(", ")
    )
}
