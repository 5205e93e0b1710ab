//! Submits and ends inquiries of declared files. No key is involved, but the tenant's policy applies.

use std::path::Path;
use std::sync::Arc;

use inquisitor_engine::Submission;
use inquisitor_engine::gating::{Origin, Role};
use inquisitor_engine::journal::{Command, InquiryId};
use inquisitor_manifest::plan::Plan;
use sha2::{Digest as _, Sha256};

use super::check::check;
use super::files::{self, Content};
use super::plan::Wanted;
use crate::app::{App, now};
use crate::gate::{self, Action, Principal};
use crate::problem::{Problem, Result};

/// Stands in the ledger in place of a key's id.
const DECLARED: &str = "declared";

pub(super) enum Outcome {
    /// The file has this inquiry. `earlier` if it was submitted before.
    Submitted { inquiry: InquiryId, earlier: bool },
    /// The file's text has changed since the plan was made, or its plugins are gone.
    Changed,
    /// It is not allowed. Trying again is useless while text, tenants and plugins stay the same.
    Refused(String),
    /// It failed, but may succeed later.
    NotNow(String),
}

/// The principal that acts for the directory.
pub(super) struct Deputy(Principal);

impl Deputy {
    /// A deputy with a request id of its own.
    pub(super) fn new() -> Self {
        Self(Principal {
            key: DECLARED.to_owned(),
            role: Role::Operator,
            tenant: None,
            request: format!("{DECLARED}-{}", uuid::Uuid::now_v7()),
        })
    }

    /// Ask for the end of an inquiry.
    ///
    /// # Errors
    /// What the API would answer.
    pub(super) async fn cancel(&self, app: &App, inquiry: &str, tenant: &str) -> Result<()> {
        let permit = self.0.permit(app, Action::InquiryCancel, inquiry, Some(tenant)).await?;
        app.change(permit, Command::Cancel { inquiry: inquiry.to_owned(), at: now() }).await?;
        app.dispatcher.cancel(inquiry);
        Ok(())
    }

    /// Submit a file. `after` is the ended inquiry of the same text that this one follows.
    pub(super) async fn submit(
        &self,
        app: &Arc<App>,
        directory: &Path,
        file: &str,
        wanted: &Wanted,
        after: Option<&str>,
    ) -> Outcome {
        let Some((manifest, plan)) = read_again(app, directory, file, wanted).await else {
            return Outcome::Changed;
        };
        match self.submit_plan(app, file, wanted, after, manifest, plan).await {
            Ok(outcome) => outcome,
            // These pass: a rate limit, a missing leader, another running inquiry of the same manifest id, a full quota.
            Err(problem) if matches!(problem.status, 408 | 409 | 429 | 500..) || is_of_quota(&problem) => {
                Outcome::NotNow(problem.told())
            }
            Err(problem) => Outcome::Refused(problem.told()),
        }
    }

    async fn submit_plan(
        &self,
        app: &App,
        file: &str,
        wanted: &Wanted,
        after: Option<&str>,
        manifest: String,
        plan: Plan,
    ) -> Result<Outcome> {
        let base_dir = app.config.base_dir();
        let (permit, bounds) =
            gate::admit(app, &self.0, &wanted.tenant, &plan, base_dir, manifest.len()).await?;
        let submission = Submission {
            plan,
            manifest,
            base_dir: base_dir.map(Path::to_owned),
            bounds,
            origin: Origin::Declared { file: file.to_owned() },
            idempotency_key: Some(idempotency_key(file, &wanted.digest, after)),
            access: Some(permit.into_access()),
        };
        let submitted = app.engine.submit(submission).await?;
        if !submitted.earlier {
            app.dispatcher.wake(&submitted.inquiry);
        }
        Ok(Outcome::Submitted { inquiry: submitted.inquiry, earlier: submitted.earlier })
    }
}

/// Whether only the quota is in the way. Removing inquiries makes room, and changes neither text nor tenants.
fn is_of_quota(problem: &Problem) -> bool {
    let is_quota = |rule: &str| rule.starts_with("quota.");
    let of_quota = |error: &serde_json::Value| error["rule"].as_str().is_some_and(is_quota);
    !problem.errors.is_empty() && problem.errors.iter().all(of_quota)
}

/// The text and its plan. `None` if the text is no longer the one that was planned for, or cannot be run.
async fn read_again(app: &Arc<App>, directory: &Path, file: &str, wanted: &Wanted) -> Option<(String, Plan)> {
    let (directory, file, digest) = (directory.to_owned(), file.to_owned(), wanted.digest.clone());
    let (registry, app) = (app.conductor.registry(), app.clone());
    let read = tokio::task::spawn_blocking(move || {
        let Content::Bytes(bytes) = files::read(&directory, &file) else { return None };
        if inquisitor_manifest::digest(&bytes) != digest {
            return None;
        }
        let (_, plan) = check(&file, &bytes, &registry, &app);
        Some((String::from_utf8(bytes).ok()?, plan?))
    });
    read.await.ok().flatten()
}

/// The key for the same file, text and ended inquiry before it is the same on every member and after every restart. It is a
/// digest, because file names may be longer than a key.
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
