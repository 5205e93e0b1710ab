//! Holds back the inquiries that need a later data format than the cluster has.

use std::time::Duration;

use inquisitor_journal::{Journal, JournalError};

use crate::series::SERIES_FORMAT;

/// How long to wait before asking the members again.
const RETRY: Duration = Duration::from_secs(5);

/// Switches the cluster to [`SERIES_FORMAT`] as soon as every member can read it.
pub(super) async fn await_series_format(journal: &dyn Journal) -> Result<(), JournalError> {
    let mut has_warned = false;
    while journal.format() < SERIES_FORMAT {
        match journal.use_format(SERIES_FORMAT).await {
            Err(JournalError::TooEarly(why)) if !has_warned => {
                tracing::warn!(why, "the inquiry waits until the upgrade is complete");
                has_warned = true;
            }
            Err(JournalError::TooEarly(_)) => {}
            switched => return switched,
        }
        tokio::time::sleep(RETRY).await;
    }
    Ok(())
}
