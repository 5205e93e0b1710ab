//! Verifies a bundle. Everything in it is untrusted.
//!
//! The checks go on after a difference as far as they can. Somebody who changes a reading and all digests above it breaks only the
//! signature, which says little. The replay then names the reading.

mod audit;
mod compare;
mod finding;
mod ledger;
mod question;
mod replay;
mod signatures;
mod steps;
mod verification;

use futures::future::BoxFuture;
use inquisitor_findings::format::counted;
use inquisitor_ledger::VerifierKey;
use inquisitor_runtime::Runtime;

use self::audit::{Audit, Result};
use self::finding::Recorded;
pub use self::verification::{Difference, Outcome, Subject, Verification};
use crate::archive::Bundle;
use crate::layout::PLAN;

/// Checks the signatures and proofs of a bundle, replays its steps, and draws its finding again.
///
/// `signer` is the key that the user trusts. Without it, the keys in the bundle are used.
pub fn verify<'a>(
    bundle: Bundle,
    signer: Option<&'a VerifierKey>,
    runtime: &'a Runtime,
) -> BoxFuture<'a, Verification> {
    Box::pin(async move {
        let mut audit = Audit::new(bundle);
        let checked = check(&mut audit, signer, runtime).await;
        audit.finish(checked)
    })
}

async fn check(audit: &mut Audit, signer: Option<&VerifierKey>, runtime: &Runtime) -> Result<()> {
    audit.found.not_proved.extend([
        "That the sensors, files and servers told the truth, or that the host recorded them faithfully."
            .to_owned(),
        "That the signer shows everybody this ledger. Only a checkpoint that was kept elsewhere shows that."
            .to_owned(),
    ]);
    let signed = signatures::check(audit, signer)?;
    let entries = ledger::check(audit, &signed)?;
    audit.found.proved.push(format!(
        "Nothing was changed since the signer recorded it: {} agree with the signed ledger {}.",
        counted(audit.members().count() as u64, "file"),
        signed.origin(),
    ));
    let recorded = Recorded::read(audit, &entries)?;
    let Some(mut question) = question::check(audit, runtime, &entries.submitted).await? else {
        return Ok(());
    };
    audit.found.subject = Some(Subject {
        inquiry: entries.inquiry.clone(),
        name: question.plan.name.clone(),
        period: entries.period.as_ref().map(|(name, _)| name.clone()),
        verdict: recorded.head.verdict,
        reason: recorded.head.reason(),
        recorded: entries.time.clone(),
    });
    match (question.mismatch.take(), recorded.has_same_rules()) {
        (None, _) => {
            audit.found.proved.push("The steps and limits are those that the manifest asks for.".to_owned());
        }
        (Some(mismatch), true) => audit.differs(PLAN, mismatch),
        (Some(mismatch), false) => {
            audit.found.gaps.push(format!(
                "{} They make another plan of the manifest: {mismatch}.",
                recorded.other_rules()
            ));
        }
    }
    let steps = steps::check(audit, &entries, &question, recorded.has_same_rules()).await?;
    finding::check(audit, &entries, question.plan, steps, &recorded).await
}
