//! `inquisitor run`: runs one inquiry from its manifest to its finding, on an engine in this process.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use inquisitor_conductor::Conductor;
use inquisitor_engine::{Drive, Engine, EngineError, Submission, outcomes};
use inquisitor_executor::AllowedSecrets;
use inquisitor_journal::events::Observer;
use inquisitor_journal::{AttemptStore as _, Checkpoint, Inquiry, Journal, Status};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::ArtifactFormat;
use inquisitor_policy::Recordings;
use inquisitor_report::{Audience, StepOutcome, Summary};
use inquisitor_values::{DataFormat, InquiryId};
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use crate::args::{Global, Output, Run};
use crate::commands::signals::Signals;
use crate::commands::{export, validate};
use crate::new_file::NewFile;
use crate::settings::Settings;
use crate::{exit, host, input, ledger_key, print, progress};

/// How long the command waits for the webhooks that announce the verdict.
const NOTICES_PATIENCE: Duration = Duration::from_secs(15);

pub(crate) async fn run(global: &Global, settings: &Settings, args: &Run) -> anyhow::Result<ExitCode> {
    let manifest = input::text(&args.manifest)?;
    execute(global, settings, args, manifest, Delivery { audience: Audience::Manifest, report: None }).await
}

/// How the results of a run reach the user.
#[derive(Clone, Copy)]
pub(super) struct Delivery<'a> {
    pub(super) audience: Audience,
    /// The file for the manifest's first artifact.
    pub(super) report: Option<&'a Path>,
}

/// Runs a manifest that was already read, and shows its finding.
pub(super) async fn execute(
    global: &Global,
    settings: &Settings,
    args: &Run,
    manifest: input::Text,
    delivery: Delivery<'_>,
) -> anyhow::Result<ExitCode> {
    let runtime = host::runtime(args.sources.cache_dir.as_deref(), settings)?;
    let catalogue = host::catalogue(&runtime, &args.sources, settings).await?;
    let validated = validate::checked(&runtime, &catalogue, &manifest).await;
    if !validated.diagnostics.is_empty() {
        print::note(&validate::rendered(&validated, print::color_stderr(global)));
    }
    let Some(plan) = validated.plan else {
        if global.output != Output::Text {
            print::document(global.output, &validate::Report::new(&manifest.name, &validated.diagnostics))?;
        }
        return Ok(ExitCode::from(exit::ERROR));
    };

    let serial_ports = host::serial_ports(&plan, &args.serial_port, settings)?;
    if let Some(note) = observed_once(&plan) {
        print::note(&note);
    }
    // Create the folder first, so that a failure occurs before any readings are taken.
    let artifact_dir = args.artifact_dir.as_ref().or(settings.artifact_dir.as_ref());
    if let Some(folder) = artifact_dir {
        std::fs::create_dir_all(folder)
            .with_context(|| format!("cannot make the folder {}", folder.display()))?;
    }

    let bundle = args.bundle.as_deref().map(NewFile::bundle).transpose()?;
    if bundle.as_ref().is_some_and(NewFile::is_pdf)
        && plan.reporting.artifacts.iter().all(|one| one.format != ArtifactFormat::Pdf)
    {
        bail!(inquisitor_proof::ExportError::NoPdf);
    }
    let authority = if bundle.is_some() { export::authority(&args.stamping, settings)? } else { None };
    let kept_in = args.data_dir.as_ref().or(settings.data_dir.as_ref());
    // Keep recordings only if there is a bundle or a permanent data directory. Without either, nobody could
    // use a signature or a recording after the run.
    let is_provable = bundle.is_some() || kept_in.is_some();
    let signer = ledger_key::local(settings, kept_in.map(PathBuf::as_path))?;
    // Warn only for a temporary data directory, because a permanent one gets its own key.
    if signer.is_none() && bundle.is_some() && kept_in.is_none() {
        print::note(&format!(
            "warning: the bundle is signed with a key that nobody keeps, because {}",
            ledger_key::NO_KEY
        ));
    }

    // Keeps the temporary folder until this function returns.
    let mut temporary = None;
    let data_dir: PathBuf = match kept_in {
        Some(folder) => folder.clone(),
        None => temporary
            .insert(
                tempfile::Builder::new()
                    .prefix("inquisitor-")
                    .tempdir()
                    .context("cannot make a temporary folder; name one with --data-dir")?,
            )
            .path()
            .to_owned(),
    };
    let host =
        host::open(&data_dir, runtime, catalogue, secrets(args, settings), serial_ports, signer).await?;
    if temporary.is_some() {
        // Use the newest data format, which stores readings faster. This is safe, because no earlier release
        // will ever open a temporary folder.
        host.conductor.use_format(DataFormat::NEWEST).await?;
    }
    let base_dir = Some(manifest.folder.clone());
    let mut submission = Submission::local(plan, manifest.text, base_dir);
    if !is_provable {
        submission.bounds.recordings = Recordings::Digests;
    }
    let outcome = drive(&host.engine, &host.conductor, submission, args.quiet).await;
    let shown = match outcome {
        Ok(Some(driven)) => {
            inquisitor_notices::send_verdicts(host.conductor.clone(), &host.engine, NOTICES_PATIENCE).await;
            let shown =
                show(global, artifact_dir.map(PathBuf::as_path), delivery, &host.conductor, &driven).await;
            let steps = outcomes(&driven.inquiry);
            let color = print::color_stderr(global);
            if let Some(failures) = validate::failed_scripts(&validated.parsed, &steps, color) {
                print::note(&failures);
            }
            match bundle.filter(|_| shown.is_ok() && driven.inquiry.status.verdict().is_some()) {
                Some(file) => export::to_file(&host.conductor, &driven.inquiry.id, None, authority, file)
                    .await
                    .and(shown),
                None => shown,
            }
        }
        Ok(None) => {
            let hint = if temporary.is_some() { "" } else { "; run the same command again to finish it" };
            print::note(&format!("interrupted{hint}"));
            Ok(ExitCode::from(exit::INTERRUPTED))
        }
        Err(error) => Err(error),
    };
    host.conductor.shutdown().await;
    shown
}

