//! Lets the leader apply templates where a request could not, as at a site that was out of contact.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_journal::sites::SavedTemplate;
use inquisitor_policy::Role;

use crate::admission::templates;
use crate::state::App;

const EVERY: Duration = Duration::from_secs(60);

pub(super) async fn follow(app: &Arc<App>) {
    loop {
        tokio::time::sleep(EVERY).await;
        if let Err(error) = Box::pin(catch_up(app)).await {
            tracing::warn!(problem = error.detail(), "the templates cannot be applied now");
        }
    }
}

async fn catch_up(app: &Arc<App>) -> Result<()> {
    let all = app.conductor.all_saved::<SavedTemplate>(None)?;
    for tenant in BTreeSet::from_iter(all.into_iter().map(|saved| saved.tenant)) {
        // Only an operator can have saved a template.
        let principal =
            Principal::new("host", Role::Operator, &format!("templates-{}", uuid::Uuid::now_v7()))
                .within(Some(tenant.clone()))
                .because("its template or its site has changed")?;
        templates::catch_up_with(app, &principal, &tenant).await?;
    }
    Ok(())
}
