//! Finds the running inquiries that make no progress, and the reason for each.

use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_api_types::inquiries::InquiryDetails;
use inquisitor_conductor::Summary;
use inquisitor_values::Timestamp;

use super::MAX_OTHERS;
use crate::queries::inquiries;
use crate::state::App;

/// An inquiry that is not making progress.
pub struct Waiting {
    /// The inquiry.
    pub inquiry: Arc<Summary>,
    /// When the waiting began.
    pub since: Timestamp,
    /// A sentence that explains why the inquiry is waiting.
    pub why: String,
}

impl Waiting {
    pub(super) fn for_update(inquiry: Arc<Summary>, since: Timestamp) -> Self {
        Self { inquiry, since, why: "its finding is no longer updated".to_owned() }
    }

    /// Returns the reason why the steps of a started inquiry are held up, or `None` if nothing holds them up.
    /// An inquiry that waits for a device is not held up, because it begins when the device's holder ends.
    pub(super) async fn of_steps(app: &App, inquiry: &Arc<Summary>) -> Result<Option<Self>> {
        let why = |details: &InquiryDetails| {
            if details.waits_for.is_some() {
                return None;
            }
            let unfinished = details
                .step_details
                .iter()
                .filter(|step| matches!(step.outcome.as_str(), "running" | "waiting"));
            let mut failing = unfinished
                .filter_map(|step| Some(format!("step {}: {}", step.step.name, step.message.as_ref()?)));
            details.message.clone().or_else(|| failing.next())
        };
        let why = inquiries::details(app, Summary::clone(inquiry), None, why).await?;
        Ok(why.map(|why| Self { inquiry: inquiry.clone(), since: inquiry.submitted, why }))
    }

    /// Returns one entry for the whole queue, which describes the oldest queued inquiry that is held up.
    /// `queued` is sorted newest first.
    pub(super) async fn of_queue(app: &App, queued: &[Summary]) -> Result<Option<Self>> {
        let mut oldest = None;
        for (others, inquiry) in queued.iter().enumerate().rev().take(MAX_OTHERS) {
            if let Some(waiting) = Self::of_steps(app, &Arc::new(inquiry.clone())).await? {
                oldest = Some((waiting, others));
                break;
            }
        }
        let Some((mut waiting, others)) = oldest else { return Ok(None) };
        if others > 0 {
            waiting.why += &format!("; {others} more in the queue");
        }
        if app.conductor.leads_in().is_none() {
            waiting.why += "; only the leader knows whether any host takes steps";
        }
        Ok(Some(waiting))
    }
}
