//! Validates and submits the manifests that forms generate.

use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_access::error::Result;
use inquisitor_access::gate::policy::Address;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_policy::Origin;
use inquisitor_values::{InquiryId, TenantName};

use super::{Draft, Replaces, Validation, admit_addresses};
use crate::state::App;

/// Validates a manifest for `tenant`, whether or not the manifest names a tenant.
pub async fn validate(
    app: &Arc<App>,
    principal: &Principal,
    tenant: &TenantName,
    draft: Draft,
) -> Result<Validation> {
    let narrowed = principal.within(Some(app.gate.tenant_of(principal, Some(tenant))?));
    super::validate(app, &narrowed, draft).await
}

/// Submits a manifest. If `grants` is true, the manifest's addresses are added to the tenant's policy where they are
/// missing.
pub fn submit<'a>(
    app: &'a App,
    principal: &'a Principal,
    validation: Validation,
    replaces: Replaces,
    grants: bool,
) -> BoxFuture<'a, Result<InquiryId>> {
    Box::pin(async move {
        if grants && let Some(plan) = &validation.validated.plan {
            let addresses = Address::all(&plan.at_this_host());
            admit_addresses(app, principal, Action::InquirySubmit, &validation.tenant, &addresses, true)
                .await?;
        }
        let origin = Origin::Key { key: principal.key.clone() };
        Ok(super::submit(app, principal, validation, origin, None, replaces).await?.id())
    })
}
