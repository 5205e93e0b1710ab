//! Runs the dispatcher while this member is the leader. The leader drives all inquiries, whichever member accepted them, and
//! leases their steps to members and workers.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_notices::LeaderNotices;
use inquisitor_values::InquiryId;
use serde::Deserialize;

use super::upgrades::Upgrades;
use crate::state::App;

/// The maximum number of ledger entries that are read at once.
const SLICE: usize = 500;
/// How long to wait after the ledger could not be read.
const RETRY: Duration = Duration::from_secs(1);

/// Runs inquiries while this member is the leader, and pauses them while it is not. Continues until the host
/// stops.
pub(crate) fn follow(app: Arc<App>) -> impl Future<Output = ()> {
    // This is not part of the future, because the data format may have changed by its first poll.
    let upgrades = Upgrades::new(&app);
    lead(app, upgrades)
}

async fn lead(app: Arc<App>, mut upgrades: Upgrades) {
    app.conductor.until_writable_format().await;
    let mut leads = app.conductor.leads();
    let mut leading = false;
    let mut next = 0;
    loop {
        if !leading {
            // Note the ledger's size before the dispatcher starts, so that no submission is missed in
            // between. The dispatcher finds earlier submissions by itself.
            next = *app.conductor.subscribe().borrow();
        }
        leading = *leads.borrow_and_update();
        if leading {
            // Before the first report names a key.
            keep_ledger_key(&app).await;
        }
        leading &= !app.conductor.is_rehearsal();
        if leading {
            upgrades.before_first_rounds(&app).await;
            // Starting the dispatcher a second time has no effect. Paused inquiries continue from their state
            // in the journal.
            app.execution.dispatcher.start();
            app.execution.dispatcher.resume();
        } else {
            app.execution.dispatcher.pause();
        }
        tokio::select! {
            changed = leads.changed() => if changed.is_err() { return },
            () = follow_ledger(&app, &mut next), if leading => {}
            () = app.conductor.follow_executors(app.execution.engine.pool().as_ref()), if leading => {}
            () = app.execution.workers.lead(), if leading => {}
            () = super::declared::plugins::follow(&app), if leading => {}
            () = super::templates::follow(&app), if leading => {}
            () = upgrades.follow(&app), if leading => {}
            () = send_notices(&app), if leading => {}
        }
    }
}

/// Lets all members of a cluster sign with one key.
pub(super) async fn keep_ledger_key(app: &App) {
    if app.conductor.has_writable_format()
        && let Err(error) = app.conductor.keep_ledger_key().await
    {
        tracing::warn!(%error, "the cluster's ledger key cannot be stored now");
    }
}

async fn send_notices(app: &App) {
    LeaderNotices::new(app.notice_sender()).follow(app.metrics.gauges.alarm_receivers_failing.clone()).await;
}

/// The fields of an entry that the leader needs.
#[derive(Deserialize)]
struct Entry<'a> {
    #[serde(borrow)]
    kind: &'a str,
    inquiry: InquiryId,
}

/// Follows the ledger from entry `next`, and notifies the dispatcher of submissions and cancellations. The
/// request handlers cannot notify the dispatcher themselves: a handler may run on another member, and it
/// stops early if its client disconnects.
async fn follow_ledger(app: &App, next: &mut u64) {
    let mut sizes = app.conductor.subscribe();
    loop {
        let Ok(size) = sizes.wait_for(|size| *size > *next).await.map(|size| *size) else { return };
        // Keep the limit as small as the number of new entries, because the conductor serves small reads
        // without using a blocking thread.
        let limit = usize::try_from(size - *next).map_or(SLICE, |new| new.min(SLICE));
        match app.conductor.ledger_entries(*next, limit).await {
            Ok(entries) if entries.is_empty() => tokio::time::sleep(RETRY).await,
            Ok(entries) => {
                for (index, bytes) in entries {
                    *next = index + 1;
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

fn dispatch(app: &App, entry: &[u8]) {
    // Ignore entries that this version cannot parse.
    let Ok(entry) = serde_json::from_slice::<Entry<'_>>(entry) else { return };
    match entry.kind {
        "inquiry-submitted" => app.execution.dispatcher.wake(&entry.inquiry),
        "inquiry-cancel-requested" => app.execution.dispatcher.cancel(&entry.inquiry),
        _ => {}
    }
}
