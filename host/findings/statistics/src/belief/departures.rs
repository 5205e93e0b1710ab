//! The departures from the asserted state that a running inquiry remembers. Once a different state has been
//! decided for a time whose readings are final, that decision stays, even after the history drops those
//! readings.

use inquisitor_model::finding::{BeliefFinding, Departure};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::Believed;

/// The maximum number of departures that are stored individually. Further departures are only counted.
const MAX_KEPT: usize = 100;

/// The times at which the belief was in another state than the asserted one.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Departures {
    kept: Vec<Departure>,
    /// The number of departures that are not in `kept`.
    more: usize,
}

/// The time span that the summaries (carryovers) of a running inquiry cover. The previous summary reaches up
/// to `known_until`, and the next one up to `settled`. The struct also carries `asserted`, the range of
/// values of the asserted state.
#[derive(Debug, Clone, Copy)]
pub struct Covered {
    /// The time up to which earlier findings have covered the record.
    pub known_until: Option<Timestamp>,
    /// The time before which readings are final.
    pub settled: Option<Timestamp>,
    /// The range of the asserted state.
    pub asserted: Option<(f64, f64)>,
}

impl Departures {
    /// Adds the remembered departures to the belief. Returns the departures to remember from now on.
    pub fn recall(&self, believed: &mut Believed, covered: Covered) -> Self {
        let finding = &mut believed.finding;
        let mut next = self.clone();
        if has_departed(finding) {
            let settled = covered.settled.unwrap_or(Timestamp::MIN);
            for one in finding.departures.iter().filter(|one| one.from <= settled) {
                next.add(Departure { until: one.until.min(settled), ..one.clone() }, covered, MAX_KEPT);
            }
        }
        let Some(surest) = self.kept.iter().max_by(|a, b| a.probability.total_cmp(&b.probability)) else {
            return next;
        };
        if !has_departed(finding) {
            finding.decision = Some(surest.state.clone());
            believed.withheld = None;
        }
        finding.held_throughout = finding.held_throughout.min(1.0 - surest.probability);
        let mut all = self.clone();
        for one in finding.departures.drain(..) {
            all.add(one, covered, super::MAX_DEPARTURES);
        }
        all.kept.sort_by_key(|one| one.from);
        finding.departures = all.kept;
        believed.unlisted_departures += all.more;
        next
    }

    /// Adds a departure. If it overlaps a known departure to the same state, the two are merged.
    fn add(&mut self, one: Departure, covered: Covered, most: usize) {
        let is_same = |known: &&mut Departure| {
            known.state == one.state && known.from <= one.until && one.from <= known.until
        };
        if let Some(known) = self.kept.iter_mut().find(is_same) {
            let beyond =
                |value: f64| covered.asserted.map_or(0.0, |(min, max)| (min - value).max(value - max));
            if beyond(one.extreme) > beyond(known.extreme) {
                known.extreme = one.extreme;
            }
            known.from = known.from.min(one.from);
            known.until = known.until.max(one.until);
            known.probability = known.probability.max(one.probability);
            return;
        }
        let is_counted = self.more > 0 && covered.known_until.is_some_and(|known| one.from <= known);
        if self.kept.len() < most && !is_counted {
            self.kept.push(one);
        } else if !is_counted {
            self.more += 1;
        }
    }
}

fn has_departed(finding: &BeliefFinding) -> bool {
    finding.decision.as_ref().is_some_and(|state| *state != finding.asserted)
}
