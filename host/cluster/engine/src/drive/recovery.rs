//! Repeats the cleanups that have failed on a procedure's devices, before that procedure begins.

use std::sync::Arc;

use inquisitor_executor::{Devices, LocalExecutor};
use inquisitor_journal::events::Silent;
use inquisitor_journal::saved::{Saved, SavedKind};
use inquisitor_journal::{Command, Inquiry, Journal};
use inquisitor_report::{cleanup_failed_again, cleanup_needs_person};

use crate::commit::commit;
use crate::error::EngineError;
use crate::run::call_unrecorded;

/// Sends each failed cleanup of the tenant again, if it concerns a device that `inquiry` holds. Returns the reason
/// why `inquiry` must not begin, if one of them fails again or must not be sent alone.
pub(super) async fn repeat_failed_cleanups(
    journal: &dyn Journal,
    executor: &LocalExecutor,
    inquiry: &Inquiry,
) -> Result<Option<String>, EngineError> {
    let held = Devices::of_plan(&inquiry.plan);
    for Saved { tenant, name, value: failed, .. } in journal.failed_cleanups(&inquiry.bounds.tenant)? {
        let Some(earlier) = journal.inquiry(&failed.inquiry).await? else { continue };
        let Some(step) = earlier.plan.steps.iter().find(|step| step.name == failed.step) else { continue };
        if Devices::of_step(&earlier.plan, step).shared_with(&held).is_none() {
            continue;
        }
        // The steps that it depends on may have been undone since.
        if !step.needs.is_empty() {
            return Ok(Some(cleanup_needs_person(&failed.step, &failed.instrument, &failed.inquiry)));
        }
        if let Some(failure) = call_unrecorded(executor, &earlier, step, Arc::new(Silent)).await {
            return Ok(Some(cleanup_failed_again(
                &failed.step,
                &failed.instrument,
                &failed.inquiry,
                &failure,
            )));
        }
        commit(
            journal,
            "noting a repeated cleanup",
            Command::discard(SavedKind::FailedCleanup, &tenant, &name),
        )
        .await?;
    }
    Ok(None)
}
