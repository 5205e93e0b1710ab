//! Lists what is wrong with a site's own host and with its deliveries, for its centre to show.

use std::time::Duration;

use inquisitor_journal::sites::SiteProblem;

use super::shared::Shared;
use crate::queries::storage::stops_watches;
use crate::state::App;

/// Deliveries that fail for a shorter time are no problem. The link may just have been cut.
const FAILING_FOR: Duration = Duration::from_secs(20);

pub(super) async fn list(app: &App, shared: &Shared) -> Vec<SiteProblem> {
    let mut of_host = Vec::new();
    if stops_watches(app) {
        of_host.push(
            "its disk is full, so it stores no readings; make room on the volume of its data directory"
                .to_owned(),
        );
    } else if app.execution.executor.disk().is_low() {
        of_host.push("its disk is nearly full; make room on the volume of its data directory".to_owned());
    }
    if app.conductor.storage_report().await.is_ok_and(|report| report.is_damaged()) {
        of_host.push("its stored data are damaged; `inquisitor storage check` names them there".to_owned());
    }
    of_host.extend(app.execution.engine.overload());

    let state = shared.state.lock();
    of_host.extend(state.log_failure.iter().map(|failure| format!("its log cannot be used: {failure}")));
    if state.failing_since.is_some_and(|since| since.elapsed() >= FAILING_FOR) {
        let failure = app.uplink.state.read().delivery_failure.clone();
        of_host.extend(
            failure.map(|failure| format!("it reports, but its readings do not get through: {failure}")),
        );
    }
    let of_host = of_host.into_iter().map(|message| SiteProblem { watch: String::new(), message });
    let refused = state.refusals.iter().map(|(watch, (_, why))| SiteProblem {
        watch: watch.clone(),
        message: format!("the centre refuses its readings: {why}"),
    });
    of_host.chain(refused).collect()
}
