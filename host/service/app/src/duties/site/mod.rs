//! The duties of a host that is a site.
//!
//! `report` talks to the centre every few seconds, and `deliver` sends what the centre lacks of the site's log. `watches` turns
//! the centre's instructions into declared manifests, and `devices` tries devices for the centre's forms. They run side by side,
//! so a slow link holds up nothing else.

mod deliver;
mod devices;
mod receivers;
mod report;
mod shared;
mod troubles;
mod watches;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_site::{Connection, LogError, SiteLog, convert_outbox};
use inquisitor_values::Timestamp;

use self::shared::Shared;
use self::watches::Watches;
use crate::config::SiteConfig;
use crate::state::App;

/// The pause after the log could not be opened.
const REOPEN_AFTER: Duration = Duration::from_secs(2);

/// Opens the site's log, and then runs the duties beside `run_watches` for ever. Any other host only runs its watches.
pub(super) async fn follow(app: Arc<App>, run_watches: impl Future<Output = ()>) {
    let Some(config) = &app.config.site else { return run_watches.await };
    app.conductor.until_writable_format().await;
    let log = loop {
        match Box::pin(open(&app, config)).await {
            Ok(log) => break log,
            Err(error) => shared::note_failure(&app, format!("its log cannot be opened: {error}")),
        }
        tokio::time::sleep(REOPEN_AFTER).await;
    };
    let shared = Shared::new(&app, log);
    tokio::join!(run_watches, Box::pin(shared.keep_log(&app)), Box::pin(talk(&app, config, &shared)));
}

async fn open(app: &App, config: &SiteConfig) -> Result<SiteLog, LogError> {
    convert_outbox(&app.conductor, &app.quotas.data_dir).await?;
    SiteLog::open(app.conductor.clone(), config.max_backlog_bytes, Timestamp::now()).await
}

async fn talk(app: &Arc<App>, config: &SiteConfig, shared: &Shared) {
    let connection = match Connection::new(config.membership.clone()) {
        Ok(connection) => connection,
        Err(error) => return shared::note_failure(app, error.to_string()),
    };
    let watches = Watches::load(app);
    tokio::join!(
        report::follow(app, &connection, shared, &watches),
        deliver::follow(app, &connection, shared),
        watches.follow(app, &connection),
    );
}
