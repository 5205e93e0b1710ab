//! The operator's actions on the cluster.

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::raft::Raft;

use crate::queries::status;
use crate::state::App;

/// Passes leadership to the member `to`, and returns the cluster's status afterwards. Without `to`, a leader picks
/// another voter, and any other member does nothing.
pub fn transfer_leader<'a>(
    app: &'a App,
    principal: &'a Principal,
    to: Option<&'a str>,
) -> BoxFuture<'a, Result<Raft>> {
    Box::pin(async move {
        let resource = to.unwrap_or_default();
        let permit = app.gate.permit(principal, Action::HostManage, resource, None).await?;
        let leads = *app.conductor.leads().borrow();
        let has_others = app.conductor.members().iter().filter(|member| member.voter).count() > 1;
        if to.is_some() || (leads && has_others) {
            app.gate.record(permit).await?;
            let handed = app.conductor.transfer_leader(to).await;
            handed.map_err(|error| AppError::conflict(error.to_string()))?;
        }
        let Some(wanted) = to else { return status::raft(app).await };
        // Catch up before checking the leader. This member may not have learned the election's result yet, and
        // another election may have happened since.
        app.conductor.linearize().await?;
        let raft = status::raft(app).await?;
        match raft.members.iter().find(|member| member.leader && member.name != wanted) {
            Some(other) => Err(AppError::conflict(format!("{} won a later election; try again", other.name))),
            None => Ok(raft),
        }
    })
}

/// Makes this member create a Raft snapshot.
pub fn snapshot<'a>(app: &'a App, principal: &'a Principal) -> BoxFuture<'a, Result<()>> {
    Box::pin(async move {
        let permit = app.gate.permit(principal, Action::HostManage, "snapshot", None).await?;
        app.gate.record(permit).await?;
        app.conductor.snapshot().await?;
        Ok(())
    })
}

/// Switches the cluster to the newest data format, and returns the cluster's status afterwards.
pub fn switch_format<'a>(app: &'a App, principal: &'a Principal) -> BoxFuture<'a, Result<Raft>> {
    Box::pin(async move {
        let permit = app.gate.permit(principal, Action::HostManage, "data-format", None).await?;
        app.gate.record(permit).await?;
        app.conductor.switch_format().await?;
        status::raft(app).await
    })
}

/// Removes a member from the cluster.
pub fn remove_member<'a>(app: &'a App, principal: &'a Principal, name: &'a str) -> BoxFuture<'a, Result<()>> {
    Box::pin(async move {
        let permit = app.gate.permit(principal, Action::HostManage, name, None).await?;
        if !app.conductor.members().iter().any(|member| member.name == name) {
            let name: String = name.chars().take(64).collect();
            return Err(AppError::not_found(format!("there is no member `{name}`")));
        }
        app.gate.record(permit).await?;
        app.conductor.remove_member(name).await.map_err(|error| AppError::conflict(error.to_string()))?;
        Ok(())
    })
}
