//! Submits and cancels the inquiries of declared files. These actions need no API key, but the tenant's
//! policy still applies.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::violation::Violation;
use inquisitor_declared::{DECLARED, Wanted};
use inquisitor_policy::Origin;
use inquisitor_values::{InquiryId, TenantName};
use sha2::{Digest as _, Sha256};

use super::check::validate;
use super::files::Content;
use super::scan;
use crate::admission::{self, Replaces, Submitted};
use crate::quota;
use crate::state::App;

pub(super) enum SubmitResult {
    /// The file was submitted as `inquiry`. `earlier` is true if an earlier submission had already created
    /// the inquiry.
    Submitted { inquiry: InquiryId, earlier: bool },
    /// The file's text has changed since the reconciler decided to submit it, or the plugins that the file
    /// uses have been removed.
    Changed,
    /// The submission is not allowed. A retry is useless until something changes. `rules` are those that it violates.
    Refused { message: String, rules: BTreeSet<String> },
    /// The submission failed, but may succeed later.
    NotNow(String),
}

pub(super) async fn cancel(
    app: &App,
    principal: &Principal,
    inquiry: &InquiryId,
    tenant: &TenantName,
) -> Result<()> {
    let permit = app.gate.permit(principal, Action::InquiryCancel, inquiry, Some(tenant)).await?;
    admission::cancel(app, permit, inquiry).await
}

/// Reads a file again and submits it. `after` is the inquiry that the new one follows: either an ended
/// inquiry of the same text, or the predecessor that is being replaced.
pub(super) async fn submit(
    app: &Arc<App>,
    principal: &Principal,
    directory: &Path,
    file: &str,
    wanted: &Wanted,
    after: Option<&str>,
    replaces: Replaces,
) -> SubmitResult {
    let Content::Bytes(text) = scan::read(directory, file).await else { return SubmitResult::Changed };
    let validation = validate(app, principal, file, text.into()).await.ok().filter(|validation| {
        validation.validated.plan.as_ref().is_some_and(|plan| plan.manifest_digest == wanted.digest)
    });
    let Some(validation) = validation else { return SubmitResult::Changed };
    let origin = Origin::Declared { file: file.to_owned() };
    let key = idempotency_key(file, &wanted.digest, after);
    match admission::submit(app, principal, validation, origin, Some(key), replaces).await {
        Ok(Submitted::Created(inquiry, _)) => {
            SubmitResult::Submitted { inquiry: InquiryId::new(inquiry.id), earlier: false }
        }
        Ok(Submitted::Earlier(inquiry) | Submitted::Unchanged(inquiry)) => {
            SubmitResult::Submitted { inquiry, earlier: true }
        }
        Err(error) if may_pass(&error) => SubmitResult::NotNow(error.detail_with_remedies()),
        Err(error) => {
            let rules = match &error {
                AppError::Forbidden { obstacles, .. } => rules_of(&obstacles.violations),
                _ => BTreeSet::new(),
            };
            SubmitResult::Refused { message: error.detail_with_remedies(), rules }
        }
    }
}

/// Returns the rules that a file's submission would violate now. Unlike a refused submission, this leaves no entry in the
/// ledger.
pub(super) async fn violated_rules(
    app: &Arc<App>,
    principal: &Principal,
    directory: &Path,
    file: &str,
) -> Option<BTreeSet<String>> {
    let Content::Bytes(text) = scan::read(directory, file).await else { return None };
    let validation = validate(app, principal, file, text.into()).await.ok()?;
    Some(rules_of(&admission::report(app, principal, validation).await.ok()?.violations))
}

fn rules_of(violations: &[Violation]) -> BTreeSet<String> {
    violations.iter().map(|violation| violation.rule.clone()).collect()
}

/// Returns whether the error is temporary: the same submission may succeed later without any change to the
/// text, tenants or plugins.
fn may_pass(error: &AppError) -> bool {
    match error {
        // A conflict means that another inquiry with the same manifest id is running.
        AppError::Conflict(_)
        | AppError::Outdated(_)
        | AppError::Damaged(_)
        | AppError::UpgradeIncomplete(_)
        | AppError::LimitReached { .. }
        | AppError::Loading { .. }
        | AppError::Unavailable { .. }
        | AppError::Internal => true,
        // A full quota or host is temporary, because ending and removing inquiries makes room.
        AppError::Forbidden { obstacles, .. } => quota::is_only_obstacle(obstacles),
        AppError::Invalid { .. }
        | AppError::Unauthenticated(_)
        | AppError::NotFound(_)
        | AppError::TooLarge(_)
        | AppError::InvalidManifest { .. }
        | AppError::InvalidPlugin { .. }
        | AppError::IdempotencyKeyReused(_) => false,
    }
}

/// Derives the idempotency key from the file name, the text's digest and the preceding inquiry. The key is
/// therefore the same on every member and after every restart. It is a hash, because a file name may be
/// longer than a key is allowed to be.
fn idempotency_key(file: &str, digest: &str, after: Option<&str>) -> String {
    let mut hash = Sha256::new();
    for part in [file, digest, after.unwrap_or_default()] {
        hash.update(part.as_bytes());
        hash.update([0]);
    }
    format!("{DECLARED}:{}", hex::encode(hash.finalize()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_tells_file_text_and_what_was_before() {
        let key = idempotency_key("a.yaml", "1", None);
        assert_eq!(key, idempotency_key("a.yaml", "1", None));
        for other in [
            idempotency_key("b.yaml", "1", None),
            idempotency_key("a.yaml", "2", None),
            idempotency_key("a.yaml", "1", Some("x")),
            idempotency_key("a.yam", "l1", None),
        ] {
            assert_ne!(key, other);
        }
        assert!(key.len() <= 255);
    }
}
