//! Reads the layouts of files that a tenant keeps on the host.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_journal::AttemptStore as _;
use inquisitor_substrate::layout::{FileLayout, Layouts};
use inquisitor_values::{DataFormat, TenantName};

use crate::saved::SavedLayout;
use crate::state::App;

/// Returns whether the cluster can keep layouts. Until then, a member may run a release whose reports cannot name one.
pub fn are_supported(app: &App) -> bool {
    app.conductor.format() >= DataFormat::NEWEST
}

/// Lists the layouts that the tenant has saved.
pub async fn list(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Vec<FileLayout>> {
    app.gate.permit(principal, Action::InquiryValidate, "", Some(tenant)).await.map(drop)?;
    if !are_supported(app) {
        return Err(AppError::UpgradeIncomplete(format!(
            "layouts need data format {}; `inquisitor raft switch-format` switches now, which rules out a rollback",
            DataFormat::NEWEST
        )));
    }
    saved(app, tenant)
}

/// Returns the layouts by which the tenant's files may be read: its own, and then those that come with the host.
pub fn usable(app: &App, tenant: &TenantName) -> Result<Layouts> {
    Ok(Layouts::shipped().after(saved(app, tenant)?))
}

fn saved(app: &App, tenant: &TenantName) -> Result<Vec<FileLayout>> {
    Ok(app.conductor.all_saved::<SavedLayout>(Some(tenant))?.into_iter().map(|saved| saved.value.0).collect())
}
