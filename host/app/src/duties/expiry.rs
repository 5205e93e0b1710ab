//! Removes saved values that have expired. Only the leader does this.

use std::collections::{BTreeSet, HashMap};

use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::{Command, Journal as _};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::admission::keys::INVITATION_LASTS;
use crate::error::Result;
use crate::gate::policy::saved_secrets_of;
use crate::queries::inquiries;
use crate::queries::plan::from_plan;
use crate::state::App;

/// How long each kind of saved value is kept. A secret is also kept for as long as a running inquiry uses it.
const LIFETIMES: [(SavedKind, TimeSpan); 5] = [
    (SavedKind::Draft, TimeSpan::from_hours(2)),
    (SavedKind::Sample, TimeSpan::from_hours(2)),
    (SavedKind::Secret, TimeSpan::DAY),
    (SavedKind::Invitation, INVITATION_LASTS),
    (SavedKind::Outage, TimeSpan::from_days(30)),
];

pub(crate) async fn run(app: &App) {
    if app.conductor.leads_in().is_some()
        && let Err(error) = remove_expired(app).await
    {
        tracing::warn!(problem = error.detail(), "expired values cannot be removed now");
    }
}

async fn remove_expired(app: &App) -> Result<()> {
    let mut used = HashMap::new();
    for (kind, lifetime) in LIFETIMES {
        for Saved { tenant, name, at, .. } in app.conductor.saved_names(kind).await? {
            if kind == SavedKind::Secret && !used.contains_key(&tenant) {
                used.insert(tenant.clone(), secrets_in_use(app, &tenant).await?);
            }
            let is_used =
                kind == SavedKind::Secret && used[&tenant].as_ref().is_none_or(|used| used.contains(&name));
            if Timestamp::now().since(at) > lifetime && !is_used {
                app.conductor.propose(Command::discard(kind, &tenant, &name)).await?;
            }
        }
    }
    Ok(())
}

/// Returns the saved secrets that the tenant's running inquiries use, or `None` if there are too many running
/// inquiries to list.
async fn secrets_in_use(app: &App, tenant: &str) -> Result<Option<BTreeSet<String>>> {
    let (running, is_cut) = inquiries::running_of(app, Some(tenant)).await?;
    let mut used = BTreeSet::new();
    for inquiry in running {
        used.extend(from_plan(app, &inquiry.id, |plan| saved_secrets_of(&plan)).await?.unwrap_or_default());
    }
    Ok(if is_cut { None } else { Some(used) })
}
