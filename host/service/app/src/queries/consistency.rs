//! Brings this member up to date before a read, or tells how far behind it may be.

use std::time::Duration;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_conductor::Staleness;

use crate::state::App;

/// Waits until this member has applied every write that any member acknowledged before this call.
pub async fn catch_up(app: &App) -> Result<()> {
    // The only member of a cluster has already applied every write that it acknowledged.
    if app.conductor.is_alone() {
        return Ok(());
    }
    Ok(app.conductor.linearize().await?)
}

/// Like [`catch_up`], but returns `false` if no majority responds within `patience`. Fails if this member has learned
/// during the wait that the principal's key was revoked.
pub async fn try_catch_up(app: &App, principal: Option<&Principal>, patience: Duration) -> Result<bool> {
    if app.conductor.is_alone() {
        return Ok(true);
    }
    let caught_up = tokio::time::timeout(patience, app.conductor.linearize()).await;
    if let Some(principal) = principal {
        app.gate.check_holds(principal)?;
    }
    Ok(matches!(caught_up, Ok(Ok(()))))
}

/// Returns how stale a read may be that does not catch up first.
pub fn staleness(app: &App) -> Staleness {
    app.conductor.staleness()
}
