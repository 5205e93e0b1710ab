//! Finds the running watches that a change of a policy would leave with more access than the policy allows.
//!
//! An inquiry keeps the grants of its submission. Withdrawing them would end a watch that nobody meant to end, and leaving
//! them would make the policy untrue. So such a change is refused, and the administrator decides about each watch.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::policy::violations;
use inquisitor_access::obstacle::Obstacle;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::{Origin, Tenant};

use crate::queries::plan::from_plan;
use crate::queries::watches;
use crate::state::App;

/// The beginnings of the rules that limit submissions, and grant no access.
const ONLY_AT_SUBMISSION: [&str; 3] = ["kinds", "limits.", "rates."];
/// The most watches that a refusal names.
const MAX_NAMED: usize = 10;

/// Fails if a running watch uses something that the tenant's policy allows `before` the change, and not `after` it.
pub async fn check(app: &App, before: &Tenant, after: &Tenant) -> Result<()> {
    let mut affected = Vec::new();
    for watch in watches::running(app, Some(&before.name)).await? {
        let Some(plan) = from_plan(app, &watch.id, |plan| plan).await? else { continue };
        // A saved secret violates both policies, because its grant is not part of them.
        let known = obstacles(app, before, &plan);
        let is_new = |found: &Obstacle| {
            !known.iter().any(|old| old.rule == found.rule && old.allowed_by == found.allowed_by)
        };
        if let Some(lost) = obstacles(app, after, &plan).into_iter().find(is_new) {
            affected.push(format!("`{}` ({}: {})", plan.manifest_id, lost.rule, lost.message));
        }
    }
    if affected.is_empty() {
        return Ok(());
    }
    if affected.len() > MAX_NAMED {
        let others = affected.split_off(MAX_NAMED).len();
        affected.push(format!("and {others} more"));
    }
    Err(AppError::conflict(format!(
        "running watches use what this policy would forbid: {}; edit or cancel them first, or keep what they use, as \
         `tenant set --add` does",
        affected.join(", ")
    )))
}

fn obstacles(app: &App, tenant: &Tenant, plan: &Plan) -> Vec<Obstacle> {
    let plan = &*plan.at_this_host();
    let mut found = violations(plan, &tenant.policy);
    found.retain(|obstacle| !ONLY_AT_SUBMISSION.iter().any(|rule| obstacle.rule.starts_with(rule)));
    // As at admission, this origin makes the engine look for the plan's files in the host's own folder.
    let origin = Origin::Declared { file: String::new() };
    let bounds = inquisitor_net::policy::bounds(&tenant.name, &tenant.policy);
    let files = app.execution.engine.check_files(plan, &origin, &bounds, app.config.base_dir());
    found.extend(files.into_iter().map(Obstacle::from));
    found
}
