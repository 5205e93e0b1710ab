//! Holds back a change after which the readings that are still at a site would have no instrument.

use std::time::Duration;

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::sites::SiteStatus;
use inquisitor_model::format;
use inquisitor_values::{TenantName, Timestamp};
use tokio::time::Instant;

use crate::queries::sites;
use crate::state::App;

/// A site in contact delivers a reading, and then has its next status saved, within this time.
const PATIENCE: Duration = Duration::from_secs(25);
const BETWEEN_LOOKS: Duration = Duration::from_millis(200);

/// Waits until the site has forwarded all that it has read until now. A link that has just failed looks like one that
/// works, so nothing less proves that no reading is lost.
pub(in crate::admission) async fn until_caught_up(
    app: &App,
    tenant: &TenantName,
    site: Option<&str>,
) -> Result<()> {
    let Some(name) = site else { return Ok(()) };
    let asked = Timestamp::now();
    let deadline = Instant::now() + PATIENCE;
    loop {
        let Some(status) = app.conductor.saved::<SiteStatus>(tenant, name)? else { return Ok(()) };
        let site = sites::find(app, tenant, name)?;
        let is_given_up = site.waits_from > status.contact || asked.since(status.contact) > site.wait;
        if is_given_up || site.key.is_none() || status.complete_until >= asked {
            return Ok(());
        }
        if !status.is_in_contact(Timestamp::now()) || Instant::now() >= deadline {
            return Err(AppError::conflict(format!(
                "the site `{name}` has not forwarded its readings since {}, and this change would lose them; wait for the \
                 site, or give them up on the page Sites or with `inquisitor site give-up {name}`",
                format::time(site.settled_until(Some(&status), asked))
            )));
        }
        tokio::time::sleep(BETWEEN_LOOKS).await;
    }
}
