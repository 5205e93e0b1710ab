//! Finds out from the ledger whether a person has ended a watch, and otherwise what has.

use std::fmt;

use inquisitor_conductor::{Conductor, Summary, SummaryStage};
use inquisitor_declared::{DECLARED, RESOURCE_TAG};
use inquisitor_journal::{Abort, AttemptStore as _, JournalError, Status};
use inquisitor_policy::Origin;
use inquisitor_values::InquiryId;
use serde_json::Value;

/// The number of ledger entries that are read at once.
const PAGE: usize = 64;

/// Why a watch has ended without a person's command.
pub(crate) enum Cause {
    /// The file of this name no longer declares the watch.
    File(String),
    /// Its Kubernetes resource no longer declares the watch.
    Resource,
    TimeLimit,
    Failure(Abort),
}

impl fmt::Display for Cause {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(file) => write!(formatter, "the file {file} was deleted, or no longer declares it"),
            Self::Resource => {
                formatter.write_str("its Kubernetes resource was deleted, or no longer declares it")
            }
            Self::TimeLimit => formatter.write_str("it has reached its time limit (execution.timeout)"),
            Self::Failure(reason) => write!(formatter, "{reason}"),
        }
    }
}

/// Who has cancelled an inquiry.
enum Canceller {
    Key(String),
    Successor,
}

/// Returns why a continuous inquiry has ended, or `None` if a person has cancelled it or an edit has replaced it.
pub(super) async fn find(conductor: &Conductor, ended: &Summary) -> Result<Option<Cause>, JournalError> {
    // A person stops `inquisitor run` with a signal, which the ledger does not show.
    if ended.origin == Origin::Local {
        return Ok(None);
    }
    if ended.cancel_requested.is_some() {
        match canceller(conductor, &ended.id).await? {
            Some(Canceller::Key(key)) => return Ok(of_key(ended, &key)),
            Some(Canceller::Successor) => return Ok(None),
            None => {}
        }
    }
    if matches!(ended.stage, SummaryStage::Concluded { .. }) {
        return Ok(Some(Cause::TimeLimit));
    }
    match conductor.definition(&ended.id).await?.map(|inquiry| inquiry.status) {
        Some(Status::Aborted { reason, .. }) => Ok(Some(Cause::Failure(reason))),
        _ => Ok(None),
    }
}

fn of_key(ended: &Summary, canceller: &str) -> Option<Cause> {
    let is_of_resource = ended.tags.iter().any(|tag| tag.starts_with(RESOURCE_TAG));
    match &ended.origin {
        Origin::Declared { file } if canceller == DECLARED => Some(Cause::File(file.clone())),
        // The controller has an ordinary key, which may change. But it resumes a watch that a person has cancelled, so a
        // watch that stays ended has lost its resource.
        _ if is_of_resource => Some(Cause::Resource),
        _ => None,
    }
}

/// Returns `None` if the engine has cancelled the inquiry, which it does to refuse further rows.
async fn canceller(conductor: &Conductor, id: &InquiryId) -> Result<Option<Canceller>, JournalError> {
    let mut before = u64::MAX;
    let mut has_passed_request = false;
    loop {
        let entries = conductor.last_entries(id, before, PAGE).await?;
        if entries.is_empty() {
            return Ok(None);
        }
        for (index, bytes) in entries {
            before = index;
            let entry: Value = serde_json::from_slice(&bytes).unwrap_or_default();
            let body = &entry["body"];
            // The decision that has allowed a request is the entry before it.
            if has_passed_request {
                let is_decision = body["action"] == "inquiry.cancel" && body["allowed"] == true;
                return match body["key"].as_str() {
                    Some(key) if is_decision => Ok(Some(Canceller::Key(key.to_owned()))),
                    _ => Ok(None),
                };
            }
            has_passed_request = entry["kind"] == "inquiry-cancel-requested";
            if has_passed_request && body["successor"].is_string() {
                return Ok(Some(Canceller::Successor));
            }
        }
    }
}
