//! Saves and removes the layouts of files.

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_journal::Command;
use inquisitor_journal::saved::{MAX_SAVED_BYTES, SavedKind};
use inquisitor_substrate::layout::FileLayout;
use inquisitor_values::TenantName;

use crate::saved::SavedLayout;
use crate::state::App;

/// Adds a layout, or replaces the one of the same name. Running inquiries keep the layouts that they began with.
pub async fn save(app: &App, principal: &Principal, tenant: &TenantName, layout: FileLayout) -> Result<()> {
    let name = shortened(&layout.name).to_string();
    let permit = app.gate.permit(principal, Action::LayoutManage, &name, Some(tenant)).await?;
    layout.check().map_err(AppError::invalid)?;
    if serde_json::json!(layout).to_string().len() > MAX_SAVED_BYTES {
        return Err(AppError::TooLarge(format!(
            "a layout on a host has at most {MAX_SAVED_BYTES} bytes; a pattern such as `Probe *` stands for many columns"
        )));
    }
    let command = Command::save(tenant, &layout.name.clone(), &SavedLayout(layout));
    app.gate.commit(permit, command).await.map(drop)
}

/// Removes a layout.
pub async fn remove(app: &App, principal: &Principal, tenant: &TenantName, name: &str) -> Result<()> {
    let shown = shortened(name).to_string();
    let permit = app.gate.permit(principal, Action::LayoutManage, &shown, Some(tenant)).await?;
    if app.conductor.saved::<SavedLayout>(tenant, name)?.is_none() {
        return Err(AppError::not_found(format!("the tenant has saved no layout `{shown}`")));
    }
    app.gate.commit(permit, Command::discard(SavedKind::Layout, tenant, name)).await.map(drop)
}
