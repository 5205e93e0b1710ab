//! The files that hand the results of a run to other programs: CSV and JUnit XML.

use std::io::{BufWriter, Read as _, Write as _};
use std::path::Path;
use std::sync::atomic::AtomicBool;

use anyhow::{Context as _, bail};
use inquisitor_conductor::Conductor;
use inquisitor_decision::numbers::Numbers;
use inquisitor_engine::{observed_in, outcomes};
use inquisitor_journal::{Inquiry, Status};
use inquisitor_manifest::plan::Action;
use inquisitor_model::reading::Observed;
use inquisitor_report::{Junit, write_checks, write_points, write_readings};

use crate::args::ResultFiles;
use crate::new_file::NewFile;

/// The files that were asked for. They get their names when they are complete.
pub(crate) struct NewResults {
    readings: Option<NewFile>,
    junit: Option<NewFile>,
}

impl ResultFiles {
    /// Starts the files. Call this before the run, so that a wrong path fails before any device is set.
    pub(crate) fn begin(&self) -> anyhow::Result<NewResults> {
        if self.readings.is_some() && self.readings == self.junit {
            bail!("--readings and --junit name the same file; choose another name for one of them");
        }
        Ok(NewResults {
            readings: self.readings.as_deref().map(readings_file).transpose()?,
            junit: self.junit.as_deref().map(junit_file).transpose()?,
        })
    }
}

fn readings_file(path: &Path) -> anyhow::Result<NewFile> {
    let file = NewFile::begin(path)?;
    check_is_replaceable(path, "--readings", b"inquiry,")?;
    Ok(file)
}

/// Starts a JUnit file.
pub(crate) fn junit_file(path: &Path) -> anyhow::Result<NewFile> {
    let file = NewFile::begin(path)?;
    check_is_replaceable(path, "--junit", b"<")?;
    Ok(file)
}

/// Refuses to overwrite a file unless it is empty or starts with `beginning`. Otherwise a mistake such as
/// `--readings logger.csv` would destroy the input of the run.
fn check_is_replaceable(path: &Path, option: &str, beginning: &[u8]) -> anyhow::Result<()> {
    let Ok(file) = std::fs::File::open(path) else { return Ok(()) };
    let mut found = Vec::new();
    let read = file.take(beginning.len() as u64).read_to_end(&mut found);
    read.with_context(|| format!("cannot read {}", path.display()))?;
    if !found.is_empty() && found != beginning {
        bail!(
            "{option} would overwrite {}, which holds no earlier results; choose another name",
            path.display()
        );
    }
    Ok(())
}

impl NewResults {
    /// Writes the files, however the inquiry ended. One file that fails does not prevent the other.
    pub(crate) async fn write(self, conductor: &Conductor, inquiry: &Inquiry) -> anyhow::Result<()> {
        let junit = self.junit.map_or(Ok(()), |file| write_junit(file, inquiry));
        if let Some(file) = self.readings {
            write_csv(file, conductor, inquiry).await?;
        }
        junit
    }
}

fn write_junit(mut file: NewFile, inquiry: &Inquiry) -> anyhow::Result<()> {
    let (result, ended) = match &inquiry.status {
        Status::Concluded { finding, at, .. } => (Ok(finding.as_ref()), Some(*at)),
        Status::Aborted { reason, at } => (Err(reason.to_string()), Some(*at)),
        Status::Running | Status::Ended { .. } => {
            (Err("the run was interrupted before the inquiry ended".to_owned()), None)
        }
    };
    let junit = Junit {
        inquiry: &inquiry.id,
        name: &inquiry.plan.name,
        inputs: &inquiry.plan.inputs,
        result: result.as_ref().copied().map_err(String::as_str),
        steps: &outcomes(inquiry),
        duration: ended.map(|ended| ended.abs_diff(inquiry.submitted)),
    };
    file.write(junit.xml().as_bytes())?;
    file.finish()
}

async fn write_csv(file: NewFile, conductor: &Conductor, inquiry: &Inquiry) -> anyhow::Result<()> {
    let mut writer = BufWriter::new(file.handle()?);
    let written = match &inquiry.status {
        Status::Concluded { finding, .. } if !finding.points.is_empty() && finding.checks.is_empty() => {
            write_points(&mut writer, &inquiry.id, finding)
        }
        status => {
            let observed = observations(conductor, inquiry).await?;
            let never = AtomicBool::new(false);
            let numbers = Numbers::new(&inquiry.plan, &observed, &never);
            match status {
                Status::Concluded { finding, .. } if !finding.checks.is_empty() => write_checks(
                    &mut writer,
                    &inquiry.id,
                    &inquiry.plan,
                    finding,
                    &outcomes(inquiry),
                    &numbers,
                ),
                _ => write_readings(&mut writer, &inquiry.id, &inquiry.plan, &numbers),
            }
        }
    };
    written.and_then(|()| writer.flush()).context("cannot write the file of --readings")?;
    file.finish()
}

/// Loads the readings of the measuring steps that completed, in the order of the plan.
async fn observations(conductor: &Conductor, inquiry: &Inquiry) -> anyhow::Result<Vec<Observed>> {
    let mut observed = Vec::new();
    for (position, step) in inquiry.plan.steps.iter().enumerate() {
        let record = inquiry.steps.get(&position).and_then(|state| state.record.as_ref());
        if let (Action::Observe { counts: true, .. }, Some(record)) = (&step.action, record) {
            observed.extend(observed_in(conductor, step, record).await?);
        }
    }
    Ok(observed)
}