fn secrets(args: &Run, settings: &Settings) -> AllowedSecrets {
    AllowedSecrets {
        allowed: args.allow_secret.iter().chain(&settings.allow_secret).cloned().collect(),
        directory: args.secret_dir.clone().or_else(|| settings.secret_dir.clone()),
        ..AllowedSecrets::default()
    }
}

/// First finishes the interrupted inquiries in this data directory. Then runs `submission`, unless one of
/// those inquiries had the same manifest. Returns `None` if a signal interrupts the work.
async fn drive(
    engine: &Engine,
    conductor: &Conductor,
    submission: Submission,
    quiet: bool,
) -> anyhow::Result<Option<Driven>> {
    let observer: Arc<dyn Observer> = Arc::new(progress::display(quiet));
    let interrupt = CancellationToken::new();
    let work = async {
        let mut resumed = None;
        for id in conductor.unfinished().await? {
            let driven = one(engine, conductor, &id, observer.clone()).await?;
            if is_of(&driven.inquiry.plan, &submission.plan) {
                resumed = Some(driven);
            }
        }
        if let Some(driven) = resumed {
            return anyhow::Ok(driven);
        }
        let id: InquiryId = engine.submit(submission).await?.inquiry;
        one(engine, conductor, &id, observer.clone()).await
    };
    let signal = interrupt.clone();
    let mut signals = Signals::new().context("cannot listen for signals")?;
    let listener = tokio::spawn(async move {
        signals.next().await;
        signal.cancel();
    });
    let result = tokio::select! {
        result = work => result.map(Some),
        // Stopping here is safe. All records so far are on disk, and the next run finishes the remaining
        // work.
        () = interrupt.cancelled() => Ok(None),
    };
    listener.abort();
    result
}

/// An inquiry that has ended.
struct Driven {
    inquiry: Inquiry,
    /// Whether its reports were written to the manifest's destinations.
    delivered: bool,
}

