//! The labels of a watch and of its instruments, with those that they inherit.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_manifest::plan::Plan;
use inquisitor_values::labels::SITE_LABEL;
use inquisitor_values::{InstrumentId, LabelSelector, Labels};
use serde::{Deserialize, Serialize};

use crate::subject::Instruments as _;

/// A watch has the name of its site as a label, and an instrument has the labels of its watch.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct WatchLabels {
    watch: Arc<Labels>,
    instruments: BTreeMap<InstrumentId, Arc<Labels>>,
}

impl WatchLabels {
    /// Returns the labels in a plan.
    pub fn of(plan: &Plan) -> Self {
        let mut watch = plan.labels.clone();
        watch.0.extend(plan.site.clone().map(|site| (SITE_LABEL.to_owned(), site)));
        let watch = Arc::new(watch);
        let mut instruments = BTreeMap::new();
        for id in plan.instruments.keys() {
            let labels = match plan.instrument_labels.get(id.as_str()) {
                Some(own) => Arc::new(own.inheriting(&watch)),
                None => watch.clone(),
            };
            instruments.insert(id.clone(), labels);
        }
        Self { watch, instruments }
    }

    /// Returns these labels, with those of the watch's site that have other names.
    #[must_use]
    pub fn inheriting(&self, of_site: &Labels) -> Self {
        let watch = Arc::new(self.watch.inheriting(of_site));
        let of_instrument = |own: &Arc<Labels>| {
            if Arc::ptr_eq(own, &self.watch) { watch.clone() } else { Arc::new(own.inheriting(of_site)) }
        };
        let instruments = self.instruments.iter().map(|(id, own)| (id.clone(), of_instrument(own))).collect();
        Self { watch, instruments }
    }

    /// Returns the labels of the watch itself.
    pub fn of_watch(&self) -> &Labels {
        &self.watch
    }

    /// Returns the labels of an instrument or of one of its channels. Any other subject has those of the watch.
    pub fn of_subject(&self, subject: &str) -> &Labels {
        let own = self
            .instruments
            .get(subject)
            .or_else(|| self.instruments.get(self.instruments.instrument_of(subject)));
        own.unwrap_or(&self.watch)
    }

    /// Returns whether the selector selects the watch, which it does if it selects one of its instruments.
    pub fn has_selected(&self, selector: &LabelSelector) -> bool {
        selector.is_empty() || self.instruments.values().any(|labels| selector.selects(labels))
    }

    /// Estimates the memory that the labels take.
    pub fn bytes(&self) -> usize {
        const ENTRY: usize = 64;
        let own = self.instruments.values().filter(|labels| !Arc::ptr_eq(labels, &self.watch));
        let pairs = own.chain([&self.watch]).flat_map(|labels| labels.iter());
        ENTRY * self.instruments.len()
            + pairs.map(|(name, value)| 2 * ENTRY + name.len() + value.len()).sum::<usize>()
    }
}
