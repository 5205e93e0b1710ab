//! Leaves out the rows that a sender has sent again.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::reading::Observed;

use super::rows::{dated_rows, dates_overlap, first_time};

/// Returns the rounds without the pushed or published rows that an earlier round of the same step has delivered.
/// The rounds of each step must be in the order of their arrival.
pub fn without_repeats<'r>(plan: &Plan, rounds: &'r [Observed]) -> Cow<'r, [Observed]> {
    let mut by_step: BTreeMap<&str, Vec<&Observed>> = BTreeMap::new();
    for round in rounds {
        by_step.entry(&round.step).or_default().push(round);
    }
    let mut repeating = BTreeSet::new();
    for (step, own) in by_step {
        let is_read_once = plan.source_of_id(&own[0].instrument).is_some_and(Substrate::is_read_once);
        if is_read_once && dates_overlap(own) {
            repeating.insert(step);
        }
    }
    if repeating.is_empty() {
        return Cow::Borrowed(rounds);
    }

    let mut delivered: BTreeMap<&str, HashSet<_>> = BTreeMap::new();
    let mut kept = Vec::with_capacity(rounds.len());
    for round in rounds {
        if repeating.contains(round.step.as_str()) {
            let delivered = delivered.entry(&round.step).or_default();
            kept.push(first_time(round, delivered));
            delivered.extend(dated_rows(round));
        } else {
            kept.push(round.clone());
        }
    }
    Cow::Owned(kept)
}
