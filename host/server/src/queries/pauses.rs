//! Lists the planned pauses of an inquiry.

use inquisitor_findings::alarm;
use inquisitor_ledger::rfc3339;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::alarms::Signature;
use super::inquiries;
use crate::app::App;
use crate::gate::Principal;
use crate::problem::Result;

/// The most pauses that are listed.
const MAX_LISTED: usize = 500;

/// A planned time without alarms.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pause {
    /// Its id, which is the index of the ledger entry that planned it.
    pub id: u64,
    /// Its start (RFC 3339).
    pub from: String,
    /// Its end (RFC 3339).
    pub until: String,
    /// The instruments or other subjects that it covers. If this is empty, it covers all.
    pub subjects: Vec<String>,
    /// Who planned it, and why.
    pub planned: Signature,
}

impl From<alarm::Pause> for Pause {
    fn from(alarm::Pause { id, from, until, subjects, signature }: alarm::Pause) -> Self {
        Self { id, from: rfc3339(from), until: rfc3339(until), subjects, planned: signature.into() }
    }
}

/// The pauses of an inquiry, its predecessors and its successors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pauses {
    /// The 500 that end last, in the order of their ends.
    pub items: Vec<Pause>,
}

pub(crate) async fn list(app: &App, principal: &Principal, id: &str) -> Result<Pauses> {
    inquiries::readable(app, principal, id).await?;
    let pauses = app.conductor.pauses(id, i64::MIN).await?;
    let older = pauses.len().saturating_sub(MAX_LISTED);
    Ok(Pauses { items: pauses.into_iter().skip(older).map(Into::into).collect() })
}
