//! Switches to the data format in which the journal keeps failed rounds, when a watch first needs that.

use std::time::Duration;

use inquisitor_journal::recording::SessionUse;
use inquisitor_journal::{Journal, StepRecord};
use inquisitor_values::DataFormat;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

/// How long a round may wait for the switch. A member that is down must not hold up the watch.
const PATIENCE: Duration = Duration::from_secs(2);
/// The time between two tries.
const RETRY: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct FormatForFailures {
    last_try: Mutex<Option<Instant>>,
}

impl FormatForFailures {
    /// Tries the switch if the journal would keep this record, or the one that opened its session.
    pub(super) async fn prepare(&self, journal: &dyn Journal, record: &StepRecord) {
        let is_needed =
            record.failure().is_some() || matches!(record.session(), Some(SessionUse::Continues(_)));
        if !is_needed
            || journal.format() >= DataFormat::V11
            || self.last_try.lock().is_some_and(|tried| tried.elapsed() < RETRY)
        {
            return;
        }
        *self.last_try.lock() = Some(Instant::now());
        if let Ok(Err(error)) = timeout(PATIENCE, journal.use_format(DataFormat::V11)).await {
            tracing::warn!(%error, "failed rounds are kept only in the history for now");
        }
    }
}
