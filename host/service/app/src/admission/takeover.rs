//! Finds the inquiry that a submission takes over from.

use inquisitor_journal::lineage::Takeover;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::Origin;
use inquisitor_values::InquiryId;

use crate::error::{AppError, Result};
use crate::queries::inquiries::missing;
use crate::queries::plan::from_plan;
use crate::state::App;

/// Which inquiry a submission takes over from.
pub enum Replaces {
    /// The submission replaces no inquiry. If the plan has monitoring and an inquiry with the same manifest
    /// id is running, the submission is refused. Otherwise the new inquiry would receive the rows that are
    /// pushed to the running inquiry.
    Nothing,
    /// The running inquiry with the same manifest id.
    Running {
        /// If set, the submission is refused unless this is that inquiry.
        expected: Option<InquiryId>,
    },
    /// The given inquiry, whose declared file has changed or whose manifest was edited.
    Inquiry(InquiryId),
}

pub(super) async fn takeover(
    app: &App,
    tenant: &str,
    plan: &Plan,
    replaces: Replaces,
) -> Result<Option<Takeover>> {
    let predecessor = match replaces {
        Replaces::Nothing => return refuse_twin(app, tenant, plan).await.map(|()| None),
        Replaces::Inquiry(inquiry) => inquiry,
        Replaces::Running { expected } => {
            let running = running(app, tenant, plan).await?;
            if expected.is_some_and(|expected| expected != running) {
                return Err(AppError::Outdated(format!(
                    "the running inquiry is now {running}; read its manifest, and make the change again"
                )));
            }
            running
        }
    };
    let after = plan.clone();
    let changes =
        from_plan(app, &predecessor, move |before| inquisitor_manifest::changes(&before, &after)).await?;
    Ok(Some(Takeover { changes: changes.ok_or_else(|| missing(&predecessor))?, predecessor }))
}

async fn refuse_twin(app: &App, tenant: &str, plan: &Plan) -> Result<()> {
    if plan.monitoring.is_some()
        && let Some(inquiry) = app.conductor.running_of(tenant, &plan.manifest_id)?
        && app.conductor.summary(&inquiry).await?.is_some_and(|summary| summary.cancel_requested.is_none())
    {
        return Err(AppError::conflict(format!(
            "inquiry {inquiry} already runs with the manifest id `{}`; take over from it with --replace, or choose another `id`",
            plan.manifest_id
        )));
    }
    Ok(())
}

async fn running(app: &App, tenant: &str, plan: &Plan) -> Result<InquiryId> {
    if !plan.is_continuous() {
        return Err(AppError::conflict(
            "only a continuous inquiry can take over, and no instrument of this one has a probeInterval",
        ));
    }
    // Catch up with the cluster first, because another member may have accepted the predecessor a moment ago.
    app.conductor.linearize().await?;
    let Some(inquiry) = app.conductor.running_of(tenant, &plan.manifest_id)? else {
        return Err(AppError::conflict(format!(
            "no inquiry with the manifest id `{}` is running, so there is nothing to replace; keep the `id` of the running manifest, or \
             submit this one without --replace",
            plan.manifest_id
        )));
    };
    match app.conductor.summary(&inquiry).await?.map(|summary| summary.origin) {
        Some(Origin::Declared { file }) => Err(AppError::conflict(format!(
            "inquiry {inquiry} is declared in `{file}`; change that file instead"
        ))),
        _ => Ok(inquiry),
    }
}
