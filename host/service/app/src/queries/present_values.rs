//! Reads the leader's table of present values. The caller checks access.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use inquisitor_conductor::Summary;
use inquisitor_journal::present_values::{ValuesRequest, WatchValues};
use inquisitor_values::WatchId;

use crate::state::App;

pub(super) type ValuesByWatch = HashMap<WatchId, WatchValues>;

/// Returns the present values of these watches, with one request for each tenant. Without a leader, there are none.
pub(super) async fn of_watches(app: &App, watches: &[Arc<Summary>]) -> ValuesByWatch {
    let watch = if let [only] = watches { Some(only.manifest_id.clone()) } else { None };
    let tenants =
        BTreeSet::from_iter(watches.iter().filter(|watch| watch.continuous).map(|watch| &watch.tenant));
    let mut all = ValuesByWatch::new();
    for tenant in tenants {
        let request = ValuesRequest { tenant: tenant.clone(), watch: watch.clone(), follows_figures: false };
        for values in app.conductor.present_values(request).await.unwrap_or_default() {
            all.insert(WatchId::new(tenant, &values.manifest_id), values);
        }
    }
    all
}
