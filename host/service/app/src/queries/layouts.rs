//! Reads the layouts of files that a tenant keeps on the host.

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_substrate::layout::{FileLayout, Layouts};
use inquisitor_values::TenantName;

use crate::saved::SavedLayout;
use crate::state::App;

/// Lists the layouts that the tenant has saved.
pub async fn list(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Vec<FileLayout>> {
    app.gate.permit(principal, Action::InquiryValidate, "", Some(tenant)).await.map(drop)?;
    saved(app, tenant)
}

/// Returns the layouts by which the tenant's files may be read: its own, and then those that come with the host.
pub fn usable(app: &App, tenant: &TenantName) -> Result<Layouts> {
    Ok(Layouts::shipped().after(saved(app, tenant)?))
}

fn saved(app: &App, tenant: &TenantName) -> Result<Vec<FileLayout>> {
    Ok(app.conductor.all_saved::<SavedLayout>(Some(tenant))?.into_iter().map(|saved| saved.value.0).collect())
}
