//! Checks the states, ranges and transitions of a belief.

use super::Rules;
use crate::diagnostic::{Code, Diagnostic, list_all, quote};
use crate::path::Path;
use crate::spec::{Observe, StateRange, WrittenBelief};
use crate::text_rule::suggest;
use crate::tree::At;

impl Rules<'_> {
    pub(super) fn belief(&mut self, at: At<'_>, path: &Path<'_>) {
        let Some(states_at) = at.get(WrittenBelief::STATES) else { return };
        let mut states: Vec<&str> = Vec::new();
        for (index, state) in states_at.items().enumerate() {
            let Some(name) = state.text() else { continue };
            let states_path = path.field(WrittenBelief::STATES);
            if states.contains(&name) {
                let first = states_at.items().find(|at| at.text() == Some(name)).unwrap_or(state);
                self.duplicate(state, first, &states_path.index(index), "state", name);
            } else if name == Observe::QUANTITY.name() {
                let message =
                    "`quantity` cannot be the name of a state: `observe` has a field of that name".to_owned();
                self.push(state, Code::Conflict, &states_path.index(index), message, None);
            } else {
                states.push(name);
            }
        }
        if let Some(observe) = at.get(WrittenBelief::OBSERVE) {
            self.observed(observe, &path.field(WrittenBelief::OBSERVE), &states);
        }
        if let Some(transition) = at.get(WrittenBelief::TRANSITION) {
            self.transition(transition, &path.field(WrittenBelief::TRANSITION), &states);
        }
    }

    fn unknown_state(&mut self, at: At<'_>, path: &Path<'_>, states: &[&str]) -> bool {
        let name = at.key_text();
        if states.contains(&name) {
            return false;
        }
        let message = format!("{} is not among the states", quote(name));
        let found = Diagnostic::new(at.source(), Code::UnknownState, at.key_span(), path, message);
        self.diagnostics.push(found.help(suggest(name, states.iter().copied())));
        true
    }

    fn observed(&mut self, observe: At<'_>, path: &Path<'_>, states: &[&str]) {
        for entry in observe.entries().filter(|entry| entry.key_text() != Observe::QUANTITY.name()) {
            let path = path.key(entry.key_text());
            self.unknown_state(entry, &path, states);
            self.range(entry, StateRange::MIN, StateRange::MAX, &path);
        }
        let without: Vec<&str> =
            states.iter().copied().filter(|state| observe.entry(state).is_none()).collect();
        if without.len() > 1 {
            let message = format!(
                "the states {} have no range, so nothing tells them apart",
                list_all(without.iter().copied())
            );
            let help =
                "give a range to every state but at most one, which is what lies outside of the others"
                    .to_owned();
            self.push(observe, Code::UnobservedState, path, message, Some(help));
        }
    }

    fn transition(&mut self, transition: At<'_>, path: &Path<'_>, states: &[&str]) {
        /// The tolerance for floating-point rounding in sums such as 0.1 + 0.2 + 0.7.
        const ROUNDING: f64 = 1e-9;
        for row in transition.entries() {
            let from = row.key_text();
            let path = path.key(from);
            if self.unknown_state(row, &path, states) {
                continue;
            }
            let mut sum = 0.0;
            for entry in row.entries() {
                let path = path.key(entry.key_text());
                if entry.key_text() == from {
                    let message =
                        "the probability to stay is what the row leaves; it is not given".to_owned();
                    self.push(entry, Code::Conflict, &path, message, Some("leave it out".to_owned()));
                } else if !self.unknown_state(entry, &path, states) {
                    sum += entry.number().unwrap_or_default();
                }
            }
            // A probability outside 0 to 1 has already been reported, so the sum is not reported as well.
            let each_right = row.entries().filter_map(At::number).all(|value| (0.0..=1.0).contains(&value));
            if each_right && sum > 1.0 + ROUNDING {
                let message = format!("the probabilities of leaving {} sum to {sum}, above 1", quote(from));
                self.push(row, Code::OutOfRange, &path, message, None);
            }
        }
    }
}
