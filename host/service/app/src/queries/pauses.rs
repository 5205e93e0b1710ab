//! Lists the planned pauses of an inquiry.

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::pauses::Pauses;
use inquisitor_values::{InquiryId, Timestamp};

use super::inquiries;
use crate::state::App;

/// The maximum number of pauses that are listed.
const MAX_LISTED: usize = 500;

/// The pauses of an inquiry, its predecessors and its successors.
pub async fn list(app: &App, principal: &Principal, id: &InquiryId) -> Result<Pauses> {
    inquiries::readable(app, principal, id).await?;
    let pauses = app.conductor.pauses(id, Timestamp::MIN)?;
    let older = pauses.len().saturating_sub(MAX_LISTED);
    Ok(Pauses { items: pauses.into_iter().skip(older).map(Into::into).collect() })
}
