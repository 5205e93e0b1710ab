//! Lets an upgraded cluster switch to the newest data format.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_conductor::SwitchPolicy;
use inquisitor_values::DataFormat;

use crate::state::App;

/// How long an operator can roll back after an upgrade. In one day, every daily period closes once.
const ROLLBACK_WINDOW: Duration = Duration::from_secs(24 * 60 * 60);

pub(super) async fn follow(app: Arc<App>) {
    let workers_below = |format: DataFormat| {
        let mut workers = app.execution.workers.connected();
        workers.retain(|worker| worker.newest_format < format);
        workers.into_iter().map(|worker| worker.name).collect()
    };
    let is_held = app.config.holds_data_format;
    let policy = SwitchPolicy { delay: ROLLBACK_WINDOW, is_held, workers_below: &workers_below };
    app.conductor.follow_format(&policy).await;
}
