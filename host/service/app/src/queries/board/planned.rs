//! What the board needs from the plan of a watch.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{InquiryId, InstrumentId, Timestamp};

use crate::queries::plan::from_plan;
use crate::state::App;

/// The facts are kept for this many times as long as it took to read them. A plan never changes.
const FRESH_SHARE: u32 = 10_000;

#[derive(Default)]
pub(in crate::queries) struct Planned {
    /// The name of each instrument, by id.
    pub(in crate::queries) names: BTreeMap<String, String>,
    pub(super) has_receivers: bool,
    pub(in crate::queries) calibrations_due: Vec<(InstrumentId, Timestamp)>,
}

impl Planned {
    /// Returns the name by which people know a subject.
    pub(crate) fn name_of(&self, subject: &str) -> String {
        self.names.renamed(subject, |id| self.names.get(id).map_or(id, String::as_str))
    }

    pub(in crate::queries) async fn of(app: &App, id: &InquiryId) -> Result<Arc<Self>> {
        let take = |plan: Plan| Self {
            names: plan.instruments.keys().map(|id| (id.to_string(), plan.name_of(id).to_owned())).collect(),
            has_receivers: !plan.receivers().is_empty() || !plan.notify.is_empty(),
            calibrations_due: plan.calibrations_due(),
        };
        let read = async { Ok(from_plan(app, id, take).await?.unwrap_or_default()) };
        app.caches.recent.get_or_make(id, FRESH_SHARE, read).await
    }
}
