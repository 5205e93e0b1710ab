//! The measured quantities that a requirement uses.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::Plan;
use inquisitor_model::subject::Instruments as _;

use super::record::Record;

/// A measured quantity that a requirement uses, with its instruments and their records.
pub(super) struct Input<'t, 'a> {
    /// The instruments and channels that are expected to measure the quantity.
    pub(super) ids: Vec<&'t str>,
    /// Whether the formula names the instrument, as in `dut.temperature`.
    pub(super) is_named: bool,
    /// The records. Unless the period is given, those of other instruments than `ids` are included, because they show
    /// that the inquiry was still running.
    pub(super) records: Vec<Record<'t, 'a>>,
    /// The position of each instrument's record in `records`.
    positions: BTreeMap<&'t str, usize>,
    /// The instruments that have several channels of this input.
    pub(super) with_channels: BTreeSet<&'t str>,
}

impl<'t, 'a> Input<'t, 'a> {
    pub(super) fn new(plan: &Plan, ids: Vec<&'t str>, is_named: bool, records: Vec<Record<'t, 'a>>) -> Self {
        let positions = records.iter().map(|record| record.subject).zip(0..).collect();
        let channels = ids.iter().filter(|id| plan.is_channel(id));
        let with_channels = channels.map(|id| plan.instrument_of(id)).collect();
        Self { ids, is_named, records, positions, with_channels }
    }

    /// Returns the instrument or channel that gives this input to a subject of a formula. An input without channels serves
    /// all channels of its instrument, as one voltage serves several currents.
    pub(super) fn for_subject<'s>(&self, plan: &Plan, subject: &'s str) -> &'s str {
        let id = plan.instrument_of(subject);
        if self.with_channels.contains(id) { subject } else { id }
    }

    /// Returns the records of the instruments in `ids`, in the order of `records`. An instrument without readings
    /// has no record.
    pub(super) fn of(&self, ids: &[&str]) -> Vec<&Record<'t, 'a>> {
        let positions: BTreeSet<usize> =
            ids.iter().filter_map(|id| self.positions.get(id).copied()).collect();
        positions.into_iter().map(|position| &self.records[position]).collect()
    }
}

/// Returns the subjects of a formula that is judged for each instrument. An instrument with channels has theirs.
pub(super) fn subjects_of_formula<'t>(inputs: &[Input<'t, '_>]) -> BTreeSet<&'t str> {
    let unnamed = || inputs.iter().filter(|input| !input.is_named);
    let with_channels: BTreeSet<&str> = unnamed().flat_map(|input| &input.with_channels).copied().collect();
    let mut subjects = BTreeSet::new();
    for input in unnamed() {
        let own = &input.with_channels;
        subjects
            .extend(input.ids.iter().copied().filter(|id| own.contains(id) || !with_channels.contains(id)));
    }
    subjects
}
