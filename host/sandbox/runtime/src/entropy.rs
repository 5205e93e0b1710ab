//! Decides where the bytes of `wasi:random/random` come from.

use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::secret::names_in;

use crate::tape::{Optional, Tape};

/// The source of a call's secure random bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Entropy {
    /// The call reaches no device or server. Its bytes follow from the seed, so that a simulation repeats.
    FromSeed,
    /// The call gets fresh entropy, which its tape records.
    Fresh,
    /// The call gets fresh entropy, which is never stored. It could reveal the keys that protect a secret.
    Unrecorded,
    /// The call gets the entropy of an earlier call.
    Given([u8; 32]),
}

impl Entropy {
    /// Returns the source for the calls of a step.
    pub fn of(plan: &Plan, step: &PlannedStep) -> Self {
        let Some(instrument) = step.action.instrument().and_then(|id| plan.instruments.get(id)) else {
            return Self::FromSeed;
        };
        let grants = [&plan.capabilities, &instrument.capabilities];
        if grants.iter().all(|granted| granted.http.is_empty() && !granted.may_connect()) {
            return Self::FromSeed;
        }
        let has_secret = !names_in(&instrument.parameters).is_empty()
            || matches!(&step.action, Action::Observe { parameters, .. } if !names_in(parameters).is_empty());
        if has_secret { Self::Unrecorded } else { Self::Fresh }
    }

    /// Draws the entropy, or reads it from the tape. Returns `None` if the seed takes its place, as it did in the
    /// calls of earlier releases.
    pub(crate) fn draw(self, tape: &Tape) -> Option<[u8; 32]> {
        match self {
            Self::FromSeed => None,
            Self::Given(entropy) => Some(entropy),
            Self::Fresh => {
                tape.optional(Optional::Entropy, rand::random::<[u8; 32]>().to_vec())?.try_into().ok()
            }
            Self::Unrecorded => tape.optional(Optional::Entropy, Vec::<u8>::new()).map(|_| rand::random()),
        }
    }
}
