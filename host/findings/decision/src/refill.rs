//! Computes the summaries of a running inquiry anew from its series, after readings came too late for them.

use std::ops::Range;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::Observed;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::conclude::summarize;
use crate::requirements::{Carryover, Clock};

/// A pass over a series, one window after another.
pub struct Refill {
    /// When the inquiry began.
    since: Timestamp,
    /// The end and the number of late readings of the carryover that this refill is for.
    outdated: (Option<Timestamp>, usize),
    /// The summary before the first window.
    rewound: Carryover,
    summary: Carryover,
}

impl Refill {
    /// Begins a refill of `outdated`. `inherited` is the carryover with which the inquiry began at `since`.
    pub fn new(outdated: &Carryover, inherited: Carryover, since: Timestamp) -> Self {
        let rewound = outdated.rewound_to(inherited);
        let outdated = (outdated.settled(), outdated.late_readings());
        Self { since, outdated, summary: rewound.clone(), rewound }
    }

    /// Returns the time that the windows must cover together.
    pub fn times(&self, plan: &Plan) -> Range<Timestamp> {
        let starts = plan.requirements.iter().filter_map(|asked| asked.from);
        // An instrument that has joined may have rows from any time of the verdict.
        let first_row = self.rewound.began.filter(|_| !self.rewound.joined.is_empty());
        let from = starts.chain(self.rewound.earliest_end()).chain(first_row).fold(self.since, Ord::min);
        from..self.outdated.0.unwrap_or(from) + plan.settling() + TimeSpan::NANOSECOND
    }

    /// Returns how long before its window the readings for [`Self::add`] must begin. The end of the previous window
    /// was not settled, and axioms and a consensus look back from there.
    pub fn lead(plan: &Plan) -> TimeSpan {
        let max_gap = plan.requirements.iter().filter_map(|asked| asked.max_gap).max();
        plan.settling() * 2 + max_gap.unwrap_or(TimeSpan::ZERO)
    }

    /// Adds the readings of the next window, which ends before `end`.
    pub fn add(&mut self, plan: &Plan, observed: &[Observed], end: Timestamp) {
        let clock = Clock { since: self.since, now: end - TimeSpan::NANOSECOND, has_ended: false };
        self.summary.is_refill = true;
        self.summary = summarize(plan, observed, clock, &self.summary);
    }

    /// Puts the new summaries into `carryover`. Returns false, and changes nothing, if the carryover has been replaced
    /// since the refill began.
    pub fn finish(self, carryover: &mut Carryover) -> bool {
        let is_same = self.outdated == (carryover.settled(), carryover.late_readings());
        if is_same {
            carryover.take_courses(self.summary, &self.rewound);
        }
        is_same
    }
}
