//! `inquisitor run`: runs one inquiry from its manifest to its finding, on an engine in this process.

mod bench;
mod claim;
mod drive;
mod job;
mod operator;
mod recovery;
mod show;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, bail};
use inquisitor_engine::outcomes;
use inquisitor_journal::{AttemptStore as _, Journal as _};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::ArtifactFormat;
use inquisitor_policy::Recordings;
use inquisitor_report::{Audience, StepOutcome};

use self::claim::Claim;
use self::drive::LocalDriver;
use self::job::{Compiled, Job, save_secrets};
pub(super) use self::show::Delivery;
use self::show::show;
use crate::args::{Global, Output, Run};
use crate::commands::earlier_results::EarlierResults;
use crate::commands::{export, validate};
use crate::new_file::NewFile;
use crate::settings::Settings;
use crate::{exit, host, input, ledger_key, print};

/// How long the command waits for the webhooks that announce the verdict.
const NOTICES_PATIENCE: Duration = Duration::from_secs(15);

pub(crate) async fn run(global: &Global, settings: &Settings, args: &Run) -> anyhow::Result<ExitCode> {
    let manifest = input::manifest(&args.manifest);
    let earlier = EarlierResults {
        readings: args.results.readings.as_deref(),
        junit: args.results.junit.as_deref(),
        bundle: args.bundle.as_deref(),
    };
    earlier.move_aside(manifest.as_ref().ok())?;
    execute(
        global,
        settings,
        args,
        manifest?,
        Delivery { view: print::View::Full(Audience::Manifest), report: None },
    )
    .await
}

/// Runs a manifest that was already read, and shows its finding.
pub(super) async fn execute(
    global: &Global,
    settings: &Settings,
    args: &Run,
    manifest: input::Text,
    delivery: Delivery<'_>,
) -> anyhow::Result<ExitCode> {
    let job = Job::new(args, settings, manifest)?;
    let Compiled { runtime, catalogue, validated } = job.compile(settings).await?;
    if !validated.diagnostics.is_empty() {
        print::note(&validate::rendered(&validated, print::color_stderr(global)));
    }
    let Some(plan) = validated.plan else {
        if global.output != Output::Text {
            print::document(global.output, &validate::Report::new(&job.name, &validated.diagnostics))?;
        }
        return Ok(ExitCode::from(exit::ERROR));
    };

    let (mut submission, secrets) =
        job.submission(plan, &validated.parsed, &runtime, &catalogue, settings).await?;
    if let Some(site) = submission.plan.site.take() {
        print::note(&format!(
            "note: the instruments are read from this machine, and not through the site {site}"
        ));
    }
    let plan = &submission.plan;
    if args.cleanup && !plan.has_cleanup() {
        bail!(
            "the manifest has no `cleanup` step with `instrument` and `parameters`, so --cleanup has nothing to send"
        );
    }
    let serial_ports = host::serial_ports(plan, &args.serial_port, settings)?;
    if let Some(note) = observed_once(plan) {
        print::note(&note);
    }
    // Create the folder first, so that a failure occurs before any readings are taken.
    let artifact_dir = args.artifact_dir.as_ref().or(settings.artifact_dir.as_ref());
    if let Some(folder) = artifact_dir {
        std::fs::create_dir_all(folder)
            .with_context(|| format!("cannot make the folder {}", folder.display()))?;
    }

    let results = args.results.begin()?;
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
    let host = host::open(&data_dir, runtime, catalogue, job.secrets(), serial_ports.clone(), signer).await?;
    if !is_provable {
        submission.bounds.recordings = Recordings::Digests;
    }
    let shown = async {
        save_secrets(&host.conductor, &secrets).await?;
        let mut unfinished = Vec::new();
        for id in host.conductor.unfinished().await? {
            unfinished.extend(host.conductor.inquiry(&id).await?);
        }
        let claim =
            Claim::take(&job, &submission.plan, &unfinished, &serial_ports, args.cleanup, settings).await?;
        let mut driver = LocalDriver::new(&host, args.quiet)?;
        let Some(driven) = driver.run(&unfinished, submission, claim.is_untouched, args.cleanup).await?
        else {
            let hint = if temporary.is_some() { "" } else { "; run the same command again to finish it" };
            print::note(&format!("interrupted{hint}"));
            return Ok(ExitCode::from(exit::INTERRUPTED));
        };
        let steps = outcomes(&driven.inquiry);
        let is_safe = !steps.iter().any(StepOutcome::is_failed_cleanup);
        claim.release(is_safe);
        if is_safe && args.cleanup {
            print::note("the cleanup was sent");
            return Ok(ExitCode::SUCCESS);
        }

        let mut shown =
            show(global, artifact_dir.map(PathBuf::as_path), delivery, &host.conductor, &driven).await;
        if let Some(failures) =
            validate::failed_scripts(&validated.parsed, &steps, print::color_stderr(global))
        {
            print::note(&failures);
        }
        if !is_safe {
            print::note(
                "note: to send the cleanup again, add --cleanup to this command; the next run on these devices sends it too",
            );
        } else if driver.was_signalled() && driven.inquiry.status.verdict().is_none() {
            shown = shown.and(Ok(ExitCode::from(exit::INTERRUPTED)));
        }
        inquisitor_notices::send_verdicts(host.conductor.clone(), &host.engine, NOTICES_PATIENCE).await;
        results.write(&host.conductor, &driven.inquiry).await?;
        if let Some(file) = bundle.filter(|_| shown.is_ok() && driven.inquiry.status.verdict().is_some()) {
            export::to_file(&host.conductor, &driven.inquiry.id, None, args.whole_answers, authority, file)
                .await?;
        }
        shown
    };
    let shown = shown.await;
    host.conductor.shutdown().await;
    shown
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
