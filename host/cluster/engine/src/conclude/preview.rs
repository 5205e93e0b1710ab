//! Tells whether an inquiry that has stopped early has already broken a limit.

use std::sync::atomic::AtomicBool;

use inquisitor_model::finding::Verdict;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::InquiryId;

use super::concluder::Concluder;
use crate::commit::load;
use crate::error::EngineError;
use crate::records::{OnceRecorded, readings_memory};

impl Concluder {
    /// Judges the steps that an inquiry which runs once has recorded so far.
    pub(crate) async fn is_falsified(&self, id: &InquiryId) -> Result<bool, EngineError> {
        let inquiry = load(self.journal.as_ref(), id).await?;
        let tenant = &inquiry.bounds.tenant;
        let memory = &self.executor.host().memory;
        let bytes = readings_memory(&inquiry);
        let has_limits = inquiry.plan.has_checks() || !inquiry.plan.requirements.is_empty();
        if !has_limits || bytes == 0 || bytes >> 20 > memory.whole() {
            return Ok(false);
        }
        let room = [self.slots.wait(Some(tenant), 1).await, memory.wait(Some(tenant), bytes >> 20).await];
        let Ok(guarded) = self.guard(tenant, "finding", id).await else { return Ok(false) };
        let recorded = OnceRecorded::load(self.journal.as_ref(), &inquiry).await?;
        let drawing = spawn_blocking(move || {
            let _held = (room, guarded);
            recorded.conclude(&inquiry.plan, &AtomicBool::new(false))
        });
        Ok(matches!(drawing.await, Ok(Some((finding, _))) if finding.verdict == Verdict::Falsified))
    }
}
