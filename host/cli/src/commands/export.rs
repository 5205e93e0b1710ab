//! `inquisitor export`: the bundle of a finding, from a host or from a data directory.

use std::io::BufWriter;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use inquisitor_conductor::Conductor;
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::Period;
use inquisitor_report::printable;

use super::download;
use super::ledger::Source;
use crate::args::proof::Export;
use crate::args::remote::Remote;
use crate::new_file::NewFile;
use crate::print;
use crate::settings::Settings;

pub(crate) async fn run(settings: &Settings, remote: &Remote, args: &Export) -> anyhow::Result<ExitCode> {
    let file = NewFile::bundle(&args.file)?;
    match Source::of(&args.source, remote, settings)? {
        Source::Host(client) => {
            let mut route = vec!["v1", "inquiries", &args.id];
            route.extend(args.period.iter().flat_map(|period| ["periods", period]));
            route.push("bundle");
            download::into(&client, &route, file).await?;
        }
        Source::Folder(folder) => folder.read(async |conductor| stored(conductor, args, file).await).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn stored(conductor: &Conductor, args: &Export, file: NewFile) -> anyhow::Result<()> {
    if conductor.summary(&args.id).await?.is_none() {
        bail!("the data directory has no inquiry {}", printable(&args.id));
    }
    let mut period = None;
    if let Some(name) = &args.period {
        let closed = conductor.periods(&args.id, 0..i64::MAX, usize::MAX).await?;
        let found = closed.into_iter().find(|period| period.name == *name);
        period =
            Some(found.with_context(|| format!("the inquiry has no closed period `{}`", printable(name)))?);
    }
    to_file(conductor, &args.id, period.as_ref(), file).await
}

/// Writes the bundle of an inquiry, or of one of its periods.
pub(super) async fn to_file(
    conductor: &Conductor,
    id: &str,
    period: Option<&Period>,
    file: NewFile,
) -> anyhow::Result<()> {
    let exported =
        inquisitor_proof::export(conductor, id, period, Box::new(BufWriter::new(file.handle()?))).await;
    exported.context("cannot write the bundle")?;
    file.finish()?;
    conductor.signer().verifier_keys().for_each(|key| print::note(&format!("signed with {key}")));
    Ok(())
}
