//! Verifies a bundle. Everything in it is untrusted.
//!
//! After finding a difference, the checks continue as far as they can, to locate the change. For example, if
//! somebody changes a reading and every digest that depends on it, the signature check fails but does not
//! show what was changed. The replay then identifies the reading.

mod audit;
mod auditor;
mod chain;
mod commitments;
mod compare;
mod describe;
mod figures;
mod finding;
mod inputs;
mod ledger;
mod masked;
mod period;
mod procedure;
mod question;
mod replay;
mod reports;
mod rounds;
mod seals;
mod series;
mod sign_offs;
mod signatures;
mod steps;
mod verification;

use futures::future::BoxFuture;
use inquisitor_manifest::Edition;
use inquisitor_model::format::counted;
use inquisitor_runtime::Runtime;

use self::audit::{Audit, Result};
pub use self::auditor::{Auditor, HeldFile};
use self::finding::Recorded;
pub use self::verification::{Difference, Outcome, Subject, Verification};
use crate::archive::{Bundle, Carrier};
use crate::layout::PLAN;

/// Checks the signatures and proofs of a bundle, replays its steps, and recomputes its finding.
pub fn verify<'a>(
    bundle: Bundle,
    auditor: &'a Auditor<'a>,
    runtime: &'a Runtime,
) -> BoxFuture<'a, Verification> {
    Box::pin(async move {
        let carrier = bundle.carrier.clone();
        let mut audit = Audit::new(bundle);
        let checked = check(&mut audit, carrier.as_ref(), auditor, runtime).await;
        if checked.is_ok() && !audit.site_keys.is_empty() {
            audit.found.gaps.push(
                "The signatures of sites. Only the bundle of a period or a range has them, together with its readings."
                    .to_owned(),
            );
        }
        audit.finish(checked)
    })
}

async fn check(
    audit: &mut Audit,
    carrier: Option<&Carrier>,
    auditor: &Auditor<'_>,
    runtime: &Runtime,
) -> Result<()> {
    audit.found.not_proved.extend([
        "That the sensors, files and servers told the truth, or that the host recorded them faithfully."
            .to_owned(),
        "That the signer shows everybody this ledger. Only a checkpoint that was kept elsewhere shows that."
            .to_owned(),
    ]);
    audit.site_keys.clone_from(&auditor.site_keys);
    let Some(signed) = signatures::check(audit, auditor)? else { return Ok(()) };
    let (sign_offs, entries) = sign_offs::split(ledger::read(audit, &signed)?);
    if let Some(report) = sign_offs::only_report(audit, &sign_offs)? {
        let reports = [report];
        sign_offs::check(audit, &sign_offs, &reports, carrier);
        for other in reports::check(audit, &reports, carrier, &auditor.reports) {
            audit.differs(&other.name, "it is not the report that was signed");
        }
        for entry in entries {
            audit.differs(&entry.member, "it is not the entry of a signature");
        }
        audit
            .found
            .not_proved
            .push("What the report says, and that its verdict follows from the readings.".to_owned());
        return Ok(());
    }
    let entries = ledger::check(audit, entries)?;
    sign_offs::check(audit, &sign_offs, &entries.concluded.said.artifacts, carrier);
    masked::check(audit, entries.period.is_some())?;
    audit.found.proved.push(format!(
        "Nothing was changed since the signer recorded it{}: {} agree with the signed ledger {}.",
        if audit.masked.is_empty() { "" } else { ", apart from the files in masked.txt" },
        counted(audit.members().filter(|(path, _)| !audit.masked.contains(*path)).count() as u64, "file"),
        signed.origin(),
    ));
    if entries.is_range {
        audit.found.not_proved.push(
            "That this finding and its report existed before the export. The ledger has no entry for the finding of a range."
                .to_owned(),
        );
    }
    let recorded = Recorded::read(audit, &entries)?;
    let certificates = reports::check(audit, &entries.concluded.said.artifacts, carrier, &auditor.reports);
    let unchecked = "What the reports, the logs, README.txt and the sentences of finding.json say. They are the signer's words, so compare them with the lines above.";
    audit.found.not_proved.push(unchecked.to_owned());
    let Some(mut question) = question::check(audit, auditor, runtime, &entries.submitted).await? else {
        return Ok(());
    };
    procedure::tell(&mut audit.found, &question.plan);
    chain::check(audit, &question.plan, &certificates);
    audit.found.subject = Some(Subject {
        inquiry: entries.inquiry.clone(),
        name: question.plan.name.clone(),
        period: entries.period.as_ref().map(|(name, ..)| name.clone()),
        verdict: recorded.head.verdict,
        verdict_now: None,
        reason: recorded.head.reasons.first().cloned(),
        recorded: entries.time.clone(),
    });
    match (question.mismatch.take(), recorded.has_same_rules()) {
        // A gap already says that the plan is not checked.
        _ if audit.masked.contains(PLAN) => {}
        (None, _) => {
            audit.found.proved.push("The steps and limits are those that the manifest asks for.".to_owned());
        }
        // A watch can be older than the rules that judge it, and a plan of the first edition does not name its release.
        (Some(mismatch), true)
            if question.plan.edition == Edition::First && question.plan.is_continuous() =>
        {
            audit.found.gaps.push(format!(
                "An earlier release has made the plan. This program makes another plan of the manifest: {mismatch}."
            ));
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
