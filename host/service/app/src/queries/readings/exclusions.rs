//! Marks each reading with whether the latest finding has used it.

use std::collections::{BTreeMap, HashMap};

use inquisitor_access::error::{AppError, Result};
use inquisitor_api_types::readings::{ReadingExclusion, ReadingItem, ReadingUse};
use inquisitor_conductor::StoredFinding;
use inquisitor_model::finding::Finding;
use inquisitor_values::json::Json as _;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::state::off_thread;

/// The finding's information about which readings it used or excluded.
#[derive(Default)]
pub(super) struct Exclusions {
    /// The finding includes only the readings that had arrived by this time. `None` if there is no finding.
    until: Option<Timestamp>,
    is_of_watch: bool,
    /// The reason for each exclusion, by the name of the step.
    exclusions: HashMap<(String, Identity), ReadingExclusion>,
    /// The instruments for which the finding lists only some of the exclusions.
    cut: Vec<String>,
}

/// Tells a reading from the others of its step.
#[derive(PartialEq, Eq, Hash)]
enum Identity {
    /// The position in the step's one observation, and the time.
    InObservation(usize, Timestamp),
    /// The quantity, the time in milliseconds, and the bits of the number. The finding of a watch is computed from its
    /// series, which has no more of a poll's time.
    InSeries(String, Timestamp, Option<u64>),
}

impl Exclusions {
    /// Reads the exclusions from an inquiry's latest finding. An aborted inquiry has no finding.
    pub(super) async fn of(finding: Option<StoredFinding>, is_of_watch: bool) -> Result<Self> {
        let Some(StoredFinding { json, interim, at }) = finding else { return Ok(Self::default()) };
        let mut all =
            Self { until: Some(if interim { at } else { Timestamp::MAX }), is_of_watch, ..Self::default() };
        let read = move || {
            all.add(&Finding::from_json(&json)?);
            Ok(all)
        };
        off_thread(read).await?.map_err(|error: serde_json::Error| AppError::internal(&error))
    }

    fn add(&mut self, finding: &Finding) {
        let mut missing: BTreeMap<&str, usize> = BTreeMap::new();
        for count in &finding.exclusion_counts {
            *missing.entry(&count.instrument).or_default() += count.readings;
        }
        for one in &finding.exclusions {
            if let Some(left) = missing.get_mut(one.instrument.as_str()) {
                *left = left.saturating_sub(1);
            }
            let identity = self.identity(one.index, &one.quantity, one.time, one.value);
            let why = ReadingExclusion { axiom: one.axiom, rule: one.rule.clone(), margin: one.margin };
            self.exclusions.insert((one.step.clone(), identity), why);
        }
        self.cut = missing.into_iter().filter(|(_, left)| *left > 0).map(|(id, _)| id.to_owned()).collect();
    }

    fn identity(&self, index: usize, quantity: &str, time: Timestamp, value: Option<f64>) -> Identity {
        if self.is_of_watch {
            Identity::InSeries(
                quantity.to_owned(),
                time.round_down(TimeSpan::MILLISECOND),
                value.map(f64::to_bits),
            )
        } else {
            Identity::InObservation(index, time)
        }
    }

    /// Marks a reading of a step whose readings count. It had arrived by the time `arrived`.
    pub(super) fn mark(&self, item: &mut ReadingItem, arrived: Timestamp) {
        if self.until.is_none_or(|until| arrived > until) {
            item.used = ReadingUse::Undecided;
            return;
        }
        let identity = self.identity(item.index, &item.quantity, item.time.0, item.value.as_f64());
        item.exclusion = self.exclusions.get(&(item.step.clone(), identity)).cloned();
        item.used = if item.exclusion.is_some() {
            ReadingUse::Excluded
        } else if self.cut.contains(&item.instrument) {
            ReadingUse::Unlisted
        } else {
            ReadingUse::Used
        };
    }

    #[cfg(test)]
    pub(super) fn with_one(step: &str, index: usize, time: Timestamp) -> Self {
        let why = ReadingExclusion { axiom: Some(1), rule: "t ≥ 0".into(), margin: Some(2.0) };
        let exclusions = [((step.to_owned(), Identity::InObservation(index, time)), why)].into();
        Self { until: Some(Timestamp::MAX), exclusions, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::queries::readings::reader::tests::{observation, reader};

    /// The round of this reading has ended at 20 ns.
    fn use_of_first(exclusions: &Exclusions) -> ReadingUse {
        reader(observation()).next(exclusions).unwrap().used
    }

    #[test]
    fn without_a_finding_nothing_is_decided_and_a_cut_list_is_said() {
        assert_eq!(use_of_first(&Exclusions::default()), ReadingUse::Undecided);
        let old = Exclusions { until: Some(Timestamp::from_nanos(19)), ..Exclusions::default() };
        assert_eq!(use_of_first(&old), ReadingUse::Undecided);
        let cut = Exclusions { until: Some(Timestamp::from_nanos(20)), cut: vec!["probe".into()], ..old };
        assert_eq!(use_of_first(&cut), ReadingUse::Unlisted);
    }
}
