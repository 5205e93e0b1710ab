//! The duties of a host that is a site.
//!
//! `gather` copies recorded rounds into the `outbox`, and `send` talks to the centre. `watches` turns the centre's
//! instructions into declared manifests, and `devices` tries devices for the centre's forms. They run side by side, so a
//! slow link holds up nothing else.

mod devices;
mod gather;
mod outbox;
mod send;
mod watches;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_site::{Connection, Membership};

pub(super) use self::outbox::ClockReading;
use self::outbox::SharedOutbox;
use self::watches::Watches;
use crate::state::App;

/// The pause after the outbox has failed, as it does while the disk is full.
const REOPEN_AFTER: Duration = Duration::from_secs(10);

/// Runs the duties for ever. Returns at once if the host is no site.
pub(super) async fn follow(app: Arc<App>, mut started: ClockReading) {
    let Some(config) = &app.config.site else { return };
    let connection = match Connection::new(config.membership.clone()) {
        Ok(connection) => connection,
        Err(error) => return send::note_failure(&app, error.to_string()),
    };
    let path = Membership::folder(&app.quotas.data_dir).join("outbox.redb");
    let watches = Watches::load(&app);
    let forward = async {
        loop {
            let run = async {
                let outbox = SharedOutbox::open(path.clone(), config.max_backlog_bytes, started).await?;
                let sending = send::follow(&app, &connection, &outbox, &watches);
                tokio::try_join!(gather::follow(&app, &outbox), sending)
            };
            let Err(error) = run.await;
            send::note_failure(&app, format!("{} cannot be used: {error}", path.display()));
            tokio::time::sleep(REOPEN_AFTER).await;
            started = ClockReading::now();
        }
    };
    tokio::join!(forward, watches.follow(&app, &connection));
}
