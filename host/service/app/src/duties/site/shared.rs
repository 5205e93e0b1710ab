//! What the duties of a site share: its log, and what the centre has of it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_site::protocol::{Holdings, Mark};
use inquisitor_site::{LogError, Membership, SiteLog, write_whole};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::state::App;

const FOLLOW_EVERY: Duration = Duration::from_secs(1);
/// The log is packed and trimmed after this many looks.
const LOOKS_PER_UPKEEP: u32 = 5;
/// The holdings are saved at most this often. They only tell the size of the backlog after a start without the link.
const SAVED_EVERY: Duration = Duration::from_secs(300);
/// Only an answer that is younger than this lets the log delete what the centre has confirmed.
const CONFIRMS_FOR: Duration = Duration::from_secs(60);

pub(super) struct Shared {
    pub(super) log: tokio::sync::Mutex<SiteLog>,
    pub(super) state: Mutex<State>,
    /// Notified after each answer that lets the site deliver.
    pub(super) answered: Notify,
}

#[derive(Default)]
pub(super) struct State {
    /// What the centre has, by its last answer.
    pub(super) holdings: Holdings,
    /// When that answer came.
    pub(super) confirmed: Option<Instant>,
    /// How far the log went at the start of the last attempt to deliver all of it.
    pub(super) mark: Option<Mark>,
    /// When and why the centre has refused the pieces of a watch.
    pub(super) refusals: BTreeMap<String, (Instant, String)>,
    /// Since when no delivery has got through.
    pub(super) failing_since: Option<Instant>,
    /// Why the log could not be read or written at the last look.
    pub(super) log_failure: Option<String>,
}

fn holdings_file(app: &App) -> PathBuf {
    Membership::folder(&app.quotas.data_dir).join("holdings.json")
}

impl Shared {
    pub(super) fn new(app: &App, log: SiteLog) -> Self {
        let saved =
            std::fs::read(holdings_file(app)).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let state = State { holdings: saved.unwrap_or_default(), ..State::default() };
        Self { log: log.into(), state: state.into(), answered: Notify::new() }
    }

    pub(super) fn holdings(&self) -> Holdings {
        self.state.lock().holdings.clone()
    }

    /// Follows the log and keeps it in shape, with or without the link.
    pub(super) async fn keep_log(&self, app: &App) -> ! {
        let mut saved: Option<Instant> = None;
        loop {
            for look in 0..LOOKS_PER_UPKEEP {
                let failure = self.look(app, look == 0).await.err().map(|error| error.to_string());
                note(&mut self.state.lock().log_failure, failure);
                tokio::time::sleep(FOLLOW_EVERY).await;
            }
            if self.state.lock().confirmed > saved && saved.is_none_or(|saved| saved.elapsed() >= SAVED_EVERY)
            {
                let file = holdings_file(app);
                let json = serde_json::json!(self.holdings()).to_string();
                // Without the file, the backlog only looks larger until the centre answers.
                let _ = spawn_blocking(move || write_whole(&file, json.as_bytes())).await;
                saved = Some(Instant::now());
            }
        }
    }

    async fn look(&self, app: &App, keeps_up: bool) -> Result<(), LogError> {
        let mut log = self.log.lock().await;
        log.follow().await?;
        if keeps_up {
            let holdings = self.holdings();
            let is_confirmed = self.state.lock().confirmed.is_some_and(|at| at.elapsed() < CONFIRMS_FOR);
            log.keep_up(if is_confirmed { Some(&holdings) } else { None }).await?;
            app.uplink.state.write().backlog_readings = log.backlog(&holdings).readings;
        }
        Ok(())
    }
}

/// Shows a failure on the site's page.
pub(super) fn note_failure(app: &App, failure: String) {
    note(&mut app.uplink.state.write().failure, Some(failure));
}

/// Logs a failure only if it is new, because an outage may last for weeks.
pub(super) fn note(known: &mut Option<String>, failure: Option<String>) {
    if failure.is_some() && failure != *known {
        tracing::warn!(failure, "this site cannot deliver its readings now");
    }
    *known = failure;
}
