//! All observed data, in the form that requirements and the belief use.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::Unjudged;
use inquisitor_model::loss::Losses;
use inquisitor_model::reading::StepFailure;
use inquisitor_values::{TimeSpan, Timestamp};

use super::carryover::{Carryover, Clock};
use crate::channels::Channels;
use crate::estimate::Estimator;
use crate::exclusions::Judged;
use crate::pairing::Pairing;
use crate::part::Part;
use crate::table::Table;

#[derive(Clone, Copy)]
pub(crate) struct Evidence<'t, 'a> {
    pub(crate) plan: &'t Plan,
    /// The plan's [lead-in](super::lead_in), which every subject needs.
    pub(crate) lead_in: TimeSpan,
    pub(crate) table: &'t Table<'a>,
    pub(crate) channels: &'t Channels,
    pub(crate) judged: &'t Judged,
    pub(crate) units: &'t [Option<&'a str>],
    pub(crate) estimator: &'t Estimator<'t, 'a>,
    pub(crate) pairing: &'t Pairing<'t>,
    pub(crate) clock: Option<Clock>,
    /// The failures of the steps whose readings would have counted.
    pub(crate) failures: &'t [StepFailure],
    /// All losses, including those that may still be recovered.
    pub(crate) losses: &'t Losses,
    /// Set if the judge of a watch asks, which needs every value whatever its time. This is the earliest time of a
    /// reading that the judge has not seen before.
    pub(crate) earliest_unseen: Option<Timestamp>,
    /// The part that is being judged, if a long range is judged in parts.
    pub(crate) part: Option<&'t Part>,
    pub(crate) stop: &'t AtomicBool,
}

impl Evidence<'_, '_> {
    /// Returns false if the table has only the outline of an instrument, because another part judges it.
    pub(crate) fn is_in_part(&self, instrument: &str) -> bool {
        self.part.is_none_or(|part| part.has(instrument))
    }

    /// Returns why a value of `quantity` is unknown, if more than `tolerated` instruments have an unknown
    /// value. Only the instruments that `is_witness` selects are counted.
    ///
    /// A value is unknown if a step failed, or if a reading is not a number in the quantity's unit. In a
    /// running inquiry, a failed step counts as a gap instead.
    pub(crate) fn unknown_value(
        &self,
        carryover: &Carryover,
        quantity: &str,
        is_witness: impl Fn(&str) -> bool,
        tolerated: usize,
    ) -> Option<Unjudged> {
        let failed =
            || self.failures.iter().filter(|one| self.clock.is_none() && is_witness(&one.instrument));
        let remembered = carryover.incomparable.get(quantity).into_iter().flatten().map(String::as_str);
        let incomparable =
            remembered.chain(self.judged.incomparable(self.table, quantity)).filter(|id| is_witness(id));
        let instruments: BTreeSet<&str> =
            failed().map(|one| one.instrument.as_str()).chain(incomparable).collect();
        if instruments.len() <= tolerated {
            return None;
        }
        Some(match failed().map(|one| &one.step).min() {
            Some(step) => Unjudged::StepFailed { step: step.clone() },
            None => Unjudged::IncomparableReading {
                instrument: (*instruments.first()?).to_owned(),
                quantity: quantity.to_owned(),
            },
        })
    }

    /// Returns the carryover updated with the current readings, except for the subjects' summaries
    /// (`courses`). A reading of a running inquiry is final once it is `settling` old.
    pub(super) fn remember(&self, carryover: &Carryover, settling: TimeSpan) -> Carryover {
        let required = self.plan.requirements.iter().map(|asked| &asked.quantity);
        let believed = self.plan.belief.iter().map(|belief| &belief.quantity);
        let formulas = self.pairing.formulas.usable().filter(|(quantity, _)| self.plan.is_required(quantity));
        let inputs = formulas.flat_map(|(_, formula)| &formula.names);
        let mut next = carryover.after(
            required.chain(believed).chain(inputs),
            self.table,
            self.judged,
            self.units,
            self.clock.map(|clock| (clock.now - settling).max(clock.since)),
        );
        next.channels.clone_from(self.channels);
        next
    }
}
