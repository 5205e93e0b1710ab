//! Installs the plugins whose registry references are listed in the host's options. A plugin that is already
//! installed is not pulled again, so its tag stays pinned.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_access::error::Result;
use inquisitor_registry::Reference;

use super::check::principal;
use crate::admission::plugins::install::Installation;
use crate::admission::plugins::pull::{Pull, pinned};
use crate::state::App;

const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// Installs the configured plugins, and retries after failures. This future never completes.
pub(in crate::duties) async fn follow(app: &Arc<App>) {
    join_all(app.config.pulled_plugins.iter().map(|reference| keep_trying(app, reference))).await;
    std::future::pending::<()>().await;
}

async fn keep_trying(app: &Arc<App>, reference: &Reference) {
    while app.plugins.loaded().is_err() {
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let mut pause = Duration::from_secs(1);
    while let Err(error) = Box::pin(install(app, reference)).await {
        tracing::error!(%reference, why = error.detail(), "a plugin cannot be installed; trying again");
        tokio::time::sleep(pause).await;
        pause = LONGEST_PAUSE.min(2 * pause);
    }
}

async fn install(app: &Arc<App>, reference: &Reference) -> Result<()> {
    app.conductor.linearize().await?;
    if pinned(app, None, reference).is_empty() {
        let principal = principal();
        let reference = &reference.to_string();
        let pull = Pull { reference, login: None, tenant: None, replace: false }.receive(app, &principal);
        Installation::begin(app, &principal, None, false, pull).await?.run().await?;
    }
    Ok(())
}
