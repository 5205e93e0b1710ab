//! What lists need from the plan of a watch.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::watch_labels::WatchLabels;
use inquisitor_values::{InstrumentId, Timestamp};

/// The bytes of a map's entry, or of an empty value, beside its texts.
const OVERHEAD: usize = 96;

#[derive(Default)]
pub(crate) struct PlanFacts {
    /// The name of each instrument, by id.
    pub(crate) names: BTreeMap<String, String>,
    pub(crate) labels: Arc<WatchLabels>,
    pub(crate) site: Option<String>,
    pub(crate) has_receivers: bool,
    pub(crate) calibrations_due: Vec<(InstrumentId, Timestamp)>,
}

impl PlanFacts {
    pub(crate) fn of(plan: &Plan) -> Self {
        Self {
            names: plan.instruments.keys().map(|id| (id.to_string(), plan.name_of(id).to_owned())).collect(),
            labels: Arc::new(WatchLabels::of(plan)),
            site: plan.site.clone(),
            has_receivers: !plan.receivers().is_empty() || !plan.notify.is_empty(),
            calibrations_due: plan.calibrations_due(),
        }
    }

    /// Returns the name by which people know a subject.
    pub(crate) fn name_of(&self, subject: &str) -> String {
        self.names.renamed(subject, |id| self.names.get(id).map_or(id, String::as_str))
    }

    /// Estimates the memory that the facts take.
    pub(crate) fn bytes(&self) -> usize {
        let names: usize = self.names.iter().map(|(id, name)| OVERHEAD + id.len() + name.len()).sum();
        names + self.labels.bytes() + OVERHEAD * (1 + self.calibrations_due.len())
    }
}