/// Runs one inquiry to its end. If its reports cannot be written to their destination, the error is printed,
/// and the finding remains valid.
async fn one(
    engine: &Engine,
    conductor: &Conductor,
    id: &InquiryId,
    observer: Arc<dyn Observer>,
) -> anyhow::Result<Driven> {
    match engine.drive(id, observer, Drive::once()).await {
        Ok(inquiry) => Ok(Driven { inquiry, delivered: true }),
        Err(error @ EngineError::Destination { .. }) => {
            print::note(&format!("error: {error}"));
            let inquiry =
                conductor.inquiry(id).await?.with_context(|| format!("there is no inquiry {id}"))?;
            Ok(Driven { inquiry, delivered: false })
        }
        Err(error) => Err(error.into()),
    }
}

/// Returns a note that tells the user that `run` observes continuous instruments only once. Returns `None` if
/// no instrument has a probe interval.
fn observed_once(plan: &Plan) -> Option<String> {
    let continuous: Vec<&str> = plan
        .instruments
        .iter()
        .filter(|(_, instrument)| instrument.probe_interval.is_some())
        .map(|(id, _)| id.as_str())
        .collect();
    if continuous.is_empty() {
        return None;
    }
    Some(format!(
        "note: `run` comes to one finding and ends; the probeInterval of {} is not used, and each step observes once",
        continuous.join(", ")
    ))
}

fn is_of(interrupted: &Plan, submitted: &Plan) -> bool {
    interrupted.manifest_digest == submitted.manifest_digest
}

/// The machine-readable output of a run.
#[derive(Serialize)]
struct Document<'a> {
    inquiry: &'a InquiryId,
    manifest: &'a str,
    name: &'a str,
    manifest_digest: &'a str,
    #[serde(flatten)]
    status: &'a Status,
    steps: &'a [StepOutcome],
    instruments: &'a std::collections::BTreeMap<String, inquisitor_manifest::plan::PlannedInstrument>,
    ledger: &'a Checkpoint,
}

async fn show(
    global: &Global,
    artifact_dir: Option<&Path>,
    delivery: Delivery<'_>,
    conductor: &Conductor,
    driven: &Driven,
) -> anyhow::Result<ExitCode> {
    let inquiry = &driven.inquiry;
    let ledger = conductor.checkpoint().await?;
    let steps = outcomes(inquiry);
    if global.output != Output::Text {
        let document = Document {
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
                print::finding(global, &summary, delivery.audience)?;
            }
            // Write the files after printing the finding, so that a write error cannot hide the finding.
            if let Some((file, (_, digest))) = delivery.report.zip(artifacts.first()) {
                print::write_file(file, &conductor.artifact(&inquiry.id, digest).await?)?;
            }
            if let Some(folder) = artifact_dir {
                write_artifacts(conductor, inquiry, folder).await?;
            }
            Ok(if driven.delivered { exit::of(finding.verdict) } else { ExitCode::from(exit::ERROR) })
        }
        Status::Aborted { reason, .. } => {
            print::note(&format!("error: {reason}"));
            for step in steps.iter().filter(|step| step.message.is_some()) {
                print::note(&format!("  {}: {}", step.step, step.message.as_deref().unwrap_or_default()));
            }
            Ok(ExitCode::from(exit::ERROR))
        }
        Status::Running => bail!("the inquiry {} is still running", inquiry.id),
    }
}

async fn write_artifacts(conductor: &Conductor, inquiry: &Inquiry, folder: &Path) -> anyhow::Result<()> {
    let Status::Concluded { artifacts, .. } = &inquiry.status else { return Ok(()) };
    let folder = folder.join(inquiry.id.as_str());
    std::fs::create_dir_all(&folder)
        .with_context(|| format!("cannot make the folder {}", folder.display()))?;
    for (name, digest) in artifacts {
        print::write_file(&folder.join(name), &conductor.artifact(&inquiry.id, digest).await?)?;
    }
    Ok(())
}
