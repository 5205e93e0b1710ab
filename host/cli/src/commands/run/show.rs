//! Shows the result of a local run.

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_conductor::Conductor;
use inquisitor_engine::outcomes;
use inquisitor_journal::{Checkpoint, Inquiry, Journal as _, Status};
use inquisitor_report::{StepOutcome, Summary, failed_cleanups, printable};
use inquisitor_values::{InquiryId, InstrumentId, SharedMap};
use serde::Serialize;

use super::drive::Driven;
use crate::args::{Global, Output};
use crate::new_file::write_in_place;
use crate::{exit, print};

/// How the results of a run reach the user.
#[derive(Clone, Copy)]
pub(crate) struct Delivery<'a> {
    pub(crate) view: print::View,
    /// The file for the manifest's first artifact.
    pub(crate) report: Option<&'a Path>,
}

/// The machine-readable output of a run.
#[derive(Serialize)]
struct Document<'a> {
    /// Comes first, because a device may still be on.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    failed_cleanups: &'a [String],
    inquiry: &'a InquiryId,
    manifest: &'a str,
    name: &'a str,
    manifest_digest: &'a str,
    #[serde(flatten)]
    status: &'a Status,
    steps: &'a [StepOutcome],
    instruments: &'a SharedMap<InstrumentId, inquisitor_manifest::plan::PlannedInstrument>,
    ledger: &'a Checkpoint,
}

/// Prints the result of an inquiry, writes its reports, and returns the exit code.
pub(super) async fn show(
    global: &Global,
    artifact_dir: Option<&Path>,
    delivery: Delivery<'_>,
    conductor: &Conductor,
    driven: &Driven,
) -> anyhow::Result<ExitCode> {
    let inquiry = &driven.inquiry;
    let ledger = conductor.checkpoint().await?;
    let steps = outcomes(inquiry);
    let unsafe_devices = failed_cleanups(&steps);
    if global.output != Output::Text {
        let document = Document {
            failed_cleanups: &unsafe_devices,
            inquiry: &inquiry.id,
            manifest: &inquiry.plan.manifest_id,
            name: &inquiry.plan.name,
            manifest_digest: &inquiry.plan.manifest_digest,
            status: &inquiry.status,
            steps: &steps,
            instruments: &inquiry.plan.instruments,
            ledger: &ledger,
        };
        print::document(global.output, &document)?;
    }
    match &inquiry.status {
        Status::Concluded { finding, artifacts, .. } => {
            if global.output == Output::Text {
                let summary = Summary {
                    inquiry: &inquiry.id,
                    name: &inquiry.plan.name,
                    belief: inquiry.plan.belief.as_ref(),
                    finding,
                    checkpoint: Some((ledger.size, ledger.root.as_str())),
                    steps: &steps,
                };
                print::finding(global, &summary, delivery.view)?;
            }
            // Write the files after printing the finding, so that a write error cannot hide the finding.
            if let Some((file, (_, digest))) = delivery.report.zip(artifacts.first()) {
                write_in_place(file, &conductor.artifact(&inquiry.id, digest).await?)?;
            }
            if let Some(folder) = artifact_dir {
                write_artifacts(conductor, inquiry, folder).await?;
            }
            let refusals = inquisitor_report::certificate::refusals(&inquiry.plan, finding, &steps);
            for refusal in &refusals {
                print::note(&printable(&format!("error: {refusal}")));
            }
            let is_complete = driven.delivered && unsafe_devices.is_empty() && refusals.is_empty();
            Ok(if is_complete { exit::of(finding.verdict) } else { ExitCode::from(exit::ERROR) })
        }
        Status::Aborted { reason, .. } => {
            for line in &unsafe_devices {
                print::note(&printable(line));
            }
            print::note(&printable(&format!("error: {reason}")));
            for step in steps.iter().filter(|step| step.message.is_some()) {
                let line = format!("  {}: {}", step.step, step.message.as_deref().unwrap_or_default());
                print::note(&printable(&line));
            }
            Ok(ExitCode::from(exit::ERROR))
        }
        Status::Running | Status::Ended { .. } => bail!("the inquiry {} is still running", inquiry.id),
    }
}

async fn write_artifacts(conductor: &Conductor, inquiry: &Inquiry, folder: &Path) -> anyhow::Result<()> {
    let Status::Concluded { artifacts, .. } = &inquiry.status else { return Ok(()) };
    let folder = folder.join(inquiry.id.as_str());
    std::fs::create_dir_all(&folder)
        .with_context(|| format!("cannot make the folder {}", folder.display()))?;
    for (name, digest) in artifacts {
        write_in_place(&folder.join(name), &conductor.artifact(&inquiry.id, digest).await?)?;
    }
    Ok(())
}
