//! Refuses a change after which a site would go on reading an instrument that nobody judges.

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::sites::SiteStatus;
use inquisitor_model::format;
use inquisitor_values::{TimeSpan, Timestamp, WatchId};

use crate::queries::sites;
use crate::state::App;

/// A site in contact delivers a reading, and then has its next status saved, within this time.
const USUAL_LAG: TimeSpan = TimeSpan::from_secs(30);

/// Fails if the site of a watch is behind with its readings, unless somebody has given them up.
pub(in crate::admission) fn require_caught_up(app: &App, watch: &WatchId, site: Option<&str>) -> Result<()> {
    let Some(name) = site else { return Ok(()) };
    let Some(status) = app.conductor.saved::<SiteStatus>(&watch.tenant, name)? else { return Ok(()) };
    let site = sites::find(app, &watch.tenant, name)?;
    let now = Timestamp::now();
    let settled = site.settled_until(Some(status.complete_of(&watch.id)), now);
    let is_given_up = site.waits_from > status.contact || now.since(status.contact) > site.wait;
    if is_given_up || site.key.is_none() || now.since(settled) <= USUAL_LAG {
        return Ok(());
    }
    Err(AppError::conflict(format!(
        "the site `{name}` has not delivered its readings since {}, and nobody would judge them after this change; wait for the \
         site, or give them up on the page Sites or with `inquisitor site give-up {name}`",
        format::time(settled)
    )))
}
