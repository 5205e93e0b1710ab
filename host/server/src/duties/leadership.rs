//! Runs the dispatcher while this member is the leader. The leader drives all inquiries, whichever member accepted them, and
//! leases their steps to members and workers.

use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;

use super::notices;
use crate::app::App;

/// Ledger entries read at once.
const SLICE: usize = 500;
/// How long to wait after the ledger could not be read.
const RETRY: Duration = Duration::from_secs(1);

/// Drive inquiries while this member leads, and pause them while it does not. Ends with the host.
pub(crate) async fn follow(app: Arc<App>) {
    let mut leads = app.conductor.leads();
    loop {
        let leading = *leads.borrow_and_update();
        if leading {
            // Starting again changes nothing. Paused inquiries continue with what the journal says.
            app.execution.dispatcher.start();
            app.execution.dispatcher.resume();
        } else {
            app.execution.dispatcher.pause();
        }
        tokio::select! {
            changed = leads.changed() => if changed.is_err() { return },
            () = follow_ledger(&app), if leading => {}
            () = app.conductor.follow_executors(app.execution.engine.pool().as_ref()), if leading => {}
            () = app.execution.workers.lead(), if leading => {}
            () = notices::follow(&app), if leading => {}
        }
    }
}

/// The fields of an entry that the leader needs.
#[derive(Deserialize)]
struct Entry<'a> {
    #[serde(borrow)]
    kind: &'a str,
    inquiry: &'a str,
}

/// Tells the dispatcher of all submissions and cancellations. The handlers of other members cannot reach it, and a handler of this
/// member stops early if its client hangs up.
async fn follow_ledger(app: &App) {
    let mut sizes = app.conductor.subscribe();
    // The dispatcher itself finds earlier submissions when it starts and resumes.
    let mut next = *sizes.borrow_and_update();
    while sizes.changed().await.is_ok() {
        let size = *sizes.borrow_and_update();
        while next < size {
            match app.conductor.ledger_entries(next, SLICE).await {
                Ok(entries) if entries.is_empty() => break,
                Ok(entries) => {
                    for (index, bytes) in entries {
                        next = index + 1;
                        dispatch(app, &bytes);
                    }
                }
                Err(error) => {
                    tracing::warn!(error = &error as &dyn std::error::Error, "the ledger cannot be followed");
                    tokio::time::sleep(RETRY).await;
                }
            }
        }
    }
}

fn dispatch(app: &App, entry: &[u8]) {
    // The leader acts on no entry that this version cannot read.
    let Ok(entry) = serde_json::from_slice::<Entry<'_>>(entry) else { return };
    match entry.kind {
        "inquiry-submitted" => app.execution.dispatcher.wake(entry.inquiry),
        "inquiry-cancel-requested" => app.execution.dispatcher.cancel(entry.inquiry),
        _ => {}
    }
}
