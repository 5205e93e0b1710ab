//! Checks periodically whether the host is ready, and logs the changes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::ready::Checked;
use crate::state::App;

/// The interval between checks while the host is ready. [`OTHERWISE`] is the interval while it is not ready.
const WHILE_READY: Duration = Duration::from_secs(1);
const OTHERWISE: Duration = Duration::from_millis(200);
/// While the host is not ready, a change in the reasons is logged at most this often.
const LOG_EVERY: Duration = Duration::from_secs(10);

/// Checks readiness in a loop for as long as the host runs.
pub(crate) async fn follow(app: Arc<App>) {
    let mut logged: Option<(Checked, Vec<String>, Instant)> = None;
    loop {
        let reasons = app.readiness.reasons(&app.conductor).await;
        let checked = if reasons.is_empty() {
            Checked::Ready
        } else if app.config.is_ready_without_peers && app.conductor.lacks_peers().await {
            Checked::LacksPeers
        } else {
            Checked::NotReady
        };
        app.readiness.set_checked(checked);
        let is_old_news = |(was, said, at): &(Checked, Vec<String>, Instant)| {
            *was == checked && (*said == reasons || at.elapsed() < LOG_EVERY)
        };
        if !logged.as_ref().is_some_and(is_old_news) {
            log(checked, &reasons.join("; "));
            logged = Some((checked, reasons, Instant::now()));
        }
        tokio::time::sleep(if checked == Checked::NotReady { OTHERWISE } else { WHILE_READY }).await;
    }
}

fn log(checked: Checked, reasons: &str) {
    match checked {
        Checked::Ready => tracing::info!("ready"),
        Checked::LacksPeers => {
            tracing::info!(
                reasons,
                "too few peers exist for a majority; the probe passes so that Kubernetes creates them"
            );
        }
        Checked::NotReady => tracing::info!(reasons, "requests should go elsewhere"),
    }
}
