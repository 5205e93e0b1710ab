//! Sends the cleanup of a run that crashed, or whose cleanup failed.

use std::sync::Arc;

use anyhow::{Context as _, bail};
use inquisitor_engine::{Drive, outcomes};
use inquisitor_journal::events::Silent;
use inquisitor_report::{failed_cleanups, printable};

use super::bench::DueCleanup;
use super::job::{Compiled, Job, save_secrets};
use crate::commands::validate;
use crate::settings::Settings;
use crate::{host, print};

/// Sends a cleanup that an earlier run has left undone, and removes its note.
///
/// # Errors
/// If the cleanup fails again. The note then stays, and so no run on these devices begins.
pub(super) async fn recover(due: DueCleanup, settings: &Settings) -> anyhow::Result<()> {
    let title = printable(&due.job.title()).into_owned();
    if let Err(error) = send_cleanup(&due.job, settings).await {
        print::note(&printable_lines(&format!("{error:#}")));
        bail!(
            "the cleanup of the earlier run of {title} is still due, so this run did not begin; connect the device and run \
             again, correct that manifest and run it with --cleanup, or make the device safe by hand and remove {}",
            due.path.display()
        );
    }
    print::note(&format!("note: the earlier run of {title} had not cleaned up; its cleanup was sent now"));
    due.done();
    Ok(())
}

/// Runs only the cleanup steps of a job, in a temporary data directory.
async fn send_cleanup(job: &Job, settings: &Settings) -> anyhow::Result<()> {
    let Compiled { runtime, catalogue, validated } = job.compile(settings).await?;
    let Some(plan) = validated.plan.clone() else { bail!("{}", validate::rendered(&validated, false)) };
    let ports = host::serial_ports(&plan, &job.serial_ports, settings)?;
    let (submission, secrets) =
        job.submission(plan, &validated.parsed, &runtime, &catalogue, settings).await?;
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let host = host::open(folder.path(), runtime, catalogue, job.secrets(), ports, None).await?;
    let cleaned = async {
        save_secrets(&host.conductor, &secrets).await?;
        let id = host.engine.submit(submission).await?.inquiry;
        anyhow::Ok(
            host.engine.drive(&id, Arc::new(Silent), Drive { is_abandoned: true, ..Drive::once() }).await?,
        )
    };
    let cleaned = cleaned.await;
    host.conductor.shutdown().await;
    let failures = failed_cleanups(&outcomes(&cleaned?));
    if !failures.is_empty() {
        bail!("{}", failures.join("\n"));
    }
    Ok(())
}

fn printable_lines(text: &str) -> String {
    text.lines().map(printable).collect::<Vec<_>>().join("\n")
}
