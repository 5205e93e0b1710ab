//! Deletes the sessions that ended inquiries have left at their brokers. Such a session collects messages, and takes its
//! share of a shared subscription from everybody else. Only the leader does this.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use inquisitor_access::error::Result;
use inquisitor_journal::saved::{LeftSession, Saved, SavedKind};
use inquisitor_journal::{AttemptStore as _, Command, Journal as _};
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::Instant;

use crate::state::App;

/// The pause between two attempts is a tenth of the session's age, within these limits. A watch that connects to the same
/// broker does not wait for the next attempt.
const SHORTEST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// The host has asked the broker to keep a session for this long.
const LIFETIME: TimeSpan = TimeSpan::from_days(30);
/// The number of attempts that may wait for their brokers at the same time.
const AT_ONCE: usize = 8;

pub(super) async fn follow(app: Arc<App>) {
    let mut attempts = HashMap::new();
    loop {
        tokio::time::sleep(SHORTEST_PAUSE).await;
        if app.conductor.leads_in().is_some()
            && let Err(error) = delete_due(&app, &mut attempts).await
        {
            tracing::warn!(problem = error.detail(), "the sessions of ended inquiries cannot be deleted now");
        }
    }
}

/// `attempts` has the time of the last attempt for each client id.
async fn delete_due(app: &App, attempts: &mut HashMap<String, Instant>) -> Result<()> {
    let all = app.conductor.all_saved::<LeftSession>(None)?;
    attempts.retain(|client_id, _| all.iter().any(|left| left.name == *client_id));
    let mut due = Vec::new();
    for left in &all {
        let age: Duration = Timestamp::now().since(left.at).into();
        let pause = (age / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        if attempts.get(&left.name).is_none_or(|last| last.elapsed() >= pause) {
            attempts.insert(left.name.clone(), Instant::now());
            due.push(delete(app, left));
        }
    }
    let results: Vec<Result<()>> = futures::stream::iter(due).buffer_unordered(AT_ONCE).collect().await;
    results.into_iter().collect()
}

async fn delete(app: &App, left: &Saved<LeftSession>) -> Result<()> {
    let LeftSession { inquiry, step, broker } = &left.value;
    if app.conductor.outline(inquiry).await?.is_some_and(|outline| outline.running) {
        return Ok(());
    }
    // Without its inquiry, nothing says how to log in.
    if let Some(inquiry) = app.conductor.definition(inquiry).await? {
        let sources = app.execution.executor.sources();
        if let Err(failure) = sources.delete_session(&inquiry, *step, &left.name).await {
            if failure.is_transient() && Timestamp::now().since(left.at) < LIFETIME {
                return Ok(());
            }
            tracing::warn!(%failure, broker, session = left.name, "a session stays at its broker");
        }
    }
    app.conductor.propose(Command::discard(SavedKind::LeftSession, &left.tenant, &left.name)).await?;
    Ok(())
}
